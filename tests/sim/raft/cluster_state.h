// SPDX-License-Identifier: MIT
// The internal state of a simulated strict group.
#ifndef TESTS_RAFT_CLUSTER_STATE_H
#define TESTS_RAFT_CLUSTER_STATE_H

#include "cluster_disk.h"
#include "sim/world/event_heap.h"

// An item in flight: a message to a member, possibly with a snapshot, or the completion of a disk
// transaction.
struct parcel {
    bool is_stored;
    struct raft_message message;
    bool has_snapshot;
    struct disk_snapshot snapshot;
    uint32_t count;
    struct disk_entry entries[];
};

// A pending call or read.
struct requests {
    uint64_t number, at; // `at`: log index of a call, or ticket of a read
    bool is_read;
};

struct held { // a message delayed until transaction `after` is durable
    struct parcel *parcel;
    uint64_t after;
};

struct member {
    struct raft *raft; // NULL while down
    void *memory, *headers, *bytes;
    uint32_t incarnation;
    bool is_frozen, was_up;
    uint64_t id, led_term;
    int64_t offset_ns; // clock reading at true time 0
    double rate;
    struct span flush;
    double patience; // see cluster_set_election_timeout()

    int64_t election_ns;         // for the next start
    int64_t running_election_ns; // of the last start
    int64_t failed_ns;           // since when the member is down or frozen, if it is

    struct disk disk, copy;
    bool is_hung, is_write_due; // is_write_due: the transaction ends when the disk resumes
    bool is_writing;
    struct disk_write write;
    bool has_snapshot, is_own; // snapshot for the next transaction
    struct disk_snapshot snapshot;
    uint64_t stored_seq;

    uint64_t applied, state;
    uint64_t ticket;
    struct requests *requests;
    size_t request_count, request_capacity;
    struct held *held;
    size_t held_count, held_capacity;
    struct parcel **inbox; // items that arrived while frozen
    size_t inbox_count, inbox_capacity;
    int64_t armed_ns;
};

struct cluster {
    struct cluster_config config;
    cluster_event_fn *emit;
    void *context;
    struct prng prng;
    int64_t now_ns;
    struct event_heap queue;
    struct member members[CLUSTER_NODES_MAX];
    bool cut[CLUSTER_NODES_MAX][CLUSTER_NODES_MAX];
    int64_t cut_ns[CLUSTER_NODES_MAX][CLUSTER_NODES_MAX]; // since when a link is cut, if it is
    int64_t delay_ns[CLUSTER_NODES_MAX][CLUSTER_NODES_MAX];
    int64_t last_ns[CLUSTER_NODES_MAX]
                   [CLUSTER_NODES_MAX]; // arrival time of each link's newest message
    struct raft_effects effects;
    uint32_t drawing; // the node that draw() serves
};

static inline int64_t local_ns(const struct cluster *c, const struct member *m)
{
    return m->offset_ns + (int64_t)((double)c->now_ns * m->rate);
}

#endif
