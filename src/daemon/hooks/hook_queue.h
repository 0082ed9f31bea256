// SPDX-License-Identifier: MIT
// An ordered queue of events for hook programs or for one webhook. Reads no clock.
#ifndef DAEMON_HOOKS_HOOK_QUEUE_H
#define DAEMON_HOOKS_HOOK_QUEUE_H

#include "daemon/agent/role_state.h"

#include <stdint.h>
#include <sys/queue.h>

enum { HOOK_QUEUE_MAX = 1000 };

struct queued_event {
    TAILQ_ENTRY(queued_event) entry;
    enum actor_event_type type;
    int shard;        // the shard's number in `shard` and `unshard`, else -1
    bool is_reassert; // the event repeats a state that was already reported
    char json[];
};

struct hook_queue {
    TAILQ_HEAD(queued_event_list, queued_event) list; // oldest first
    int count;
    bool coalesces;        // a new event replaces a queued event about the same piece of state
    bool is_shutting_down; // only events about leadership, the index or shards are accepted
    uint64_t dropped;      // events dropped on overflow; the owner resets the count
};

// With `coalesces`, a new event replaces a queued event about the same piece of state, such as this
// node's leadership (see enum event_subject).
void hook_queue_init(struct hook_queue *queue, bool coalesces);
void hook_queue_clear(struct hook_queue *queue);

// Appends an event. Returns false if out of memory. A full queue first drops an event that a later
// one supersedes, an event such as `join` that carries no state, or both the start and the end of a
// state such as leadership. The hooks therefore still get events in order and end in the correct
// state. An event that only repeats a state (`is_reassert`) is skipped if an event about that state
// is already queued.
bool hook_queue_push(struct hook_queue *queue, enum actor_event_type type, const char *json,
                     bool is_reassert);

// Whether an `unsteady` event is queued or is `current`, which may be NULL.
bool hook_queue_has_unsteady(const struct hook_queue *queue, const struct queued_event *current);

// Sets `marks[N]` for each shard N whose `unshard` event is queued or is `current`.
void hook_queue_mark_unshards(const struct hook_queue *queue, const struct queued_event *current,
                              bool *marks);

// Removes and returns the oldest event, which the caller frees. NULL: the queue is empty.
struct queued_event *hook_queue_pop(struct hook_queue *queue);

// Puts a popped event back at the head of the queue, or frees it if a queued event supersedes it.
void hook_queue_requeue(struct hook_queue *queue, struct queued_event *event);

// For shutdown: from now on the queue holds only the newest event about each kind of leadership,
// the member index and each shard.
void hook_queue_begin_shutdown(struct hook_queue *queue);

#endif
