// SPDX-License-Identifier: MIT
// The last events, for those who come back, and the readers that want each as it happens
// (text/event-stream).
#ifndef DAEMON_FEED_H
#define DAEMON_FEED_H

#include <stdbool.h>

struct feed;
struct stream;
struct uv_loop_s;

enum { FEED_EVENTS_MAX = 1000, FEED_READERS_MAX = 16 };

// Called when the connection of a reader has ended.
typedef void feed_left_fn(void *context, const struct stream *stream);

// NULL without memory.
struct feed *feed_new(struct uv_loop_s *loop, feed_left_fn *on_left, void *context);

// Ends the readers; its timer is closed when the loop runs next, and then all is freed.
void feed_close(struct feed *feed);

// Tells all readers of a group's event, which is a JSON object.
void feed_event(struct feed *feed, const char *group, const char *json);
// The same for what only those need who are there: it is not kept for others.
void feed_pass(struct feed *feed, const char *group, const char *json);

// Adds a reader, of one group or of all (NULL). It gets what came after the event `last_id` (as it
// read it; NULL: none); `*has_missed` becomes true where that is not known any longer, or nothing
// was asked for: it has to be told how things stand. With `past` it gets all that is kept then.
// NULL: there is no room.
struct stream *feed_open(struct feed *feed, const char *group, const char *last_id, bool past,
                         bool *has_missed);

// Tells one reader something that is no event of the list.
void feed_tell(struct stream *stream, const char *json);

#endif
