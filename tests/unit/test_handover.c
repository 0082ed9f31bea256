// SPDX-License-Identifier: MIT
// Tests how a turn ends early, because its holder is gone or hands it over: which node takes over
// and when (H2, W1, W2), and which messages show that a node is still alive (H1). It also tests the
// `hist` that a turn holder sends when a node returns (H3). The labels are rules of
// doc/protocol/beacons.md.
//
// Each test runs one node, m, and plays all other nodes. script.h explains the transcripts. The
// ring is m's own copy of the history, and its first node is the head. The schedule orders the
// nodes for the next beacon, from position 0: first the outsider that is expected to enter the
// ring, if any, and then the ring from its end. A node counts as a Python node until m has received
// a `vers` from it.
//
// The cycle is 10 s and the gap 1.5 s. Values are 0 unless a test sets them, so the name that sorts
// first wins a collision. -1 means no value.

#include "harness/test.h"
#include "script.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define COUNT(array) ((int)(sizeof(array) / sizeof *(array)))

static struct script *s;

static void set_up(void)
{
    s = script_new();
}

static void tear_down(void)
{
    script_free(s);
}

// --- Starting situations ------------------------------------------------------------------------

// m receives h's beacon at 2 s, and runs until `now`. h and k run actord. m is last on the ring, so
// its regular beacon is due at 10.5 s.
static void given_head_h_at(double now)
{
    join(s, "hk", hear_ping, 0, "h k m");
    at(s, now);
    forget(s);
}

// The same scenario, for a later `now`. m sends its beacon at 10.5 s, is pending until 12 s, and
// then holds the turn until 20.415 s.
static void given_own_turn_at(double now)
{
    given_head_h_at(now);
}

// h is reported gone at 5 s, and m takes over at once. m is pending until 6.5 s, and then holds the
// turn until 14.915 s. Runs until `now`.
static void given_takeover_at(double now)
{
    given_head_h_at(5);
    gone(s, "h");
    at(s, now);
    forget(s);
}

// Runs until `until`, and returns the time of m's first beacon in the transcript, or 0 if it has
// none.
static double first_beacon_until(double until)
{
    at(s, until);
    for (const char *line = transcript(s); *line != '\0'; line = strchr(line, '\n') + 1) {
        if (strncmp(line + strcspn(line, " "), " > ping", 7) == 0) {
            return strtod(line, NULL);
        }
    }
    return 0;
}

#define ck_first_beacon_at(seconds) \
    ck_assert_double_eq_tol(first_beacon_until((seconds) + 2), seconds, 0.0005)

// --- H2: when each node takes over --------------------------------------------------------------

FIXTURE(.set_up = set_up, .tear_down = tear_down);
CASE("H2: when each node takes over");

TEST(h2_first_node_in_the_schedule_takes_over_at_once)
{
    given_head_h_at(5);
    gone(s, "h");
    at(s, 15);
    expect(s, "5.000 > vers follows h\n"
              "5.000 > ping m h k\n"
              "6.500 tag slot=2 until=14.915\n"
              "6.500 slot m: m h k\n"
              "14.915 untag end\n");
}

// h is reported gone at 5 s, and m sends its beacon at `at`.
static const struct {
    const char *actord, *ring;
    double at;
} positions[] = {
    {"h", "h m", 5},      // m is at position 0
    {"hk", "h k m", 5},   // the schedule starts at the end of the ring
    {"hk", "h m k", 6.5}, // each position adds a gap
    {"hkno", "h m k n o", 9.5},
    {"", "h m k", 6.5}, // Python nodes have positions too
    {"hk", "h k", 5},   // m is the expected outsider
    {"hx", "h m", 6.5}, // the expected outsider x comes before the ring
};

// m finds two messages in its queue: h has left, and k has already taken over (J4).
TEST(h2_node_reads_queued_messages_before_it_takes_over)
{
    given_head_h_at(5);
    more_waits(s, true);
    hear_left(s, "h", 5);
    more_waits(s, false);
    hear_ping(s, 0, "k h m");
    ck_assert(strstr(transcript(s), "> ping") == NULL);
}

TEST(h2_each_position_waits_one_gap_longer, .loops = COUNT(positions))
{
    join(s, positions[_i].actord, hear_ping, 0, positions[_i].ring);
    at(s, 5);
    gone(s, "h");
    ck_first_beacon_at(positions[_i].at);
}

// Outsiders are ordered by the hashes of their names: a z v d j r u ... m y x n ... b. After the
// head a, z is expected. The next four outsiders take over after the nodes of the ring.
static const struct {
    const char *actord, *ring;
    double at;
} outsider_positions[] = {
    {"az", "a", 6.5}, {"azv", "a", 8}, {"azvdj", "a", 11}, {"abz", "a b", 8}, {"abzv", "a b", 9.5},
};

TEST(h2_next_four_outsiders_take_over_after_the_ring, .loops = COUNT(outsider_positions))
{
    join(s, outsider_positions[_i].actord, hear_ping, 0, outsider_positions[_i].ring);
    at(s, 5);
    gone(s, "a");
    ck_first_beacon_at(outsider_positions[_i].at);
}

// The head a stays a member, and names a successor that m does not know.
TEST(h2_next_outsiders_also_take_over_from_a_head_that_is_alive)
{
    join(s, "abz", hear_ping, 0, "a b");
    at(s, 5);
    hear_heir(s, "a", "q");
    ck_first_beacon_at(8);
}

// z, v, d, j and r have the first five positions, and m has none.
TEST(h2_remaining_nodes_take_over_in_the_gap_after_the_last_position)
{
    join(s, "azvdjr", hear_ping, 0, "a");
    at(s, 5);
    gone(s, "a");
    double at_s = first_beacon_until(16);
    ck_assert_double_ge(at_s, 12.5);
    ck_assert_double_le(at_s, 14);
}

// Repeats the previous scenario with a new engine named `name`, and returns the time of its beacon.
static double takeover_time_of(const char *name)
{
    tear_down();
    set_up();
    script_config(s)->name = name_of(name);
    join(s, "azvdjr", hear_ping, 0, "a");
    at(s, 5);
    gone(s, "a");
    return first_beacon_until(16);
}

TEST(h2_remaining_nodes_take_over_at_different_times)
{
    double difference = takeover_time_of("m") - takeover_time_of("y");
    ck_assert_double_ge(difference * difference, 0.01 * 0.01);
}

static void become_disabled(void)
{
    enable(s, false);
}

static void remove_value(void)
{
    set_value(s, -1);
}

static void stay_ready(void)
{
}

static const struct {
    void (*action)(void);
    double at;
} readiness[] = {{stay_ready, 5}, {become_disabled, 0}, {remove_value, 0}};

TEST(h2_only_a_ready_node_takes_over, .loops = COUNT(readiness))
{
    given_head_h_at(3);
    readiness[_i].action();
    at(s, 5);
    gone(s, "h");
    ck_assert_double_eq_tol(first_beacon_until(20), readiness[_i].at, 0.0005);
}

// n and k are ahead of m in the schedule, unless they are not ready or are gone.
static const struct {
    const char *unready, *gone;
    double at;
} ineligible[] = {{"", "", 8}, {"k", "", 6.5}, {"", "k", 6.5}, {"k", "n", 5}};

TEST(h2_schedule_skips_nodes_that_are_unready_or_gone, .loops = COUNT(ineligible))
{
    join(s, "hkn", hear_ping, 0, "h m k n");
    if (*ineligible[_i].unready != '\0') {
        hear_unready(s, ineligible[_i].unready);
    }
    at(s, 5);
    if (*ineligible[_i].gone != '\0') {
        gone(s, ineligible[_i].gone);
    }
    gone(s, "h");
    ck_first_beacon_at(ineligible[_i].at);
}

// m learns of h's turn at 4 s, from its beacon or from a `hist`.
static const struct {
    hear_turn *hear;
    double gone, at;
} first_gap[] = {
    {hear_ping, 4, 5.5}, {hear_ping, 5.499, 5.5}, {hear_ping, 5.5, 5.5},
    {hear_hist, 4, 5.5}, {hear_hist, 5.6, 5.6},
};

TEST(h2_no_takeover_within_a_gap_of_the_heads_beacon_or_hist, .loops = COUNT(first_gap))
{
    at(s, 1);
    link_up(s);
    hear_vers(s, "h", 5);
    hear_vers(s, "k", 5);
    at(s, 4);
    first_gap[_i].hear(s, 0, "h k m");
    forget(s);
    at(s, first_gap[_i].gone);
    gone(s, "h");
    ck_first_beacon_at(first_gap[_i].at);
}

// m connected at 1 s, so it may not send a beacon before 4.75 s (W1).
static const struct {
    double gone, at;
} while_listening[] = {{2, 4.75}, {4.749, 4.75}, {4.75, 4.75}, {4.8, 4.8}};

TEST(h2_no_takeover_within_two_and_a_half_gaps_of_connecting, .loops = COUNT(while_listening))
{
    given_head_h_at(while_listening[_i].gone);
    gone(s, "h");
    ck_first_beacon_at(while_listening[_i].at);
}

CASE("W1: waiting until beacons cannot collide");

// k sends a beacon, and h takes over from k at 7.5 s. h is then reported gone, and m is first in
// the schedule.
static const struct {
    double k_sent_at;
    int value;
    double at;
} earlier_beacons[] = {
    {5.624, 0, 9},     // one gap after h, which m names as predecessor
    {5.626, 0, 9.001}, // 2.25 gap after k
    {6, 0, 9.375},
    {6, -1, 9}, // a beacon without a value causes no wait
};

TEST(w1_takeover_waits_until_it_cannot_collide_with_an_earlier_beacon,
     .loops = COUNT(earlier_beacons))
{
    join(s, "hk", hear_ping, 0, "h m k");
    at(s, earlier_beacons[_i].k_sent_at);
    hear_ping(s, earlier_beacons[_i].value, "k h m");
    at(s, 7.5);
    hear_follows(s, "h", "k");
    hear_ping(s, 0, "h k m");
    forget(s);
    gone(s, "h");
    ck_first_beacon_at(earlier_beacons[_i].at);
}

CASE("H2: when each node takes over");

static const struct {
    const char *ring;
    double gone, at;
} late_in_turn[] = {
    {"h k m", 9, 9},
    {"h k m", 10.499, 10.499}, // just before m's regular beacon
    {"h m k", 9, 10.5},
    {"h m k", 12, 13.5}, // m's regular beacon would be at 14.25 s
};

TEST(h2_takeover_also_happens_late_in_the_turn, .loops = COUNT(late_in_turn))
{
    join(s, "hk", hear_ping, 0, late_in_turn[_i].ring);
    at(s, late_in_turn[_i].gone);
    gone(s, "h");
    ck_first_beacon_at(late_in_turn[_i].at);
}

// h is a Python node, which ignores `follows`. Late in its turn, it could mistake m's beacon for
// the regular next turn, and keep its hold. m therefore takes over only until 7.3725 s, and only if
// it has received h's own beacon. Otherwise it sends at the end of the cycle.
static const struct {
    hear_turn *hear;
    double gone, at;
} python_heads[] = {
    {hear_ping, 7.372, 7.372},
    {hear_ping, 7.373, 12},
    {hear_hist, 5, 12},
};

TEST(h2_takeover_from_a_python_head_happens_only_early_in_its_turn, .loops = COUNT(python_heads))
{
    join(s, "k", python_heads[_i].hear, 0, "h k m");
    at(s, python_heads[_i].gone);
    gone(s, "h");
    ck_first_beacon_at(python_heads[_i].at);
}

// --- W2: `follows` and the pending gap ----------------------------------------------------------

CASE("W2: follows and the pending gap");

// It makes no difference whether m knows of h's turn from a beacon or from a `hist`.
static const struct {
    hear_turn *hear;
    double gone;
} takeovers[] = {{hear_ping, 5}, {hear_ping, 9}, {hear_hist, 5}, {hear_hist, 9}};

TEST(w2_node_that_takes_over_sends_follows_and_is_pending_for_a_gap, .loops = COUNT(takeovers))
{
    join(s, "hk", takeovers[_i].hear, 0, "h k m");
    at(s, takeovers[_i].gone);
    forget(s);
    gone(s, "h");
    expect_line(s, "> vers follows h");
    at(s, takeovers[_i].gone + 1.499);
    ck_assert(!is_tagged(s));
    at(s, takeovers[_i].gone + 1.5);
    ck_assert(is_tagged(s));
}

TEST(w2_holder_ends_its_hold_when_follows_names_it)
{
    given_own_turn_at(13);
    hear_follows(s, "k", "h");
    expect(s, "");
    hear_follows(s, "k", "m");
    expect(s, "13.000 untag handover\n");
}

// For a pending node, the beacon after the `follows` decides (Y1). None arrives here.
TEST(w2_follows_alone_does_not_end_a_pending_turn)
{
    given_own_turn_at(11);
    hear_follows(s, "k", "m");
    at(s, 12);
    ck_assert(is_tagged(s));
}

// h's turn has run its course, so m takes nothing over.
TEST(w2_regular_beacon_needs_no_follows_and_is_pending_for_a_gap)
{
    given_head_h_at(5);
    at(s, 10.5);
    expect(s, "10.500 > ping m h k\n");
    at(s, 11.999);
    ck_assert(!is_tagged(s));
    at(s, 12);
    ck_assert(is_tagged(s));
}

CASE("H2: when each node takes over");

static void h_restarts(void)
{
    hear_init(s, "h");
}

static void h_becomes_unready(void)
{
    hear_unready(s, "h");
}

static void h_leaves(void)
{
    hear_left(s, "h", 5);
}

static void h_hands_over(void)
{
    hear_heir(s, "h", "m");
}

static void h_introduces_itself(void)
{
    hear_vers(s, "h", 5);
}

static void h_sends_query(void)
{
    hear_question(s, "h");
}

static void k_restarts(void)
{
    hear_init(s, "k");
}

static void k_becomes_unready(void)
{
    hear_unready(s, "k");
}

static void k_leaves(void)
{
    hear_left(s, "k", 5);
}

static void k_hands_over(void)
{
    hear_heir(s, "k", "m");
}

static void k_is_reported_gone(void)
{
    gone(s, "k");
}

// One input arrives at 5 s. m sends at 5 s if that ends h's turn, and otherwise at 10.5 s.
static const struct {
    void (*deliver)(void);
    double at;
} inputs[] = {
    {h_restarts, 10.5},   {h_becomes_unready, 5},      {h_leaves, 5},
    {h_hands_over, 5},    {h_introduces_itself, 10.5}, {h_sends_query, 10.5},
    {k_restarts, 10.5},   {k_becomes_unready, 10.5},   {k_leaves, 10.5},
    {k_hands_over, 10.5}, {k_is_reported_gone, 10.5},
};

TEST(h2_turn_ends_early_when_the_head_is_unready_leaves_or_hands_over, .loops = COUNT(inputs))
{
    given_head_h_at(5);
    inputs[_i].deliver();
    ck_first_beacon_at(inputs[_i].at);
}

// A head that is merely reported as gone would keep its turn for a keepalive.
TEST(h2_head_that_has_failed_is_lost_but_frees_its_turn_at_once)
{
    script_config(s)->takeover = TAKEOVER_AFTER_LEASE;
    script_config(s)->keepalive_ns = 3 * NS_PER_S;
    given_head_h_at(5);
    script_show_members(s);
    hear_failed(s, "h", 5);
    at(s, 5.1);
    const char *lines = transcript(s);
    ck_assert(has_line(lines, "leave h lost"));
    ck_assert_ptr_nonnull(strstr(lines, "5.000 > ping"));
}

TEST(h2_head_without_a_value_causes_no_takeover_by_reporting_unready)
{
    join(s, "hk", hear_ping, -1, "h k m");
    at(s, 4);
    hear_unready(s, "h");
    ck_first_beacon_at(10.5);
}

TEST(h2_takeover_goes_ahead_although_the_head_is_ready_again)
{
    join(s, "hk", hear_ping, 0, "h m k"); // m is at place 1
    at(s, 4);
    hear_unready(s, "h");
    at(s, 5);
    hear_vers(s, "h", 5); // h is ready again
    here(s, "h", 5);
    ck_first_beacon_at(5.5);
}

TEST(h2_holder_ignores_a_report_that_it_is_gone_itself)
{
    given_own_turn_at(13);
    gone(s, "m");
    at(s, 14);
    expect(s, "");
    ck_assert(is_tagged(s));
}

TEST(h2_node_can_take_over_again_from_the_node_that_replaced_it)
{
    given_takeover_at(7);
    hear_follows(s, "k", "m");
    hear_ping(s, 0, "k m h"); // k has had a false report that m is gone
    gone(s, "k");
    at(s, 9);
    expect(s, "7.000 untag handover\n"
              "7.000   F1: k\n"
              "8.500 ping k\n"
              "8.500 slot k: k m h\n"
              "8.500 > vers follows k\n"
              "8.500 > ping m k\n");
}

// --- H2: after connecting -----------------------------------------------------------------------

CASE("H2: after connecting");

// After a reconnection, m's old ring may be long out of date. Reports about its old head therefore
// start no takeover.
TEST(h2_listening_node_does_not_take_over_from_its_old_head)
{
    given_head_h_at(3);
    hear_ping(s, 0, "x h n"); // x loses a collision with h
    link_down(s);
    at(s, 5);
    link_up(s);
    forget(s);
    hear_init(s, "h");
    gone(s, "h");
    at(s, 8);
    expect(s, "5.000 > vers\n" // M1
              "6.500 > vers asks\n");
    hear_ping(s, 0, "k h m");
    expect(s, "8.000   J1: k\n");
}

TEST(h2_newcomer_takes_over_from_a_head_that_was_already_gone)
{
    at(s, 1);
    link_up(s);
    hear_vers(s, "h", 5);
    gone(s, "h");
    at(s, 3);
    hear_hist(s, 0, "h m k");
    ck_first_beacon_at(6); // one gap after the `hist`, and one more because k is ahead of m
}

// --- H1: messages from a node that was reported gone --------------------------------------------

CASE("H1: messages from a node that was reported gone");

// k is reported gone, and its beacon arrives at 11.499 s. If that is within a gap of the report, k
// may have sent the beacon before it died.
static const struct {
    double gone, at;
} in_flight[] = {
    {10, 11.499 + 3},        // one gap after k's beacon, and one more because n is ahead of m
    {9.999, 11.499 + 12.25}, // k is alive, so m sends after cycle + 1.5 gap
};

TEST(h1_beacon_within_a_gap_of_the_report_starts_a_turn_that_ends_early, .loops = COUNT(in_flight))
{
    join(s, "hkn", hear_ping, 0, "h m n k");
    at(s, in_flight[_i].gone);
    gone(s, "k");
    at(s, 11.499);
    hear_ping(s, 0, "k h m n");
    expect_line(s, "  F1: k");
    ck_first_beacon_at(in_flight[_i].at);
}

TEST(h1_beacon_of_the_head_within_a_gap_of_the_report_only_delays_the_takeover)
{
    join(s, "hkn", hear_ping, 0, "h m k n");
    at(s, 4);
    gone(s, "h");
    at(s, 5.4);
    hear_ping(s, 1, "h m k");
    expect_line(s, "  F4: h");
    // m waits one gap after that beacon, and two more for k and n, which are ahead of it.
    ck_first_beacon_at(5.4 + 4.5);
}

static void h_takes_another_turn(void)
{
    hear_ping(s, 1, "h m k");
}

static void h_sends_vers(void)
{
    hear_vers(s, "h", 5);
}

static void new_process_of_h_sends_vers(void)
{
    hear_vers(s, "h", 6);
}

static void h_is_reported_present(void)
{
    here(s, "h", 5);
}

static void hist_names_h(void)
{
    hear_hist(s, 0, "h m k");
}

// h is reported gone at 4 s, and another input arrives within a gap. m takes over at 5.5 s, unless
// that input shows that h is alive. Its regular beacon is at 14.25 s.
static const struct {
    double at;
    void (*deliver)(void);
    double beacon_at;
} inputs_within_a_gap[] = {
    {5.499, h_sends_vers, 5.5}, // h may have sent this before it died
    {5.499, hist_names_h, 5.5}, // a `hist` comes from another node
    {5.499, new_process_of_h_sends_vers, 14.25},
    {5.499, h_is_reported_present, 14.25},
    {4, h_is_reported_present, 14.25},
};

TEST(h1_new_process_or_presence_report_cancels_the_takeover, .loops = COUNT(inputs_within_a_gap))
{
    join(s, "hk", hear_ping, 0, "h m k");
    at(s, 4);
    gone_process(s, "h", 5);
    at(s, inputs_within_a_gap[_i].at);
    inputs_within_a_gap[_i].deliver();
    ck_first_beacon_at(inputs_within_a_gap[_i].beacon_at);
}

// h is reported gone at 4 s. m is at position 2, and takes over at 7 s unless h proves to be alive.
// A `hist` about h does not show that, because it comes from another node.
static const struct {
    double at;
    void (*deliver)(void);
    double beacon_at;
} later_inputs[] = {
    {5.499, h_sends_vers, 7},
    {5.5, h_sends_vers, 15},
    {5.5, h_takes_another_turn, 5.5 + 13},
    {6, hist_names_h, 7},
};

TEST(h1_message_from_the_head_a_gap_after_the_report_cancels_the_takeover,
     .loops = COUNT(later_inputs))
{
    join(s, "hkn", hear_ping, 0, "h m k n");
    at(s, 4);
    gone(s, "h");
    at(s, later_inputs[_i].at);
    later_inputs[_i].deliver();
    ck_first_beacon_at(later_inputs[_i].beacon_at);
}

TEST(h1_init_shows_at_once_that_the_head_is_alive)
{
    join(s, "hk", hear_ping, 0, "h m k");
    script_show_members(s);
    at(s, 4);
    forget(s);
    gone(s, "h");
    at(s, 4.5);
    hear_init(s, "h");
    at(s, 6.1);
    expect(s, "4.000 leave h lost\n"
              "4.500 join h returned\n"
              "5.250 > vers\n" // M1, J1
              "5.250 > hist h m k\n");
}

// m takes over from h. A `hist` then shows that x has done so too, with a higher value, although x
// was reported gone.
TEST(h1_adopted_hist_shows_that_its_head_is_alive)
{
    join(s, "hkx", hear_ping, 0, "h k m");
    script_show_members(s);
    at(s, 5);
    gone(s, "x");
    gone(s, "h");
    at(s, 6);
    forget(s);
    hear_hist(s, 1, "x h k m");
    at(s, 15);
    expect(s, "6.000   F5: x\n"
              "6.000 join x returned\n"
              "7.500 ping x\n"
              "7.500 slot x: x h k m\n"
              "14.500 > ping m x h k\n"); // the regular next turn
}

// --- H2: the setting `takeover` -----------------------------------------------------------------

CASE("H2: the takeover setting");

static void h_is_reported_gone(void)
{
    gone(s, "h");
}

static void h_is_reported_gone_and_leaves(void)
{
    gone(s, "h");
    hear_left(s, "h", 5);
}

// h's turn may end at 5 s. m sends at once, after one keepalive, or in its regular slot at 10.5 s.
static const struct {
    enum takeover takeover;
    void (*deliver)(void);
    double at;
} modes[] = {
    {TAKEOVER_AT_ONCE, h_is_reported_gone, 5},
    {TAKEOVER_AT_ONCE, h_leaves, 5},
    {TAKEOVER_AFTER_LEASE, h_is_reported_gone, 8}, // the keepalive is 3 s
    {TAKEOVER_AFTER_LEASE, h_is_reported_gone_and_leaves, 5},
    {TAKEOVER_AFTER_LEASE, h_restarts, 10.5},
    {TAKEOVER_AFTER_LEASE, h_becomes_unready, 5},
    {TAKEOVER_AFTER_LEASE, h_leaves, 5},
    {TAKEOVER_AFTER_LEASE, h_hands_over, 5},
    {TAKEOVER_SLOT, h_is_reported_gone, 10.5},
    {TAKEOVER_SLOT, h_restarts, 10.5},
    {TAKEOVER_SLOT, h_becomes_unready, 10.5},
    {TAKEOVER_SLOT, h_leaves, 10.5},
    {TAKEOVER_SLOT, h_hands_over, 10.5},
};

TEST(h2_takeover_setting_decides_when_the_head_is_replaced, .loops = COUNT(modes))
{
    script_config(s)->takeover = modes[_i].takeover;
    script_config(s)->keepalive_ns = 3 * NS_PER_S;
    given_head_h_at(5);
    modes[_i].deliver();
    if (modes[_i].at > 8) {
        at(s, 8);
        proof(s, 8); // an unacknowledged response would delay the beacon (J6)
    }
    ck_first_beacon_at(modes[_i].at);
}

TEST(h2_waiting_for_the_keepalive_does_not_delay_the_regular_beacon)
{
    script_config(s)->takeover = TAKEOVER_AFTER_LEASE;
    script_config(s)->keepalive_ns = 6 * NS_PER_S;
    given_head_h_at(5);
    gone(s, "h"); // the keepalive would end at 11 s
    ck_first_beacon_at(10.5);
}

// --- H3: a node returns -------------------------------------------------------------------------

CASE("H3: a node returns");

// k is reported gone at `gone`, and present at `here`. m is pending from 10.5 s, and holds the turn
// from 12 s to 20.415 s.
static const struct {
    double gone, here, back;
    const char *sent;
} returns[] = {
    {12.5, 15.5, 0, ""}, // k was gone for only 2 gap
    {12.5, 15.501, 0, "15.501 > hist m h k\n"},
    {8, 11.1, 0, "11.100 > hist m h k\n"},
    {18, 21.1, 0, ""}, // m's turn has ended
};

TEST(h3_holder_sends_a_hist_when_a_node_returns, .loops = COUNT(returns))
{
    given_own_turn_at(returns[_i].gone);
    gone(s, "x"); // m does not know x
    gone(s, "k");
    at(s, returns[_i].here);
    forget(s);
    here(s, "k", 9);
    expect(s, returns[_i].sent);
}

TEST(h3_two_returns_at_once_cause_one_hist)
{
    given_own_turn_at(12.5);
    gone(s, "h");
    gone(s, "k");
    at(s, 15.6);
    here(s, "h", 9);
    here(s, "k", 9);
    expect(s, "15.600 > hist m h k\n");
}

TEST(h3_arrival_of_an_unknown_node_causes_no_hist)
{
    given_own_turn_at(16);
    here(s, "x", 9);
    expect(s, "");
}

// --- H2: hand-over to a named successor ---------------------------------------------------------

CASE("H2: hand-over to a named successor");

TEST(h2_holder_ends_its_hold_and_names_its_successor)
{
    given_own_turn_at(13);
    ck_assert(may_give(s, "h"));
    give(s, "h");
    expect(s, "13.000 untag handover\n"
              "13.000 > vers heir h\n");
    ck_assert(sent_ready(s));
    at(s, 13.1);
    hear_follows(s, "h", "m");
    hear_ping(s, 0, "h m k");
    at(s, 14.6);
    expect(s, "13.100   F1: h\n"
              "14.600 ping h\n"
              "14.600 slot h: h m\n");
}

TEST(h2_hand_over_also_cancels_a_pending_renewal)
{
    at(s, 1);
    link_up(s);
    at(s, 13.5); // m is alone, and has sent its second beacon at 13.08 s
    hear_vers(s, "x", 5);
    forget(s);
    give(s, "x");
    at(s, 16);
    expect(s, "13.500 untag handover\n"
              "13.500 > vers heir x\n");
}

static void run_until_pending(void)
{
    at(s, 11);
}

static void run_until_turn_ends(void)
{
    at(s, 20.415);
}

static void run_until_holding(void)
{
    at(s, 13);
}

static void hold_with_h_unready(void)
{
    at(s, 13);
    hear_unready(s, "h");
}

static void hold_with_h_gone(void)
{
    at(s, 13);
    gone(s, "h");
}

static void hold_with_h_ready_again(void)
{
    at(s, 13);
    hear_unready(s, "h");
    hear_vers(s, "h", 5);
}

static const struct {
    void (*action)(void);
    const char *successor;
    bool is_allowed;
} requests[] = {
    {run_until_holding, "h", true},       {run_until_holding, "x", true}, // an outsider
    {run_until_pending, "h", false},      {run_until_turn_ends, "h", false},
    {hold_with_h_unready, "h", false},    {hold_with_h_gone, "h", false},
    {run_until_holding, "m", false}, // m itself
    {run_until_holding, "q", false}, // an unknown node
    {run_until_holding, "n", false}, // m knows n only from a history
    {hold_with_h_ready_again, "h", true},
};

TEST(h2_only_a_holder_hands_over_and_only_to_an_eligible_node, .loops = COUNT(requests))
{
    join(s, "hk", hear_ping, 0, "h k n m");
    hear_vers(s, "x", 5); // x is new in this slot, so it is not expected yet (E1)
    requests[_i].action();
    forget(s);
    ck_assert(may_give(s, requests[_i].successor) == requests[_i].is_allowed);
    give(s, requests[_i].successor);
    ck_assert(has_line(transcript(s), "untag handover") == requests[_i].is_allowed);
}

// h names a successor at 5 s. Without one, the schedule would be k, m.
static const struct {
    const char *unready, *gone, *successor;
    double at;
} named_successors[] = {
    {"", "", "m", 5},    // m moves to position 0
    {"", "", "k", 6.5},  // k was ahead of m anyway
    {"", "", "x", 8},    // x moves ahead of k and m
    {"", "", "q", 6.5},  // m does not know q
    {"k", "", "k", 5},   // k is not ready, so it has no position
    {"", "x", "x", 6.5}, // x is gone
};

TEST(h2_successor_moves_to_the_front_of_the_schedule, .loops = COUNT(named_successors))
{
    join(s, "hk", hear_ping, 0, "h m k");
    hear_vers(s, "x", 5); // x is new in this slot, so it is not expected yet (E1)
    at(s, 5);
    if (*named_successors[_i].unready != '\0') {
        hear_unready(s, named_successors[_i].unready);
    }
    if (*named_successors[_i].gone != '\0') {
        gone(s, named_successors[_i].gone);
    }
    hear_heir(s, "h", named_successors[_i].successor);
    ck_first_beacon_at(named_successors[_i].at);
}

// --- H2: the successor inherits the rest of the turn --------------------------------------------

CASE("H2: the successor inherits the rest of the turn");

static void (*const hand_overs[])(struct script *, const char *, const char *) = {hear_heir,
                                                                                  hear_left_to};

TEST(h2_successor_holds_at_once_while_its_own_turn_is_pending, .loops = 2)
{
    given_head_h_at(5);
    hand_overs[_i](s, "h", "m");
    at(s, 7);
    expect(s, "5.000 > vers follows h\n"
              "5.000 > ping m h k\n"
              "5.000 tag slot=2 until=6.585\n"
              "6.500 renew slot=2 until=14.915\n"
              "6.500 slot m: m h k\n");
}

// A keepalive means that the transport acknowledges packets (J3).
TEST(h2_successor_holds_when_its_beacon_is_acknowledged)
{
    script_config(s)->keepalive_ns = 3 * NS_PER_S;
    given_head_h_at(5);
    hear_heir(s, "h", "m");
    at(s, 5.1);
    proof(s, 4.999);
    ck_assert(!is_tagged(s));
    proof(s, 5);
    ck_assert(is_tagged(s));
}

TEST(h2_successor_that_loses_its_value_gets_no_hold)
{
    script_config(s)->takeover = TAKEOVER_SLOT; // m does not take over at once
    given_head_h_at(5);
    hear_heir(s, "h", "m");
    set_value(s, -1);
    forget(s);
    at(s, 60);
    expect(s, "32.561 > ping m h k\n"
              "34.061 slot -: m h k\n");
}

// h sends at 2 s, and x sends a colliding beacon. If that has a value, m cannot be sure that x does
// not hold the turn. m is then pending for a gap as usual.
static const struct {
    double received_at;
    int value;
    bool inherits;
} third_beacons[] = {{3, 0, false}, {3, -1, true}};

TEST(h2_successor_does_not_inherit_after_a_third_nodes_beacon_with_a_value,
     .loops = COUNT(third_beacons))
{
    join(s, "hk", hear_ping, 0, "h k m");
    at(s, third_beacons[_i].received_at);
    hear_ping(s, third_beacons[_i].value, "x k n"); // x loses the collision
    gone(s, "x");
    at(s, 7);
    hear_heir(s, "h", "m");
    ck_assert(is_tagged(s) == third_beacons[_i].inherits);
    at(s, 8.5);
    ck_assert(is_tagged(s));
}

// m knows h's turn only from a hist. h hands over and, believing itself alone, takes another turn.
TEST(h2_a_beacon_after_the_hand_over_begins_a_new_turn)
{
    join(s, "h", hear_hist, 0, "h");
    hear_heir(s, "h", "m");
    at(s, 3.4);
    hear_ping(s, 0, "h");
    at(s, 7);
    ck_assert(!is_tagged(s));
}

// The inherited hold does not rest on m's own beacon, so it ends even if x ranks lower. The ranking
// (P1) decides only about the turn for which m is pending.
TEST(h2_competing_beacon_ends_an_inherited_hold_whatever_its_rank, .loops = 2)
{
    bool x_wins = _i == 1;
    given_head_h_at(5);
    hear_heir(s, "h", "m");
    at(s, 5.5);
    forget(s);
    hear_ping(s, x_wins ? 9 : 0, "x h k");
    ck_assert(has_line(transcript(s), x_wins ? "detag by x" : "untag handover"));
    at(s, 6.5);
    ck_assert(is_tagged(s) != x_wins);
}

// m reads k's beacon just after a freeze, so it does not know which beacons have collided with it.
TEST(h2_successor_does_not_inherit_a_turn_whose_beacon_was_read_late)
{
    given_head_h_at(3);
    sleep_until(s, 13);
    timer(s);
    at(s, 13.1);
    hear_ping(s, 0, "k h m");
    at(s, 16);
    hear_heir(s, "k", "m");
    ck_assert(!is_tagged(s));
    at(s, 17.5);
    ck_assert(is_tagged(s));
}

TEST(h2_stopping_holder_names_the_first_node_in_the_schedule_as_successor)
{
    given_own_turn_at(13);
    stop(s);
    expect(s, "13.000 untag stop\n"
              "13.000 > vers left heir k\n");
}

CASE("H2: hand-over to a named successor");

TEST(h2_outsider_can_be_the_successor)
{
    join(s, "azvdjr", hear_ping, 0, "a");
    at(s, 5);
    hear_heir(s, "a", "m");
    ck_first_beacon_at(5);
}

// New names overflow the node table, but must not evict x (H4). m stays behind x and k.
TEST(h2_successor_is_not_evicted_from_a_full_node_table)
{
    join(s, "hk", hear_ping, 0, "h m k");
    hear_vers(s, "x", 5);
    at(s, 4);
    hear_heir(s, "h", "x");
    for (int i = 0; i < 2 * ENGINE_NODES_MIN; i++) {
        char name[16];
        snprintf(name, sizeof name, "n%d", i);
        hear_unready(s, name);
    }
    ck_first_beacon_at(7);
}

TEST(h2_successor_is_named_for_one_turn_only)
{
    join(s, "hkn", hear_ping, 0, "h m k n");
    at(s, 3);
    hear_heir(s, "h", "m");
    at(s, 3.2);
    hear_ping(s, 0, "n h m k"); // n takes over before m does
    hear_unready(s, "h");
    gone(s, "n");
    ck_first_beacon_at(3.2 + 3); // one gap after n's beacon, and one more because k is ahead of m
}
