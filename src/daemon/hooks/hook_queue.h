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
    bool is_station;
    uint64_t receiver; // the only one that gets this change of the journal; 0: any other event
    uint64_t position; // in the journal: behind the change, or its end when the event was queued
    char json[];
};

// Returns an event from malloc(), or NULL.
struct queued_event *queued_event_new(enum actor_event_type type, const char *json);

// Joins and leaves wait in the journal, and not in the queue.
struct hook_source {
    // Returns a copy of the oldest unfinished change for a URL's key (0: any program), or NULL.
    struct queued_event *(*take)(void *context, uint64_t url);
    void (*finish)(void *context, const struct queued_event *event);
    uint64_t (*end)(void *context); // of the journal
    void *context;
};

struct hook_queue {
    TAILQ_HEAD(queued_event_list, queued_event) list; // oldest first
    int count;
    bool coalesces;          // a new event replaces a queued event about the same piece of state
    bool is_shutting_down;   // only events about leadership, the index or shards are accepted
    bool has_popped_station; // the last popped event was a station's change
    uint64_t dropped;        // events dropped on overflow; the owner resets the count
    const struct hook_source *source; // NULL: none
    uint64_t url;                     // for the source
};

// With `coalesces`, a new event replaces a queued event about the same piece of state, such as this
// node's leadership (see enum event_subject).
void hook_queue_init(struct hook_queue *queue, bool coalesces);
void hook_queue_clear(struct hook_queue *queue);

// Appends an event. Returns false if out of memory. A full queue first drops an event that a later
// one supersedes, an event such as `peer` that carries no state, or both the start and the end of a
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

// Removes and returns the oldest event, which the caller frees, or NULL. The changes of stations
// alternate with other events, so that neither kind starves the other. They wait while an event
// that stops work is queued.
struct queued_event *hook_queue_pop(struct hook_queue *queue);

// Frees a popped event that was handled. The source would otherwise offer its change again.
void hook_queue_finish(struct hook_queue *queue, struct queued_event *event);

// Puts a popped event back at the head of the queue, or frees it if a queued event supersedes it.
void hook_queue_requeue(struct hook_queue *queue, struct queued_event *event);

// For shutdown: from now on the queue holds only the newest event about each kind of leadership,
// the member index and each shard.
void hook_queue_begin_shutdown(struct hook_queue *queue);

#endif
