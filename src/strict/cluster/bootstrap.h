// SPDX-License-Identifier: MIT
// Automatic cluster bootstrap, as pure logic. Exactly N nodes that have no cluster and all expect N
// each cast a bootstrap vote ("promise") for the same member list. Once all N have voted, they
// start a cluster with that list. A node votes only once in the lifetime of its store, so two lists
// that share a node cannot both collect all their votes.
#ifndef STRICT_CLUSTER_BOOTSTRAP_H
#define STRICT_CLUSTER_BOOTSTRAP_H

#include "raft/raft.h"

enum { BOOTSTRAP_SEEN_MAX = 16 };

struct bootstrap {
    uint64_t id;
    uint32_t expect;                 // 1 to RAFT_VOTERS_MAX
    uint64_t cluster;                // the cluster id, a hash of `list`; 0: no list yet
    uint64_t list[RAFT_VOTERS_MAX];  // member ids in ascending order
    uint64_t voted[RAFT_VOTERS_MAX]; // the nodes that have voted for `list`
    uint32_t voted_count;
};

void bootstrap_init(struct bootstrap *bootstrap, uint64_t id, uint32_t expect);

// Chooses the member list. `others` are the connected nodes that have no cluster and the same
// `expect`. `bootstrap_vote` is this node's existing vote, or 0. Returns the cluster id to vote
// for, or already voted for; 0 if there is no list yet.
uint64_t bootstrap_choose_members(struct bootstrap *bootstrap, const uint64_t *others,
                                  uint32_t count, uint64_t bootstrap_vote);

// Records the durable vote of node `id`, which may be this node.
void bootstrap_record_vote(struct bootstrap *bootstrap, uint64_t id, uint64_t cluster);
bool bootstrap_is_complete(const struct bootstrap *bootstrap); // all listed nodes have voted

// Hashes a sorted member list into a cluster id, which is never 0.
uint64_t bootstrap_cluster_id(const uint64_t *list, uint32_t count);

#endif
