// SPDX-License-Identifier: MIT
// Line output that does not wait for a slow or stalled reader. A writer thread exists only while
// lines are queued.
#ifndef DAEMON_BASE_ASYNC_WRITER_H
#define DAEMON_BASE_ASYNC_WRITER_H

#include "lines.h"

#include <pthread.h>

// Called from the writer thread.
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
    bool is_refused;
    pthread_mutex_t lock; // protects the fields below
    pthread_cond_t idle;
    bool is_writing; // the writer thread is running
    bool is_full;    // lines were dropped, and the loss is not reported yet
    struct line_queue lines;
};

// `fd` must stay open until the process exits. The descriptor's flags are not changed.
void async_writer_open(struct async_writer *output, int fd, const struct async_writer_ops *ops,
                       void *context);

// Queues a line, given without its newline. Returns false once per overflow, when old lines begin
// to be dropped.
bool async_writer_write(struct async_writer *output, const struct line_stamp *stamp,
                        const char *line);

// Waits up to a second for the queue to drain. Returns false if the thread is still writing;
// `output` and its context must then stay valid.
bool async_writer_flush(struct async_writer *output);

#endif
