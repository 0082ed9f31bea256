// SPDX-License-Identifier: MIT
// The disk of a simulated member: its durable state and the transaction in progress.
#ifndef TESTS_RAFT_CLUSTER_DISK_H
#define TESTS_RAFT_CLUSTER_DISK_H

#include "cluster.h"

enum { DISK_ENTRY_BYTES = 9 * CLUSTER_NODES_MAX };

// A log entry with a copy of its data, which is a call or a list of members.
struct disk_entry {
    uint64_t term;
    enum raft_entry_type type;
    uint32_t len;
    uint8_t data[DISK_ENTRY_BYTES];
};

struct disk_entries {
    struct disk_entry *items;
    size_t count, capacity;
};

struct disk_snapshot {
    struct raft_snapshot about;
    uint64_t state;
};

struct disk {
    uint64_t term, vote;
    int64_t promise_ns;
    bool is_catching_up;
    bool is_rolled_back; // an old copy, which its member has not recognized yet
    struct disk_snapshot snapshot;
    struct disk_entries log; // entries after the snapshot
};

struct disk_write {
    struct raft_save save;
    uint64_t term, vote;
    int64_t promise_ns;
    bool is_catching_up;
    struct disk_entries log;   // entries starting at save.from
    bool has_snapshot, is_own; // is_own: created locally, not received from the leader
    struct disk_snapshot snapshot;
};

struct disk_entry disk_entry_copy(const struct raft_entry *entry);
struct raft_entry disk_entry_borrow(const struct disk_entry *kept); // borrows the data of `kept`

void disk_entries_add(struct disk_entries *entries, const struct disk_entry *entry);
void disk_entries_free(struct disk_entries *entries);

void disk_copy(struct disk *to, const struct disk *from);

void disk_write_begin(struct disk_write *write, const struct raft *raft,
                      const struct raft_save *save);
void disk_write_end(const struct disk_write *write, struct disk *disk); // makes the write durable

#endif
