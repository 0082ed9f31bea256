// SPDX-License-Identifier: MIT
// Signal dispositions, and the end of a process by a signal.
#ifndef BASE_OS_SIGNALS_H
#define BASE_OS_SIGNALS_H

#include <signal.h>
#include <stdbool.h>
#include <stddef.h>

// Whether the signal is ignored, as SIGHUP is under nohup(1). A signalfd would receive it anyway.
static inline bool signal_is_ignored(int number)
{
    struct sigaction action;
    return sigaction(number, NULL, &action) == 0 && action.sa_handler == SIG_IGN;
}

// Ends this process by the signal that has stopped it, so that its parent sees no success. SIGQUIT
// would dump core, and becomes SIGTERM. Returns an exit status in process 1, which cannot do that.
static inline int signal_end_process(int number)
{
    if (number == SIGQUIT) {
        number = SIGTERM;
    }
    sigset_t only;
    sigemptyset(&only);
    sigaddset(&only, number);
    signal(number, SIG_DFL);
    pthread_sigmask(SIG_UNBLOCK, &only, NULL);
    raise(number);
    return 128 + number;
}

#endif
