// SPDX-License-Identifier: MIT
// Tests the functions that compute how long a node waits after the head's beacon before it sends
// its own. The head is the sender of the latest beacon. The expected times are those of the table
// in rule D1 of doc/protocol/beacons.md. A delay `d` stands for cycle + d gap.
//
// The ring is a node's list of the latest senders, and the schedule is the order in which nodes are
// due to send next. Position 0 sends first, and each later position only if all before it fail. An
// unscheduled node has no position. A Python node runs the Python library asyncactor instead of
// actord.

#include "core/election/slot_times.h"
#include "harness/test.h"

#define COUNT(array) ((int)(sizeof(array) / sizeof *(array)))

enum { S = 1000000000 };

// The cycle is 10 s and the gap 2 s, so one cycle is 5 gap.
static const struct params params = {.cycle_ns = 10 * NS_PER_S, .gap_ns = 2 * NS_PER_S};

#define ck_delay(delay_ns, d) ck_assert_int_eq(delay_ns, 10 * NS_PER_S + (int64_t)((d)*2 * S))

// --- Nodes in the schedule ----------------------------------------------------------------------

CASE("Nodes in the schedule");

// With `may_overlap_head`, position 0 may send during the last gap of the head's turn.
static const struct {
    uint32_t position;
    bool may_overlap_head, has_python_node;
    double d;
} positions[] = {
    // All nodes run actord.
    {0, true, false, -1},
    {1, true, false, 1.5},
    {2, true, false, 2},
    {3, true, false, 2.25},
    {4, true, false, 2.35},
    {5, true, false, 2.35},
    {UINT32_MAX, true, false, 2.35},
    // The head is a Python node, which holds its turn longer.
    {0, false, true, 0},
    {1, false, true, 2},
    {2, false, true, 2.2},
    {3, false, true, 2.3},
    {4, false, true, 2.35},
    {63, false, true, 2.35},
    // The head runs actord, and a Python node is in the schedule.
    {0, true, true, -1},
    {1, true, true, 2},
    // The kind of head affects only position 0.
    {0, false, false, 0},
    {1, false, false, 1.5},
};

TEST(d1_each_position_has_its_delay, .loops = COUNT(positions))
{
    struct slot_position order = {positions[_i].position, positions[_i].may_overlap_head,
                                  positions[_i].has_python_node};
    ck_delay(slot_times_scheduled_ns(&params, &order), positions[_i].d);
}

TEST(d1_delay_is_exact_to_the_nanosecond)
{
    struct params odd = {.cycle_ns = 1000000007, .gap_ns = 100000999};
    struct slot_position order = {.position = 1};
    ck_assert_int_eq(slot_times_scheduled_ns(&odd, &order), 1000000007 + 150001498); // 1.5 gap
    ck_assert_int_eq(slot_times_head_ns(&odd), 1000000007 + 270002697);              // 2.7 gap
}

TEST(d1_the_longest_gap_does_not_overflow)
{
    struct params longest = {.cycle_ns = 86400 * NS_PER_S, .gap_ns = 3600 * NS_PER_S};
    ck_assert_int_eq(slot_times_head_ns(&longest), (86400 + 9720) * NS_PER_S);
}

// --- Other delays -------------------------------------------------------------------------------

CASE("Other delays");

// The ring is alive if its head and another of its nodes can take turns.
TEST(d1_unscheduled_node_waits_an_extra_cycle_if_the_ring_is_alive)
{
    ck_delay(slot_times_unscheduled_ns(&params, 0, false), 2.4);
    ck_delay(slot_times_unscheduled_ns(&params, 0, true), 2.4 + 5); // one more cycle
}

TEST(d1_head_waits_a_cycle_and_2_7_gaps)
{
    ck_delay(slot_times_head_ns(&params), 2.7);
}

TEST(d1_node_that_is_not_ready_waits_4_6_gaps_longer)
{
    ck_delay(slot_times_not_ready_ns(&params, slot_times_head_ns(&params)), 2.7 + 4.6);
}

// If the next beacon comes later than this limit, the node at position 0 has missed its turn.
TEST(e1_limit_for_a_missed_turn_is_later_after_a_python_head)
{
    ck_delay(slot_times_missed_turn_ns(&params, true), 0.25);
    ck_delay(slot_times_missed_turn_ns(&params, false), 1);
}

// A node that is alone renews its turn with an early beacon. The slack is the margin for late
// timers and clock drift.
TEST(d2_renewal_is_sent_two_slacks_before_the_regular_time)
{
    // The regular time is cycle - gap, and slack = gap/20 + cycle/1000 = 0.11 s.
    ck_assert_int_eq(slot_times_renewal_ns(&params), 8 * NS_PER_S - 220000000);
}

// --- Spreading the unscheduled nodes ------------------------------------------------------------

CASE("Spreading the unscheduled nodes");

// `spread` is a number that differs between nodes, so that they do not all send at the same time.
static int64_t unscheduled_delay(uint64_t spread)
{
    return slot_times_unscheduled_ns(&params, spread, false);
}

static const struct {
    int64_t (*delay)(uint64_t spread);
    int64_t from_ns, to_ns;
} spreads[] = {
    {unscheduled_delay, 14800000000, 15200000000}, // d = 2.4 to 2.6
};

TEST(d1_spread_covers_its_range_and_stays_within_it, .loops = COUNT(spreads))
{
    int64_t width_ns = spreads[_i].to_ns - spreads[_i].from_ns;
    ck_assert_int_eq(spreads[_i].delay(0), spreads[_i].from_ns);
    ck_assert_int_eq(spreads[_i].delay((uint64_t)width_ns), spreads[_i].to_ns);
    ck_assert_int_eq(spreads[_i].delay((uint64_t)width_ns + 1), spreads[_i].from_ns);
    ck_assert_int_eq(spreads[_i].delay((uint64_t)width_ns / 2), spreads[_i].from_ns + width_ns / 2);
    ck_assert_int_ge(spreads[_i].delay(UINT64_MAX), spreads[_i].from_ns);
    ck_assert_int_le(spreads[_i].delay(UINT64_MAX), spreads[_i].to_ns);
}

// --- Properties of the table --------------------------------------------------------------------

CASE("Properties of the table");

TEST(d1_each_later_position_waits_longer, .loops = 4)
{
    struct slot_position order = {.may_overlap_head = _i & 1, .has_python_node = _i & 2};
    int64_t previous_ns = 0;
    for (order.position = 0; order.position < 5; order.position++) {
        int64_t delay_ns = slot_times_scheduled_ns(&params, &order);
        ck_assert_int_gt(delay_ns, previous_ns);
        previous_ns = delay_ns;
    }
    ck_assert_int_gt(slot_times_unscheduled_ns(&params, 0, false), previous_ns);
    ck_assert_int_gt(slot_times_head_ns(&params),
                     slot_times_unscheduled_ns(&params, 400000000, false));
    struct slot_position first = {.position = 0};
    ck_assert_int_ge(slot_times_not_ready_ns(&params, slot_times_scheduled_ns(&params, &first)),
                     slot_times_unscheduled_ns(&params, 400000000, false) + 2 * params.gap_ns);
}

// Network latency can make the time between two beacons seem up to a gap shorter or longer. The
// limit for a missed turn must still separate position 0 from position 1.
TEST(e1_limit_for_a_missed_turn_separates_positions_0_and_1_at_any_latency, .loops = 2)
{
    struct slot_position order = {
        .position = 0, .may_overlap_head = _i > 0, .has_python_node = _i == 0};
    int64_t miss_limit_ns = slot_times_missed_turn_ns(&params, order.may_overlap_head);
    ck_assert_int_le(slot_times_scheduled_ns(&params, &order) + params.gap_ns, miss_limit_ns);
    order.position = 1;
    ck_assert_int_ge(slot_times_scheduled_ns(&params, &order) - params.gap_ns, miss_limit_ns);
}
