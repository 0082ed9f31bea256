// SPDX-License-Identifier: MIT
// A streamed HTTP response. Data is buffered until the client reads it, and a client that falls too
// far behind is disconnected.
#ifndef DAEMON_STREAM_H
#define DAEMON_STREAM_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

struct uv_loop_s;
struct MHD_Connection;
struct MHD_Response;
struct stream;

// Asks the server to call MHD_run() soon. Any function below may call this callback.
typedef void stream_wake_fn(void *context);

// A stream is freed after its connection has ended, right after the call of stream_ended_fn.
// stream_new() returns NULL if out of memory.
typedef void stream_ended_fn(void *context, const struct stream *stream);
struct stream *stream_new(stream_ended_fn *ended, void *context);

void stream_write(struct stream *stream, const char *text, size_t len);

// Writes a server-sent event without an ID.
void stream_send_event(struct stream *stream, const char *json);

// Returns the number of bytes that wait to be sent.
size_t stream_backlog(const struct stream *stream);

// Whether a reader on a Unix socket has yet to read some of what was sent.
bool stream_has_unread(const struct stream *stream);

// Returns the process that has connected, or 0 if that is unknown.
pid_t stream_reader(const struct stream *stream);

// Limits the buffer to its current length plus `bytes`. An overflow disconnects the reader.
void stream_limit(struct stream *stream, size_t bytes);

// Buffers the whole response, headers included, until stream_end(). It is then sent in one write
// instead of three, as JSON. Call before the route's handler returns.
void stream_withhold(struct stream *stream);

// The status of a withheld response is 200, unless it is set before stream_end().
void stream_set_status(struct stream *stream, unsigned status);
unsigned stream_status(const struct stream *stream);

// Ends the response once the buffered data is sent.
void stream_end(struct stream *stream);

// --- For the server ------------------------------------------------------------------------------

void stream_attach(struct stream *stream, struct MHD_Connection *connection, stream_wake_fn *wake,
                   void *context);
// Starts watching an attached stream for a disconnect of the client. A second call has no effect.
void stream_watch(struct stream *stream, struct uv_loop_s *loop);
// If the response is buffered by stream_withhold() and not complete yet, suspends the connection
// and returns true.
bool stream_await_end(struct stream *stream);
// Creates the libmicrohttpd response for a stream. Returns NULL if the client is gone or memory is
// short. The response takes ownership of the stream, unless stream_withhold() was called.
struct MHD_Response *stream_response(struct stream *stream);
// Disconnects the client, unless stream_end() was called.
void stream_drop_if_unfinished(struct stream *stream);
bool stream_is_withheld(const struct stream *stream);
void stream_free(struct stream *stream); // only for a stream that no response owns

#endif
