// SPDX-License-Identifier: MIT
#include "event_stream.h"

#include "base/os/clock.h"
#include "daemon/http/stream.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <uv.h>

// A dead client is detected only by writing to it, so a keepalive is sent every KEEPALIVE_MS.
enum { KEEPALIVE_MS = 15000, EVENT_MAX_BYTES = 24 * 1024 };
enum {
    FIRST_TCP_PLACE = EVENT_STREAM_READERS_MAX,
    FIRST_RUNNER_PLACE = FIRST_TCP_PLACE + EVENT_STREAM_READERS_MAX,
    PLACES = FIRST_RUNNER_PLACE + EVENT_STREAM_RUNNERS_MAX
};

struct entry {
    char *json;
    char group[65];
};

struct reader {
    struct stream *stream; // NULL: unused entry
    char group[65];        // "": all groups
};

struct event_stream {
    uint64_t start_id; // start time in ms; makes event IDs unique across restarts
    uint64_t count;    // events since the start
    struct entry entries[EVENT_STREAM_EVENTS_MAX];
    struct reader readers[PLACES];
    uv_timer_t timer;
    event_stream_left_fn *on_left;
    void *context;
};

static void on_keepalive(uv_timer_t *timer)
{
    const struct event_stream *events = timer->data;
    bool has_readers = false;
    for (int i = 0; i < PLACES; i++) {
        if (events->readers[i].stream != NULL) {
            stream_write(events->readers[i].stream, ":\n\n", 3);
            has_readers = true;
        }
    }
    if (!has_readers) {
        uv_timer_stop(timer);
    }
}

struct event_stream *event_stream_new(uv_loop_t *loop, event_stream_left_fn *on_left, void *context)
{
    struct event_stream *events = calloc(1, sizeof *events);
    if (events != NULL) {
        events->start_id = (uint64_t)clock_realtime_ms();
        uv_timer_init(loop, &events->timer);
        events->timer.data = events;
        events->on_left = on_left;
        events->context = context;
    }
    return events;
}

static void on_closed(uv_handle_t *handle)
{
    struct event_stream *events = handle->data;
    for (int i = 0; i < EVENT_STREAM_EVENTS_MAX; i++) {
        free(events->entries[i].json);
    }
    free(events);
}

void event_stream_close(struct event_stream *events)
{
    for (int i = 0; i < PLACES; i++) {
        if (events->readers[i].stream != NULL) {
            stream_end(events->readers[i].stream);
        }
    }
    uv_close((uv_handle_t *)&events->timer, on_closed);
}

// --- Writing -------------------------------------------------------------------------------------

static bool wants(const struct reader *reader, const char *group)
{
    return reader->stream != NULL &&
           (reader->group[0] == '\0' || strcmp(reader->group, group) == 0);
}

static void write_event(const struct event_stream *events, struct stream *stream, uint64_t number,
                        const char *json)
{
    char line[EVENT_MAX_BYTES];
    int len = snprintf(line, sizeof line, "id: %" PRIu64 ".%" PRIu64 "\ndata: %s\n\n",
                       events->start_id, number, json);
    if (len < (int)sizeof line) {
        stream_write(stream, line, (size_t)len);
    }
}

static void publish_to(struct event_stream *events, int places, const char *group, const char *json)
{
    struct entry *entry = &events->entries[events->count % EVENT_STREAM_EVENTS_MAX];
    free(entry->json);
    entry->json = strdup(json);
    snprintf(entry->group, sizeof entry->group, "%s", group);
    for (int i = 0; i < places; i++) {
        if (wants(&events->readers[i], group)) {
            write_event(events, events->readers[i].stream, events->count, json);
        }
    }
    events->count++;
}

void event_stream_publish(struct event_stream *events, const char *group, const char *json)
{
    publish_to(events, PLACES, group, json);
}

void event_stream_publish_in_burst(struct event_stream *events, const char *group, const char *json)
{
    publish_to(events, FIRST_RUNNER_PLACE, group, json);
}

void event_stream_publish_transient(struct event_stream *events, const char *group,
                                    const char *json)
{
    for (int i = 0; i < PLACES; i++) {
        if (wants(&events->readers[i], group)) {
            stream_send_event(events->readers[i].stream, json);
        }
    }
}

void event_stream_publish_only(struct event_stream *events, const char *group, const char *json)
{
    for (int i = 0; i < PLACES; i++) {
        if (wants(&events->readers[i], group) && events->readers[i].group[0] != '\0') {
            stream_send_event(events->readers[i].stream, json);
        }
    }
}

// --- Readers -------------------------------------------------------------------------------------

int event_stream_count_readers(const struct event_stream *events, const char *group)
{
    int count = 0;
    for (int i = 0; i < PLACES; i++) {
        count += wants(&events->readers[i], group) && events->readers[i].group[0] != '\0';
    }
    return count;
}

static void on_ended(void *context, const struct stream *stream)
{
    struct event_stream *events = context;
    for (int i = 0; i < PLACES; i++) {
        if (events->readers[i].stream == stream) {
            events->readers[i].stream = NULL;
        }
    }
    events->on_left(events->context, stream);
}

// Sets `*next` to the number of the event after `last_id`. Returns false if the history cannot
// resume from that ID.
static bool find_next(const struct event_stream *events, const char *last_id, uint64_t *next)
{
    char start_id[24], *end = NULL;
    size_t len = (size_t)snprintf(start_id, sizeof start_id, "%" PRIu64 ".", events->start_id);
    if (last_id == NULL || strncmp(last_id, start_id, len) != 0 ||
        !isdigit((unsigned char)last_id[len])) {
        return false;
    }
    uint64_t last = strtoull(last_id + len, &end, 10);
    if (*end != '\0' || last >= events->count) {
        return false;
    }
    *next = last + 1;
    return events->count - *next <= EVENT_STREAM_EVENTS_MAX;
}

static void replay(const struct event_stream *events, const struct reader *reader, uint64_t next)
{
    for (; next < events->count; next++) {
        const struct entry *entry = &events->entries[next % EVENT_STREAM_EVENTS_MAX];
        if (entry->json != NULL && wants(reader, entry->group)) {
            write_event(events, reader->stream, next, entry->json);
        }
    }
}

struct stream *event_stream_subscribe(struct event_stream *events,
                                      const struct reader_options *options, bool *has_missed)
{
    int i = options->is_on_tcp ? FIRST_TCP_PLACE : 0, end = i + EVENT_STREAM_READERS_MAX;
    if (options->is_runner) {
        i = FIRST_RUNNER_PLACE;
        end = PLACES;
    }
    uint64_t next = 0;
    while (i < end && events->readers[i].stream != NULL) {
        i++;
    }
    struct stream *stream = i < end ? stream_new(on_ended, events) : NULL;
    if (stream == NULL) {
        return NULL;
    }
    struct reader *reader = &events->readers[i];
    reader->stream = stream;
    snprintf(reader->group, sizeof reader->group, "%s",
             options->group != NULL ? options->group : "");
    *has_missed = !find_next(events, options->last_id, &next);
    if (*has_missed) {
        next = options->wants_past && events->count > EVENT_STREAM_EVENTS_MAX
                   ? events->count - EVENT_STREAM_EVENTS_MAX
                   : 0;
    }
    if (!*has_missed || options->wants_past) {
        replay(events, reader, next);
    }
    uv_timer_start(&events->timer, on_keepalive, KEEPALIVE_MS, KEEPALIVE_MS);
    return stream;
}
