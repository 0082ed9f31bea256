// SPDX-License-Identifier: MIT
// Directed scenarios for the shard rules that random worlds seldom need, judged by the referee.
// Hosts that start at 1 s want their shards at 4 s, and take them at 5.5 s.

#include "harness/test.h"
#include "sim/shards/shard_fleet.h"

#include <math.h>
#include <stdlib.h>

#define SLOWEST_NS (1470 * NS_PER_MS) // 0.98 gap

static struct shard_fleet *fleet;

static void open_fleet(int hosts, uint32_t count, int64_t keepalive_ns)
{
    const struct shard_fleet_config config = {
        .world = {.params = params_default,
                  .latency = {.min_ns = NS_PER_MS, .max_ns = NS_PER_MS},
                  .keepalive_ns = keepalive_ns},
        .hosts = hosts,
        .count = count,
        .trace = getenv("TRACE") != NULL ? stdout : NULL};
    fleet = shard_fleet_new(&config);
}

static void run_to(double seconds)
{
    shard_fleet_run(fleet, llround(seconds * 1e9) - world_now_ns(fleet->world));
}

static void judge(void)
{
    shard_fleet_check_balance(fleet);
    for (int i = 0; i < SHARD_VIOLATIONS; i++) {
        ck_assert_str_eq(fleet->referee.first[i], "");
    }
    shard_fleet_free(fleet);
}

FIXTURE(.timeout_s = 60);
CASE("N3: lease");

// The owner's clock is slow, and it renews at the last moment with the greatest latency. The other
// host's clock is fast, and it read the previous renewal at once.
TEST(margin_covers_clock_error)
{
    open_fleet(2, 1, 0);
    world_set_skew(fleet->world, 0, -5000);
    world_set_skew(fleet->world, 1, 5000);
    shard_fleet_start(fleet, 0, 0);
    shard_fleet_start(fleet, 1, 0);
    run_to(9);
    int64_t until_ns =
        world_time_of(fleet->world, 0, shards_until_ns(world_engine(fleet->world, 0)));
    world_freeze(fleet->world, 0);
    run_to((double)until_ns / 1e9 - 1e-4);
    fleet->hosts[0].latency_ns = SLOWEST_NS;
    world_thaw(fleet->world, 0);
    run_to(30);
    judge();
}

// Host 0 wants the shard and sleeps until its record has ended. It wakes just after host 1 has
// taken the shard, whose messages are slow.
TEST(wants_end_with_the_lease)
{
    open_fleet(2, 1, 0);
    shard_fleet_start(fleet, 0, 0);
    run_to(4.5);
    world_freeze(fleet->world, 0);
    run_to(20);
    fleet->hosts[1].latency_ns = SLOWEST_NS;
    shard_fleet_start(fleet, 1, 0);
    run_to(23.1);
    fleet->hosts[0].latency_ns = SLOWEST_NS;
    world_thaw(fleet->world, 0);
    run_to(40);
    judge();
}

CASE("N4: backlog");

// Host 0 wakes when its want is due. Its backlog ends with the news that host 1, which was not
// blocked by a want that it had yet to read, has listed the shard first.
TEST(backlog_is_read_before_taking, .loops = 8)
{
    open_fleet(2, 1, 0);
    shard_fleet_start(fleet, 1, 0);
    fleet->hosts[0].latency_ns = fleet->hosts[1].latency_ns = SLOWEST_NS;
    run_to(2.4);
    shard_fleet_start(fleet, 0, 0);
    run_to(5.41);
    world_freeze(fleet->world, 0);
    run_to(7.1);
    world_prng(fleet->world)->state =
        (uint64_t)_i; // decides whether the timer or the backlog is first
    world_thaw(fleet->world, 0);
    run_to(7.5);
    ck_assert_int_eq(shards_epoch(world_engine(fleet->world, 0), 0), 0);
    run_to(30);
    judge();
}

CASE("N6: stall");

// The stalled host's old messages arrive after its shards have moved.
TEST(stalled_connection_pauses_no_other_shard)
{
    open_fleet(5, 64, 5 * NS_PER_S);
    for (int i = 0; i < 5; i++) {
        shard_fleet_start(fleet, i, 0);
    }
    run_to(10);
    fleet->referee.faulty_host = 2;
    fleet->hosts[2].stall_end_ns = 16 * NS_PER_S;
    run_to(40);
    judge();
}

CASE("N8: size");

TEST(fifty_hosts_are_balanced_within_15_s)
{
    open_fleet(50, 256, 5 * NS_PER_S);
    for (int i = 0; i < 50; i++) {
        run_to(1 + i * 0.05);
        shard_fleet_start(fleet, i, 0);
    }
    run_to(16);
    judge();
}

static uint64_t count_messages(uint32_t count)
{
    open_fleet(5, count, 0);
    for (int i = 0; i < 5; i++) {
        run_to(1 + 10 * i);
        shard_fleet_start(fleet, i, 0);
    }
    run_to(60);
    uint64_t messages = fleet->messages;
    judge();
    return messages;
}

TEST(messages_do_not_grow_with_the_count)
{
    ck_assert_uint_le(count_messages(SHARDS_MAX), count_messages(64));
}
