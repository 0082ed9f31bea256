// SPDX-License-Identifier: MIT
// Signal dispositions, and the end of a process by a signal.
#ifndef BASE_OS_SIGNALS_H
#define BASE_OS_SIGNALS_H

#include <fcntl.h>
#include <signal.h>
#include <stdbool.h>
#include <stddef.h>
#include <unistd.h>

// Whether the signal is ignored, as SIGHUP is under nohup(1). A signalfd would receive it anyway.
static inline bool signal_is_ignored(int number)
{
    struct sigaction action;
    return sigaction(number, NULL, &action) == 0 && action.sa_handler == SIG_IGN;
}

// Whether this process has a controlling terminal. SIGHUP then means that the terminal has closed,
// and otherwise requests a reload. Call at the start, because a closed terminal is gone.
static inline bool signal_has_terminal(void)
{
    int fd = open("/dev/tty", O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    if (fd < 0) {
        return false;
    }
    close(fd);
    return true;
}

// Blocks or unblocks one signal in this thread; `how` is SIG_BLOCK or SIG_UNBLOCK.
static inline void signal_mask_one(int how, int number)
{
    sigset_t only;
    sigemptyset(&only);
    sigaddset(&only, number);
    pthread_sigmask(how, &only, NULL);
}

// Ends this process by the signal that has stopped it, so that its parent sees no success. SIGQUIT
// would dump core, and becomes SIGTERM. Returns an exit status in process 1, which cannot do that.
static inline int signal_end_process(int number)
{
    if (number == SIGQUIT) {
        number = SIGTERM;
    }
    signal(number, SIG_DFL);
    signal_mask_one(SIG_UNBLOCK, number);
    raise(number);
    return 128 + number;
}

#endif
