// SPDX-License-Identifier: MIT
// The lost runs of a periodic job that no runner reports.
#include "harness/test.h"
#include "service/rules/jobs/job_watch.h"

#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#define GAP_NS (1500 * NS_PER_MS)
#define LEASE_NS (10 * NS_PER_S)

static struct job_watch watch;
static struct job_view view;
static struct job_loss last;
static int losses;
static int64_t deadline_ns;

static void step(enum job_input_type type, const char *text)
{
    struct job_input input = {type, text, {"backup", 7}};
    struct job_effects effects;
    while ((effects = job_watch_step(&watch, &view, &input)).has_loss) {
        last = effects.loss;
        losses++;
        input.type = JOB_INPUT_TIMER;
    }
    deadline_ns = effects.deadline_ns;
}

// Steps at each deadline. The lease ends by itself.
static void pass(int64_t span_ns)
{
    const int64_t end_ns = view.now_ns + span_ns;
    while (view.now_ns < end_ns) {
        view.now_ns = MIN(deadline_ns, end_ns);
        if (view.leader.until_ns != 0 && view.now_ns >= view.leader.until_ns) {
            view.leader = (struct job_leader){0};
        }
        step(JOB_INPUT_TIMER, NULL);
    }
}

// "self" is this node.
static void elect(const char *name, uint64_t epoch)
{
    view.is_leader = strcmp(name, "self") == 0;
    view.leader = (struct job_leader){.epoch = epoch};
    view.leader.until_ns = view.is_leader ? 0 : view.now_ns + LEASE_NS;
    snprintf(view.leader.name, sizeof view.leader.name, "%s", name);
    view.failed = (struct job_leader){0};
    step(JOB_INPUT_TIMER, NULL);
}

static void begin(void)
{
    watch = (struct job_watch){0};
    view = (struct job_view){.now_ns = 100 * NS_PER_S, .gap_ns = GAP_NS, .is_link_up = true};
    losses = 0;
    elect("a", 1);
}

static void skip_run(void)
{
    begin();
    pass(NS_PER_S);
    step(JOB_INPUT_SKIPPED, "1");
}

static void expect_no_miss(void)
{
    pass(LEASE_NS);
    elect("self", 9);
    pass(NS_PER_MINUTE);
    ck_assert_int_eq(losses, 0);
    ck_assert_int_eq(deadline_ns, INT64_MAX);
}

FIXTURE(.set_up = skip_run);
CASE("skips");

TEST(successor_reports_once_at_its_election)
{
    step(JOB_INPUT_SKIPPED, "2");
    pass(2 * LEASE_NS);
    ck_assert_int_eq(losses, 0);
    elect("self", 2);
    ck_assert_int_eq(losses, 1);
    ck_assert_int_eq(last.outcome, JOB_MISSED);
    ck_assert_str_eq(last.cause, "the leader a went silent");
    ck_assert_int_eq(deadline_ns, INT64_MAX);
}

TEST(other_standby_reports_later, .loops = 2)
{
    view.random = _i == 0 ? 0 : UINT8_MAX;
    pass(LEASE_NS - NS_PER_S -
         10 * NS_PER_MS); // the deputy has read the heartbeat a little earlier
    elect("b", 2);
    pass(GAP_NS);
    step(JOB_INPUT_REPORTED, "other");
    ck_assert_int_eq(losses, 0);
    pass(7 * GAP_NS);
    ck_assert_int_eq(losses, 1);
}

TEST(report_of_another_standby_suffices)
{
    pass(LEASE_NS);
    elect("b", 2);
    step(JOB_INPUT_REPORTED, "backup");
    expect_no_miss();
}

TEST(leader_that_returns_with_a_new_epoch_is_replaced)
{
    pass(LEASE_NS);
    elect("a", 2);
    pass(LEASE_NS);
    ck_assert_int_eq(losses, 1);
}

TEST(leader_whose_lease_had_ended_counts_if_it_has_failed, .loops = 2)
{
    begin();
    if (_i == 1) {
        view.failed = view.leader;
        view.failed.until_ns = 0;
    }
    pass(LEASE_NS);
    step(JOB_INPUT_SKIPPED, "1");
    pass(GAP_NS);
    elect("self", 2);
    ck_assert_int_eq(losses, _i);
}

TEST(heartbeat_shows_that_the_leader_lived)
{
    view.leader.until_ns += 4 * NS_PER_S;
    pass(LEASE_NS);
    expect_no_miss();
}

TEST(late_heartbeat_counts_too)
{
    pass(2 * LEASE_NS);
    elect("a", 1);
    expect_no_miss();
}

TEST(release_is_no_failure, .loops = 8)
{
    pass(_i * NS_PER_S);
    view.leader = (struct job_leader){0};
    expect_no_miss();
}

TEST(graceful_leave_is_no_failure)
{
    step(JOB_INPUT_LEFT, "a");
    expect_no_miss();
}

TEST(leave_of_another_member_excuses_nothing)
{
    step(JOB_INPUT_LEFT, "b");
    pass(LEASE_NS);
    elect("self", 2);
    ck_assert_int_eq(losses, 1);
}

TEST(node_that_was_disconnected_concludes_nothing)
{
    pass(LEASE_NS);
    view.is_link_up = false;
    step(JOB_INPUT_TIMER, NULL);
    view.is_link_up = true;
    expect_no_miss();
}

TEST(node_that_was_frozen_concludes_nothing)
{
    view.now_ns += LEASE_NS;
    view.leader = (struct job_leader){0};
    step(JOB_INPUT_TIMER, NULL);
    expect_no_miss();
}

TEST(skips_are_limited)
{
    for (int i = 0; i < 2 * JOB_SKIPS_MAX; i++) {
        struct job_input input = {.type = JOB_INPUT_SKIPPED};
        snprintf(input.name.program, sizeof input.name.program, "job%d", i);
        job_watch_step(&watch, &view, &input);
    }
    pass(LEASE_NS);
    elect("self", 2);
    ck_assert_int_eq(losses, JOB_SKIPS_MAX);
}

FIXTURE(.set_up = begin);
CASE("runs");

TEST(run_of_a_vanished_runner_is_lost)
{
    step(JOB_INPUT_STARTED, "1");
    pass(NS_PER_MINUTE);
    watch.runs[0].is_connected = false;
    pass(JOB_ABSENCE_NS);
    ck_assert_int_eq(losses, 0);
    pass(NS_PER_MINUTE);
    ck_assert_int_eq(losses, 1);
    ck_assert_str_eq(last.cause, "actorctl was killed or frozen");
}

TEST(runner_may_reconnect_or_report_late)
{
    step(JOB_INPUT_STARTED, "1");
    for (int i = 0; i < 5; i++) {
        watch.runs[0].is_connected = i % 2 == 1;
        pass(JOB_ABSENCE_NS - NS_PER_S);
    }
    step(JOB_INPUT_ENDED, "1");
    expect_no_miss();
}

TEST(run_of_an_earlier_agent_is_lost_unless_its_runner_reports)
{
    step(JOB_INPUT_INHERITED, "1");
    step(JOB_INPUT_INHERITED, "2");
    pass(NS_PER_S);
    step(JOB_INPUT_ENDED, "1");
    pass(NS_PER_MINUTE);
    ck_assert_int_eq(losses, 1);
    ck_assert_int_eq(last.outcome, JOB_STOPPED);
}

TEST(runs_are_limited)
{
    for (int i = 0; i < 2 * JOB_RUNS_MAX; i++) {
        char id[16];
        snprintf(id, sizeof id, "%d", i);
        step(JOB_INPUT_INHERITED, id);
    }
    pass(NS_PER_MINUTE);
    ck_assert_int_eq(losses, JOB_RUNS_MAX);
}
