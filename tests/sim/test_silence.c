// SPDX-License-Identifier: MIT
// Silent members are asked before they leave, and newcomers learn of all members (rule H6). FULL
// selects the full sizes and durations, and prints the measured times. TRACE prints all effects.

#include "core/checkpoint.h"
#include "harness/test.h"
#include "lib/recorder/trace_text.h"
#include "sim/world/world.h"
#include "world_broker.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { NODES_MAX = 201, ROLL_CALL_S = 15 };

enum setup {
    UDP,
    UDP_MINIMAL,
    BRIDGE, // a broker with records, where a death brings no will
    BRIDGE_MINIMAL,
    SETUPS,
    UNRECORDED = SETUPS, // a broker that has neither records nor wills for a silent member
};

static const char *const setup_names[] = {"UDP", "UDP, minimal", "bridge", "bridge, minimal"};
static const int sizes[] = {5, 20, 50, 200};
enum { SIZES = sizeof sizes / sizeof *sizes };

// The table of doc/how-it-works.md, in seconds.
static const int manual_s[SETUPS][SIZES] = {
    [UDP] = {10, 14, 21, 53},
    [UDP_MINIMAL] = {139, 139, 211, 818},
    [BRIDGE] = {53, 103, 224, 832},
    [BRIDGE_MINIMAL] = {287, 2006, 4481, 16856},
};

static struct world *world;
static struct {
    enum setup setup;
    bool is_traced;
    bool is_member[NODES_MAX][NODES_MAX]; // as the register of each node has it
    int false_leaves, tentative_leaves, tentative_joins;
    int questions, record_questions, member_heartbeats;
    int lossy_node, packets_to_lose;
    int muted_node;
    enum message_type muted_type;
} trial;

static bool is_full(void)
{
    return getenv("FULL") != NULL;
}

static double now_s(void)
{
    return (double)world_now_ns(world) / 1e9;
}

static void run_s(double seconds)
{
    world_run(world, world_now_ns(world) + (int64_t)(seconds * 1e9));
}

// --- The referee ---------------------------------------------------------------------------------

static void judge_event(int node, const struct event *event)
{
    bool is_join = event->type == EVENT_JOIN;
    if (!is_join && event->type != EVENT_LEAVE && event->type != EVENT_LEAVE_CONFIRMED) {
        return;
    }
    int member = world_find(world, event->who);
    if (event->is_tentative) {
        trial.tentative_joins += is_join;
        trial.tentative_leaves += !is_join;
        return;
    }
    ck_assert_msg(trial.is_member[node][member] != is_join, "n%03d repeats an event at %.3f s",
                  node, now_s());
    trial.is_member[node][member] = is_join;
    trial.false_leaves += !is_join && world_is_running(world, member);
}

static void watch(void *context, const struct world_event *event)
{
    const struct effect *effect = event->effect;
    (void)context;
    if (event->type != WORLD_EFFECT) {
        return;
    }
    if (trial.is_traced) {
        char text[TRACE_TEXT_MAX];
        trace_text_effect(text, effect);
        printf("%9.3f n%03d %s\n", now_s(), event->node, text);
    }
    if (effect->type == EFFECT_EVENT) {
        judge_event(event->node, &effect->event);
    } else if (effect->type == EFFECT_QUESTION) {
        trial.record_questions++;
    } else if (effect->type == EFFECT_SEND && message_is_lease_type(effect->send.type)) {
        trial.questions += !name_is_none(effect->send.lease.asked);
        trial.member_heartbeats += effect->send.type == MESSAGE_RELEASE;
    }
}

static int count_knowing(int member)
{
    int count = 0;
    for (int node = 0; node < world_count(world); node++) {
        count += world_is_running(world, node) && trial.is_member[node][member];
    }
    return count;
}

static int count_known(int node)
{
    int count = 0;
    for (int member = 0; member < world_count(world); member++) {
        count += trial.is_member[node][member];
    }
    return count;
}

// Returns the seconds until no node lists any of the members from `first` to `last`.
static double await_leaves(int first, int last, double limit_s)
{
    double begin_s = now_s();
    for (int member = first; member <= last; member++) {
        while (count_knowing(member) > 0) {
            ck_assert_msg(now_s() - begin_s < limit_s, "%d nodes list n%03d after %g s",
                          count_knowing(member), member, limit_s);
            run_s(0.25);
        }
    }
    return now_s() - begin_s;
}

// --- Worlds --------------------------------------------------------------------------------------

static bool is_minimal(void)
{
    return trial.setup == UDP_MINIMAL || trial.setup == BRIDGE_MINIMAL;
}

static bool withholds(void *context, int node, const struct message *message)
{
    (void)context;
    return node == trial.muted_node && message->type == trial.muted_type;
}

static int64_t lose_some(void *context, int from, int to)
{
    (void)context;
    (void)from;
    if (to == trial.lossy_node && trial.packets_to_lose > 0) {
        trial.packets_to_lose--;
        return -1;
    }
    return NS_PER_MS;
}

static struct world_config configure(enum setup setup, uint64_t seed)
{
    memset(&trial, 0, sizeof trial);
    trial.setup = setup;
    trial.is_traced = getenv("TRACE") != NULL;
    trial.muted_node = -1;
    struct world_config config = {.seed = seed,
                                  .params = params_default,
                                  .latency = {NS_PER_MS, 20 * NS_PER_MS, false},
                                  .steady_lease_ns = is_minimal() ? 23 * NS_PER_S : 0,
                                  .has_roster = true,
                                  .watch = watch,
                                  .withholds = withholds};
    if (setup >= BRIDGE) {
        config.latency.min_ns = config.latency.max_ns; // a broker keeps the order
        config.keepalive_ns = (is_minimal() ? 120 : 5) * NS_PER_S;
        config.hints = (struct presence_model){
            .given = true, .latency = config.latency, .silence_ns = NEVER / 2};
        config.records = setup == UNRECORDED ? RECORDS_NONE : RECORDS_RETAINED;
    }
    return config;
}

static int add(void)
{
    char name[16];
    snprintf(name, sizeof name, "n%03d", world_count(world));
    int node = world_add(world, name, 0);
    world_set_minimal(world, node, is_minimal());
    world_set_preference(world, node, (struct preference){.never = is_minimal()});
    return node;
}

static void start(int node)
{
    memset(trial.is_member[node], 0, sizeof trial.is_member[node]);
    world_start(world, node);
}

static void populate(struct world_config config, int count)
{
    world = world_new(&config);
    for (int i = 0; i < count; i++) {
        add();
    }
}

static void start_all(void)
{
    for (int node = 0; node < world_count(world); node++) {
        start(node);
        run_s(0.15);
    }
    run_s(60);
}

static void open_world(struct world_config config, int count)
{
    populate(config, count);
    start_all();
}

// Only the node 0 has `ask-after`.
static void open_with_one_asker(struct world_config config, int count, int64_t ask_after_s)
{
    populate(config, count);
    for (int node = 0; node < count; node++) {
        world_set_ask_after(world, node, node == 0 ? ask_after_s * NS_PER_S : NEVER);
    }
}

static void cut_power(int node)
{
    if (trial.setup >= BRIDGE) {
        world_kill_behind_bridge(world, node);
    } else {
        world_kill(world, node);
    }
}

static int find_leader(void)
{
    for (int node = 0; node < world_count(world); node++) {
        if (world_is_running(world, node) && world_steady_until_ns(world, node) != 0) {
            return node;
        }
    }
    ck_abort_msg("no leader at %.3f s", now_s());
}

static uint32_t no_random(void *context)
{
    (void)context;
    return 0;
}

static void check_checkpoint(int node)
{
    static uint8_t bytes[65536], again[65536];
    void *memory = calloc(1, engine_bytes(ENGINE_NODES_MIN));
    size_t len = checkpoint_write(world_engine(world, node), bytes, sizeof bytes);
    const struct engine *copy = checkpoint_read(memory, NULL, bytes, len, no_random, NULL);
    ck_assert_ptr_nonnull(copy);
    ck_assert_uint_eq(checkpoint_write(copy, again, sizeof again), len);
    ck_assert_mem_eq(again, bytes, len);
    free(memory);
}

static void close_world(void)
{
    if (world != NULL) {
        world_free(world);
    }
    world = NULL;
}

// --- Dead members --------------------------------------------------------------------------------

FIXTURE(.tear_down = close_world, .timeout_s = TEST_NO_TIMEOUT);
CASE("H6: dead members");

TEST(manual_has_the_times_of_check, .loops = SETUPS * SIZES)
{
    populate(configure((enum setup)(_i % SETUPS), 1), 1);
    const struct link_kind kind = world_link_kind(world, 0);
    int64_t lease_ns = is_minimal() ? 0 : 2 * params_default.gap_ns;
    const struct leave_times times =
        silence_leave_times(&kind, 0, &params_default, lease_ns, (uint32_t)sizes[_i / SETUPS]);
    ck_assert_int_eq((times.unreported_ns + NS_PER_S - 1) / NS_PER_S,
                     manual_s[_i % SETUPS][_i / SETUPS]);
}

TEST(dead_member_leaves_within_the_manuals_time, .loops = SETUPS * (is_full() ? SIZES : 2))
{
    const int count = sizes[_i / SETUPS], deaths = is_full() && count < 200 ? 12 : 2;
    const int limit_s = manual_s[_i % SETUPS][_i / SETUPS];
    double sum_s = 0, worst_s = 0;
    open_world(configure((enum setup)(_i % SETUPS), (uint64_t)_i), count);
    for (int i = 0; i < deaths; i++) {
        int victim = count - 1 - i % (count - 2);
        cut_power(victim);
        double took_s = await_leaves(victim, victim, limit_s);
        sum_s += took_s;
        worst_s = took_s > worst_s ? took_s : worst_s;
        start(victim);
        run_s(20 + (double)prng_below(world_prng(world), 40));
    }
    check_checkpoint(0);
    ck_assert_int_eq(trial.false_leaves, 0);
    if (is_full()) {
        printf("%s, %d members: mean %.0f s, worst %.0f s\n", setup_names[trial.setup], count,
               sum_s / deaths, worst_s);
    }
}

TEST(dead_site_leaves_within_the_manuals_time, .loops = 2)
{
    open_world(configure(_i == 0 ? UDP_MINIMAL : BRIDGE, 1), 20);
    for (int node = 12; node < 20; node++) {
        cut_power(node);
    }
    await_leaves(12, 19, manual_s[trial.setup][1]);
    ck_assert_int_eq(trial.false_leaves, 0);
}

// A disabled member misses no turn, so only its silence reveals its death.
TEST(disabled_member_stays_until_it_dies, .loops = 2)
{
    open_world(configure(_i == 0 ? UDP_MINIMAL : BRIDGE, 1), 20);
    world_enable(world, 19, false);
    if (trial.setup == UDP_MINIMAL) {
        world_link(world, 19, false);
        world_link(world, 19, true);
    }
    run_s(4000);
    ck_assert_int_eq(trial.false_leaves, 0);
    cut_power(19);
    await_leaves(19, 19, manual_s[trial.setup][1]);
}

TEST(one_asker_is_enough, .loops = 2)
{
    struct world_config config = configure(_i == 0 ? UDP_MINIMAL : BRIDGE_MINIMAL, 1);
    config.keepalive_ns /= 12;
    open_with_one_asker(config, 12, 20);
    start_all();
    world_enable(world, 11, false);
    run_s(100);
    cut_power(11);
    await_leaves(11, 11, 20 + 30);
    ck_assert_int_eq(trial.false_leaves, 0);
}

TEST(one_node_asks_for_all, .loops = 3)
{
    open_world(configure(UDP_MINIMAL, (uint64_t)_i), 50);
    world_enable(world, 49, false);
    run_s(10);
    cut_power(49);
    trial.questions = 0;
    await_leaves(49, 49, manual_s[UDP_MINIMAL][2]);
    ck_assert_int_ge(trial.questions, SILENCE_QUESTIONS);
    ck_assert_int_le(trial.questions, SILENCE_QUESTIONS + 3);
}

// --- Living members ------------------------------------------------------------------------------

CASE("H6: packet loss");

static void expect_no_leave_under_loss(enum setup setup, int count, int hours)
{
    struct world_config config = configure(setup, 1);
    config.loss = 0.1;
    open_world(config, count);
    run_s(3600.0 * hours);
    if (is_full()) {
        printf("%s, %d members, %d h at 10 %% loss: %d false leaves, %d tentative ones\n",
               setup_names[setup], count, hours, trial.false_leaves, trial.tentative_leaves);
    }
    ck_assert_int_eq(trial.false_leaves, 0);
}

TEST(loss_drops_no_living_member, .loops = 2)
{
    if (_i == 0) {
        expect_no_leave_under_loss(UDP_MINIMAL, 20, is_full() ? 24 : 2);
    } else {
        expect_no_leave_under_loss(UDP_MINIMAL, is_full() ? 200 : 40, 1);
    }
}

TEST(loss_confirms_no_leave_of_a_living_leader)
{
    expect_no_leave_under_loss(UDP, is_full() ? 20 : 8, is_full() ? 3 : 1);
    ck_assert_int_gt(trial.tentative_leaves, 0);
}

CASE("H6: living members");

// The node then takes itself for alone.
TEST(three_lost_beacons_drop_no_member)
{
    struct world_config config = configure(UDP_MINIMAL, 1);
    config.choose_latency = lose_some;
    open_world(config, 8);
    for (trial.lossy_node = 0; trial.lossy_node < 8; trial.lossy_node++) {
        trial.packets_to_lose = 3;
        run_s(70);
    }
    ck_assert_int_gt(trial.questions, 0);
    ck_assert_int_eq(trial.false_leaves, 0);
}

TEST(member_that_misses_its_turns_is_asked)
{
    open_world(configure(UDP_MINIMAL, 1), 8);
    trial.muted_node = add();
    trial.muted_type = MESSAGE_PING;
    world_set_ask_after(world, trial.muted_node, NEVER);
    start(trial.muted_node);
    run_s(2000);
    ck_assert_int_eq(count_knowing(trial.muted_node), 8);
    ck_assert_int_eq(trial.false_leaves, 0);
}

// With no ask-after, a disabled member is silent until it is due to be forgotten.
TEST(member_is_asked_before_it_is_forgotten)
{
    open_with_one_asker(configure(UDP_MINIMAL, 1), 8, 604800);
    start_all();
    world_enable(world, 2, false);
    run_s(3000);
    ck_assert_int_eq(trial.false_leaves, 0);
    cut_power(2);
    await_leaves(2, 2, 1500);
}

TEST(idle_members_send_unasked, .loops = 2)
{
    open_world(configure(_i == 0 ? UDP_MINIMAL : BRIDGE, 1), 20);
    trial.questions = trial.record_questions = trial.member_heartbeats = 0;
    run_s(3600);
    ck_assert_int_eq(trial.questions + trial.record_questions, 0);
    ck_assert_int_le(trial.member_heartbeats, 15 * 3600 / (_i == 0 ? 128 : 78));
}

TEST(firmware_core_is_not_dropped_for_its_silence)
{
    populate(configure(UDP_MINIMAL, 1), 20);
    world_set_firmware(world, 7);
    start_all();
    trial.questions = 0;
    run_s(3 * 3600);
    ck_assert_int_eq(count_knowing(7), 19);
    ck_assert_int_eq(trial.false_leaves, 0);
    ck_assert_int_le(trial.questions, 100);
}

TEST(firmware_core_inherits_no_ability_with_a_name)
{
    open_world(configure(UDP_MINIMAL, 1), 20);
    world_kill(world, 7);
    world_set_firmware(world, 7);
    start(7);
    run_s(3600);
    ck_assert_int_eq(trial.false_leaves, 0);
}

// Like release 0.7.0, the member does not send unasked.
TEST(bridge_that_blocks_questions_costs_no_member)
{
    populate(configure(BRIDGE, 1), 20);
    world_block_questions(world, 19);
    world_set_ask_after(world, 19, NEVER);
    start_all();
    run_s(3600);
    ck_assert_int_gt(trial.questions, 0);
    ck_assert_int_eq(trial.false_leaves, 0);
}

TEST(broker_that_denies_questions_keeps_no_dead_member)
{
    struct world_config config = configure(BRIDGE, 1);
    config.denies_questions = true;
    open_world(config, 20);
    run_s(200);
    cut_power(19);
    await_leaves(19, 19, manual_s[BRIDGE][1] + 15);
    ck_assert_int_eq(trial.false_leaves, 0);
}

// The member 1 stalls for less than the broker tolerates, or the asker is cut off unawares.
TEST(stalled_connection_drops_no_member, .loops = 2)
{
    struct world_config config = configure(UNRECORDED, 1);
    config.keepalive_ns = 60 * NS_PER_S;
    open_with_one_asker(config, 3, 10);
    for (int node = 0; node < 3; node++) {
        world_set_preference(world, node, (struct preference){.never = true});
    }
    start_all();
    if (_i == 0) {
        world_freeze(world, 1);
        run_s(85);
        world_thaw(world, 1);
    } else {
        world_cut(world, 0, true);
    }
    run_s(200);
    ck_assert_int_eq(count_known(0), 2);
    ck_assert_int_eq(trial.false_leaves, 0);
}

TEST(response_counts_although_the_vers_of_its_process_was_lost)
{
    open_world(configure(UDP_MINIMAL, 1), 20);
    world_kill(world, 19);
    trial.muted_node = 19;
    trial.muted_type = MESSAGE_VERS;
    start(19);
    run_s(20);
    cut_power(19);
    await_leaves(19, 19, manual_s[UDP_MINIMAL][1]);
}

// --- The steady leader ---------------------------------------------------------------------------

CASE("H6: the steady leader");

TEST(leader_that_responds_has_only_a_tentative_leave, .loops = 2)
{
    open_world(configure(_i == 0 ? UDP : BRIDGE, 1), 5);
    int leader = find_leader();
    world_freeze(world, leader);
    run_s(5);
    ck_assert_int_eq(trial.tentative_leaves, 4);
    world_thaw(world, leader);
    run_s(60);
    ck_assert_int_eq(trial.tentative_joins, 4);
    ck_assert_int_eq(trial.false_leaves, 0);
}

TEST(dead_leader_leaves_after_the_questions, .loops = 2)
{
    open_world(configure(_i == 0 ? UDP : BRIDGE, 1), 5);
    int leader = find_leader();
    cut_power(leader);
    run_s(5);
    ck_assert_int_ne(find_leader(), leader);
    ck_assert_int_eq(count_knowing(leader), 4);
    check_checkpoint((leader + 1) % 5);
    await_leaves(leader, leader, _i == 0 ? 6 : 9);
}

TEST(restart_confirms_the_leave_of_a_leader)
{
    open_world(configure(UDP, 1), 5);
    int leader = find_leader();
    cut_power(leader);
    run_s(5);
    start(leader);
    run_s(1);
    ck_assert_int_eq(trial.false_leaves, 4); // they are of the old process
    ck_assert_int_eq(trial.tentative_joins, 0);
    ck_assert_int_eq(count_knowing(leader), 4);
}

// --- Newcomers -----------------------------------------------------------------------------------

CASE("H6: newcomers");

static double await_all_known(int newcomer, double limit_s)
{
    double begin_s = now_s();
    while (count_known(newcomer) < world_count(world) - 1) {
        ck_assert_msg(now_s() - begin_s < limit_s, "the newcomer knows %d", count_known(newcomer));
        run_s(0.1);
    }
    return now_s() - begin_s;
}

TEST(newcomer_knows_all_within_seconds, .loops = SETUPS * (is_full() ? SIZES : 2))
{
    open_world(configure((enum setup)(_i % SETUPS), 1), sizes[_i / SETUPS]);
    int newcomer = add();
    trial.questions = 0;
    start(newcomer);
    double took_s = await_all_known(newcomer, ROLL_CALL_S);
    if (is_minimal()) {
        ck_assert_int_eq(trial.questions, 0);
    }
    if (is_full()) {
        printf("%s, %d members: a newcomer knows all after %.1f s\n", setup_names[trial.setup],
               sizes[_i / SETUPS], took_s);
    }
}

// Like release 0.7.0, the node 19 sends no lease message as it joins.
TEST(member_that_has_not_responded_is_asked_once)
{
    open_world(configure(UDP_MINIMAL, 1), 19);
    trial.muted_node = add();
    trial.muted_type = MESSAGE_RELEASE;
    start(19);
    run_s(7); // until just before the roll call ends
    trial.muted_node = -1;
    trial.questions = 0;
    run_s(ROLL_CALL_S - 7);
    ck_assert_int_ge(trial.questions, 1);
    cut_power(19);
    await_leaves(19, 19, manual_s[UDP_MINIMAL][1]);
}

// Like release 0.7.0, the node 3 sends no lease message unasked.
TEST(older_member_that_is_not_ready_is_not_asked)
{
    open_world(configure(UDP_MINIMAL, 1), 20);
    trial.muted_node = 3;
    trial.muted_type = MESSAGE_RELEASE;
    world_enable(world, 3, false);
    trial.questions = 0;
    run_s(600);
    ck_assert_int_eq(trial.questions, 0);
}

// Like release 0.7.0, the disabled node responds without a `vers`. A newcomer that waited for its
// turn would miss its own, which brings questions about its record.
TEST(bare_response_earns_no_turn, .loops = 8)
{
    open_world(configure(BRIDGE, 1), 8);
    world_enable(world, _i, false);
    trial.muted_node = _i;
    trial.muted_type = MESSAGE_VERS;
    run_s(100);
    start(add());
    run_s(200);
    trial.record_questions = 0;
    run_s(1000);
    ck_assert_int_eq(trial.record_questions, 0);
}

TEST(newcomer_expects_no_turn_of_a_disabled_member)
{
    struct member_status other = {0};
    open_world(configure(UDP_MINIMAL, 1), 8);
    world_enable(world, 3, false);
    run_s(200);
    int newcomer = add();
    start(newcomer);
    await_all_known(newcomer, ROLL_CALL_S);
    run_s(1);
    for (uint32_t at = 0; engine_next_member(world_engine(world, newcomer), &at, &other);) {
        ck_assert_int_eq(other.is_unready, world_find(world, other.name) == 3);
    }
}
