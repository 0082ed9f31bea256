// SPDX-License-Identifier: MIT
// Links fail for seconds at a time, and members differ in their keepalive (rules H4 and H6). SEEDS
// sets the number of worlds of each kind, and FULL adds groups of 50. TRACE prints all effects.

#include "harness/test.h"
#include "lib/recorder/trace_text.h"
#include "sim/world/world.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

enum { NODES_MAX = 50, BURST_MAX_S = 60, BURSTS = 6, SERF_FAILURE_S = 6, SERF_RECONNECT_S = 30 };

enum transport {
    UDP,
    SERF,
    BRIDGE, // a blackout cuts the bridge, which nobody notices
    BROKER,
    UNRECORDED, // a broker whose records do not count, as in an encrypted group
    TRANSPORTS,
};

static const char *const transport_names[] = {"UDP", "Serf", "bridge", "broker", "no records"};

static const struct profile {
    const char *name;
    int keepalive_s;
    bool is_lan, is_metered, is_minimal;
    bool is_unequal; // each member draws its keepalive
} profiles[] = {
    {"defaults", 5, .is_lan = false},
    {"lan", 5, .is_lan = true},
    {"metered", 30, .is_metered = true},
    {"minimal", 120, .is_minimal = true},
    {"defaults, unequal", 5, .is_unequal = true},
    {"minimal, unequal", 120, .is_minimal = true, .is_unequal = true},
};
enum { PROFILES = sizeof profiles / sizeof *profiles };

static const int sizes[] = {5, 20, NODES_MAX};

static struct world *world;
static struct {
    char title[80];
    enum transport transport;
    const struct profile *profile;
    struct params params;
    int keepalive_s[NODES_MAX];
    bool lists[NODES_MAX][NODES_MAX]; // by the confirmed events of each node
    int leaves, questions;
} group;

static int number_from(const char *variable, int otherwise)
{
    const char *text = getenv(variable);
    return text != NULL ? (int)strtol(text, NULL, 10) : otherwise;
}

static int64_t draw(int64_t least, int64_t most)
{
    return prng_between(world_prng(world), least, most);
}

static void pass_ns(int64_t span_ns)
{
    world_run(world, world_now_ns(world) + span_ns);
}

static void observe(void *is_traced, const struct world_event *seen)
{
    if (seen->type == WORLD_STARTED) {
        memset(group.lists[seen->node], 0, sizeof group.lists[seen->node]);
    }
    if (seen->type != WORLD_EFFECT) {
        return;
    }
    const struct effect *effect = seen->effect;
    if (is_traced != NULL) {
        char text[TRACE_TEXT_MAX];
        trace_text_effect(text, effect);
        printf("%9.3f m%02d %s\n", (double)seen->now_ns / 1e9, seen->node, text);
    }
    if (effect->type == EFFECT_SEND && message_is_lease_type(effect->send.type)) {
        group.questions += !name_is_none(effect->send.lease.asked);
    }
    if (effect->type != EFFECT_EVENT || effect->event.is_tentative) {
        return;
    }
    const enum event_type type = effect->event.type;
    if (type == EVENT_JOIN || type == EVENT_LEAVE || type == EVENT_LEAVE_CONFIRMED) {
        group.lists[seen->node][world_find(world, effect->event.who)] = type == EVENT_JOIN;
        group.leaves += type != EVENT_JOIN;
    }
}

// Fails unless each running node lists exactly the other running nodes.
static void expect_true_lists(const char *when)
{
    for (int node = 0; node < world_count(world); node++) {
        for (int other = 0; other < world_count(world) && world_is_running(world, node); other++) {
            bool is_alive = other != node && world_is_running(world, other);
            if (group.lists[node][other] != is_alive) {
                ck_abort_msg("%s: m%02d %s m%02d at %.3f s, %s", group.title, node,
                             is_alive ? "lacks" : "lists", other, (double)world_now_ns(world) / 1e9,
                             when);
            }
        }
    }
}

// --- Groups --------------------------------------------------------------------------------------

static struct world_config configure(uint64_t seed)
{
    const struct profile *profile = group.profile;
    const bool saves_traffic = profile->is_metered || profile->is_minimal;
    struct world_config config = {.seed = seed,
                                  .params = group.params,
                                  .latency = {NS_PER_MS, 20 * NS_PER_MS, false},
                                  .steady_lease_ns = saves_traffic ? 23 * NS_PER_S : 0,
                                  .is_metered = profile->is_metered,
                                  .misses_crashes = group.transport == SERF,
                                  .has_roster = true,
                                  .watch = observe,
                                  .watch_context = getenv("TRACE")};
    if (group.transport != SERF) {
        config.latency.min_ns = config.latency.max_ns; // a broker or a switch keeps the order
    }
    if (group.transport == UDP) {
        return config;
    }
    config.keepalive_ns = profile->keepalive_s * NS_PER_S;
    config.hints =
        (struct presence_model){.given = true, .latency = config.latency, .restarts_timeout = true};
    if (group.transport == BRIDGE || group.transport == BROKER) {
        config.records = RECORDS_RETAINED;
    }
    return config;
}

static void add_member(void)
{
    static const int keepalives_s[] = {5, 30, 120};
    const struct profile *profile = group.profile;
    char name[16];
    snprintf(name, sizeof name, "m%02d", world_count(world));
    const int node = world_add(world, name, 0);
    world_set_minimal(world, node, profile->is_minimal);
    world_set_preference(world, node, (struct preference){.never = profile->is_minimal});
    group.keepalive_s[node] = profile->is_unequal ? keepalives_s[draw(0, 2)] : profile->keepalive_s;
    const int64_t keepalive_ns = group.keepalive_s[node] * NS_PER_S;
    if (group.transport == SERF) {
        world_set_keepalive(world, node, keepalive_ns, SERF_FAILURE_S * NS_PER_S);
    } else if (group.transport != UDP) {
        world_set_keepalive(world, node, keepalive_ns, keepalive_ns * 3 / 2);
    }
}

static void close_group(void)
{
    if (world != NULL) {
        world_free(world);
    }
    world = NULL;
}

static void open_group(enum transport transport, const struct profile *profile, int size, int seed)
{
    close_group();
    memset(&group, 0, sizeof group);
    snprintf(group.title, sizeof group.title, "%s, %s, %d members, seed %d",
             transport_names[transport], profile->name, size, seed);
    group.transport = transport;
    group.profile = profile;
    group.params = params_default;
    if (profile->is_lan) {
        group.params.cycle_ns = 5 * NS_PER_S;
        group.params.gap_ns = (transport == UDP ? 120 : 300) * NS_PER_MS;
    }
    const struct world_config config = configure((uint64_t)seed);
    world = world_new(&config);
    for (int node = 0; node < size; node++) {
        add_member();
    }
    for (int node = 0; node < size; node++) {
        world_start(world, node);
        pass_ns(150 * NS_PER_MS);
    }
    pass_ns(60 * NS_PER_S);
    expect_true_lists("after the start");
}

// Runs a trial in groups of each size. `kind` counts the profiles, and then the transports.
static void in_groups(int kind, void (*trial)(void))
{
    const int size_count = getenv("FULL") != NULL ? 3 : 2;
    for (int seed = number_from("FIRST", 1); seed <= number_from("SEEDS", 1); seed++) {
        for (int i = number_from("SIZE", 0); i < size_count; i++) {
            open_group((enum transport)(kind / PROFILES), &profiles[kind % PROFILES], sizes[i],
                       seed);
            trial();
        }
    }
}

// --- Blackouts and stalls ------------------------------------------------------------------------

// A bridge that reconnects passes on the retained messages of both sides.
static void exchange_records(int node)
{
    for (int other = 0; other < world_count(world); other++) {
        if (other != node) {
            world_notify_presence(world, node, other, true);
            world_notify_presence(world, other, node, true);
        }
    }
}

static void set_blackout(int node, bool is_dark)
{
    switch (group.transport) {
    case UDP:
        world_cut(world, node, is_dark);
        break;
    case SERF:
        world_set_partition(world, node, is_dark);
        break;
    case BRIDGE:
        world_set_partition(world, node, is_dark);
        if (!is_dark) {
            exchange_records(node);
        }
        break;
    case BROKER:
    case UNRECORDED:
    case TRANSPORTS:
        world_stall(world, node, is_dark); // TCP repeats what is lost
        break;
    }
}

static void black_out(int node, int64_t span_ns)
{
    char when[64];
    snprintf(when, sizeof when, "after m%02d was dark for %.1f s", node, (double)span_ns / 1e9);
    set_blackout(node, true);
    pass_ns(span_ns);
    if (group.transport == SERF && span_ns > SERF_FAILURE_S * NS_PER_S) {
        pass_ns(draw(0, SERF_RECONNECT_S * NS_PER_S));
    }
    set_blackout(node, false);
    pass_ns(2 * group.params.cycle_ns);
    expect_true_lists(when);
}

static void black_out_members(void)
{
    for (int i = 0; i < BURSTS; i++) {
        black_out((int)draw(0, world_count(world) - 1), draw(NS_PER_S, BURST_MAX_S * NS_PER_S));
        pass_ns(draw(10 * NS_PER_S, 140 * NS_PER_S));
    }
}

FIXTURE(.tear_down = close_group, .timeout_s = TEST_NO_TIMEOUT);
CASE("H6: blackouts");

TEST(living_member_is_listed_within_two_cycles_of_a_blackout, .loops = TRANSPORTS * PROFILES)
{
    in_groups(_i, black_out_members);
}

// A roll call aligns the members' messages, so one short blackout hides them all.
TEST(blackout_at_the_end_of_ask_after_hides_no_member_for_long, .first = 1, .loops = 4)
{
    open_group(UDP, &profiles[3], 10, _i);
    world_stop(world, 9);
    world_start(world, 9);
    pass_ns(127500 * NS_PER_MS);
    group.leaves = 0;
    black_out(0, 10 * NS_PER_S);
    ck_assert_int_gt(group.leaves, 0);
}

// One Serf agent takes a host for failed. The member lists still name the member, so nothing but a
// question tells it to send.
TEST(member_whose_serf_agent_returns_is_listed_within_two_cycles, .first = 1, .loops = 4)
{
    open_group(SERF, &profiles[3], 20, _i);
    const int node = (int)draw(1, world_count(world) - 1);
    group.leaves = 0;
    world_notify_presence(world, node, 0, false);
    pass_ns(2 * group.params.cycle_ns);
    ck_assert_int_gt(group.leaves, 0);
    expect_true_lists("after Serf has reported a living member as failed");
}

static void stall_members(void)
{
    group.leaves = 0;
    for (int i = 0; i < 2 * BURSTS; i++) {
        const int node = (int)draw(0, world_count(world) - 1);
        const int64_t longest_ns = MIN(group.keepalive_s[node], BURST_MAX_S) * NS_PER_S;
        const int64_t span_ns = draw(NS_PER_S, longest_ns - 1);
        world_stall(world, node, true);
        pass_ns(span_ns);
        world_stall(world, node, false);
        pass_ns(draw(10 * NS_PER_S, 40 * NS_PER_S));
        ck_assert_msg(group.leaves == 0, "%s: %d leaves by %.3f s, after m%02d stalled for %.1f s",
                      group.title, group.leaves, (double)world_now_ns(world) / 1e9, node,
                      (double)span_ns / 1e9);
    }
}

CASE("H4: stalls");

TEST(stall_within_the_members_keepalive_causes_no_leave, .first = BROKER * PROFILES,
     .loops = (TRANSPORTS - BROKER) * PROFILES)
{
    in_groups(_i, stall_members);
}

// --- Dead members --------------------------------------------------------------------------------

CASE("H6: dead members");

// Returns the time that the manual gives for the longest keepalive of the group.
static int64_t leave_limit_ns(void)
{
    struct link_kind kind = world_link_kind(world, 0);
    for (int node = 0; node < world_count(world) && group.transport != UDP; node++) {
        kind.keepalive_ns = MAX(kind.keepalive_ns, group.keepalive_s[node] * NS_PER_S);
    }
    const int64_t lease_ns = kind.saves_traffic ? 0 : 2 * group.params.gap_ns;
    const struct leave_times times =
        silence_leave_times(&kind, 0, &group.params, lease_ns, (uint32_t)world_count(world));
    if (group.transport == SERF) {
        return (SERF_FAILURE_S + 1) * NS_PER_S;
    }
    return NS_PER_S + (group.transport == BRIDGE ? times.unreported_ns : times.power_loss_ns);
}

// The member loses power during a blackout, which begins soon after another.
static void lose_member(void)
{
    const int node = (int)draw(0, world_count(world) - 1);
    black_out(node, draw(NS_PER_S, BURST_MAX_S * NS_PER_S));
    set_blackout(node, true);
    pass_ns(leave_limit_ns());
    for (int other = 0; other < world_count(world); other++) {
        ck_assert_msg(other == node || !group.lists[other][node], "%s: m%02d lists m%02d at %.3f s",
                      group.title, other, node, (double)world_now_ns(world) / 1e9);
    }
}

TEST(dead_member_leaves_within_the_manuals_time, .loops = TRANSPORTS * PROFILES)
{
    in_groups(_i, lose_member);
}

TEST(member_that_dies_as_it_starts_leaves_within_the_manuals_time, .loops = 8)
{
    open_group(UDP, &profiles[2 + _i % 2], 20, _i);
    world_stop(world, 19);
    pass_ns(60 * NS_PER_S);
    world_start(world, 19);
    pass_ns(NS_PER_MS);
    world_kill(world, 19);
    pass_ns(NS_PER_S);
    ck_assert(group.lists[0][19]);
    pass_ns(leave_limit_ns());
    expect_true_lists("after a death at the start");
}

TEST(search_for_a_dead_member_ends, .first = 1, .loops = 3)
{
    open_group(UDP, &profiles[3], 20, _i);
    world_kill(world, 19);
    pass_ns(leave_limit_ns() + 14 * group.params.cycle_ns);
    expect_true_lists("after a death");
    ck_assert_int_le(group.questions, 2 * SILENCE_QUESTIONS + 6);
    group.questions = 0;
    pass_ns(3600 * NS_PER_S);
    ck_assert_int_eq(group.questions, 0);
}
