// SPDX-License-Identifier: MIT
// Decides the leader's automatic membership changes, one at a time and without I/O. New nodes
// become observers (non-voting members), and eligible observers become voters. No change leaves the
// cluster without a reachable majority.
#ifndef STRICT_CLUSTER_PROMOTION_H
#define STRICT_CLUSTER_PROMOTION_H

#include "strict/raft/raft.h"

struct promotion_node {
    uint64_t id;
    enum raft_role role;
    bool is_reachable;
    bool is_caught_up;  // the node's log has stayed close to the leader's for one election timeout
    bool may_vote;      // the node is willing to vote
    bool wants_to_join; // the node is not a member and wants to join
    bool is_replaced;   // a newer node has the same name
    int64_t silent_ns;
};

struct promotion_step {
    uint64_t id; // the node whose role should change; 0: no change is needed
    enum raft_role role;
};

// Returns the next change. `voters` is the target number of voters. A member that is silent for
// `replace_ns` is demoted or removed; 0 disables that.
struct promotion_step promotion_next(const struct promotion_node *nodes, uint32_t count,
                                     uint32_t voters, int64_t replace_ns);

#endif
