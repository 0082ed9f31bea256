// SPDX-License-Identifier: MIT
// The event feed (text/event-stream): the connected readers, and a history of recent events for
// readers that reconnect.
#ifndef DAEMON_FEED_H
#define DAEMON_FEED_H

#include <stdbool.h>

struct feed;
struct stream;
struct uv_loop_s;

enum { FEED_EVENTS_MAX = 1000, FEED_READERS_MAX = 16 };

// Called when the connection of a reader has ended.
typedef void feed_left_fn(void *context, const struct stream *stream);

// Returns NULL if out of memory.
struct feed *feed_new(struct uv_loop_s *loop, feed_left_fn *on_left, void *context);

// Ends all streams. The feed is freed in the next loop iteration.
void feed_close(struct feed *feed);

// Sends an event (a JSON object) to the group's readers and stores it in the history.
void feed_event(struct feed *feed, const char *group, const char *json);
// Like feed_event(), but does not store the event.
void feed_pass(struct feed *feed, const char *group, const char *json);

// Adds a reader of one group, or of all groups if `group` is NULL, and replays the events after
// `last_id`. If `last_id` is NULL, unknown or too old, `*has_missed` becomes true and the caller
// must send the current state; `past` then replays the whole history. Returns NULL at the reader
// limit or if out of memory.
struct stream *feed_open(struct feed *feed, const char *group, const char *last_id, bool past,
                         bool *has_missed);

// Sends a message to a single reader, without an ID and without storing it.
void feed_tell(struct stream *stream, const char *json);

#endif
