// SPDX-License-Identifier: MIT
// The recursive lock of a link. The lock does nothing until the link starts its own thread, because
// only one thread uses the link before that.
#ifndef LIB_ENTRY_H
#define LIB_ENTRY_H

#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>

struct entry {
    bool is_shared; // set once, before the second thread starts
    // A waiting thread holds `queue`, so the thread that has just unlocked cannot overtake it.
    pthread_mutex_t queue, inside;
    _Atomic(const void *) who; // the owning thread; NULL: none
    int depth;                 // the recursion depth: a callback may call the library
};

void entry_share(struct entry *entry);
void entry_close(struct entry *entry); // no thread may hold the lock, now or later

void entry_in(struct entry *entry);
void entry_out(struct entry *entry);

#endif
