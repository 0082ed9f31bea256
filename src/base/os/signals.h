// SPDX-License-Identifier: MIT
// Signal dispositions.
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

#endif
