// SPDX-License-Identifier: MIT
// The shard rules N1 to N8, for the node "m" with four shards and the default gap of 1.5 s. It
// connects at 1 s, so it may want shards from 4 s on and take them from 5.5 s on.
#include <check.h>

#include "core/shards/shard_plan.h"
#include "script.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>

static struct script *s;
static double now_s;
static bool acknowledges; // every message of the node counts at once
static char seen[65536];  // the lines about shards since the last forget_lines()

static void collect(void)
{
    for (const char *line = transcript(s); *line != '\0';) {
        char text[256];
        size_t len = strcspn(line, "\n") + 1, used = strlen(seen);
        snprintf(text, sizeof text, "%.*s", (int)len, line);
        if (strstr(text, "shards") != NULL || strstr(text, "  N") != NULL ||
            strstr(text, " ! ") != NULL) {
            snprintf(seen + used, sizeof seen - used, "%s", text);
        }
        line += len;
    }
}

static void forget_lines(void)
{
    collect();
    seen[0] = '\0';
}

static bool has(const char *text)
{
    collect();
    return strstr(seen, text) != NULL;
}

#define SEES(text) ck_assert_msg(has(text), "no \"%s\" in:\n%s", (text), seen)
#define LACKS(text) ck_assert_msg(!has(text), "\"%s\" in:\n%s", (text), seen)

// Advances in steps of 0.05 s, with an acknowledgement after each.
static void go_to(double end_s)
{
    while (now_s < end_s - 1e-6) {
        now_s = fmin(round(now_s * 20 + 1) / 20, end_s);
        at(s, now_s);
        if (acknowledges) {
            proof(s, now_s);
            at(s, now_s);
        }
        collect();
    }
}

static void set_shards(int64_t layout, bool has_program)
{
    take_input(s, (struct input){.type = INPUT_SHARDS, .shards = {layout, 4, has_program, true}});
}

static void set_up(void)
{
    s = script_new();
    script_config(s)->lease_ns = 100 * NS_PER_S;
    now_s = 1;
    acknowledges = true;
    seen[0] = '\0';
    at(s, now_s);
    link_up(s);
    set_shards(4, true);
}

static void tear_down(void)
{
    script_free(s);
}

// What differs from a ready node "a" of the same layout. The sets are bit masks.
struct other {
    uint8_t owns, wants;
    bool unready;
    int64_t layout, seq, epoch;
    uint64_t nonce;
    uint32_t for_ms;
};

static void hear(struct other other)
{
    struct message m = {
        .type = MESSAGE_SHARDS, .node = {"a", 1}, .unready = other.unready, .epoch = other.epoch};
    m.nonce = other.nonce != 0 ? other.nonce : 7;
    m.lease.seq = other.seq != 0 ? other.seq : llround(now_s * 1000);
    m.lease.for_ms = other.for_ms != 0 ? other.for_ms : 3000;
    m.shards = (struct shard_fields){
        other.layout != 0 ? other.layout : 4, {&other.owns, 1}, {&other.wants, 1}};
    hear_built(s, &m);
}

#define HEAR(...) hear((struct other){__VA_ARGS__})

static void own_all(void)
{
    go_to(6);
    SEES("5.500 shards start 0-3 until=8.440");
    forget_lines();
}

static void release(int shard)
{
    take_input(s, (struct input){.type = INPUT_SHARD_RELEASE, .number = shard});
}

// --- N1 ------------------------------------------------------------------------------------------

static const struct other blockers[] = {
    {.owns = 15, .unready = true}, {.owns = 1, .unready = true, .layout = 5}, {.wants = 15}};

START_TEST(record_blocks_for_lease_and_gap)
{
    go_to(3);
    hear(blockers[_i]);
    go_to(8);
    SEES("7.500 shards start 0-");
    LACKS("5.500 shards start");
}
END_TEST

START_TEST(record_outlasts_old_message_namesake_and_leave)
{
    go_to(3);
    HEAR(.owns = 15, .unready = true);
    HEAR(.unready = true, .nonce = 8, .seq = 9000);
    hear_left(s, "a", 7);
    gone(s, "a");
    go_to(3.1);
    HEAR(.owns = 15, .unready = true, .for_ms = 1);
    HEAR(.unready = true, .seq = 1);
    go_to(8);
    SEES("7.500 shards start 0-3");
}
END_TEST

START_TEST(lease_of_record_is_limited)
{
    HEAR(.owns = 15, .unready = true, .for_ms = LEASE_MAX_MS);
    go_to(26);
    SEES("25.500 shards start 0-3");
}
END_TEST

START_TEST(evicted_record_still_blocks)
{
    go_to(4.5);
    HEAR(.owns = 15, .unready = true);
    go_to(4.6);
    for (uint64_t i = 0; i < SHARD_RECORDS_MAX; i++) {
        HEAR(.unready = true, .nonce = 100 + i);
    }
    go_to(9);
    SEES("N1");
    LACKS("start");
}
END_TEST

START_TEST(shard_beyond_named_layout_is_dropped)
{
    set_shards(5000, true);
    go_to(3);
    HEAR(.owns = 31, .layout = 5000);
    SEES("! a number");
    own_all();
}
END_TEST

// --- N2 ------------------------------------------------------------------------------------------

START_TEST(newcomer_listens_for_a_lease)
{
    go_to(3.95);
    LACKS("shards");
    go_to(4);
    SEES("4.000 > shards wants 0-3");
}
END_TEST

START_TEST(reconnected_node_does_not_shorten_its_record)
{
    own_all();
    link_down(s);
    SEES("6.000 shards stop 0-3 link");
    link_up(s);
    HEAR(.layout = 5);
    go_to(8.95);
    LACKS("> shards");
}
END_TEST

START_TEST(missed_messages_restart_listening)
{
    const enum input_type causes[] = {INPUT_OVERRUN, INPUT_SHARDS_MISSED, INPUT_LINK_UP};
    go_to(5);
    take_input(s, (struct input){.type = causes[_i]});
    go_to(10);
    SEES("9.500 shards start 0-3");
}
END_TEST

START_TEST(new_gap_shortens_lease_and_restarts_listening)
{
    struct params params = params_default;
    params.version = 1;
    params.gap_ns /= 3;
    go_to(3);
    HEAR(.owns = 3, .unready = true);
    go_to(6);
    set_params(s, &params);
    SEES("6.000 shards until=6.980");
    go_to(10);
    SEES("9.500 shards start 0-1");
}
END_TEST

START_TEST(other_layout_keeps_node_out)
{
    for (int second = 2; second <= 8; second++) {
        go_to(second);
        HEAR(.layout = 5);
    }
    SEES("N2: a");
    SEES("> shards unready");
    LACKS("wants");
}
END_TEST

START_TEST(endless_moves_do_not_starve_a_join)
{
    for (int second = 2; second <= 10; second++) {
        go_to(second);
        HEAR(.owns = 3);
        go_to(second + 0.05);
        HEAR(.owns = 1, .wants = 2);
    }
    SEES("> shards wants");
}
END_TEST

START_TEST(lower_layout_wins_when_both_are_ready)
{
    go_to(4.5);
    forget_lines();
    HEAR(.layout = _i == 0 ? 3 : 5, .wants = 1);
    go_to(5);
    ck_assert(has("unready") == (_i == 0));
}
END_TEST

START_TEST(recovered_node_stays_unready_for_a_lease)
{
    go_to(4.5);
    enable(s, false);
    go_to(4.6);
    enable(s, true);
    go_to(10);
    SEES("9.000 shards start 0-3");
}
END_TEST

// --- N3 ------------------------------------------------------------------------------------------

START_TEST(unacknowledged_messages_do_not_renew)
{
    own_all();
    acknowledges = false;
    go_to(9);
    SEES("8.890 shards stop 0-3 lease");
}
END_TEST

START_TEST(acknowledgement_does_not_cover_lost_messages)
{
    own_all();
    acknowledges = false;
    go_to(6.9);
    take_input(s, (struct input){.type = INPUT_OVERRUN});
    proof(s, 6.9);
    LACKS("until");
}
END_TEST

START_TEST(want_from_before_until_proves_nothing)
{
    go_to(4.2);
    HEAR(.owns = 15, .unready = true);
    acknowledges = false;
    go_to(10);
    LACKS("owns");
}
END_TEST

START_TEST(leaving_releases_only_stopped_work)
{
    own_all();
    take_input(s, (struct input){.type = INPUT_SHARDS, .shards = {4, 4, true, _i == 0}});
    stop(s);
    SEES("stop 0-3 stop");
    ck_assert(has("> shards unready\n") == (_i == 1));
}
END_TEST

// --- N4 ------------------------------------------------------------------------------------------

START_TEST(want_must_be_a_gap_old)
{
    own_all();
}
END_TEST

START_TEST(want_must_count)
{
    go_to(3);
    acknowledges = false;
    go_to(12);
    SEES("wants 0-3");
    LACKS("owns");
}
END_TEST

START_TEST(want_that_counts_late_is_withdrawn)
{
    go_to(3);
    acknowledges = false;
    go_to(5.6);
    acknowledges = true;
    go_to(8.5);
    LACKS("owns");
}
END_TEST

// The want was sent at 4 s, and may have reached the broker only at 5 s.
START_TEST(gap_begins_when_the_want_counts)
{
    go_to(3.95);
    acknowledges = false;
    go_to(4.95);
    acknowledges = true;
    go_to(7);
    SEES("6.500 > shards owns 0-3");
}
END_TEST

START_TEST(work_starts_when_the_taking_counts)
{
    go_to(5.3);
    acknowledges = false;
    go_to(5.7);
    proof(s, 5.4);
    SEES("5.500 > shards owns 0-3");
    LACKS("start");
    proof(s, 5.5);
    SEES("5.700 shards start 0-3");
}
END_TEST

// The sender's epoch is the lower one.
START_TEST(taking_that_has_not_counted_yields_to_an_owner)
{
    go_to(5.3);
    acknowledges = false;
    go_to(5.7);
    HEAR(.owns = 1);
    proof(s, 5.5);
    SEES("5.700 shards start 1-3");
}
END_TEST

START_TEST(nothing_is_taken_before_the_backlog_is_read)
{
    go_to(5.45);
    sleep_until(s, now_s = _i == 0 ? 5.51 : 5.7);
    more_waits(s, true);
    if (_i == 0) {
        HEAR(.unready = true, .nonce = 9);
    } else {
        timer(s); // late, so a pause begins
    }
    HEAR(.owns = 15, .unready = true);
    go_to(7);
    LACKS("owns");
}
END_TEST

START_TEST(epoch_exceeds_those_received)
{
    HEAR(.unready = true, .epoch = EPOCH_MAX / 2);
    own_all();
    HEAR(.owns = 15, .epoch = EPOCH_MAX / 2);
    LACKS("conflict");
    HEAR(.owns = 15, .epoch = EPOCH_MAX / 2 + 1, .seq = 7000);
    SEES("conflict");
}
END_TEST

// --- N5 to N8 ------------------------------------------------------------------------------------

START_TEST(shard_is_released_after_its_work_has_stopped)
{
    own_all();
    HEAR(.wants = 12);
    go_to(8);
    SEES("7.500 shards stop 2-3 handover");
    LACKS("owns 0-1");
    release(0);
    release(2);
    go_to(8.1);
    SEES("8.000 > shards owns 0-1 3");
}
END_TEST

START_TEST(message_with_an_older_epoch_is_only_answered)
{
    own_all();
    HEAR(.owns = 15, .epoch = 1);
    go_to(6.2);
    SEES("6.138 > shards owns 0-3");
    LACKS("stop");
}
END_TEST

START_TEST(disabled_node_waits_for_takers_but_unhealthy_node_does_not)
{
    own_all();
    HEAR(.owns = 0);
    if (_i == 0) {
        set_shards(4, false);
    } else {
        take_input(s, (struct input){.type = INPUT_HEALTH, .number = 0});
    }
    for (int second = 7; second <= 13; second++) {
        go_to(second);
        HEAR(.owns = 0);
    }
    SEES(_i == 0 ? "12.000 shards stop 0-3 disabled" : "6.000 shards stop 0-3 disabled");
}
END_TEST

START_TEST(conflict_stops_shard_and_keeps_it_listed)
{
    own_all();
    HEAR(.owns = 1, .unready = true, .epoch = EPOCH_MAX, .layout = _i == 0 ? 4 : 5);
    SEES(_i == 0 ? "6.000 shards stop 0 conflict" : "6.000 shards stop 0-3 conflict");
    SEES("6.000 > shards owns 0-3");
    release(0);
    go_to(7.45);
    LACKS("owns 1-3");
    go_to(7.5);
    SEES("owns 1-3");
}
END_TEST

START_TEST(plan_moves_the_minimum)
{
    const struct shard_set none = {0}, four = {{0x0f}}, three = {{0x70}};
    const struct shard_set *const owns[] = {&none, &three, &four};
    const uint16_t expected[] = {2, 2, 0, 0, 1, 1, 1};
    uint16_t targets[7];
    shard_plan(owns, 3, 7, targets);
    ck_assert_mem_eq(targets, expected, sizeof expected);
}
END_TEST

START_TEST(idle_owner_sends_every_015_lease)
{
    own_all();
    go_to(7);
    ck_assert_str_eq(seen, "6.400 > shards owns 0-3\n6.400 shards until=9.340\n"
                           "6.850 > shards owns 0-3\n6.850 shards until=9.790\n");
}
END_TEST

START_TEST(want_is_answered_and_repeated_for_overdue_owner)
{
    go_to(3);
    HEAR(.owns = 1, .unready = true);
    go_to(6.4);
    SEES("6.138 > shards owns 1-3 wants 0");
    SEES("6.325 > shards owns 1-3 wants 0");
    go_to(8.2);
    HEAR(.wants = 1);
    SEES("8.200 > shards owns 0-3");
}
END_TEST

static TCase *add_case(Suite *suite, const char *name)
{
    TCase *tests = tcase_create(name);
    tcase_add_checked_fixture(tests, set_up, tear_down);
    tcase_set_timeout(tests, 20);
    suite_add_tcase(suite, tests);
    return tests;
}

int main(void)
{
    Suite *suite = suite_create("shards");
    TCase *tests = add_case(suite, "N1: records");
    tcase_add_loop_test(tests, record_blocks_for_lease_and_gap, 0, 3);
    tcase_add_test(tests, record_outlasts_old_message_namesake_and_leave);
    tcase_add_test(tests, lease_of_record_is_limited);
    tcase_add_test(tests, evicted_record_still_blocks);
    tcase_add_test(tests, shard_beyond_named_layout_is_dropped);
    tests = add_case(suite, "N2: readiness");
    tcase_add_test(tests, newcomer_listens_for_a_lease);
    tcase_add_test(tests, reconnected_node_does_not_shorten_its_record);
    tcase_add_loop_test(tests, missed_messages_restart_listening, 0, 3);
    tcase_add_test(tests, new_gap_shortens_lease_and_restarts_listening);
    tcase_add_test(tests, endless_moves_do_not_starve_a_join);
    tcase_add_test(tests, other_layout_keeps_node_out);
    tcase_add_loop_test(tests, lower_layout_wins_when_both_are_ready, 0, 2);
    tcase_add_test(tests, recovered_node_stays_unready_for_a_lease);
    tests = add_case(suite, "N3: lease");
    tcase_add_test(tests, unacknowledged_messages_do_not_renew);
    tcase_add_test(tests, acknowledgement_does_not_cover_lost_messages);
    tcase_add_test(tests, want_from_before_until_proves_nothing);
    tcase_add_loop_test(tests, leaving_releases_only_stopped_work, 0, 2);
    tests = add_case(suite, "N4: taking");
    tcase_add_test(tests, want_must_be_a_gap_old);
    tcase_add_test(tests, want_must_count);
    tcase_add_test(tests, taking_that_has_not_counted_yields_to_an_owner);
    tcase_add_test(tests, gap_begins_when_the_want_counts);
    tcase_add_test(tests, want_that_counts_late_is_withdrawn);
    tcase_add_test(tests, work_starts_when_the_taking_counts);
    tcase_add_loop_test(tests, nothing_is_taken_before_the_backlog_is_read, 0, 2);
    tcase_add_test(tests, epoch_exceeds_those_received);
    tests = add_case(suite, "N5: giving");
    tcase_add_test(tests, shard_is_released_after_its_work_has_stopped);
    tcase_add_loop_test(tests, disabled_node_waits_for_takers_but_unhealthy_node_does_not, 0, 2);
    tests = add_case(suite, "N6: conflicts");
    tcase_add_test(tests, message_with_an_older_epoch_is_only_answered);
    tcase_add_loop_test(tests, conflict_stops_shard_and_keeps_it_listed, 0, 2);
    tests = add_case(suite, "N7: plan");
    tcase_add_test(tests, plan_moves_the_minimum);
    tests = add_case(suite, "N8: sending");
    tcase_add_test(tests, idle_owner_sends_every_015_lease);
    tcase_add_test(tests, want_is_answered_and_repeated_for_overdue_owner);
    SRunner *runner = srunner_create(suite);
    srunner_run_all(runner, CK_NORMAL);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
