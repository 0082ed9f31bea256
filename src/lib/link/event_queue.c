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
    const char *names[]; // the entries of the event's lists, followed by all strings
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

// The states whose events must stay consistent. Each state begins, may be renewed, and ends.
enum role { NO_ROLE, THE_LINK, THE_TURN, THE_STEADY_ROLE, THE_INDEX, A_LOCK, FOR_GOOD };
enum word { BEGINS, GOES_ON, ENDS };

struct news {
    enum role role;
    enum word word;
};

static struct news news_of(const struct queued_event *queued_event)
{
    switch (queued_event->event.type) {
    case ACTOR_EVENT_LINK_UP:
        return (struct news){THE_LINK, BEGINS};
    case ACTOR_EVENT_LINK_DOWN:
        return (struct news){THE_LINK, ENDS};
    case ACTOR_EVENT_TAG:
        return (struct news){THE_TURN, BEGINS};
    case ACTOR_EVENT_RENEW:
        return (struct news){THE_TURN, GOES_ON};
    case ACTOR_EVENT_UNTAG:
    case ACTOR_EVENT_DETAG:
        return (struct news){THE_TURN, ENDS};
    case ACTOR_EVENT_STEADY:
        return (struct news){THE_STEADY_ROLE, queued_event->event.again ? GOES_ON : BEGINS};
    case ACTOR_EVENT_UNSTEADY:
        return (struct news){THE_STEADY_ROLE, ENDS};
    case ACTOR_EVENT_SETTLED:
        return (struct news){THE_INDEX, BEGINS};
    case ACTOR_EVENT_SETTLING:
        return (struct news){THE_INDEX, ENDS};
    case ACTOR_EVENT_LOCK: // a grant cannot be distinguished from a renewal
        return (struct news){A_LOCK, GOES_ON};
    case ACTOR_EVENT_UNLOCK:
        return (struct news){A_LOCK, ENDS};
    case ACTOR_EVENT_NAME_TAKEN:
    case ACTOR_EVENT_STRICT_FAILED:
        return (struct news){FOR_GOOD, ENDS};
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
        break;
    }
    return (struct news){NO_ROLE, GOES_ON};
}

static void take_out(struct event_queue *event_queue, struct queued_event *queued_event)
{
    TAILQ_REMOVE(&event_queue->queued_events, queued_event, entry);
    if (news_of(queued_event).role == NO_ROLE) {
        TAILQ_REMOVE(&event_queue->plain, queued_event, plain);
    }
    event_queue->count--;
}

static void drop(struct event_queue *event_queue, struct queued_event *queued_event)
{
    take_out(event_queue, queued_event);
    event_queue->skipped++;
    free(queued_event);
}

static bool is_same(const char *a, const char *b)
{
    return a == b || (a != NULL && b != NULL && strcmp(a, b) == 0);
}

// Whether the event concerns `role` in the same group as `other` and, for a lock, the same lock.
static bool is_about(const struct queued_event *queued_event, enum role role,
                     const struct queued_event *other)
{
    return news_of(queued_event).role == role &&
           is_same(queued_event->event.group, other->event.group) &&
           (role != A_LOCK || is_same(queued_event->event.object, other->event.object));
}

// Merges an event with the next event of its role, or drops the events that have become obsolete.
// Returns whether an event was dropped.
static bool shorten(struct event_queue *event_queue, struct queued_event *queued_event)
{
    struct news news = news_of(queued_event);
    struct queued_event *next = TAILQ_NEXT(queued_event, entry);
    while (next != NULL && !is_about(next, news.role, queued_event)) {
        next = TAILQ_NEXT(next, entry);
    }
    enum word then = next != NULL ? news_of(next).word : BEGINS;
    if (next == NULL || (news.word == ENDS && then == BEGINS)) {
        return false;
    }
    if (news.word == BEGINS && then == GOES_ON) {
        queued_event->event.until_ns = next->event.until_ns;
        queued_event->event.epoch = next->event.epoch;
        drop(event_queue, next);
        return true;
    }
    if (news.word == BEGINS && then == ENDS) {
        drop(event_queue, next);
    }
    drop(event_queue, queued_event);
    return true;
}

// Drops the oldest event that concerns no role. Without such an event, compacts the events of the
// newest event's role, so that few events remain for each group.
static void keep_bounded(struct event_queue *event_queue, const struct queued_event *last)
{
    struct queued_event *plain = TAILQ_FIRST(&event_queue->plain), *queued_event;
    if (plain != NULL) {
        drop(event_queue, plain);
        return;
    }
    enum role role = news_of(last).role;
    TAILQ_FOREACH(queued_event, &event_queue->queued_events, entry)
    {
        if (queued_event != last && is_about(queued_event, role, last) &&
            shorten(event_queue, queued_event)) {
            return;
        }
    }
}

// --- Queue operations ----------------------------------------------------------------------------

void event_queue_open(struct event_queue *event_queue)
{
    *event_queue = (struct event_queue){.fd = -1};
    TAILQ_INIT(&event_queue->queued_events);
    TAILQ_INIT(&event_queue->plain);
}

void event_queue_close(struct event_queue *event_queue)
{
    while (event_queue_pop(event_queue) != NULL) {
    }
    if (event_queue->fd >= 0) {
        close(event_queue->fd);
    }
}

int event_queue_fd(struct event_queue *event_queue)
{
    if (event_queue->fd < 0) {
        event_queue->fd = eventfd(event_queue->count > 0, EFD_CLOEXEC | EFD_NONBLOCK);
    }
    return event_queue->fd;
}

void event_queue_end(struct event_queue *event_queue)
{
    if (event_queue->fd >= 0) {
        eventfd_write(event_queue->fd, 1);
    }
}

void event_queue_push(struct event_queue *event_queue, const struct actor_event *event)
{
    struct queued_event *queued_event = copy_event(event);
    if (queued_event == NULL) {
        event_queue->skipped++;
        return;
    }
    queued_event->event.skipped = event_queue->skipped;
    event_queue->skipped = 0;
    TAILQ_INSERT_TAIL(&event_queue->queued_events, queued_event, entry);
    if (news_of(queued_event).role == NO_ROLE) {
        TAILQ_INSERT_TAIL(&event_queue->plain, queued_event, plain);
    }
    if (event_queue->count++ == 0 && event_queue->fd >= 0) {
        eventfd_write(event_queue->fd, 1);
    }
    if (event_queue->count > EVENT_QUEUE_MAX) {
        keep_bounded(event_queue, queued_event);
    }
}

const struct actor_event *event_queue_pop(struct event_queue *event_queue)
{
    struct queued_event *queued_event = TAILQ_FIRST(&event_queue->queued_events);
    free(event_queue->current);
    event_queue->current = queued_event;
    if (queued_event == NULL) {
        return NULL;
    }
    take_out(event_queue, queued_event);
    if (event_queue->count == 0 && event_queue->fd >= 0) {
        eventfd_t count;
        eventfd_read(event_queue->fd, &count);
    }
    return &queued_event->event;
}
