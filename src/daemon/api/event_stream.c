// SPDX-License-Identifier: MIT
#include "event_stream.h"

#include "daemon/http/stream.h"
#include "os/clock.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <uv.h>

// Only a write detects a dead reader, so a keepalive is sent every BEAT_MS.
enum { BEAT_MS = 15000, EVENT_MAX_BYTES = 24 * 1024 };

struct entry {
    char *json;
    char group[65];
};

struct reader {
    struct stream *stream; // NULL: unused entry
    char group[65];        // "": all groups
};

struct event_stream {
    uint64_t begun; // start time in ms; makes event IDs unique across restarts
    uint64_t count; // events since the start
    struct entry entries[EVENT_STREAM_EVENTS_MAX];
    struct reader readers[EVENT_STREAM_READERS_MAX];
    uv_timer_t timer;
    event_stream_left_fn *on_left;
    void *context;
};

static void on_beat(uv_timer_t *timer)
{
    const struct event_stream *feed = timer->data;
    bool has_readers = false;
    for (int i = 0; i < EVENT_STREAM_READERS_MAX; i++) {
        if (feed->readers[i].stream != NULL) {
            stream_write(feed->readers[i].stream, ":\n\n", 3);
            has_readers = true;
        }
    }
    if (!has_readers) {
        uv_timer_stop(timer);
    }
}

struct event_stream *event_stream_new(uv_loop_t *loop, event_stream_left_fn *on_left, void *context)
{
    struct event_stream *feed = calloc(1, sizeof *feed);
    if (feed != NULL) {
        feed->begun = (uint64_t)clock_realtime_ms();
        uv_timer_init(loop, &feed->timer);
        feed->timer.data = feed;
        feed->on_left = on_left;
        feed->context = context;
    }
    return feed;
}

static void on_closed(uv_handle_t *handle)
{
    struct event_stream *feed = handle->data;
    for (int i = 0; i < EVENT_STREAM_EVENTS_MAX; i++) {
        free(feed->entries[i].json);
    }
    free(feed);
}

void event_stream_close(struct event_stream *feed)
{
    for (int i = 0; i < EVENT_STREAM_READERS_MAX; i++) {
        if (feed->readers[i].stream != NULL) {
            stream_end(feed->readers[i].stream);
        }
    }
    uv_close((uv_handle_t *)&feed->timer, on_closed);
}

// --- Writing -------------------------------------------------------------------------------------

static bool wants(const struct reader *reader, const char *group)
{
    return reader->stream != NULL &&
           (reader->group[0] == '\0' || strcmp(reader->group, group) == 0);
}

static void write_event(const struct event_stream *feed, struct stream *stream, uint64_t number,
                        const char *json)
{
    char line[EVENT_MAX_BYTES];
    int len = snprintf(line, sizeof line, "id: %" PRIu64 ".%" PRIu64 "\ndata: %s\n\n", feed->begun,
                       number, json);
    if (len < (int)sizeof line) {
        stream_write(stream, line, (size_t)len);
    }
}

void event_stream_publish(struct event_stream *feed, const char *group, const char *json)
{
    struct entry *entry = &feed->entries[feed->count % EVENT_STREAM_EVENTS_MAX];
    free(entry->json);
    entry->json = strdup(json);
    snprintf(entry->group, sizeof entry->group, "%s", group);
    for (int i = 0; i < EVENT_STREAM_READERS_MAX; i++) {
        if (wants(&feed->readers[i], group)) {
            write_event(feed, feed->readers[i].stream, feed->count, json);
        }
    }
    feed->count++;
}

void event_stream_send_to(struct stream *stream, const char *json)
{
    stream_write(stream, "data: ", 6);
    stream_write(stream, json, strlen(json));
    stream_write(stream, "\n\n", 2);
}

void event_stream_publish_transient(struct event_stream *feed, const char *group, const char *json)
{
    for (int i = 0; i < EVENT_STREAM_READERS_MAX; i++) {
        if (wants(&feed->readers[i], group)) {
            event_stream_send_to(feed->readers[i].stream, json);
        }
    }
}

// --- Readers -------------------------------------------------------------------------------------

static void on_ended(void *context, const struct stream *stream)
{
    struct event_stream *feed = context;
    for (int i = 0; i < EVENT_STREAM_READERS_MAX; i++) {
        if (feed->readers[i].stream == stream) {
            feed->readers[i].stream = NULL;
        }
    }
    feed->on_left(feed->context, stream);
}

// Sets `*next` to the number of the event after `last_id`. Returns false if the history cannot
// resume from that ID.
static bool find_next(const struct event_stream *feed, const char *last_id, uint64_t *next)
{
    char begun[24], *end = NULL;
    size_t len = (size_t)snprintf(begun, sizeof begun, "%" PRIu64 ".", feed->begun);
    if (last_id == NULL || strncmp(last_id, begun, len) != 0 ||
        !isdigit((unsigned char)last_id[len])) {
        return false;
    }
    uint64_t last = strtoull(last_id + len, &end, 10);
    if (*end != '\0' || last >= feed->count) {
        return false;
    }
    *next = last + 1;
    return feed->count - *next <= EVENT_STREAM_EVENTS_MAX;
}

static void catch_up(const struct event_stream *feed, const struct reader *reader, uint64_t next)
{
    for (; next < feed->count; next++) {
        const struct entry *entry = &feed->entries[next % EVENT_STREAM_EVENTS_MAX];
        if (entry->json != NULL && wants(reader, entry->group)) {
            write_event(feed, reader->stream, next, entry->json);
        }
    }
}

struct stream *event_stream_subscribe(struct event_stream *feed, const char *group,
                                      const char *last_id, bool past, bool *has_missed)
{
    int i = 0;
    uint64_t next = 0;
    while (i < EVENT_STREAM_READERS_MAX && feed->readers[i].stream != NULL) {
        i++;
    }
    struct stream *stream = i < EVENT_STREAM_READERS_MAX ? stream_new(on_ended, feed) : NULL;
    if (stream == NULL) {
        return NULL;
    }
    struct reader *reader = &feed->readers[i];
    reader->stream = stream;
    snprintf(reader->group, sizeof reader->group, "%s", group != NULL ? group : "");
    *has_missed = !find_next(feed, last_id, &next);
    if (*has_missed) {
        next = past && feed->count > EVENT_STREAM_EVENTS_MAX ? feed->count - EVENT_STREAM_EVENTS_MAX
                                                             : 0;
    }
    if (!*has_missed || past) {
        catch_up(feed, reader, next);
    }
    uv_timer_start(&feed->timer, on_beat, BEAT_MS, BEAT_MS);
    return stream;
}
