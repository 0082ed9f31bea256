// SPDX-License-Identifier: MIT
// Tests the simulator's referee, which checks the invariants of doc/protocol/beacons.md. It must
// report each kind of violation, and nothing else.
//
// A scenario is a function that feeds the referee invented events, and is named after the violation
// that it shows. With `broken`, it violates that invariant once. Without `broken`, it is the
// healthy twin, which differs in one detail and violates nothing. The nodes exist in a real world,
// so that the referee can query their state, but that world's clock stands still. Only the last two
// tests let real nodes run.
//
// Times are in seconds. The cycle is 10, the gap 1.5 and the latency 0.1. The slack, which is the
// margin for clock drift and late timers, is 0.085. The event `tag` begins a turn, and `untag` or
// `detag` ends it. A ring is a node's copy of the history, and its head is the latest sender.

#include "harness/test.h"
#include "sim/referee/referee.h"

#include <math.h>
#include <stdio.h>
#include <string.h>

static struct world *w;
static struct referee *referee;
static struct referee_config rules;
static struct world_config config;
static int64_t now_ns;

static void set_up(void)
{
    w = NULL;
    referee = NULL;
    config = (struct world_config){.seed = 1, .params = params_default};
    rules = (struct referee_config){
        .params = params_default,
        .latency_max_ns = NS_PER_S / 10,
        .capacity = 256,
    };
}

static void tear_down(void)
{
    referee_free(referee);
    if (w != NULL) {
        world_free(w);
    }
}

// --- Invented events -----------------------------------------------------------------------------

static int64_t ns(double seconds)
{
    return llround(seconds * 1e9);
}

static void advance(double seconds)
{
    now_ns += ns(seconds);
    referee_check_deadlines(referee, now_ns);
}

static void observe(enum world_event_type type, int node, const struct effect *effect)
{
    const struct world_event observed = {type, now_ns, node, effect, -1};
    referee_observe(referee, &observed);
}

static void report(int node, const struct event *event)
{
    const struct effect effect = {.type = EFFECT_EVENT, .event = *event};
    observe(WORLD_EFFECT, node, &effect);
}

static void report_plain(int node, enum event_type type)
{
    report(node, &(struct event){.type = type});
}

static void report_turn(int node, enum event_type type)
{
    report(node, &(struct event){.type = type, .until_ns = now_ns + ns(8.415)});
}

static void tag(int node)
{
    report_turn(node, EVENT_TAG);
}

static void renew(int node)
{
    report_turn(node, EVENT_RENEW);
}

static void untag(int node)
{
    report_plain(node, EVENT_UNTAG);
}

static void beacon(int node)
{
    const struct effect effect = {.type = EFFECT_SEND, .send.type = MESSAGE_PING};
    observe(WORLD_EFFECT, node, &effect);
}

// Reports a slot. `ring` lists the names, separated by spaces.
static void slot(int node, uint64_t number, const char *ring)
{
    struct event event = {.type = EVENT_SLOT, .slot = number, .members = 2};
    for (size_t len; *ring != '\0'; ring += len + (ring[len] == ' ')) {
        len = strcspn(ring, " ");
        event.ring.names[event.ring.count++] = (struct name){ring, len};
    }
    report(node, &event);
}

static void start(int node)
{
    world_start(w, node);
    observe(WORLD_STARTED, node, NULL);
}

static void kill_node(int node)
{
    world_kill(w, node);
    observe(WORLD_KILLED, node, NULL);
}

static void make_one_way(int node)
{
    world_set_send_only(w, node, true);
    observe(WORLD_SEND_ONLY, node, NULL);
}

static void move_to_partition(int node, int partition)
{
    world_set_partition(w, node, partition);
    observe(WORLD_MOVED, node, NULL);
}

// Begins a world of `count` nodes, "n0" and so on, under `rules`.
static void begin(int count)
{
    w = world_new(&config);
    referee = referee_new(w, &rules);
    now_ns = world_now_ns(w);
    for (int i = 0; i < count; i++) {
        char name[16];
        snprintf(name, sizeof name, "n%d", i);
        start(world_add(w, name, 0));
    }
}

// Plays the turn that follows the node's beacon: one gap of waiting, the turn, and one latency.
static void hold_turn(int node)
{
    advance(1.5);
    tag(node);
    advance(8.415);
    untag(node);
    advance(0.1);
}

// Plays one slot of a healthy group, which lasts 10.015 s.
static void take_turn(int node)
{
    beacon(node);
    hold_turn(node);
}

// Lets nodes 0 to `count` - 1 take turns, one after the other: `turns` in all.
static void take_turns(int count, int turns)
{
    for (int i = 0; i < turns; i++) {
        take_turn(i % count);
    }
}

// --- I1, I2, I3 --------------------------------------------------------------------------------

static void i1_turn_begins_before_the_last_has_ended(bool broken)
{
    begin(2);
    take_turns(2, 2);
    tag(0);
    advance(1);
    if (!broken) {
        untag(0);
    }
    tag(1);
    advance(1);
}

static void i1_two_nodes_of_one_partition_hold_the_turn(bool broken)
{
    begin(2);
    if (!broken) {
        move_to_partition(1, 1);
    }
    advance(15);
    tag(0);
    tag(1);
    advance(0.1); // an overlap counts only once time has passed
}

// In the twin, the first holder is killed, which ends its turn.
static void i1_turn_begins_beside_a_living_holder(bool broken)
{
    begin(2);
    take_turns(2, 2);
    tag(0);
    if (!broken) {
        kill_node(0);
    }
    tag(1);
    advance(0.1);
}

static void freeze(int node, bool frozen)
{
    (frozen ? world_freeze : world_thaw)(w, node);
    observe(frozen ? WORLD_FROZEN : WORLD_THAWED, node, NULL);
}

// A holder freezes, is replaced, and wakes before its own turn has ended. It then reads its
// successor's beacon, and must end its turn at once.
static void i1_woken_holder_keeps_its_turn(bool broken)
{
    begin(2);
    take_turns(2, 2);
    beacon(0);
    advance(1.5);
    tag(0);
    advance(0.5);
    freeze(0, true);
    advance(2);
    beacon(1);
    advance(1.5);
    tag(1);
    advance(3.1); // this overlap is excused, because node 0 is frozen
    freeze(0, false);
    if (!broken) {
        untag(0);
    }
    advance(1.3);
}

static void report_cycle(int node, double cycle)
{
    struct params params = rules.params;
    params.cycle_ns = ns(cycle);
    report(node, &(struct event){.type = EVENT_SETUP, .params = &params});
}

// In the twin, the nodes have different cycles, so they do not count as one group yet.
static void i1_nodes_with_equal_parameters_overlap(bool broken)
{
    begin(2);
    take_turns(2, 2);
    report_cycle(0, 10);
    report_cycle(1, broken ? 10 : 9);
    tag(0);
    tag(1);
    advance(1);
}

// A node keeps its parameters when it reconnects, so it gets no time to agree on them again.
static void i1_reconnected_node_overlaps_with_the_holder(bool broken)
{
    begin(2);
    report_cycle(0, 10);
    report_cycle(1, 10);
    observe(WORLD_LINK_DOWN, 1, NULL);
    observe(WORLD_LINK_UP, 1, NULL);
    advance(1);
    tag(0);
    if (broken) {
        tag(1);
    }
    advance(1);
}

// A node's first `setup` event is no change. A node that changes its parameters gets as much time
// as partitions that meet.
static void i1_nodes_overlap_long_after_a_parameter_change(bool broken)
{
    begin(2);
    report_cycle(0, 10);
    report_cycle(1, 9);
    advance(1);
    report_cycle(1, 10);
    advance(broken ? 14.5 : 13.5); // the limit is a cycle, 2.5 gaps, a latency and the slack
    tag(0);
    tag(1);
    advance(0.1);
}

// In the twin, one holder is one-way: it receives nothing, so I1 does not cover it.
static void i1_nodes_that_both_receive_overlap(bool broken)
{
    begin(2);
    take_turns(2, 2);
    if (!broken) {
        make_one_way(1);
    }
    tag(0);
    tag(1);
    advance(1);
}

static void i2_next_turn_is_late(bool broken)
{
    begin(2);
    take_turns(2, 4);
    advance(broken ? 6 : 5.5); // 15.82 s are allowed from one `tag` to the next
    take_turn(0);
}

// The slack grows with the cycle. Twice the slack is 6.15 s here.
static void i2_next_turn_is_late_in_a_long_cycle(bool broken)
{
    rules.params.cycle_ns = ns(3000);
    begin(2);
    for (int i = 0; i < 3; i++) {
        advance(2990);
        tag(0);
        untag(0);
    }
    advance(3000 + 5.55 + 0.1 + 6.15 + (broken ? 0.1 : -0.1));
    tag(1);
}

// In the twin, no node has a value, so no node has to take the turn.
static void i2_ready_nodes_take_no_turn(bool broken)
{
    begin(2);
    take_turns(2, 2);
    for (int i = 0; i < 2 && !broken; i++) {
        world_set_value(w, i, -1);
        observe(WORLD_VALUE, i, NULL);
    }
    advance(26);
}

// The turn of a one-way node does not count as a turn of the other nodes.
static void i2_only_a_one_way_node_takes_a_turn(bool broken)
{
    begin(3);
    take_turns(2, 2);
    make_one_way(2);
    advance(60); // 91.6 s are allowed, because the one-way node may take turns
    tag(broken ? 2 : 1);
    advance(40);
}

static void i3_two_beacons_collide_in_a_stable_group(bool broken)
{
    begin(2);
    beacon(1); // excused, because the group is not stable yet
    take_turns(2, 4);
    beacon(0);
    advance(0.05);
    if (broken) {
        beacon(1);
    }
}

// At a latency above half a gap, two of 100 slots may have a collision, but not three.
static void i3_three_of_a_hundred_slots_have_a_collision(bool broken)
{
    rules.latency_max_ns = NS_PER_S;
    begin(2);
    take_turns(2, 3); // for as long as two partitions would need to meet
    for (int i = 1; i <= 100; i++) {
        beacon(i % 2);
        if (i == 10 || i == 20 || (i == 100 && broken)) {
            beacon((i + 1) % 2);
        }
        hold_turn(i % 2);
    }
}

static void collide(int first, int second)
{
    beacon(first);
    advance(0.05);
    beacon(second);
}

// In the twin, the slot begins late. The next node in line has then kept silent, and the nodes
// behind it may collide.
static void i3_beacons_collide_in_a_punctual_slot(bool broken)
{
    begin(2);
    take_turns(2, 4);
    advance(broken ? 0.2 : 0.3); // added to 10.015; in time is up to 10, a latency and two slacks
    collide(0, 1);
}

// For 2 * 3 * 2 slots, the others may still wait for the killed node, which excuses a collision.
static void i3_beacons_collide_long_after_a_death(bool broken)
{
    rules.params.nodes = 2;
    begin(3);
    take_turns(3, 6);
    kill_node(2);
    take_turns(2, broken ? 12 : 10);
    collide(0, 1);
}

// The others establish their order without a node that is cut off. In the twin, the second beacon
// comes from that node, and reaches nobody.
static void i3_beacons_of_connected_nodes_collide(bool broken)
{
    rules.params.nodes = 2;
    begin(3);
    take_turns(3, 6);
    world_cut(w, 2, true);
    observe(WORLD_CUT, 2, NULL);
    take_turns(2, 14);
    collide(0, broken ? 1 : 2);
}

// --- I4: partitions ------------------------------------------------------------------------------

// Lets both partitions take turns at the same time.
static void take_turns_apart(int turns)
{
    for (int i = 0; i < turns; i++) {
        tag(i % 2);
        tag(2 + i % 2);
        advance(8.415);
        untag(i % 2);
        untag(2 + i % 2);
        advance(1.6);
    }
}

// Separates nodes 0 and 1 from nodes 2 and 3 for `turns` turns, with a ring on each side. Then
// heals the partition, and lets 2 s pass.
static void split_and_heal(int turns)
{
    static const char *const rings[] = {"n0 n1", "n1 n0", "n2 n3", "n3 n2"};
    begin(4);
    move_to_partition(2, 1);
    move_to_partition(3, 1);
    for (int i = 0; i < 4; i++) {
        slot(i, 7, rings[i / 2 * 2]);
    }
    take_turns_apart(turns);
    move_to_partition(2, 0);
    move_to_partition(3, 0);
    advance(2);
}

static void report_common_ring(int first, int count)
{
    for (int i = first; i < first + count; i++) {
        slot(i, 8, "n2 n3 n0 n1");
    }
}

// In the twin, node 0 follows the common head, and only the rest of its ring differs.
static void i4_node_keeps_its_own_head_after_healing(bool broken)
{
    split_and_heal(5);
    report_plain(1, EVENT_RECOVER);
    report_plain(3, EVENT_RECOVER);
    report_common_ring(1, 3);
    slot(0, 8, broken ? "n0 n2 n3 n1" : "n2 n0 n1");
    advance(22.5); // past the limit of 23.75 s, a latency and the slack
}

static void i4_no_node_reports_recover(bool broken)
{
    split_and_heal(5);
    if (!broken) {
        report_plain(2, EVENT_RECOVER);
    }
    report_common_ring(0, 4);
    advance(22.5);
}

// In the twin, the sides took no more turns than a beacon has names. That looks like lost beacons,
// so no `recover` is due.
static void i4_recover_is_missing_after_five_turns_apart(bool broken)
{
    rules.params.splits = 1; // the referee still requires more than four turns
    split_and_heal(broken ? 5 : 4);
    report_common_ring(0, 4);
    advance(22.5);
}

static void i4_recover_is_missing_after_more_turns_than_a_beacon_has_names(bool broken)
{
    rules.params.splits = broken ? 5 : 6;
    split_and_heal(6);
    report_common_ring(0, 4);
    advance(22.5);
}

// In the twin, the `recover` of node 3 counts, although that node then drops out of the ring.
static void i4_recover_is_missing_when_a_node_leaves_the_ring(bool broken)
{
    split_and_heal(5);
    if (!broken) {
        report_plain(3, EVENT_RECOVER);
    }
    slot(3, 8, "n2 n0 n1");
    report_common_ring(0, 3);
    advance(22.5);
}

// In the twin, one side has no node left on any ring, so neither side has to report `recover`.
static void i4_recover_is_missing_with_both_sides_on_the_ring(bool broken)
{
    split_and_heal(5);
    slot(0, 8, "n2 n3");
    slot(1, 8, broken ? "n2 n1" : "n2 n3");
    slot(2, 8, "n2 n3");
    slot(3, 8, "n2 n3");
    advance(22.5);
}

// In the twin, the second partition heals at once, so the nodes have missed nothing.
static void i4_recover_is_missing_after_a_second_partition(bool broken)
{
    split_and_heal(5);
    report_plain(1, EVENT_RECOVER);
    report_common_ring(0, 4);
    advance(2);
    move_to_partition(2, 1);
    move_to_partition(3, 1);
    if (broken) {
        take_turns_apart(5);
    }
    move_to_partition(2, 0);
    move_to_partition(3, 0);
    slot(0, 9, "n2 n3 n0 n1");
    advance(24.5);
}

// Partitions that meet have 24.02 s to agree, and then 15.82 s until the next `tag`.
static void i2_next_turn_is_late_after_a_partition_heals(bool broken)
{
    split_and_heal(5);
    report_plain(1, EVENT_RECOVER);
    report_plain(3, EVENT_RECOVER);
    report_common_ring(0, 4);
    advance(broken ? 38 : 37.5); // 2 s have already passed since the partition healed
    tag(0);
}

// --- I5, I6, I7 --------------------------------------------------------------------------------

static void i5_tag_is_reported_twice(bool broken)
{
    begin(2);
    tag(0);
    advance(1);
    report_turn(0, broken ? EVENT_TAG : EVENT_RENEW);
}

static void i5_node_renews_without_a_turn(bool broken)
{
    begin(2);
    take_turn(0);
    report_turn(0, broken ? EVENT_RENEW : EVENT_TAG);
}

static void i5_untag_is_reported_twice(bool broken)
{
    begin(2);
    take_turn(0);
    if (broken) {
        untag(0);
    }
}

static void i5_detag_is_reported_twice(bool broken)
{
    begin(2);
    tag(0);
    report_plain(0, EVENT_DETAG);
    if (broken) {
        report_plain(0, EVENT_DETAG);
    }
}

// In the twin, the second `tag` comes from a new process.
static void i5_tag_is_repeated_without_a_restart(bool broken)
{
    begin(1);
    tag(0);
    if (!broken) {
        kill_node(0);
        start(0);
    }
    tag(0);
}

// In the twin, the ring differs, so the second event is a correction.
static void i5_slot_is_reported_twice(bool broken)
{
    begin(2);
    slot(0, 7, "n0 n1");
    slot(0, 7, broken ? "n0 n1" : "n1 n0");
}

static void i5_slot_number_decreases(bool broken)
{
    begin(2);
    slot(0, 7, "n0 n1");
    slot(0, broken ? 6 : 8, "n1 n0");
}

static void i6_woken_holder_reports_another_event_before_untag(bool broken)
{
    begin(2);
    tag(0);
    advance(1);
    world_freeze(w, 0);
    observe(WORLD_FROZEN, 0, NULL);
    advance(20);
    world_thaw(w, 0);
    observe(WORLD_THAWED, 0, NULL);
    if (broken) {
        report_plain(0, EVENT_PING);
    }
    untag(0);
    report_plain(0, EVENT_PING);
}

static void i6_cut_off_holder_outlasts_its_keepalive(bool broken)
{
    rules.keepalive_ns = 5 * NS_PER_S;
    begin(2);
    tag(0);
    world_cut(w, 0, true);
    observe(WORLD_CUT, 0, NULL);
    advance(5);
    if (!broken) {
        untag(0);
    }
    advance(1);
}

// A node that wakes may first emit a note about a decision, but must then report the end of its
// turn.
static void i6_woken_holder_ignores_its_expired_keepalive(bool broken)
{
    rules.keepalive_ns = 5 * NS_PER_S;
    begin(2);
    tag(0);
    world_cut(w, 0, true);
    observe(WORLD_CUT, 0, NULL);
    world_freeze(w, 0);
    observe(WORLD_FROZEN, 0, NULL);
    advance(7);
    world_thaw(w, 0);
    observe(WORLD_THAWED, 0, NULL);
    observe(WORLD_EFFECT, 0, &(struct effect){.type = EFFECT_NOTE});
    if (!broken) {
        untag(0);
    }
    advance(1);
}

static void i7_ring_has_a_name_twice(bool broken)
{
    begin(2);
    slot(0, 7, broken ? "n0 n1 n0" : "n0 n1 x");
}

static void i7_ring_is_empty(bool broken)
{
    begin(2);
    slot(0, 7, broken ? "" : "n0");
}

static void i7_member_count_exceeds_the_capacity(bool broken)
{
    begin(2);
    struct event event = {.type = EVENT_SLOT, .slot = 1, .members = broken ? 257 : 256};
    event.ring = (struct history){1, {name_of("n0")}};
    report(0, &event);
}

// --- I10, I12, I17 to I25: indexes and the steady leader -----------------------------------------

static const struct name n0_n1[] = {{"n0", 2}, {"n1", 2}}, n1_n0[] = {{"n1", 2}, {"n0", 2}};

static void settled_in(int node, uint32_t index, const struct name *members)
{
    report(node, &(struct event){.type = EVENT_SETTLED,
                                 .index = index,
                                 .roster = {.count = 2, .names = members}});
}

static void settled(int node, uint32_t index)
{
    settled_in(node, index, n0_n1);
}

static void begin_roster(void)
{
    rules.has_roster = rules.has_presence = true;
    begin(2);
}

static void i5_settled_is_reported_twice(bool broken)
{
    begin_roster();
    settled(0, 1);
    if (!broken) {
        report_plain(0, EVENT_SETTLING);
    }
    settled(0, 1);
}

static void i5_settling_is_reported_twice(bool broken)
{
    begin_roster();
    report_plain(0, EVENT_SETTLING);
    if (!broken) {
        settled(0, 1);
    }
    report_plain(0, EVENT_SETTLING);
}

static void i5_index_exceeds_the_member_count(bool broken)
{
    begin_roster();
    settled(0, broken ? 3 : 2);
}

static void i10_two_nodes_have_the_same_index(bool broken)
{
    begin_roster();
    settled(0, 1);
    settled(1, broken ? 1 : 2);
    advance(0.1);
}

static void i10_woken_node_keeps_a_reassigned_index(bool broken)
{
    begin_roster();
    settled(0, 1);
    world_freeze(w, 0);
    observe(WORLD_FROZEN, 0, NULL);
    settled(1, 1);
    advance(1);
    world_thaw(w, 0);
    observe(WORLD_THAWED, 0, NULL);
    if (!broken) {
        report_plain(0, EVENT_SETTLING);
    }
    advance(0.1);
}

static void lead_steadily(int node)
{
    static int64_t epoch;
    report(node,
           &(struct event){.type = EVENT_STEADY, .until_ns = now_ns + ns(20), .epoch = ++epoch});
}

// Begins a group of two nodes that have known each other for a whole turn.
static void begin_steady(void)
{
    begin_roster();
    advance(20);
    tag(0);
    untag(0);
    advance(10);
}

static void i17_two_steady_leaders_overlap(bool broken)
{
    begin_steady();
    lead_steadily(0);
    advance(1);
    if (!broken) {
        report_plain(0, EVENT_UNSTEADY);
    }
    lead_steadily(1);
    advance(0.1);
}

// Where messages reach only some nodes, the rules tolerate an overlap, here of one cycle.
static void i17_overlap_outlasts_the_tolerated_time(bool broken)
{
    rules.tolerated_overlap_turns = 1;
    begin_steady();
    lead_steadily(0);
    lead_steadily(1);
    tag(0);
    advance(5);
    untag(0);
    advance(broken ? 6 : 4);
    advance(0.1);
    report_plain(0, EVENT_UNSTEADY);
    advance(2);
}

// I18 allows ten gaps, and one more for each doubling of the group: 18 s for four nodes.
static void i18_first_turn_is_late_after_a_mass_start(bool broken)
{
    rules.is_crowded = rules.lossy = true;
    begin(4);
    advance(broken ? 18.1 : 17.9);
    tag(0);
    advance(1);
}

// The successor begins while the frozen leader's programs may still act.
static void i17_successor_begins_within_the_lease_of_a_frozen_leader(bool broken)
{
    begin_steady();
    report(0, &(struct event){.type = EVENT_STEADY, .until_ns = now_ns + ns(3), .epoch = -1});
    world_freeze(w, 0);
    observe(WORLD_FROZEN, 0, NULL);
    advance(broken ? 2.9 : 3.1);
    lead_steadily(1);
    advance(0.1);
}

// Turns go on, and nobody claims the steady role.
static void i19_group_stays_without_a_steady_leader(bool broken)
{
    rules.waived = ~(1u << INVARIANT_I19);
    begin_steady();
    if (!broken) {
        lead_steadily(0);
    }
    advance(45);
}

static void i20_new_leader_repeats_an_epoch(bool broken)
{
    begin_steady();
    report(0, &(struct event){.type = EVENT_STEADY, .until_ns = now_ns + ns(3), .epoch = 7});
    advance(1);
    report_plain(0, EVENT_UNSTEADY);
    report(1, &(struct event){
                  .type = EVENT_STEADY, .until_ns = now_ns + ns(3), .epoch = broken ? 7 : 8});
    advance(0.1);
}

// In the twin, two members were apart, and one may have backed the other.
static void i24_returning_member_deposes_the_leader(bool broken)
{
    rules.waived = ~(1u << INVARIANT_I24);
    begin(4);
    advance(60);
    lead_steadily(0);
    move_to_partition(3, 1);
    if (!broken) {
        move_to_partition(2, 1);
    }
    advance(5);
    lead_steadily(3);
    advance(5);
    move_to_partition(3, 0);
    advance(1);
    report_plain(0, EVENT_UNSTEADY);
}

// In the twin, no third member can back the successor.
static void i25_leader_that_cannot_send_stays_beside_its_successor(bool broken)
{
    rules.waived = ~(1u << INVARIANT_I25);
    begin(broken ? 3 : 2);
    advance(60);
    lead_steadily(0);
    world_set_receive_only(w, 0, true);
    observe(WORLD_RECEIVE_ONLY, 0, NULL);
    advance(5);
    lead_steadily(1);
    advance(15);
    lead_steadily(0);
}

// The leader's lease has ended while it was frozen. It must not renew that lease when it wakes.
static void i17_woken_leader_keeps_its_role(bool broken)
{
    begin_steady();
    report(0, &(struct event){.type = EVENT_STEADY, .until_ns = now_ns + ns(3), .epoch = -1});
    world_freeze(w, 0);
    observe(WORLD_FROZEN, 0, NULL);
    advance(3.1);
    lead_steadily(1);
    advance(1);
    world_thaw(w, 0);
    observe(WORLD_THAWED, 0, NULL);
    if (broken) {
        report(0, &(struct event){.type = EVENT_STEADY, .until_ns = now_ns + ns(3), .epoch = -1});
    } else {
        report_plain(0, EVENT_UNSTEADY);
    }
    advance(0.1);
}

static void i17_successor_believes_a_presence_notification(bool broken)
{
    begin_steady();
    report(0, &(struct event){.type = EVENT_STEADY, .until_ns = now_ns + ns(3), .epoch = -1});
    world_freeze(w, 0);
    observe(WORLD_FROZEN, 0, NULL);
    advance(0.01);
    referee_observe(referee, &(struct world_event){WORLD_NOTIFIED_GONE, now_ns, 1, NULL, 0});
    advance(broken ? 1.5 : 3);
    lead_steadily(1);
    advance(0.1);
}

static void i10_index_is_shared_long_after_a_partition_heals(bool broken)
{
    begin_roster();
    move_to_partition(1, 1);
    settled(0, 1);
    settled(1, 1);
    advance(20);
    tag(0);
    tag(1);
    untag(0);
    untag(1);
    move_to_partition(1, 0);
    advance(10);
    if (!broken) {
        report_plain(1, EVENT_SETTLING);
    }
    tag(0);
    untag(0);
    advance(5);
    advance(0.1);
}

static void i12_node_gets_no_index_in_time(bool broken)
{
    rules.waived = 1u << INVARIANT_I19; // nobody claims the steady role in this scenario
    begin_roster();
    settled(0, 1);
    if (!broken) {
        settled(1, 2);
    }
    for (int i = 0; i < 6; i++) {
        tag(0);
        advance(9);
        untag(0);
        advance(1);
    }
}

// --- I13, I14: who has index 1, and the wait for old work to stop --------------------------------

static void send_view(int node, int64_t view, const struct name *members)
{
    const struct effect effect = {
        .type = EFFECT_SEND,
        .send = {.type = MESSAGE_VIEW,
                 .node = name_of(world_name(w, node)),
                 .view = view,
                 .members = {.count = 2, .names = members}},
    };
    observe(WORLD_EFFECT, node, &effect);
}

static void i13_index_1_moves_to_a_node_without_preempt(bool broken)
{
    begin_roster();
    world_set_preference(w, 1, (struct preference){.prefer = 9, .preempt = !broken});
    advance(1);
    send_view(0, 4, n0_n1);
    advance(1);
    send_view(1, 5, n1_n0);
}

static void i13_index_1_moves_to_a_node_of_equal_preference(bool broken)
{
    begin_roster();
    world_set_preference(w, 0, (struct preference){.prefer = broken ? 9 : 8});
    world_set_preference(w, 1, (struct preference){.prefer = 9, .preempt = true});
    advance(1);
    send_view(0, 4, n0_n1);
    advance(1);
    send_view(1, 5, n1_n0);
}

static void i13_node_with_never_keeps_index_1(bool broken)
{
    rules.waived = 1u << INVARIANT_I19; // nobody claims the steady role in this scenario
    begin_roster();
    world_set_preference(w, 0, (struct preference){.never = broken});
    settled(0, 1);
    settled(1, 2);
    for (int i = 0; i < 6; i++) {
        tag(0);
        advance(9);
        untag(0);
        advance(1);
    }
}

static void begin_drain(void)
{
    rules.drain_ns = ns(8);
    begin_roster();
    settled_in(0, 1, n0_n1);
    settled_in(1, 2, n0_n1);
    advance(1);
    report_plain(0, EVENT_SETTLING);
    report_plain(1, EVENT_SETTLING);
    observe(WORLD_DRAINED, 0, NULL);
}

static void i14_index_is_given_before_old_work_has_stopped(bool broken)
{
    begin_drain();
    advance(5);
    if (!broken) {
        observe(WORLD_DRAINED, 1, NULL);
    }
    settled_in(0, 2, n1_n0);
}

static void i14_index_is_given_before_the_drain_time_ends(bool broken)
{
    begin_drain();
    advance(broken ? 7 : 9);
    settled_in(0, 2, n1_n0);
}

static void i14_index_of_a_reordered_list_is_given_without_waiting(bool broken)
{
    begin_drain();
    advance(5);
    settled_in(0, broken ? 2 : 1, broken ? n1_n0 : n0_n1);
}

static void i14_index_is_given_too_soon_after_a_death(bool broken)
{
    rules.drain_ns = ns(8);
    begin_roster();
    settled_in(1, 2, n0_n1);
    advance(6);
    kill_node(1);
    advance(broken ? 7 : 9);
    settled_in(0, 2, n1_n0);
}

// In the twin, node 1 dies while the restarted node 0 is still listening, so node 0 may not know of
// it.
static void i14_newcomer_does_not_wait_for_a_known_dead_node(bool broken)
{
    rules.drain_ns = ns(12);
    begin_roster();
    settled_in(1, 2, n0_n1);
    advance(20);
    kill_node(0);
    start(0);
    advance(broken ? 5.5 : 0.1);
    kill_node(1);
    advance(7);
    settled_in(0, 2, n1_n0);
}

// --- I15: the hand-over --------------------------------------------------------------------------

static void notify_gone(int node, int about)
{
    referee_observe(referee, &(struct world_event){WORLD_NOTIFIED_GONE, now_ns, node, NULL, about});
}

static void send_vers(int node, const struct message *vers)
{
    const struct effect effect = {.type = EFFECT_SEND, .send = *vers};
    observe(WORLD_EFFECT, node, &effect);
}

// Begins a stable group in which node 0 sent its beacon `ago` seconds ago.
static void begin_turn(double ago)
{
    begin(3);
    take_turns(3, 9);
    beacon(0);
    advance(ago < 1.5 ? ago : 1.5);
    if (ago >= 1.5) {
        tag(0);
        advance(ago - 1.5);
    }
}

// The next `tag` is due one gap and two slacks after the last node was notified.
static void i15_takeover_is_late_after_the_last_notification(bool broken)
{
    begin_turn(4);
    kill_node(0);
    notify_gone(1, 0);
    advance(0.5);
    notify_gone(2, 0);
    advance(broken ? 1.7 : 1.65);
    tag(1);
}

// The next node in line sends no earlier than a latency and a gap after the holder's beacon.
static void i15_takeover_is_late_after_a_death_just_after_the_beacon(bool broken)
{
    begin_turn(0.5);
    kill_node(0);
    notify_gone(1, 0);
    notify_gone(2, 0);
    advance(broken ? 2.8 : 2.75); // due 3.1 s and two slacks after the beacon
    tag(1);
}

// In the twin, node 2 is never notified, so there is no deadline.
static void i15_takeover_is_late_although_all_were_notified(bool broken)
{
    begin_turn(4);
    kill_node(0);
    notify_gone(1, 0);
    if (broken) {
        notify_gone(2, 0);
    }
    advance(4);
    tag(1);
}

// The second node in line may be notified so much earlier than the first that their beacons
// collide, and it may win. That allows one more latency.
static void i15_takeover_is_late_even_for_a_collision(bool broken)
{
    begin_turn(2);
    kill_node(0);
    notify_gone(1, 0);
    advance(1.4);
    notify_gone(2, 0);
    advance(broken ? 1.8 : 1.75);
    tag(1);
}

static void i15_takeover_is_late_near_the_end_of_the_turn(bool broken)
{
    begin_turn(8);
    kill_node(0);
    notify_gone(1, 0);
    notify_gone(2, 0);
    advance(broken ? 1.7 : 1.65);
    tag(1);
}

// In the twin, the holder restarts, which cancels the deadline.
static void i15_takeover_is_late_without_a_further_change(bool broken)
{
    begin_turn(4);
    kill_node(0);
    notify_gone(1, 0);
    notify_gone(2, 0);
    if (!broken) {
        start(0);
    }
    advance(4);
    tag(1);
}

static void i15_takeover_is_late_after_the_holder_is_disabled(bool broken)
{
    begin_turn(4);
    world_enable(w, 0, false);
    observe(WORLD_DISABLED, 0, NULL);
    untag(0);
    send_vers(0, &(struct message){.type = MESSAGE_VERS, .unready = true});
    advance(broken ? 1.8 : 1.75);
    tag(1);
}

// In the twin, the `vers` follows the beacon within one latency. The beacon may then arrive last,
// and make its sender seem ready.
static void i15_takeover_is_late_after_a_pending_node_is_disabled(bool broken)
{
    begin_turn(broken ? 0.2 : 0.05);
    world_enable(w, 0, false);
    observe(WORLD_DISABLED, 0, NULL);
    send_vers(0, &(struct message){.type = MESSAGE_VERS, .unready = true});
    advance(3.3);
    tag(1);
}

static void i15_takeover_is_late_after_a_graceful_stop(bool broken)
{
    begin_turn(4);
    untag(0);
    send_vers(0, &(struct message){.type = MESSAGE_VERS, .unready = true, .left = true});
    kill_node(0);
    advance(broken ? 1.8 : 1.75);
    tag(1);
}

// In the twin, the named successor is frozen, which excuses the delay.
static void i15_available_successor_is_a_gap_late(bool broken)
{
    begin_turn(4);
    observe(WORLD_HANDS_OVER, 0, NULL);
    untag(0);
    if (!broken) {
        world_freeze(w, 2);
    }
    send_vers(0, &(struct message){.type = MESSAGE_VERS, .successor = name_of("n2")});
    advance(1.8);
    tag(2);
}

// A named successor must hold the turn within one latency and two slacks.
static void i15_named_successor_does_not_take_over_at_once(bool broken)
{
    begin_turn(4);
    observe(WORLD_HANDS_OVER, 0, NULL);
    untag(0);
    send_vers(0, &(struct message){.type = MESSAGE_VERS, .successor = name_of("n2")});
    advance(broken ? 0.3 : 0.25);
    tag(2);
}

// In the twin, `takeover` is `slot`, under which I15 sets no deadline.
static void i15_takeover_is_late_in_the_mode_at_once(bool broken)
{
    rules.takeover = broken ? TAKEOVER_AT_ONCE : TAKEOVER_SLOT;
    i15_takeover_is_late_after_a_graceful_stop(true);
}

// --- I16: one set of parameters -----------------------------------------------------------------

// n2 joins n0 and n1 with another cycle. In the twin, n2 adopts the group's cycle.
static void i16_group_adopts_the_parameters_of_a_newcomer(bool broken)
{
    begin(3);
    kill_node(2);
    report_cycle(0, 10);
    report_cycle(1, 10);
    take_turns(2, 4);
    start(2);
    report_cycle(2, 11);
    report_cycle(broken ? 1 : 2, broken ? 11 : 10);
}

// In the twin, n2 has not just restarted. Two groups have then met, and either one's cycle may win.
static void i16_group_adopts_the_parameters_of_a_restarted_node(bool broken)
{
    begin(3);
    report_cycle(0, 10);
    report_cycle(1, 10);
    report_cycle(2, 11);
    take_turns(2, 2);
    if (broken) {
        kill_node(2);
        start(2);
        report_cycle(2, 11);
    }
    report_cycle(1, 11);
}

static void i16_nodes_keep_different_parameters(bool broken)
{
    begin(2);
    report_cycle(0, 10);
    report_cycle(1, broken ? 9 : 10);
    take_turns(2, 3);
}

// --- I8, I11 -----------------------------------------------------------------------------------

// With packet loss, two nodes may hold the turn for up to one cycle.
static void i8_overlap_lasts_longer_than_a_cycle(bool broken)
{
    rules.lossy = true;
    begin(2);
    tag(0);
    tag(1);
    advance(8);
    if (broken) {
        renew(0);
    } else {
        untag(0);
    }
    renew(1);
    advance(2.1);
    advance(0.1);
}

// In a stable group of three with a ring of two, each node must get a turn within 2 * 3 * 2 slots.
static void i11_known_node_waits_too_long_for_its_turn(bool broken)
{
    rules.params.nodes = 2;
    begin(3);
    take_turns(3, 3);
    take_turns(2, 12);
    if (!broken) {
        take_turn(2);
    }
    take_turns(2, 3);
}

// The others may not know of node 2 yet: its bound is 6 rounds of 3 * 2 slots.
static void i11_new_node_waits_too_long_for_its_first_turn(bool broken)
{
    rules.params.nodes = 2;
    begin(3);
    take_turns(2, 37);
    if (!broken) {
        take_turn(2);
    }
    take_turns(2, 3);
}

// --- The table of scenarios, and the tests -------------------------------------------------------

static const struct {
    enum invariant invariant;
    void (*play)(bool broken);
} scenarios[] = {
    {INVARIANT_I1, i1_turn_begins_before_the_last_has_ended},
    {INVARIANT_I1, i1_two_nodes_of_one_partition_hold_the_turn},
    {INVARIANT_I1, i1_turn_begins_beside_a_living_holder},
    {INVARIANT_I1, i1_woken_holder_keeps_its_turn},
    {INVARIANT_I1, i1_nodes_with_equal_parameters_overlap},
    {INVARIANT_I1, i1_reconnected_node_overlaps_with_the_holder},
    {INVARIANT_I1, i1_nodes_overlap_long_after_a_parameter_change},
    {INVARIANT_I1, i1_nodes_that_both_receive_overlap},
    {INVARIANT_I2, i2_only_a_one_way_node_takes_a_turn},
    {INVARIANT_I2, i2_next_turn_is_late},
    {INVARIANT_I2, i2_next_turn_is_late_in_a_long_cycle},
    {INVARIANT_I2, i2_ready_nodes_take_no_turn},
    {INVARIANT_I2, i2_next_turn_is_late_after_a_partition_heals},
    {INVARIANT_I3, i3_two_beacons_collide_in_a_stable_group},
    {INVARIANT_I3, i3_three_of_a_hundred_slots_have_a_collision},
    {INVARIANT_I3, i3_beacons_collide_in_a_punctual_slot},
    {INVARIANT_I3, i3_beacons_collide_long_after_a_death},
    {INVARIANT_I3, i3_beacons_of_connected_nodes_collide},
    {INVARIANT_I4, i4_node_keeps_its_own_head_after_healing},
    {INVARIANT_I4, i4_no_node_reports_recover},
    {INVARIANT_I4, i4_recover_is_missing_after_five_turns_apart},
    {INVARIANT_I4, i4_recover_is_missing_after_more_turns_than_a_beacon_has_names},
    {INVARIANT_I4, i4_recover_is_missing_when_a_node_leaves_the_ring},
    {INVARIANT_I4, i4_recover_is_missing_with_both_sides_on_the_ring},
    {INVARIANT_I4, i4_recover_is_missing_after_a_second_partition},
    {INVARIANT_I5, i5_tag_is_reported_twice},
    {INVARIANT_I5, i5_node_renews_without_a_turn},
    {INVARIANT_I5, i5_untag_is_reported_twice},
    {INVARIANT_I5, i5_detag_is_reported_twice},
    {INVARIANT_I5, i5_tag_is_repeated_without_a_restart},
    {INVARIANT_I5, i5_slot_is_reported_twice},
    {INVARIANT_I5, i5_slot_number_decreases},
    {INVARIANT_I6, i6_woken_holder_reports_another_event_before_untag},
    {INVARIANT_I6, i6_cut_off_holder_outlasts_its_keepalive},
    {INVARIANT_I6, i6_woken_holder_ignores_its_expired_keepalive},
    {INVARIANT_I7, i7_ring_has_a_name_twice},
    {INVARIANT_I7, i7_ring_is_empty},
    {INVARIANT_I7, i7_member_count_exceeds_the_capacity},
    {INVARIANT_I8, i8_overlap_lasts_longer_than_a_cycle},
    {INVARIANT_I5, i5_settled_is_reported_twice},
    {INVARIANT_I5, i5_settling_is_reported_twice},
    {INVARIANT_I5, i5_index_exceeds_the_member_count},
    {INVARIANT_I10, i10_two_nodes_have_the_same_index},
    {INVARIANT_I10, i10_woken_node_keeps_a_reassigned_index},
    {INVARIANT_I10, i10_index_is_shared_long_after_a_partition_heals},
    {INVARIANT_I12, i12_node_gets_no_index_in_time},
    {INVARIANT_I13, i13_index_1_moves_to_a_node_without_preempt},
    {INVARIANT_I13, i13_index_1_moves_to_a_node_of_equal_preference},
    {INVARIANT_I13, i13_node_with_never_keeps_index_1},
    {INVARIANT_I14, i14_index_is_given_before_old_work_has_stopped},
    {INVARIANT_I14, i14_index_is_given_before_the_drain_time_ends},
    {INVARIANT_I14, i14_index_of_a_reordered_list_is_given_without_waiting},
    {INVARIANT_I14, i14_index_is_given_too_soon_after_a_death},
    {INVARIANT_I14, i14_newcomer_does_not_wait_for_a_known_dead_node},
    {INVARIANT_I15, i15_takeover_is_late_after_the_last_notification},
    {INVARIANT_I15, i15_takeover_is_late_after_a_death_just_after_the_beacon},
    {INVARIANT_I15, i15_takeover_is_late_although_all_were_notified},
    {INVARIANT_I15, i15_takeover_is_late_even_for_a_collision},
    {INVARIANT_I15, i15_takeover_is_late_near_the_end_of_the_turn},
    {INVARIANT_I15, i15_takeover_is_late_without_a_further_change},
    {INVARIANT_I15, i15_takeover_is_late_after_the_holder_is_disabled},
    {INVARIANT_I15, i15_takeover_is_late_after_a_pending_node_is_disabled},
    {INVARIANT_I15, i15_takeover_is_late_after_a_graceful_stop},
    {INVARIANT_I15, i15_available_successor_is_a_gap_late},
    {INVARIANT_I15, i15_named_successor_does_not_take_over_at_once},
    {INVARIANT_I15, i15_takeover_is_late_in_the_mode_at_once},
    {INVARIANT_I16, i16_group_adopts_the_parameters_of_a_newcomer},
    {INVARIANT_I16, i16_group_adopts_the_parameters_of_a_restarted_node},
    {INVARIANT_I16, i16_nodes_keep_different_parameters},
    {INVARIANT_I17, i17_two_steady_leaders_overlap},
    {INVARIANT_I17, i17_woken_leader_keeps_its_role},
    {INVARIANT_I17, i17_successor_believes_a_presence_notification},
    {INVARIANT_I17, i17_overlap_outlasts_the_tolerated_time},
    {INVARIANT_I17, i17_successor_begins_within_the_lease_of_a_frozen_leader},
    {INVARIANT_I19, i19_group_stays_without_a_steady_leader},
    {INVARIANT_I20, i20_new_leader_repeats_an_epoch},
    {INVARIANT_I24, i24_returning_member_deposes_the_leader},
    {INVARIANT_I25, i25_leader_that_cannot_send_stays_beside_its_successor},
    {INVARIANT_I18, i18_first_turn_is_late_after_a_mass_start},
    {INVARIANT_I11, i11_known_node_waits_too_long_for_its_turn},
    {INVARIANT_I11, i11_new_node_waits_too_long_for_its_first_turn},
};

enum { SCENARIOS = sizeof scenarios / sizeof *scenarios };

static const char *first_text(void)
{
    return referee_first(referee) != NULL ? referee_first(referee)->text : "nothing";
}

FIXTURE(.set_up = set_up, .tear_down = tear_down);
CASE("referee");

TEST(broken_scenario_is_reported_once_under_its_invariant, .loops = SCENARIOS)
{
    scenarios[_i].play(true);
    ck_assert_msg(referee_first(referee) != NULL, "the referee sees nothing");
    ck_assert_str_eq(invariant_name(referee_first(referee)->invariant),
                     invariant_name(scenarios[_i].invariant));
    ck_assert_msg(referee_violations(referee) == 1, "more than once, first: %s", first_text());
}

TEST(healthy_twin_causes_no_violation, .loops = SCENARIOS)
{
    scenarios[_i].play(false);
    ck_assert_msg(referee_violations(referee) == 0, "%s", first_text());
    ck_assert_ptr_null(referee_first(referee));
}

// A leader that cannot send is excused only if no node has ever received its epoch, and the later
// leader's epoch is lower.
TEST(leader_whose_epoch_reached_nobody_need_not_yield_to_a_lower_epoch, .loops = 4)
{
    bool was_received = _i & 1, is_later_epoch_higher = _i & 2;
    rules.waived = ~(1u << INVARIANT_I25);
    begin(3);
    advance(60);
    if (was_received) {
        report(0, &(struct event){.type = EVENT_STEADY, .until_ns = now_ns + ns(30), .epoch = 5});
    }
    world_set_receive_only(w, 0, true);
    observe(WORLD_RECEIVE_ONLY, 0, NULL);
    report(0, &(struct event){.type = EVENT_STEADY, .until_ns = now_ns + ns(30), .epoch = 5});

    advance(5);
    int64_t epoch = is_later_epoch_higher ? 6 : 4;
    report(1, &(struct event){.type = EVENT_STEADY, .until_ns = now_ns + ns(20), .epoch = epoch});
    advance(15);
    report(0, &(struct event){.type = EVENT_STEADY, .until_ns = now_ns + ns(20), .epoch = 5});

    ck_assert_uint_eq(referee_violations(referee), was_received || is_later_epoch_higher);
}

TEST(waived_invariant_is_not_checked)
{
    rules.waived = 1u << INVARIANT_I1;
    i1_turn_begins_before_the_last_has_ended(true);
    ck_assert_uint_eq(referee_violations(referee), 0);
    untag(0);
    untag(0);
    ck_assert_uint_eq(referee_violations(referee), 1); // I5
}

TEST(every_invariant_has_a_scenario)
{
    bool is_broken[INVARIANTS] = {false};
    for (int i = 0; i < SCENARIOS; i++) {
        is_broken[scenarios[i].invariant] = true;
    }
    for (int i = 0; i < INVARIANTS; i++) {
        ck_assert_msg(is_broken[i], "%s is not", invariant_name((enum invariant)i));
    }
}

TEST(the_first_violation_is_kept_with_its_time)
{
    i1_turn_begins_before_the_last_has_ended(true);
    int64_t at_ns = NS_PER_S + 2 * ns(10.015) + NS_PER_S;
    ck_assert_str_eq(first_text(), "n0 and n1 are both leader at the same time");
    ck_assert_int_eq(referee_first(referee)->at_ns, at_ns);
    untag(1);
    untag(1);
    ck_assert_uint_eq(referee_violations(referee), 2);
    ck_assert_int_eq(referee_first(referee)->at_ns, at_ns);
}

TEST(invariants_have_names)
{
    ck_assert_str_eq(invariant_name(INVARIANT_I1), "I1");
    ck_assert_str_eq(invariant_name(INVARIANT_I8), "I8");
    ck_assert_str_eq(invariant_name(INVARIANT_I11), "I11");
    ck_assert_str_eq(invariant_name(INVARIANT_I12), "I12");
}

// --- Channels that are worse than the rules assume -----------------------------------------------

static void watch(void *context, const struct world_event *observed)
{
    (void)context;
    referee_observe(referee, observed);
}

static void run_real_nodes(int count, double seconds)
{
    config.watch = watch;
    w = world_new(&config);
    referee = referee_new(w, &rules);
    for (int i = 0; i < count; i++) {
        char name[16];
        snprintf(name, sizeof name, "n%d", i);
        world_start(w, world_add(w, name, 0));
    }
    world_run(w, ns(seconds));
    referee_check_deadlines(referee, world_now_ns(w));
}

static const struct {
    double latency; // in gaps
    bool breaks;
} latencies[] = {{0.5, false}, {0.98, false}, {4, true}};

TEST(messages_slower_than_a_gap_break_i1, .loops = sizeof latencies / sizeof *latencies)
{
    config.latency.max_ns = ns(latencies[_i].latency * 1.5);
    rules.latency_max_ns = config.latency.max_ns;
    run_real_nodes(5, 1000);
    if (latencies[_i].breaks) {
        ck_assert_uint_gt(referee_violations(referee), 10);
        ck_assert_str_eq(invariant_name(referee_first(referee)->invariant), "I1");
    } else {
        ck_assert_msg(referee_first(referee) == NULL, "%s", first_text());
    }
}

static int64_t drop_all(void *context, int from, int to)
{
    (void)context, (void)from, (void)to;
    return -1;
}

static int64_t deliver_all(void *context, int from, int to)
{
    (void)context, (void)from, (void)to;
    return NS_PER_S / 100;
}

static const struct {
    world_latency_fn *channel;
    bool lossy;
    const char *name; // of the first violated invariant; NULL: none
} channels[] = {
    {deliver_all, false, NULL},
    {deliver_all, true, NULL},
    {drop_all, false, "I1"},
    {drop_all, true, "I8"},
};

TEST(channel_that_drops_every_message_breaks_i1_or_i8, .loops = sizeof channels / sizeof *channels)
{
    config.choose_latency = channels[_i].channel;
    rules.lossy = channels[_i].lossy;
    run_real_nodes(2, 300);
    const struct violation *first = referee_first(referee);
    ck_assert_pstr_eq(first != NULL ? invariant_name(first->invariant) : NULL, channels[_i].name);
}
