// SPDX-License-Identifier: MIT
// Tests whole groups in the simulator: stable groups, and groups with deaths, freezes, partitions,
// floods and packet loss. The referee checks the invariants of doc/protocol/beacons.md, and the
// tests count events for their further claims. A prefix such as `i2_` or `h1_` names the invariant
// or the rule.
//
// Each test adjusts `config`, and then creates a world with begin() or start_stable_group(). The
// defaults are a cycle of 10 s, a gap of 1.5 s, a ring (a node's copy of the history) of five
// names, and no latency. The event `tag` begins a turn, and `untag` or `detag` ends it.

#include "harness/test.h"
#include "sim/observe/measure.h"
#include "sim/observe/trace.h"
#include "sim/referee/referee.h"
#include "sim/world/world.h"

#include <stdio.h>

#define COUNT(table) ((int)(sizeof(table) / sizeof *(table)))

enum { NODES_MAX = 32 };

// What has happened since the last reset_counts().
struct counts {
    uint64_t events[NODES_MAX][EVENT_NAME_TAKEN + 1];
    uint64_t beacons, hists, collisions;
    int64_t longest_pause_ns; // from the end of one turn to the start of the next
};

// The observers of a world, their counts, and the state of the turns, which reset_counts() keeps.
struct watcher {
    struct referee *referee;
    struct measure *measure;
    struct trace *trace; // NULL: no trace is recorded
    struct counts counts;
    int64_t until_ns[NODES_MAX]; // when each node's turn ends; 0: it holds none
    int64_t ended_ns;            // when the last turn ended; 0: none has
    int last;                    // the last node to begin or renew a turn; -1: none
};

static struct world *w;
static struct world_config config;
static struct watcher watcher;

// --- Observing a world ---------------------------------------------------------------------------

static void end_turn(int node, int64_t now_ns)
{
    int64_t until_ns = watcher.until_ns[node];
    int64_t end_ns = until_ns < now_ns ? until_ns : now_ns;
    watcher.ended_ns = end_ns > watcher.ended_ns ? end_ns : watcher.ended_ns;
    watcher.until_ns[node] = 0;
}

// Records the pause before a turn that begins now. A frozen holder reports no end, so its turn
// counts as ended when its time is over.
static void record_pause(int64_t now_ns)
{
    for (int i = 0; i < NODES_MAX; i++) {
        if (watcher.until_ns[i] > now_ns) {
            return;
        }
        end_turn(i, now_ns);
    }
    int64_t pause_ns = now_ns - watcher.ended_ns;
    if (watcher.ended_ns > 0 && pause_ns > watcher.counts.longest_pause_ns) {
        watcher.counts.longest_pause_ns = pause_ns;
    }
}

static void record_event(const struct world_event *observed, const struct event *event)
{
    watcher.counts.events[observed->node][event->type]++;
    if (event->type == EVENT_TAG || event->type == EVENT_RENEW) {
        record_pause(observed->now_ns);
        watcher.until_ns[observed->node] = world_time_of(w, observed->node, event->until_ns);
        watcher.last = observed->node;
    } else if (event->type == EVENT_UNTAG || event->type == EVENT_DETAG) {
        end_turn(observed->node, observed->now_ns);
    }
}

static void record_effect(const struct world_event *observed)
{
    const struct effect *effect = observed->effect;
    struct counts *counts = &watcher.counts;
    if (effect->type == EFFECT_EVENT) {
        record_event(observed, &effect->event);
    } else if (effect->type == EFFECT_SEND) {
        counts->beacons += effect->send.type == MESSAGE_PING;
        counts->hists += effect->send.type == MESSAGE_HIST;
    } else if (effect->type == EFFECT_NOTE) {
        enum note note = effect->noted.note;
        counts->collisions += note == NOTE_COLLISION_WON || note == NOTE_COLLISION_LOST;
    }
}

static void watch(void *context, const struct world_event *observed)
{
    (void)context;
    referee_observe(watcher.referee, observed);
    measure_observe(watcher.measure, observed);
    if (watcher.trace != NULL) {
        trace_observe(watcher.trace, observed);
    }
    if (observed->type == WORLD_EFFECT) {
        record_effect(observed);
    } else if (observed->type == WORLD_KILLED) {
        end_turn(observed->node, observed->now_ns);
    }
}

static void reset_counts(void)
{
    measure_free(watcher.measure);
    watcher.measure = measure_new();
    measure_begin(watcher.measure, w, &config.params);
    watcher.counts = (struct counts){0};
}

static uint64_t events_of(int node, enum event_type type)
{
    return watcher.counts.events[node][type];
}

static uint64_t turns_of(int node)
{
    return events_of(node, EVENT_TAG);
}

static uint64_t events_of_all(enum event_type type)
{
    uint64_t events = 0;
    for (int i = 0; i < world_count(w); i++) {
        events += events_of(i, type);
    }
    return events;
}

// Returns the share of the time with `count` turn holders (2: two or more), counted from the first
// turn.
static double tagged_share(int count)
{
    struct run_stats figures;
    measure_end(watcher.measure, world_now_ns(w));
    measure_stats(watcher.measure, &figures);
    measure_begin(watcher.measure, w, &config.params);
    return figures.tagged_share[count];
}

// --- Worlds ------------------------------------------------------------------------------------

#define SECONDS(n) ((int64_t)((n)*1000) * (NS_PER_S / 1000))

static void tear_down(void)
{
    if (w != NULL) {
        referee_free(watcher.referee);
        measure_free(watcher.measure);
        trace_free(watcher.trace);
        world_free(w);
    }
    w = NULL;
    watcher = (struct watcher){.last = -1};
}

static void set_up(void)
{
    w = NULL;
    config = (struct world_config){.params = params_default, .watch = watch};
    tear_down();
}

static void set_latency(double share_of_gap)
{
    config.latency.max_ns = (int64_t)(share_of_gap * (double)config.params.gap_ns);
}

static struct referee *new_referee(void)
{
    const struct referee_config rules = {
        .params = config.params,
        .latency_max_ns = config.latency.max_ns,
        .capacity = ENGINE_NODES_MIN,
        .lossy = config.loss > 0,
    };
    return referee_new(w, &rules);
}

// Replaces the world by an empty one with this seed.
static void begin(uint64_t seed)
{
    tear_down();
    config.seed = seed;
    w = world_new(&config);
    watcher.referee = new_referee();
    reset_counts();
}

static void run_for(int64_t for_ns)
{
    world_run(w, world_now_ns(w) + for_ns);
}

static void add_nodes(int count)
{
    for (int i = 0; i < count; i++) {
        char name[16];
        snprintf(name, sizeof name, "n%02d", i);
        world_start(w, world_add(w, name, 0));
    }
}

static int64_t cycle_ns(void)
{
    return config.params.cycle_ns;
}

static int64_t gaps_ns(double count)
{
    return (int64_t)(count * (double)config.params.gap_ns);
}

// Returns the longest slot of a stable group.
static int64_t slot_max_ns(void)
{
    return cycle_ns() + gaps_ns(2.6) + config.latency.max_ns;
}

// Starts a group, runs it until its order of turns is established, and resets the counts.
static void start_stable_group(uint64_t seed, int count)
{
    begin(seed);
    add_nodes(count);
    run_for((count + 4) * slot_max_ns());
    reset_counts();
}

static void ck_no_violation(const char *when)
{
    referee_check_deadlines(watcher.referee, world_now_ns(w));
    const struct violation *first = referee_first(watcher.referee);
    ck_assert_msg(
        first == NULL, "seed %llu, %s, at %.3f s: %s: %s", (unsigned long long)config.seed, when,
        first != NULL ? (double)first->at_ns / 1e9 : 0,
        first != NULL ? invariant_name(first->invariant) : "", first != NULL ? first->text : "");
}

// Runs in steps of 1 ms until a node begins or renews a turn, and returns that node. Fails the test
// if that takes longer than `for_ns`.
static int next_holder(int64_t for_ns)
{
    int64_t end_ns = world_now_ns(w) + for_ns;
    watcher.last = -1;
    while (watcher.last < 0 && world_now_ns(w) < end_ns) {
        run_for(SECONDS(0.001));
    }
    ck_assert_msg(watcher.last >= 0, "seed %llu: nobody was tagged in %lld ms",
                  (unsigned long long)config.seed, (long long)(for_ns / 1000000));
    return watcher.last;
}

// --- Stable groups -------------------------------------------------------------------------------

static const struct {
    double latency; // in gaps
    int count;
    bool echoes;
    int64_t begin_s; // the clocks' first reading; a host may have been up for long
} groups[] = {
    {0.05, 1, false, 0}, {0.05, 2, false, 1000000}, {0.5, 2, true, 0},   {0.98, 2, false, 0},
    {0.05, 5, true, 0},  {0.5, 5, false, 1000000},  {0.98, 5, false, 0}, {0, 20, false, 0},
    {0.5, 20, false, 0}, {0.98, 20, true, 1000000},
};

static void begin_group(int group)
{
    config.echoes = groups[group].echoes;
    config.begin_ns = groups[group].begin_s * NS_PER_S;
    set_latency(groups[group].latency);
    start_stable_group(1, groups[group].count);
}

// The timeout allows for sanitizers and valgrind.
FIXTURE(.set_up = set_up, .tear_down = tear_down, .timeout_s = 60);
CASE("Steady groups");

// I11 allows 2 * N * `nodes` slots for N nodes. The test checks two such periods in a row.
TEST(i11_every_node_gets_a_turn, .loops = COUNT(groups))
{
    int count = groups[_i].count;
    begin_group(_i);
    for (int round = 0; round < 2; round++) {
        reset_counts();
        run_for(2 * count * config.params.nodes * slot_max_ns());
        for (int i = 0; count > 1 && i < count; i++) {
            ck_assert_msg(turns_of(i) > 0, "node %d had no turn", i);
        }
        ck_assert_uint_gt(events_of_all(EVENT_TAG) + events_of_all(EVENT_RENEW), 0);
        ck_no_violation("steady");
    }
}

TEST(i3_stable_group_sends_one_beacon_per_slot, .loops = COUNT(groups))
{
    begin_group(_i);
    run_for(SECONDS(3000));
    const struct counts *counts = &watcher.counts;
    uint64_t slots = events_of(0, EVENT_SLOT);
    ck_assert_uint_ge(slots, 250);
    ck_assert_uint_le(counts->beacons, slots + 1); // one beacon may still be in transit
    ck_assert_uint_ge(counts->beacons + 1, slots);
    ck_assert_uint_eq(counts->hists, 0);
    ck_assert_uint_eq(counts->collisions, 0);
}

// Between two regular turns, nobody holds the turn for at most one latency plus the slack, which is
// the margin for clock drift and late timers.
TEST(i2_next_turn_begins_within_one_latency_of_the_last, .loops = COUNT(groups))
{
    begin_group(_i);
    run_for(SECONDS(3000));
    int64_t pause_ns = watcher.counts.longest_pause_ns;
    ck_assert_int_le(pause_ns, config.latency.max_ns + params_slack_ns(&config.params));
    ck_assert_int_eq(pause_ns > 0, groups[_i].count > 1); // a lone node renews without a pause
}

TEST(d2_lone_node_holds_the_turn_without_a_pause)
{
    start_stable_group(1, 1);
    run_for(SECONDS(1000));
    ck_assert_double_eq(tagged_share(1), 1);
    ck_assert_uint_eq(events_of(0, EVENT_TAG), 0);
    ck_assert_uint_ge(events_of(0, EVENT_RENEW), 100);
}

// --- Starting ----------------------------------------------------------------------------------

CASE("Starting");

TEST(j1_nodes_that_start_together_agree_on_a_turn_holder)
{
    set_latency(0.5);
    for (uint64_t seed = 1; seed <= 50; seed++) {
        begin(seed);
        add_nodes(8);
        next_holder(SECONDS(3.5 * 1.5 + 1.5 + 3 * 1.5));
        run_for(SECONDS(300));
        ck_no_violation("started together");
    }
}

// The newcomer has the highest value, and the group is in the middle of a slot.
TEST(j1_newcomer_does_not_cut_the_current_turn_short)
{
    set_latency(0.5);
    for (uint64_t seed = 1; seed <= 20; seed++) {
        start_stable_group(seed, 3);
        int newcomer = world_add(w, "zz", 9);
        int holder = next_holder(slot_max_ns());
        run_for((int64_t)seed * SECONDS(0.3)); // at some point of the 8.4 s of its turn
        world_start(w, newcomer);
        run_for(SECONDS(8.3) - (int64_t)seed * SECONDS(0.3));
        ck_assert_int_gt(world_tagged_until_ns(w, holder), world_now_ns(w));
        run_for(2 * 4 * 5 * slot_max_ns());
        ck_assert_uint_gt(turns_of(newcomer), 0);
        ck_assert_uint_eq(events_of_all(EVENT_DETAG), 0);
        ck_no_violation("a newcomer");
    }
}

TEST(node_without_a_value_gets_no_turn_until_it_has_one)
{
    set_latency(0.5);
    begin(1);
    add_nodes(4);
    world_set_value(w, 2, -1);
    run_for(SECONDS(1000));
    ck_assert_uint_eq(turns_of(2), 0);
    ck_assert_uint_gt(events_of(2, EVENT_GOOD_NODE), 0);
    world_set_value(w, 2, 0);
    run_for(2 * 4 * 5 * slot_max_ns());
    ck_assert_uint_gt(turns_of(2), 0);
    ck_no_violation("values change");
}

TEST(j2_disabled_node_gets_no_turn_until_it_is_enabled)
{
    set_latency(0.5);
    start_stable_group(1, 4);
    world_enable(w, 2, false);
    run_for(SECONDS(1000));
    ck_assert_uint_eq(turns_of(2), 0);
    ck_assert_int_le(watcher.counts.longest_pause_ns, cycle_ns() + gaps_ns(3.7));
    world_enable(w, 2, true);
    run_for(2 * 4 * 5 * slot_max_ns());
    ck_assert_uint_gt(turns_of(2), 0);
    ck_no_violation("disabled and enabled");
}

TEST(v1_new_parameters_reach_everybody)
{
    set_latency(0.5);
    start_stable_group(1, 5);
    struct params faster = config.params;
    faster.version = 1;
    faster.cycle_ns = SECONDS(9);
    world_set_params(w, 3, &faster);
    run_for(SECONDS(30));
    for (int i = 0; i < 5; i++) {
        ck_assert_uint_eq(events_of(i, EVENT_SETUP), 1);
    }
    reset_counts();
    run_for(SECONDS(500)); // a slot now lasts 7.5 s plus a latency, not 8.5 s
    ck_assert_uint_ge(events_of_all(EVENT_TAG), 60);
    ck_no_violation("new parameters");
}

// A newcomer adopts the group's parameters, whether its own cycle is shorter or longer. If its
// parameters have a higher version, the group adopts them instead.
static const struct {
    int64_t version;
    double cycle;
    bool newcomer_wins;
} newcomers[] = {{0, 6, false}, {0, 600, false}, {1, 6, true}};

TEST(v1_newcomer_adopts_the_parameters_unless_its_version_is_higher, .loops = COUNT(newcomers))
{
    set_latency(0.25);
    start_stable_group(1, 4);
    struct params other = config.params;
    other.gap_ns = SECONDS(0.75);
    other.cycle_ns = SECONDS(newcomers[_i].cycle);
    other.version = newcomers[_i].version;
    int newcomer = world_add(w, "newcomer", 0);
    world_set_initial_params(w, newcomer, &other);
    world_start(w, newcomer);
    run_for(SECONDS(30));
    bool newcomer_wins = newcomers[_i].newcomer_wins;
    // The newcomer's first `setup` event reports its own parameters.
    ck_assert_uint_eq(events_of(newcomer, EVENT_SETUP), newcomer_wins ? 1 : 2);
    ck_assert_uint_eq(events_of(0, EVENT_SETUP), newcomer_wins ? 1 : 0);
}

TEST(one_way_node_is_seen_by_others_but_sees_no_joins)
{
    set_latency(0.5);
    begin(1);
    world_add(w, "deaf", 0);
    world_set_send_only(w, 0, true);
    add_nodes(2);
    world_start(w, 0);
    run_for(SECONDS(100));
    ck_assert_uint_eq(events_of(0, EVENT_JOIN), 0);
    ck_assert_uint_eq(events_of(1, EVENT_JOIN), 2);
    world_set_send_only(w, 0, false);
    run_for(SECONDS(100));
    ck_assert_uint_eq(events_of(0, EVENT_JOIN), 2);
}

// --- Deaths ------------------------------------------------------------------------------------

CASE("Deaths");

static const int sizes[] = {2, 5, 20};

TEST(i2_the_holder_dies_and_the_next_takes_over, .loops = COUNT(sizes))
{
    set_latency(0.5);
    for (uint64_t seed = 1; seed <= 20; seed++) {
        start_stable_group(seed, sizes[_i]);
        int holder = next_holder(slot_max_ns());
        run_for((int64_t)seed * SECONDS(0.4));
        world_kill(w, holder);
        ck_assert_int_ne(next_holder(cycle_ns() + gaps_ns(2.6)), holder);
        ck_no_violation("the holder died");
    }
}

// The ring consists of the last five turn holders.
TEST(i2_the_whole_ring_dies_and_an_outsider_takes_over)
{
    set_latency(0.5);
    for (uint64_t seed = 1; seed <= 20; seed++) {
        start_stable_group(seed, 20);
        int ring[5];
        for (int i = 0; i < 5; i++) {
            ring[i] = next_holder(slot_max_ns());
        }
        for (int i = 0; i < 5; i++) {
            world_kill(w, ring[i]);
        }
        next_holder(2 * cycle_ns() + gaps_ns(3.7) + config.latency.max_ns);
        ck_no_violation("the ring died");
    }
}

TEST(last_surviving_node_holds_the_turn_without_a_pause)
{
    start_stable_group(1, 5);
    for (int i = 1; i < 5; i++) {
        world_kill(w, i);
    }
    run_for(SECONDS(200));
    reset_counts();
    run_for(SECONDS(200));
    ck_assert_double_eq(tagged_share(1), 1);
}

TEST(j3_link_loss_ends_the_turn_and_turns_resume_after_reconnecting)
{
    set_latency(0.5);
    for (uint64_t seed = 1; seed <= 20; seed++) {
        start_stable_group(seed, 5);
        int holder = next_holder(slot_max_ns());
        world_link(w, holder, false);
        ck_assert_uint_eq(events_of(holder, EVENT_UNTAG), 1);
        next_holder(slot_max_ns());
        world_link(w, holder, true);
        reset_counts();
        run_for(2 * 5 * 5 * slot_max_ns());
        ck_assert_uint_gt(turns_of(holder), 0);
        ck_no_violation("the link is back");
    }
}

// --- H: presence notifications -------------------------------------------------------------------

CASE("H: hints");

static void enable_notifications(double share_of_gap)
{
    config.hints.given = true;
    config.hints.latency.max_ns = (int64_t)(share_of_gap * (double)config.params.gap_ns);
    config.hints.silence_ns = SECONDS(2);
}

// The latency of notifications, and the extra time allowed, both in gaps. If a notification and a
// beacon together take longer than a gap, the second node in line may send before it has received
// the first node's beacon, and may win the collision.
static const struct {
    double latency, extra;
} notification_latencies[] = {{0, 0}, {0.05, 0}, {0.5, 0}, {0.9, 1}};

// The next node sends its beacon when the notification arrives, and holds the turn one gap later.
TEST(h2_holder_that_is_reported_gone_is_replaced_at_once, .loops = COUNT(notification_latencies))
{
    set_latency(0.5);
    enable_notifications(notification_latencies[_i].latency);
    for (uint64_t seed = 1; seed <= 20; seed++) {
        start_stable_group(seed, 5);
        int holder = next_holder(slot_max_ns());
        // After this, all nodes have had the holder's beacon for at least a gap.
        run_for(gaps_ns(0.5) + (int64_t)seed * SECONDS(0.1));
        world_kill(w, holder);
        double until = 1.01 + notification_latencies[_i].latency + notification_latencies[_i].extra;
        ck_assert_int_ne(next_holder(gaps_ns(until)), holder);
        run_for(SECONDS(100));
        ck_no_violation("the holder died");
    }
}

TEST(h2_holder_that_stops_gracefully_is_replaced_at_once)
{
    set_latency(0.5);
    for (uint64_t seed = 1; seed <= 20; seed++) {
        start_stable_group(seed, 5);
        int holder = next_holder(slot_max_ns());
        world_stop(w, holder);
        ck_assert_int_ne(next_holder(gaps_ns(0.51)), holder);
        run_for(gaps_ns(0.5));
        ck_no_violation("the holder stopped");
        for (int i = 0; i < 5; i++) {
            ck_assert_uint_eq(events_of(i, EVENT_LEAVE), i == holder ? 0 : 1);
        }
    }
}

TEST(h1_lost_notifications_only_delay_the_takeover)
{
    set_latency(0.5);
    enable_notifications(0.05);
    config.hints.loss = 1;
    for (uint64_t seed = 1; seed <= 20; seed++) {
        start_stable_group(seed, 5);
        int holder = next_holder(slot_max_ns());
        world_kill(w, holder);
        ck_assert_int_ne(next_holder(cycle_ns() + gaps_ns(2.6)), holder);
        ck_no_violation("the holder died");
        ck_assert_uint_eq(events_of_all(EVENT_LEAVE), 0);
    }
}

TEST(h1_frozen_node_leaves_after_the_silence_timeout_and_rejoins)
{
    enable_notifications(0.05);
    start_stable_group(1, 3);
    world_freeze(w, 1);
    run_for(SECONDS(2));
    ck_assert_uint_eq(events_of(0, EVENT_LEAVE), 0);
    run_for(gaps_ns(0.05));
    ck_assert_uint_eq(events_of(0, EVENT_LEAVE), 1);
    ck_assert_uint_eq(events_of(2, EVENT_LEAVE), 1);
    world_thaw(w, 1);
    run_for(gaps_ns(0.05));
    ck_assert_uint_eq(events_of(0, EVENT_JOIN), 1);
    ck_assert_uint_eq(events_of(2, EVENT_JOIN), 1);
    run_for(SECONDS(100));
    ck_no_violation("thawed");
}

TEST(h1_newcomer_is_notified_of_all_present_nodes)
{
    enable_notifications(0.05);
    start_stable_group(1, 3);
    world_start(w, world_add(w, "n03", 0));
    run_for(gaps_ns(0.05));
    ck_assert_uint_eq(events_of(3, EVENT_JOIN), 3);
}

TEST(h1_false_notification_affects_only_its_receiver)
{
    set_latency(0.5);
    for (uint64_t seed = 1; seed <= 20; seed++) {
        start_stable_group(seed, 5);
        int holder = next_holder(slot_max_ns());
        run_for(SECONDS(3));
        world_notify_presence(w, holder, (holder + 1) % 5, false);
        run_for(1);
        ck_assert_uint_eq(events_of_all(EVENT_LEAVE), 1);
        run_for(SECONDS(100));
        ck_no_violation("nobody has died");
        ck_assert_uint_eq(events_of_all(EVENT_JOIN), 1);
    }
}

TEST(h2_holder_hands_its_turn_to_the_named_successor)
{
    set_latency(0.5);
    for (uint64_t seed = 1; seed <= 20; seed++) {
        start_stable_group(seed, 5);
        int holder = next_holder(slot_max_ns()), successor = (holder + 1 + (int)(seed % 4)) % 5;
        world_hand_over_turn(w, holder, successor);
        ck_assert_int_eq(next_holder(gaps_ns(1.51)), successor);
        ck_no_violation("the turn was given away");
    }
}

// --- I6: frozen --------------------------------------------------------------------------------

CASE("I6: frozen");

static const double freezes[] = {0.5, 3, 9, 12, 40, 300};

TEST(i6_holder_that_freezes_past_its_turn_reports_untag_on_waking, .loops = COUNT(freezes))
{
    set_latency(0.5);
    for (uint64_t seed = 1; seed <= 20; seed++) {
        start_stable_group(seed, 5);
        int holder = next_holder(slot_max_ns());
        world_freeze(w, holder);
        run_for(SECONDS(freezes[_i]));
        world_thaw(w, holder);
        ck_assert_uint_eq(events_of(holder, EVENT_UNTAG), freezes[_i] > 8.5 ? 1 : 0);
        run_for(SECONDS(100));
        ck_no_violation("thawed");
        ck_assert_int_le(watcher.counts.longest_pause_ns, cycle_ns() + gaps_ns(3.7));
    }
}

TEST(i6_turns_resume_after_all_nodes_were_frozen)
{
    set_latency(0.5);
    for (uint64_t seed = 1; seed <= 20; seed++) {
        start_stable_group(seed, 5);
        next_holder(slot_max_ns());
        for (int i = 0; i < 5; i++) {
            world_freeze(w, i);
        }
        run_for(SECONDS(60));
        for (int i = 0; i < 5; i++) {
            world_thaw(w, i);
        }
        next_holder(5 * cycle_ns()); // I8 allows time to recover after the fault
        run_for(SECONDS(100));
        ck_no_violation("all thawed");
    }
}

// --- I4: partitions ------------------------------------------------------------------------------

CASE("I4: islands");

// Starts six nodes, and separates nodes 0, 2 and 4 from nodes 1, 3 and 5 for 200 s.
static void split(void)
{
    start_stable_group(config.seed, 6);
    for (int i = 1; i < 6; i += 2) {
        world_set_partition(w, i, 1);
    }
    run_for(SECONDS(200));
}

static void heal(void)
{
    for (int i = 1; i < 6; i += 2) {
        world_set_partition(w, i, 0);
    }
}

static uint64_t events_of_side(int side, enum event_type type)
{
    return events_of(side, type) + events_of(side + 2, type) + events_of(side + 4, type);
}

TEST(i4_each_partition_has_its_own_turns)
{
    set_latency(0.5);
    for (config.seed = 1; config.seed <= 20; config.seed++) {
        split();
        ck_assert_uint_ge(events_of_side(0, EVENT_TAG), 15);
        ck_assert_uint_ge(events_of_side(1, EVENT_TAG), 15);
        ck_assert_uint_eq(events_of_all(EVENT_RECOVER), 0);
        ck_no_violation("split");
    }
}

static const double heal_latencies[] = {0, 0.5}; // latencies, in gaps

TEST(i4_healed_partitions_merge_and_both_report_recover, .loops = COUNT(heal_latencies))
{
    set_latency(heal_latencies[_i]);
    for (config.seed = 1; config.seed <= 20; config.seed++) {
        split();
        heal();
        run_for(2 * cycle_ns() + gaps_ns(2.5));
        ck_assert_uint_ge(events_of_side(0, EVENT_RECOVER), 1);
        ck_assert_uint_ge(events_of_side(1, EVENT_RECOVER), 1);
        reset_counts();
        run_for(SECONDS(500));
        ck_no_violation("healed");
        ck_assert_uint_eq(events_of_all(EVENT_RECOVER), 0);
        ck_assert_int_le(watcher.counts.longest_pause_ns, cycle_ns() + gaps_ns(3.7));
    }
}

// --- I7: floods --------------------------------------------------------------------------------

CASE("I7: floods");

static void inject_init(int number)
{
    char name[16];
    snprintf(name, sizeof name, "x%04d", number);
    world_inject(w, &(struct message){.type = MESSAGE_INIT, .node = name_of(name)});
}

// Injects a `hist` with a history of unknown names, which ranks below that of any real node.
static void inject_ring(int number)
{
    char texts[HISTORY_MAX][16];
    struct message m = {.type = MESSAGE_HIST, .history.count = HISTORY_MAX};
    for (int i = 0; i < HISTORY_MAX; i++) {
        snprintf(texts[i], sizeof texts[i], "y%04d", (number + i) % 10000);
        m.history.names[i] = name_of(texts[i]);
    }
    world_inject(w, &m);
}

static void (*const floods[])(int) = {inject_init, inject_ring};

TEST(i7_flood_of_unknown_names_does_not_stop_the_turns, .loops = COUNT(floods))
{
    set_latency(0.5);
    start_stable_group(1, 5);
    for (int i = 0; i < 5000; i++) {
        floods[_i](i);
        run_for(SECONDS(0.01));
    }
    run_for(SECONDS(200));
    for (int i = 0; i < 5; i++) {
        ck_assert_uint_gt(turns_of(i), 2);
    }
    ck_assert_int_le(watcher.counts.longest_pause_ns, cycle_ns() + gaps_ns(3.7));
    ck_no_violation("flooded");
}

// --- I8: a bad network -------------------------------------------------------------------------

CASE("I8: a bad network");

static const struct {
    double loss, overlap; // the loss rate, and the allowed share of time with two holders
    int count;
} losses[] = {{0.01, 0.0015, 5}, {0.01, 0.0015, 20}, {0.05, 0.01, 5}, {0.05, 0.01, 20}};

TEST(i8_packet_loss_causes_only_rare_and_short_overlaps, .loops = COUNT(losses))
{
    config.loss = losses[_i].loss;
    set_latency(0.5);
    start_stable_group(1, losses[_i].count);
    run_for(SECONDS(20000));
    const struct counts *counts = &watcher.counts;
    ck_assert_double_le(tagged_share(2), losses[_i].overlap);
    ck_no_violation("loss");             // an overlap lasts at most one cycle
    ck_assert_uint_gt(counts->hists, 0); // the loss has caused `hist` messages
}

// --- I1: random faults ---------------------------------------------------------------------------

CASE("I1: trouble");

static uint64_t random_state; // the state of the random generator

static int64_t random_below(int64_t bound)
{
    random_state = hash_mix(random_state + 1);
    return (int64_t)(random_state % (uint64_t)bound);
}

// Starts a dead node. Kills a running node, or changes its value. Freezes have their own tests,
// because a node that freezes during a collision does not learn that it has lost.
static void apply_random_fault(int node, bool *alive)
{
    random_state = hash_mix(random_state + 1);
    if (!*alive) {
        world_start(w, node);
        *alive = true;
    } else if (random_state % 3 == 0) {
        world_kill(w, node);
        *alive = false;
    } else {
        world_set_value(w, node, (int)(random_state % 5) - 1);
    }
}

// Begins a world whose size, ring length, history length and latency follow from the seed. Returns
// the number of nodes.
static int begin_random_world(uint64_t seed)
{
    random_state = seed;
    int count = 2 + (int)random_below(7);
    config.params.nodes = 1 + (int32_t)random_below(6);
    config.params.splits = 1 + (int32_t)random_below(5);
    config.latency.max_ns = random_below(gaps_ns(0.98));
    config.latency.min_ns = config.latency.max_ns * random_below(3) / 2;
    begin(seed);
    add_nodes(count);
    return count;
}

TEST(i1_random_kills_starts_and_values_never_give_two_holders)
{
    for (uint64_t seed = 1; seed <= 1000; seed++) {
        bool alive[8] = {true, true, true, true, true, true, true, true};
        int count = begin_random_world(seed);
        for (int i = 0; i < 30; i++) {
            int64_t node = random_below(count);
            apply_random_fault((int)node, &alive[node]);
            run_for(random_below(SECONDS(20)));
        }
        ck_no_violation("troubled");
    }
}

// --- I9: repeatable runs -------------------------------------------------------------------------

CASE("I9: the same again");

static void trace_of(uint64_t seed, char hex[TRACE_HASH_HEX])
{
    set_latency(0.9);
    begin(seed);
    watcher.trace = trace_new(w, NULL);
    add_nodes(5);
    run_for(SECONDS(200));
    trace_hash(watcher.trace, hex);
}

TEST(i9_same_seed_gives_the_same_trace)
{
    char seven[TRACE_HASH_HEX], again[TRACE_HASH_HEX], eight[TRACE_HASH_HEX];
    trace_of(7, seven);
    trace_of(7, again);
    trace_of(8, eight);
    ck_assert_str_eq(seven, again);
    ck_assert_str_ne(seven, eight);
}
