// SPDX-License-Identifier: MIT
// The bytes of a journal, in segments of whole lines. The last segment, and all that the disk has
// not taken, stay in memory. A thread does the writing and loading, because a disk may be slow or
// hang; it exists only while there is work. Errors are logged, and writes are retried. On a
// disk that is nearly full, old segments make room. All functions are thread-safe, but only one
// thread may add bytes.
#ifndef DAEMON_JOURNAL_SEGMENTS_H
#define DAEMON_JOURNAL_SEGMENTS_H

#include "base/os/atomic_file.h"
#include "journal_line.h"

enum { SEGMENT_BYTES = 250000, SEGMENTS_MAX = 128, SEGMENTS_IN_MEMORY_MAX = 16 };

struct segments;

// Blocks. `directory` is NULL for a journal in memory. Returns NULL if out of memory.
struct segments *segments_open(const char *directory);
struct segments *segments_hold(struct segments *segments);
void segments_release(struct segments *segments);

bool segments_are_stored(const struct segments *segments);

struct segments_extent {
    uint64_t first;    // the oldest position that is kept
    uint64_t previous; // where the last segment but one begins, or else the only one
    uint64_t last;     // where the last one begins
    uint64_t end;
};
struct segments_extent segments_extent(struct segments *segments);

// Begins a segment at the end or beyond it, which may delete the oldest one. Returns false if out
// of memory.
bool segments_begin(struct segments *segments, uint64_t position);

// The line must fit into the last segment.
void segments_append(struct segments *segments, const struct journal_line *line, bool needs_flush);

// Makes the thread write and flush everything now. Returns false if it has done so, or has failed.
// `retries`: an earlier failure does not count.
bool segments_hurry(struct segments *segments, bool retries);

// Makes the thread flush the lines before the position, and returns how far that has come.
enum atomic_file_state segments_flush_to(struct segments *segments, uint64_t position);

// Returns a barrier that waits until the present lines are flushed, or that has failed.
struct atomic_file_barrier segments_barrier(struct segments *segments);

// Copies the line at a position before the end, without waiting for the disk.
enum segments_result { SEGMENTS_COPIED, SEGMENTS_LOADING, SEGMENTS_MISSING };
enum segments_result segments_peek(struct segments *segments, uint64_t position,
                                   struct journal_line *line);

// Blocks, and passes each line between two positions to `visit`. An empty line stands for bytes
// that are deleted or unreadable.
void segments_scan(struct segments *segments, uint64_t from, uint64_t to,
                   void (*visit)(void *context, struct journal_text line), void *context);

#endif
