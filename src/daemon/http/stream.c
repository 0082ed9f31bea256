// SPDX-License-Identifier: MIT
#include "stream.h"

#include "base/os/buffer.h"

#include <fcntl.h>
#include <microhttpd.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>
#include <uv.h>

enum { BLOCK_BYTES = 4096 };

// Detects a disconnect of the reader. libmicrohttpd does not poll a suspended connection.
struct watch {
    uv_poll_t poll; // must be the first member
    int fd;
    struct stream *stream;
};

struct stream {
    struct MHD_Connection *connection;
    struct watch *watch; // may be NULL
    stream_wake_fn *wake;
    void *wake_context;
    stream_ended_fn *ended;
    void *ended_context;
    bool is_suspended, is_ended, is_dropped, is_withheld;
    unsigned status;
    struct buffer pending;
    size_t limit; // maximum length of `pending`
};

struct stream *stream_new(stream_ended_fn *ended, void *context)
{
    struct stream *stream = calloc(1, sizeof *stream);
    if (stream != NULL) {
        stream->status = MHD_HTTP_OK;
        stream->limit = SIZE_MAX;
        stream->ended = ended;
        stream->ended_context = context;
    }
    return stream;
}

static void on_watch_closed(uv_handle_t *handle)
{
    struct watch *watch = (struct watch *)handle;
    close(watch->fd);
    free(watch);
}

void stream_free(struct stream *stream)
{
    if (stream->watch != NULL) {
        uv_close((uv_handle_t *)&stream->watch->poll, on_watch_closed);
    }
    stream->ended(stream->ended_context, stream);
    buffer_free(&stream->pending);
    free(stream);
}

// Resumes a suspended connection, and wakes the server: libmicrohttpd notices the change only in
// the next MHD_run().
static void resume(struct stream *stream)
{
    if (stream->is_suspended) {
        stream->is_suspended = false;
        MHD_resume_connection(stream->connection);
        stream->wake(stream->wake_context);
    }
}

// Disconnects the client by shutting the socket down. libmicrohttpd itself would keep waiting for a
// client that has stopped reading.
static void drop(struct stream *stream)
{
    stream->is_dropped = true;
    if (stream->connection != NULL) {
        shutdown(MHD_get_connection_info(stream->connection, MHD_CONNECTION_INFO_CONNECTION_FD)
                     ->connect_fd,
                 SHUT_RDWR);
    }
}

void stream_write(struct stream *stream, const char *text, size_t len)
{
    if (stream->is_dropped) {
        return;
    }
    if (buffer_len(&stream->pending) + len > stream->limit ||
        !buffer_add(&stream->pending, text, len)) {
        drop(stream);
    }
    if (!stream->is_withheld || stream->is_dropped) {
        resume(stream);
    }
}

void stream_send_event(struct stream *stream, const char *json)
{
    stream_write(stream, "data: ", 6);
    stream_write(stream, json, strlen(json));
    stream_write(stream, "\n\n", 2);
}

size_t stream_backlog(const struct stream *stream)
{
    return buffer_len(&stream->pending);
}

bool stream_has_unread(const struct stream *stream)
{
    int bytes = 0;
    return stream->watch != NULL && ioctl(stream->watch->fd, TIOCOUTQ, &bytes) == 0 && bytes > 0;
}

pid_t stream_reader(const struct stream *stream)
{
    struct ucred peer = {0};
    socklen_t len = sizeof peer;
    if (stream->watch != NULL) {
        getsockopt(stream->watch->fd, SOL_SOCKET, SO_PEERCRED, &peer, &len);
    }
    return peer.pid;
}

void stream_withhold(struct stream *stream)
{
    stream->is_withheld = true;
}

void stream_set_status(struct stream *stream, unsigned status)
{
    stream->status = status;
}

unsigned stream_status(const struct stream *stream)
{
    return stream->status;
}

bool stream_is_withheld(const struct stream *stream)
{
    return stream->is_withheld;
}

void stream_limit(struct stream *stream, size_t bytes)
{
    stream->limit = buffer_len(&stream->pending) + bytes;
}

void stream_end(struct stream *stream)
{
    stream->is_ended = true;
    resume(stream);
}

void stream_drop_if_unfinished(struct stream *stream)
{
    if (!stream->is_ended) {
        drop(stream);
        resume(stream);
    }
}

// --- Callbacks of libmicrohttpd ------------------------------------------------------------------

static ssize_t on_read(void *context, uint64_t position, char *to, size_t capacity)
{
    struct stream *stream = context;
    size_t len = buffer_len(&stream->pending) < capacity ? buffer_len(&stream->pending) : capacity;
    (void)position;
    if (stream->is_dropped) {
        return MHD_CONTENT_READER_END_WITH_ERROR;
    }
    if (len == 0 && stream->is_ended) {
        return MHD_CONTENT_READER_END_OF_STREAM;
    }
    if (len == 0) {
        stream->is_suspended = true;
        MHD_suspend_connection(stream->connection);
        return 0;
    }
    memcpy(to, buffer_front(&stream->pending), len);
    buffer_consume(&stream->pending, len);
    return (ssize_t)len;
}

static void on_free(void *context)
{
    stream_free(context);
}

static void on_reader_gone(uv_poll_t *poll, int status, int events)
{
    struct stream *stream = ((struct watch *)poll)->stream;
    (void)status;
    (void)events;
    uv_poll_stop(poll);
    drop(stream);
    resume(stream);
}

// Polls a duplicate of the socket descriptor, because libmicrohttpd may close the original at any
// time.
void stream_watch(struct stream *stream, uv_loop_t *loop)
{
    if (stream->watch != NULL) {
        return;
    }
    struct watch *watch = calloc(1, sizeof *watch);
    int fd =
        MHD_get_connection_info(stream->connection, MHD_CONNECTION_INFO_CONNECTION_FD)->connect_fd;
    if (watch == NULL || (watch->fd = fcntl(fd, F_DUPFD_CLOEXEC, 0)) < 0) {
        free(watch);
        return;
    }
    watch->stream = stream;
    stream->watch = watch;
    uv_poll_init(loop, &watch->poll, watch->fd);
    uv_poll_start(&watch->poll, UV_DISCONNECT, on_reader_gone);
}

void stream_attach(struct stream *stream, struct MHD_Connection *connection, stream_wake_fn *wake,
                   void *context)
{
    stream->connection = connection;
    stream->wake = wake;
    stream->wake_context = context;
}

bool stream_await_end(struct stream *stream)
{
    if (!stream->is_withheld || stream->is_ended || stream->is_dropped) {
        return false;
    }
    stream->is_suspended = true;
    MHD_suspend_connection(stream->connection);
    return true;
}

struct MHD_Response *stream_response(struct stream *stream)
{
    if (stream->is_withheld && stream->is_dropped) {
        return NULL;
    }
    if (stream->is_withheld) {
        size_t len = buffer_len(&stream->pending);
        const void *bytes = len > 0 ? (const void *)buffer_front(&stream->pending) : "";
        return MHD_create_response_from_buffer(len, (void *)bytes, MHD_RESPMEM_MUST_COPY);
    }
    return MHD_create_response_from_callback(MHD_SIZE_UNKNOWN, BLOCK_BYTES, on_read, stream,
                                             on_free);
}
