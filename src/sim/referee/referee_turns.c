// SPDX-License-Identifier: MIT
// Checks the turn: which node leads, when, and for how long (invariants I1 to I6, I8, I11).
#include "referee_state.h"

// Minimum number of leadership turns for computing the percentage that several nodes claimed.
enum { STEADY_SLOTS = 100 };

// --- Overlapping turns (invariants I1, I8) -------------------------------------------------------

static bool counts(const struct referee *r, int node)
{
    return r->now_ns >= r->nodes[node].counts_ns && r->now_ns >= r->nodes[node].met_ns;
}

static bool overlaps(const struct referee *r, int a, int b)
{
    return a != b && r->nodes[a].until_ns > r->now_ns && r->nodes[b].until_ns > r->now_ns &&
           r->nodes[a].at == r->nodes[b].at && r->nodes[a].cycle_ns == r->nodes[b].cycle_ns &&
           r->nodes[a].gap_ns == r->nodes[b].gap_ns && !is_apart(r, a) && !is_apart(r, b) &&
           (r->config.lossy || (counts(r, a) && counts(r, b)));
}

static void check_overlap(struct referee *r, int a, int b)
{
    struct partition *partition = partition_of(r, a);
    if (!r->config.lossy) {
        add_violation(r, INVARIANT_I1, "%s and %s are both leader at the same time", name_at(r, a),
                      name_at(r, b));
        r->nodes[a].until_ns = r->now_ns; // report this violation only once
    } else if (partition->overlap_ns == NEVER) {
        partition->overlap_ns = r->now_ns;
    } else if (r->now_ns - partition->overlap_ns > r->config.params.cycle_ns) {
        add_violation(r, INVARIANT_I8, "%s and %s have both been leader for more than a cycle",
                      name_at(r, a), name_at(r, b));
        partition->overlap_ns = r->now_ns;
    }
}

void check_tagged(struct referee *r)
{
    bool found = false;
    for (int i = 0; i < r->tagged_count; i++) {
        for (int j = i + 1; j < r->tagged_count; j++) {
            if (overlaps(r, r->tagged[i], r->tagged[j])) {
                check_overlap(r, r->tagged[i], r->tagged[j]);
                found = true;
            }
        }
    }
    for (int i = 0; i < r->partition_count && !found; i++) {
        r->partitions[i].overlap_ns = NEVER;
    }
}

void add_tagged(struct referee *r, int node)
{
    r->nodes[node].tagged = true;
    r->tagged[r->tagged_count++] = node;
}

void remove_tagged(struct referee *r, int node)
{
    int i = 0;
    while (i < r->tagged_count && r->tagged[i] != node) {
        i++;
    }
    if (i < r->tagged_count) {
        r->tagged[i] = r->tagged[--r->tagged_count];
    }
    r->nodes[node].tagged = false;
}

// Checks that a node that becomes unable to lead ends its turn in the same instant (invariant I5).
void check_ready(struct referee *r)
{
    for (int i = 0; i < r->tagged_count; i++) {
        int node = r->tagged[i];
        if (r->nodes[node].unable) {
            add_violation(r, INVARIANT_I5, "%s is leader but not eligible to lead",
                          name_at(r, node));
            r->nodes[node].unable = false; // report this violation only once
        }
    }
}

// --- The time between turns (invariant I2) -------------------------------------------------------

// Returns for how many extra turns the group may lack a leader because some nodes can send but not
// receive. Each such node can claim three turns in a row before its peers detect the fault.
static int send_only_turns(const struct referee *r, const struct partition *partition)
{
    int count = 0;
    for (int i = 0; i < r->node_count; i++) {
        count += is_on(r, i, partition) && r->nodes[i].send_only && world_is_up(r->world, i);
    }
    return count == 0 ? 0 : 4 * count + 2;
}

void expect_turn(struct referee *r, struct partition *partition)
{
    bool quiet = partition->turn_ns != NEVER && partition->turn_ns > partition->disturbed_ns;
    int more = send_only_turns(r, partition);
    partition->check_ns = quiet ? partition->turn_ns + leaderless_bound_ns(r, 1 + more)
                                : partition->disturbed_ns + leaderless_bound_ns(r, 2 + more);
    if (partition->merge_by_ns != NEVER &&
        partition->check_ns < partition->merge_by_ns + leaderless_bound_ns(r, 1)) {
        // First allow time for the partitions to merge (invariant I4).
        partition->check_ns = partition->merge_by_ns + leaderless_bound_ns(r, 1);
    }
}

// Returns whether some node has been eligible to lead continuously since `since_ns`.
bool had_leader(const struct referee *r, const struct partition *partition, int64_t since_ns)
{
    for (int i = 0; i < r->node_count; i++) {
        if (is_on(r, i, partition) && is_present(r, i) && r->nodes[i].ready_ns <= since_ns) {
            return true;
        }
    }
    return false;
}

void check_leaderless(struct referee *r, struct partition *partition)
{
    if (r->config.lossy || r->now_ns <= partition->check_ns) {
        return;
    }
    int64_t since_ns = r->now_ns - leaderless_bound_ns(r, 2 + send_only_turns(r, partition));
    if (had_leader(r, partition, since_ns)) {
        add_violation(r, INVARIANT_I2, "no node has been leader in partition %d since %.3f",
                      (int)(partition - r->partitions),
                      (double)(partition->turn_ns != NEVER ? partition->turn_ns : 0) / 1e9);
    }
    partition->check_ns = r->now_ns + leaderless_bound_ns(r, 2);
}

// --- The first turn holder after a mass start (invariant I18) ------------------------------------

// Returns the deadline for the first turn holder: ten gaps after the start, plus one for each
// doubling of the node count.
static int64_t first_leader_ns(const struct referee *r)
{
    int gaps = 10;
    for (int nodes = world_count(r->world); nodes > 1; nodes = (nodes + 1) / 2) {
        gaps++;
    }
    return r->begin_ns + gaps * r->config.params.gap_ns;
}

void check_first_leader(struct referee *r)
{
    bool has_led = r->partitions[0].turn_ns != NEVER;
    if (r->config.is_crowded && !has_led && r->now_ns > first_leader_ns(r)) {
        add_violation(r, INVARIANT_I18, "none of %d nodes has led yet", world_count(r->world));
        r->config.is_crowded = false; // report this violation only once
    }
}

// --- Only one node sends a beacon in each slot (invariant I3) ------------------------------------

// Checks how often two nodes send a beacon in the same slot. That must never happen if the actual
// latency is at most half the gap, and otherwise in fewer than 3% of the turns.
static void check_steady(struct referee *r, const struct partition *partition)
{
    const struct slots *steady = &partition->steady;
    bool quick = r->config.latency_max_ns <= r->config.params.gap_ns / 2;
    if (r->config.lossy || steady->collided == 0) {
        return;
    }
    if (quick || (steady->count >= STEADY_SLOTS && steady->collided * 100 >= steady->count * 3)) {
        add_violation(r, INVARIANT_I3,
                      "%d of %d time slots had colliding beacons although the group was stable",
                      (int)steady->collided, (int)steady->count);
    }
}

// Returns whether the group has become stable since the last fault. Every eligible node must have
// led once, so that all others know it. Every node that left without notice must have missed its
// turn twice, so that the others no longer wait for it.
bool is_steady(const struct referee *r, const struct partition *partition)
{
    uint64_t ring_size = (uint64_t)params_ring_size(&r->config.params);
    uint64_t rounds = 2 * (uint64_t)r->node_count * ring_size;
    if (count_ready(r, partition) == 0 ||
        (partition->left_slot > 0 && partition->slots.count < partition->left_slot + rounds)) {
        return false;
    }
    for (int i = 0; i < r->node_count; i++) {
        bool leads = is_on(r, i, partition) && is_present(r, i) && world_is_ready(r->world, i);
        if (leads && r->nodes[i].led_ns <= partition->disturbed_ns) {
            return false;
        }
    }
    return r->now_ns - partition->disturbed_ns > merge_bound_ns(r);
}

void observe_beacon(struct referee *r, struct partition *partition)
{
    int64_t late_ns = partition->slots.begun_ns + r->config.params.cycle_ns +
                      r->config.latency_max_ns + tolerance_ns(r);
    if (slots_beacon(&partition->slots, &r->config.params, r->now_ns)) {
        partition->is_late = r->now_ns > late_ns;
    }
    if (partition->is_late || !is_steady(r, partition)) {
        partition->steady = (struct slots){0};
        return;
    }
    slots_beacon(&partition->steady, &r->config.params, r->now_ns);
    check_steady(r, partition);
    if (partition->steady.count >= 10 * STEADY_SLOTS) {
        partition->steady = (struct slots){0};
    }
}

// --- Two partitions merge (invariant I4) ---------------------------------------------------------

// Returns whether all reachable nodes of the partition report the same leader.
static bool is_one_ring(const struct referee *r, const struct partition *partition)
{
    uint64_t head = 0;
    for (int i = 0; i < r->node_count; i++) {
        if (!is_on(r, i, partition) || !is_present(r, i) || r->nodes[i].head == 0) {
            continue;
        }
        if (head != 0 && r->nodes[i].head != head) {
            return false;
        }
        head = r->nodes[i].head;
    }
    return true;
}

// Returns whether the node believes that it is part of the leader rotation. Only such nodes report
// that two network partitions have merged (rule F3).
bool has_ring(const struct referee *r, int node)
{
    return is_present(r, node) && world_is_ready(r->world, node) && r->nodes[node].on_ring;
}

// Returns whether some node has reported that two network partitions merged. Also returns true if
// no report can be expected, because one side has no node left in the leader rotation.
static bool is_merge_reported(const struct referee *r, const struct partition *partition)
{
    int sides[2] = {-1, -1};
    for (int i = 0; i < r->node_count; i++) {
        if (!is_on(r, i, partition)) {
            continue;
        }
        if (r->nodes[i].recovered) {
            return true;
        }
        if (has_ring(r, i)) {
            sides[sides[0] >= 0 && sides[0] != r->nodes[i].side] = r->nodes[i].side;
        }
    }
    return sides[1] < 0;
}

void end_merge(struct referee *r, struct partition *partition)
{
    partition->merge_by_ns = NEVER;
    for (int i = 0; i < r->node_count; i++) {
        if (is_on(r, i, partition)) {
            r->nodes[i].side = r->nodes[i].at;
        }
    }
}

void check_merge(struct referee *r, struct partition *partition)
{
    if (partition->merge_by_ns == NEVER || r->config.lossy) {
        return;
    }
    if (r->now_ns > partition->merge_by_ns) {
        add_violation(r, INVARIANT_I4, "partition %d did not agree on one rotation order in time",
                      (int)(partition - r->partitions));
        end_merge(r, partition);
    } else if (is_one_ring(r, partition)) {
        if (!partition->can_detect_merge || is_merge_reported(r, partition)) {
            end_merge(r, partition);
        }
    }
}

// --- Every node gets a turn (invariant I11) ------------------------------------------------------

void check_turns(struct referee *r, const struct partition *partition)
{
    uint64_t ready = (uint64_t)count_ready(r, partition);
    // While the group is not stable, allow a node to wait longer for its turn, because newly
    // started nodes may not know it yet.
    uint64_t rounds = is_steady(r, partition) ? 2 : 6;
    uint64_t max = rounds * ready * (uint64_t)params_ring_size(&r->config.params) + 2;
    if (r->config.lossy) {
        return;
    }
    for (int i = 0; i < r->node_count; i++) {
        if (is_on(r, i, partition) && is_present(r, i) && world_is_ready(r->world, i) &&
            partition->slots.count - r->nodes[i].slots_seen > max) {
            add_violation(r, INVARIANT_I11, "%s had no turn as leader for %d time slots",
                          name_at(r, i), (int)max);
            r->nodes[i].slots_seen = partition->slots.count;
        }
    }
}

// --- Stepping down in time (invariant I6) --------------------------------------------------------

// Returns whether the node is running and was already running before this instant.
static bool is_awake(const struct referee *r, int node)
{
    int64_t counts_ns = r->nodes[node].counts_ns;
    return counts_ns != NEVER && r->now_ns > counts_ns;
}

void check_lease(struct referee *r, int node)
{
    const struct node_state *node_state = &r->nodes[node];
    if (r->config.keepalive_ns > 0 && node_state->cut_ns != NEVER && is_awake(r, node) &&
        node_state->until_ns > r->now_ns &&
        r->now_ns - node_state->cut_ns > r->config.keepalive_ns + tolerance_ns(r)) {
        add_violation(r, INVARIANT_I6, "%s is still leader long after its link was cut",
                      name_at(r, node));
        r->nodes[node].until_ns = r->now_ns;
    }
}

void check_first_event(struct referee *r, int node, const struct event *event)
{
    struct node_state *node_state = &r->nodes[node];
    bool gives_up = event->type == EVENT_UNTAG || event->type == EVENT_DETAG;
    if (node_state->untag_is_overdue && !gives_up) {
        add_violation(r, INVARIANT_I6,
                      "%s was frozen past the end of its turn, but its first event on waking is "
                      "not the loss of the turn",
                      name_at(r, node));
    }
    node_state->untag_is_overdue = false;
}
