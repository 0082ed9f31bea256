// SPDX-License-Identifier: MIT
// Several processes have one name. The one that holds the lease keeps it, and the others stop (rule
// J5). Each test runs in many worlds, because the nonces and epochs fall differently in each.

#include "harness/test.h"
#include "sim/world/world.h"

#include <string.h>

enum { NODES_MAX = 4, WORLDS = 24, LEASE_S = 10 };

static struct world *world;
static struct {
    int roles_ended;
    bool is_stopped; // it has reported `name-taken`
} nodes[NODES_MAX];

static void watch(void *context, const struct world_event *event)
{
    (void)context;
    if (event->type != WORLD_EFFECT || event->effect->type != EFFECT_EVENT) {
        return;
    }
    if (event->effect->event.type == EVENT_UNSTEADY) {
        nodes[event->node].roles_ended++;
    } else if (event->effect->event.type == EVENT_NAME_TAKEN) {
        nodes[event->node].is_stopped = true;
    }
}

static void run_for_ms(int64_t span_ms)
{
    world_run(world, world_now_ns(world) + span_ms * NS_PER_MS);
}

// Adds `count` processes of one name, which are not started yet.
static void open_world(int seed, int count)
{
    memset(nodes, 0, sizeof nodes);
    world = world_new(&(struct world_config){.seed = (uint64_t)seed + 1,
                                             .params = params_default,
                                             .latency = {.max_ns = 100 * NS_PER_MS},
                                             .steady_lease_ns = LEASE_S * NS_PER_S,
                                             .has_roster = true,
                                             .watch = watch});
    for (int i = 0; i < count; i++) {
        world_add(world, "clone", 0);
    }
}

static void close_world(void)
{
    world_free(world);
}

static bool leads(int node)
{
    return world_steady_until_ns(world, node) > world_now_ns(world);
}

static void start_leader(int node)
{
    world_start(world, node);
    run_for_ms(30000);
    ck_assert(leads(node));
}

// Lets the nodes 0 and 1 lead in two partitions, and then joins these.
static void let_two_leaders_meet(bool retains)
{
    world_set_partition(world, 1, 1);
    for (int i = 0; i < 2; i++) {
        start_leader(i);
        world_retain(world, i, retains);
    }
    world_set_partition(world, 1, 0);
}

FIXTURE(.tear_down = close_world, .timeout_s = TEST_NO_TIMEOUT);
CASE("J5: the holder of the lease");

// Newcomers that start together each see another's `init`, and so take themselves for the older.
TEST(leader_keeps_its_name_against_namesakes_that_start_together, .loops = WORLDS)
{
    open_world(_i, NODES_MAX);
    start_leader(0);
    for (int round = 0; round < 3; round++) {
        for (int i = 1; i < NODES_MAX; i++) {
            nodes[i].is_stopped = false;
            world_start(world, i);
            run_for_ms(200);
        }
        run_for_ms(40000);
        ck_assert(leads(0));
        ck_assert_int_eq(nodes[0].roles_ended, 0);
        for (int i = 1; i < NODES_MAX; i++) {
            ck_assert(nodes[i].is_stopped);
            world_kill(world, i);
        }
    }
}

// The namesake has a turn of its own, but no lease.
TEST(leader_keeps_its_name_against_a_namesake_that_takes_turns, .loops = WORLDS)
{
    open_world(_i, 2);
    start_leader(0);
    world_set_partition(world, 1, 1);
    world_set_preference(world, 1, (struct preference){.never = true});
    world_start(world, 1);
    run_for_ms(30000);

    world_set_partition(world, 1, 0);
    run_for_ms(3 * LEASE_S * 1000);
    ck_assert(leads(0));
    ck_assert_int_eq(nodes[0].roles_ended, 0);
    ck_assert(nodes[1].is_stopped);
}

// With so long a cycle, only heartbeats pass between the two processes.
TEST(namesake_stops_without_waiting_for_a_beacon, .loops = WORLDS)
{
    struct params params = params_default;
    params.cycle_ns = 600 * NS_PER_S;
    open_world(_i, 2);
    for (int i = 0; i < 2; i++) {
        world_set_initial_params(world, i, &params);
        world_set_minimal(world, i, true);
    }
    start_leader(0);
    world_set_partition(world, 1, 1);
    world_set_preference(world, 1, (struct preference){.never = true});
    world_start(world, 1);
    run_for_ms(30000);

    world_set_partition(world, 1, 0);
    run_for_ms(LEASE_S * 1000);
    ck_assert(leads(0));
    ck_assert(nodes[1].is_stopped);
}

TEST(of_two_leaders_with_one_name_the_one_that_yields_stops, .loops = WORLDS)
{
    open_world(_i, 2);
    let_two_leaders_meet(false);
    run_for_ms(3 * LEASE_S * 1000);

    int winner = leads(0) ? 0 : 1;
    ck_assert(leads(winner));
    ck_assert_int_eq(nodes[winner].roles_ended, 0);
    ck_assert(nodes[1 - winner].is_stopped);
}

TEST(leader_that_yields_keeps_its_name_until_its_work_has_stopped, .loops = WORLDS)
{
    open_world(_i, 2);
    let_two_leaders_meet(true);
    run_for_ms(LEASE_S * 1000 / 2);
    int loser = leads(0) ? 1 : 0;
    ck_assert_int_eq(nodes[loser].roles_ended, 1);
    ck_assert(!nodes[loser].is_stopped);

    world_retain(world, loser, false);
    run_for_ms(LEASE_S * 1000);
    ck_assert(nodes[loser].is_stopped);
    ck_assert(leads(1 - loser));
}

// The last heartbeat of a process may still be under way when the next one has started.
TEST(heartbeat_of_a_dead_process_does_not_stop_its_successor)
{
    open_world(0, 1);
    world_start(world, 0);
    world_inject(world, &(struct message){.type = MESSAGE_BEAT,
                                          .node = name_of("clone"),
                                          .nonce = 1,
                                          .epoch = 1,
                                          .lease = {.seq = 1, .for_ms = LEASE_S * 1000}});
    run_for_ms(30000);
    ck_assert(!nodes[0].is_stopped);
    ck_assert(leads(0));
}
