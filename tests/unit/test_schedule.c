// SPDX-License-Identifier: MIT
// Tests the schedule, which decides when each node sends its beacon: the positions and their delays
// (D1), a node that is alone (D2), which node enters the ring next (E1), and the exceptions for
// Python nodes (X1). The labels are rules of doc/protocol/beacons.md.
//
// The ring is a node's own copy of the history, and its first node is the head. A ready node that
// is not on the ring is an outsider. The schedule begins with the one outsider that is expected to
// enter, if any, and goes on with the ring from its end. Outsiders take turns at being expected, in
// a circle that is sorted by the hashes of their names: a z v d j ... m y x n ... b. The count
// starts after the node that entered the ring last.
//
// Each test runs one node, m, and plays all other nodes; script.h explains how. A node counts as a
// Python node until m has received a `vers` from it. The cycle is 10 s and the gap 1.5 s. A delay
// `d` means that m sends cycle + d gap after the head's beacon, so the regular next turn has d =
// -1.

#include "harness/test.h"
#include "script.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define COUNT(table) ((int)(sizeof(table) / sizeof *(table)))

static struct script *s;

static void set_up(void)
{
    s = script_new();
}

static void tear_down(void)
{
    script_free(s);
}

// --- Helpers -----------------------------------------------------------------------------------

static void given_listening(void)
{
    at(s, 1);
    link_up(s);
}

// Delivers a `vers` from each node in `names`, which has one letter for each name. These nodes then
// count as ready actord nodes.
static void introduce(const char *names)
{
    for (; *names != '\0'; names++) {
        hear_vers(s, (char[]){*names, '\0'}, 5);
    }
}

// m connects at 1 s, and the nodes in `actord` introduce themselves. At 2 s, a beacon with the
// history `ring` begins slot 1.
static void given_ring(const char *actord, const char *ring)
{
    given_listening();
    introduce(actord);
    at(s, 2);
    hear_ping(s, 0, ring);
}

// a and b send the beacons of the slots `from` to `to`, a in the odd ones. Each slot lasts 8 s, so
// m's own beacon is never due. Returns the time of the last beacon.
static double take_turns(int from, int to)
{
    for (int slot = from; slot <= to; slot++) {
        at(s, slot * 8 - 6);
        hear_ping(s, 0, slot % 2 == 0 ? "b a" : "a b");
    }
    return to * 8 - 6;
}

// Like take_turns(), but the slots last `wait` and 8 s in turn, starting from the beacon at
// `head_at`. A long `wait` makes the expected outsider miss its turn.
static double take_turns_with_wait(double head_at, int from, int to, double wait)
{
    for (int slot = from; slot <= to; slot++) {
        head_at += (slot - from) % 2 == 0 ? wait : 8;
        at(s, head_at);
        hear_ping(s, 0, slot % 2 == 0 ? "b a" : "a b");
    }
    return head_at;
}

// Runs until `until`, and returns the times of the beacons that m sends meanwhile.
static const char *beacon_times(double until)
{
    static char times[1024];
    size_t used = 0;
    times[0] = '\0';
    forget(s);
    at(s, until);
    for (const char *line = transcript(s); *line != '\0'; line = strchr(line, '\n') + 1) {
        int len = (int)strcspn(line, " ");
        if (strncmp(line + len, " > ping", 7) == 0) {
            used += (size_t)snprintf(times + used, sizeof times - used, " %.*s", len, line);
        }
    }
    return times;
}

// Returns m's delay `d` after the head's beacon at `head_at`, if no other beacon arrives.
static double delay_after(double head_at)
{
    return (strtod(beacon_times(head_at + 35), NULL) - head_at - 10) / 1.5;
}

#define ck_delay(head_at, d) ck_assert_double_eq_tol(delay_after(head_at), d, 0.001)

#define ck_delay_between(head_at, low, high)    \
    do {                                        \
        double d = delay_after(head_at);        \
        ck_assert_double_ge(d, (low)-0.001);    \
        ck_assert_double_le(d, (high) + 0.001); \
    } while (0)

static const double one_more_cycle = 10 / 1.5;

// Asserts the delay of a node that is not in the schedule, while the head and another ring node are
// able to lead.
#define ck_unscheduled(head_at) \
    ck_delay_between(head_at, 2.4 + one_more_cycle, 2.6 + one_more_cycle)

// Asserts whether m, an outsider, is expected after an actord node's beacon at `head_at`.
static void ck_expected(double head_at, bool expected)
{
    if (expected) {
        ck_delay(head_at, -1);
    } else {
        ck_unscheduled(head_at);
    }
}

// --- D1: positions in the schedule --------------------------------------------------------------

FIXTURE(.set_up = set_up, .tear_down = tear_down);
CASE("D1: positions in the schedule");

static const struct {
    const char *actord, *ring;
    double d;
} positions[] = {
    // All nodes run actord, and m is at position 0 to 4.
    {"abcde", "a b c d e m", -1},
    {"abcde", "a b c d m e", 1.5},
    {"abcde", "a b c m d e", 2},
    {"abcde", "a b m c d e", 2.25},
    {"abcde", "a m b c d e", 2.35},
    // The head is a Python node, which holds its turn longer.
    {"bcde", "a b c d e m", 0},
    // c is a Python node, so later positions avoid the times at which it might send (X1).
    {"abde", "a b c d e m", -1},
    {"abde", "a b c d m e", 2},
    {"abde", "a b c m d e", 2.2},
    {"abde", "a b m c d e", 2.3},
    {"abde", "a m b c d e", 2.35},
    // All positions from 4 on have the same delay.
    {"abcdefg", "a m b c d e f g", 2.35},
};

TEST(d1_each_position_has_its_delay, .loops = COUNT(positions))
{
    script_config(s)->params.nodes = 8;
    given_ring(positions[_i].actord, positions[_i].ring);
    ck_delay(2, positions[_i].d);
}

TEST(d1_expected_outsider_comes_before_the_ring)
{
    given_ring("abx", "a m");
    ck_delay(2, 1.5);
}

TEST(d1_expected_python_node_makes_later_positions_wait_longer)
{
    given_listening();
    hear_init(s, "x");
    introduce("ab");
    for (int slot = 1; slot <= 22; slot += 3) {
        at(s, slot * 8 - 6);
        hear_ping(s, 0, "a b m");
        if (slot < 22) {
            at(s, slot * 8 - 6 + 16); // m has sent a beacon meanwhile
            hear_ping(s, 0, "b m a");
        }
    }
    ck_delay(22 * 8 - 6, 2); // x is expected after 4 * nodes slots (X1)
}

CASE("X1: Python nodes");

// q's beacon loses a collision with p's. If q is a Python node, as in the first run, it may have
// won among other nodes and hold the turn there. An actord node would yield.
TEST(x1_node_waits_out_the_turn_of_a_python_node_that_lost_a_collision, .loops = 2)
{
    given_listening();
    at(s, 2);
    hear_ping(s, 4, "p m");
    introduce(_i == 0 ? "" : "q");
    at(s, 3.5);
    hear_ping(s, 2, "q r");
    ck_delay(2, (_i == 0 ? 0.75 : 0));
}

CASE("D1: positions in the schedule");

TEST(d1_schedule_skips_a_node_whose_beacon_had_no_value)
{
    given_listening();
    introduce("ab");
    at(s, 2);
    hear_ping(s, -1, "b a m");
    at(s, 12);
    hear_ping(s, 0, "a m b");
    ck_delay(12, -1);
}

TEST(d1_unscheduled_node_waits_an_extra_cycle_if_two_ring_nodes_are_ready)
{
    given_ring("abz", "a b");
    ck_unscheduled(2);
}

// m learns the ring from a `hist`, in the middle of a slot, so it is not in that slot's schedule.
TEST(d1_unscheduled_node_waits_no_extra_cycle_after_a_ring_of_one)
{
    join(s, "az", hear_hist, 0, "a");
    ck_delay_between(2, 2.4, 2.6);
}

// The ring has only its head, a. The schedule then has the next outsiders in the order of hashes.
static const struct {
    const char *actord, *ring;
    double d;
} outsider_positions[] = {
    {"a", "a", -1}, // m is the expected outsider
    {"az", "a", 1.5},     {"azv", "a", 2},     {"azvd", "a", 2.25},
    {"azvdj", "a", 2.35}, {"azyxn", "a", 1.5}, // y, x and n come after m
};

TEST(d1_next_outsiders_are_scheduled_after_a_ring_of_one, .loops = COUNT(outsider_positions))
{
    given_ring(outsider_positions[_i].actord, outsider_positions[_i].ring);
    ck_delay(2, outsider_positions[_i].d);
}

// In the first run, a is the only ready node on the ring, so m is scheduled after z.
TEST(d1_next_outsiders_are_scheduled_only_if_fewer_than_two_ring_nodes_are_ready, .loops = 2)
{
    given_listening();
    introduce("abcz");
    hear_unready(s, "b");
    if (_i == 0) {
        hear_unready(s, "c");
    }
    at(s, 2);
    hear_ping(s, 0, "a b c");
    if (_i == 0) {
        ck_delay(2, 1.5);
    } else {
        ck_unscheduled(2);
    }
}

TEST(d1_no_outsider_is_scheduled_while_a_full_ring_is_closed)
{
    script_config(s)->params.nodes = 2;
    given_listening();
    introduce("abz");
    hear_unready(s, "b");
    at(s, 2);
    hear_ping(s, 0, "a b");
    ck_delay_between(2, 2.4, 2.6);
}

TEST(d1_python_head_makes_scheduled_outsiders_wait_longer)
{
    given_ring("z", "a");
    ck_delay(2, 2);
}

TEST(d1_next_outsiders_are_scheduled_if_the_head_is_not_ready)
{
    given_listening();
    introduce("abz");
    at(s, 2);
    hear_ping(s, -1, "b a");
    at(s, 10);
    hear_ping(s, 0, "a b");
    at(s, 18);
    hear_ping(s, -1, "b a"); // the schedule is z, a, m
    ck_delay(18, 2);
}

// Starts a new engine named `name`, and returns its delay `d` in the given slot.
static double unscheduled_delay_of(const char *name, int slot)
{
    tear_down();
    set_up();
    script_config(s)->name = name_of(name);
    given_ring("abz", "a b");
    return delay_after(take_turns(2, slot));
}

TEST(d1_delay_of_an_unscheduled_node_varies_by_name_and_slot)
{
    double d = unscheduled_delay_of("m", 1);
    ck_assert_double_gt(fabs(unscheduled_delay_of("o", 1) - d), 0.001);
    ck_assert_double_gt(fabs(unscheduled_delay_of("m", 3) - d), 0.001);
}

TEST(d1_head_sends_again_only_after_all_other_positions)
{
    given_ring("a", "a m");
    ck_assert_str_eq(beacon_times(24), " 10.500");
    hear_init(s, "x"); // m is not alone
    ck_delay(10.5, 2.7);
}

TEST(d1_node_without_a_value_waits_for_all_ready_nodes)
{
    script_value(s, -1);
    given_ring("ab", "a b m");
    ck_delay_between(2, 4.6 + 2.4 + one_more_cycle, 4.6 + 2.6 + one_more_cycle);
}

TEST(d1_outsider_without_a_value_waits_no_extra_cycle_if_no_node_is_ready)
{
    script_value(s, -1);
    given_listening();
    introduce("ab");
    at(s, 2);
    hear_ping(s, -1, "b a");
    at(s, 10);
    hear_ping(s, -1, "a b");
    ck_delay_between(10, 4.6 + 2.4, 4.6 + 2.6);
}

// --- D2, W1: a node that is alone ---------------------------------------------------------------

CASE("D2 to W1: a node that is alone");

TEST(d2_node_that_is_alone_renews_before_its_hold_ends)
{
    given_listening();
    // The beacons are cycle - gap - 2 slack apart, where slack = gap/20 + cycle/1000 = 0.085 s.
    ck_assert_str_eq(beacon_times(25), " 4.750 13.080 21.410");
}

// After seeing x, m is not alone for two periods of cycle + 2.5 gap, until 34.5 s. A beacon in that
// time is followed by the next after 14.05 s (D1), and a later one after 8.33 s.
TEST(d2_node_is_alone_again_two_periods_after_seeing_another)
{
    given_listening();
    at(s, 7);
    hear_init(s, "x"); // the renewal at 13.08 s is already scheduled
    ck_assert_str_eq(beacon_times(60), " 13.080 27.130 41.180 49.510 57.840");
}

TEST(d2_node_stops_renewing_after_the_beacon_that_is_already_scheduled)
{
    given_listening();
    at(s, 13.68);
    hear_init(s, "x"); // m is not alone until 41.18 s
    ck_assert_str_eq(beacon_times(50), " 21.410 35.460 49.510");
}

// On such a host, a timestamp that is still 0 lies far in the past.
TEST(d2_renewals_are_the_same_on_a_host_with_a_long_uptime)
{
    at(s, 1000001);
    link_up(s);
    at(s, 1000007);
    hear_init(s, "x");
    ck_assert_str_eq(beacon_times(1000060),
                     " 1000013.080 1000027.130 1000041.180 1000049.510 1000057.840");
}

TEST(d2_node_does_not_renew_while_it_keeps_seeing_another)
{
    at(s, 1000001);
    link_up(s);
    introduce("x");
    for (int i = 0; i < 5; i++) {
        at(s, 1000002 + 20 * i);
        hear_vers(s, "x", 5);
    }
    ck_assert_str_eq(beacon_times(1000110), " 1000089.050 1000103.100");
}

// x sends a beacon without a value. If x runs actord, as in the first run, m counts as alone from
// then on. A Python node would not report that it has become ready, so it still counts.
TEST(d2_node_is_alone_beside_an_unready_node_only_if_that_runs_actord, .loops = 2)
{
    given_listening();
    if (_i == 0) {
        introduce("x");
    }
    at(s, 6.5);
    hear_ping(s, -1, "x");
    ck_assert_str_eq(beacon_times(42), _i == 0 ? " 18.800 27.130 35.460" : " 13.080 27.130 41.180");
}

TEST(d2_beacon_of_another_node_cancels_the_renewal)
{
    given_listening();
    at(s, 7);
    hear_ping(s, 0, "a m");
    ck_delay(7, 0); // position 0 after a Python head
}

TEST(w1_wait_after_connecting_uses_a_newly_adopted_gap)
{
    struct params slower = params_default;
    slower.version = 1;
    slower.gap_ns = 3 * NS_PER_S;
    script_config(s)->params.gap_ns = NS_PER_S / 100;
    given_listening();
    at(s, 1.03); // m has sent a beacon at 1.025 s
    link_down(s);
    link_up(s);
    hear_params(s, "a", &slower);
    ck_assert_str_eq(beacon_times(9), " 8.530"); // 2.5 of the new gaps after connecting
}

// --- E1: which outsider enters the ring ---------------------------------------------------------

CASE("E1: which outsider enters the ring");

// a counts as the node that entered last. After a, z comes before m, and y, x and n come later.
static const struct {
    const char *outsiders;
    bool expects_m;
} after_a[] = {
    {"", true}, {"y", true}, {"xn", true}, {"z", false}, {"zy", false},
};

TEST(e1_first_outsider_after_the_last_entry_is_expected, .loops = COUNT(after_a))
{
    given_listening();
    introduce(after_a[_i].outsiders);
    introduce("ab");
    at(s, 2);
    hear_ping(s, 0, "a b");
    ck_expected(2, after_a[_i].expects_m);
}

static const bool expects_m_of_three[] = {false, false, true, false, false, true}; // z, v, m

TEST(e1_expected_outsider_rotates_with_each_slot, .loops = COUNT(expects_m_of_three))
{
    given_ring("abzv", "a b");
    ck_expected(take_turns(2, _i + 1), expects_m_of_three[_i]);
}

TEST(e1_rotation_restarts_after_the_node_that_enters)
{
    given_ring("abxn", "a b");
    take_turns(2, 2);
    at(s, 18);
    hear_ping(s, 0, "x b a");
    ck_expected(18, false); // n comes after x, and then m
}

static const bool expects_m_when_full[] = {false, false, true, true};

TEST(e1_full_ring_admits_an_outsider_only_after_a_turn_of_each_node,
     .loops = COUNT(expects_m_when_full))
{
    script_config(s)->params.nodes = 2;
    given_ring("ab", "a b");
    ck_expected(take_turns(2, _i + 1), expects_m_when_full[_i]);
}

static const bool expects_m_when_open[] = {false, false, false, false, true}; // z, v, m

TEST(e1_rotation_of_outsiders_starts_when_a_full_ring_opens, .loops = COUNT(expects_m_when_open))
{
    script_config(s)->params.nodes = 2;
    given_ring("abzv", "a b");
    ck_expected(take_turns(2, _i + 1), expects_m_when_open[_i]);
}

TEST(e1_full_ring_without_a_ready_node_is_open_at_once)
{
    script_config(s)->params.nodes = 2;
    given_listening();
    introduce("ab");
    at(s, 2);
    hear_ping(s, -1, "b a");
    at(s, 10);
    hear_ping(s, -1, "a b");
    ck_expected(10, true);
}

TEST(e1_node_that_is_new_in_this_slot_is_not_expected)
{
    given_ring("bc", "a c");
    hear_init(s, "a"); // a restarts, so it counts as new, like z
    introduce("az");
    hear_ping(s, 1, "b c"); // b wins a collision, still in slot 1
    ck_expected(2, true);
}

TEST(e1_new_node_is_expected_in_a_later_slot)
{
    given_ring("ab", "a b");
    introduce("z");
    ck_expected(take_turns(2, 3), false);
}

static const bool z_reports_ready[] = {false, true};

TEST(e1_outsider_whose_beacon_had_no_value_is_skipped_until_it_is_ready,
     .loops = COUNT(z_reports_ready))
{
    script_config(s)->params.nodes = 2;
    given_listening();
    introduce("abz");
    at(s, 2);
    hear_ping(s, -1, "z b");
    at(s, 10);
    hear_ping(s, 0, "b z");
    take_turns(3, 4); // a enters, and z drops off the ring
    if (z_reports_ready[_i]) {
        introduce("z");
    }
    ck_expected(take_turns(5, 5), !z_reports_ready[_i]);
}

static void z_sends_init(void)
{
    hear_init(s, "z");
}

static void z_sends_ready(void)
{
    hear_vers(s, "z", 5);
}

static void z_sends_unready(void)
{
    hear_unready(s, "z");
}

static void do_nothing(void)
{
}

// Two messages of the actord node z, in their order of arrival, and whether z is ready after them.
// An `init` changes nothing, because the `vers` that follows it may have overtaken it.
static const struct {
    void (*first)(void), (*then)(void);
    bool ready;
} messages_of_z[] = {
    {do_nothing, do_nothing, true},         {z_sends_unready, do_nothing, false},
    {z_sends_init, z_sends_unready, false}, {z_sends_unready, z_sends_init, false},
    {z_sends_unready, z_sends_ready, true}, {z_sends_ready, z_sends_unready, false},
    {z_sends_ready, z_sends_init, true},
};

TEST(j2_outsider_is_expected_only_if_its_last_vers_was_ready, .loops = COUNT(messages_of_z))
{
    given_ring("abz", "a b");
    take_turns(2, 2);
    messages_of_z[_i].first();
    messages_of_z[_i].then();
    ck_expected(take_turns(3, 3), !messages_of_z[_i].ready); // it is z's slot, if z is ready
}

TEST(j2_ring_node_that_reports_unready_is_skipped)
{
    given_listening();
    introduce("ab");
    at(s, 2);
    hear_ping(s, 0, "b a m");
    at(s, 10);
    hear_ping(s, 0, "a m b");
    hear_unready(s, "b");
    hear_init(s, "b");
    ck_delay(10, -1); // m does not wait for b, although b's last beacon had a value
}

CASE("X1: Python nodes");

// Only its beacons show whether a Python node is ready, so after a restart it may be.
TEST(x1_restarted_python_node_counts_as_ready_again)
{
    given_listening();
    introduce("a");
    at(s, 2);
    hear_ping(s, -1, "b a m");
    at(s, 10);
    hear_ping(s, 0, "a m b");
    hear_init(s, "b");
    ck_delay(10, 2);
}

CASE("E1: an expected outsider misses its turn");

// The expected outsider z misses its turn if the next beacon comes late enough, after `wait`.
static const struct {
    const char *actord; // b is the head in the slots in which z is expected
    double wait;
    bool is_miss;
} misses[] = {
    // After an actord head, the limit is cycle + gap/4. After a Python head, it is cycle + gap.
    {"abz", 10.376, true}, {"abz", 10.374, false}, {"az", 11.501, true},
    {"az", 11.499, false}, {"abz", 8, false}, // at 8 s, z's beacon was not due yet
};

// b enters in slot 2. z is expected in slots 2 and 4, and again in slot 6 unless it has missed
// both.
TEST(e1_outsider_that_missed_two_turns_is_not_expected, .loops = COUNT(misses))
{
    bool python = misses[_i].actord[1] != 'b';
    given_ring(misses[_i].actord, "a");
    double head_at = take_turns_with_wait(take_turns(2, 2), 3, 6, misses[_i].wait);
    if (misses[_i].is_miss) {
        ck_delay(head_at, python ? 0 : -1);
    } else {
        ck_unscheduled(head_at);
    }
}

// z, v, m and x are expected in slots 2 to 5, and z again in slot 6. z misses both of its turns and
// leaves the rotation, which must go on with v in slot 7 and m in slot 8.
TEST(e1_rotation_skips_no_other_outsider_when_one_drops_out)
{
    given_ring("abvxz", "a");
    double head_at = take_turns_with_wait(take_turns(2, 2), 3, 3, 10.4);
    head_at = take_turns_with_wait(take_turns_with_wait(head_at, 4, 6, 8), 7, 7, 10.4);
    ck_expected(take_turns_with_wait(head_at, 8, 8, 8), true);
}

TEST(e1_outsider_that_missed_two_turns_is_expected_again_after_a_message)
{
    given_ring("abz", "a");
    double head_at = take_turns_with_wait(take_turns(2, 2), 3, 5, 10.4);
    introduce("z");
    ck_expected(take_turns_with_wait(head_at, 6, 6, 8), false);
}

// Until m has seen a node enter the ring, the other nodes may expect different outsiders than m
// does.
TEST(e1_misses_count_only_after_an_entry_was_observed)
{
    given_ring("abz", "a b");
    ck_expected(take_turns_with_wait(2, 2, 5, 10.4), false);
}

TEST(e1_outsider_that_missed_one_turn_is_still_expected)
{
    given_ring("abz", "a");
    ck_expected(take_turns_with_wait(take_turns(2, 2), 3, 4, 10.4), false);
}

// m does not receive c's beacon, so a's seems late although z may not have missed a turn. Only the
// late beacon at 38.8 s counts as a miss, and z stays in the rotation.
TEST(e1_no_miss_is_counted_when_a_beacon_was_lost)
{
    given_ring("abcz", "a c");
    at(s, 10);
    hear_ping(s, 0, "b a c"); // b enters, and z is expected
    at(s, 28.4);
    hear_ping(s, 0, "a c b"); // two turns later, z is expected again
    expect_line(s, "  F1: a");
    at(s, 38.8);
    hear_ping(s, 0, "b a c");
    at(s, 46.8);
    hear_ping(s, 0, "c b a");
    ck_expected(46.8, false);
}

// --- X1: Python nodes ---------------------------------------------------------------------------

CASE("X1: Python nodes");

// The Python node z is an outsider, and the Python node b is on the ring. Once z has waited for
// more than 4 * nodes = 20 slots, it is expected in the odd slots, in place of m.
static const struct {
    const char *ring;
    int init_slot; // the slot in which z sends `init`; 0: m knows z only from a history
    int slot;
    bool expects_m;
} python_waits[] = {
    {"a b", 1, 21, true},  {"a b", 1, 23, false},  {"a b", 5, 25, true},
    {"a b", 5, 27, false}, {"a b z", 0, 23, true},
};

TEST(x1_python_outsider_is_expected_after_four_rounds_of_the_ring, .loops = COUNT(python_waits))
{
    int init_slot = python_waits[_i].init_slot;
    given_ring("a", python_waits[_i].ring);
    if (init_slot > 0) {
        take_turns(2, init_slot);
        hear_init(s, "z");
    }
    ck_expected(take_turns(init_slot > 1 ? init_slot + 1 : 2, python_waits[_i].slot),
                python_waits[_i].expects_m);
}

// The Python node z starts in slot 1. If it may enter, it is expected in slot 3 in place of m.
static const struct {
    const char *actord;
    int nodes;
    bool is_expected;
} newcomers[] = {{"ab", 5, true}, {"a", 5, false}, {"ab", 2, false}};

TEST(x1_python_newcomer_is_expected_at_once_on_a_ring_with_room_and_no_python_node,
     .loops = COUNT(newcomers))
{
    script_config(s)->params.nodes = newcomers[_i].nodes;
    given_ring(newcomers[_i].actord, "a b");
    hear_init(s, "z");
    ck_expected(take_turns(2, 3), !newcomers[_i].is_expected);
}

// The Python node z is expected from slot 22 on, and b's turns begin late. That shows z's silence
// only in the second run, in which b is an actord node and so has left room.
TEST(x1_turn_of_another_python_node_is_no_miss, .loops = 2)
{
    script_show_members(s);
    given_ring("a", "a");
    hear_init(s, "z");
    take_turns(2, 22);
    if (_i == 1) {
        introduce("b");
    }
    enable(s, false);
    double head_at = 22 * 8 - 6;
    for (int slot = 23; slot <= 28; slot++) {
        head_at += slot % 2 == 0 ? 11.6 : 8;
        at(s, head_at);
        hear_ping(s, 0, slot % 2 == 0 ? "b a" : "a b");
    }
    ck_assert(has_line(transcript(s), "leave z expired") == (_i == 1));
}

// b enters in slot 2. From slot 22 on, the Python node z is expected in the even slots. It misses
// slots 22 and 24, and must then wait for another 20 slots.
static const struct {
    int slot;
    bool expects_m;
} retries[] = {{26, true}, {27, true}, {44, true}, {45, true}, {46, false}, {47, true}};

TEST(x1_python_outsider_that_missed_two_turns_is_expected_again_later, .loops = COUNT(retries))
{
    given_ring("ab", "a");
    hear_init(s, "z");
    double head_at = take_turns_with_wait(take_turns(2, 22), 23, 25, 10.4);
    ck_expected(take_turns_with_wait(head_at, 26, retries[_i].slot, 8), retries[_i].expects_m);
}

// m is at position 0 after a's beacon at 2 s. A broker acknowledges each packet, except in the last
// run, which has no server.
static const struct {
    bool seeks, has_server;
    const char *beacons;
} seekers[] = {
    {true, true, " 10.500 18.830"},
    {false, true, " 10.500"},
    {true, false, " 10.500"},
};

TEST(x1_node_that_seeks_a_python_node_takes_its_turn_twice, .loops = COUNT(seekers))
{
    char beacons[64] = "";
    script_config(s)->keepalive_ns = seekers[_i].has_server ? 60 * NS_PER_S : 0;
    given_ring("ab", "a b m");
    take_input(s, (struct input){.type = INPUT_SEEK_PYTHON, .number = seekers[_i].seeks});
    // The first run goes on past the time of a third early beacon.
    for (int second = 3; second <= (_i == 0 ? 30 : 24); second++) {
        size_t len = strlen(beacons);
        snprintf(beacons + len, sizeof beacons - len, "%s", beacon_times(second));
        proof(s, second);
    }
    ck_assert_str_eq(beacons, seekers[_i].beacons);
}

// --- X1: entering a ring at random --------------------------------------------------------------

CASE("X1: entering a ring at random");

// The ring is full and has a Python node, and m is the only outsider. m then enters as a Python
// node would: if a random number modulo (n_hosts - nodes) is below its number of tickets. It has
// one ticket, and with `force_in` one more for each slot that it has waited.
static const struct {
    int draw;
    int n_hosts; // `nodes` is 2
    bool force_in, expects_m;
} random_entries[] = {
    {0, 10, false, true},  {1, 10, false, false},
    {7, 10, false, false}, {8, 10, false, true}, // 8 modulo 8 is 0
    {1, 3, false, true},                         // any number modulo 1 is 0
    {1, 4, false, false},  {3, 10, true, true},  // four tickets in slot 3
    {4, 10, true, false},
};

// Sets the random numbers for entering to `draw`. The first number goes to the listening time (J1).
static void set_entry_draw(double draw)
{
    double fraction = draw / 4294967296.0;
    script_draws(s, (double[]){0, fraction, fraction, fraction, fraction}, 5);
}

TEST(x1_sole_outsider_enters_a_full_ring_with_a_python_node_at_random,
     .loops = COUNT(random_entries))
{
    struct params *params = &script_config(s)->params;
    params->nodes = 2;
    params->n_hosts = random_entries[_i].n_hosts;
    params->force_in = random_entries[_i].force_in;
    set_entry_draw(random_entries[_i].draw);
    given_ring("a", "a b");
    ck_expected(take_turns(2, 3), random_entries[_i].expects_m);
}

TEST(x1_force_in_counts_the_slots_since_the_nodes_last_turn)
{
    struct params *params = &script_config(s)->params;
    params->nodes = 2;
    params->force_in = true;
    script_draws(s, (double[]){0, 0, 5 / 4294967296.0}, 3); // for J1, slot 3 and slot 8
    given_ring("", "a b");
    take_turns(2, 3);
    at(s, 29); // m has sent its beacon in slot 4
    hear_ping(s, 0, "a m");
    take_turns(6, 7);
    ck_expected(take_turns(8, 8), false); // m has 1 + 8 - 4 = 5 tickets
}

TEST(x1_entry_is_not_random_on_a_ring_of_actord_nodes)
{
    script_config(s)->params.nodes = 2;
    set_entry_draw(1);
    given_ring("ab", "a b");
    ck_expected(take_turns(2, 3), true);
}

// The Python outsider z is expected in slot 11, but has gone by the next one.
TEST(x1_entry_is_not_random_after_the_python_outsider_has_gone)
{
    script_config(s)->params.nodes = 2;
    set_entry_draw(1);
    given_ring("ab", "a b");
    hear_init(s, "z");
    take_turns(2, 11);
    gone(s, "z");
    ck_expected(take_turns(12, 12), true);
}

TEST(x1_entry_is_not_random_on_a_ring_with_room)
{
    set_entry_draw(1);
    given_ring("a", "a b");
    ck_expected(2, true);
}

TEST(x1_entry_is_not_random_when_two_outsiders_alternate)
{
    script_config(s)->params.nodes = 2;
    set_entry_draw(1);
    given_ring("az", "a b");
    take_turns(2, 5);
    introduce("z");
    ck_delay(take_turns(6, 6), 0); // slots 3 to 6 go to z, m, z, m; the head is a Python node
}

static const int two_outsiders_slot[] = {3, 4};

TEST(x1_entry_is_not_random_whether_the_other_outsider_is_before_or_after,
     .loops = COUNT(two_outsiders_slot))
{
    script_config(s)->params.nodes = 2;
    set_entry_draw(1); // a number with which m would not enter
    given_ring("a", "a b");
    introduce(_i == 0 ? "y" : "z"); // m is expected before y in slot 3, or after z in slot 4
    ck_assert(delay_after(take_turns(2, two_outsiders_slot[_i])) <= 0.001);
}

CASE("D1: positions in the schedule");

TEST(d1_schedule_keeps_its_order_but_is_delayed_if_no_node_is_ready)
{
    script_value(s, -1);
    given_listening();
    introduce("ab");
    at(s, 2);
    hear_ping(s, -1, "b m a");
    at(s, 10);
    hear_ping(s, -1, "a b m");
    ck_delay(10, 4.6);
}
