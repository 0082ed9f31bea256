// SPDX-License-Identifier: MIT
// A bounded queue of event copies for the application. On overflow, purely informational events are
// dropped first. Then the events that start and end a role are dropped in pairs, so the application
// never sees the start of its leadership (`tag`) without the end (`untag`).
#ifndef LIB_LINK_EVENT_QUEUE_H
#define LIB_LINK_EVENT_QUEUE_H

#include "asyncactor/actor.h"

#include <sys/queue.h>

enum { EVENT_QUEUE_MAX = 1000 }; // a soft limit: role changes that cannot be merged may exceed it

struct queued_event; // an event with copies of all its strings and lists
TAILQ_HEAD(queued_events, queued_event);

struct event_queue {
    struct queued_events queued_events;
    struct queued_events plain; // the informational events, which are dropped first
    unsigned count;
    uint32_t skipped; // events dropped since the last insertion
    int fd;           // an eventfd, readable while events are queued; -1: not created yet
    struct queued_event *current; // the event that the application is reading
};

void event_queue_open(struct event_queue *queue);
void event_queue_close(struct event_queue *queue);

// Returns a descriptor that is readable while events are queued, or -1 if none can be created.
int event_queue_fd(struct event_queue *queue);

// Queues a copy of the event. If memory runs out, the event is lost and is counted in the next
// event's `skipped`.
void event_queue_push(struct event_queue *queue, const struct actor_event *event);

// Wakes a reader that polls the descriptor, because no more events will arrive.
void event_queue_end(struct event_queue *queue);

// Removes and returns the oldest event, which is valid until the next call. NULL: empty queue.
const struct actor_event *event_queue_pop(struct event_queue *queue);

#endif
