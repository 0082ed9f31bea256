// SPDX-License-Identifier: MIT
// Checks the assignment of shard indexes, which divide work among the members (invariants I10, I12
// to I14).
#include "referee_state.h"

// --- No duplicate shard indexes (invariant I10) --------------------------------------------------

// Returns how long the assignment of shard indexes may take after a change. In that time the nodes
// discover each other, the member list becomes stable, and the leader publishes the list.
static int64_t settling_ns(const struct referee *r)
{
    const struct params *params = &r->config.params;
    int64_t min_ns = params->cycle_ns + gaps_ns(r, 45) + 2 * params_slack_ns(params);
    int64_t settle_ns = r->config.settle_ns > min_ns ? r->config.settle_ns : min_ns;
    return settle_ns + r->config.drain_ns + leaderless_bound_ns(r, 2) + gaps_ns(r, 40);
}

void expect_settled(struct referee *r, struct partition *partition)
{
    if (r->config.has_roster && !r->config.lossy) {
        partition->settles_ns = r->now_ns + settling_ns(r);
    }
}

// Returns whether the node's shard index must be unique in its partition. Nodes that are cut off,
// frozen or newly arrived are exempt.
static bool shares(const struct referee *r, int node)
{
    const struct node_state *node_state = &r->nodes[node];
    return node_state->index > 0 && !is_apart(r, node) && node_state->counts_ns != NEVER &&
           r->now_ns >= node_state->met_ns;
}

static void check_indices_on(struct referee *r, const struct partition *partition)
{
    for (int i = 0; i < r->node_count; i++) {
        r->holders[i] = -1;
    }
    for (int i = 0; i < r->node_count; i++) {
        uint32_t index = r->nodes[i].index;
        if (!shares(r, i) || !is_on(r, i, partition) || index > (uint32_t)r->node_count) {
            continue;
        }
        int other = r->holders[index - 1];
        if (other >= 0) {
            add_violation(r, INVARIANT_I10, "%s and %s both have index %u", name_at(r, other),
                          name_at(r, i), index);
            r->nodes[i].index = 0; // report this violation only once
        }
        r->holders[index - 1] = i;
    }
}

void check_indices(struct referee *r)
{
    if (r->config.lossy || r->now_ns < r->index_check_ns) {
        return;
    }
    r->index_check_ns = NEVER;
    for (int i = 0; i < r->partition_count; i++) {
        check_indices_on(r, &r->partitions[i]);
    }
}

// --- Ownership of shard index 1, and stopping old work (invariants I13, I14) ---------------------

// Checks that the configured priorities allow the first node of the member list to be first. Called
// once the group is stable and every node has its shard.
static void check_first(struct referee *r, const struct partition *partition, int64_t since_ns)
{
    int first = 0;
    while (first < r->node_count &&
           !(is_on(r, first, partition) && is_present(r, first) && r->nodes[first].index == 1)) {
        first++;
    }
    if (first == r->node_count || !world_is_ready(r->world, first)) {
        // Nothing to check: the first node of the member list is unreachable, or it is disabled and
        // may not have announced its priority.
        return;
    }
    struct preference leader = world_preference(r->world, first);
    for (int i = 0; i < r->node_count; i++) {
        struct preference preference = world_preference(r->world, i);
        bool outranks = preference.preempt && preference.prefer > leader.prefer;
        bool told = is_on(r, i, partition) && is_present(r, i) && world_is_ready(r->world, i) &&
                    r->nodes[i].ready_ns <= since_ns;
        if (told && r->nodes[i].index > 0 && (leader.never || outranks)) {
            add_violation(
                r, INVARIANT_I13,
                "%s has index 1, although the \"prefer\" and \"never\" settings rule that out",
                name_at(r, first));
            return;
        }
    }
}

// Checks that a newly published member list does not replace the first member without a reason. The
// check is skipped if that member is disconnected or disabled, because the others may then not know
// it or its priority.
void observe_view(struct referee *r, int node, const struct message *view)
{
    int64_t since_ns = 0;
    int displaced = views_observe(r->views, view, r->now_ns, &since_ns);
    if (displaced < 0 || !world_is_ready(r->world, displaced)) {
        return;
    }
    const struct node_state *node_state = &r->nodes[displaced];
    if (node_state->touched_ns < since_ns && node_state->left_ns < since_ns &&
        r->nodes[node].touched_ns < since_ns) {
        add_violation(r, INVARIANT_I13,
                      "%s publishes a member list that takes index 1 away from %s",
                      name_at(r, node), name_at(r, displaced));
    }
}

// Records that some node reported the named node as having left.
void observe_leave(struct referee *r, struct name name)
{
    for (int i = 0; i < r->node_count; i++) {
        if (name_equal(name_of(name_at(r, i)), name)) {
            r->nodes[i].left_ns = r->now_ns;
        }
    }
}

// Returns a hash of a member list. Lists with the same members in the same order assign the same
// shard indexes, and get the same hash.
static uint64_t shares_hash(const struct members *members)
{
    uint64_t hash = 1;
    for (size_t i = 0; i < members->count; i++) {
        hash = hash_mix(hash ^ name_hash(members->names[i]));
    }
    return hash;
}

// Returns whether partitions have merged, or a node has rejoined this partition, since `since_ns`.
static bool has_met_since(const struct referee *r, const struct partition *partition,
                          int64_t since_ns)
{
    bool met = partition->moved_ns != NEVER && partition->moved_ns >= since_ns;
    for (int i = 0; i < r->node_count; i++) {
        const struct node_state *node_state = &r->nodes[i];
        met |= is_on(r, i, partition) &&
               (node_state->met_ns > since_ns || node_state->linked_ns > since_ns);
    }
    return met;
}

// Returns whether `node` must know that `owner` had a shard, and must therefore wait until `owner`
// stops working on it. It cannot know that after network partitions have merged, or if it started
// too recently to have heard from an `owner` that is now disabled or dead (rule J1).
static bool knows_of(const struct referee *r, int node, int owner)
{
    const struct node_state *node_state = &r->nodes[owner], *observer = &r->nodes[node];
    bool was_there = world_is_ready(r->world, owner) ||
                     node_state->settled_ns > observer->began_ns ||
                     (!world_is_up(r->world, owner) &&
                      node_state->drain_start_ns > observer->began_ns + gaps_ns(r, 35));
    return node_state->at == observer->at && !is_apart(r, node) && was_there &&
           !has_met_since(r, &r->partitions[node_state->at], node_state->settled_ns);
}

// Called when `node` gets a shard index. Checks that the nodes that had an index under a different
// member list have stopped their work, or that the time for stopping has run out. Frozen and
// cut-off nodes are skipped, because they give up their index by a timeout of their own.
static void check_drained(struct referee *r, int node, const struct event *event)
{
    bool is_claimed = !r->config.lossy && r->now_ns > r->nodes[node].thawed_ns;
    for (int i = 0; i < r->node_count && is_claimed; i++) {
        const struct node_state *node_state = &r->nodes[i];
        bool owes = node_state->drain_start_ns != NEVER && !is_apart(r, i) &&
                    node_state->counts_ns != NEVER &&
                    node_state->shares != shares_hash(&event->roster);
        if (owes && knows_of(r, node, i) &&
            r->now_ns - node_state->drain_start_ns < r->config.drain_ns - tolerance_ns(r)) {
            add_violation(r, INVARIANT_I14,
                          "%s gets an index while %s is still draining its old index (since %.3f)",
                          name_at(r, node), name_at(r, i),
                          (double)node_state->drain_start_ns / 1e9);
            return;
        }
    }
}

// --- Every node gets a shard index in time (invariant I12) ---------------------------------------

// Returns whether some node's settings allow it to be first in the member list; otherwise no shards
// are assigned. Only nodes that can lead count, because the group may have forgotten the others
// (rule H4).
static bool may_lead_any(const struct referee *r, const struct partition *partition)
{
    bool any = false;
    for (int i = 0; i < r->node_count; i++) {
        any |= is_on(r, i, partition) && is_present(r, i) && world_is_ready(r->world, i) &&
               !world_preference(r->world, i).never;
    }
    return any;
}

// Returns whether a node that should have a shard index has none. Only nodes that have been
// eligible to lead since `since_ns` count: a node that was never enabled sends nothing, so the
// group may not know it.
static bool lacks_index(const struct referee *r, int node, const struct partition *partition,
                        int64_t since_ns)
{
    return is_on(r, node, partition) && is_present(r, node) &&
           r->nodes[node].ready_ns <= since_ns && r->nodes[node].index == 0;
}

void check_settled(struct referee *r, struct partition *partition)
{
    if (r->now_ns <= partition->settles_ns) {
        return;
    }
    int64_t since_ns = partition->settles_ns - settling_ns(r);
    if (!r->config.has_presence && !is_steady(r, partition)) {
        expect_settled(r, partition); // the nodes may not all know each other yet, so check later
        return;
    }
    partition->settles_ns = NEVER;
    if (!had_leader(r, partition, since_ns) || !may_lead_any(r, partition)) {
        return;
    }
    for (int i = 0; i < r->node_count; i++) {
        if (lacks_index(r, i, partition, since_ns)) {
            add_violation(r, INVARIANT_I12, "%s has no index, though nothing changed since %.3f",
                          name_at(r, i), (double)since_ns / 1e9);
            return;
        }
    }
    check_first(r, partition, since_ns);
}

void observe_settled(struct referee *r, int node, const struct event *event)
{
    struct node_state *node_state = &r->nodes[node];
    check_drained(r, node, event);
    node_state->shares = shares_hash(&event->roster);
    // A node that gets a new shard has finished with its old one.
    node_state->drain_start_ns = NEVER;
    node_state->settled_ns = r->now_ns;
    if (node_state->index > 0 || event->index == 0 || event->index > event->roster.count) {
        add_violation(r, INVARIANT_I5,
                      "%s reports index %u of %d, which is out of range or was not preceded by the "
                      "loss of index %u",
                      name_at(r, node), event->index, (int)event->roster.count, node_state->index);
    }
    node_state->index = event->index;
    node_state->settling = false;
    r->index_check_ns = r->now_ns;
}

void observe_settling(struct referee *r, int node)
{
    if (r->nodes[node].settling) {
        add_violation(r, INVARIANT_I5, "%s reports twice that it is waiting for stable membership",
                      name_at(r, node));
    }
    if (r->nodes[node].index > 0) {
        // If the node has just resumed from a freeze, its work already stopped when the freeze
        // began.
        bool slept = r->nodes[node].thawed_ns == r->now_ns;
        r->nodes[node].drain_start_ns = slept ? r->nodes[node].frozen_ns : r->now_ns;
    }
    r->nodes[node].settling = true;
    r->nodes[node].index = 0;
}
