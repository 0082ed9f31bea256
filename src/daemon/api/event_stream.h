// SPDX-License-Identifier: MIT
// The event feed (text/event-stream): the connected readers, and a history of recent events for
// readers that reconnect.
#ifndef DAEMON_API_EVENT_STREAM_H
#define DAEMON_API_EVENT_STREAM_H

#include <stdbool.h>

struct event_stream;
struct stream;
struct uv_loop_s;

// Readers on TCP (such as open pages), readers on a Unix socket and runners each have places of
// their own, so that they cannot displace each other. There are more places than runners can
// register, so that a surplus runner learns why it is refused.
enum {
    EVENT_STREAM_EVENTS_MAX = 1000,
    EVENT_STREAM_READERS_MAX = 16,
    EVENT_STREAM_RUNNERS_MAX = 160
};

struct reader_options {
    const char *group;   // NULL: all groups
    const char *last_id; // the events after this one are replayed; NULL: none
    bool wants_past;     // replay the whole history if `last_id` is unusable
    bool is_runner;
    bool is_on_tcp;
};

// Called when the connection of a client that reads the feed has ended.
typedef void event_stream_left_fn(void *context, const struct stream *stream);

// Returns NULL if out of memory.
struct event_stream *event_stream_new(struct uv_loop_s *loop, event_stream_left_fn *on_left,
                                      void *context);

// Ends all streams. The feed is freed in the next loop iteration.
void event_stream_close(struct event_stream *events);

// Sends an event (a JSON object) to the group's readers and stores it in the history.
void event_stream_publish(struct event_stream *events, const char *group, const char *json);
// Like event_stream_publish(), but leaves out the runners, whose streams must not overflow.
void event_stream_publish_in_burst(struct event_stream *events, const char *group,
                                   const char *json);
// Like event_stream_publish(), but does not store the event.
void event_stream_publish_transient(struct event_stream *events, const char *group,
                                    const char *json);

// Like event_stream_publish_transient(), but leaves out the readers of all groups.
void event_stream_publish_only(struct event_stream *events, const char *group, const char *json);

// Returns the number of readers that follow only this group.
int event_stream_count_readers(const struct event_stream *events, const char *group);

// Adds a reader. If its `last_id` is NULL, unknown or too old, `*has_missed` becomes true and the
// caller must send the current state. Returns NULL if there are too many readers, or if out of
// memory.
struct stream *event_stream_subscribe(struct event_stream *events,
                                      const struct reader_options *options, bool *has_missed);

#endif
