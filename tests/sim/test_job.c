// SPDX-License-Identifier: MIT
// A job that follows the steady role, in virtual time and with the default parameters. Each seed
// draws the latencies, the transport, the job's time to stop and the moment of a fault. The job
// behaves as a command of `actorctl run` does, and the referee checks the lease meanwhile.
#include <check.h>

#include "sim/referee/referee.h"
#include "sim/world/world.h"

#include <stdlib.h>

#define MS NS_PER_MS
#define S NS_PER_S

enum { HOSTS_MAX = 4, SEEDS = 40, NOBODY = -1 };

#define TICK_NS (10 * MS)
#define GAP_NS (1500 * MS)
#define PROMPT_NS (2800 * MS) // the failover bounds of doc/failures.md
#define SILENT_NS (5800 * MS)

struct job {
    bool has_role, is_running;
    bool is_awaited; // the node retains its lease for this job
    int64_t until_ns;
    int64_t end_ns; // when the job exits after its SIGTERM, or NEVER
};

static struct world *world;
static struct referee *referee;
static struct job jobs[HOSTS_MAX];
static int64_t stop_ns; // from SIGTERM to the job's exit
// What has happened since the first start of the job.
static struct outcome {
    int stops;
    int64_t overlap_ns, vacant_ns;
} outcome;

static int64_t draw_ns(int64_t most_ns)
{
    return prng_between(world_prng(world), 0, most_ns);
}

static void follow_role(int node, const struct event *event)
{
    struct job *job = &jobs[node];
    if (event->type == EVENT_STEADY || event->type == EVENT_UNSTEADY) {
        job->has_role = event->type == EVENT_STEADY;
    } else if (event->type == EVENT_STOPPING) {
        job->is_awaited = event->until_ns != 0;
    } else {
        return;
    }
    job->until_ns = event->until_ns != 0 ? event->until_ns : job->until_ns;
}

static void watch(void *context, const struct world_event *news)
{
    (void)context;
    referee_observe(referee, news);
    if (news->type == WORLD_EFFECT && news->effect->type == EFFECT_EVENT) {
        follow_role(news->node, &news->effect->event);
    } else if (news->type == WORLD_KILLED) {
        outcome.stops += jobs[news->node].is_running;
        jobs[news->node] = (struct job){0};
    }
}

// The job gets SIGTERM when the role ends or a quarter gap before `until`, and is dead by `until`.
static void supervise(int node)
{
    struct job *job = &jobs[node];
    int64_t now_ns = world_now_ns(world);
    bool may_run = job->has_role && now_ns < job->until_ns - GAP_NS / 4;
    if (job->is_running && !may_run && job->end_ns == NEVER) {
        job->end_ns = now_ns + stop_ns;
    }
    if (job->is_running && (now_ns >= job->end_ns || now_ns >= job->until_ns)) {
        job->is_running = false;
        outcome.stops++;
    } else if (!job->is_running && may_run) {
        job->is_running = true;
        job->end_ns = NEVER;
    }
    if (job->is_awaited && !job->is_running) {
        job->is_awaited = false;
        world_retain(world, node, false);
        world_retain(world, node, true);
    }
}

static void pass(int64_t span_ns)
{
    for (int64_t end_ns = world_now_ns(world) + span_ns; world_now_ns(world) < end_ns;) {
        int running = 0;
        world_run(world, world_now_ns(world) + TICK_NS);
        for (int i = 0; i < world_count(world); i++) {
            if (world_is_running(world, i) && !world_is_frozen(world, i)) {
                supervise(i);
            }
            running += jobs[i].is_running;
        }
        outcome.overlap_ns += running > 1 ? TICK_NS : 0;
        outcome.vacant_ns += running == 0 ? TICK_NS : 0;
    }
}

// Returns the first host that runs the job, or NOBODY.
static int host(void)
{
    int i = world_count(world) - 1;
    while (i >= 0 && !jobs[i].is_running) {
        i--;
    }
    return i;
}

static void start(int node)
{
    world_start(world, node);
    world_retain(world, node, true);
}

// Starts the hosts. Returns at a random moment at which the job runs on host 0, whose deputy is
// host 1. With `has_broker`, packets are acknowledged and departures are reported.
static void serve(int seed, int hosts, bool has_broker)
{
    static const char *const names[HOSTS_MAX] = {"a", "b", "c", "d"};
    const struct latency latency = {.min_ns = MS, .max_ns = 20 * MS};
    const struct world_config config = {.seed = (uint64_t)seed + 1,
                                        .params = params_default,
                                        .latency = latency,
                                        .lease_ns = has_broker ? 5 * S : 0,
                                        .hints = {has_broker, latency, 0, 7500 * MS},
                                        .has_roster = true,
                                        .watch = watch};
    world = world_new(&config);
    referee = referee_new(world, &(struct referee_config){.params = params_default,
                                                          .latency_max_ns = latency.max_ns,
                                                          .lease_ns = config.lease_ns,
                                                          .has_roster = true,
                                                          .has_presence = has_broker,
                                                          .capacity = ENGINE_NODES_MIN});
    for (int i = 0; i < hosts; i++) {
        jobs[i] = (struct job){0};
        world_add(world, names[i], 0);
        world_set_preference(world, i, (struct preference){.prefer = (uint8_t)(90 - 10 * i)});
        start(i);
    }
    stop_ns = seed % 4 < 2 ? 0 : draw_ns(5 * S);
    pass(40 * S + draw_ns(20 * S));
    ck_assert_int_eq(host(), 0);
    outcome = (struct outcome){0};
}

static void tear_down(void)
{
    referee_check_deadlines(referee, world_now_ns(world));
    static const enum invariant judged[] = {INVARIANT_I17, INVARIANT_I19, INVARIANT_I20};
    for (size_t i = 0; i < sizeof judged / sizeof *judged; i++) {
        const struct violation *first = referee_first_of(referee, judged[i]);
        ck_assert_msg(first == NULL, "%s", first != NULL ? first->text : "");
    }
    referee_free(referee);
    world_free(world);
}

static void expect(int stops, int64_t vacant_ns)
{
    pass(40 * S);
    ck_assert_int_ne(host(), NOBODY);
    ck_assert_int_eq(outcome.stops, stops);
    ck_assert_int_eq(outcome.overlap_ns, 0);
    ck_assert_int_le(outcome.vacant_ns, vacant_ns);
}

static void stall(int node, int64_t span_ns)
{
    world_freeze(world, node);
    pass(span_ns);
    world_thaw(world, node);
}

START_TEST(job_outlasts_a_stall_of_two_seconds)
{
    serve(_i, 2, _i % 2);
    stall(0, 2 * S);
    expect(0, 0);
}
END_TEST

START_TEST(job_outlasts_a_blackout_of_two_seconds)
{
    serve(_i, 2, false);
    world_cut(world, 0, true);
    pass(2 * S);
    world_cut(world, 0, false);
    expect(0, 0);
}
END_TEST

START_TEST(job_outlasts_a_stall_after_the_deputy_has_died)
{
    serve(_i, 2 + _i % 2, false);
    world_kill(world, 1);
    pass(8 * S);
    stall(0, 2 * S);
    expect(0, 0);
}
END_TEST

START_TEST(graceful_stop_is_prompt_however_recently_the_deputy_died)
{
    serve(_i, 3, false);
    world_kill(world, 1);
    pass(draw_ns(10 * S));
    world_enable(world, 0, false);
    expect(1, PROMPT_NS);
}
END_TEST

START_TEST(hand_over_to_a_dead_host_stops_nothing)
{
    serve(_i, 3, false);
    world_kill(world, 2);
    world_hand_over_steady(world, 0, 2);
    expect(0, 0);
}
END_TEST

START_TEST(hand_over_to_a_restarted_host_leaves_no_pause)
{
    serve(_i, 2, _i % 2);
    (_i % 8 < 4 ? world_stop : world_kill)(world, 1);
    start(1);
    pass(100 * MS + draw_ns(5 * S));
    world_hand_over_steady(world, 0, 1);
    expect(1, 100 * MS);
    ck_assert_int_eq(host(), 1);
}
END_TEST

// The old leader dies again and again, at any moment of its turns.
START_TEST(crash_loop_of_the_old_leader_does_not_disturb_its_successor)
{
    serve(_i, 2, _i % 2);
    for (int crash = 0; crash < 12; crash++) {
        world_kill(world, 0);
        pass(3500 * MS + draw_ns(3 * S));
        start(0);
        pass(draw_ns(15 * S));
    }
    expect(1, SILENT_NS);
}
END_TEST

// The standby boots behind a blocked port, or is cut off while it runs.
START_TEST(isolated_standby_yields_to_the_incumbent)
{
    bool reboots = _i % 3 != 0;
    serve(_i, 2 + (_i % 3 != 1), false);
    if (reboots) {
        world_stop(world, 1);
        pass(S);
    }
    world_set_partition(world, 1, 1);
    if (reboots) {
        start(1);
    }
    pass(15 * S + draw_ns(30 * S));
    ck_assert(jobs[0].is_running && jobs[1].is_running);
    world_set_partition(world, 1, 0);
    pass(5 * S);
    outcome.overlap_ns = 0;
    expect(1, 0);
    ck_assert_int_eq(host(), 0);
}
END_TEST

START_TEST(isolated_leader_yields_to_the_successor_of_the_majority)
{
    serve(_i, 3, false);
    world_set_partition(world, 0, 1);
    pass(3500 * MS + draw_ns(12 * S));
    world_set_partition(world, 0, 0);
    pass(5 * S);
    outcome.overlap_ns = 0;
    expect(1, 0);
    ck_assert_int_eq(host(), 1);
}
END_TEST

// Kills, restarts, hand-overs and maintenance follow each other faster than the group settles.
START_TEST(job_never_overlaps_under_random_faults)
{
    serve(_i, 2 + _i % 3, _i % 2);
    for (int fault = 0; fault < 40; fault++) {
        int node = (int)draw_ns(world_count(world) - 1), kind = (int)draw_ns(2);
        if (!world_is_running(world, node)) {
            start(node);
        } else if (!world_is_ready(world, node) || kind == 0) {
            world_enable(world, node, !world_is_ready(world, node));
        } else if (kind == 1) {
            world_kill(world, node);
        } else if (host() != NOBODY) {
            world_hand_over_steady(world, host(), node);
        }
        pass(draw_ns(4 * S));
    }
    if (!world_is_running(world, 0)) {
        start(0);
    }
    world_enable(world, 0, true);
    pass(60 * S);
    ck_assert_int_ne(host(), NOBODY);
    ck_assert_int_eq(outcome.overlap_ns, 0);
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {
        job_outlasts_a_stall_of_two_seconds,
        job_outlasts_a_blackout_of_two_seconds,
        job_outlasts_a_stall_after_the_deputy_has_died,
        graceful_stop_is_prompt_however_recently_the_deputy_died,
        hand_over_to_a_dead_host_stops_nothing,
        hand_over_to_a_restarted_host_leaves_no_pause,
        crash_loop_of_the_old_leader_does_not_disturb_its_successor,
        isolated_standby_yields_to_the_incumbent,
        isolated_leader_yields_to_the_successor_of_the_majority,
        job_never_overlaps_under_random_faults,
    };
    const char *wanted = getenv("SEEDS"); // more seeds for a campaign
    int seeds = wanted != NULL ? (int)strtol(wanted, NULL, 10) : SEEDS;
    Suite *suite = suite_create("job");
    TCase *faults = tcase_create("faults");
    tcase_add_checked_fixture(faults, NULL, tear_down);
    tcase_set_timeout(faults, 120);
    for (size_t i = 0; i < sizeof tests / sizeof *tests; i++) {
        tcase_add_loop_test(faults, tests[i], 0, seeds);
    }
    suite_add_tcase(suite, faults);
    SRunner *runner = srunner_create(suite);
    srunner_run_all(runner, CK_NORMAL);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
