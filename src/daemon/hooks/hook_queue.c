// SPDX-License-Identifier: MIT
// The bounded event queue of hooks, and its rules for dropping events.
#include "hook_queue.h"

#include <stdlib.h>
#include <string.h>

void hook_queue_init(struct hook_queue *queue, bool keeps_newest)
{
    *queue = (struct hook_queue){.keeps_newest = keeps_newest};
    TAILQ_INIT(&queue->list);
}

static void drop(struct hook_queue *queue, struct waiting *event)
{
    TAILQ_REMOVE(&queue->list, event, entry);
    queue->count--;
    free(event);
}

void hook_queue_clear(struct hook_queue *queue)
{
    while (queue->count > 0) {
        drop(queue, TAILQ_FIRST(&queue->list));
    }
}

static bool is_same_subject(enum actor_event_type a, enum actor_event_type b)
{
    enum subject subject = subject_of(a);
    return subject == subject_of(b) && subject != ABOUT_NOTHING &&
           (subject != ABOUT_OTHERS || a == b);
}

// Returns the first event from `event` on with the same subject as `type`, or NULL.
static struct waiting *find(struct waiting *event, enum actor_event_type type)
{
    while (event != NULL && !is_same_subject(event->type, type)) {
        event = TAILQ_NEXT(event, entry);
    }
    return event;
}

// --- Overflow ------------------------------------------------------------------------------------

static void leave_out(struct hook_queue *queue, struct waiting *event)
{
    drop(queue, event);
    queue->left_out++;
}

// Drops `event`, its successor on the same subject, or both, if possible. Returns whether an event
// was dropped. The end of a role whose start was delivered is never dropped, nor is the last state
// of a subject.
static bool leave_out_from(struct hook_queue *queue, struct waiting *event)
{
    struct waiting *next = find(TAILQ_NEXT(event, entry), event->type);
    bool is_repeated = event->is_reassert || event->type == ACTOR_EVENT_RENEW;
    if (subject_of(event->type) == ABOUT_NOTHING || (next != NULL && is_repeated)) {
        leave_out(queue, event);
    } else if (next != NULL && event_begins(event->type) == event_begins(next->type)) {
        leave_out(queue, next->type == ACTOR_EVENT_RENEW ? next : event);
    } else if (next != NULL && event_begins(event->type)) {
        leave_out(queue, next);
        leave_out(queue, event);
    } else {
        return false;
    }
    return true;
}

static void make_room(struct hook_queue *queue)
{
    struct waiting *event = TAILQ_FIRST(&queue->list);
    while (event != NULL && !leave_out_from(queue, event)) {
        event = TAILQ_NEXT(event, entry);
    }
}

// --- Queue operations ----------------------------------------------------------------------------

static void drop_older(struct hook_queue *queue, enum actor_event_type type)
{
    struct waiting *older = find(TAILQ_FIRST(&queue->list), type);
    if (older != NULL) {
        drop(queue, older);
    }
}

bool hook_queue_put(struct hook_queue *queue, enum actor_event_type type, const char *json,
                    bool is_reassert)
{
    size_t size = strlen(json) + 1;
    bool is_told = is_reassert && find(TAILQ_FIRST(&queue->list), type) != NULL;
    if (is_told || (queue->is_ending && subject_of(type) >= ROLES)) {
        return true;
    }
    struct waiting *event = malloc(sizeof *event + size);
    if (event == NULL) {
        return false;
    }
    event->type = type;
    event->is_reassert = is_reassert;
    memcpy(event->json, json, size);
    if (queue->keeps_newest) {
        drop_older(queue, type);
    }
    if (queue->count == EVENTS_WAITING_MAX) {
        make_room(queue);
    }
    TAILQ_INSERT_TAIL(&queue->list, event, entry);
    queue->count++;
    return true;
}

bool hook_queue_has_unsteady(const struct hook_queue *queue, const struct waiting *taken)
{
    const struct waiting *event = TAILQ_FIRST(&queue->list);
    while (event != NULL && event->type != ACTOR_EVENT_UNSTEADY) {
        event = TAILQ_NEXT(event, entry);
    }
    return event != NULL || (taken != NULL && taken->type == ACTOR_EVENT_UNSTEADY);
}

struct waiting *hook_queue_take(struct hook_queue *queue)
{
    struct waiting *event = TAILQ_FIRST(&queue->list);
    if (event != NULL) {
        TAILQ_REMOVE(&queue->list, event, entry);
        queue->count--;
    }
    return event;
}

void hook_queue_return(struct hook_queue *queue, struct waiting *event)
{
    if (queue->keeps_newest && find(TAILQ_FIRST(&queue->list), event->type) != NULL) {
        free(event);
        return;
    }
    TAILQ_INSERT_HEAD(&queue->list, event, entry);
    queue->count++;
}

void hook_queue_end(struct hook_queue *queue)
{
    struct waiting *event = TAILQ_FIRST(&queue->list), *next;
    queue->keeps_newest = queue->is_ending = true;
    for (; event != NULL; event = next) {
        next = TAILQ_NEXT(event, entry);
        if (subject_of(event->type) >= ROLES || find(next, event->type) != NULL) {
            drop(queue, event);
        }
    }
}
