// SPDX-License-Identifier: MIT
// An ordered queue of events for a hook program or an HTTP receiver. Reads no clock.
#ifndef DAEMON_HOOKS_HOOK_QUEUE_H
#define DAEMON_HOOKS_HOOK_QUEUE_H

#include "daemon/agent/role_state.h"

#include <stdint.h>
#include <sys/queue.h>

enum { HOOK_QUEUE_MAX = 1000 };

struct queued_event {
    TAILQ_ENTRY(queued_event) entry;
    enum actor_event_type type;
    bool is_reassert; // the event repeats a known state
    char json[];
};

struct hook_queue {
    TAILQ_HEAD(queued_event_list, queued_event) list; // oldest first
    int count;
    bool coalesces;        // only the newest event of each subject is kept
    bool is_shutting_down; // only events about roles are accepted
    uint64_t dropped;      // events dropped on overflow; the owner resets the count
};

// With `coalesces`, a new event replaces a queued event on the same subject.
void hook_queue_init(struct hook_queue *queue, bool coalesces);
void hook_queue_clear(struct hook_queue *queue);

// Appends an event. A queue with HOOK_QUEUE_MAX events first drops a superseded event, an event
// without a subject, or both the start and the end of a role. Delivery thus stays in order, and the
// final state is correct. A reassertion is skipped while an event about its role is queued. Returns
// false if out of memory.
bool hook_queue_push(struct hook_queue *queue, enum actor_event_type type, const char *json,
                     bool is_reassert);

// Whether an `unsteady` event is queued or is `current`, which may be NULL.
bool hook_queue_has_unsteady(const struct hook_queue *queue, const struct queued_event *current);

// Removes and returns the oldest event, which the caller frees. NULL: the queue is empty.
struct queued_event *hook_queue_pop(struct hook_queue *queue);

// Puts the event that was taken last back at the head, or frees the event if it is superseded.
void hook_queue_requeue(struct hook_queue *queue, struct queued_event *event);

// For shutdown: from now on the queue holds only the newest event of each role.
void hook_queue_begin_shutdown(struct hook_queue *queue);

#endif
