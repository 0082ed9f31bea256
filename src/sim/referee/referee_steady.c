// SPDX-License-Identifier: MIT
// Checks the steady leader, which leads until it fails: there is at most one (invariant I17), a
// successor takes over in time (invariant I19), each has a higher epoch than the last (invariant
// I20), a healthy one stays (invariant I24), and one that cannot send yields (invariant I25).
#include "referee_state.h"

static int64_t latest(int64_t a_ns, int64_t b_ns)
{
    return a_ns > b_ns ? a_ns : b_ns;
}

static int64_t earliest(int64_t a_ns, int64_t b_ns)
{
    return a_ns < b_ns ? a_ns : b_ns;
}

static int64_t lease_ns(const struct referee *r)
{
    return params_lease_ns(&r->config.params, latest(r->config.steady_lease_ns, 1));
}

// Returns whether this run delivers every message to every node. The invariants of the steady
// leader hold only in such runs.
static bool is_reliable(const struct referee *r)
{
    return !r->config.lossy && r->config.tolerated_overlap_turns == 0;
}

// Returns whether, by `by_ns`, the node had had enough time since the last network change to
// synchronize with the rest of its partition.
static bool has_met(const struct referee *r, int node, int64_t by_ns)
{
    const struct node_state *node_state = &r->nodes[node];
    int64_t moved_ns = r->partitions[node_state->at].moved_ns;
    return !is_apart(r, node) && by_ns >= node_state->met_ns + leaderless_bound_ns(r, 1) &&
           (moved_ns == NEVER || by_ns >= moved_ns + merge_bound_ns(r) + leaderless_bound_ns(r, 1));
}

static bool was_linked_before(const struct referee *r, int node, int64_t at_ns)
{
    return r->nodes[node].began_ns < at_ns && r->nodes[node].linked_ns < at_ns;
}

// --- At most one steady leader (invariant I17) ---------------------------------------------------

static bool counts(const struct referee *r, int node)
{
    const struct node_state *node_state = &r->nodes[node];
    return node_state->steady_ns > r->now_ns && r->now_ns >= node_state->counts_ns &&
           has_met(r, node, r->now_ns);
}

// Returns whether `successor` must still wait for the lease of the previous leader `old` to expire.
static bool is_owed_time(const struct referee *r, int old, int successor)
{
    const struct node_state *node_state = &r->nodes[old];
    int64_t sent_ns = node_state->reported_ns - gaps_ns(r, 10);
    return node_state->promised_ns > r->now_ns && node_state->at == r->nodes[successor].at &&
           has_met(r, old, sent_ns) && sent_ns >= node_state->former_met_ns &&
           has_met(r, successor, sent_ns);
}

static void check_until(struct referee *r, int successor)
{
    for (int i = 0; i < r->node_count && is_reliable(r); i++) {
        bool is_stopped = world_is_frozen(r->world, i) || r->nodes[i].steady_ns == 0;
        if (i != successor && is_stopped && is_owed_time(r, i, successor)) {
            add_violation(r, INVARIANT_I17,
                          "%s became the steady leader before the lease of %s had expired",
                          name_at(r, successor), name_at(r, i));
        }
    }
}

// Returns the first node numbered above `after` that is a steady leader in the partition, or
// NOBODY.
static int find_leader(const struct referee *r, const struct partition *partition, int after)
{
    int i = after + 1;
    while (i < r->node_count && !(is_on(r, i, partition) && counts(r, i))) {
        i++;
    }
    return i < r->node_count ? i : NOBODY;
}

static void check_partition(struct referee *r, struct partition *partition)
{
    int first = find_leader(r, partition, NOBODY);
    int second = first != NOBODY ? find_leader(r, partition, first) : NOBODY;
    if (second == NOBODY) {
        partition->steady_overlap_ns = NEVER;
        return;
    }
    partition->steady_overlap_ns =
        partition->steady_overlap_ns != NEVER ? partition->steady_overlap_ns : r->now_ns;
    if (r->now_ns - partition->steady_overlap_ns >=
        r->config.tolerated_overlap_turns * r->config.params.cycle_ns) {
        add_violation(r, INVARIANT_I17, "%s and %s are both the steady leader", name_at(r, first),
                      name_at(r, second));
        r->nodes[second].steady_ns = 0; // report this violation only once
    }
}

void check_steady_leaders(struct referee *r)
{
    for (int i = 0; i < r->partition_count && r->steady_check_is_due && !r->config.lossy; i++) {
        check_partition(r, &r->partitions[i]);
    }
}

// --- Epochs increase (invariant I20) -------------------------------------------------------------

static void check_epoch(struct referee *r, int node, int64_t epoch)
{
    for (int i = 0; i < r->node_count && is_reliable(r); i++) {
        const struct node_state *node_state = &r->nodes[i];
        if (node_state->epoch >= epoch && node_state->at == r->nodes[node].at &&
            was_linked_before(r, node, node_state->epoch_ns - gaps_ns(r, 10)) &&
            has_met(r, i, node_state->epoch_ns) && has_met(r, node, node_state->epoch_ns)) {
            add_violation(r, INVARIANT_I20, "%s became leader without a higher epoch than %s",
                          name_at(r, node), name_at(r, i));
        }
    }
}

void observe_steady(struct referee *r, int node, int64_t until_ns, int64_t epoch)
{
    struct node_state *node_state = &r->nodes[node];
    if (node_state->steady_ns == 0) {
        node_state->leads_since_ns = r->now_ns;
        node_state->leads_unheard = node_state->receive_only;
        r->steady_check_is_due = true;
        check_until(r, node);
        check_epoch(r, node, epoch);
    }
    node_state->epoch_ns = epoch != node_state->epoch ? r->now_ns : node_state->epoch_ns;
    node_state->epoch = epoch;
    node_state->reported_ns = r->now_ns;
    node_state->steady_ns = node_state->promised_ns = until_ns;
    if (!is_apart(r, node)) {
        partition_of(r, node)->led_ns = r->now_ns;
        partition_of(r, node)->failover_by_ns = NEVER;
    }
}

// --- One member's fault does not move a healthy leader (invariant I24) ---------------------------

// Returns the other node on which the simulation has acted last, or NOBODY.
static int last_touched(const struct referee *r, int leader)
{
    int last = NOBODY;
    for (int i = 0; i < r->node_count; i++) {
        if (i != leader && (last == NOBODY || r->nodes[i].touched_ns > r->nodes[last].touched_ns)) {
            last = i;
        }
    }
    return last;
}

static bool is_beside(const struct referee *r, int node, int leader)
{
    return is_present(r, node) && r->nodes[node].at == r->nodes[leader].at;
}

static bool is_preempted(const struct referee *r, int leader)
{
    for (int i = 0; i < r->node_count; i++) {
        const struct preference preference = world_preference(r->world, i);
        if (preference.preempt && preference.prefer > world_preference(r->world, leader).prefer) {
            return true;
        }
    }
    return false;
}

// Returns the time in which two nodes that have met learn of each other, and lose `alone`.
static int64_t acquaintance_ns(const struct referee *r)
{
    return merge_bound_ns(r) + lease_ns(r) + gaps_ns(r, 10);
}

static bool is_calm_since(const struct referee *r, int node, int64_t since_ns)
{
    const struct node_state *node_state = &r->nodes[node];
    return latest(node_state->touched_ns, node_state->met_ns) < since_ns;
}

// A new leader needs a round trip for its backing, after one timeout for each member that does not
// respond.
static int64_t backing_ns(const struct referee *r, int silent_members)
{
    return 2 * r->config.latency_max_ns + tolerance_ns(r) + silent_members * gaps_ns(r, 30);
}

static void check_incumbent(struct referee *r, int leader)
{
    int returned = last_touched(r, leader);
    if (!is_reliable(r) || returned == NOBODY || is_preempted(r, leader)) {
        return;
    }
    // A second fault while both led may have given the rival a backer.
    int64_t both_ns = r->nodes[leader].leads_since_ns;
    if (r->nodes[returned].steady_ns != 0) {
        both_ns = latest(both_ns, r->nodes[returned].leads_since_ns);
    }
    int64_t since_ns = earliest(both_ns, r->nodes[returned].touched_ns) - acquaintance_ns(r);
    if (!is_calm_since(r, leader, since_ns) || !is_present(r, leader)) {
        return;
    }
    int witnesses = 0, silent_members = 1;
    for (int i = 0; i < r->node_count; i++) {
        if (i == leader || i == returned || r->nodes[i].began_ns == 0) {
            continue;
        }
        if (!is_calm_since(r, i, since_ns)) {
            return;
        }
        if (is_beside(r, i, leader)) {
            witnesses += world_is_ready(r->world, i);
        } else if (is_present(r, i)) {
            return; // it may have shared a partition with the rival
        } else {
            silent_members++;
        }
    }
    int64_t backed_ns = r->nodes[leader].leads_since_ns + backing_ns(r, silent_members);
    if (witnesses > 0 && backed_ns < r->nodes[returned].touched_ns) {
        add_violation(r, INVARIANT_I24, "%s has lost the steady role through a fault of %s",
                      name_at(r, leader), name_at(r, returned));
    }
}

void observe_unsteady(struct referee *r, int node, enum untag_reason reason)
{
    // The world reports a graceful stop only after its events.
    if (reason != UNTAG_STOP) {
        check_incumbent(r, node);
    }
    r->nodes[node].steady_ns = r->nodes[node].promised_ns = 0;
    partition_of(r, node)->led_ns = r->now_ns;
}

// --- A leader that cannot send yields (invariant I25) --------------------------------------------

// Returns how long the successor may need to show its backing, or NEVER if no member can back it.
static int64_t succession_ns(const struct referee *r, int leader, int successor)
{
    int witnesses = 0, silent_members = 1;
    for (int i = 0; i < r->node_count; i++) {
        if (i == leader || i == successor || r->nodes[i].began_ns == 0) {
            continue;
        }
        if (is_beside(r, i, successor)) {
            witnesses += world_is_ready(r->world, i);
        } else {
            silent_members++;
        }
    }
    if (witnesses == 0) {
        return NEVER;
    }

    // The old leader waits two gaps for a response to its new epoch, and then for a heartbeat.
    return backing_ns(r, silent_members) + gaps_ns(r, 20) + lease_ns(r) / 2 +
           2 * r->config.latency_max_ns;
}

void check_receive_only_leader(struct referee *r, int leader)
{
    if (!r->nodes[leader].receive_only || !is_reliable(r)) {
        return;
    }
    int successor = find_leader(r, partition_of(r, leader), NOBODY);
    if (successor == NOBODY) {
        return;
    }
    if (r->nodes[successor].leads_since_ns < r->nodes[leader].leads_since_ns) {
        return;
    }
    // No member has received this leader's epoch, so a later leader whose clock is behind can take
    // a lower epoch.
    if (r->nodes[leader].leads_unheard && r->nodes[successor].epoch < r->nodes[leader].epoch) {
        return;
    }

    int64_t since_ns = latest(r->nodes[successor].epoch_ns, partition_of(r, leader)->disturbed_ns);
    if (r->now_ns - since_ns > succession_ns(r, leader, successor)) {
        add_violation(r, INVARIANT_I25, "%s cannot send, and still leads beside its successor %s",
                      name_at(r, leader), name_at(r, successor));
    }
}

// --- A new leader takes over in time (invariant I19) ---------------------------------------------

static bool may_lead(const struct referee *r, int node)
{
    return is_present(r, node) && world_is_ready(r->world, node) &&
           !world_preference(r->world, node).never;
}

static int64_t failover_ns(const struct referee *r, bool has_absent)
{
    const struct referee_config *config = &r->config;
    return failover_bound_silent_ns(&config->params, lease_ns(r), config->latency_max_ns) +
           (has_absent ? gaps_ns(r, 23) : 0) + tolerance_ns(r);
}

// Returns the time allowed for electing a steady leader while the group's membership is still
// changing. It includes time for a candidate to become known to its peers and to appear in the
// member list.
static int64_t election_ns(const struct referee *r)
{
    return leaderless_bound_ns(r, 3) + merge_bound_ns(r) + failover_ns(r, true);
}

// Sets the deadline for replacing the steady leader after a fault on `node`. There is none unless
// `node` is that leader, no other fault was recent, and another node can take over. The deadline is
// later if other candidates may have failed unnoticed.
void expect_failover(struct referee *r, int node)
{
    struct partition *partition = partition_of(r, node);
    bool has_successor = false, has_absent = false;
    for (int i = 0; i < r->node_count; i++) {
        if (i != node && is_on(r, i, partition)) {
            has_successor |= may_lead(r, i) && r->nodes[i].index > 0;
            has_absent |= r->nodes[i].began_ns > 0 && !may_lead(r, i);
        } else if (i != node) {
            // A node in another partition may still be listed as a candidate, which delays the
            // failover.
            has_absent |= r->nodes[i].began_ns > 0;
        }
    }
    bool was_calm = r->now_ns - partition->disturbed_ns > election_ns(r);
    bool has_failed = r->nodes[node].steady_ns > r->now_ns && !may_lead(r, node);
    partition->failover_by_ns =
        has_failed && has_successor && was_calm ? r->now_ns + failover_ns(r, has_absent) : NEVER;
}

void check_failover(struct referee *r, struct partition *partition)
{
    int64_t since_ns = latest(partition->led_ns, partition->disturbed_ns);
    bool is_late = r->now_ns > partition->failover_by_ns || r->now_ns - since_ns > election_ns(r);
    if (!is_late || !r->config.has_roster || !is_reliable(r)) {
        return;
    }
    for (int i = 0; i < r->node_count; i++) {
        if (is_on(r, i, partition) && r->nodes[i].ready_ns != NEVER && may_lead(r, i)) {
            add_violation(r, INVARIANT_I19, "%s is eligible, but there is no steady leader",
                          name_at(r, i));
            break;
        }
    }
    partition->led_ns = r->now_ns;
    partition->failover_by_ns = NEVER;
}
