// SPDX-License-Identifier: MIT
// Copies events into the queue, and drops or merges events when the queue overflows.
#include "event_queue.h"
#include "event_fields.h"

#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

struct queued_event {
    TAILQ_ENTRY(queued_event) entry, plain;
    struct actor_event event;
    const char *names[]; // storage for the event's name lists, followed by all its strings
};

// --- Copies --------------------------------------------------------------------------------------

// The storage for an event's lists and strings. With NULL pointers, only the sizes are counted.
struct arena {
    const char **names;
    char *text;
    size_t name_count, text_size;
};

static const char *copy_text(struct arena *arena, const char *text)
{
    if (text == NULL) {
        return NULL;
    }
    size_t size = strlen(text) + 1, at = arena->text_size;
    arena->text_size += size;
    return arena->text != NULL ? memcpy(arena->text + at, text, size) : text;
}

static void copy_names(struct arena *arena, struct actor_names *names)
{
    const char **copies = arena->names != NULL ? arena->names + arena->name_count : NULL;
    for (size_t i = 0; i < names->count; i++) {
        const char *name = copy_text(arena, names->names[i]);
        if (copies != NULL) {
            copies[i] = name;
        }
    }
    arena->name_count += names->count;
    names->names = copies != NULL ? copies : names->names;
}

// Points all strings and lists of the event, whatever its type, to copies in the arena.
static void copy_fields(struct arena *arena, struct actor_event *event)
{
    for (const struct event_field *field = event_fields; field->name != NULL; field++) {
        void *member = (char *)event + field->offset;
        if ((field->flags & FIELD_ALIAS) != 0) {
            continue;
        }
        if (field->type == FIELD_TEXT || field->type == FIELD_JSON) {
            const char **text = member;
            *text = copy_text(arena, *text);
        } else if (field->type == FIELD_NAMES) {
            copy_names(arena, member);
        }
    }
}

static struct queued_event *copy_event(const struct actor_event *original)
{
    struct actor_event event = *original;
    struct arena sizes = {0};
    copy_fields(&sizes, &event);
    struct queued_event *copy =
        malloc(sizeof *copy + sizes.name_count * sizeof *copy->names + sizes.text_size);
    if (copy != NULL) {
        struct arena arena = {.names = copy->names,
                              .text = (char *)(copy->names + sizes.name_count)};
        copy->event = event;
        copy_fields(&arena, &copy->event);
    }
    return copy;
}

// --- Overflow ------------------------------------------------------------------------------------

// The kind of state that an event begins, renews or ends, such as being the leader or holding a
// lock. After a queue overflow, the remaining events of each kind must still form a valid sequence.
enum role {
    ROLE_NONE,
    ROLE_LINK,
    ROLE_TURN,
    ROLE_STEADY,
    ROLE_INDEX,
    ROLE_LOCK,
    ROLE_SHARD,
    ROLE_FATAL
};
enum phase { BEGINS, CONTINUES, ENDS };

struct transition {
    enum role role;
    enum phase phase;
};

static struct transition transition_of(const struct queued_event *item)
{
    switch (item->event.type) {
    case ACTOR_EVENT_LINK_UP:
        return (struct transition){ROLE_LINK, BEGINS};
    case ACTOR_EVENT_LINK_DOWN:
        return (struct transition){ROLE_LINK, ENDS};
    case ACTOR_EVENT_TAG:
        return (struct transition){ROLE_TURN, BEGINS};
    case ACTOR_EVENT_RENEW:
        return (struct transition){ROLE_TURN, CONTINUES};
    case ACTOR_EVENT_UNTAG:
    case ACTOR_EVENT_DETAG:
        return (struct transition){ROLE_TURN, ENDS};
    case ACTOR_EVENT_STEADY:
        return (struct transition){ROLE_STEADY, item->event.again ? CONTINUES : BEGINS};
    case ACTOR_EVENT_UNSTEADY:
        return (struct transition){ROLE_STEADY, ENDS};
    case ACTOR_EVENT_SETTLED:
        return (struct transition){ROLE_INDEX, BEGINS};
    case ACTOR_EVENT_SETTLING:
        return (struct transition){ROLE_INDEX, ENDS};
    case ACTOR_EVENT_LOCK: // one event type reports both a grant and a renewal of a lock
        return (struct transition){ROLE_LOCK, CONTINUES};
    case ACTOR_EVENT_UNLOCK:
        return (struct transition){ROLE_LOCK, ENDS};
    case ACTOR_EVENT_SHARD:
        return (struct transition){ROLE_SHARD, BEGINS};
    case ACTOR_EVENT_UNSHARD:
        return (struct transition){ROLE_SHARD, ENDS};
    case ACTOR_EVENT_NAME_TAKEN:
    case ACTOR_EVENT_STRICT_FAILED:
        return (struct transition){ROLE_FATAL, ENDS};
    case ACTOR_EVENT_SHARDS:
    case ACTOR_EVENT_SETUP:
    case ACTOR_EVENT_PING:
    case ACTOR_EVENT_SLOT:
    case ACTOR_EVENT_GOOD_NODE:
    case ACTOR_EVENT_RECOVER:
    case ACTOR_EVENT_JOIN:
    case ACTOR_EVENT_LEAVE:
    case ACTOR_EVENT_DEAF:
    case ACTOR_EVENT_ROSTER:
    case ACTOR_EVENT_STEADY_PING:
    case ACTOR_EVENT_PEER:
    case ACTOR_EVENT_RAW:
    case ACTOR_EVENT_STRICT_READY:
    case ACTOR_EVENT_STRICT_MEMBERS:
    case ACTOR_EVENT_STRICT_FOREIGN:
    case ACTOR_EVENT_STRICT_LOST:
    case ACTOR_EVENT_CHANGE:
    case ACTOR_EVENT_STOPPING:
    case ACTOR_EVENT_TRANSPORT_UP:
    case ACTOR_EVENT_TRANSPORT_DOWN:
    case ACTOR_EVENT_BEACONS_LOST:
    case ACTOR_EVENT_BEACONS_BACK:
        break;
    }
    return (struct transition){ROLE_NONE, CONTINUES};
}

static void unlink_event(struct event_queue *queue, struct queued_event *item)
{
    TAILQ_REMOVE(&queue->queued_events, item, entry);
    if (transition_of(item).role == ROLE_NONE) {
        TAILQ_REMOVE(&queue->plain, item, plain);
    }
    queue->count--;
}

static void drop(struct event_queue *queue, struct queued_event *item)
{
    unlink_event(queue, item);
    queue->skipped++;
    free(item);
}

static bool is_same(const char *a, const char *b)
{
    return a == b || (a != NULL && b != NULL && strcmp(a, b) == 0);
}

// Whether the event concerns `role` in the same group as `other` and the same lock or shard.
static bool concerns(const struct queued_event *item, enum role role,
                     const struct queued_event *other)
{
    return transition_of(item).role == role && is_same(item->event.group, other->event.group) &&
           (role != ROLE_LOCK || is_same(item->event.object, other->event.object)) &&
           (role != ROLE_SHARD || item->event.shard_number == other->event.shard_number);
}

// Tries to shorten the queue by combining `item` with the next event about the same state, such as
// leadership. A renewal is merged into the start event, a start and its end cancel out, and an
// outdated event is dropped. Returns whether an event was dropped.
static bool compact(struct event_queue *queue, struct queued_event *item)
{
    struct transition transition = transition_of(item);
    struct queued_event *next = TAILQ_NEXT(item, entry);
    while (next != NULL && !concerns(next, transition.role, item)) {
        next = TAILQ_NEXT(next, entry);
    }
    enum phase then = next != NULL ? transition_of(next).phase : BEGINS;
    if (next == NULL || (transition.phase == ENDS && then == BEGINS)) {
        return false;
    }
    if (transition.phase == BEGINS && then == CONTINUES) {
        item->event.until_ns = next->event.until_ns;
        item->event.epoch = next->event.epoch;
        drop(queue, next);
        return true;
    }
    // The end of a shard stays, because the application may have to release the shard.
    if (transition.phase == BEGINS && then == ENDS && transition.role != ROLE_SHARD) {
        drop(queue, next);
    }
    drop(queue, item);
    return true;
}

// Makes room in a full queue by dropping the oldest purely informational event. If there is none,
// merges two older events that concern the same state (such as leadership) and group as `last`.
static void handle_overflow(struct event_queue *queue, const struct queued_event *last)
{
    struct queued_event *plain = TAILQ_FIRST(&queue->plain), *item;
    if (plain != NULL) {
        drop(queue, plain);
        return;
    }
    enum role role = transition_of(last).role;
    TAILQ_FOREACH(item, &queue->queued_events, entry)
    {
        if (item != last && concerns(item, role, last) && compact(queue, item)) {
            return;
        }
    }
}

// --- Queue operations ----------------------------------------------------------------------------

void event_queue_open(struct event_queue *queue)
{
    *queue = (struct event_queue){.fd = -1};
    TAILQ_INIT(&queue->queued_events);
    TAILQ_INIT(&queue->plain);
}

void event_queue_close(struct event_queue *queue)
{
    while (event_queue_pop(queue) != NULL) {
    }
    if (queue->fd >= 0) {
        close(queue->fd);
    }
}

int event_queue_fd(struct event_queue *queue)
{
    if (queue->fd < 0) {
        queue->fd = eventfd(queue->count > 0, EFD_CLOEXEC | EFD_NONBLOCK);
    }
    return queue->fd;
}

void event_queue_end(struct event_queue *queue)
{
    if (queue->fd >= 0) {
        eventfd_write(queue->fd, 1);
    }
}

void event_queue_push(struct event_queue *queue, const struct actor_event *event)
{
    struct queued_event *item = copy_event(event);
    if (item == NULL) {
        queue->skipped++;
        return;
    }
    item->event.skipped = queue->skipped;
    queue->skipped = 0;
    TAILQ_INSERT_TAIL(&queue->queued_events, item, entry);
    if (transition_of(item).role == ROLE_NONE) {
        TAILQ_INSERT_TAIL(&queue->plain, item, plain);
    }
    if (queue->count++ == 0 && queue->fd >= 0) {
        eventfd_write(queue->fd, 1);
    }
    if (queue->count > EVENT_QUEUE_MAX) {
        handle_overflow(queue, item);
    }
}

const struct actor_event *event_queue_pop(struct event_queue *queue)
{
    struct queued_event *item = TAILQ_FIRST(&queue->queued_events);
    free(queue->current);
    queue->current = item;
    if (item == NULL) {
        return NULL;
    }
    unlink_event(queue, item);
    if (queue->count == 0 && queue->fd >= 0) {
        eventfd_t count;
        eventfd_read(queue->fd, &count);
    }
    return &item->event;
}
