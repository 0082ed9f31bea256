// SPDX-License-Identifier: MIT
// Chooses the initial voters of a new cluster; this module does no I/O (rule Q19). Each
// node is configured with the number of voters, N. The nodes without a cluster agree on N of them
// by single-decree Paxos (Lamport, "Paxos Made Simple", 2001). There are no requests and responses:
// each node just sends its stored Paxos state to the others.
//
// A quorum needs at least N nodes, and more than half of all discovered nodes. Any two quorums thus
// overlap, so that only one cluster forms, if fewer than 2 N nodes exist or all discover each
// other.
#ifndef STRICT_CLUSTER_BOOTSTRAP_H
#define STRICT_CLUSTER_BOOTSTRAP_H

#include "discovery.h"

enum { BOOTSTRAP_REPORT_BYTES = 4 * 8 + RAFT_VOTERS_MAX * 8 + 5 };

struct bootstrap {
    uint64_t id;
    uint32_t expect; // how many voters the new cluster starts with, from 1 to RAFT_VOTERS_MAX
    bool may_vote;
    int64_t retry_ns;       // the minimum time between two Paxos ballots that this node starts
    int64_t next_ballot_ns; // the earliest time at which this node may start its next ballot
    // This node's Paxos state, which must be durable before it is sent.
    struct bootstrap_report state;
};

// A count of the nodes that this node could bootstrap a cluster with.
struct bootstrap_census {
    // How many nodes that could form the cluster have been discovered (`present`), and how many are
    // connected. Both counts include this node.
    uint32_t present, connected;
    uint32_t quorum;
    // A node that has announced that it already belongs to a cluster; NULL: none.
    const struct neighbour *founded;
};

// Returns whether a node can take part in forming the cluster: it has no cluster, expects the same
// number of voters, and is connected or has announced itself recently.
bool bootstrap_is_candidate(const struct bootstrap *bootstrap, const struct neighbours *others,
                            const struct neighbour *peer, int64_t now_ns);
struct bootstrap_census bootstrap_count(const struct bootstrap *bootstrap,
                                        const struct neighbours *others, int64_t now_ns);

// Runs one step of the Paxos agreement on a new cluster's voters: updates this node's `state` from
// the states that its peers have sent. Returns true, with `state` unchanged, once `state.list` is
// agreed; the listed nodes then start the cluster.
//
// Call it only when `state` is on disk and discovery has had time to find the other nodes.
bool bootstrap_step(struct bootstrap *bootstrap, const struct neighbours *others, int64_t now_ns);

uint32_t bootstrap_list_len(const uint64_t list[RAFT_VOTERS_MAX]);
// Hashes a sorted member list into a cluster id, which is never 0.
uint64_t bootstrap_cluster_id(const uint64_t *list, uint32_t count);

void bootstrap_encode(const struct bootstrap_report *report, uint8_t bytes[BOOTSTRAP_REPORT_BYTES]);
// Returns false, and leaves `report` unchanged, if the bytes are malformed.
bool bootstrap_decode(struct bootstrap_report *report, const uint8_t *bytes, size_t len);

#endif
