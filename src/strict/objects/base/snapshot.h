// SPDX-License-Identifier: MIT
// Writes a snapshot incrementally while its parts (sessions and objects) keep changing. Code must
// call snapshot_touch() before modifying a part, which serializes the part's unwritten records to
// memory (copy-on-write). A snapshot is a sequence of length-prefixed records; the last record
// holds a checksum of all the others.
#ifndef OBJECTS_BASE_SNAPSHOT_H
#define OBJECTS_BASE_SNAPSHOT_H

#include "bytes.h"

// The snapshot state of one session or object. Embedded as the first member of struct session and
// struct object.
struct snapshot_part {
    // Encodes the part's next record, or returns false if none remains. *at is the function's own
    // cursor, initially 0.
    bool (*write)(const struct snapshot_part *part, uint64_t *at, struct buffer *record);
    // The position, counted from 1, of this session or object in the running snapshot's list of
    // things to write (snapshot.slots). 0 if it is already written or no snapshot is running.
    uint32_t position;
};

struct snapshot_slot {
    // The session or object to write to the snapshot. If it is modified before it is fully written,
    // its remaining records are first saved in `copied`, and this pointer becomes NULL.
    struct snapshot_part *part;
    struct buffer copied;
};

struct snapshot {
    const struct allocator *allocator;
    struct snapshot_slot *slots;
    // Number of slots used and allocated, and the index of the slot being written.
    uint32_t count, capacity, next;
    // How far the current session or object has been written: the cursor of its `write` callback,
    // or a byte offset into its `copied` buffer if it was saved there before a modification.
    uint64_t at;
    // `record` holds the record being encoded. `out` holds the snapshot's output, of which the
    // caller has already read `consumed` bytes.
    struct buffer record, out;
    size_t consumed;
    uint64_t checksum;
    bool is_running; // the snapshot has more records to add to the output buffer `out`
};

#define SNAPSHOT_END '.' // type byte of the last record, which holds the checksum

void snapshot_begin(struct snapshot *snapshot, struct span head);
void snapshot_add(struct snapshot *snapshot, struct snapshot_part *part);
size_t snapshot_next(struct snapshot *snapshot, uint8_t *buffer, size_t size);
void snapshot_end(struct snapshot *snapshot); // frees the buffers; aborts an unfinished snapshot

void snapshot_copy_part(struct snapshot *snapshot, struct snapshot_part *part);
static inline void snapshot_touch(struct snapshot *snapshot, struct snapshot_part *part)
{
    if (part->position != 0) {
        snapshot_copy_part(snapshot, part);
    }
}

#endif
