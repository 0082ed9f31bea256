// SPDX-License-Identifier: MIT
// A recursive lock built from two mutexes.
#include "entry.h"

#include <stddef.h>

// The address of this variable identifies the thread.
static _Thread_local char self;

void entry_share(struct entry *entry)
{
    pthread_mutex_init(&entry->queue, NULL);
    pthread_mutex_init(&entry->inside, NULL);
    entry->is_shared = true;
}

void entry_close(struct entry *entry)
{
    if (entry->is_shared) {
        pthread_mutex_destroy(&entry->queue);
        pthread_mutex_destroy(&entry->inside);
    }
    entry->is_shared = false;
}

void entry_in(struct entry *entry)
{
    if (!entry->is_shared) {
        return;
    }
    if (atomic_load_explicit(&entry->who, memory_order_relaxed) != &self) {
        pthread_mutex_lock(&entry->queue);
        pthread_mutex_lock(&entry->inside);
        pthread_mutex_unlock(&entry->queue);
        atomic_store_explicit(&entry->who, &self, memory_order_relaxed);
    }
    entry->depth++;
}

void entry_out(struct entry *entry)
{
    if (entry->is_shared && --entry->depth == 0) {
        atomic_store_explicit(&entry->who, NULL, memory_order_relaxed);
        pthread_mutex_unlock(&entry->inside);
    }
}
