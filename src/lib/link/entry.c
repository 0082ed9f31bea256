// SPDX-License-Identifier: MIT
// A recursive lock built from two mutexes.
#include "entry.h"

#include <stddef.h>

// The address of this variable identifies the thread.
static _Thread_local char self;

void link_lock_enable(struct link_lock *lock)
{
    pthread_mutex_init(&lock->queue, NULL);
    pthread_mutex_init(&lock->mutex, NULL);
    lock->is_shared = true;
}

void link_lock_destroy(struct link_lock *lock)
{
    if (lock->is_shared) {
        pthread_mutex_destroy(&lock->queue);
        pthread_mutex_destroy(&lock->mutex);
    }
    lock->is_shared = false;
}

void link_lock_acquire(struct link_lock *lock)
{
    if (!lock->is_shared) {
        return;
    }
    if (atomic_load_explicit(&lock->owner, memory_order_relaxed) != &self) {
        pthread_mutex_lock(&lock->queue);
        pthread_mutex_lock(&lock->mutex);
        pthread_mutex_unlock(&lock->queue);
        atomic_store_explicit(&lock->owner, &self, memory_order_relaxed);
    }
    lock->depth++;
}

void link_lock_release(struct link_lock *lock)
{
    if (lock->is_shared && --lock->depth == 0) {
        atomic_store_explicit(&lock->owner, NULL, memory_order_relaxed);
        pthread_mutex_unlock(&lock->mutex);
    }
}
