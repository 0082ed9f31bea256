// SPDX-License-Identifier: MIT
// Keeps a child of fork() from holding the descriptors whose closing shows its parent's crash. Any
// thread may call these functions.
#ifndef TRANSPORTS_COMMON_FORKS_H
#define TRANSPORTS_COMMON_FORKS_H

#include <sys/queue.h>

struct fork_watch {
    LIST_ENTRY(fork_watch) entry;
    // Runs in the child, and again in each child of that one. Must be async-signal-safe.
    void (*close_inherited)(void *context);
    void *context;
};

// `watch` must stay valid until forks_unwatch().
void forks_watch(struct fork_watch *watch, void (*close_inherited)(void *context), void *context);
void forks_unwatch(struct fork_watch *watch);

// A fork() waits between these two calls, so that no child gets a descriptor before
// close_inherited() knows it. Call neither the host nor another function of this file meanwhile.
void forks_block(void);
void forks_unblock(void);

// Returns a number that changes with each fork() while a watch exists.
unsigned forks_count(void);

#endif
