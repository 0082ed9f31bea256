// SPDX-License-Identifier: MIT
// A bounded queue of lines. On overflow the oldest lines are dropped, and counted per source.
#ifndef DAEMON_LINES_H
#define DAEMON_LINES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { LINES_BYTES = 256 * 1024, LINE_MAX_BYTES = 24 * 1024, SOURCES_MAX = 64 };

// The source and time of a line.
struct line_stamp {
    int source; // 0 to SOURCES_MAX - 1
    int64_t time_ms, mono_ns;
};

struct lost_lines {
    uint64_t count;
    struct line_stamp last;
};

// Zero-initialize before use. Pages of `bytes` are not touched until a line needs them.
struct lines {
    size_t start, used;
    struct lost_lines lost[SOURCES_MAX];
    char bytes[LINES_BYTES];
};

// Appends a line of 1 to LINE_MAX_BYTES bytes. Returns the number of old lines dropped.
unsigned lines_put(struct lines *lines, const struct line_stamp *stamp, const char *line,
                   size_t len);

// Moves the oldest line to `line`, a buffer of LINE_MAX_BYTES. Returns the length, or 0 if the
// queue is empty.
size_t lines_take(struct lines *lines, char *line);

// Fetches and resets the loss count of one source. The lost lines precede all queued lines. Returns
// false if no lines were lost.
bool lines_take_lost(struct lines *lines, struct lost_lines *lost);

#endif
