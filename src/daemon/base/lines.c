// SPDX-License-Identifier: MIT
#include "lines.h"

#include <assert.h>
#include <string.h>

// A full queue frees this much at once, so that a slow reader does not get a loss report per line.
enum { ROOM_BYTES = LINES_BYTES / 8 };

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

static void append(struct lines *lines, const void *from, size_t len)
{
    size_t end = (lines->start + lines->used) % LINES_BYTES;
    size_t first = least(len, LINES_BYTES - end);
    memcpy(lines->bytes + end, from, first);
    memcpy(lines->bytes, (const char *)from + first, len - first);
    lines->used += len;
}

static void skip(struct lines *lines, size_t len)
{
    lines->used -= len;
    lines->start = lines->used == 0 ? 0 : (lines->start + len) % LINES_BYTES;
}

static void take(struct lines *lines, void *to, size_t len)
{
    size_t first = least(len, LINES_BYTES - lines->start);
    memcpy(to, lines->bytes + lines->start, first);
    memcpy((char *)to + first, lines->bytes, len - first);
    skip(lines, len);
}

// --- Lines ---------------------------------------------------------------------------------------

static void drop_oldest(struct lines *lines)
{
    struct heading heading;
    take(lines, &heading, sizeof heading);
    skip(lines, heading.len);
    struct lost_lines *lost = &lines->lost[heading.stamp.source];
    lost->count++;
    lost->last = heading.stamp;
}

unsigned lines_put(struct lines *lines, const struct line_stamp *stamp, const char *line,
                   size_t len)
{
    struct heading heading = {.len = len, .stamp = *stamp};
    unsigned dropped = 0;
    assert(len > 0 && len <= LINE_MAX_BYTES);
    if (LINES_BYTES - lines->used < sizeof heading + len) {
        for (; LINES_BYTES - lines->used < len + ROOM_BYTES; dropped++) {
            drop_oldest(lines);
        }
    }
    append(lines, &heading, sizeof heading);
    append(lines, line, len);
    return dropped;
}

size_t lines_take(struct lines *lines, char *line)
{
    struct heading heading;
    if (lines->used == 0) {
        return 0;
    }
    take(lines, &heading, sizeof heading);
    take(lines, line, heading.len);
    return heading.len;
}

bool lines_take_lost(struct lines *lines, struct lost_lines *lost)
{
    for (int i = 0; i < SOURCES_MAX; i++) {
        if (lines->lost[i].count > 0) {
            *lost = lines->lost[i];
            lines->lost[i].count = 0;
            return true;
        }
    }
    return false;
}
