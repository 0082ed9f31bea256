// SPDX-License-Identifier: MIT
// Background threads and signal masks. Background threads block all signals, so that only the
// application's own threads receive them.
#ifndef BASE_OS_THREAD_H
#define BASE_OS_THREAD_H

#include <pthread.h>
#include <signal.h>
#include <stdbool.h>
#include <stddef.h>
#include <time.h>

// Blocks all signals in the calling thread, and saves the previous mask.
static inline void thread_block_signals(sigset_t *saved)
{
    sigset_t all;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, saved);
}

static inline void thread_restore_signals(const sigset_t *saved)
{
    pthread_sigmask(SIG_SETMASK, saved, NULL);
}

// Starts a joinable thread with all signals blocked. Returns false on failure.
static inline bool thread_start(pthread_t *thread, void *(*run)(void *context), void *context)
{
    sigset_t saved;
    thread_block_signals(&saved);
    bool started = pthread_create(thread, NULL, run, context) == 0;
    thread_restore_signals(&saved);
    return started;
}

static inline bool thread_start_detached(void *(*run)(void *context), void *context)
{
    pthread_t thread;
    bool started = thread_start(&thread, run, context);
    if (started) {
        pthread_detach(thread);
    }
    return started;
}

static inline sigset_t thread_sigpipe_set(void)
{
    sigset_t set;
    sigemptyset(&set);
    sigaddset(&set, SIGPIPE);
    return set;
}

// Blocks SIGPIPE in the calling thread, before a write to a connection that the peer may have
// closed. Returns false if the signal was blocked already.
static inline bool thread_block_sigpipe(void)
{
    const sigset_t set = thread_sigpipe_set();
    sigset_t before;
    pthread_sigmask(SIG_BLOCK, &set, &before);
    return sigismember(&before, SIGPIPE) == 0;
}

// Undoes thread_block_sigpipe(), whose result is `changed`. A SIGPIPE that became pending in the
// meantime was caused by the write and is discarded.
static inline void thread_unblock_sigpipe(bool changed)
{
    const sigset_t set = thread_sigpipe_set();
    const struct timespec no_wait = {0};
    if (changed) {
        while (sigtimedwait(&set, NULL, &no_wait) == SIGPIPE) {
        }
        pthread_sigmask(SIG_UNBLOCK, &set, NULL);
    }
}

#endif
