// SPDX-License-Identifier: MIT
// Tests whole simulation runs, as actor-sim makes them from its options. Each test adjusts a plan
// of three nodes and 20 cycles, runs it, and finds the planned events in the run's statistics. No
// run may violate an invariant.

#include "harness/test.h"
#include "sim/script/run.h"

static struct plan plan;
static struct run_stats figures;
static struct outcome outcome;

static void set_up(void)
{
    plan = (struct plan){
        .nodes = 3,
        .cycles = 20,
        .params = params_default,
        .latency.max_ns = params_default.gap_ns / 20,
    };
}

static void run_plan(void)
{
    const struct observers observers = {.measure = measure_new()};
    run(&plan, 1, &observers, &outcome);
    measure_stats(observers.measure, &figures);
    measure_free(observers.measure);
    ck_assert_msg(outcome.violations == 0, "%s", outcome.first.text);
}

// The largest group needs several seconds.
FIXTURE(.set_up = set_up, .timeout_s = 120);
CASE("run");

TEST(nodes_take_turns_for_the_planned_number_of_cycles)
{
    run_plan();
    ck_assert_uint_eq(figures.turns.count, 3);
    ck_assert_double_ge(figures.turns.min, 4);
    ck_assert_double_eq_tol(figures.virtual_s, 200, 1e-9);
    ck_assert_uint_eq(figures.takeover_s.count, 0);
    ck_assert_uint_eq(figures.heal_s.count, 0);
}

TEST(killed_holders_are_replaced)
{
    plan.kill_every = 5;
    run_plan();
    ck_assert_uint_ge(figures.takeover_s.count, 3);
}

// The bounds are those that `actord --check` prints for the defaults. The four runs kill the turn
// holder or the steady leader, without or with presence notifications, at latencies of up to 0.9
// gap.
TEST(takeover_stays_within_the_promised_bound, .loops = 4)
{
    bool is_notified = _i % 2 == 1, is_steady = _i >= 2;
    const struct params *params = &plan.params;
    int64_t promised_ns = failover_bound_turn_ns(params, params->gap_ns);
    if (is_steady) {
        promised_ns = failover_bound_silent_ns(params, 2 * params->gap_ns, params->gap_ns);
    } else if (is_notified) {
        promised_ns = failover_bound_notified_turn_ns(params);
    }
    plan.nodes = 5;
    plan.cycles = 3000;
    plan.latency.max_ns = params->gap_ns * 9 / 10;
    plan.has_roster = true;
    plan.hints.given = is_notified;
    plan.kill_every = 12;
    plan.kill_steady = is_steady;
    run_plan();
    const struct distribution *found = is_steady ? &figures.steady_takeover_s : &figures.takeover_s;
    ck_assert_uint_ge(found->count, 200);
    ck_assert_double_le(found->max, (double)promised_ns / 1e9);
    // The bound must not be far too generous either.
    ck_assert_double_ge(found->max, (double)promised_ns / 1e9 / 3);
}

TEST(planned_partition_heals)
{
    plan.split_at = 5;
    plan.split_for = 5;
    run_plan();
    ck_assert_uint_eq(figures.heal_s.count, 1);
}

TEST(without_settle_nobody_has_an_index)
{
    run_plan();
    ck_assert_uint_eq(figures.settled_s.count, 0);
}

TEST(all_nodes_get_an_index_after_the_settle_time)
{
    plan.has_roster = true;
    plan.settle_ns = 40 * NS_PER_S;
    run_plan();
    ck_assert_uint_eq(figures.settled_s.count, 1);
    ck_assert_double_ge(figures.settled_s.min, 40);
    ck_assert_double_lt(figures.settled_s.max, 40 + 10 + 1.5 * 3.5);
}

// The nodes behind the partition cannot report that their work has stopped, so the others wait for
// the whole drain time.
TEST(indexes_wait_for_the_drain_time_after_a_partition)
{
    plan.has_roster = plan.hints.given = true;
    plan.hints.silence_ns = plan.params.cycle_ns;
    plan.cycles = 18;
    plan.split_at = 7;
    plan.split_for = 10;
    run_plan();
    const double without_s = figures.settled_s.max;
    plan.drain_ns = 10 * NS_PER_S;
    run_plan();
    ck_assert_uint_eq(figures.settled_s.count, 2);
    ck_assert_double_eq_tol(figures.settled_s.max, without_s + 10, 1);
}

// With member lists, the node table holds more than its minimum, so no node forgets another (H4).
TEST(group_larger_than_the_minimum_node_table_gets_indexes)
{
    plan.has_roster = true;
    plan.nodes = ENGINE_NODES_MIN + 10;
    plan.cycles = 6;
    run_plan();
    ck_assert_uint_eq(figures.settled_s.count, 1);
}
