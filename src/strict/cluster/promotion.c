// SPDX-License-Identifier: MIT
// Chooses the leader's next automatic membership change.
#include "promotion.h"

#include <stddef.h>

struct counts {
    uint32_t voters, reachable_voters; // the number of all voters, and of the reachable ones
    uint32_t successors;               // the number of observers that are eligible to become voters
};

static bool can_vote(const struct promotion_node *node)
{
    return node->role == RAFT_OBSERVER && node->is_reachable && node->is_caught_up &&
           node->may_vote && !node->is_replaced;
}

static struct counts count_all(const struct promotion_node *nodes, uint32_t count)
{
    struct counts counts = {0};
    for (uint32_t i = 0; i < count; i++) {
        bool votes = nodes[i].role == RAFT_VOTER;
        counts.voters += votes;
        counts.reachable_voters += votes && nodes[i].is_reachable;
        counts.successors += can_vote(&nodes[i]);
    }
    return counts;
}

static bool is_dead(const struct promotion_node *node, int64_t replace_ns)
{
    return !node->is_reachable &&
           (node->is_replaced || (replace_ns > 0 && node->silent_ns >= replace_ns));
}

// Returns whether a dead voter may be demoted. A replacement must be ready, and the reachable
// voters must be a majority both before and after the change.
static bool may_lose_vote(const struct counts *counts)
{
    return counts->successors > 0 && 2 * counts->reachable_voters > counts->voters;
}

// Returns whether a non-voting member may become a voter. Promotions aim at an odd number of
// voters, because four tolerate no more failures than three. A promotion that makes the number even
// therefore needs a second member that is ready to be promoted next.
static bool may_gain_vote(const struct counts *counts, uint32_t voters)
{
    bool gets_even = counts->voters % 2 == 1;
    return counts->voters < voters && counts->successors > (gets_even ? 1 : 0);
}

static const struct promotion_node *find_dead(const struct promotion_node *nodes, uint32_t count,
                                              enum raft_role role, int64_t replace_ns)
{
    for (uint32_t i = 0; i < count; i++) {
        if (nodes[i].role == role && is_dead(&nodes[i], replace_ns)) {
            return &nodes[i];
        }
    }
    return NULL;
}

struct promotion_step promotion_next(const struct promotion_node *nodes, uint32_t count,
                                     uint32_t voters, int64_t replace_ns)
{
    struct counts counts = count_all(nodes, count);
    const struct promotion_node *dead = find_dead(nodes, count, RAFT_OBSERVER, replace_ns);
    if (dead != NULL) {
        return (struct promotion_step){dead->id, RAFT_NO_MEMBER};
    }
    for (uint32_t i = 0; i < count; i++) {
        if (nodes[i].role == RAFT_NO_MEMBER && nodes[i].wants_to_join && nodes[i].is_reachable) {
            return (struct promotion_step){nodes[i].id, RAFT_OBSERVER};
        }
    }
    for (uint32_t i = 0; i < count && may_gain_vote(&counts, voters); i++) {
        if (can_vote(&nodes[i])) {
            return (struct promotion_step){nodes[i].id, RAFT_VOTER};
        }
    }
    // Demote a dead voter last, after the promotions above. Each demoted voter is thus replaced
    // before the next one loses its vote.
    dead = find_dead(nodes, count, RAFT_VOTER, replace_ns);
    if (dead != NULL && may_lose_vote(&counts)) {
        return (struct promotion_step){dead->id, RAFT_OBSERVER};
    }
    return (struct promotion_step){0};
}
