// SPDX-License-Identifier: MIT
// One member is cut off, frozen or restarted, and returns. The leader of the others keeps its role
// (invariant I24), whoever that member is and however long it was away.

#include "harness/test.h"
#include "sim/world/world.h"

#include <stdio.h>
#include <string.h>

enum { NODES_MAX = 4 };
enum fault { FAULT_CUT, FAULT_FREEZE, FAULT_RESTART_CUT_OFF, FAULTS };

static const struct group {
    int candidates, observers; // an observer has `never`
    int lease_s;
    bool retains;
} groups[] = {
    {3, 0, 3, false}, {4, 0, 3, false}, {2, 1, 3, false},  {2, 2, 3, false},
    {3, 0, 3, true},  {2, 2, 3, true},  {3, 0, 23, false}, {2, 2, 23, false},
};
enum { GROUPS = sizeof groups / sizeof *groups };

static struct world *world;
static int roles_ended[NODES_MAX], heartbeats, marked_heartbeats;

static void watch(void *context, const struct world_event *event)
{
    const struct effect *effect = event->effect;
    (void)context;
    if (event->type != WORLD_EFFECT) {
        return;
    }
    if (effect->type == EFFECT_EVENT && effect->event.type == EVENT_UNSTEADY) {
        roles_ended[event->node]++;
    } else if (effect->type == EFFECT_SEND && effect->send.type == MESSAGE_BEAT) {
        heartbeats++;
        marked_heartbeats += effect->send.lease.confirm || effect->send.lease.backed;
    }
}

static void run_for_ms(int64_t span_ms)
{
    world_run(world, world_now_ns(world) + span_ms * NS_PER_MS);
}

static void open_world(uint64_t seed, int lease_s)
{
    memset(roles_ended, 0, sizeof roles_ended);
    world = world_new(&(struct world_config){.seed = seed,
                                             .params = params_default,
                                             .latency = {.max_ns = 100 * NS_PER_MS},
                                             .steady_lease_ns = lease_s * NS_PER_S,
                                             .has_roster = true,
                                             .watch = watch});
}

static int add_node(bool never)
{
    char name[16];
    snprintf(name, sizeof name, "n%d", world_count(world));
    int node = world_add(world, name, 0);
    world_set_preference(world, node, (struct preference){.never = never});
    return node;
}

static void open_group(const struct group *group, uint64_t seed)
{
    open_world(seed, group->lease_s);
    for (int i = 0; i < group->candidates + group->observers; i++) {
        world_start(world, add_node(i >= group->candidates));
        world_retain(world, i, group->retains);
    }
    run_for_ms(70000);
}

// Returns the steady leader other than `except`, or -1.
static int leader_besides(int except)
{
    for (int i = 0; i < world_count(world); i++) {
        if (i != except && world_steady_until_ns(world, i) > world_now_ns(world)) {
            return i;
        }
    }
    return -1;
}

static void inject(enum fault fault, int node, bool begins)
{
    if (fault == FAULT_FREEZE && begins) {
        world_freeze(world, node);
    } else if (fault == FAULT_FREEZE) {
        world_thaw(world, node);
    } else {
        world_set_partition(world, node, begins);
    }
    if (fault == FAULT_RESTART_CUT_OFF && begins) {
        world_kill(world, node);
        world_start(world, node);
    }
}

static void expect_leader_to_stay(enum fault fault, int node, int64_t away_ms)
{
    inject(fault, node, true);
    run_for_ms(away_ms - 250); // a successor needs one round trip for its backing
    int leader = leader_besides(node);
    int ended = leader >= 0 ? roles_ended[leader] : 0;
    run_for_ms(250);
    inject(fault, node, false);
    run_for_ms(40000);
    if (leader >= 0) {
        ck_assert_msg(roles_ended[leader] == ended, "n%d has deposed n%d after %d ms", node, leader,
                      (int)away_ms);
    }
    ck_assert_int_ge(leader_besides(-1), 0);
    ck_assert_int_eq(leader_besides(leader_besides(-1)), -1);
}

FIXTURE(.timeout_s = TEST_NO_TIMEOUT);
CASE("a healthy leader");

// The faults follow each other in one world, so each candidate returns as leader, as deputy and as
// a former backer.
TEST(leader_stays_when_one_member_returns, .loops = GROUPS * FAULTS)
{
    const struct group *group = &groups[_i / FAULTS];
    open_group(group, (uint64_t)_i + 1);
    for (int64_t away_ms = 2000; away_ms < 60000; away_ms += away_ms / 8) {
        for (int node = 0; node < group->candidates; node++) {
            expect_leader_to_stay((enum fault)(_i % FAULTS), node, away_ms);
            world_retain(world, node, group->retains);
        }
    }
    world_free(world);
}

TEST(leader_stays_after_its_backer_has_left, .loops = 6)
{
    open_group(&groups[1], 1);
    int leader = leader_besides(-1);
    world_stop(world, (leader + 1 + _i % 3) % 4);
    run_for_ms(60000);
    expect_leader_to_stay(FAULT_CUT, (leader + 1 + (_i + 1 + _i / 3) % 3) % 4, 10000);
    ck_assert_int_eq(leader_besides(-1), leader);
    world_free(world);
}

TEST(leader_that_cannot_send_yields_and_its_successor_stays, .loops = GROUPS)
{
    open_group(&groups[_i], (uint64_t)_i + 1);
    int leader = leader_besides(-1);
    world_set_receive_only(world, leader, true);
    run_for_ms(2000 * groups[_i].lease_s + 8000);
    int successor = leader_besides(leader);
    ck_assert_int_ge(successor, 0);
    ck_assert_int_eq(leader_besides(successor), -1);

    world_set_receive_only(world, leader, false);
    run_for_ms(60000);
    ck_assert_int_eq(roles_ended[successor], 0);
    ck_assert_int_eq(leader_besides(successor), -1);
    world_free(world);
}

// Nothing shows which of two members was cut off, or which of two pairs.
TEST(newer_leader_stays_at_equal_support, .loops = 2)
{
    open_group(&(struct group){2 + 2 * _i, 0, 3, false}, 1);
    int leader = leader_besides(-1), count = world_count(world);
    for (int i = 0; i < count / 2; i++) {
        world_set_partition(world, (leader + i) % count, 1);
    }
    run_for_ms(20000);
    int successor = leader_besides(leader);
    for (int i = 0; i < count; i++) {
        world_set_partition(world, i, 0);
    }
    run_for_ms(20000);
    ck_assert_int_ge(successor, 0);
    ck_assert_int_eq(leader_besides(-1), successor);
    ck_assert_int_eq(leader_besides(successor), -1);
    world_free(world);
}

// A firmware node never confirms.
TEST(backing_costs_no_idle_traffic, .loops = 2)
{
    open_world(1, 3);
    for (int i = 0; i < 3; i++) {
        int node = add_node(false);
        world_set_minimal(world, node, true);
        if (_i == 1 && i > 0) {
            world_set_firmware(world, node);
        }
        world_start(world, node);
    }
    run_for_ms(70000);
    heartbeats = marked_heartbeats = 0;
    run_for_ms(135000);
    ck_assert_int_ge(heartbeats, 99);
    ck_assert_int_le(heartbeats, 101);
    ck_assert_int_eq(marked_heartbeats, 0);
    world_free(world);
}
