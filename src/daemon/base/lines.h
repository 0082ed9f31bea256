// SPDX-License-Identifier: MIT
// A bounded queue of lines. On overflow the oldest lines are dropped, and counted per source.
#ifndef DAEMON_LINES_H
#define DAEMON_LINES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { LINE_QUEUE_BYTES = 256 * 1024, LINE_MAX_BYTES = 24 * 1024, LINE_SOURCES_MAX = 64 };

// The source and time of a line.
struct line_stamp {
    int source; // 0 to LINE_SOURCES_MAX - 1
    int64_t time_ms, mono_ns;
};

struct lost_lines {
    uint64_t count;
    struct line_stamp last;
};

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

// Fetches and resets the loss count of one source. The lost lines precede all queued lines. Returns
// false if no lines were lost.
bool line_queue_pop_lost(struct line_queue *lines, struct lost_lines *lost);

#endif
