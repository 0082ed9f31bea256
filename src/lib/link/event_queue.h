// SPDX-License-Identifier: MIT
// A bounded queue of event copies for the application. On overflow, events that concern no role are
// dropped first. Then the start and the end of a role are dropped together, so the application
// never sees a `tag` without its `untag`.
#ifndef LIB_LINK_EVENT_QUEUE_H
#define LIB_LINK_EVENT_QUEUE_H

#include "asyncactor/actor.h"

#include <sys/queue.h>

enum { EVENT_QUEUE_MAX = 1000 }; // exceeded only by role events that cannot be merged

struct queued_event; // an event with copies of all its strings and lists
TAILQ_HEAD(queued_events, queued_event);

struct event_queue {
    struct queued_events queued_events;
    struct queued_events plain; // the queued events that concern no role
    unsigned count;
    uint32_t skipped; // events dropped since the last insertion
    int fd;           // an eventfd, readable while events are queued; -1: not created yet
    struct queued_event *current; // the event that the application is reading
};

void event_queue_open(struct event_queue *queue);
void event_queue_close(struct event_queue *queue);

// Returns a descriptor that is readable while events are queued, or -1 if none can be created.
int event_queue_fd(struct event_queue *queue);

// Queues a copy of the event. If memory runs out, the next event counts this event as skipped.
void event_queue_push(struct event_queue *queue, const struct actor_event *event);

// Wakes a reader that polls the descriptor, because no more events will arrive.
void event_queue_end(struct event_queue *queue);

// Removes and returns the oldest event, which is valid until the next call. NULL: empty queue.
const struct actor_event *event_queue_pop(struct event_queue *queue);

#endif
