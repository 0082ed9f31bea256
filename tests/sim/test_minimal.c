// SPDX-License-Identifier: MIT
// Groups under the minimal profile, alone and beside nodes that need member lists (rule S9).
// Every node is restored from its checkpoint now and then, which exposes a missing field.

#include "core/checkpoint.h"
#include "harness/test.h"
#include "sim/world/world.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { NODES_MAX = 42, TURNS = 30 };
#define TURN_NS (8500 * NS_PER_MS)

static struct world *world;
static struct {
    int sent[MESSAGE_WAIT + 1], all_sent;
    int events[NODES_MAX][EVENT_NAME_TAKEN + 1];
    int missed_lists;
    size_t listed; // members in the last list
} seen;

static void watch(void *context, const struct world_event *event)
{
    const struct effect *effect = event->effect;
    (void)context;
    if (event->type != WORLD_EFFECT) {
        return;
    }
    if (effect->type == EFFECT_SEND) {
        seen.sent[effect->send.type]++;
        seen.all_sent++;
        seen.listed = effect->send.type == MESSAGE_VIEW ? effect->send.members.count : seen.listed;
    } else if (effect->type == EFFECT_EVENT) {
        seen.events[event->node][effect->event.type]++;
    } else if (effect->type == EFFECT_NOTE) {
        seen.missed_lists += effect->noted.note == NOTE_VIEW_MISSED;
    }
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

// Counts from zero.
static void run_turns(int turns)
{
    memset(&seen, 0, sizeof seen);
    world_run(world, world_now_ns(world) + turns * TURN_NS);
    check_checkpoint(0);
}

static int add(bool is_minimal, bool never)
{
    char name[16];
    snprintf(name, sizeof name, "n%02d", world_count(world));
    int node = world_add(world, name, 0);
    world_set_minimal(world, node, is_minimal);
    world_set_preference(world, node, (struct preference){.never = never});
    world_start(world, node);
    return node;
}

static void open_with_latency(int count, bool never, struct latency latency)
{
    world = world_new(&(struct world_config){
        .params = params_default,
        .latency = latency,
        .keepalive_ns = 120 * NS_PER_S,
        .steady_lease_ns = 23 * NS_PER_S,
        .hints = {.given = true, .latency = latency, .silence_ns = NEVER / 2},
        .has_roster = true,
        .watch = watch});
    for (int i = 0; i < count; i++) {
        add(true, never);
    }
    // Each node introduces itself before its first beacon.
    run_turns(10 * count);
}

static void open_group(int count, bool never)
{
    open_with_latency(count, never, (struct latency){NS_PER_MS, 50 * NS_PER_MS, false});
}

static void close_group(void)
{
    world_free(world);
}

FIXTURE(.tear_down = close_group);
CASE("S9: the minimal profile");

static const int sizes[] = {1, 2, 5, 40};

TEST(idle_group_sends_only_beacons, .loops = 4)
{
    open_group(sizes[_i], true);
    run_turns(TURNS);
    ck_assert_int_eq(seen.all_sent, seen.sent[MESSAGE_PING]);
    ck_assert_int_ge(seen.all_sent, TURNS - 1);
    ck_assert_int_le(seen.all_sent, TURNS + 1);
    ck_assert_int_eq(seen.missed_lists, 0);
}

TEST(steady_leader_adds_one_packet_a_turn, .loops = 4)
{
    open_group(sizes[_i], false);
    run_turns(TURNS);
    ck_assert_int_eq(seen.all_sent, seen.sent[MESSAGE_PING] + seen.sent[MESSAGE_BEAT]);
    ck_assert_int_ge(seen.sent[MESSAGE_BEAT], TURNS - 1);
    ck_assert_int_le(seen.sent[MESSAGE_BEAT], TURNS + 1);
}

TEST(each_change_brings_a_list)
{
    open_group(5, true);
    int newcomer = add(true, true);
    run_turns(3);
    ck_assert_uint_eq(seen.listed, 6);
    world_link(world, newcomer, false); // too short for the list to change
    world_link(world, newcomer, true);
    run_turns(3);
    ck_assert_uint_eq(seen.listed, 6);
    world_kill(world, newcomer);
    run_turns(3);
    ck_assert_uint_eq(seen.listed, 5);
}

TEST(restart_in_a_large_group_brings_one_list)
{
    open_with_latency(40, true, (struct latency){NS_PER_MS, NS_PER_MS, false}); // keeps the order
    for (int node = 1; node <= 10; node++) {
        world_kill(world, node);
        run_turns(1);
        ck_assert_int_eq(seen.sent[MESSAGE_VIEW], 0);
        world_start(world, node);
        run_turns(6);
        ck_assert_int_eq(seen.sent[MESSAGE_VIEW], 1);
        ck_assert_uint_eq(seen.listed, 40);
    }
    world_kill(world, 1);
    run_turns(6);
    ck_assert_uint_eq(seen.listed, 39);
}

TEST(other_member_keeps_its_index_and_role, .loops = 4)
{
    open_group(sizes[_i], true);
    int other = add(false, false);
    run_turns(TURNS);
    ck_assert_int_gt(seen.events[other][EVENT_SETTLED], 0);
    add(true, true);
    run_turns(TURNS);
    ck_assert_int_eq(seen.missed_lists, 0);
    ck_assert_int_eq(seen.events[other][EVENT_UNSTEADY], 0);
    ck_assert_int_eq(seen.events[other][EVENT_SETTLED], 1);
    world_kill(world, other);
    run_turns(3);
    run_turns(TURNS);
    ck_assert_int_eq(seen.sent[MESSAGE_VIEW], 0);
}
