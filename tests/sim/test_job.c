// SPDX-License-Identifier: MIT
// A job that follows the steady role, in virtual time and with the default parameters. Each seed
// draws the latencies, the transport, the job's time to stop and the moment of a fault. The fleet
// runs the job, and both referees check it: that of the job and that of the lease.

#include "harness/test.h"
#include "sim/job/episode.h"
#include "sim/job/lease_election.h"
#include "sim/referee/referee.h"

#include <stdlib.h>

#define MS NS_PER_MS
#define S NS_PER_S

enum { SEEDS = 40 };

#define FOR_GOOD (1000 * S)
#define GRACE_NS (6 * S)
#define PROMPT_NS (2800 * MS) // the failover bounds of doc/failover/failures.md
#define SILENT_NS (5800 * MS)

// A case may change these before it calls serve().
static bool is_declared;
static int64_t grace_ns;

static struct prng prng;
static struct fleet *fleet;
static struct referee *referee;
static struct job_referee *job_referee;
static struct job_verdict before; // the figures that expect() does not count

static int64_t draw_ns(int64_t most_ns)
{
    return prng_between(&prng, 0, most_ns);
}

static void watch(void *context, const struct world_event *news)
{
    (void)context;
    referee_observe(referee, news);
}

static void pass(int64_t span_ns)
{
    fleet_run(fleet, fleet_now_ns(fleet) + span_ns);
}

static const struct job_verdict *verdict(void)
{
    return job_referee_verdict(job_referee, fleet_now_ns(fleet));
}

// Starts the hosts. Returns at a random moment at which the job runs on host 0, whose deputy is
// host 1. With `has_broker`, packets are acknowledged and departures are reported.
static void serve(int seed, int hosts, bool has_broker)
{
    static const struct preference preferences[] = {
        {.prefer = 90}, {.prefer = 80}, {.prefer = 70}, {.prefer = 60}};
    const struct episode_plan plan = {.hosts = hosts,
                                      .params = params_default,
                                      .latency = {.min_ns = MS, .max_ns = 20 * MS},
                                      .is_declared = is_declared,
                                      .has_acks = has_broker,
                                      .has_presence = has_broker};
    const struct job_rules rules = episode_rules(&plan, grace_ns);
    prng.state = (uint64_t)seed + 1;
    struct world_config world = episode_world(&plan, &prng);
    world.skew_ppm = 0;
    world.watch = watch;
    struct job_election *election = lease_election_new(&world, preferences, hosts, NULL);
    referee = referee_new(lease_election_world(election),
                          &(struct referee_config){.params = params_default,
                                                   .latency_max_ns = plan.latency.max_ns,
                                                   .keepalive_ns = world.keepalive_ns,
                                                   .has_roster = true,
                                                   .has_presence = has_broker,
                                                   .capacity = ENGINE_NODES_MIN});
    job_referee = job_referee_new(&rules);
    fleet = fleet_new(&(struct fleet_config){.hosts = hosts,
                                             .gap_ns = params_default.gap_ns,
                                             .cycle_ns = params_default.cycle_ns,
                                             .prefer = {90, 80, 70, 60},
                                             .is_declared = is_declared,
                                             .has_verdicts = is_declared,
                                             .crash_ns = 3 * S,
                                             .grace_ns = grace_ns,
                                             .stop_ns = seed % 4 < 2 ? 0 : draw_ns(5 * S),
                                             .restart_ns = S,
                                             .watch = job_referee_observe,
                                             .watch_context = job_referee},
                      election);
    pass(40 * S + draw_ns(20 * S));
    ck_assert_int_eq(fleet_job_host(fleet), 0);
    before = *verdict();
}

static void set_up(void)
{
    is_declared = false;
    grace_ns = GRACE_NS;
}

static void tear_down(void)
{
    referee_check_deadlines(referee, fleet_now_ns(fleet));
    static const enum invariant judged[] = {INVARIANT_I17, INVARIANT_I19, INVARIANT_I20};
    for (size_t i = 0; i < sizeof judged / sizeof *judged; i++) {
        const struct violation *first = referee_first_of(referee, judged[i]);
        ck_assert_msg(first == NULL, "%s", first != NULL ? first->text : "");
    }
    referee_free(referee);
    job_referee_free(job_referee);
    fleet_free(fleet);
}

static void expect(int stops, int64_t vacant_ns)
{
    pass(40 * S);
    ck_assert_int_ne(fleet_job_host(fleet), NO_HOST);
    ck_assert_int_eq(verdict()->stops - before.stops, stops);
    ck_assert_int_eq(verdict()->overlap_ns - before.overlap_ns, 0);
    ck_assert_int_le(verdict()->vacant_ns - before.vacant_ns, vacant_ns);
    for (int i = 0; i < JOB_VIOLATIONS; i++) {
        ck_assert_msg(verdict()->counts[i] == 0, "%s", verdict()->first[i]);
    }
}

// Lets two leaders meet. Each may first take a higher epoch (rules L4, L8), for which its runner
// restarts the command; expect() counts neither that nor the overlap so far.
static void heal(void)
{
    pass(5 * S);
    before.overlap_ns = verdict()->overlap_ns;
    pass(GRACE_NS);
    before.stops += verdict()->restarts;
}

// Injects a fault, and waits for its end.
static void suffer(enum fault fault, int host, int64_t span_ns)
{
    fleet_inject(fleet, fault, host, span_ns);
    pass(span_ns);
}

// A campaign asks for more seeds in the environment.
static int seeds(void)
{
    const char *wanted = getenv("SEEDS");
    return wanted != NULL ? (int)strtol(wanted, NULL, 10) : SEEDS;
}

FIXTURE(.set_up = set_up, .tear_down = tear_down, .timeout_s = 120);
CASE("faults");

TEST(job_outlasts_a_stall_of_two_seconds, .loops = seeds())
{
    serve(_i, 2, _i % 2);
    suffer(FAULT_STALL, 0, 2 * S);
    expect(0, 0);
}

// Each blackout may swallow the same member's list, because a turn lasts 8.5 s too.
TEST(job_outlasts_a_blackout_in_every_turn, .loops = seeds())
{
    serve(_i, 2, false);
    for (int turn = 0; turn < 10; turn++) {
        suffer(FAULT_CUT, 0, 1400 * MS);
        pass(7100 * MS);
    }
    expect(0, 0);
}

TEST(job_outlasts_a_blackout_of_two_seconds, .loops = seeds())
{
    serve(_i, 2, false);
    suffer(FAULT_CUT, 0, 2 * S);
    expect(0, 0);
}

TEST(job_outlasts_a_stall_after_the_deputy_has_died, .loops = seeds())
{
    serve(_i, 2 + _i % 2, false);
    fleet_inject(fleet, FAULT_KILL_AGENT, 1, FOR_GOOD);
    pass(8 * S);
    suffer(FAULT_STALL, 0, 2 * S);
    expect(0, 0);
}

TEST(graceful_stop_is_prompt_however_recently_the_deputy_died, .loops = seeds())
{
    serve(_i, 3, false);
    fleet_inject(fleet, FAULT_KILL_AGENT, 1, FOR_GOOD);
    pass(draw_ns(10 * S));
    fleet_inject(fleet, FAULT_DISABLE, 0, FOR_GOOD);
    expect(1, PROMPT_NS);
}

TEST(hand_over_to_a_dead_host_stops_nothing, .loops = seeds())
{
    serve(_i, 3, false);
    fleet_inject(fleet, FAULT_KILL_AGENT, 2, FOR_GOOD);
    fleet_hand_over(fleet, 0, 2);
    expect(0, 0);
}

// The request comes when the runner there has reconnected, because the agent refuses it before.
TEST(hand_over_to_a_restarted_host_leaves_no_pause, .loops = seeds())
{
    serve(_i, 2, _i % 2);
    suffer(_i % 8 < 4 ? FAULT_STOP_AGENT : FAULT_KILL_AGENT, 1, 50 * MS);
    pass(100 * MS + draw_ns(5 * S));
    fleet_hand_over(fleet, 0, 1);
    expect(1, 100 * MS);
    ck_assert_int_eq(fleet_job_host(fleet), 1);
}

// The leader has forgotten the member's runner, and the paused member has not noticed that.
TEST(hand_over_reaches_a_member_that_was_dropped, .loops = seeds())
{
    serve(_i, 2, false);
    suffer(FAULT_PAUSE, 1, 12 * S + draw_ns(10 * S));
    pass(6 * S);
    fleet_hand_over(fleet, 0, _i % 2 ? 1 : NO_HOST);
    expect(1, 100 * MS);
    ck_assert_int_eq(fleet_job_host(fleet), 1);
}

TEST(hand_over_without_a_name_skips_a_deputy_without_a_runner, .loops = seeds())
{
    serve(_i, 3, _i % 2);
    fleet_inject(fleet, FAULT_STOP_RUNNER, 1, FOR_GOOD);
    pass(S);
    fleet_hand_over(fleet, 0, NO_HOST);
    expect(1, 100 * MS);
    ck_assert_int_eq(fleet_job_host(fleet), 2);
}

// The standby has just restarted, so it has not confirmed when the leader's runner returns.
TEST(returning_runner_cancels_the_hand_over, .loops = seeds())
{
    serve(_i, 2, _i % 2);
    suffer(FAULT_STOP_AGENT, 1, 50 * MS);
    pass(500 * MS);
    fleet_inject(fleet, FAULT_KILL_RUNNER, 0, 2500 * MS);
    expect(1, 3 * S);
    ck_assert_int_eq(fleet_job_host(fleet), 0);
}

// On UDP the leader sees neither a leave nor a join.
TEST(failed_leader_passes_over_a_standby_that_has_restarted, .loops = seeds())
{
    serve(_i, 3, false);
    suffer(FAULT_KILL_AGENT, 1, 50 * MS);
    pass(500 * MS);
    fleet_inject(fleet, FAULT_CRASH, 0, 0);
    expect(1, 300 * MS);
    ck_assert_int_eq(fleet_job_host(fleet), 2);
}

TEST(elected_host_without_a_runner_passes_over_a_dead_standby, .loops = seeds())
{
    serve(_i, 4, false);
    fleet_inject(fleet, FAULT_STOP_RUNNER, 1, FOR_GOOD);
    pass(10 * S);
    fleet_inject(fleet, FAULT_POWER, 0, FOR_GOOD);
    fleet_inject(fleet, FAULT_POWER, 2, FOR_GOOD);
    expect(1, SILENT_NS);
    ck_assert_int_eq(fleet_job_host(fleet), 3);
}

TEST(rolling_restart_of_a_pair_leaves_no_pause, .loops = seeds())
{
    serve(_i, 2, _i % 2);
    suffer(FAULT_STOP_AGENT, 1, 50 * MS);
    pass(100 * MS + draw_ns(5 * S));
    fleet_inject(fleet, FAULT_STOP_AGENT, 0, 0);
    expect(1, 300 * MS);
    ck_assert_int_eq(fleet_job_host(fleet), 1);
}

TEST(stopping_leader_waits_for_a_standby_that_has_just_left, .loops = seeds())
{
    serve(_i, 2, _i % 2);
    fleet_inject(fleet, FAULT_STOP_AGENT, 1, 200 * MS + draw_ns(S));
    pass(100 * MS);
    fleet_inject(fleet, FAULT_STOP_AGENT, 0, 0);
    expect(1, 300 * MS);
    ck_assert_int_eq(fleet_job_host(fleet), 1);
}

// The old leader dies again and again, at any moment of its turns.
TEST(crash_loop_of_the_old_leader_does_not_disturb_its_successor, .loops = seeds())
{
    serve(_i, 2, _i % 2);
    for (int crash = 0; crash < 12; crash++) {
        suffer(FAULT_KILL_AGENT, 0, 3500 * MS + draw_ns(3 * S));
        pass(draw_ns(15 * S));
    }
    expect(1, SILENT_NS);
}

// The standby boots behind a blocked port, or is cut off while it runs.
TEST(isolated_standby_yields_to_the_incumbent, .loops = seeds())
{
    bool reboots = _i % 3 != 0;
    int64_t span_ns = 15 * S + draw_ns(30 * S);
    serve(_i, 2 + (_i % 3 != 1), false);
    if (reboots) {
        fleet_inject(fleet, FAULT_STOP_AGENT, 1, S);
        pass(S - MS);
    }
    fleet_inject(fleet, FAULT_CUT, 1, span_ns);
    pass(span_ns - MS);
    ck_assert(fleet_runs_job(fleet, 0) && fleet_runs_job(fleet, 1));
    heal();
    expect(1, 0);
    ck_assert_int_eq(fleet_job_host(fleet), 0);
}

TEST(isolated_leader_yields_to_the_successor_of_the_majority, .loops = seeds())
{
    serve(_i, 3, false);
    suffer(FAULT_CUT, 0, 3500 * MS + draw_ns(12 * S));
    heal();
    expect(1, 0);
    ck_assert_int_eq(fleet_job_host(fleet), 1);
}

// The fault ends the job, but seldom the lease. The runner is suspended before the next renewal.
TEST(runner_that_is_suspended_between_two_starts_is_given_up, .loops = seeds())
{
    serve(_i, 2, false);
    fleet_inject(fleet, _i % 2 ? FAULT_PAUSE : FAULT_STALL, 0, 2700 * MS);
    pass(_i % 2 ? 2701 * MS : 2699 * MS);
    fleet_inject(fleet, FAULT_SUSPEND, 0, FOR_GOOD);
    pass(20 * S);
    ck_assert_int_eq(fleet_job_host(fleet), 1);
}

TEST(frozen_runner_and_job_lose_the_role, .loops = seeds())
{
    serve(_i, 2, _i % 2);
    fleet_inject(fleet, FAULT_FREEZE, 0, FOR_GOOD);
    expect(0, 9 * S);
    ck_assert_int_eq(fleet_job_host(fleet), 1);
}

TEST(runner_that_freezes_while_its_job_stops_loses_its_grace_period, .loops = seeds())
{
    grace_ns = FOR_GOOD;
    serve(4 * _i + 2, 2, _i % 2);
    fleet_hand_over(fleet, 0, 1);
    pass(100 * MS);
    fleet_inject(fleet, FAULT_FREEZE, 0, FOR_GOOD);
    pass(10 * S);
    ck_assert_int_eq(fleet_job_host(fleet), 1);
}

TEST(frozen_service_with_an_ocf_resource_keeps_the_role, .loops = seeds())
{
    is_declared = true;
    serve(_i, 2, _i % 2);
    fleet_inject(fleet, FAULT_FREEZE, 0, FOR_GOOD);
    pass(60 * S);
    ck_assert_int_eq(fleet_job_host(fleet), NO_HOST);
    ck_assert(!fleet_says_ok(fleet, 0) && !fleet_says_ok(fleet, 1));
}

// The deputy is elected, and passes the role on if it can.
TEST(host_that_is_not_ready_is_the_last_choice, .loops = seeds())
{
    int hosts = 2 + _i / 2 % 2;
    is_declared = true;
    serve(4 * _i, hosts, _i % 2);
    fleet_inject(fleet, FAULT_UNREADY, 1, FOR_GOOD);
    pass(S);
    fleet_hand_over(fleet, 0, 1);
    expect(0, 0);
    fleet_inject(fleet, FAULT_POWER, 0, FOR_GOOD);
    pass(2 * SILENT_NS);
    ck_assert_int_eq(fleet_job_host(fleet), hosts - 1);
}

TEST(optional_check_tries_a_broken_host_once_until_serve_restarts, .loops = seeds())
{
    is_declared = true;
    serve(_i, 2, _i % 2);
    fleet_inject(fleet, FAULT_BROKEN, 1, 300 * S);
    fleet_inject(fleet, FAULT_OPTIONAL, 0, FOR_GOOD);
    pass(300 * S);
    expect(2, S);
    suffer(FAULT_STOP_RUNNER, 1, S);
    pass(20 * S);
    ck_assert_int_eq(fleet_job_host(fleet), 1);
}

// Kills, restarts, hand-overs and maintenance follow each other faster than the group settles.
TEST(job_never_overlaps_under_random_faults, .loops = seeds())
{
    int hosts = 2 + _i % 3;
    serve(_i, hosts, _i % 2);
    for (int fault = 0; fault < 40; fault++) {
        int host = (int)draw_ns(hosts - 1), kind = (int)draw_ns(2);
        if (kind < 2) {
            fleet_inject(fleet, kind == 0 ? FAULT_DISABLE : FAULT_KILL_AGENT, host,
                         draw_ns(10 * S));
        } else if (fleet_job_host(fleet) != NO_HOST) {
            fleet_hand_over(fleet, fleet_job_host(fleet), host);
        }
        pass(draw_ns(4 * S));
    }
    pass(60 * S);
    ck_assert_int_ne(fleet_job_host(fleet), NO_HOST);
    ck_assert_int_eq(verdict()->overlap_ns, 0);
}
