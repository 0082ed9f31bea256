// SPDX-License-Identifier: MIT
// Automatic cluster bootstrap, as pure logic (doc/strict.md, Q19). The nodes that have no cluster
// and expect N agree on the first N voters by single-decree Paxos (Lamport, "Paxos Made Simple",
// 2001). Instead of requests and responses, each node reports its durable state to the others.
//
// A quorum has at least N nodes, and is a majority of the nodes that are known to be present. Two
// quorums therefore intersect if fewer than 2 N nodes exist, or if the nodes hear each other.
#ifndef STRICT_CLUSTER_BOOTSTRAP_H
#define STRICT_CLUSTER_BOOTSTRAP_H

#include "discovery.h"

enum { BOOTSTRAP_REPORT_BYTES = 4 * 8 + RAFT_VOTERS_MAX * 8 + 5 };

struct bootstrap {
    uint64_t id;
    uint32_t expect; // the number of first voters, from 1 to RAFT_VOTERS_MAX
    bool may_vote;
    int64_t retry_ns;       // the least time between two ballots of this node
    int64_t next_ballot_ns; // the earliest time at which this node may start its next ballot
    // This node's Paxos state, which must be durable before it is sent.
    struct bootstrap_report state;
};

// A count of the nodes that this node could bootstrap a cluster with.
struct bootstrap_census {
    // Numbers of candidate nodes that are present and connected, including this node.
    uint32_t present, connected;
    uint32_t quorum;
    const struct neighbour *founded; // a node that has itself announced a cluster; NULL: none
};

// Returns whether a node is a candidate for the bootstrap: it has no cluster, expects the same
// number of voters, and is connected or was heard recently.
bool bootstrap_is_candidate(const struct bootstrap *bootstrap, const struct neighbours *others,
                            const struct neighbour *peer, int64_t now_ns);
struct bootstrap_census bootstrap_count(const struct bootstrap *bootstrap,
                                        const struct neighbours *others, int64_t now_ns);

// Advances `state` from the reports of the connected candidates. Call it only while `state` is
// durable, and only after discovery has had time to find the others. Returns true, without changing
// `state`, once `state.list` is decided: the listed nodes then start the cluster.
bool bootstrap_step(struct bootstrap *bootstrap, const struct neighbours *others, int64_t now_ns);

// Builds the voter list as release 0.2.0 does: this node and the connected candidates, in ascending
// order of id. Returns false unless there are exactly `expect` of them and one runs that release.
bool bootstrap_legacy_list(const struct bootstrap *bootstrap, const struct neighbours *others,
                           int64_t now_ns, uint64_t list[RAFT_VOTERS_MAX]);

uint32_t bootstrap_list_len(const uint64_t list[RAFT_VOTERS_MAX]);
// Hashes a sorted member list into a cluster id, which is never 0.
uint64_t bootstrap_cluster_id(const uint64_t *list, uint32_t count);

void bootstrap_encode(const struct bootstrap_report *report, uint8_t bytes[BOOTSTRAP_REPORT_BYTES]);
// Returns false, and leaves `report` unchanged, if the bytes are malformed.
bool bootstrap_decode(struct bootstrap_report *report, const uint8_t *bytes, size_t len);

#endif
