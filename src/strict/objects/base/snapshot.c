// SPDX-License-Identifier: MIT
#include "snapshot.h"

#include <string.h>

// An object or session that changes during a snapshot is first serialized to a buffer. That buffer
// is later copied to the snapshot in chunks of this size.
enum { CHUNK_BYTES = 64 * 1024 };

static size_t smaller(size_t a, size_t b)
{
    return a < b ? a : b;
}

static void add_record(struct snapshot *snapshot, struct buffer *to)
{
    struct span record = {snapshot->record.bytes, snapshot->record.len};
    bytes_add_span(to, record);
    snapshot->checksum += span_hash(record);
    snapshot->record.len = 0;
}

void snapshot_begin(struct snapshot *snapshot, struct span head)
{
    snapshot_end(snapshot);
    bytes_add(&snapshot->record, head);
    add_record(snapshot, &snapshot->out);
    snapshot->is_running = true;
}

void snapshot_add(struct snapshot *snapshot, struct snapshot_part *part)
{
    snapshot->slots = allocator_reserve(snapshot->allocator, snapshot->slots, &snapshot->capacity,
                                        snapshot->count + 1, sizeof *snapshot->slots);
    snapshot->slots[snapshot->count++] =
        (struct snapshot_slot){part, {.allocator = snapshot->allocator}};
    part->position = snapshot->count;
}

void snapshot_copy_part(struct snapshot *snapshot, struct snapshot_part *part)
{
    uint32_t position = part->position - 1;
    struct snapshot_slot *slot = &snapshot->slots[position];
    uint64_t at = position == snapshot->next ? snapshot->at : 0;
    while (part->write(part, &at, &snapshot->record)) {
        add_record(snapshot, &slot->copied);
    }
    if (position == snapshot->next) {
        snapshot->at = 0;
    }
    part->position = 0;
    slot->part = NULL;
}

// Writes the next piece of the current part (a session or an object) to the snapshot. Returns false
// when the part is finished.
static bool write_part(struct snapshot *snapshot, struct snapshot_slot *slot)
{
    if (slot->part != NULL) {
        if (slot->part->write(slot->part, &snapshot->at, &snapshot->record)) {
            add_record(snapshot, &snapshot->out);
            return true;
        }
        slot->part->position = 0;
        return false;
    }
    size_t left = slot->copied.len - (size_t)snapshot->at, chunk = smaller(left, CHUNK_BYTES);
    // Append the next chunk of the records that were saved just before the object or session
    // changed. There are none if the snapshot had already written all its records by then.
    if (chunk > 0) {
        bytes_add(&snapshot->out, (struct span){slot->copied.bytes + snapshot->at, chunk});
    }
    snapshot->at += chunk;
    if (chunk == left) {
        bytes_free(&slot->copied);
    }
    return chunk < left;
}

static void write_some(struct snapshot *snapshot)
{
    if (snapshot->next < snapshot->count) {
        if (!write_part(snapshot, &snapshot->slots[snapshot->next])) {
            snapshot->next++;
            snapshot->at = 0;
        }
        return;
    }
    uint64_t checksum = snapshot->checksum;
    *bytes_extend(&snapshot->record, 1) = SNAPSHOT_END;
    bytes_add_varint(&snapshot->record, checksum);
    add_record(snapshot, &snapshot->out);
    snapshot->is_running = false;
}

// Compacts the output buffer once at least half of its contents has been consumed.
static void compact_output(struct snapshot *snapshot)
{
    struct buffer *out = &snapshot->out;
    if (snapshot->consumed > 0 && snapshot->consumed >= out->len / 2) {
        out->len -= snapshot->consumed;
        memmove(out->bytes, out->bytes + snapshot->consumed, out->len);
        snapshot->consumed = 0;
    }
}

size_t snapshot_next(struct snapshot *snapshot, uint8_t *buffer, size_t size)
{
    compact_output(snapshot);
    while (snapshot->is_running && snapshot->out.len - snapshot->consumed < size) {
        write_some(snapshot);
    }
    size_t left = snapshot->out.len - snapshot->consumed, len = smaller(left, size);
    if (len == 0) {
        snapshot_end(snapshot);
        return 0;
    }
    memcpy(buffer, snapshot->out.bytes + snapshot->consumed, len);
    snapshot->consumed += len;
    if (!snapshot->is_running && len == left) {
        snapshot_end(snapshot);
    }
    return len;
}

void snapshot_end(struct snapshot *snapshot)
{
    for (uint32_t i = snapshot->next; i < snapshot->count; i++) {
        if (snapshot->slots[i].part != NULL) {
            snapshot->slots[i].part->position = 0;
        }
        bytes_free(&snapshot->slots[i].copied);
    }
    allocator_free(snapshot->allocator, snapshot->slots);
    bytes_free(&snapshot->record);
    bytes_free(&snapshot->out);
    *snapshot = (struct snapshot){
        .allocator = snapshot->allocator,
        .record.allocator = snapshot->allocator,
        .out.allocator = snapshot->allocator,
    };
}
