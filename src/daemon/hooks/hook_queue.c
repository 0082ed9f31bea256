// SPDX-License-Identifier: MIT
// The bounded event queue of hooks, and its rules for dropping events.
#include "hook_queue.h"

#include <jansson.h>
#include <stdlib.h>
#include <string.h>

void hook_queue_init(struct hook_queue *queue, bool coalesces)
{
    *queue = (struct hook_queue){.coalesces = coalesces};
    TAILQ_INIT(&queue->list);
}

static void drop(struct hook_queue *queue, struct queued_event *event)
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
    enum event_subject subject = event_subject_of(a);
    return subject == event_subject_of(b) && subject != SUBJECT_NONE &&
           (subject != SUBJECT_OTHER || a == b);
}

// Returns the first queued event, from `event` on, that reports on the same piece of state as
// events of `type` about `shard`, or NULL.
static struct queued_event *find(struct queued_event *event, enum actor_event_type type, int shard)
{
    while (event != NULL && (event->shard != shard || !is_same_subject(event->type, type))) {
        event = TAILQ_NEXT(event, entry);
    }
    return event;
}

// --- Overflow ------------------------------------------------------------------------------------

static void drop_counted(struct hook_queue *queue, struct queued_event *event)
{
    drop(queue, event);
    queue->dropped++;
}

// Tries to shorten the queue by dropping `event`, the next event about the same piece of state, or
// both. Returns whether any was dropped. Never drops the latest state, nor the end of a leadership
// or member index whose start the hooks have already received.
static bool try_evict(struct hook_queue *queue, struct queued_event *event)
{
    struct queued_event *next = find(TAILQ_NEXT(event, entry), event->type, event->shard);
    bool is_repeated = event->is_reassert || event->type == ACTOR_EVENT_RENEW;
    if (event_subject_of(event->type) == SUBJECT_NONE || (next != NULL && is_repeated)) {
        drop_counted(queue, event);
    } else if (next != NULL && event_begins_state(event->type) == event_begins_state(next->type)) {
        drop_counted(queue, next->type == ACTOR_EVENT_RENEW ? next : event);
    } else if (next != NULL && event_begins_state(event->type)) {
        drop_counted(queue, next);
        drop_counted(queue, event);
    } else {
        return false;
    }
    return true;
}

// An event about a shard displaces only events about that shard, which keeps the search short.
static void evict_one(struct hook_queue *queue, int shard)
{
    struct queued_event *event = TAILQ_FIRST(&queue->list);
    while (event != NULL && (event->shard != shard || !try_evict(queue, event))) {
        event = TAILQ_NEXT(event, entry);
    }
}

// --- Queue operations ----------------------------------------------------------------------------

static int shard_of(enum actor_event_type type, const char *json)
{
    json_t *event = event_subject_of(type) == SUBJECT_SHARD ? json_loads(json, 0, NULL) : NULL;
    int shard =
        event != NULL ? (int)json_integer_value(json_object_get(event, "shard_number")) : -1;
    json_decref(event);
    return shard;
}

struct queued_event *queued_event_new(enum actor_event_type type, const char *json)
{
    size_t size = strlen(json) + 1;
    struct queued_event *event = calloc(1, sizeof *event + size);
    if (event != NULL) {
        event->type = type;
        event->shard = shard_of(type, json);
        memcpy(event->json, json, size);
    }
    return event;
}

static bool outlasts_shutdown(enum actor_event_type type)
{
    return event_subject_of(type) < ROLE_COUNT || event_subject_of(type) == SUBJECT_SHARD;
}

static void drop_older(struct hook_queue *queue, const struct queued_event *event)
{
    struct queued_event *older = find(TAILQ_FIRST(&queue->list), event->type, event->shard);
    if (older != NULL) {
        drop(queue, older);
    }
}

bool hook_queue_push(struct hook_queue *queue, enum actor_event_type type, const char *json,
                     bool is_reassert)
{
    bool is_queued = is_reassert && find(TAILQ_FIRST(&queue->list), type, -1) != NULL;
    if (is_queued || (queue->is_shutting_down && !outlasts_shutdown(type))) {
        return true;
    }
    struct queued_event *event = queued_event_new(type, json);
    if (event == NULL) {
        return false;
    }
    event->is_reassert = is_reassert;
    if (queue->source != NULL) {
        event->position = queue->source->end(queue->source->context);
    }
    if (queue->coalesces) {
        drop_older(queue, event);
    }
    // A few events for each shard may exceed the limit, because they cannot be dropped.
    if (queue->count >= HOOK_QUEUE_MAX) {
        evict_one(queue, event->shard);
    }
    TAILQ_INSERT_TAIL(&queue->list, event, entry);
    queue->count++;
    return true;
}

bool hook_queue_has_unsteady(const struct hook_queue *queue, const struct queued_event *current)
{
    const struct queued_event *event = TAILQ_FIRST(&queue->list);
    while (event != NULL && event->type != ACTOR_EVENT_UNSTEADY) {
        event = TAILQ_NEXT(event, entry);
    }
    return event != NULL || (current != NULL && current->type == ACTOR_EVENT_UNSTEADY);
}

void hook_queue_mark_unshards(const struct hook_queue *queue, const struct queued_event *current,
                              bool *marks)
{
    const struct queued_event *event;
    if (current != NULL && current->type == ACTOR_EVENT_UNSHARD && current->shard >= 0) {
        marks[current->shard] = true;
    }
    TAILQ_FOREACH(event, &queue->list, entry)
    {
        if (event->type == ACTOR_EVENT_UNSHARD && event->shard >= 0) {
            marks[event->shard] = true;
        }
    }
}

// Another node may be waiting for the hooks on such an event, before it begins the same work.
static bool stops_work(enum actor_event_type type)
{
    return type == ACTOR_EVENT_UNSTEADY || type == ACTOR_EVENT_UNSHARD ||
           type == ACTOR_EVENT_SETTLING || type == ACTOR_EVENT_UNLOCK;
}

static bool has_stop(const struct hook_queue *queue)
{
    const struct queued_event *event = TAILQ_FIRST(&queue->list);
    while (event != NULL && !stops_work(event->type)) {
        event = TAILQ_NEXT(event, entry);
    }
    return event != NULL;
}

static bool goes_first(const struct hook_queue *queue, const struct queued_event *change)
{
    const struct queued_event *queued = TAILQ_FIRST(&queue->list);
    if (queued == NULL) {
        return true;
    }
    if (change->is_station) {
        return !queue->has_popped_station && !has_stop(queue);
    }
    return change->position <= queued->position;
}

struct queued_event *hook_queue_pop(struct hook_queue *queue)
{
    struct queued_event *event = TAILQ_FIRST(&queue->list);
    if (queue->source != NULL && !queue->is_shutting_down) {
        struct queued_event *change = queue->source->take(queue->source->context, queue->url);
        if (change != NULL && goes_first(queue, change)) {
            queue->has_popped_station = change->is_station;
            return change;
        }
        free(change);
    }
    if (event != NULL) {
        TAILQ_REMOVE(&queue->list, event, entry);
        queue->count--;
        queue->has_popped_station = false;
    }
    return event;
}

void hook_queue_finish(struct hook_queue *queue, struct queued_event *event)
{
    if (event->receiver != 0) {
        queue->source->finish(queue->source->context, event);
    }
    free(event);
}

void hook_queue_requeue(struct hook_queue *queue, struct queued_event *event)
{
    if (event->receiver != 0) {
        free(event); // the source still has it
        return;
    }
    if (queue->coalesces && find(TAILQ_FIRST(&queue->list), event->type, event->shard) != NULL) {
        free(event);
        return;
    }
    TAILQ_INSERT_HEAD(&queue->list, event, entry);
    queue->count++;
}

void hook_queue_begin_shutdown(struct hook_queue *queue)
{
    struct queued_event *event = TAILQ_FIRST(&queue->list), *next;
    queue->coalesces = queue->is_shutting_down = true;
    for (; event != NULL; event = next) {
        next = TAILQ_NEXT(event, entry);
        if (!outlasts_shutdown(event->type) || find(next, event->type, event->shard) != NULL) {
            drop(queue, event);
        }
    }
}
