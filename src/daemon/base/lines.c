// SPDX-License-Identifier: MIT
#include "lines.h"

#include <assert.h>
#include <string.h>

// A full queue frees this much at once, so that a slow reader does not get a loss report per line.
enum { ROOM_BYTES = LINE_QUEUE_BYTES / 8 };

// Precedes each line in the buffer.
struct heading {
    size_t len;
    struct line_stamp stamp;
};

// --- Ring buffer ---------------------------------------------------------------------------------

static size_t least(size_t a, size_t b)
{
    return a < b ? a : b;
}

static void append(struct line_queue *lines, const void *from, size_t len)
{
    size_t end = (lines->start + lines->used) % LINE_QUEUE_BYTES;
    size_t first = least(len, LINE_QUEUE_BYTES - end);
    memcpy(lines->bytes + end, from, first);
    memcpy(lines->bytes, (const char *)from + first, len - first);
    lines->used += len;
}

static void skip(struct line_queue *lines, size_t len)
{
    lines->used -= len;
    lines->start = lines->used == 0 ? 0 : (lines->start + len) % LINE_QUEUE_BYTES;
}

static void take(struct line_queue *lines, void *to, size_t len)
{
    size_t first = least(len, LINE_QUEUE_BYTES - lines->start);
    memcpy(to, lines->bytes + lines->start, first);
    memcpy((char *)to + first, lines->bytes, len - first);
    skip(lines, len);
}

// --- Lines ---------------------------------------------------------------------------------------

static void drop_oldest(struct line_queue *lines)
{
    struct heading heading;
    take(lines, &heading, sizeof heading);
    skip(lines, heading.len);
    struct lost_lines *lost = &lines->lost[heading.stamp.source];
    lost->count++;
    lost->last = heading.stamp;
}

unsigned line_queue_push(struct line_queue *lines, const struct line_stamp *stamp, const char *line,
                         size_t len)
{
    struct heading heading = {.len = len, .stamp = *stamp};
    unsigned dropped = 0;
    assert(len > 0 && len <= LINE_MAX_BYTES);
    if (LINE_QUEUE_BYTES - lines->used < sizeof heading + len) {
        for (; LINE_QUEUE_BYTES - lines->used < len + ROOM_BYTES; dropped++) {
            drop_oldest(lines);
        }
    }
    append(lines, &heading, sizeof heading);
    append(lines, line, len);
    return dropped;
}

size_t line_queue_pop(struct line_queue *lines, char *line)
{
    struct heading heading;
    if (lines->used == 0) {
        return 0;
    }
    take(lines, &heading, sizeof heading);
    take(lines, line, heading.len);
    return heading.len;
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
