// SPDX-License-Identifier: MIT
// How long a node waits after a beacon (D1): the table of the paper as numbers, d in gaps after
// the end of the cycle.

#include "core/election/slot_times.h"
#include "harness/test.h"

#define COUNT(array) ((int)(sizeof(array) / sizeof *(array)))

enum { S = 1000000000 };

// With a gap of 2 s: d of a delay.
static const struct params params = {.cycle_ns = 10 * NS_PER_S, .gap_ns = 2 * NS_PER_S};

#define ck_d(delay_ns, d) ck_assert_int_eq(delay_ns, 10 * NS_PER_S + (int64_t)((d)*2 * S))

// --- The line ----------------------------------------------------------------------------------

CASE("The line");

static const struct {
    uint32_t position;
    bool head_yields, python_in_order;
    double d;
} places[] = {
    // all ours
    {0, true, false, -1},
    {1, true, false, 1.5},
    {2, true, false, 2},
    {3, true, false, 2.25},
    {4, true, false, 2.35},
    {5, true, false, 2.35},
    {UINT32_MAX, true, false, 2.35},
    // a Python node leads: it ends its tag late
    {0, false, true, 0},
    {1, false, true, 2},
    {2, false, true, 2.2},
    {3, false, true, 2.3},
    {4, false, true, 2.35},
    {63, false, true, 2.35},
    // one of ours leads, and a Python node is in the line
    {0, true, true, -1},
    {1, true, true, 2},
    // each of the two has its own effect
    {0, false, false, 0},
    {1, false, false, 1.5},
};

TEST(d1_the_line, .loops = COUNT(places))
{
    struct slot_position line = {places[_i].position, places[_i].head_yields,
                                 places[_i].python_in_order};
    ck_d(slot_times_scheduled_ns(&params, &line), places[_i].d);
}

TEST(d1_no_rounding_piles_up)
{
    struct params odd = {.cycle_ns = 1000000007, .gap_ns = 100000999};
    struct slot_position line = {.position = 1};
    ck_assert_int_eq(slot_times_scheduled_ns(&odd, &line), 1000000007 + 150001498); // 1.5 gap
    ck_assert_int_eq(slot_times_head_ns(&odd), 1000000007 + 270002697);             // 2.7 gap
}

TEST(d1_the_longest_gap_does_not_overflow)
{
    struct params longest = {.cycle_ns = 86400 * NS_PER_S, .gap_ns = 3600 * NS_PER_S};
    ck_assert_int_eq(slot_times_head_ns(&longest), (86400 + 9720) * NS_PER_S);
}

// --- The others --------------------------------------------------------------------------------

CASE("The others");

TEST(d1_the_last_resort)
{
    ck_d(slot_times_unscheduled_ns(&params, 0, false), 2.4);
    ck_d(slot_times_unscheduled_ns(&params, 0, true), 2.4 + 5); // and one cycle
}

TEST(d1_the_sender_of_the_last_beacon)
{
    ck_d(slot_times_head_ns(&params), 2.7);
}

TEST(d1_not_ready)
{
    ck_d(slot_times_not_ready_ns(&params, slot_times_head_ns(&params)), 2.7 + 4.6);
}

TEST(e1_a_turn_is_late_between_the_times_of_places_0_and_1)
{
    ck_d(slot_times_missed_turn_ns(&params, true), 0.25);
    ck_d(slot_times_missed_turn_ns(&params, false), 1);
}

TEST(d2_a_renewal_stands_two_slacks_before_the_tag_ends)
{
    // -1, and slack = gap/20 + cycle/1000 = 0.11 s
    ck_assert_int_eq(slot_times_renewal_ns(&params), 8 * NS_PER_S - 220000000);
}

// --- Spread ------------------------------------------------------------------------------------

CASE("Spread");

static int64_t last_resort(uint64_t spread)
{
    return slot_times_unscheduled_ns(&params, spread, false);
}

static const struct {
    int64_t (*delay)(uint64_t spread);
    int64_t from_ns, to_ns;
} spreads[] = {
    {last_resort, 14800000000, 15200000000}, // d = 2.4 to 2.6
};

TEST(d1_spread_evenly_and_not_over_its_bounds, .loops = COUNT(spreads))
{
    int64_t width_ns = spreads[_i].to_ns - spreads[_i].from_ns;
    ck_assert_int_eq(spreads[_i].delay(0), spreads[_i].from_ns);
    ck_assert_int_eq(spreads[_i].delay((uint64_t)width_ns), spreads[_i].to_ns);
    ck_assert_int_eq(spreads[_i].delay((uint64_t)width_ns + 1), spreads[_i].from_ns);
    ck_assert_int_eq(spreads[_i].delay((uint64_t)width_ns / 2), spreads[_i].from_ns + width_ns / 2);
    ck_assert_int_ge(spreads[_i].delay(UINT64_MAX), spreads[_i].from_ns);
    ck_assert_int_le(spreads[_i].delay(UINT64_MAX), spreads[_i].to_ns);
}

// --- What follows from the table ---------------------------------------------------------------

CASE("What follows from the table");

TEST(d1_whoever_stands_further_back_waits_longer, .loops = 4)
{
    struct slot_position line = {.head_yields = _i & 1, .python_in_order = _i & 2};
    int64_t before_ns = 0;
    for (line.position = 0; line.position < 5; line.position++) {
        int64_t delay_ns = slot_times_scheduled_ns(&params, &line);
        ck_assert_int_gt(delay_ns, before_ns);
        before_ns = delay_ns;
    }
    ck_assert_int_gt(slot_times_unscheduled_ns(&params, 0, false), before_ns);
    ck_assert_int_gt(slot_times_head_ns(&params),
                     slot_times_unscheduled_ns(&params, 400000000, false));
    struct slot_position first = {.position = 0};
    ck_assert_int_ge(slot_times_not_ready_ns(&params, slot_times_scheduled_ns(&params, &first)),
                     slot_times_unscheduled_ns(&params, 400000000, false) + 2 * params.gap_ns);
}

// The head's beacon and that of the next may each come a gap earlier or later than another's.
TEST(e1_no_latency_makes_a_turn_of_place_0_late_or_one_of_place_1_early, .loops = 2)
{
    struct slot_position line = {.position = 0, .head_yields = _i > 0, .python_in_order = _i == 0};
    int64_t silence_ns = slot_times_missed_turn_ns(&params, line.head_yields);
    ck_assert_int_le(slot_times_scheduled_ns(&params, &line) + params.gap_ns, silence_ns);
    line.position = 1;
    ck_assert_int_ge(slot_times_scheduled_ns(&params, &line) - params.gap_ns, silence_ns);
}
