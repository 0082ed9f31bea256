// SPDX-License-Identifier: MIT
// Line output that does not wait for a slow or stalled reader. A writer thread exists only while
// lines are queued.
#ifndef DAEMON_BASE_ASYNC_WRITER_H
#define DAEMON_BASE_ASYNC_WRITER_H

#include <pthread.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { LINE_QUEUE_BYTES = 256 * 1024, LINE_MAX_BYTES = 24 * 1024, LINE_SOURCES_MAX = 64 };

// Identifies the producer of a line, and the time when the line was produced.
struct line_stamp {
    int source; // 0 to LINE_SOURCES_MAX - 1
    int64_t time_ms, mono_ns;
};

struct lost_lines {
    uint64_t count;
    struct line_stamp last;
};

// A bounded queue of lines. On overflow the oldest lines are dropped, and counted per source.
// Zero-initialize before use. Pages of `bytes` are not touched until a line needs them.
struct line_queue {
    size_t start, used;
    struct lost_lines lost[LINE_SOURCES_MAX];
    char bytes[LINE_QUEUE_BYTES];
};

// Appends a line of 1 to LINE_MAX_BYTES bytes. Returns the number of old lines dropped.
unsigned line_queue_push(struct line_queue *lines, const struct line_stamp *stamp, const char *line,
                         size_t len);

// Moves the oldest line to `line`, a buffer of LINE_MAX_BYTES. Returns the length, or 0 if the
// queue is empty.
size_t line_queue_pop(struct line_queue *lines, char *line);

// Fetches and resets the number of dropped lines for one source that has any. The dropped lines
// were older than all queued lines. Returns false if no lines were dropped.
bool line_queue_pop_lost(struct line_queue *lines, struct lost_lines *lost);

// Callbacks, which run in the writer thread.
struct async_writer_ops {
    // Formats a report of lost lines into `line`. Returns the length, at most LINE_MAX_BYTES.
    size_t (*format_lost)(void *context, const struct lost_lines *lost, char *line);
    // Reports the errno of the first failed write. May be NULL.
    void (*refused)(void *context, int error);
};

struct async_writer {
    int fd;
    const struct async_writer_ops *ops;
    void *context;
    bool has_failed;
    pthread_mutex_t lock; // protects the fields below
    pthread_cond_t idle;
    bool is_writing; // the writer thread is running
    bool is_full;    // lines were dropped, and the loss is not reported yet
    struct line_queue lines;
};

// `fd` must stay open until the process exits. The descriptor's flags are not changed.
void async_writer_open(struct async_writer *writer, int fd, const struct async_writer_ops *ops,
                       void *context);

// Queues a line, given without its newline. Returns false once per overflow, when old lines begin
// to be dropped.
bool async_writer_write(struct async_writer *writer, const struct line_stamp *stamp,
                        const char *line);

// Waits up to a second for the queue to drain. Returns false if the thread is still writing;
// `writer` and its context must then stay valid.
bool async_writer_flush(struct async_writer *writer);

#endif
