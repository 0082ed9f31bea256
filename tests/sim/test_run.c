// SPDX-License-Identifier: MIT
// Whole runs, as actor-sim makes them from its options: what a plan asks for happens, and its
// figures say so.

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

static void run_it(void)
{
    const struct observers observers = {.measure = measure_new()};
    run(&plan, 1, &observers, &outcome);
    measure_stats(observers.measure, &figures);
    measure_free(observers.measure);
    ck_assert_msg(outcome.violations == 0, "%s", outcome.first.text);
}

// The largest group computes for seconds.
FIXTURE(.set_up = set_up, .timeout_s = 120);
CASE("run");

TEST(nodes_take_turns_for_so_many_cycles)
{
    run_it();
    ck_assert_uint_eq(figures.turns.count, 3);
    ck_assert_double_ge(figures.turns.min, 4);
    ck_assert_double_eq_tol(figures.virtual_s, 200, 1e-9);
    ck_assert_uint_eq(figures.takeover_s.count, 0);
    ck_assert_uint_eq(figures.heal_s.count, 0);
}

TEST(holders_are_killed)
{
    plan.kill_every = 5;
    run_it();
    ck_assert_uint_ge(figures.takeover_s.count, 3);
}

// What actord --check says of the defaults; with latencies of up to a gap.
TEST(another_leads_as_soon_as_is_promised, .loops = 4)
{
    bool is_told = _i % 2 == 1, is_steady = _i >= 2;
    const struct params *params = &plan.params;
    int64_t promised_ns =
        is_steady ? is_told ? failover_bound_killed_ns(params, params->gap_ns)
                            : failover_bound_silent_ns(params, 2 * params->gap_ns, params->gap_ns)
        : is_told ? failover_bound_notified_turn_ns(params)
                  : failover_bound_turn_ns(params, params->gap_ns);
    plan.nodes = 5;
    plan.cycles = 3000;
    plan.latency.max_ns = params->gap_ns * 9 / 10;
    plan.has_roster = true;
    plan.hints.given = is_told;
    plan.kill_every = 12;
    plan.kill_steady = is_steady;
    run_it();
    const struct distribution *found = is_steady ? &figures.steady_takeover_s : &figures.takeover_s;
    ck_assert_uint_ge(found->count, 200);
    ck_assert_double_le(found->max, (double)promised_ns / 1e9);
    ck_assert_double_ge(found->max, (double)promised_ns / 1e9 / 3); // it says something
}

TEST(who_is_split_off_comes_back)
{
    plan.split_at = 5;
    plan.split_for = 5;
    run_it();
    ck_assert_uint_eq(figures.heal_s.count, 1);
}

TEST(without_settle_nobody_has_an_index)
{
    run_it();
    ck_assert_uint_eq(figures.settled_s.count, 0);
}

TEST(all_have_an_index_when_nothing_has_changed_for_so_long)
{
    plan.has_roster = true;
    plan.settle_ns = 40 * NS_PER_S;
    run_it();
    ck_assert_uint_eq(figures.settled_s.count, 1);
    ck_assert_double_ge(figures.settled_s.min, 40);
    ck_assert_double_lt(figures.settled_s.max, 40 + 10 + 1.5 * 3.5);
}

// Those who were split off say nothing to the others.
TEST(drain_is_waited_for_where_an_index_is_lost)
{
    plan.has_roster = plan.hints.given = true;
    plan.hints.silence_ns = plan.params.cycle_ns;
    plan.cycles = 18;
    plan.split_at = 7;
    plan.split_for = 10;
    run_it();
    const double without_s = figures.settled_s.max;
    plan.drain_ns = 10 * NS_PER_S;
    run_it();
    ck_assert_uint_eq(figures.settled_s.count, 2);
    ck_assert_double_eq_tol(figures.settled_s.max, without_s + 10, 1);
}

// Nobody forgets another then (H4).
TEST(there_may_be_as_many_members_as_a_view_has)
{
    plan.has_roster = true;
    plan.nodes = ENGINE_NODES_MIN + 10;
    plan.cycles = 6;
    run_it();
    ck_assert_uint_eq(figures.settled_s.count, 1);
}
