// SPDX-License-Identifier: MIT
// The referee can fail: for each invariant news in which it alone is broken, and their twin that is
// the same but for that. The nodes are real, so that the referee can ask who is there; what they
// report is made up, and no time passes in their world.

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

// --- News --------------------------------------------------------------------------------------

static int64_t ns(double seconds)
{
    return llround(seconds * 1e9);
}

static void pass(double seconds)
{
    now_ns += ns(seconds);
    referee_check_deadlines(referee, now_ns);
}

static void tell(enum world_event_type type, int node, const struct effect *effect)
{
    const struct world_event news = {type, now_ns, node, effect, -1};
    referee_observe(referee, &news);
}

static void report(int node, const struct event *event)
{
    const struct effect effect = {.type = EFFECT_EVENT, .event = *event};
    tell(WORLD_EFFECT, node, &effect);
}

static void report_plain(int node, enum event_type type)
{
    report(node, &(struct event){.type = type});
}

static void lead(int node, enum event_type type)
{
    report(node, &(struct event){.type = type, .until_ns = now_ns + ns(8.415)});
}

static void tag(int node)
{
    lead(node, EVENT_TAG);
}

static void renew(int node)
{
    lead(node, EVENT_RENEW);
}

static void untag(int node)
{
    report_plain(node, EVENT_UNTAG);
}

static void beacon(int node)
{
    const struct effect effect = {.type = EFFECT_SEND, .send.type = MESSAGE_PING};
    tell(WORLD_EFFECT, node, &effect);
}

// The ring is names with blanks between them.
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
    tell(WORLD_STARTED, node, NULL);
}

static void end(int node)
{
    world_kill(w, node);
    tell(WORLD_KILLED, node, NULL);
}

static void deafen(int node)
{
    world_set_send_only(w, node, true);
    tell(WORLD_SEND_ONLY, node, NULL);
}

static void move(int node, int island)
{
    world_set_partition(w, node, island);
    tell(WORLD_MOVED, node, NULL);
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

// After the beacon.
static void hold(int node)
{
    pass(1.5);
    tag(node);
    pass(8.415);
    untag(node);
    pass(0.1);
}

// The next turn of a healthy group, to the end of its tag.
static void take_turn(int node)
{
    beacon(node);
    hold(node);
}

// Lets nodes 0 to `count` - 1 take turns, one after the other: `turns` in all.
static void take_turns(int count, int turns)
{
    for (int i = 0; i < turns; i++) {
        take_turn(i % count);
    }
}

// --- I1, I2, I3 --------------------------------------------------------------------------------

static void i1_while_another_is_tagged(bool broken)
{
    begin(2);
    take_turns(2, 2);
    tag(0);
    pass(1);
    if (!broken) {
        untag(0);
    }
    tag(1);
    pass(1);
}

static void i1_on_one_island(bool broken)
{
    begin(2);
    if (!broken) {
        move(1, 1);
    }
    pass(15);
    tag(0);
    tag(1);
    pass(0.1); // what lasts no time counts for nothing
}

// The tag of a node that is killed ends with it.
static void i1_a_holder_that_is_killed(bool broken)
{
    begin(2);
    take_turns(2, 2);
    tag(0);
    if (!broken) {
        end(0);
    }
    tag(1);
    pass(0.1);
}

static void freeze(int node, bool frozen)
{
    (frozen ? world_freeze : world_thaw)(w, node);
    tell(frozen ? WORLD_FROZEN : WORLD_THAWED, node, NULL);
}

// A holder sleeps, is given up and followed, and wakes before its tag has ended: it has read by
// then whose turn it is.
static void i1_of_a_holder_that_has_woken(bool broken)
{
    begin(2);
    take_turns(2, 2);
    beacon(0);
    pass(1.5);
    tag(0);
    pass(0.5);
    freeze(0, true);
    pass(2);
    beacon(1);
    pass(1.5);
    tag(1);
    pass(3.1); // both are tagged, and the holder of before does not know
    freeze(0, false);
    if (!broken) {
        untag(0);
    }
    pass(1.3);
}

static void set_up_with(int node, double cycle)
{
    struct params params = rules.params;
    params.cycle_ns = ns(cycle);
    report(node, &(struct event){.type = EVENT_SETUP, .params = &params});
}

// A node that holds by other parameters is not yet one of the group.
static void i1_of_nodes_that_agree(bool broken)
{
    begin(2);
    take_turns(2, 2);
    set_up_with(0, 10);
    set_up_with(1, broken ? 10 : 9);
    tag(0);
    tag(1);
    pass(1);
}

// A link that comes back does not make a node forget its parameters.
static void i1_of_one_whose_link_was_lost(bool broken)
{
    begin(2);
    set_up_with(0, 10);
    set_up_with(1, 10);
    tell(WORLD_LINK_DOWN, 1, NULL);
    tell(WORLD_LINK_UP, 1, NULL);
    pass(1);
    tag(0);
    if (broken) {
        tag(1);
    }
    pass(1);
}

// The first word of a node is no change. After a change it has the time of islands that meet.
static void i1_long_after_they_have_agreed(bool broken)
{
    begin(2);
    set_up_with(0, 10);
    set_up_with(1, 9);
    pass(1);
    set_up_with(1, 10);
    pass(broken ? 14.5 : 13.5); // a cycle, 2.5 gap, a latency, and some
    tag(0);
    tag(1);
    pass(0.1);
}

// No promise is made about a node that hears nobody.
static void i1_of_nodes_that_hear(bool broken)
{
    begin(2);
    take_turns(2, 2);
    if (!broken) {
        deafen(1);
    }
    tag(0);
    tag(1);
    pass(1);
}

static void i2_a_long_pause(bool broken)
{
    begin(2);
    take_turns(2, 4);
    pass(broken ? 6 : 5.5); // from tag to tag 15.82
    take_turn(0);
}

// Slack grows with the cycle: two of them are 6.15 here.
static void i2_a_long_pause_in_a_long_cycle(bool broken)
{
    rules.params.cycle_ns = ns(3000);
    begin(2);
    for (int i = 0; i < 3; i++) {
        pass(2990);
        tag(0);
        untag(0);
    }
    pass(3000 + 5.55 + 0.1 + 6.15 + (broken ? 0.1 : -0.1));
    tag(1);
}

// When nobody can lead, nobody has to.
static void i2_a_ready_node(bool broken)
{
    begin(2);
    take_turns(2, 2);
    for (int i = 0; i < 2 && !broken; i++) {
        world_set_value(w, i, -1);
        tell(WORLD_VALUE, i, NULL);
    }
    pass(26);
}

// Nodes that hear each other have leaders of their own beside a deaf one.
static void i2_beside_a_deaf_node(bool broken)
{
    begin(3);
    take_turns(2, 2);
    deafen(2);
    pass(60); // of 91.6, for the deaf one may take turns
    tag(broken ? 2 : 1);
    pass(40);
}

static void i3_two_beacons_in_a_slot(bool broken)
{
    begin(2);
    beacon(1); // no steady group yet
    take_turns(2, 4);
    beacon(0);
    pass(0.05);
    if (broken) {
        beacon(1);
    }
}

// Beyond half a gap of latency, 3 slots of 100 are too many.
static void i3_three_of_a_hundred(bool broken)
{
    rules.latency_max_ns = NS_PER_S;
    begin(2);
    take_turns(2, 3); // until two islands would know of each other
    for (int i = 1; i <= 100; i++) {
        beacon(i % 2);
        if (i == 10 || i == 20 || (i == 100 && broken)) {
            beacon((i + 1) % 2);
        }
        hold(i % 2);
    }
}

static void collide(int first, int second)
{
    beacon(first);
    pass(0.05);
    beacon(second);
}

// Somebody kept silent before a slot that begins late, and those behind may collide.
static void i3_in_a_slot_that_begins_in_time(bool broken)
{
    begin(2);
    take_turns(2, 4);
    pass(broken ? 0.2 : 0.3); // beyond 10.015; allowed are 10, a latency and two slacks
    collide(0, 1);
}

// Until 2 * 3 * 2 slots later it may be expected in vain.
static void i3_long_after_a_node_was_killed(bool broken)
{
    rules.params.nodes = 2;
    begin(3);
    take_turns(3, 6);
    end(2);
    take_turns(2, broken ? 12 : 10);
    collide(0, 1);
}

// Nodes that have been cut off are expected in vain, and the others find their order without them.
static void i3_of_nodes_that_hear_each_other(bool broken)
{
    rules.params.nodes = 2;
    begin(3);
    take_turns(3, 6);
    world_cut(w, 2, true);
    tell(WORLD_CUT, 2, NULL);
    take_turns(2, 14);
    collide(0, broken ? 1 : 2);
}

// --- I4: islands -------------------------------------------------------------------------------

// Both islands, at the same time.
static void take_turns_apart(int turns)
{
    for (int i = 0; i < turns; i++) {
        tag(i % 2);
        tag(2 + i % 2);
        pass(8.415);
        untag(i % 2);
        untag(2 + i % 2);
        pass(1.6);
    }
}

// Nodes 0 and 1, and 2 and 3, with a ring each, have been apart for so many turns, and meet.
static void meet(int turns)
{
    static const char *const rings[] = {"n0 n1", "n1 n0", "n2 n3", "n3 n2"};
    begin(4);
    move(2, 1);
    move(3, 1);
    for (int i = 0; i < 4; i++) {
        slot(i, 7, rings[i / 2 * 2]);
    }
    take_turns_apart(turns);
    move(2, 0);
    move(3, 0);
    pass(2);
}

static void see_one_ring(int first, int count)
{
    for (int i = first; i < first + count; i++) {
        slot(i, 8, "n2 n3 n0 n1");
    }
}

// A node that follows the same head may have another ring behind it.
static void i4_one_keeps_its_head(bool broken)
{
    meet(5);
    report_plain(1, EVENT_RECOVER);
    report_plain(3, EVENT_RECOVER);
    see_one_ring(1, 3);
    slot(0, 8, broken ? "n0 n2 n3 n1" : "n2 n0 n1");
    pass(22.5); // it should be one ring after 23.75, a latency, and some
}

static void i4_nobody_reports(bool broken)
{
    meet(5);
    if (!broken) {
        report_plain(2, EVENT_RECOVER);
    }
    see_one_ring(0, 4);
    pass(22.5);
}

// With no more turns than a beacon has names, it looks as if they were missed.
static void i4_after_turns_enough(bool broken)
{
    rules.params.splits = 1; // four, all the same
    meet(broken ? 5 : 4);
    see_one_ring(0, 4);
    pass(22.5);
}

static void i4_after_as_many_turns_as_a_beacon_has_names(bool broken)
{
    rules.params.splits = broken ? 5 : 6;
    meet(6);
    see_one_ring(0, 4);
    pass(22.5);
}

// A node that has reported may lose its place before all agree.
static void i4_a_report_of_one_that_left_the_ring(bool broken)
{
    meet(5);
    if (!broken) {
        report_plain(3, EVENT_RECOVER);
    }
    slot(3, 8, "n2 n0 n1");
    see_one_ring(0, 3);
    pass(22.5);
}

// A side of which nobody is on a ring any longer reports nothing, and leaves the other no rival.
static void i4_nobody_is_left_to_report(bool broken)
{
    meet(5);
    slot(0, 8, "n2 n3");
    slot(1, 8, broken ? "n2 n1" : "n2 n3");
    slot(2, 8, "n2 n3");
    slot(3, 8, "n2 n3");
    pass(22.5);
}

// Nodes that part and meet again at once have missed nothing of each other.
static void i4_of_islands_that_were_apart(bool broken)
{
    meet(5);
    report_plain(1, EVENT_RECOVER);
    see_one_ring(0, 4);
    pass(2);
    move(2, 1);
    move(3, 1);
    if (broken) {
        take_turns_apart(5);
    }
    move(2, 0);
    move(3, 0);
    slot(0, 9, "n2 n3 n0 n1");
    pass(24.5);
}

// They have 24.02 to agree, and then a pause of 15.82.
static void i2_after_a_meeting(bool broken)
{
    meet(5);
    report_plain(1, EVENT_RECOVER);
    report_plain(3, EVENT_RECOVER);
    see_one_ring(0, 4);
    pass(broken ? 38 : 37.5); // and 2 since they met
    tag(0);
}

// --- I5, I6, I7 --------------------------------------------------------------------------------

static void i5_a_tag_twice(bool broken)
{
    begin(2);
    tag(0);
    pass(1);
    lead(0, broken ? EVENT_TAG : EVENT_RENEW);
}

static void i5_a_renewal_of_nothing(bool broken)
{
    begin(2);
    take_turn(0);
    lead(0, broken ? EVENT_RENEW : EVENT_TAG);
}

static void i5_an_untag_twice(bool broken)
{
    begin(2);
    take_turn(0);
    if (broken) {
        untag(0);
    }
}

static void i5_a_tag_and_a_detag_twice(bool broken)
{
    begin(2);
    tag(0);
    report_plain(0, EVENT_DETAG);
    if (broken) {
        report_plain(0, EVENT_DETAG);
    }
}

// A new process begins anew.
static void i5_a_restart(bool broken)
{
    begin(1);
    tag(0);
    if (!broken) {
        end(0);
        start(0);
    }
    tag(0);
}

// With another ring it is a correction.
static void i5_a_slot_twice(bool broken)
{
    begin(2);
    slot(0, 7, "n0 n1");
    slot(0, 7, broken ? "n0 n1" : "n1 n0");
}

static void i5_a_slot_of_the_past(bool broken)
{
    begin(2);
    slot(0, 7, "n0 n1");
    slot(0, broken ? 6 : 8, "n1 n0");
}

static void i6_asleep_past_the_end(bool broken)
{
    begin(2);
    tag(0);
    pass(1);
    world_freeze(w, 0);
    tell(WORLD_FROZEN, 0, NULL);
    pass(20);
    world_thaw(w, 0);
    tell(WORLD_THAWED, 0, NULL);
    if (broken) {
        report_plain(0, EVENT_PING);
    }
    untag(0);
    report_plain(0, EVENT_PING);
}

static void i6_a_lease_that_ran_out(bool broken)
{
    rules.lease_ns = 5 * NS_PER_S;
    begin(2);
    tag(0);
    world_cut(w, 0, true);
    tell(WORLD_CUT, 0, NULL);
    pass(5);
    if (!broken) {
        untag(0);
    }
    pass(1);
}

// A node that has woken may tell its decisions first. Then it reports the end of its tag.
static void i6_a_lease_that_ran_out_asleep(bool broken)
{
    rules.lease_ns = 5 * NS_PER_S;
    begin(2);
    tag(0);
    world_cut(w, 0, true);
    tell(WORLD_CUT, 0, NULL);
    world_freeze(w, 0);
    tell(WORLD_FROZEN, 0, NULL);
    pass(7);
    world_thaw(w, 0);
    tell(WORLD_THAWED, 0, NULL);
    tell(WORLD_EFFECT, 0, &(struct effect){.type = EFFECT_NOTE});
    if (!broken) {
        untag(0);
    }
    pass(1);
}

static void i7_a_name_twice_on_the_ring(bool broken)
{
    begin(2);
    slot(0, 7, broken ? "n0 n1 n0" : "n0 n1 x");
}

static void i7_a_ring_of_nobody(bool broken)
{
    begin(2);
    slot(0, 7, broken ? "" : "n0");
}

static void i7_more_nodes_than_can_be_known(bool broken)
{
    begin(2);
    struct event event = {.type = EVENT_SLOT, .slot = 1, .members = broken ? 257 : 256};
    event.ring = (struct history){1, {name_of("n0")}};
    report(0, &event);
}

// --- I10, I12: the roster ------------------------------------------------------------------------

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

static void i5_an_index_twice(bool broken)
{
    begin_roster();
    settled(0, 1);
    if (!broken) {
        report_plain(0, EVENT_SETTLING);
    }
    settled(0, 1);
}

static void i5_settling_twice(bool broken)
{
    begin_roster();
    report_plain(0, EVENT_SETTLING);
    if (!broken) {
        settled(0, 1);
    }
    report_plain(0, EVENT_SETTLING);
}

static void i5_an_index_beyond_the_last(bool broken)
{
    begin_roster();
    settled(0, broken ? 3 : 2);
}

static void i10_one_index_twice(bool broken)
{
    begin_roster();
    settled(0, 1);
    settled(1, broken ? 1 : 2);
    pass(0.1);
}

static void i10_of_one_that_has_woken(bool broken)
{
    begin_roster();
    settled(0, 1);
    world_freeze(w, 0);
    tell(WORLD_FROZEN, 0, NULL);
    settled(1, 1);
    pass(1);
    world_thaw(w, 0);
    tell(WORLD_THAWED, 0, NULL);
    if (!broken) {
        report_plain(0, EVENT_SETTLING);
    }
    pass(0.1);
}

static void lead_steadily(int node)
{
    static int64_t epoch;
    report(node,
           &(struct event){.type = EVENT_STEADY, .until_ns = now_ns + ns(20), .epoch = ++epoch});
}

// Both have known each other for a turn.
static void begin_steady(void)
{
    begin_roster();
    pass(20);
    tag(0);
    untag(0);
    pass(10);
}

static void i17_two_steady_leaders(bool broken)
{
    begin_steady();
    lead_steadily(0);
    pass(1);
    if (!broken) {
        report_plain(0, EVENT_UNSTEADY);
    }
    lead_steadily(1);
    pass(0.1);
}

// Where some are told what others are not.
static void i17_for_longer_than_it_takes_to_notice(bool broken)
{
    rules.tolerated_overlap_turns = 1;
    begin_steady();
    lead_steadily(0);
    lead_steadily(1);
    tag(0);
    pass(5);
    untag(0);
    pass(broken ? 6 : 4);
    pass(0.1);
    report_plain(0, EVENT_UNSTEADY);
    pass(2);
}

// Ten gaps, and two for four nodes.
static void i18_nobody_leads(bool broken)
{
    rules.is_crowded = rules.lossy = true;
    begin(4);
    pass(broken ? 18.1 : 17.9);
    tag(0);
    pass(1);
}

// The successor begins while the frozen leader's programs may still act.
static void i17_before_the_until_of_a_frozen_one(bool broken)
{
    begin_steady();
    report(0, &(struct event){.type = EVENT_STEADY, .until_ns = now_ns + ns(3), .epoch = -1});
    world_freeze(w, 0);
    tell(WORLD_FROZEN, 0, NULL);
    pass(broken ? 2.9 : 3.1);
    lead_steadily(1);
    pass(0.1);
}

// Turns go on, and nobody claims the steady role.
static void i19_no_steady_leader(bool broken)
{
    rules.waived = ~(1u << INVARIANT_I19);
    begin_steady();
    if (!broken) {
        lead_steadily(0);
    }
    pass(45);
}

static void i20_the_same_epoch_again(bool broken)
{
    begin_steady();
    report(0, &(struct event){.type = EVENT_STEADY, .until_ns = now_ns + ns(3), .epoch = 7});
    pass(1);
    report_plain(0, EVENT_UNSTEADY);
    report(1, &(struct event){
                  .type = EVENT_STEADY, .until_ns = now_ns + ns(3), .epoch = broken ? 7 : 8});
    pass(0.1);
}

// In the twin, two members were apart, and one may have backed the other.
static void i24_deposed_by_one_that_returns(bool broken)
{
    rules.waived = ~(1u << INVARIANT_I24);
    begin(4);
    pass(60);
    lead_steadily(0);
    move(3, 1);
    if (!broken) {
        move(2, 1);
    }
    pass(5);
    lead_steadily(3);
    pass(5);
    move(3, 0);
    pass(1);
    report_plain(0, EVENT_UNSTEADY);
}

// In the twin, no third member can back the successor.
static void i25_leads_beside_its_successor(bool broken)
{
    rules.waived = ~(1u << INVARIANT_I25);
    begin(broken ? 3 : 2);
    pass(60);
    lead_steadily(0);
    world_set_receive_only(w, 0, true);
    tell(WORLD_RECEIVE_ONLY, 0, NULL);
    pass(5);
    lead_steadily(1);
    pass(15);
    lead_steadily(0);
}

// A presence notification has allowed the successor to begin.
static void i17_of_one_that_has_woken(bool broken)
{
    begin_steady();
    lead_steadily(0);
    world_freeze(w, 0);
    tell(WORLD_FROZEN, 0, NULL);
    pass(0.01);
    referee_observe(referee, &(struct world_event){WORLD_NOTIFIED_GONE, now_ns, 1, NULL, 0});
    lead_steadily(1);
    pass(1);
    world_thaw(w, 0);
    tell(WORLD_THAWED, 0, NULL);
    if (!broken) {
        report_plain(0, EVENT_UNSTEADY);
    }
    pass(0.1);
}

static void i10_long_after_two_islands_met(bool broken)
{
    begin_roster();
    move(1, 1);
    settled(0, 1);
    settled(1, 1);
    pass(20);
    tag(0);
    tag(1);
    untag(0);
    untag(1);
    move(1, 0);
    pass(10);
    if (!broken) {
        report_plain(1, EVENT_SETTLING);
    }
    tag(0);
    untag(0);
    pass(5);
    pass(0.1);
}

static void i12_no_index_in_time(bool broken)
{
    rules.waived = 1u << INVARIANT_I19; // nobody claims the steady role in this play
    begin_roster();
    settled(0, 1);
    if (!broken) {
        settled(1, 2);
    }
    for (int i = 0; i < 6; i++) {
        tag(0);
        pass(9);
        untag(0);
        pass(1);
    }
}

// --- I13, I14: whose the first place is, and the drain step --------------------------------------

static void tell_view(int node, int64_t view, const struct name *members)
{
    const struct effect effect = {
        .type = EFFECT_SEND,
        .send = {.type = MESSAGE_VIEW,
                 .node = name_of(world_name(w, node)),
                 .view = view,
                 .members = {.count = 2, .names = members}},
    };
    tell(WORLD_EFFECT, node, &effect);
}

static void i13_who_is_first_makes_way(bool broken)
{
    begin_roster();
    world_set_preference(w, 1, (struct preference){.prefer = 9, .preempt = !broken});
    pass(1);
    tell_view(0, 4, n0_n1);
    pass(1);
    tell_view(1, 5, n1_n0);
}

static void i13_for_one_that_wants_it_less(bool broken)
{
    begin_roster();
    world_set_preference(w, 0, (struct preference){.prefer = broken ? 9 : 8});
    world_set_preference(w, 1, (struct preference){.prefer = 9, .preempt = true});
    pass(1);
    tell_view(0, 4, n0_n1);
    pass(1);
    tell_view(1, 5, n1_n0);
}

static void i13_but_who_is_never_to_be_stays(bool broken)
{
    rules.waived = 1u << INVARIANT_I19; // nobody claims the steady role in this play
    begin_roster();
    world_set_preference(w, 0, (struct preference){.never = broken});
    settled(0, 1);
    settled(1, 2);
    for (int i = 0; i < 6; i++) {
        tag(0);
        pass(9);
        untag(0);
        pass(1);
    }
}

static void begin_drain(void)
{
    rules.drain_ns = ns(8);
    begin_roster();
    settled_in(0, 1, n0_n1);
    settled_in(1, 2, n0_n1);
    pass(1);
    report_plain(0, EVENT_SETTLING);
    report_plain(1, EVENT_SETTLING);
    tell(WORLD_DRAINED, 0, NULL);
}

static void i14_before_another_has_stopped(bool broken)
{
    begin_drain();
    pass(5);
    if (!broken) {
        tell(WORLD_DRAINED, 1, NULL);
    }
    settled_in(0, 2, n1_n0);
}

static void i14_or_has_had_its_time(bool broken)
{
    begin_drain();
    pass(broken ? 7 : 9);
    settled_in(0, 2, n1_n0);
}

static void i14_in_other_places(bool broken)
{
    begin_drain();
    pass(5);
    settled_in(0, broken ? 2 : 1, broken ? n1_n0 : n0_n1);
}

static void i14_after_a_death(bool broken)
{
    rules.drain_ns = ns(8);
    begin_roster();
    settled_in(1, 2, n0_n1);
    pass(6);
    end(1);
    pass(broken ? 7 : 9);
    settled_in(0, 2, n1_n0);
}

// A newcomer may never have heard of a node that dies while it listens.
static void i14_of_one_that_a_newcomer_has_heard(bool broken)
{
    rules.drain_ns = ns(12);
    begin_roster();
    settled_in(1, 2, n0_n1);
    pass(20);
    end(0);
    start(0);
    pass(broken ? 5.5 : 0.1);
    end(1);
    pass(7);
    settled_in(0, 2, n1_n0);
}

// --- I15: the hand-over --------------------------------------------------------------------------

static void told(int node, int about)
{
    referee_observe(referee, &(struct world_event){WORLD_NOTIFIED_GONE, now_ns, node, NULL, about});
}

static void say(int node, const struct message *vers)
{
    const struct effect effect = {.type = EFFECT_SEND, .send = *vers};
    tell(WORLD_EFFECT, node, &effect);
}

// A steady group, in which node 0 has spoken so long ago.
static void begin_turn(double ago)
{
    begin(3);
    take_turns(3, 9);
    beacon(0);
    pass(ago < 1.5 ? ago : 1.5);
    if (ago >= 1.5) {
        tag(0);
        pass(ago - 1.5);
    }
}

// The next tag comes a gap after the last word, and two slacks.
static void i15_a_gap_after_all_were_told(bool broken)
{
    begin_turn(4);
    end(0);
    told(1, 0);
    pass(0.5);
    told(2, 0);
    pass(broken ? 1.7 : 1.65);
    tag(1);
}

// Place 0 waits until all have heard the beacon, and a gap more.
static void i15_not_within_a_gap_of_the_beacon(bool broken)
{
    begin_turn(0.5);
    end(0);
    told(1, 0);
    told(2, 0);
    pass(broken ? 2.8 : 2.75); // 3.1 after the beacon, and two slacks
    tag(1);
}

static void i15_when_all_were_told(bool broken)
{
    begin_turn(4);
    end(0);
    told(1, 0);
    if (broken) {
        told(2, 0);
    }
    pass(4);
    tag(1);
}

// Place 1 may be told so much earlier than place 0 that their beacons cross, and be the better.
static void i15_a_latency_later_when_two_may_cross(bool broken)
{
    begin_turn(2);
    end(0);
    told(1, 0);
    pass(1.4);
    told(2, 0);
    pass(broken ? 1.8 : 1.75);
    tag(1);
}

static void i15_however_late_in_its_turn(bool broken)
{
    begin_turn(8);
    end(0);
    told(1, 0);
    told(2, 0);
    pass(broken ? 1.7 : 1.65);
    tag(1);
}

static void i15_unless_something_else_happens(bool broken)
{
    begin_turn(4);
    end(0);
    told(1, 0);
    told(2, 0);
    if (!broken) {
        start(0);
    }
    pass(4);
    tag(1);
}

static void i15_of_one_that_said_that_its_turn_is_over(bool broken)
{
    begin_turn(4);
    world_enable(w, 0, false);
    tell(WORLD_DISABLED, 0, NULL);
    untag(0);
    say(0, &(struct message){.type = MESSAGE_VERS, .unready = true});
    pass(broken ? 1.8 : 1.75);
    tag(1);
}

// The beacon, which others may hear after the word, says that its sender can lead.
static void i15_unless_its_beacon_may_overtake_the_word(bool broken)
{
    begin_turn(broken ? 0.2 : 0.05);
    world_enable(w, 0, false);
    tell(WORLD_DISABLED, 0, NULL);
    say(0, &(struct message){.type = MESSAGE_VERS, .unready = true});
    pass(3.3);
    tag(1);
}

static void i15_of_one_that_stops(bool broken)
{
    begin_turn(4);
    untag(0);
    say(0, &(struct message){.type = MESSAGE_VERS, .unready = true, .left = true});
    end(0);
    pass(broken ? 1.8 : 1.75);
    tag(1);
}

// An heir that is away is followed a gap later.
static void i15_of_one_that_has_given_its_turn_away(bool broken)
{
    begin_turn(4);
    tell(WORLD_HANDS_OVER, 0, NULL);
    untag(0);
    if (!broken) {
        world_freeze(w, 2);
    }
    say(0, &(struct message){.type = MESSAGE_VERS, .successor = name_of("n2")});
    pass(1.8);
    tag(2);
}

// The latency, and two slacks.
static void i15_of_an_heir_that_does_not_lead_at_once(bool broken)
{
    begin_turn(4);
    tell(WORLD_HANDS_OVER, 0, NULL);
    untag(0);
    say(0, &(struct message){.type = MESSAGE_VERS, .successor = name_of("n2")});
    pass(broken ? 0.3 : 0.25);
    tag(2);
}

static void i15_where_the_line_follows_at_once(bool broken)
{
    rules.takeover = broken ? TAKEOVER_AT_ONCE : TAKEOVER_SLOT;
    i15_of_one_that_stops(true);
}

// --- I16: one set of parameters -----------------------------------------------------------------

// n2 comes to n0 and n1 with another cycle.
static void i16_a_newcomer_takes_over_a_group_s(bool broken)
{
    begin(3);
    end(2);
    set_up_with(0, 10);
    set_up_with(1, 10);
    take_turns(2, 4);
    start(2);
    set_up_with(2, 11);
    set_up_with(broken ? 1 : 2, broken ? 11 : 10);
}

// The same where n2 has been there for long: two groups have met.
static void i16_unless_it_has_been_there(bool broken)
{
    begin(3);
    set_up_with(0, 10);
    set_up_with(1, 10);
    set_up_with(2, 11);
    take_turns(2, 2);
    if (broken) {
        end(2);
        start(2);
        set_up_with(2, 11);
    }
    set_up_with(1, 11);
}

static void i16_all_come_to_have_the_same(bool broken)
{
    begin(2);
    set_up_with(0, 10);
    set_up_with(1, broken ? 9 : 10);
    take_turns(2, 3);
}

// --- I8, I11 -----------------------------------------------------------------------------------

// For a while two may be tagged.
static void i8_two_for_more_than_a_cycle(bool broken)
{
    rules.lossy = true;
    begin(2);
    tag(0);
    tag(1);
    pass(8);
    if (broken) {
        renew(0);
    } else {
        untag(0);
    }
    renew(1);
    pass(2.1);
    pass(0.1);
}

// 2 rounds of 3 * 2 slots in a steady group.
static void i11_left_out(bool broken)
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
static void i11_never_let_in(bool broken)
{
    rules.params.nodes = 2;
    begin(3);
    take_turns(2, 37);
    if (!broken) {
        take_turn(2);
    }
    take_turns(2, 3);
}

// --- All of them -------------------------------------------------------------------------------

static const struct {
    enum invariant invariant;
    void (*play)(bool broken);
} plays[] = {
    {INVARIANT_I1, i1_while_another_is_tagged},
    {INVARIANT_I1, i1_on_one_island},
    {INVARIANT_I1, i1_a_holder_that_is_killed},
    {INVARIANT_I1, i1_of_a_holder_that_has_woken},
    {INVARIANT_I1, i1_of_nodes_that_agree},
    {INVARIANT_I1, i1_of_one_whose_link_was_lost},
    {INVARIANT_I1, i1_long_after_they_have_agreed},
    {INVARIANT_I1, i1_of_nodes_that_hear},
    {INVARIANT_I2, i2_beside_a_deaf_node},
    {INVARIANT_I2, i2_a_long_pause},
    {INVARIANT_I2, i2_a_long_pause_in_a_long_cycle},
    {INVARIANT_I2, i2_a_ready_node},
    {INVARIANT_I2, i2_after_a_meeting},
    {INVARIANT_I3, i3_two_beacons_in_a_slot},
    {INVARIANT_I3, i3_three_of_a_hundred},
    {INVARIANT_I3, i3_in_a_slot_that_begins_in_time},
    {INVARIANT_I3, i3_long_after_a_node_was_killed},
    {INVARIANT_I3, i3_of_nodes_that_hear_each_other},
    {INVARIANT_I4, i4_one_keeps_its_head},
    {INVARIANT_I4, i4_nobody_reports},
    {INVARIANT_I4, i4_after_turns_enough},
    {INVARIANT_I4, i4_after_as_many_turns_as_a_beacon_has_names},
    {INVARIANT_I4, i4_a_report_of_one_that_left_the_ring},
    {INVARIANT_I4, i4_nobody_is_left_to_report},
    {INVARIANT_I4, i4_of_islands_that_were_apart},
    {INVARIANT_I5, i5_a_tag_twice},
    {INVARIANT_I5, i5_a_renewal_of_nothing},
    {INVARIANT_I5, i5_an_untag_twice},
    {INVARIANT_I5, i5_a_tag_and_a_detag_twice},
    {INVARIANT_I5, i5_a_restart},
    {INVARIANT_I5, i5_a_slot_twice},
    {INVARIANT_I5, i5_a_slot_of_the_past},
    {INVARIANT_I6, i6_asleep_past_the_end},
    {INVARIANT_I6, i6_a_lease_that_ran_out},
    {INVARIANT_I6, i6_a_lease_that_ran_out_asleep},
    {INVARIANT_I7, i7_a_name_twice_on_the_ring},
    {INVARIANT_I7, i7_a_ring_of_nobody},
    {INVARIANT_I7, i7_more_nodes_than_can_be_known},
    {INVARIANT_I8, i8_two_for_more_than_a_cycle},
    {INVARIANT_I5, i5_an_index_twice},
    {INVARIANT_I5, i5_settling_twice},
    {INVARIANT_I5, i5_an_index_beyond_the_last},
    {INVARIANT_I10, i10_one_index_twice},
    {INVARIANT_I10, i10_of_one_that_has_woken},
    {INVARIANT_I10, i10_long_after_two_islands_met},
    {INVARIANT_I12, i12_no_index_in_time},
    {INVARIANT_I13, i13_who_is_first_makes_way},
    {INVARIANT_I13, i13_for_one_that_wants_it_less},
    {INVARIANT_I13, i13_but_who_is_never_to_be_stays},
    {INVARIANT_I14, i14_before_another_has_stopped},
    {INVARIANT_I14, i14_or_has_had_its_time},
    {INVARIANT_I14, i14_in_other_places},
    {INVARIANT_I14, i14_after_a_death},
    {INVARIANT_I14, i14_of_one_that_a_newcomer_has_heard},
    {INVARIANT_I15, i15_a_gap_after_all_were_told},
    {INVARIANT_I15, i15_not_within_a_gap_of_the_beacon},
    {INVARIANT_I15, i15_when_all_were_told},
    {INVARIANT_I15, i15_a_latency_later_when_two_may_cross},
    {INVARIANT_I15, i15_however_late_in_its_turn},
    {INVARIANT_I15, i15_unless_something_else_happens},
    {INVARIANT_I15, i15_of_one_that_said_that_its_turn_is_over},
    {INVARIANT_I15, i15_unless_its_beacon_may_overtake_the_word},
    {INVARIANT_I15, i15_of_one_that_stops},
    {INVARIANT_I15, i15_of_one_that_has_given_its_turn_away},
    {INVARIANT_I15, i15_of_an_heir_that_does_not_lead_at_once},
    {INVARIANT_I15, i15_where_the_line_follows_at_once},
    {INVARIANT_I16, i16_a_newcomer_takes_over_a_group_s},
    {INVARIANT_I16, i16_unless_it_has_been_there},
    {INVARIANT_I16, i16_all_come_to_have_the_same},
    {INVARIANT_I17, i17_two_steady_leaders},
    {INVARIANT_I17, i17_of_one_that_has_woken},
    {INVARIANT_I17, i17_for_longer_than_it_takes_to_notice},
    {INVARIANT_I17, i17_before_the_until_of_a_frozen_one},
    {INVARIANT_I19, i19_no_steady_leader},
    {INVARIANT_I20, i20_the_same_epoch_again},
    {INVARIANT_I24, i24_deposed_by_one_that_returns},
    {INVARIANT_I25, i25_leads_beside_its_successor},
    {INVARIANT_I18, i18_nobody_leads},
    {INVARIANT_I11, i11_left_out},
    {INVARIANT_I11, i11_never_let_in},
};

enum { PLAYS = sizeof plays / sizeof *plays };

static const char *first_text(void)
{
    return referee_first(referee) != NULL ? referee_first(referee)->text : "nothing";
}

FIXTURE(.set_up = set_up, .tear_down = tear_down);
CASE("referee");

TEST(what_is_broken_is_named, .loops = PLAYS)
{
    plays[_i].play(true);
    ck_assert_msg(referee_first(referee) != NULL, "the referee sees nothing");
    ck_assert_str_eq(invariant_name(referee_first(referee)->invariant),
                     invariant_name(plays[_i].invariant));
    ck_assert_msg(referee_violations(referee) == 1, "more than once, first: %s", first_text());
}

TEST(the_healthy_twin_is_let_alone, .loops = PLAYS)
{
    plays[_i].play(false);
    ck_assert_msg(referee_violations(referee) == 0, "%s", first_text());
    ck_assert_ptr_null(referee_first(referee));
}

// Only a leader that was never heard is excused, and only beside a lower epoch.
TEST(leader_that_was_never_heard_need_not_yield_to_a_lower_epoch, .loops = 4)
{
    bool was_heard = _i & 1, is_later_epoch_higher = _i & 2;
    rules.waived = ~(1u << INVARIANT_I25);
    begin(3);
    pass(60);
    if (was_heard) {
        report(0, &(struct event){.type = EVENT_STEADY, .until_ns = now_ns + ns(30), .epoch = 5});
    }
    world_set_receive_only(w, 0, true);
    tell(WORLD_RECEIVE_ONLY, 0, NULL);
    report(0, &(struct event){.type = EVENT_STEADY, .until_ns = now_ns + ns(30), .epoch = 5});

    pass(5);
    int64_t epoch = is_later_epoch_higher ? 6 : 4;
    report(1, &(struct event){.type = EVENT_STEADY, .until_ns = now_ns + ns(20), .epoch = epoch});
    pass(15);
    report(0, &(struct event){.type = EVENT_STEADY, .until_ns = now_ns + ns(20), .epoch = 5});

    ck_assert_uint_eq(referee_violations(referee), was_heard || is_later_epoch_higher);
}

TEST(a_promise_that_is_waived_is_not_asked)
{
    rules.waived = 1u << INVARIANT_I1;
    i1_while_another_is_tagged(true);
    ck_assert_uint_eq(referee_violations(referee), 0);
    untag(0);
    untag(0);
    ck_assert_uint_eq(referee_violations(referee), 1); // I5
}

TEST(every_invariant_is_broken_here)
{
    bool is_broken[INVARIANTS] = {false};
    for (int i = 0; i < PLAYS; i++) {
        is_broken[plays[i].invariant] = true;
    }
    for (int i = 0; i < INVARIANTS; i++) {
        ck_assert_msg(is_broken[i], "%s is not", invariant_name((enum invariant)i));
    }
}

TEST(the_first_violation_is_kept_with_its_time)
{
    i1_while_another_is_tagged(true);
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

static void watch(void *context, const struct world_event *news)
{
    (void)context;
    referee_observe(referee, news);
}

static void live(int count, double seconds)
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
    live(5, 1000);
    if (latencies[_i].breaks) {
        ck_assert_uint_gt(referee_violations(referee), 10);
        ck_assert_str_eq(invariant_name(referee_first(referee)->invariant), "I1");
    } else {
        ck_assert_msg(referee_first(referee) == NULL, "%s", first_text());
    }
}

static int64_t hear_nobody(void *context, int from, int to)
{
    (void)context, (void)from, (void)to;
    return -1;
}

static int64_t hear_all(void *context, int from, int to)
{
    (void)context, (void)from, (void)to;
    return NS_PER_S / 100;
}

static const struct {
    world_latency_fn *channel;
    bool lossy;
    const char *name; // of the invariant that breaks first; NULL: none
} channels[] = {
    {hear_all, false, NULL},
    {hear_all, true, NULL},
    {hear_nobody, false, "I1"},
    {hear_nobody, true, "I8"},
};

TEST(nodes_that_do_not_hear_each_other_break_i1_or_i8, .loops = sizeof channels / sizeof *channels)
{
    config.choose_latency = channels[_i].channel;
    rules.lossy = channels[_i].lossy;
    live(2, 300);
    const struct violation *first = referee_first(referee);
    ck_assert_pstr_eq(first != NULL ? invariant_name(first->invariant) : NULL, channels[_i].name);
}
