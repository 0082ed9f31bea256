// SPDX-License-Identifier: MIT
// Events that wait for a program or a receiver, in their order. Knows no clock.
#ifndef DAEMON_HOOK_QUEUE_H
#define DAEMON_HOOK_QUEUE_H

#include "roles.h"

#include <stdint.h>
#include <sys/queue.h>

enum { EVENTS_WAITING_MAX = 1000 };

struct waiting {
    TAILQ_ENTRY(waiting) entry;
    enum actor_event_type type;
    bool is_reassert; // it tells what was told before
    char json[];
};

struct hook_queue {
    TAILQ_HEAD(waiting_list, waiting) list; // the oldest first
    int count;
    bool keeps_newest; // of what is about the same thing
    bool is_ending;    // and that alone
    uint64_t left_out; // since they were counted last
};

// With `keeps_newest` an event goes when a later one says what has become of it.
void hook_queue_init(struct hook_queue *queue, bool keeps_newest);
void hook_queue_clear(struct hook_queue *queue);

// Appends an event. Where EVENTS_WAITING_MAX wait another one is left out: news that a later event
// makes old, else a role that has begun and ended since, as a whole. So what is told stays in
// order, and its end is true. A role is not told again while anything about it waits. False: there
// is no memory.
bool hook_queue_put(struct hook_queue *queue, enum actor_event_type type, const char *json,
                    bool is_reassert);

// Whether an `unsteady` waits, or is the event that was taken (NULL: none).
bool hook_queue_has_unsteady(const struct hook_queue *queue, const struct waiting *taken);

// Takes the oldest; free(). NULL: there is none.
struct waiting *hook_queue_take(struct hook_queue *queue);

// Puts one back that was taken last, to be the oldest again, unless a later one has made it old.
void hook_queue_return(struct hook_queue *queue, struct waiting *event);

// The agent ends: from now on only what has become of its roles waits.
void hook_queue_end(struct hook_queue *queue);

#endif
