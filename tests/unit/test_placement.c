// SPDX-License-Identifier: MIT
// When a leader hands over for its runners, and to whom (L10).
#include "harness/test.h"
#include "service/rules/placer.h"

#include <stdio.h>
#include <string.h>

#define S INT64_C(1000000000)

static struct placer placer;
static struct placement *const placement = &placer.placement;
static struct runner_table table;
static struct group_view group;
static struct placer_effects effects;
static int64_t now_ns;

static void step(struct placer_input input)
{
    group.now_ns = now_ns;
    placer_step(&placer, &table, &group, &input, &effects);
}

#define STEP(...) step((struct placer_input){.type = __VA_ARGS__})

static void hear(const char *node, int runners, int prefer, int64_t backoff_ns)
{
    STEP(PLACER_ANNOUNCEMENT, .node = node,
         .announcement = {.count = runners,
                          .prefer = prefer,
                          .backoff_ms = (int)(backoff_ns / NS_PER_MS),
                          .for_ms = 1000000});
}

static const char *successor(void)
{
    const struct host_record *member = placement_choose(placement, now_ns).successor;
    return member != NULL ? member->name : "";
}

static bool may_preempt(void)
{
    return placement_withheld_preemption(placement, now_ns) == HINDRANCE_NONE;
}

static bool is_refused(const char *node)
{
    return placement_refusal(placement, node, now_ns) != HINDRANCE_NONE;
}

static void lead_with(int runners)
{
    placement_set_runners(placement, runners, now_ns);
    placement_set_leader(placement, true, now_ns);
}

static void end_command(bool has_failed)
{
    placement_command_ended(placement, has_failed, false, now_ns);
    placement_set_runners(placement, placement->self->runners - 1, now_ns);
}

static void reset(void)
{
    static struct host_record records[HOST_TABLE_MAX];
    placer_init(&placer, "m", records, HOST_TABLE_MAX);
    table = (struct runner_table){0};
    group = (struct group_view){.name = "g",
                                .node = "m",
                                .gap_ns = S,
                                .cycle_ns = 10 * S,
                                .is_enabled = true,
                                .may_lead = true,
                                .leader = ""};
    now_ns = 100 * S;
}

FIXTURE(.set_up = reset);
CASE("L10: runners");

TEST(a_leader_without_a_runner_chooses_the_best_standby)
{
    lead_with(0);
    ck_assert_str_eq(successor(), "");
    hear("plain", 1, 0, 0);
    hear("failed", 2, 99, 10 * S);
    hear("preferred", 1, 5, 0);
    now_ns += 2 * S - 1; // this node's own runner may still be starting
    hear("preferred", 1, 5, 0);
    ck_assert_str_eq(successor(), "");
    now_ns++;
    ck_assert_str_eq(successor(), "preferred");
    hear("preferred", 0, 5, 0);
    ck_assert_str_eq(successor(), "plain");
    now_ns += 1000 * S;
    ck_assert_str_eq(successor(), "");
}

TEST(leader_does_not_wait_if_the_standby_has_long_had_its_runner)
{
    lead_with(0);
    STEP(PLACER_ANNOUNCEMENT, .node = "b",
         .announcement = {.count = 1, .for_ms = 1000, .is_settled = true});
    ck_assert_str_eq(successor(), "b");
}

TEST(crash_after_a_long_run_starts_the_backoff)
{
    lead_with(1);
    now_ns += 12 * S;
    end_command(true);
    placement_set_leader(placement, false, now_ns);
    placement_set_runners(placement, 1, now_ns);
    ck_assert_int_eq(placement->self->backoff_end_ns, now_ns + 10 * S);
    ck_assert(!may_preempt());
}

TEST(stopping_leader_chooses_a_standby_with_a_runner)
{
    lead_with(1);
    hear("idle", 0, 9, 0);
    hear("b", 1, 0, 0);
    ck_assert_str_eq(successor(), "");
    placement->is_departing = true;
    ck_assert_str_eq(successor(), "b");
}

TEST(dead_standbys_do_not_hide_a_live_one)
{
    static const char *const order[] = {"dead", "also dead", "live", "dead"};
    for (int i = 0; i < 3; i++) {
        hear(order[i], 1, 9 - i, 0);
    }
    lead_with(1);
    end_command(true);
    for (int i = 0; i < 4; i++) {
        ck_assert_str_eq(successor(), order[i]);
        placement_find(placement, order[i])->retry_ns = now_ns + 6 * S;
        now_ns += 4 * S;
    }
}

TEST(absent_standby_is_the_last_choice_until_it_returns)
{
    hear("absent", 1, 9, 0);
    hear("present", 1, 0, 0);
    lead_with(1);
    end_command(true);
    group.election_ns = S;
    STEP(PLACER_LEAVE, .node = "absent");
    ck_assert_str_eq(successor(), "present");
    placement_forget(placement, "present");
    ck_assert_str_eq(successor(), "absent");
    STEP(PLACER_JOIN, .node = "absent");
    ck_assert_str_eq(successor(), "");
}

TEST(announcement_that_precedes_the_join_is_kept)
{
    hear("b", 1, 0, 0);
    lead_with(1);
    end_command(true);
    group.election_ns = S;
    STEP(PLACER_LEAVE, .node = "b");
    hear("b", 1, 0, 0);
    STEP(PLACER_JOIN, .node = "b");
    ck_assert_str_eq(successor(), "b");
}

TEST(newcomer_and_unconfirmed_standby_are_asked_last)
{
    hear("b", 1, 0, 0);
    hear("c", 1, 0, 0);
    placement_forget(placement, "b");
    now_ns += S;
    hear("b", 1, 0, 0);
    lead_with(1);
    placement->is_departing = true;
    ck_assert_str_eq(successor(), "c");
    placement_find(placement, "c")->retry_ns = now_ns + 6 * S;
    hear("c", 1, 0, 0);
    ck_assert_str_eq(successor(), "b");
    placement_forget(placement, "b");
    ck_assert_str_eq(successor(), "c");
}

TEST(leader_leaves_for_a_member_with_a_runner_that_it_never_had)
{
    hear("b", 1, 0, 0);
    lead_with(1);
    now_ns += 10 * S;
    hear("b", 2, 0, 0);
    now_ns += 2 * S - 1;
    placement_set_runners(placement, 1, now_ns);
    ck_assert_str_eq(successor(), "");
    ck_assert(placement_is_unsettled(placement, now_ns));
    now_ns++;
    ck_assert_str_eq(successor(), "b");
    ck_assert(!may_preempt());
}

TEST(failed_leader_does_not_choose_a_member_with_a_part_of_the_service)
{
    hear("part", 1, 9, 0);
    lead_with(2);
    end_command(true);
    now_ns += 5 * S;
    ck_assert_str_eq(successor(), "");
    hear("whole", 2, 0, 0);
    ck_assert_str_eq(successor(), "whole");
}

TEST(hand_over_on_request_needs_all_runners)
{
    uint64_t tried = 0;
    hear("part", 1, 9, 0);
    hear("whole", 2, 0, 0);
    hear("preferred", 2, 5, 0);
    lead_with(2);
    ck_assert(is_refused("part"));
    ck_assert(is_refused(""));
    ck_assert(!is_refused("whole"));
    ck_assert_str_eq(placement_next_substitute(placement, &tried, now_ns), "preferred");
    ck_assert_str_eq(placement_next_substitute(placement, &tried, now_ns), "whole");
    ck_assert_ptr_null(placement_next_substitute(placement, &tried, now_ns));
}

TEST(lost_runner_moves_the_role_at_once)
{
    hear("b", 2, 0, 0);
    lead_with(1);
    ck_assert_str_eq(successor(), "");
    placement_set_runners(placement, 2, now_ns);
    placement_set_runners(placement, 1, now_ns);
    ck_assert_str_eq(successor(), "b");
    hear("b", 1, 0, 0);
    placement_set_runners(placement, 1, now_ns);
    ck_assert_str_eq(successor(), "");
    ck_assert(!placement_is_unsettled(placement, now_ns));
}

TEST(leader_that_has_not_failed_does_not_delay_the_last_resort)
{
    hear("failed", 1, 0, 10 * S);
    now_ns += 5 * S;
    lead_with(0);
    ck_assert_str_eq(successor(), "failed");
}

TEST(status_0_moves_nothing)
{
    hear("b", 1, 0, 0);
    lead_with(1);
    end_command(false);
    now_ns += 500 * S;
    ck_assert_str_eq(successor(), "");
}

TEST(quick_restarts_do_not_postpone_the_last_resort)
{
    hear("b", 1, 0, 100 * S);
    lead_with(1);
    for (int i = 0; i < 4; i++) {
        end_command(true);
        ck_assert_str_eq(successor(), "");
        placement_set_runners(placement, 1, now_ns);
        now_ns += S / 4;
    }
    end_command(true);
    ck_assert_str_eq(successor(), "b");
}

TEST(the_backoff_doubles_until_the_command_succeeds)
{
    static const int seconds[] = {10, 20, 40, 80, 160, 160};
    for (size_t i = 0; i < sizeof seconds / sizeof *seconds; i++) {
        lead_with(1);
        end_command(true);
        ck_assert_int_eq(placement->self->backoff_end_ns - now_ns, seconds[i] * S);
        placement_set_leader(placement, false, now_ns);
    }
    lead_with(1);
    hear("b", 1, 0, 0);
    ck_assert_str_eq(successor(), "b");
    ck_assert(!may_preempt());
    now_ns += 10 * S;
    ck_assert_str_eq(successor(), "");
    ck_assert(may_preempt());
}

TEST(a_node_without_a_runner_does_not_preempt_one_with)
{
    ck_assert(may_preempt());
    hear("b", 1, 0, 0);
    ck_assert(!may_preempt());
    placement_set_runners(placement, 1, now_ns);
    ck_assert(may_preempt());
}

TEST(a_full_table_keeps_the_best)
{
    lead_with(0);
    for (int i = 0; i < 3 * OTHER_HOSTS_MAX; i++) {
        char node[16];
        snprintf(node, sizeof node, "n%d", i);
        hear(node, 1, i == 50 ? 9 : i % 5, 0);
    }
    now_ns += 2 * S;
    ck_assert_str_eq(successor(), "n50");
}

TEST(only_a_working_leader_refuses_a_node_without_a_runner)
{
    lead_with(0);
    ck_assert(!is_refused("b"));
    lead_with(2);
    hear("c", 2, 0, 0);
    ck_assert(is_refused("b"));
    ck_assert(!is_refused("c"));
    end_command(true);
    ck_assert(!is_refused("b"));
}

TEST(a_full_table_refuses_no_node)
{
    lead_with(1);
    for (int i = 0; i < OTHER_HOSTS_MAX; i++) {
        char node[16];
        snprintf(node, sizeof node, "n%d", i);
        hear(node, 1, 0, 0);
    }
    ck_assert(!is_refused("b"));
}

// Returns whether the review that follows the input requests a hand-over.
static bool hands_over_after(struct placer_input input)
{
    step(input);
    STEP(PLACER_REVIEW);
    return effects.hands_over;
}

#define HANDS_OVER_AFTER(...) hands_over_after((struct placer_input){__VA_ARGS__})

TEST(leader_asks_again_after_its_own_outage)
{
    group.is_steady = true;
    ck_assert(!HANDS_OVER_AFTER(.type = PLACER_STEADY));
    ck_assert(HANDS_OVER_AFTER(.type = PLACER_ANNOUNCEMENT, .node = "b",
                               .announcement = {.count = 1, .for_ms = 60000, .is_settled = true}));
    ck_assert(!HANDS_OVER_AFTER(.type = PLACER_ACCEPTED, .node = "b"));
    now_ns += 2 * S;
    ck_assert(!HANDS_OVER_AFTER(.type = PLACER_OTHER_EVENT));
    ck_assert(HANDS_OVER_AFTER(.type = PLACER_LINK_UP));
}

static const struct placer_effects *review_at(int64_t seconds)
{
    now_ns = (100 + seconds) * S;
    STEP(PLACER_REVIEW);
    return &effects;
}

static void lead_with_optional_failures(int failures)
{
    group.is_steady = true;
    group.optional_failures = failures;
    STEP(PLACER_STEADY);
}

TEST(leader_hands_over_to_the_fewest_optional_failures)
{
    lead_with_optional_failures(2);
    ck_assert(review_at(1)->queries);
    ck_assert(!HANDS_OVER_AFTER(.type = PLACER_RESPONSE, .node = "equal", .failures = 2));
    ck_assert(!review_at(2)->hands_over);
    ck_assert(!HANDS_OVER_AFTER(.type = PLACER_RESPONSE, .node = "better", .failures = 1));
    ck_assert(!HANDS_OVER_AFTER(.type = PLACER_RESPONSE, .node = "best", .failures = 0));
    ck_assert_str_eq(review_at(3)->successor, "best");
    ck_assert(!HANDS_OVER_AFTER(.type = PLACER_ACCEPTED, .node = "best") && !effects.cancels);
    ck_assert(!review_at(62)->queries && !effects.hands_over);
    ck_assert(review_at(63)->queries);
}

TEST(queries_slow_down_and_end_with_the_failure)
{
    int queries = 0;
    lead_with_optional_failures(2);
    for (int seconds = 1; seconds <= 32; seconds++) {
        queries += review_at(seconds)->queries;
    }
    ck_assert_int_eq(queries, 7);
    STEP(PLACER_RESPONSE, .node = "late");
    group.optional_failures = 0;
    ck_assert(!review_at(50)->queries && !effects.hands_over);
}

TEST(only_a_better_eligible_member_responds, .loops = 5)
{
    static const int failures[] = {1, 2, -1, 0, 0};
    group.optional_failures = failures[_i];
    group.is_enabled = _i != 3;
    placement->self->troubles = _i == 4 ? TROUBLE_FAILED : 0;
    STEP(PLACER_QUERY, .failures = 2);
    ck_assert(effects.responds == (_i == 0));
}

TEST(preempt_delay_restarts_after_each_interruption)
{
    group.preempt_delay_ns = 10 * S;
    ck_assert(review_at(1)->is_suspended && review_at(10)->is_suspended);
    ck_assert_int_eq(placer.review_ns, now_ns + S);
    ck_assert(!review_at(11)->is_suspended);
    group.may_lead = false;
    ck_assert(review_at(12)->is_suspended);
    group.may_lead = true;
    ck_assert(review_at(13)->is_suspended && review_at(22)->is_suspended);
    ck_assert(!review_at(23)->is_suspended);
    group.optional_failures = 1;
    group.preempt_delay_ns = 0;
    ck_assert(review_at(24)->is_suspended);
}

// Each row is worse than the plain host in its own criterion, and better in the last one.
static const struct host_record worse_hosts[] = {
    [CRITERION_TRANSPORT] = {.runners = 2, .is_off_transport = true},
    [CRITERION_CONFIRMATION] = {.runners = 2, .retry_ns = 1},
    [CRITERION_READINESS] = {.runners = 2, .condition.unready = "no"},
    [CRITERION_BACKOFF] = {.runners = 2, .backoff_end_ns = 101 * S},
    [CRITERION_RUNNERS] = {.fewer_failures = 2},
    [CRITERION_FAILED_START] = {.runners = 1, .troubles = TROUBLE_FAILED_START},
    [CRITERION_NEWCOMER] = {.runners = 1, .new_until_ns = 101 * S},
    [CRITERION_OPTIONAL_CHECKS] = {.runners = 1, .prefer = 9},
    [CRITERION_PREFER] = {.runners = 1, .fewer_failures = 1},
    [CRITERION_SENIORITY] = {.runners = 1, .fewer_failures = 1, .prefer = 1, .known_ns = 2},
};

TEST(first_criterion_that_differs_decides, .loops = CRITERION_NONE)
{
    const struct host_record plain = {
        .runners = 1, .fewer_failures = 1, .prefer = 1, .known_ns = 1};
    const struct comparison result = host_compare(&plain, &worse_hosts[_i], now_ns);
    ck_assert_int_eq(result.criterion, _i);
    ck_assert(result.is_first_better);
    ck_assert(!host_compare(&worse_hosts[_i], &plain, now_ns).is_first_better);
}

TEST(missing_runner_is_named_only_if_all_have_names)
{
    const struct host_record leader = {.runners = 3, .names = "run a\nrun\nrun\n"};
    struct host_record host = {.runners = 2, .names = "run a\nrun\n"};
    ck_assert_str_eq(host_missing_runner(&host, &leader), "run\nrun\n");
    host.runners = 3;
    ck_assert_ptr_null(host_missing_runner(&host, &leader));
    for (int i = 0; i < HOST_NAMES_BYTES; i++) {
        host_add_name(host.names, "xy");
    }
    ck_assert_str_eq(strrchr(host.names, 'x'), "xy\n");
}

static void hear_troubled(int troubles, int backoff_ms, const char *unready)
{
    struct placer_input input = {
        PLACER_ANNOUNCEMENT, .node = "b",
        .announcement = {
            .count = 1, .for_ms = 1000000, .backoff_ms = backoff_ms, .troubles = troubles}};
    snprintf(input.announcement.condition.unready, CONDITION_TEXT_MAX, "%s", unready);
    step(input);
}

TEST(hand_over_is_refused_during_backoff_and_without_readiness)
{
    lead_with(1);
    hear_troubled(TROUBLE_FAILED | TROUBLE_FAILED_START, 10000, "");
    ck_assert_int_eq(placement_refusal(placement, "b", now_ns), HINDRANCE_BACKOFF);
    now_ns += 10 * S;
    ck_assert(!is_refused("b"));
    hear_troubled(0, 0, "no");
    ck_assert_int_eq(placement_refusal(placement, "b", now_ns), HINDRANCE_NOT_READY);
    ck_assert_str_eq(successor(), "");
    end_command(true);
    ck_assert_str_eq(successor(), "b");
}

TEST(optional_check_moves_nothing_to_a_host_that_has_failed, .loops = 2)
{
    struct runner_entry runner = {.id = "r", .connection = &table};
    int index = runner_table_add(&table, &group, &runner);
    runner_table_report(&table.list[index], &group, RUNNER_STARTED);
    lead_with_optional_failures(1);
    hear_troubled(_i == 0 ? TROUBLE_FAILED : 0, 0, _i == 1 ? "no" : "");
    review_at(1);
    now_ns += S / 2;
    ck_assert(!HANDS_OVER_AFTER(.type = PLACER_RESPONSE, .node = "b"));
    hear_troubled(0, 0, "");
    ck_assert(HANDS_OVER_AFTER(.type = PLACER_OTHER_EVENT));
}

TEST(failed_start_is_remembered_until_a_repair, .loops = 3)
{
    strcpy(group.condition.unready, "no");
    placement->self->condition.is_starting = true;
    lead_with(1);
    now_ns += 60 * S;
    end_command(true);
    placement_set_leader(placement, false, now_ns);
    ck_assert_int_eq(review_at(1000)->announcement.troubles, TROUBLE_FAILED | TROUBLE_FAILED_START);
    if (_i == 0) {
        STEP(PLACER_RELOAD);
    } else if (_i == 1) {
        group.generation++;
    } else {
        group.condition.unready[0] = '\0';
    }
    ck_assert(review_at(1001)->announces);
    ck_assert_int_eq(effects.announcement.troubles, 0);
}

TEST(reboot_is_no_repair)
{
    placement_restore_failed_start(placement);
    strcpy(group.condition.unready, "no");
    group.generation++;
    review_at(1000);
    group.condition.unready[0] = '\0';
    review_at(1001);
    ck_assert(placement_has_failed_start(placement));
    STEP(PLACER_RELOAD);
    ck_assert(!placement_has_failed_start(placement));
}

static const struct {
    int failures_s[6]; // ends with 0
    int end_s;         // 0: they are no series
} series_rows[] = {{{100, 115, 130}, 175},
                   {{100, 200, 300, 800, 1100}, 1700},
                   {{100, 200, 300, 400}, 0},
                   {{100, 101, 130}, 0},
                   {{100, 115, 715}, 0}};

TEST(repeated_failures_count_until_they_have_ceased, .loops = 5)
{
    struct failure_series series = {0};
    for (int i = 0; series_rows[_i].failures_s[i] != 0; i++) {
        now_ns = series_rows[_i].failures_s[i] * S;
        ck_assert(!failure_series_lasts(&series, now_ns));
        failure_series_note(&series, now_ns);
    }
    for (; now_ns < 2000 * S; now_ns += S) {
        ck_assert(failure_series_lasts(&series, now_ns) == (now_ns < series_rows[_i].end_s * S));
    }
}

TEST(only_a_repeated_interruption_is_a_failed_start)
{
    lead_with(1);
    placement_command_ended(placement, true, true, now_ns);
    ck_assert_int_eq(placement->self->troubles, TROUBLE_FAILED);
    placement_set_leader(placement, false, now_ns);
    lead_with(1);
    placement_command_ended(placement, true, true, now_ns);
    ck_assert_int_eq(placement->self->troubles, TROUBLE_FAILED | TROUBLE_FAILED_START);
}

TEST(command_that_is_retried_has_no_failed_start_and_forms_a_series)
{
    placement->is_retried = true;
    for (int i = 0; i < SERIES_QUICK_FAILURES; i++) {
        ck_assert(!failure_series_lasts(&placement->series, now_ns));
        now_ns += 8 * S;
        lead_with(1);
        placement_command_ended(placement, true, false, now_ns);
        placement_set_leader(placement, false, now_ns);
        ck_assert_int_eq(placement->self->troubles, TROUBLE_FAILED);
    }
    ck_assert(failure_series_lasts(&placement->series, now_ns));
}

// The role ends at once. The runner is frozen, or its report was still on its way.
TEST(grace_period_needs_a_reported_start, .loops = 2)
{
    group = (struct group_view){.name = "g", .now_ns = 100 * S, .gap_ns = S, .is_steady = true};
    const struct runner_entry runner = {.id = "r", .grace_ns = 60 * S, .connection = &table};
    int index = runner_table_add(&table, &group, &runner);
    group.is_steady = false;
    runner_table_follow_role(&table, &group, 102 * S);
    if (_i == 1) {
        runner_table_report(&table.list[index], &group, RUNNER_STARTED);
    }
    ck_assert_int_eq(runner_table_busy_until_ns(&table, "g"), (_i == 1 ? 161 : 102) * S);
}

// A runner that restarts its command on an order has no reason to wait.
TEST(stopped_runner_need_not_start_before_the_next_renewal, .loops = 2)
{
    bool unresponsive[RUNNERS_MAX] = {0};
    group = (struct group_view){.name = "g", .now_ns = 100 * S, .gap_ns = S, .is_steady = true};
    int index =
        runner_table_add(&table, &group, &(struct runner_entry){.id = "r", .connection = &table});
    struct runner_entry *runner = &table.list[index];
    runner_table_report(runner, &group, RUNNER_STARTED);
    runner->is_restarting = _i == 1;
    runner_table_report(runner, &group, RUNNER_STOPPED);
    ck_assert_int_eq(runner_table_expire(&table, &group, unresponsive),
                     _i == 1 ? 102 * S : PLACEMENT_NEVER);

    runner_table_follow_role(&table, &group, 110 * S);
    ck_assert_int_eq(runner_table_expire(&table, &group, unresponsive), 102 * S);
    group.now_ns = 102 * S;
    runner_table_expire(&table, &group, unresponsive);
    ck_assert(unresponsive[index]);
}

TEST(address_gets_more_time_than_the_other_runners, .loops = 2)
{
    struct runner_entry runner = {.id = "job", .grace_ns = 60 * S, .connection = &table};
    group = (struct group_view){.name = "g", .now_ns = 100 * S, .gap_ns = S, .is_steady = true};
    runner_table_add(&table, &group, &runner);
    runner = (struct runner_entry){.id = "vip", .order = RUNNER_ADDRESS, .connection = &table};
    int index = runner_table_add(&table, &group, &runner);
    runner_table_report(&table.list[index], &group, RUNNER_STARTED);
    if (_i == 0) { // a start is reported on each connection
        runner.connection = &group;
        runner_table_add(&table, &group, &runner);
    }
    group.is_steady = false;
    runner_table_follow_role(&table, &group, 102 * S);
    ck_assert_int_eq(runner_table_stop_ns(&table.list[index], 1000 * S), (_i == 1 ? 163 : 102) * S);
}

TEST(crash_loop_gives_way_unless_a_resource_needs_the_lease)
{
    lead_with(1);
    ck_assert(!placement_should_give_way(placement));
    end_command(true);
    placement_set_runners(placement, 1, now_ns);
    ck_assert(placement_should_give_way(placement));
    placement->self->condition.needs_lease = true;
    ck_assert(!placement_should_give_way(placement));
}

TEST(paused_leader_does_not_give_way, .loops = 2)
{
    group.start_wait_ns = 5 * S;
    group.is_pinned = _i == 1;
    lead_with(1);
    end_command(true);
    review_at(1000);
    ck_assert(placer.gives_way == !group.is_pinned);
}
