// SPDX-License-Identifier: MIT
// The disk of a simulated member: its durable state and the transaction in progress.
#ifndef SIM_CLUSTER_DISK_H
#define SIM_CLUSTER_DISK_H

#include "cluster.h"

enum { KEPT_BYTES = 9 * CLUSTER_NODES_MAX };

// A log entry with a copy of its data, which is a call or a list of members.
struct kept_entry {
    uint64_t term;
    enum raft_kind kind;
    uint32_t len;
    uint8_t data[KEPT_BYTES];
};

struct kept_entries {
    struct kept_entry *items;
    size_t count, room;
};

struct kept_snapshot {
    struct raft_snapshot about;
    uint64_t state;
};

struct disk {
    uint64_t term, vote;
    struct kept_snapshot snapshot;
    struct kept_entries log; // entries after the snapshot
};

struct write {
    struct raft_save save;
    uint64_t term, vote;
    struct kept_entries log;   // entries starting at save.from
    bool has_snapshot, is_own; // is_own: created locally, not received from the leader
    struct kept_snapshot snapshot;
};

struct kept_entry keep_entry(const struct raft_entry *entry);
struct raft_entry entry_of(const struct kept_entry *kept); // borrows the data of `kept`

void kept_add(struct kept_entries *entries, const struct kept_entry *entry);
void kept_free(struct kept_entries *entries);

void write_begin(struct write *write, const struct raft *raft, const struct raft_save *save);
void write_end(const struct write *write, struct disk *disk); // makes the write durable

#endif
