// SPDX-License-Identifier: MIT
#include "thread.h"

#include <signal.h>
#include <stddef.h>
#include <time.h>

bool thread_start(pthread_t *thread, void *(*run)(void *context), void *context)
{
    sigset_t all, before;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    bool started = pthread_create(thread, NULL, run, context) == 0;
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    return started;
}

static sigset_t only_sigpipe(void)
{
    sigset_t set;
    sigemptyset(&set);
    sigaddset(&set, SIGPIPE);
    return set;
}

bool thread_hold_sigpipe(void)
{
    const sigset_t set = only_sigpipe();
    sigset_t before;
    pthread_sigmask(SIG_BLOCK, &set, &before);
    return sigismember(&before, SIGPIPE) == 0;
}

// A SIGPIPE that became pending in the meantime was caused by the connection and is discarded.
void thread_let_go_sigpipe(bool was_held)
{
    const sigset_t set = only_sigpipe();
    const struct timespec now = {0};
    if (was_held) {
        while (sigtimedwait(&set, NULL, &now) == SIGPIPE) {
        }
        pthread_sigmask(SIG_UNBLOCK, &set, NULL);
    }
}
