// SPDX-License-Identifier: MIT
#include "cluster_disk.h"

#include "sim/world/xalloc.h"

#include <assert.h>
#include <string.h>

struct disk_entry disk_entry_copy(const struct raft_entry *entry)
{
    struct disk_entry kept = {.term = entry->term, .type = entry->type, .len = entry->len};
    assert(entry->len <= DISK_ENTRY_BYTES);
    if (entry->len > 0) {
        memcpy(kept.data, entry->data, entry->len);
    }
    return kept;
}

struct raft_entry disk_entry_borrow(const struct disk_entry *kept)
{
    return (struct raft_entry){
        .term = kept->term, .type = kept->type, .len = kept->len, .data = kept->data};
}

void disk_entries_add(struct disk_entries *entries, const struct disk_entry *entry)
{
    if (entries->count == entries->capacity) {
        entries->capacity = entries->capacity * 2 + 16;
        entries->items = xreallocarray(entries->items, entries->capacity, sizeof *entry);
    }
    entries->items[entries->count++] = *entry;
}

void disk_entries_free(struct disk_entries *entries)
{
    xfree(entries->items);
    *entries = (struct disk_entries){0};
}

void disk_copy(struct disk *to, const struct disk *from)
{
    disk_entries_free(&to->log);
    *to = *from;
    to->log = (struct disk_entries){0};
    for (size_t i = 0; i < from->log.count; i++) {
        disk_entries_add(&to->log, &from->log.items[i]);
    }
}

void disk_write_begin(struct disk_write *write, const struct raft *raft,
                      const struct raft_save *save)
{
    write->save = *save;
    write->term = raft_term(raft);
    write->vote = raft_vote(raft);
    write->promise_ns = raft_promise_ns(raft);
    write->is_catching_up = raft_is_catching_up(raft);
    write->log.count = 0;
    for (uint64_t i = save->from; i <= save->last; i++) {
        struct raft_entry entry = raft_entry(raft, i);
        struct disk_entry kept = disk_entry_copy(&entry);
        disk_entries_add(&write->log, &kept);
    }
}

static void take_snapshot(struct disk *disk, const struct disk_snapshot *snapshot)
{
    uint64_t gone = snapshot->about.index - disk->snapshot.about.index;
    size_t left = gone < disk->log.count ? disk->log.count - (size_t)gone : 0;
    if (left > 0) {
        memmove(disk->log.items, disk->log.items + gone, left * sizeof *disk->log.items);
    }
    disk->log.count = left;
    disk->snapshot = *snapshot;
}

void disk_write_end(const struct disk_write *write, struct disk *disk)
{
    disk->term = write->term;
    disk->vote = write->vote;
    disk->promise_ns = write->promise_ns;
    disk->is_catching_up = write->is_catching_up;
    disk->is_rolled_back = disk->is_rolled_back && !write->is_catching_up;
    if (write->has_snapshot && write->snapshot.about.index > disk->snapshot.about.index) {
        take_snapshot(disk, &write->snapshot);
    }
    uint64_t first = disk->snapshot.about.index + 1;
    uint64_t from = write->save.from > first ? write->save.from : first;
    assert(from - first <= disk->log.count); // no gap
    disk->log.count = (size_t)(from - first);
    for (uint64_t i = from; i <= write->save.last; i++) {
        disk_entries_add(&disk->log, &write->log.items[i - write->save.from]);
    }
}
