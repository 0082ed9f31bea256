// SPDX-License-Identifier: MIT
// The length and the cause of a station's absence.
#include "presence/station_absence.h"
#include "util/time_units.h"

#include <check.h>
#include <stdlib.h>

enum { EPOCH_S = 1800000000, LEAVE_AFTER_S = 30 };

// The last report is at 0 s, the leave at 200 s, and the return at 1000 s.
static const struct {
    enum name_reason reason;
    struct station_ages ages;
    int jump_s; // of the wall clock, after the leave
    bool is_unseen;
    struct station_absence expected;
} returns[] = {
    {NAME_LOST, {40, 10}, .expected = {830, ABSENCE_REBOOTED}},
    {NAME_LOST, {900, 890}, .expected = {830, ABSENCE_REBOOTED}},
    {NAME_LEFT, {40, 0}, .expected = {830, ABSENCE_REBOOTED}},
    {NAME_LOST, {UINT32_MAX, 1}, .expected = {830, ABSENCE_RESTARTED}},
    {NAME_UNHEALTHY, {5000, 1}, .expected = {830, ABSENCE_RESTARTED}},
    {NAME_LOST, {5000, 1000}, .expected = {830, ABSENCE_NETWORK}},
    {NAME_EXPIRED, {0, 4000}, .expected = {1000, ABSENCE_NETWORK}},
    // A drained or unhealthy station has had its network.
    {NAME_LEFT, {5000, 4000}, .expected = {830, ABSENCE_UNKNOWN}},
    {NAME_UNHEALTHY, {5000, 4000}, .expected = {830, ABSENCE_UNKNOWN}},
    // The start is too close to the last report.
    {NAME_LOST, {5000, 997}, .expected = {830, ABSENCE_UNKNOWN}},
    {NAME_LOST, {997, 10}, .expected = {830, ABSENCE_UNKNOWN}},
    // A fact is missing.
    {NAME_LOST, {0, 0}, .expected = {830, ABSENCE_UNKNOWN}},
    {NAME_LOST, {0, 10}, .expected = {830, ABSENCE_UNKNOWN}},
    {NAME_LOST, {5000, 0}, .expected = {830, ABSENCE_UNKNOWN}},
    {NAME_EXPIRED, {5000, 4000}, .is_unseen = true, .expected = {830, ABSENCE_UNKNOWN}},
    // The clocks differ.
    {NAME_LOST, {5000, 4000}, .jump_s = 9000, .expected = {9830, ABSENCE_UNKNOWN}},
    {NAME_LOST, {40, 10}, .jump_s = -9000, .expected = {830, ABSENCE_UNKNOWN}},
    {NAME_LOST, {40, 10}, .jump_s = 9000, .expected = {9830, ABSENCE_REBOOTED}},
};

static int64_t wall_ms(int64_t seconds)
{
    return (EPOCH_S + seconds) * MS_PER_S;
}

START_TEST(return_has_a_cause_only_if_it_is_certain)
{
    const struct register_entry entry = {
        .ended_ns = 200 * NS_PER_S,
        .row = {.state = NAME_OFFLINE,
                .reason = returns[_i].reason,
                .since_ms = wall_ms(200),
                .seen_ms = returns[_i].is_unseen ? 0 : wall_ms(0)}};
    const struct register_time now = {1000 * NS_PER_S, wall_ms(1000 + returns[_i].jump_s)};
    const struct station_absence absence =
        absence_explain(&entry, returns[_i].ages, now, LEAVE_AFTER_S * NS_PER_S);
    ck_assert_uint_eq(absence.seconds, returns[_i].expected.seconds);
    ck_assert_int_eq(absence.cause, returns[_i].expected.cause);
}
END_TEST

START_TEST(restart_within_a_second_is_not_blamed_on_the_network)
{
    const struct register_entry entry = {.row = {.state = NAME_OFFLINE,
                                                 .reason = NAME_LOST,
                                                 .since_ms = wall_ms(0),
                                                 .seen_ms = wall_ms(0)}};
    const struct register_time now = {NS_PER_S / 2, wall_ms(0) + 500};
    ck_assert_int_eq(absence_explain(&entry, (struct station_ages){5000, 1}, now, 0).cause,
                     ABSENCE_UNKNOWN);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("station_absence");
    TCase *tests = tcase_create("returns");
    tcase_add_loop_test(tests, return_has_a_cause_only_if_it_is_certain, 0,
                        sizeof returns / sizeof *returns);
    tcase_add_test(tests, restart_within_a_second_is_not_blamed_on_the_network);
    suite_add_tcase(suite, tests);
    SRunner *runner = srunner_create(suite);
    srunner_run_all(runner, CK_ENV);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
