// SPDX-License-Identifier: MIT
// Background threads and SIGPIPE handling for transports.
#ifndef TRANSPORTS_COMMON_THREAD_H
#define TRANSPORTS_COMMON_THREAD_H

#include <pthread.h>
#include <stdbool.h>

// Starts a thread with all signals blocked, because signals belong to the application. Threads that
// the new thread creates inherit the mask. Returns false on failure.
bool thread_start(pthread_t *thread, void *(*run)(void *context), void *context);

// Block and unblock SIGPIPE in the calling thread, around a write to a connection that the peer may
// have closed. The signal would kill the process, and its disposition belongs to the application.
// Pass the result of the first function to the second.
bool thread_hold_sigpipe(void);
void thread_let_go_sigpipe(bool was_held);

#endif
