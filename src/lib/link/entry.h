// SPDX-License-Identifier: MIT
// The recursive lock of a link. The lock does nothing until the link starts its own thread, because
// only one thread uses the link before that.
#ifndef LIB_LINK_ENTRY_H
#define LIB_LINK_ENTRY_H

#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>

struct link_lock {
    bool is_shared; // set once, before the second thread starts
    // A waiting thread holds `queue`, so the thread that has just unlocked cannot overtake it.
    pthread_mutex_t queue, mutex;
    _Atomic(const void *) owner; // the owning thread; NULL: none
    int depth;                   // the recursion depth: a callback may call the library
};

void link_lock_enable(struct link_lock *lock);
void link_lock_destroy(struct link_lock *lock); // no thread may hold the lock, now or later

void link_lock_acquire(struct link_lock *lock);
void link_lock_release(struct link_lock *lock);

#endif
