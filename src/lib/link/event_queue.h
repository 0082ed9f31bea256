// SPDX-License-Identifier: MIT
// A bounded queue of event copies for the application. On overflow, events that concern no role are
// dropped first. Then the start and the end of a role are dropped together, so the application
// never sees a `tag` without its `untag`.
#ifndef LIB_MAILBOX_H
#define LIB_MAILBOX_H

#include "asyncactor/actor.h"

#include <sys/queue.h>

enum { MAILBOX_MAX = 1000 }; // exceeded only by role events that cannot be merged

struct letter; // an event with copies of all its strings and lists
TAILQ_HEAD(letters, letter);

struct mailbox {
    struct letters letters;
    struct letters plain; // the queued events that concern no role
    unsigned count;
    uint32_t skipped;     // events dropped since the last insertion
    int fd;               // an eventfd, readable while events are queued; -1: not created yet
    struct letter *taken; // the event that the application is reading
};

void mailbox_open(struct mailbox *mailbox);
void mailbox_close(struct mailbox *mailbox);

// Returns a descriptor that is readable while events are queued, or -1 if none can be created.
int mailbox_fd(struct mailbox *mailbox);

// Queues a copy of the event. If memory runs out, the next event counts this event as skipped.
void mailbox_put(struct mailbox *mailbox, const struct actor_event *event);

// Wakes a reader that polls the descriptor, because no more events will arrive.
void mailbox_end(struct mailbox *mailbox);

// Removes and returns the oldest event, which is valid until the next call. NULL: empty queue.
const struct actor_event *mailbox_take(struct mailbox *mailbox);

#endif
