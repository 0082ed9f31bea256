// SPDX-License-Identifier: MIT
// The length and the cause of a station's absence.
#include "base/util/time_units.h"
#include "harness/test.h"
#include "presence/stations/station_absence.h"

enum { EPOCH_S = 1800000000, LEAVE_AFTER_S = 30 };

// The last report is at 0 s, a will at 170 s, the leave at 200 s, and the return at 1000 s.
static const struct {
    enum name_reason reason;
    struct station_ages ages;
    int jump_s; // of the wall clock, after the leave
    bool is_unseen;
    bool was_restarted; // the agent, after the leave
    bool has_gap;       // the agent could not hear for some time before the will
    struct {
        uint32_t seconds;
        enum absence_cause cause;
    } expected;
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
    // The agent has missed reports.
    {NAME_EXPIRED, {5000, 4000}, .is_unseen = true, .expected = {0, ABSENCE_UNKNOWN}},
    {NAME_LOST, {900, 890}, .has_gap = true, .expected = {830, ABSENCE_UNKNOWN}},
    {NAME_LOST, {40, 10}, .has_gap = true, .expected = {830, ABSENCE_REBOOTED}},
    // The wall clock counts only after a restart, and only without a step.
    {NAME_LOST, {5000, 4000}, .jump_s = 9000, .expected = {830, ABSENCE_NETWORK}},
    {NAME_LOST, {40, 10}, .jump_s = -9000, .expected = {830, ABSENCE_REBOOTED}},
    {NAME_LOST, {40, 10}, .was_restarted = true, .expected = {830, ABSENCE_REBOOTED}},
    {NAME_LOST, {40, 10}, .jump_s = 9000, .was_restarted = true, .expected = {0, ABSENCE_UNKNOWN}},
};

static int64_t wall_ms(int64_t seconds)
{
    return (EPOCH_S + seconds) * MS_PER_S;
}

static struct register_time time_at(int64_t seconds)
{
    return (struct register_time){(seconds + 1) * NS_PER_S, wall_ms(seconds)};
}

CASE("R17: causes");

TEST(return_has_a_cause_only_if_it_is_certain, .loops = sizeof returns / sizeof *returns)
{
    const bool has_will = returns[_i].reason != NAME_EXPIRED;
    struct register_entry entry = {
        .ended_ns = time_at(200).ns,
        .row = {.state = NAME_OFFLINE, .seen_ms = wall_ms(0)},
        .observed = {.reason = returns[_i].reason,
                     .began_ns = returns[_i].is_unseen ? 0 : time_at(has_will ? 170 : 0).ns,
                     .returned_ns = time_at(1000).ns,
                     .follows_report = !returns[_i].has_gap,
                     .ages = returns[_i].ages}};
    station_absence_begin(&entry, time_at(200));
    if (returns[_i].was_restarted) {
        entry.absence_learned = time_at(900);
        entry.has_made_leave = false;
    }
    station_absence_end(
        &entry, (struct register_time){time_at(1000).ns, wall_ms(1000 + returns[_i].jump_s)});
    ck_assert_uint_eq(entry.row.absences[0].absent_s, returns[_i].expected.seconds);
    ck_assert_int_eq(entry.row.absences[0].cause, returns[_i].expected.cause);
}

CASE("R17: short");

TEST(restart_within_a_second_is_not_blamed_on_the_network)
{
    struct register_entry entry = {.row = {.state = NAME_OFFLINE, .seen_ms = wall_ms(0)},
                                   .observed = {.reason = NAME_LOST,
                                                .began_ns = NS_PER_S,
                                                .returned_ns = 3 * NS_PER_S / 2,
                                                .ages = {5000, 1}}};
    station_absence_begin(&entry, time_at(0));
    station_absence_end(&entry, (struct register_time){3 * NS_PER_S / 2, wall_ms(0) + 500});
    ck_assert_uint_eq(entry.row.absences[0].absent_s, 1);
    ck_assert_int_eq(entry.row.absences[0].cause, ABSENCE_UNKNOWN);
}

CASE("R18: behind");

TEST(wall_clock_that_is_behind_the_counted_time_gives_no_length)
{
    struct register_entry entry = {
        .ended_ns = time_at(100).ns,
        .absence_learned = time_at(900),
        .row = {.state = NAME_OFFLINE, .absences = {{.left_ms = wall_ms(500), .is_open = true}}}};
    absence_end(&entry, time_at(1000));
    ck_assert_int_eq(entry.row.absences[0].joined_ms, wall_ms(1000));
    ck_assert_int_eq(entry.row.absences[0].missing_ms, 0);
}

CASE("R19: join");

static const struct register_row offline = {
    .state = NAME_OFFLINE, .since_ms = 100000, .absences = {{.left_ms = 100000, .is_open = true}}};

// It comes at once, or late with an `absent` that reaches back to the leave, or with a shorter one.
TEST(join_of_an_older_release_ends_only_the_absence_that_it_follows, .loops = 3)
{
    struct register_row row = {
        .state = NAME_ONLINE, .since_ms = 500000, .absent_s = _i == 1 ? 430 : 50};
    absences_merge(&row, &offline, _i == 0);
    ck_assert(!row.absences[0].is_open);
    ck_assert_int_eq(row.absences[0].left_ms, 100000);
    ck_assert_int_eq(row.absences[0].joined_ms, _i < 2 ? 500000 : 0);
    ck_assert_uint_eq(row.absences[0].absent_s, _i < 2 ? row.absent_s : 0);
}

CASE("R19: leave");

// Its maker has seen the name before the first leave, or after it. The row has a record, or none.
TEST(second_leave_is_another_absence_only_if_the_name_was_seen_between, .loops = 4)
{
    const bool was_seen = _i % 2 != 0;
    struct register_row row = {
        .state = NAME_OFFLINE, .since_ms = 300000, .seen_ms = was_seen ? 200000 : 50000};
    if (_i < 2) {
        row.absences[0] = (struct absence){.left_ms = row.since_ms, .is_open = true};
    }
    absences_merge(&row, &offline, false);
    ck_assert(row.absences[0].is_open && !row.absences[1].is_open);
    ck_assert_int_eq(row.absences[0].left_ms, was_seen ? 300000 : 100000);
}
