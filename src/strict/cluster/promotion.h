// SPDX-License-Identifier: MIT
// The leader's automatic membership changes, as pure logic, one step at a time: new nodes become
// observers, and eligible observers become voters. No step costs the cluster its majority.
#ifndef STRICT_POLICY_H
#define STRICT_POLICY_H

#include "raft/raft.h"

struct policy_node {
    uint64_t id;
    enum raft_role role;
    bool is_here;     // the node is reachable
    bool is_level;    // the node's log has been caught up for a while
    bool may_vote;    // the node is willing to vote
    bool wants_in;    // the node is not a member and wants to join
    bool is_replaced; // a newer node has the same name
    int64_t silent_ns;
};

struct policy_step {
    uint64_t id; // 0: no change is needed
    enum raft_role role;
};

// Returns the next change. `voters` is the target number of voters. A member that is silent for
// `replace_ns` is demoted or removed; 0 disables that.
struct policy_step policy_next(const struct policy_node *nodes, uint32_t count, uint32_t voters,
                               int64_t replace_ns);

#endif
