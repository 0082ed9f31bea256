// SPDX-License-Identifier: MIT
#include "async_writer.h"

#include "base/os/clock.h"
#include "base/os/thread.h"

#include <assert.h>
#include <errno.h>
#include <poll.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define FLUSH_TIMEOUT_NS NS_PER_S

// A full queue drops this many bytes at once. Otherwise each new line would drop an old one, and
// cause its own report of lost lines.
enum { OVERFLOW_FREE_BYTES = LINE_QUEUE_BYTES / 8 };

// Precedes each line in the buffer.
struct line_header {
    size_t len;
    struct line_stamp stamp;
};

// --- Ring buffer ---------------------------------------------------------------------------------

static size_t min_size(size_t a, size_t b)
{
    return a < b ? a : b;
}

static void append(struct line_queue *lines, const void *from, size_t len)
{
    size_t end = (lines->start + lines->used) % LINE_QUEUE_BYTES;
    size_t first = min_size(len, LINE_QUEUE_BYTES - end);
    memcpy(lines->bytes + end, from, first);
    memcpy(lines->bytes, (const char *)from + first, len - first);
    lines->used += len;
}

static void skip(struct line_queue *lines, size_t len)
{
    lines->used -= len;
    lines->start = lines->used == 0 ? 0 : (lines->start + len) % LINE_QUEUE_BYTES;
}

static void consume(struct line_queue *lines, void *to, size_t len)
{
    size_t first = min_size(len, LINE_QUEUE_BYTES - lines->start);
    memcpy(to, lines->bytes + lines->start, first);
    memcpy((char *)to + first, lines->bytes, len - first);
    skip(lines, len);
}

// --- Lines ---------------------------------------------------------------------------------------

static void drop_oldest(struct line_queue *lines)
{
    struct line_header line_header;
    consume(lines, &line_header, sizeof line_header);
    skip(lines, line_header.len);
    struct lost_lines *lost = &lines->lost[line_header.stamp.source];
    lost->count++;
    lost->last = line_header.stamp;
}

unsigned line_queue_push(struct line_queue *lines, const struct line_stamp *stamp, const char *line,
                         size_t len)
{
    struct line_header line_header = {.len = len, .stamp = *stamp};
    unsigned dropped = 0;
    assert(len > 0 && len <= LINE_MAX_BYTES);
    if (LINE_QUEUE_BYTES - lines->used < sizeof line_header + len) {
        for (; LINE_QUEUE_BYTES - lines->used < len + OVERFLOW_FREE_BYTES; dropped++) {
            drop_oldest(lines);
        }
    }
    append(lines, &line_header, sizeof line_header);
    append(lines, line, len);
    return dropped;
}

size_t line_queue_pop(struct line_queue *lines, char *line)
{
    struct line_header line_header;
    if (lines->used == 0) {
        return 0;
    }
    consume(lines, &line_header, sizeof line_header);
    consume(lines, line, line_header.len);
    return line_header.len;
}

bool line_queue_pop_lost(struct line_queue *lines, struct lost_lines *lost)
{
    for (int i = 0; i < LINE_SOURCES_MAX; i++) {
        if (lines->lost[i].count > 0) {
            *lost = lines->lost[i];
            lines->lost[i].count = 0;
            return true;
        }
    }
    return false;
}

// --- Writing -------------------------------------------------------------------------------------

// Waits until `fd` is writable. Needed because another process that shares the descriptor may have
// made it non-blocking.
static bool is_writable(int fd, int timeout_ms)
{
    struct pollfd watched = {.fd = fd, .events = POLLOUT};
    return poll(&watched, 1, timeout_ms) > 0;
}

// Returns 0, or an errno.
static int write_all(int fd, const char *bytes, size_t len)
{
    while (len > 0) {
        ssize_t written = write(fd, bytes, len);
        if (written >= 0) {
            bytes += written;
            len -= (size_t)written;
        } else if (errno == EAGAIN) {
            is_writable(fd, -1);
        } else if (errno != EINTR) {
            return errno;
        }
    }
    return 0;
}

static size_t pop_next(struct async_writer *writer, char *line)
{
    struct lost_lines lost;
    if (line_queue_pop_lost(&writer->lines, &lost)) {
        writer->is_full = false;
        return writer->ops->format_lost(writer->context, &lost, line);
    }
    return line_queue_pop(&writer->lines, line);
}

// Returns false when there was nothing to write.
static bool write_next(struct async_writer *writer)
{
    char line[LINE_MAX_BYTES + 1];
    pthread_mutex_lock(&writer->lock);
    size_t len = pop_next(writer, line);
    if (len == 0) {
        writer->is_writing = false;
        pthread_cond_signal(&writer->idle);
    }
    pthread_mutex_unlock(&writer->lock);
    if (len == 0) {
        return false;
    }
    line[len] = '\n';
    int error = write_all(writer->fd, line, len + 1);
    if (error != 0 && !writer->has_failed && writer->ops->refused != NULL) {
        writer->ops->refused(writer->context, error);
    }
    writer->has_failed |= error != 0;
    return true;
}

static void *write_queued(void *context)
{
    while (write_next(context)) {
    }
    return NULL;
}

// --- The thread ----------------------------------------------------------------------------------

// Starts the writer thread. If that fails, writes the lines in the calling thread, for as long as
// the descriptor is writable without waiting.
static void start_writing(struct async_writer *writer)
{
    if (!thread_start_detached(write_queued, writer)) {
        while (is_writable(writer->fd, 0) && write_next(writer)) {
        }
        pthread_mutex_lock(&writer->lock);
        writer->is_writing = false;
        pthread_mutex_unlock(&writer->lock);
    }
}

// --- Interface -----------------------------------------------------------------------------------

void async_writer_open(struct async_writer *writer, int fd, const struct async_writer_ops *ops,
                       void *context)
{
    pthread_condattr_t monotonic;
    writer->fd = fd;
    writer->ops = ops;
    writer->context = context;
    pthread_mutex_init(&writer->lock, NULL);
    pthread_condattr_init(&monotonic);
    pthread_condattr_setclock(&monotonic, CLOCK_MONOTONIC);
    pthread_cond_init(&writer->idle, &monotonic);
    pthread_condattr_destroy(&monotonic);
}

bool async_writer_write(struct async_writer *writer, const struct line_stamp *stamp,
                        const char *line)
{
    pthread_mutex_lock(&writer->lock);
    bool was_full = writer->is_full, was_writing = writer->is_writing;
    writer->is_full |= line_queue_push(&writer->lines, stamp, line, strlen(line)) > 0;
    writer->is_writing = true;
    bool is_full = writer->is_full;
    pthread_mutex_unlock(&writer->lock);
    if (!was_writing) {
        start_writing(writer);
    }
    return was_full || !is_full;
}

bool async_writer_flush(struct async_writer *writer)
{
    const struct timespec until = clock_timespec(clock_monotonic_ns() + FLUSH_TIMEOUT_NS);
    int error = 0;
    pthread_mutex_lock(&writer->lock);
    while (writer->is_writing && error == 0) {
        error = pthread_cond_timedwait(&writer->idle, &writer->lock, &until);
    }
    bool is_idle = !writer->is_writing;
    pthread_mutex_unlock(&writer->lock);
    return is_idle;
}
