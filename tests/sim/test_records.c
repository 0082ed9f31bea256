// SPDX-License-Identifier: MIT
// Membership on brokers whose presence records are wrong (rule H4): one that restarts, one
// that retains nothing for wildcards, and a bridged site that dies. SEEDS sets the number of random
// worlds (300), and FIRST the first seed. TRACE prints the faults and all effects.

#include "harness/test.h"
#include "lib/recorder/trace_text.h"
#include "sim/world/world.h"
#include "world_broker.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { NODES_MAX = 40, FAULTS = 6, RING = 5 };
#define GAP_NS (1500 * NS_PER_MS)
#define PERIOD_NS (13750 * NS_PER_MS)

static struct world *world;
static struct {
    uint64_t seed;
    struct prng prng;
    int count;
    int64_t keepalive_ns, discovery_ns;
    bool is_traced, is_minimal;
    bool is_member[NODES_MAX][NODES_MAX]; // by the events of each node
    int64_t sound_ns[NODES_MAX];          // since when a node is alive and connected, or NEVER
    bool allows_leaves, forbids_moves;
    int questions;
} trial;

static int draw(int below)
{
    return (int)prng_below(&trial.prng, (uint64_t)below);
}

static double now_s(void)
{
    return (double)world_now_ns(world) / 1e9;
}

static void run_for(int64_t span_ns)
{
    world_run(world, world_now_ns(world) + span_ns);
}

static void run_up_to(int64_t span_ns)
{
    run_for(prng_between(&trial.prng, 0, span_ns));
}

// --- The referee ---------------------------------------------------------------------------------

static void judge_event(int node, const struct event *event)
{
    if (event->type == EVENT_UNSTEADY && trial.forbids_moves) {
        ck_abort_msg("seed %" PRIu64 ": the role moves at %.3f s", trial.seed, now_s());
    }
    if (event->type != EVENT_JOIN && event->type != EVENT_LEAVE) {
        return;
    }
    int member = world_find(world, event->who);
    trial.is_member[node][member] = event->type == EVENT_JOIN;
    if (event->type == EVENT_LEAVE && !trial.allows_leaves &&
        trial.sound_ns[member] < world_now_ns(world) - GAP_NS) {
        ck_abort_msg("seed %" PRIu64 ": n%d expires the living n%d at %.3f s", trial.seed, node,
                     member, now_s());
    }
}

static void trace(const struct world_event *event)
{
    char text[TRACE_TEXT_MAX];
    snprintf(text, sizeof text, "world event %d", event->type);
    if (event->type == WORLD_EFFECT) {
        trace_text_effect(text, event->effect);
    }
    printf("%8.3f n%d %s\n", now_s(), event->node, text);
    fflush(stdout);
}

static void watch(void *context, const struct world_event *event)
{
    const struct effect *effect = event->effect;
    (void)context;
    if (trial.is_traced) {
        trace(event);
    }
    if (event->type == WORLD_STARTED || event->type == WORLD_LINK_UP) {
        trial.sound_ns[event->node] = world_now_ns(world);
    } else if (event->type == WORLD_KILLED || event->type == WORLD_LINK_DOWN) {
        trial.sound_ns[event->node] = NEVER;
    } else if (event->type != WORLD_EFFECT) {
        return;
    } else if (effect->type == EFFECT_EVENT) {
        judge_event(event->node, &effect->event);
    } else if (effect->type == EFFECT_QUESTION) {
        trial.questions += (int)effect->question.count;
    }
}

// Finds a node whose events are wrong about a living member, or about a dead one.
static bool find_error(bool is_alive, int *node, int *member)
{
    for (*node = 0; *node < trial.count; ++*node) {
        for (*member = 0; *member < trial.count && world_is_running(world, *node); ++*member) {
            if (*member != *node && world_is_running(world, *member) == is_alive &&
                trial.is_member[*node][*member] != is_alive) {
                return true;
            }
        }
    }
    return false;
}

static void expect_by(int64_t end_ns, bool is_alive)
{
    int node, member;
    while (find_error(is_alive, &node, &member)) {
        if (world_now_ns(world) >= end_ns) {
            ck_abort_msg("seed %" PRIu64 ": n%d %s n%d at %.3f s", trial.seed, node,
                         is_alive ? "lacks the living" : "keeps the dead", member, now_s());
        }
        run_for(GAP_NS / 2);
    }
}

static void expect_true_members(int64_t joins_ns, int64_t leaves_ns)
{
    int64_t start_ns = world_now_ns(world);
    expect_by(start_ns + joins_ns, true);
    expect_by(start_ns + leaves_ns, false);
}

// The next two are the bounds that doc/failover/failures.md states.
static int64_t asking_ns(void)
{
    return 3 * trial.keepalive_ns / 2 + 7 * GAP_NS;
}

static int64_t silence_ns(void)
{
    return (trial.count + 2) * PERIOD_NS * (trial.count <= RING ? 1 : RING + 1);
}

// --- Faults --------------------------------------------------------------------------------------

static void start(int node)
{
    memset(trial.is_member[node], 0, sizeof trial.is_member[node]);
    world_start(world, node);
}

static void stop_broker(bool sends_wills, bool keeps_records)
{
    trial.allows_leaves = true; // the engine believes a will
    world_restart_broker(world, sends_wills, keeps_records);
    trial.allows_leaves = false;
}

static void reconnect_all(int64_t within_ns)
{
    int first = draw(trial.count);
    for (int i = 0; i < trial.count; i++) {
        int node = (first + i) % trial.count;
        run_up_to(within_ns / trial.count);
        if (world_is_running(world, node)) {
            world_link(world, node, true);
        }
    }
}

static void restart_broker(int victim)
{
    bool sends_wills = draw(2) == 0;
    stop_broker(sends_wills, draw(2) == 0);
    if (draw(2) == 0) {
        world_kill(world, victim);
    }
    run_up_to(draw(4) == 0 ? 100 * PERIOD_NS : PERIOD_NS);
    reconnect_all(draw(2) == 0 ? GAP_NS : trial.keepalive_ns);
}

static void kill_site(int first)
{
    for (int node = first; node < trial.count; node++) {
        if (world_is_running(world, node)) {
            world_kill_behind_bridge(world, node);
        }
    }
}

// Kills, starts or restarts a node.
static void toggle(int node)
{
    if (world_is_running(world, node)) {
        world_kill(world, node);
        run_up_to(GAP_NS);
    }
    if (draw(4) > 0) {
        start(node);
    }
}

// Disconnects a node, which may miss another's death or start meanwhile.
static void interrupt(int node, int other)
{
    world_link(world, node, false);
    if (other != node) {
        toggle(other);
    }
    run_up_to(2 * PERIOD_NS);
    world_link(world, node, true);
}

// Stalls a node for less than the broker tolerates. A steady leader would expire with its lease.
static void stall(int node)
{
    if (trial.is_minimal) {
        world_freeze(world, node);
        run_up_to(trial.keepalive_ns);
        trial.allows_leaves = true; // it reads old wills
        world_thaw(world, node);
        trial.allows_leaves = false;
    }
}

static void inject(void)
{
    int node = draw(trial.count), fault = draw(6);
    if (!world_is_running(world, node) || fault == 0) {
        toggle(node);
    } else if (fault == 1) {
        kill_site(node);
    } else if (fault == 2) {
        interrupt(node, draw(trial.count));
    } else if (fault == 3) {
        stall(node);
    } else {
        restart_broker(node);
    }
}

static void reconnect_standby(int node)
{
    if (world_is_running(world, node) && world_steady_until_ns(world, node) == 0) {
        trial.forbids_moves = true;
        interrupt(node, node);
        run_for(2 * PERIOD_NS);
        trial.forbids_moves = false;
    }
}

// --- Worlds --------------------------------------------------------------------------------------

// The seed's lowest bits select the broker, the profile, and a mix with library programs.
enum { UNRETAINED = 1, MINIMAL = 2, VARIANTS = 4, MIXED = 4 };

static struct world_config configure(uint64_t seed)
{
    memset(&trial, 0, sizeof trial);
    trial.seed = seed;
    trial.prng.state = ~seed;
    trial.is_traced = getenv("TRACE") != NULL;
    trial.is_minimal = (seed & MINIMAL) != 0;
    trial.keepalive_ns = (trial.is_minimal ? 120 : 5) * NS_PER_S;
    int64_t latency_ns = GAP_NS / 64 * (1 + draw(16)); // constant, since a broker keeps the order
    const struct latency latency = {latency_ns, latency_ns, false};
    return (struct world_config){.seed = seed,
                                 .params = params_default,
                                 .latency = latency,
                                 .keepalive_ns = trial.keepalive_ns,
                                 .steady_lease_ns = (draw(4) == 0 ? 2 : 15) * GAP_NS,
                                 .hints = {.given = true,
                                           .latency = latency,
                                           .silence_ns = 3 * trial.keepalive_ns / 2,
                                           .restarts_timeout = true},
                                 .records =
                                     seed & UNRETAINED ? RECORDS_UNRETAINED : RECORDS_RETAINED,
                                 .has_roster = true,
                                 .watch = watch};
}

static void open_world(struct world_config config, int count)
{
    world = world_new(&config);
    trial.count = count;
    for (int i = 0; i < count; i++) {
        char name[16];
        snprintf(name, sizeof name, "n%d", i);
        world_add(world, name, 0);
        bool is_mixed = (trial.seed & MIXED) != 0 && !trial.is_minimal;
        bool is_minimal = trial.is_minimal || (is_mixed && draw(2) == 0);
        bool never = is_minimal || (is_mixed && draw(2) == 0);
        world_set_minimal(world, i, is_minimal);
        world_set_preference(world, i, (struct preference){.never = never});
    }
    for (int i = 0; i < count; i++) {
        start(i);
        run_up_to(GAP_NS);
    }
    trial.discovery_ns = engine_discovery_ns(world_engine(world, 0), (uint32_t)count);
    expect_true_members(trial.discovery_ns, 0);
    run_for(3 * PERIOD_NS);
}

static void close_world(void)
{
    if (world != NULL) {
        world_free(world);
    }
    world = NULL;
}

static uint64_t setting(const char *name, uint64_t otherwise)
{
    const char *text = getenv(name);
    uint64_t number = text != NULL ? strtoull(text, NULL, 10) : otherwise;
    ck_assert_msg(number > 0, "%s must be a positive number", name);
    return number;
}

FIXTURE(.tear_down = close_world, .timeout_s = TEST_NO_TIMEOUT);
CASE("H4: random worlds");

TEST(members_are_true_after_random_faults)
{
    uint64_t first = setting("FIRST", 1), seeds = setting("SEEDS", 300);
    for (uint64_t seed = first; seed < first + seeds; seed++) {
        open_world(configure(seed), 2 + (int)(seed % 7));
        reconnect_standby(draw(trial.count));
        for (int i = 0; i < FAULTS; i++) {
            run_up_to(draw(2) == 0 ? 3 * GAP_NS : 4 * PERIOD_NS);
            inject();
        }
        run_for(trial.discovery_ns);
        expect_true_members(0, silence_ns() + asking_ns());
        run_for(2 * PERIOD_NS);
        reconnect_standby(draw(trial.count));
        expect_true_members(trial.discovery_ns, 0);
        close_world();
    }
}

// --- Directed cases, each in all variants --------------------------------------------------------

CASE("H4: directed cases");

static const int sizes[] = {2, 5, 6, 9, NODES_MAX};
enum { SIZES = sizeof sizes / sizeof *sizes, ALL = SIZES * VARIANTS };

static void open_variant(int index)
{
    open_world(configure((uint64_t)index % VARIANTS), sizes[index / VARIANTS]);
}

TEST(idle_group_asks_nothing, .loops = ALL)
{
    open_variant(_i);
    trial.questions = 0;
    run_for(3 * silence_ns());
    ck_assert_int_eq(trial.questions, 0);
}

CASE("L6: a standby reconnects");

TEST(reconnection_moves_no_role, .loops = ALL)
{
    open_variant(_i);
    trial.allows_leaves = true; // so that only a move fails this test
    reconnect_standby(0);
    reconnect_standby(1);
}

CASE("H4: directed cases");

TEST(restart_and_reconnection_bring_no_roll_call, .loops = 2)
{
    open_world(configure(_i == 0 ? 0 : MINIMAL), 20);
    trial.questions = 0;
    for (int node = 0; node < 5; node++) {
        interrupt(node, node);
        run_for(3 * PERIOD_NS);
        world_kill(world, node);
        start(node);
        run_for(3 * PERIOD_NS);
    }
    ck_assert_int_lt(trial.questions, trial.count / 2); // a newcomer may miss its first turn
}

TEST(dead_site_leaves_within_the_bound, .loops = ALL)
{
    open_variant(_i);
    kill_site(trial.count / 2);
    expect_true_members(0, silence_ns() + asking_ns());
    interrupt(0, 0); // the old records arrive again
    expect_true_members(trial.discovery_ns, 0);
}

TEST(one_missed_turn_reveals_a_dead_site, .loops = VARIANTS)
{
    open_world(configure((uint64_t)_i), NODES_MAX);
    kill_site(NODES_MAX / 2);
    expect_true_members(0, 2 * RING * PERIOD_NS + 3 * asking_ns());
}

TEST(death_during_a_broker_restart_is_found_by_asking, .loops = ALL)
{
    open_variant(_i);
    stop_broker(false, true);
    world_kill(world, 1);
    reconnect_all(GAP_NS);
    expect_true_members(0, 3 * GAP_NS + asking_ns());
}

TEST(disabled_member_stays_until_it_dies, .loops = ALL - VARIANTS)
{
    open_variant(_i);
    world_enable(world, 1, false);
    stop_broker(false, false);
    reconnect_all(GAP_NS);
    int64_t passive_ns = (RING + 1) * (trial.count + 2) * PERIOD_NS + 30 * trial.keepalive_ns;
    run_for(2 * passive_ns);
    world_kill_behind_bridge(world, 1);
    expect_true_members(0, passive_ns + asking_ns());
}

TEST(members_return_when_a_bridge_heals, .loops = ALL)
{
    open_variant(_i);
    trial.allows_leaves = true;
    for (int node = 0; node < trial.count / 2; node++) {
        world_set_partition(world, node, 1);
    }
    run_for(silence_ns() + asking_ns());
    ck_assert(!trial.is_member[0][trial.count - 1]);
    for (int node = 0; node < trial.count / 2; node++) {
        world_set_partition(world, node, 0);
    }
    expect_true_members(2 * trial.discovery_ns, 0);
}

TEST(denied_questions_expire_only_the_dead, .loops = 2)
{
    struct world_config config = configure(_i == 0 ? 0 : MINIMAL);
    config.denies_questions = true;
    open_world(config, 9);
    stop_broker(false, true);
    world_kill(world, 1);
    reconnect_all(GAP_NS);
    expect_true_members(0, 2 * silence_ns() + asking_ns());
}
