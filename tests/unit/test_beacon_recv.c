// SPDX-License-Identifier: MIT
// Tests what a node does when it receives a beacon or a `hist`: which of two beacons ranks higher
// (P1), how the ring and its head change (F1 to F6), when the node gives up its own turn (Y1), and
// how long it must wait before it sends (W1). The labels are rules of doc/protocol/beacons.md.
//
// Each test runs one node, m, and plays all other nodes. script.h explains the transcripts. The
// ring is m's own copy of the history, and its first node is the head. The second name in a
// beacon's history is the sender's predecessor, and a beacon without one is lone. A node counts as
// a Python node, for which rule X1 makes exceptions, until m has received a `vers` from it.
//
// The cycle is 10 s and the gap 1.5 s, so a beacon can collide with another for 3.1875 s (2.125
// gap). Values are 0 unless a test sets them, so the name that sorts first wins. -1 means no value.

#include "harness/test.h"
#include "script.h"

#include <stdio.h>
#include <string.h>

#define COUNT(array) ((int)(sizeof(array) / sizeof *(array)))

static struct script *s;
static char last_slot[64];

static void set_up(void)
{
    s = script_new();
    last_slot[0] = '\0';
}

static void tear_down(void)
{
    script_free(s);
}

// --- Starting situations ------------------------------------------------------------------------

// m receives h's beacon at 2 s. All other nodes are Python nodes. m is second in the schedule,
// after n, and sends its beacon at 15 s if no other arrives.
static void given_head_h(void)
{
    join(s, "", hear_ping, 0, "h k m n");
}

// Like given_head_h(), and then runs until `now`. h holds the turn from 3.5 s.
static void given_head_h_at(double now)
{
    given_head_h();
    at(s, now);
    forget(s);
}

// Like given_head_h(), but m is disabled, so it only receives.
static void given_disabled_with_head_h(void)
{
    script_config(s)->enabled = false;
    given_head_h();
}

// Runs until `now` in a group in which h and k run actord. m sends its beacon at 10.5 s, is pending
// until 12 s, and then holds the turn until 20.415 s.
static void given_own_turn_at(double now)
{
    join(s, "hk", hear_ping, 0, "h k m");
    at(s, now);
    forget(s);
}

static void given_pending(void)
{
    given_own_turn_at(11);
}

static void given_holding(void)
{
    given_own_turn_at(13);
}

// h and k run actord but have no value, so m counts as alone (D2). m holds the turn from 12 s to
// 20.415 s, and has just sent its next beacon, at 18.83 s.
static void given_renewing(void)
{
    join(s, "hk", hear_hist, -1, "k m h");
    hear_ping(s, -1, "h k m");
    at(s, 18.83);
    expect_line(s, "> ping m h");
}

// Sets the shortest cycle that is allowed, 4.5 s.
static void use_shortest_cycle(void)
{
    script_config(s)->params.cycle_ns = 3 * script_config(s)->params.gap_ns;
}

// m receives a beacon. A leading "+", as in "+x h k", means that the sender x first announces with
// `follows` that it takes over from h early (W2).
static void hear_beacon(int value, const char *history)
{
    if (*history == '+') {
        const char sender[] = {history[1], '\0'}, head[] = {history[3], '\0'};
        hear_follows(s, sender, head);
        history++;
    }
    hear_ping(s, value, history);
}

// Runs until `now`, and returns the latest `slot` event as "HOLDER: RING".
static const char *slot_at(double now)
{
    at(s, now);
    for (const char *line = new_lines(s); (line = strstr(line, " slot ")) != NULL; line++) {
        line += strlen(" slot ");
        snprintf(last_slot, sizeof last_slot, "%.*s", (int)strcspn(line, "\n"), line);
    }
    return last_slot;
}

#define ck_slot(now, text) ck_assert_str_eq(slot_at(now), text)

// --- P1: ranking two beacons --------------------------------------------------------------------

static const struct {
    const char *history;
    int value;
    const char *other;
    int other_value;
    bool other_wins;
} rankings[] = {
    // The higher value wins.
    {"h k", 5, "x k", 7, true},
    {"h k", 5, "a k", 3, false},
    // At equal values, the name that sorts first wins.
    {"h k", 5, "a k", 5, true},
    {"h k", 5, "x k", 5, false},
    {"h k", 5, "H k", 5, true},
    {"h k", 5, "ha k", 5, false},
    // Values compare as numbers, also where the length of their encoding changes.
    {"h k", 23, "x k", 24, true},
    {"h k", 24, "a k", 23, false},
    // Any value beats none.
    {"h k", -1, "x k", 0, true},
    {"h k", 0, "a k", -1, false},
    {"h k", -1, "a k", -1, true},
    {"h k", -1, "x k", -1, false},
    // A beacon with a predecessor beats a lone one.
    {"h", 9, "x k", 0, true},
    {"h k", 0, "a", 9, false},
    {"h", 0, "x", 9, true},
    {"h", 9, "a", 0, false},
    {"h", 0, "a", 0, true},
    {"h", 0, "x", 0, false},
    // Having a value counts for more than having a predecessor.
    {"h k", -1, "x", 0, true},
    {"h", 0, "a k", -1, false},
};

// Delivers the two beacons of row `i` at 2 s and 3 s, and returns whether `other` wins. `is_first`
// means that `other` arrives first.
static bool other_becomes_head(int i, bool is_first)
{
    const char *other = rankings[i].other;
    for (int turn = 0; turn < 2; turn++) {
        bool is_other = is_first == (turn == 0);
        at(s, 2 + turn);
        hear_ping(s, is_other ? rankings[i].other_value : rankings[i].value,
                  is_other ? other : rankings[i].history);
    }
    const char *head = strchr(slot_at(4.5), ':') + 2;
    return strncmp(head, other, strcspn(other, " ")) == 0;
}

static void given_disabled_and_connected(void)
{
    script_config(s)->enabled = false;
    at(s, 1);
    link_up(s);
}

FIXTURE(.set_up = set_up, .tear_down = tear_down);
CASE("P1: ranking two beacons");

// Each row runs in both orders of arrival, because all receivers must choose the same winner.
TEST(p1_higher_ranking_beacon_wins_in_either_order, .loops = 2 * COUNT(rankings))
{
    given_disabled_and_connected();
    for (const char *actord = "hxak"; *actord != '\0'; actord++) {
        hear_vers(s, (char[]){*actord, '\0'}, 5);
    }
    ck_assert_int_eq(other_becomes_head(_i / 2, _i & 1), rankings[_i / 2].other_wins);
}

CASE("X1: collisions with Python nodes");

// Python nodes rank beacons only by value and name, so m must do the same.
TEST(x1_lone_beacon_of_a_python_node_ranks_by_value_and_name, .loops = 2 * COUNT(rankings))
{
    int value = rankings[_i / 2].value, other_value = rankings[_i / 2].other_value;
    bool should_win = value == other_value ? rankings[_i / 2].other[0] < 'h' : value < other_value;
    given_disabled_and_connected();
    ck_assert_int_eq(other_becomes_head(_i / 2, _i & 1), should_win);
}

CASE("P1: ranking two beacons");

TEST(p1_head_that_is_no_longer_ready_ranks_as_having_no_value, .loops = 2)
{
    script_config(s)->takeover = TAKEOVER_SLOT; // otherwise h's turn would end early (H2)
    script_config(s)->enabled = false;
    join(s, "h", hear_ping, 9, "h k m n");
    if (_i == 1) {
        hear_unready(s, "h");
    }
    hear_ping(s, 1, "x k");
    ck_slot(3.5, _i == 1 ? "x: x k m n" : "h: h k m n");
}

TEST(p1_pending_node_loses_after_its_value_is_removed, .loops = 2)
{
    script_value(s, 9);
    given_pending();
    if (_i == 1) {
        set_value(s, -1);
    }
    hear_ping(s, 1, "x h k");
    ck_slot(12.5, _i == 1 ? "x: x h k m" : "m: m h k");
}

TEST(p1_own_beacon_ranks_by_the_value_that_was_sent)
{
    script_value(s, 5);
    given_pending();
    set_value(s, 1);
    hear_ping(s, 3, "a h k");
    expect(s, "11.000   F2: a\n"
              "11.000 > hist m h k\n");
    ck_assert_int_eq(sent_value(s), 5);
}

// m's beacon is lone, because its packets have room for only one name. It therefore loses against
// x's beacon. A `hist` does not show whether x's beacon was lone, so m wins against that by its
// name.
static const struct {
    hear_turn *hear;
    const char *rule_line;
} against_lone[] = {{hear_ping, "11.000   F2: x\n"}, {hear_hist, ""}};

TEST(p1_hist_is_ranked_without_regard_to_lone_beacons, .loops = COUNT(against_lone))
{
    script_config(s)->packet_max = 1;
    given_pending();
    against_lone[_i].hear(s, 0, "x h");
    expect(s, against_lone[_i].rule_line);
    at(s, 12);
    ck_assert_int_eq(is_tagged(s), _i == 1);
}

// --- F1: the last sender is the head ------------------------------------------------------------

CASE("F1: the last sender is the head");

static const struct {
    double at;
    const char *history, *rule_line, *slot;
} next_turns[] = {
    {9, "n h", "  F1: n", "n: n h k m"},
    {14, "n h", "  F1: n", "n: n h k m"},
    {9, "x h", "  F1: x", "x: x h k m n full"}, // x is new on the ring
    {9, "k h", "  F1: k", "k: k h m"},          // k was not last, so the last node is dropped
};

TEST(f1_sender_of_the_next_beacon_moves_to_the_front, .loops = COUNT(next_turns))
{
    given_head_h_at(next_turns[_i].at);
    hear_ping(s, 0, next_turns[_i].history);
    expect_line(s, next_turns[_i].rule_line);
    ck_slot(next_turns[_i].at + 1.5, next_turns[_i].slot);
}

TEST(f1_newcomer_pushes_the_last_node_off_a_full_ring)
{
    join(s, "", hear_ping, 0, "h k m n o");
    at(s, 12);
    hear_ping(s, 0, "x h");
    ck_slot(13.5, "x: x h k m n full");
}

TEST(f1_turn_of_another_node_is_reported_after_its_pending_gap)
{
    given_head_h_at(12);
    hear_ping(s, 0, "n h k m");
    at(s, 26);
    expect(s, "12.000   F1: n\n"
              "13.500 ping n\n"
              "13.500 slot n: n h k m\n"
              "22.000 > ping m n h k\n"
              "23.500 tag slot=3 until=31.915\n"
              "23.500 slot m: m n h k\n");
}

// A beacon without a value arrives at a disabled m. It replaces the head h in only three cases.
static const struct {
    int head_value;
    double at;
    const char *history, *rule_line, *slot;
} valueless[] = {
    // The beacon names the head as predecessor, and does not collide with the head's.
    {0, 9, "n h", "  F1: n", "-: n h k m"},
    {0, 9, "n k h", "  F1: n", "h: h k m n"},
    {0, 9, "x y", "  F1: x", "h: h k m n"},
    {0, 2.5, "n h", "  F2: n", "h: h k m n"},
    // The head has no value either.
    {-1, 9, "n k h", "  F1: n", "-: n k h m"},
    {-1, 9, "x y", "  F3: x", "-: x y h k m full"},
    // The head's beacon is more than cycle + 2.5 gap old.
    {0, 15.75, "n k h", "  F1: n", "h: h k m n"},
    {0, 15.751, "n k h", "  F1: n", "-: n k h m"},
    {0, 15.751, "x y", "  F3: x", "-: x y h k m full"},
};

TEST(f1_beacon_without_a_value_replaces_the_head_only_in_three_cases, .loops = COUNT(valueless))
{
    script_config(s)->enabled = false;
    join(s, "", hear_ping, valueless[_i].head_value, "h k m n");
    at(s, valueless[_i].at);
    ck_assert_int_eq(slot_at(valueless[_i].at)[0] == '\0', valueless[_i].at < 3.5);
    hear_ping(s, -1, valueless[_i].history);
    expect_line(s, valueless[_i].rule_line);
    ck_slot(valueless[_i].at + 1.5, valueless[_i].slot);
}

TEST(f1_ignored_beacon_without_a_value_causes_no_recover)
{
    given_head_h_at(9);
    hear_ping(s, -1, "x y");
    at(s, 10);
    expect(s, "9.000   F1: x\n");
}

// A beacon without a value arrives while m is pending or holding. It does not end m's turn (Y1). In
// the third row, the `follows` before the beacon does that (W2).
static const struct {
    double at;
    const char *history, *transcript;
} valueless_during_own_turn[] = {
    {11.999, "h m k",
     "11.999   F1: h\n"
     "12.000 tag slot=2 until=20.415\n"
     "12.000 slot m: m h k\n"
     "20.415 untag end\n"},
    {13, "k h m", "13.000   F1: k\n20.415 untag end\n"},
    {13, "+h m k", "13.000 untag handover\n13.000   F1: h\n14.500 slot -: h m\n"},
    {13.687, "h m k", "13.687   F2: h\n13.687 > hist m h k\n20.415 untag end\n"},
    {13.688, "h m k", "13.688   F1: h\n15.188 slot -: h m\n20.415 untag end\n"},
};

TEST(f1_beacon_without_a_value_does_not_end_own_turn, .loops = COUNT(valueless_during_own_turn))
{
    given_own_turn_at(valueless_during_own_turn[_i].at);
    hear_beacon(-1, valueless_during_own_turn[_i].history);
    at(s, 20.415);
    expect(s, valueless_during_own_turn[_i].transcript);
}

// --- F2: collisions -----------------------------------------------------------------------------

CASE("F2: collisions");

// A disabled m has received h's beacon at 2 s. A second beacon can collide with that until 5.1875
// s.
static const struct {
    bool has_short_cycle;
    double at;
    const char *history, *rule_line, *slot;
} collisions[] = {
    {false, 2, "x k m n", "  F2: x", "h: h k m n"},
    {false, 5.187, "x k m n", "  F2: x", "h: h k m n"},
    {false, 5.187, "a k m n", "  F2: a", "a: a k m n"}, // a wins, and h's turn is undone
    {false, 5.187, "a k z", "  F2: a", "a: a k m n"},
    {false, 5.187, "a", "  F2: a", "a: a k m n"}, // a counts as a Python node (X1)
    {false, 5.187, "x", "  F2: x", "h: h k m n"},
    {false, 3.499, "k x", "  F2: k", "h: h k m n"}, // k is h's predecessor
    {false, 5.187, "b x", "  F2: b", "b: b x k m n full"},
    // These beacons are too late to collide, and begin the next turn.
    {false, 5.188, "x k m n", "  F1: x", "x: x k m n h full"},
    {false, 5.188, "a k m n", "  F1: a", "a: a k m n h full"},
    // A beacon that names h as predecessor also collides, unless its sender has sent `follows`, or
    // it arrives at least cycle - 2 gap after h's.
    {false, 3.425, "+x h", "  F1: x", "x: x h k m n full"},
    {false, 3.425, "+x k h", "  F2: x", "h: h k m n"},
    {false, 5.187, "x h", "  F2: x", "h: h k m n"},
    {false, 5.187, "a h", "  F2: a", "a: a h k m n full"},
    {false, 5.188, "x h", "  F1: x", "x: x h k m n full"},
    {true, 3.499, "x h", "  F2: x", "h: h k m n"},
    {true, 3.5, "x h", "  F1: x", "x: x h k m n full"},
    {true, 5.187, "x k h", "  F2: x", "h: h k m n"},
};

TEST(f2_listener_follows_the_winner_of_a_collision, .loops = COUNT(collisions))
{
    if (collisions[_i].has_short_cycle) {
        use_shortest_cycle();
    }
    given_disabled_with_head_h();
    slot_at(collisions[_i].at);
    hear_beacon(0, collisions[_i].history);
    expect_line(s, collisions[_i].rule_line);
    ck_slot(collisions[_i].at + 1.5, collisions[_i].slot);
}

// x announces that it follows h, but h begins another turn before x's beacon arrives.
TEST(f2_follows_does_not_prevent_a_collision_with_a_later_turn)
{
    given_disabled_with_head_h();
    hear_follows(s, "x", "h");
    slot_at(4);
    hear_ping(s, 1, "h k m n");
    hear_ping(s, 0, "x h");
    expect_line(s, "  F2: x");
}

CASE("X1: collisions with Python nodes");

// k is h's predecessor. If k is a Python node, and sends a beacon that is not lone a gap or more
// after h's, it has read h's beacon and rejected it. k would not yield, so m follows k.
static const struct {
    double at;
    const char *actord, *history, *slot;
} repeated_beacons[] = {
    {3.499, "h", "k x", "h: h k m n"}, {3.5, "h", "k x", "k: k x h m n full"},
    {3.5, "hk", "k x", "h: h k m n"},  {3.5, "h", "n x", "h: h k m n"},
    {5.187, "h", "k", "h: h k m n"},
};

TEST(x1_python_predecessor_that_rejects_the_head_takes_the_next_turn,
     .loops = COUNT(repeated_beacons))
{
    script_config(s)->enabled = false;
    given_head_h();
    for (const char *actord = repeated_beacons[_i].actord; *actord != '\0'; actord++) {
        hear_vers(s, (char[]){*actord, '\0'}, 5);
    }
    slot_at(repeated_beacons[_i].at);
    hear_ping(s, 0, repeated_beacons[_i].history);
    ck_slot(repeated_beacons[_i].at + 1.5, repeated_beacons[_i].slot);
}

CASE("F2: collisions");

TEST(f2_winner_of_a_collision_restarts_the_timers_in_the_same_slot)
{
    given_head_h_at(4);
    hear_ping(s, 0, "a k m n");
    at(s, 19);
    expect(s, "4.000   F2: a\n"
              "5.500 ping a\n"
              "5.500 slot a: a k m n\n"
              "17.000 > ping m a k\n"
              "18.500 tag slot=2 until=26.915\n"
              "18.500 slot m: m a k\n");
}

TEST(f2_losers_of_collisions_do_not_stay_on_the_ring)
{
    given_head_h_at(4);
    hear_ping(s, 0, "f k");
    hear_ping(s, 0, "b k");
    ck_slot(5.5, "b: b k m n");
}

TEST(f2_name_decides_a_collision_of_lone_beacons)
{
    join(s, "", hear_ping, 0, "h");
    hear_ping(s, 0, "x");
    expect_line(s, "  F2: x");
    hear_ping(s, 0, "a");
    at(s, 3.5);
    expect(s, "2.000   F2: a\n"
              "3.500 ping a\n"
              "3.500 slot a: a\n");
}

// h has been alone, and sends its next beacon at about the same time as a node that follows it. The
// first of the two beacons arrives at 10 s, and the second at 10.5 s.
static const struct {
    const char *first, *second, *rule_line, *slot;
} renewal_collisions[] = {
    {"h", "a h", "  F2: a", "a: a h"}, // only a's beacon has a predecessor
    {"a h", "h", "  F2: h", "a: a h"}, {"h", "x h", "  F2: x", "x: x h"},
    {"x h", "h", "  F2: h", "h: h"}, // X1: h is a lone Python node, so the name decides
    {"h m", "x h", "  F2: x", "h: h"},
};

TEST(f2_next_beacon_of_the_head_can_collide, .loops = COUNT(renewal_collisions))
{
    script_config(s)->enabled = false;
    join(s, "", hear_ping, 0, "h");
    at(s, 10);
    hear_ping(s, 0, renewal_collisions[_i].first);
    at(s, 10.5);
    hear_ping(s, 0, renewal_collisions[_i].second);
    expect_line(s, renewal_collisions[_i].rule_line);
    ck_slot(12, renewal_collisions[_i].slot);
}

static void do_nothing(void)
{
}

static void report_h_gone(void)
{
    gone(s, "h");
}

static void report_h_gone_and_back(void)
{
    gone(s, "h");
    here(s, "h", 0);
}

static void h_hands_over(void)
{
    hear_heir(s, "h", "n");
}

static void h_becomes_unready(void)
{
    hear_vers(s, "h", 5);
    hear_unready(s, "h");
}

static const struct {
    void (*action)(void);
    const char *rule_line;
} early_ends[] = {
    {do_nothing, "  F2: n"},   {report_h_gone, "  F1: n"},     {report_h_gone_and_back, "  F2: n"},
    {h_hands_over, "  F1: n"}, {h_becomes_unready, "  F1: n"},
};

TEST(f2_beacon_does_not_collide_with_a_turn_that_ended_early, .loops = COUNT(early_ends))
{
    given_disabled_with_head_h();
    early_ends[_i].action();
    hear_ping(s, 0, "n h");
    expect_line(s, early_ends[_i].rule_line);
}

TEST(f2_beacon_does_not_collide_with_a_head_known_only_from_a_hist, .loops = 2)
{
    join(s, "", hear_hist, 0, "h k m n");
    at(s, 2.5);
    if (_i == 1) {
        hear_ping(s, 0, "h k m n"); // F4: the `hist` has overtaken this beacon
    }
    hear_ping(s, 0, "n h");
    expect_line(s, _i == 1 ? "  F2: n" : "  F1: n");
}

// m is frozen until `until`, so its timer for 3.5 s is late, which starts a pause (J4). m reads the
// beacons of n and x at `at`. During the pause, n's beacon may have been queued for any length of
// time, so x's does not count as colliding with it. A long delay causes a pause of one gap.
static const struct {
    double until, at;
    const char *rule_line;
} late_reads[] = {
    {13, 13, "  F1: x"},      {13, 14.499, "  F1: x"}, {13, 14.5, "  F2: x"},
    {3.7, 3.849, "  F1: x"},  {3.7, 3.85, "  F2: x"}, // a short delay: a pause of gap/10
    {3.58, 3.581, "  F2: x"},                         // a delay within the slack: no pause
};

TEST(f2_beacon_does_not_collide_with_one_that_was_read_late, .loops = COUNT(late_reads))
{
    join(s, "", hear_hist, 0, "h k m n");
    at(s, 3);
    sleep_until(s, late_reads[_i].until);
    timer(s);
    at(s, late_reads[_i].at);
    hear_ping(s, 0, "n h k m");
    forget(s);
    hear_ping(s, 0, "x n h k");
    expect_line(s, late_reads[_i].rule_line);
}

TEST(f2_lone_beacon_collides_even_with_one_that_was_read_late)
{
    join(s, "", hear_hist, 0, "h k m n");
    at(s, 3);
    sleep_until(s, 13);
    timer(s);
    hear_ping(s, 0, "n h k m");
    hear_ping(s, 9, "x");
    expect_line(s, "  F2: x");
}

// A Python node starts with a lone beacon, without listening first. If that beacon ranks lower than
// the head's, it loses a collision at any time in the turn (X1).
static const struct {
    bool actord; // whether x runs actord
    double at;
    const char *history, *rule_line;
} strangers[] = {
    {false, 9, "x", "  F2: x"},
    {false, 9, "x y", "  F3: x"},
    {false, 9, "a", "  F3: a"},
    {true, 9, "x", "  F3: x"},
    // The rule ends when the head has been silent for cycle + 2.5 gap.
    {false, 15.75, "x", "  F2: x"},
    {false, 15.751, "x", "  F3: x"},
};

TEST(f2_lone_python_beacon_can_lose_a_collision_late_in_the_turn, .loops = COUNT(strangers))
{
    given_disabled_with_head_h();
    if (strangers[_i].actord) {
        hear_vers(s, "x", 5);
    }
    at(s, strangers[_i].at);
    hear_ping(s, 0, strangers[_i].history);
    expect_line(s, strangers[_i].rule_line);
}

// m reads n's beacon late, in a pause that ends at 14.5 s. A duplicate arrives before or at that
// end.
TEST(f2_duplicate_after_the_pause_makes_collisions_possible_again, .loops = 2)
{
    given_head_h_at(3);
    sleep_until(s, 13);
    timer(s);
    at(s, 14);
    hear_ping(s, 0, "n h k m");
    at(s, _i == 0 ? 14.499 : 14.5);
    hear_ping(s, 0, "n h k m");
    expect_line(s, "  F4: n");
    hear_ping(s, 0, "x n h k");
    expect_line(s, _i == 0 ? "  F1: x" : "  F2: x");
}

// A beacon under m's own name stops m from sending for a while (J5), but m still reads promptly.
TEST(f2_beacons_collide_during_the_pause_for_a_duplicate_name)
{
    given_head_h_at(9);
    hear_ping(s, 0, "m q");
    at(s, 10);
    hear_ping(s, 0, "n h k m");
    at(s, 11.424);
    hear_ping(s, 0, "x n h");
    expect_line(s, "  F2: x");
}

static void become_disabled(void)
{
    enable(s, false);
}

static void remove_value(void)
{
    set_value(s, -1);
}

static const struct {
    void (*action)(void);
    const char *transcript;
} unready_heads[] = {
    {remove_value, "13.000 untag disabled\n"
                   "13.000 > vers\n" // J2
                   "13.000   F2: x\n"
                   "13.000 > hist m h k\n"},
    {become_disabled, "13.000 untag disabled\n"
                      "13.000 > vers\n"
                      "13.000   F2: x\n"},
};

TEST(f2_head_sends_a_hist_after_winning_a_collision_unless_disabled, .loops = COUNT(unready_heads))
{
    given_holding();
    unready_heads[_i].action();
    hear_ping(s, -1, "x h k");
    expect(s, unready_heads[_i].transcript);
}

// h sends at 2 s, and f wins a collision with that beacon. While f is pending, h wins the turn back
// with a higher value. `ping` is reported in any case, because the value may have changed. `slot`
// is reported only if m has not yet reported this slot with this ring.
static const struct {
    double f_at, h_at;
    bool slot;
} repeated_wins[] = {
    {4, 5.499, false}, // m has reported h's slot at 3.5 s
    {3, 3.4, true},    // f won before h's slot was reported
};

TEST(i5_slot_is_reported_once_for_each_ring, .loops = COUNT(repeated_wins))
{
    given_head_h();
    at(s, repeated_wins[_i].f_at);
    forget(s);
    hear_ping(s, 0, "f k");
    at(s, repeated_wins[_i].h_at);
    forget(s);
    hear_ping(s, 9, "h k");
    at(s, repeated_wins[_i].h_at + 1.5);
    const char *text = transcript(s);
    ck_assert(has_line(text, "  F2: h"));
    ck_assert(has_line(text, "ping h"));
    ck_assert(has_line(text, "slot h: h k m n") == repeated_wins[_i].slot);
}

// --- F3: a received history overrides the ring --------------------------------------------------

CASE("F3: a received history overrides the ring");

static const struct {
    const char *history, *rule_line, *slot;
} histories[] = {
    // The history contains m's head, h. Each node before h has had a turn since.
    {"x y h k", "  F1: x", "x: x y h k m n"},
    {"x n h k", "  F1: x", "x: x n h k m"},
    {"x m h k", "  F1: x", "x: x m h k"}, // n was dropped at m's turn (F1)
    {"x y z h z", "  F1: x", "x: x y z h k m n"},
    // The beacon is lone, so only its sender moves.
    {"x", "  F3: x", "x: x h k m n"},
    {"n", "  F3: n", "n: n h k m"},
    {"k", "  F1: k", "k: k h m"}, // h's predecessor is not from another partition
    // Any other history becomes the ring, and is filled up from the old ring.
    {"x k z", "  F1: x", "x: x k z h m n"},
    {"k z", "  F1: k", "k: k z h m n"},
    {"x n m", "  F3: x", "x: x n m h k"},
    {"x y z", "  F3: x", "x: x y z h k m n"},
    {"a b c d e f g o", "  F3: a", "a: a b c d e f g o full"},
    {"a b c d e f g o p", "  F3: a", "a: a b c d e f g o full"},
};

TEST(f3_received_history_overrides_the_ring, .loops = COUNT(histories))
{
    char sender[] = {histories[_i].history[0], '\0'};
    script_config(s)->params.nodes = 8;
    given_disabled_with_head_h();
    hear_vers(s, sender, 5);
    at(s, 9);
    hear_ping(s, 0, histories[_i].history);
    expect_line(s, histories[_i].rule_line);
    ck_slot(10.5, histories[_i].slot);
}

TEST(f3_missed_turns_count_as_one_slot)
{
    given_head_h_at(9);
    hear_ping(s, 0, "x y h k");
    at(s, 26);
    expect(s, "9.000   F1: x\n"
              "10.500 ping x\n"
              "10.500 slot x: x y h k m full\n"
              "19.000 > ping m x y h\n"
              "20.500 tag slot=3 until=28.915\n"
              "20.500 slot m: m x y h k full\n");
}

TEST(f3_collision_after_missed_turns_undoes_only_the_last_turn)
{
    given_head_h_at(9);
    hear_ping(s, 0, "x y h k");
    hear_ping(s, 0, "b y");
    ck_slot(10.5, "b: b y h k m full");
}

TEST(f3_collision_after_an_adopted_history_removes_only_its_head)
{
    given_head_h_at(9);
    hear_ping(s, 0, "x y z");
    hear_ping(s, 0, "b y");
    ck_slot(10.5, "b: b y z h k full");
}

TEST(f3_smaller_ring_size_truncates_the_ring)
{
    struct params few = script_config(s)->params;
    few.version = 1;
    few.nodes = 2;
    given_disabled_with_head_h();
    hear_params(s, "k", &few);
    ck_slot(3.5, "h: h k full");
    hear_ping(s, 0, "a k"); // a wins a collision (F2)
    ck_slot(5, "a: a k full");
}

// Two partitions have met if a received history has neither m's head h nor its predecessor k. m
// then reports `recover`, with `replace=1` if the other side's head replaces h.
static const struct {
    hear_turn *hear;
    double at;
    const char *history, *transcript;
} partitions[] = {
    // The beacon collides with h's.
    {hear_ping, 4, "x y z",
     "4.000   F2: x\n"
     "4.000 recover prio=2 replace=0 local: h k m n remote: x y z\n"
     "4.000 > vers\n" // M1
     "15.000 > ping m h k\n"},
    {hear_ping, 4, "a y z",
     "4.000   F2: a\n"
     "4.000 recover prio=2 replace=1 local: h k m n remote: a y z\n"
     "4.000 > vers\n"
     "5.125 > hist h k m n\n" // the stagger delay at position 2: 1.5 s * (1 - 1/4)
     "5.500 ping a\n"
     "5.500 slot a: a y z k m full\n"
     "14.000 > ping m a y z\n"},
    // The beacon is too late to collide, and begins the next turn.
    {hear_ping, 9, "x y z",
     "9.000   F3: x\n"
     "9.000 recover prio=2 replace=1 local: h k m n remote: x y z\n"
     "9.000 > vers\n"
     "10.125 > hist h k m n\n"
     "10.500 ping x\n"
     "10.500 slot x: x y z h k full\n"},
    // A `hist` does not replace the head.
    {hear_hist, 12, "a y z",
     "12.000 recover prio=2 replace=0 local: h k m n remote: a y z\n"
     "12.000 > vers\n"
     "15.000 > ping m h k\n"},
    // These histories contain h or k, so they come from m's own partition.
    {hear_ping, 4, "x y k", "4.000   F2: x\n15.000 > ping m h k\n"},
    {hear_hist, 12, "a y z h", "15.000 > ping m h k\n"},
    {hear_hist, 12, "a y k", "15.000 > ping m h k\n"},
    {hear_hist, 12, "k y", "15.000 > ping m h k\n"},
    // Other names in common make no difference.
    {hear_hist, 12, "n m",
     "12.000 recover prio=2 replace=0 local: h k m n remote: n m\n"
     "12.000 > vers\n"
     "15.000 > ping m h k\n"},
};

TEST(f3_history_from_another_partition_causes_recover, .loops = COUNT(partitions))
{
    given_head_h_at(partitions[_i].at);
    partitions[_i].hear(s, 0, partitions[_i].history);
    at(s, 15);
    expect(s, partitions[_i].transcript);
}

TEST(f3_hist_after_a_merge_has_the_value_of_the_old_head)
{
    join(s, "", hear_ping, 5, "h k m n");
    hear_ping(s, 8, "x y z");
    at(s, 4);
    expect_line(s, "> hist h k m n");
    ck_assert_int_eq(sent_value(s), 5);
}

TEST(f3_hist_after_a_merge_has_no_value_if_the_old_head_is_not_ready)
{
    join(s, "hk", hear_ping, 9, "h k m n");
    at(s, 2.5);
    hear_unready(s, "h");
    hear_ping(s, 1, "x y");
    at(s, 4.4);
    expect_line(s, "> hist h k m n");
    ck_assert_int_eq(sent_value(s), -1);
}

// m has no value, is disabled, or is not on the ring.
static const struct {
    int value;
    bool enabled;
    const char *ring;
} non_reporters[] = {{-1, true, "h k m n"}, {0, false, "h k m n"}, {0, true, "h k n"}};

TEST(f3_only_a_ready_node_on_the_ring_reports_recover, .loops = COUNT(non_reporters))
{
    script_value(s, non_reporters[_i].value);
    script_config(s)->enabled = non_reporters[_i].enabled;
    join(s, "", hear_ping, 0, non_reporters[_i].ring);
    at(s, 4);
    forget(s);
    hear_ping(s, 0, "x y z");
    hear_hist(s, 0, "b c d");
    hear_ping(s, 0, "a y z");
    at(s, 5.4);
    expect(s, "4.000   F2: x\n"
              "4.000   F2: a\n");
}

// Delivers one `hist` for each letter of `strangers`, each from another partition. Returns the
// number of `recover` events.
static int count_recover_events(const char *strangers)
{
    int count = 0;
    forget(s);
    for (; *strangers != '\0'; strangers++) {
        hear_hist(s, 0, (char[]){*strangers, ' ', '1', '\0'});
        count += strstr(transcript(s), " recover ") != NULL;
    }
    return count;
}

TEST(f3_recover_is_reported_at_most_eight_times_in_a_gap)
{
    given_head_h_at(4);
    ck_assert_int_eq(count_recover_events("opqrstuvwxyz"), 8);
    at(s, 5.499);
    ck_assert_int_eq(count_recover_events("opq"), 0);
    at(s, 5.5);
    ck_assert_int_eq(count_recover_events("opq"), 3);
}

// --- F4: the head sends again -------------------------------------------------------------------

CASE("F4: the head sends again");

TEST(f4_hist_about_the_current_head_changes_nothing)
{
    given_head_h_at(12);
    hear_hist(s, 7, "h x y");
    at(s, 15);
    expect(s, "15.000 > ping m h k\n");
}

TEST(f4_hist_about_own_turn_changes_nothing)
{
    given_holding();
    hear_hist(s, 7, "m x y");
    at(s, 21);
    expect(s, "20.415 untag end\n");
}

TEST(f4_duplicate_within_a_gap_only_restarts_the_timers)
{
    given_head_h();
    at(s, 3.499);
    hear_ping(s, 0, "h k m n");
    at(s, 18);
    expect(s, "3.499   F4: h\n"
              "3.500 ping h\n"
              "3.500 slot h: h k m n\n"
              "16.499 > ping m h k\n"
              "17.999 tag slot=2 until=26.414\n"
              "17.999 slot m: m h k\n");
}

TEST(f4_equal_beacon_after_a_gap_begins_another_turn)
{
    given_head_h_at(3.5);
    hear_ping(s, 0, "h k m n");
    at(s, 18);
    expect(s, "3.500   F4: h\n"
              "3.500 > vers\n" // M1
              "5.000 ping h\n"
              "5.000 slot h: h k m\n" // h was not last, so n is dropped (F1)
              "13.500 > ping m h k\n"
              "15.000 tag slot=3 until=23.415\n"
              "15.000 slot m: m h k\n");
}

static const struct {
    int value;
    const char *history;
} other_contents[] = {{1, "h k m n"}, {0, "h k m"}, {0, "h k x"}, {0, "h"}};

TEST(f4_different_beacon_within_a_gap_begins_another_turn, .loops = COUNT(other_contents))
{
    given_head_h();
    at(s, 3);
    hear_ping(s, other_contents[_i].value, other_contents[_i].history);
    at(s, 5);
    expect(s, "3.000   F4: h\n"
              "3.000 > vers\n" // M1
              "4.500 ping h\n"
              "4.500 slot h: h k m\n");
}

// m learns of h's turn from a `hist` at 2 s, which has overtaken h's beacon. If the beacon arrives
// within a gap and matches the ring, it only restarts the timers. Otherwise it begins another turn,
// which drops n and makes m first in the schedule. m sends its beacon at `m_at`.
static const struct {
    double at;
    const char *history, *slot, *ping;
    double m_at;
} overtaken[] = {
    {3.499, "h k m n", "h: h k m n", "> ping m h k", 16.499}, // m stays second in the schedule
    {3.499, "h", "h: h k m n", "> ping m h k", 16.499},
    {3.5, "h k m n", "h: h k m", "> ping m h k", 13.5},
    {3, "h m n", "h: h k m", "> ping m h k", 13}, // the history does not match the ring
    {3, "h k m n o", "h: h k m", "> ping m h k", 13},
};

TEST(f4_beacon_that_a_hist_has_overtaken_is_the_same_turn, .loops = COUNT(overtaken))
{
    join(s, "", hear_hist, 0, "h k m n");
    slot_at(overtaken[_i].at);
    hear_ping(s, 0, overtaken[_i].history);
    expect_line(s, "  F4: h");
    ck_slot(overtaken[_i].at + 1.5, overtaken[_i].slot);
    at(s, overtaken[_i].m_at - 0.001);
    ck_assert(strstr(transcript(s), "> ping") == NULL);
    at(s, overtaken[_i].m_at);
    expect_line(s, overtaken[_i].ping);
}

// --- F5: accepting a `hist` ---------------------------------------------------------------------

CASE("F5: accepting a hist");

// A `hist` arrives at a disabled m, exactly cycle + 2.5 gap after h's beacon or just later.
static const struct {
    double at;
    const char *transcript;
} hists_after_silence[] = {
    {15.75, ""},
    {15.751, "15.751   F5: a\n"
             "17.251 ping a\n"
             "17.251 slot a: a k x\n"}, // the old ring does not fill this one up
};

TEST(f5_hist_is_adopted_when_the_head_has_been_silent_too_long, .loops = COUNT(hists_after_silence))
{
    given_disabled_with_head_h();
    at(s, hists_after_silence[_i].at);
    forget(s);
    hear_hist(s, 0, "a k x");
    at(s, 18);
    expect(s, hists_after_silence[_i].transcript);
}

TEST(f5_adopted_hist_that_names_this_node_as_head_gives_it_no_turn)
{
    script_config(s)->enabled = false;
    join(s, "", hear_ping, 0, "a m");
    at(s, 15.751);
    hear_hist(s, 0, "m a");
    expect_line(s, "  F5: m");
    ck_slot(18, "-: m a"); // nobody holds the turn
}

TEST(f5_head_of_an_adopted_hist_returns_after_being_reported_gone)
{
    script_config(s)->enabled = false;
    script_show_members(s);
    join(s, "x", hear_ping, 0, "h k m n");
    gone(s, "x");
    at(s, 15.751);
    expect_line(s, "leave x lost");
    hear_hist(s, 0, "x y");
    expect_line(s, "join x returned");
}

// m has sent its beacon with h as predecessor, and is pending until 12 s. A `hist` shows that m has
// lost a collision if its head also follows h, and ranks higher.
static const struct {
    int value;
    const char *history, *transcript;
} hists_while_pending[] = {
    {0, "a h k",
     "11.000   F5: a\n"
     "12.500 ping a\n"
     "12.500 slot a: a h k\n"},
    {0, "a h x c d e",
     "11.000   F5: a\n"
     "12.500 ping a\n"
     "12.500 slot a: a h x c d full\n"},
    {1, "x h",
     "11.000   F5: x\n"
     "12.500 ping x\n"
     "12.500 slot x: x h\n"},
    // The head of the `hist` ranks lower, has another predecessor, or is h itself.
    {0, "x h", "12.000 tag slot=2 until=20.415\n12.000 slot m: m h k\n"},
    {-1, "a h", "12.000 tag slot=2 until=20.415\n12.000 slot m: m h k\n"},
    {0, "a m h", "12.000 tag slot=2 until=20.415\n12.000 slot m: m h k\n"},
    {0, "a k h", "12.000 tag slot=2 until=20.415\n12.000 slot m: m h k\n"},
    {0, "h k m", "12.000 tag slot=2 until=20.415\n12.000 slot m: m h k\n"},
    {0, "a x",
     "11.000 recover prio=0 replace=0 local: m h k remote: a x\n"
     "11.000 > vers\n"
     "12.000 tag slot=2 until=20.415\n"
     "12.000 slot m: m h k\n"},
};

TEST(f5_pending_node_yields_to_a_hist_that_shows_a_lost_collision,
     .loops = COUNT(hists_while_pending))
{
    given_pending();
    hear_hist(s, hists_while_pending[_i].value, hists_while_pending[_i].history);
    at(s, 13);
    expect(s, hists_while_pending[_i].transcript);
}

TEST(f5_holding_node_ignores_a_hist)
{
    given_holding();
    hear_hist(s, 0, "a h k");
    at(s, 21);
    expect(s, "20.415 untag end\n");
}

// m is alone. At 5 s it is pending after its first beacon, which may have collided with a's. At 14
// s it is pending after its second.
static const struct {
    double at;
    const char *transcript;
} hists_while_alone[] = {
    {5, "5.000   F5: a\n"
        "5.000 recover prio=0 replace=1 local: m remote: a\n"
        "5.000 > vers\n"},
    {14, "14.000 recover prio=0 replace=0 local: m remote: a\n"
         "14.000 > vers\n"},
};

TEST(f5_lone_node_yields_to_a_hist_only_after_its_first_beacon, .loops = COUNT(hists_while_alone))
{
    at(s, 1);
    link_up(s);
    at(s, hists_while_alone[_i].at);
    forget(s);
    hear_hist(s, 0, "a");
    expect(s, hists_while_alone[_i].transcript);
}

TEST(f5_renewing_node_that_yields_to_a_hist_ends_its_hold)
{
    given_renewing();
    hear_hist(s, 0, "a h");
    at(s, 21);
    expect(s, "18.830   F5: a\n"
              "18.830 detag by a\n"
              "20.330 ping a\n"
              "20.330 slot a: a h\n");
}

// --- F6: one-way nodes, which send but do not receive -------------------------------------------

CASE("F6: one-way nodes");

// A node that receives nothing believes that it is alone, and renews its turn early (D2). h sends a
// beacon at `ring_at`, and then the histories `first` and `second`. m sends a `vers` when it joins
// at 1 s, and again at `vers_at` unless that is 0. That `vers` should have shown h that it is not
// alone.
static const struct one_way_case {
    double ring_at, vers_at, first_at, second_at;
    const char *first, *second;
    bool is_one_way;
} renewals[] = {
    {2, 0, 10, 18, "h", "h", true},
    {2, 0, 10, 18, "h m", "h", true},
    {2, 0, 10, 18, "h", "h m", false}, // the second beacon must be lone
    // Each beacon must come less than cycle - gap/2 after the previous one.
    {2, 0, 10, 19.249, "h", "h", true},
    {2, 0, 10, 19.25, "h", "h", false},
    {2, 0, 11.249, 18, "h", "h", true},
    {2, 0, 11.25, 18, "h", "h", false},
    // m's `vers` must precede `first` by at least 2 gap, and by less than cycle + 2.5 gap.
    {2, 7, 10, 18, "h", "h", true},
    {2, 7.001, 10, 18, "h", "h", false},
    {6, 0, 14.749, 22, "h", "h", true},
    {6, 0, 14.75, 22, "h", "h", false},
};

// Makes m send `vers`, by removing and restoring its value.
static void trigger_vers(void)
{
    set_value(s, -1);
    set_value(s, 0);
}

// Plays a row of `renewals` up to `second_at`. The caller delivers the second beacon.
static void run_until_second_renewal(const struct one_way_case *turns)
{
    static const double longest_listening[] = {0.999}; // m listens until after 6 s
    script_draws(s, longest_listening, 1);
    at(s, 1);
    link_up(s);
    hear_unready(s, "x"); // m has received parameters, so it does not repeat its `vers` (V1)
    at(s, turns->ring_at);
    hear_ping(s, 0, "h m");
    if (turns->vers_at > 0) {
        at(s, turns->vers_at);
        trigger_vers();
    }
    at(s, turns->first_at);
    forget(s);
    hear_ping(s, 0, turns->first);
    expect_line(s, "  F4: h");
    at(s, turns->second_at);
    forget(s);
}

TEST(f6_head_that_renews_twice_despite_a_vers_is_one_way, .loops = COUNT(renewals))
{
    run_until_second_renewal(&renewals[_i]);
    hear_ping(s, 0, renewals[_i].second);
    expect_line(s, renewals[_i].is_one_way ? "  F6: h" : "  F4: h");
}

static const struct {
    void (*action)(void);
    bool is_one_way;
} readiness_changes[] = {{do_nothing, true}, {remove_value, false}, {become_disabled, false}};

TEST(f6_only_a_ready_node_marks_another_as_one_way, .loops = COUNT(readiness_changes))
{
    run_until_second_renewal(&renewals[0]);
    readiness_changes[_i].action();
    hear_ping(s, 0, "h");
    expect_line(s, readiness_changes[_i].is_one_way ? "  F6: h" : "  F4: h");
}

// At 7 s, m sends a `vers` that it is not ready. A node that receives it still counts as alone
// (D2).
TEST(f6_vers_sent_while_not_ready_is_no_evidence)
{
    join(s, "", hear_ping, 0, "h m");
    at(s, 7);
    remove_value();
    at(s, 10);
    hear_ping(s, 0, "h");
    set_value(s, 0);
    at(s, 18);
    forget(s);
    hear_ping(s, 0, "h");
    expect_line(s, "  F4: h");
}

// m's `vers` went to h's previous process, so the new one cannot have received it.
TEST(f6_vers_sent_before_the_head_restarted_is_no_evidence)
{
    join(s, "", hear_ping, 0, "h m");
    at(s, 9.9);
    hear_init(s, "h");
    at(s, 10);
    hear_ping(s, 0, "h");
    at(s, 18);
    forget(s);
    hear_ping(s, 0, "h");
    expect_line(s, "  F4: h");
}

// h may have restarted while m was disconnected, and m would then have missed its `init`.
TEST(f6_vers_sent_before_a_reconnection_is_no_evidence)
{
    static const struct one_way_case early = {2, 0, 10, 10.5, "h", "h", true};
    run_until_second_renewal(&early);
    link_down(s);
    link_up(s);
    at(s, 16);
    expect_line(s, "> ping m");
    hear_ping(s, 0, "h");
    ck_assert_ptr_null(strstr(transcript(s), "F6"));
}

// m's `vers` at 7 s may never have reached the broker (J3). A keepalive of 0 means a transport
// without acknowledgements. `proof` is the send time of the last acknowledged packet, or 0 for
// none.
static const struct {
    double keepalive, proof;
    bool is_one_way;
} acknowledgements[] = {{0, 0, true}, {50, 0, false}, {50, 6.999, false}, {50, 7, true}};

TEST(f6_unacknowledged_vers_is_no_evidence, .loops = COUNT(acknowledgements))
{
    script_config(s)->keepalive_ns = (int64_t)(acknowledgements[_i].keepalive * 1e9);
    join(s, "", hear_ping, 0, "h m");
    at(s, 7);
    trigger_vers();
    at(s, 10);
    if (acknowledgements[_i].proof > 0) {
        proof(s, acknowledgements[_i].proof);
    }
    hear_ping(s, 0, "h");
    at(s, 18);
    forget(s);
    hear_ping(s, 0, "h");
    expect_line(s, acknowledgements[_i].is_one_way ? "  F6: h" : "  F4: h");
}

// m takes over from h at once, and h's later beacons do not end m's turn.
TEST(f6_one_way_head_counts_as_gone)
{
    static const struct one_way_case early = {2, 0, 10, 16, "h", "h", true};
    run_until_second_renewal(&early);
    hear_vers(s, "h", 5); // h runs actord
    forget(s);
    hear_ping(s, 0, "h");
    at(s, 19);
    hear_ping(s, 9, "h");
    at(s, 22);
    hear_ping(s, 9, "h");
    at(s, 26);
    expect(s, "16.000   F6: h\n"
              "16.000 deaf h\n"
              "16.000 > vers follows h\n"
              "16.000 > ping m h\n"
              "17.500 tag slot=3 until=25.915\n"
              "17.500 slot m: m h\n"
              "19.000   F6: h\n"
              "22.000   F6: h\n"
              "25.915 untag end\n"); // m still receives h, so it does not renew (D2)
}

// n takes a turn between the beacons of h, and h receives neither n nor m. In the second run, h's
// last beacon names n, which shows that h receives again.
TEST(f6_one_way_node_is_detected_while_another_is_the_head, .loops = 2)
{
    static const double longest_listening[] = {0.999};
    script_draws(s, longest_listening, 1);
    at(s, 1);
    link_up(s);
    at(s, 2);
    hear_ping(s, 0, "h m");
    at(s, 5);
    hear_ping(s, 0, "n m");
    trigger_vers();
    for (int turn = 1; turn <= 2; turn++) {
        at(s, 2 + 8.0 * turn);
        hear_ping(s, 0, "h");
        at(s, 5 + 8.0 * turn);
        hear_ping(s, 0, "n h m");
    }
    forget(s);
    at(s, 26);
    hear_ping(s, 0, _i == 0 ? "h" : "h n");
    expect_line(s, _i == 0 ? "  F6: h" : "  F1: h");
}

// h's lone beacon at 18 s is within a gap of its previous one, so it might be a duplicate.
TEST(f6_beacon_within_a_gap_of_the_previous_one_is_no_evidence)
{
    run_until_second_renewal(&renewals[0]);
    at(s, 17);
    hear_ping(s, 0, "n m");
    hear_ping(s, 0, "h m");
    forget(s);
    at(s, 18);
    hear_ping(s, 0, "h");
    ck_assert(strstr(transcript(s), "F6") == NULL);
}

// h's beacon at 11.5 s is not early, and a duplicate follows at 12 s. The beacon at 20 s is
// therefore only the first early one.
TEST(f6_duplicate_does_not_count_as_an_early_turn)
{
    join(s, "", hear_ping, 0, "h m");
    at(s, 7);
    trigger_vers();
    at(s, 11.5);
    hear_ping(s, 0, "h");
    at(s, 12);
    hear_ping(s, 0, "n h m");
    hear_ping(s, 0, "h");
    at(s, 20);
    forget(s);
    hear_ping(s, 0, "h");
    ck_assert(strstr(transcript(s), "F6") == NULL);
}

// h's beacon at 18 s proves that h is one-way, so it does not make m wait 2.25 gap (W1). m takes
// over from n, which is gone, one gap after n's beacon.
TEST(f6_beacon_of_a_one_way_node_does_not_delay_own_beacon)
{
    run_until_second_renewal(&renewals[0]);
    hear_ping(s, 0, "h");
    at(s, 18.2);
    hear_ping(s, 0, "n m");
    at(s, 18.3);
    gone(s, "n");
    forget(s);
    at(s, 19.7);
    expect_line(s, "> ping m n");
}

static void h_sends_beacon_with_predecessor(void)
{
    hear_ping(s, 0, "h m");
}

static void h_restarts(void)
{
    hear_init(s, "h");
}

static void hist_names_h(void)
{
    hear_hist(s, 0, "h m");
}

static void h_sends_vers(void)
{
    hear_vers(s, "h", 5);
}

// h is found to be one-way at 18 s. `action` follows at once, and later another lone beacon of h.
static const struct {
    void (*action)(void);
    double at; // when that beacon arrives
    const char *rule_line;
} one_way_ends[] = {
    {do_nothing, 19.25, "  F6: h"},
    {h_sends_vers, 19.25, "  F6: h"},
    {hist_names_h, 19.25, "  F6: h"},
    {h_restarts, 19.25, "  F4: h"},
    {h_sends_beacon_with_predecessor, 27.25, "  F4: h"},
    {do_nothing, 29.499, "  F6: h"},
    {do_nothing, 29.5, "  F1: h"}, // h has waited cycle + gap, so it knows of another node
};

TEST(f6_one_way_ends_with_a_restart_a_predecessor_or_a_late_beacon, .loops = COUNT(one_way_ends))
{
    run_until_second_renewal(&renewals[0]);
    hear_ping(s, 0, "h");
    one_way_ends[_i].action();
    at(s, one_way_ends[_i].at);
    forget(s);
    hear_ping(s, 0, "h");
    expect_line(s, one_way_ends[_i].rule_line);
}

// --- Y1: yielding the turn ----------------------------------------------------------------------

CASE("Y1: yielding the turn");

// m sends its beacon at 10.5 s, or at 5 s with the short cycle. Another beacon arrives at `at`. The
// transcript must begin as given, and m's hold must not begin or end again after that.
static const struct {
    bool has_short_cycle;
    double at;
    const char *history, *transcript;
} beacons_during_own_turn[] = {
    // m holds the turn. It keeps the turn if the beacons collide and its own ranks higher.
    {false, 13.687, "x h k", "13.687   F2: x\n13.687 > hist m h k\n20.415 untag end\n"},
    {false, 13.687, "a h k", "13.687   F2: a\n13.687 detag by a\n"},
    {false, 13.688, "x h k", "13.688   F1: x\n13.688 untag handover\n"},
    {false, 13.688, "a h k", "13.688   F1: a\n13.688 untag handover\n"},
    {false, 12, "+x m h", "12.000 untag handover\n12.000   F1: x\n"}, // x has sent `follows`
    {false, 12, "x h m", "12.000   F2: x\n12.000 > hist m h k\n20.415 untag end\n"},
    {false, 13.687, "x m h", "13.687   F2: x\n13.687 > hist m h k\n20.415 untag end\n"},
    {false, 13.687, "a m h", "13.687   F2: a\n13.687 detag by a\n"},
    {false, 13.688, "x m h", "13.688   F1: x\n13.688 untag handover\n"},
    // The beacon comes from another partition.
    {false, 13.5, "x y",
     "13.500   F2: x\n"
     "13.500 > hist m h k\n"
     "13.500 recover prio=0 replace=0 local: m h k remote: x y\n"
     "13.500 > vers\n"
     "20.415 untag end\n"},
    {false, 13.688, "x y",
     "13.688   F3: x\n"
     "13.688 detag by x\n"
     "13.688 recover prio=0 replace=1 local: m h k remote: x y\n"
     "13.688 > hist m h k\n"
     "13.688 > vers\n"},
    {false, 13.5, "a y",
     "13.500   F2: a\n"
     "13.500 detag by a\n"
     "13.500 recover prio=0 replace=1 local: m h k remote: a y\n"
     "13.500 > hist m h k\n"
     "13.500 > vers\n"},
    // m is still pending.
    {false, 11.925, "x m h",
     "11.925   F2: x\n"
     "11.925 > hist m h k\n"
     "12.000 tag slot=2 until=20.415\n"
     "12.000 slot m: m h k\n"
     "20.415 untag end\n"},
    {false, 11.925, "+x m h", "11.925   F1: x\n"},
    {false, 11.5, "a m h", "11.500   F2: a\n"},
    {false, 11.5, "x h k",
     "11.500   F2: x\n"
     "11.500 > hist m h k\n"
     "12.000 tag slot=2 until=20.415\n"
     "12.000 slot m: m h k\n"
     "20.415 untag end\n"},
    // From 18.958 s, a beacon with m as predecessor is the regular next turn. m keeps its hold.
    {false, 18.957, "h m k", "18.957   F1: h\n18.957 untag handover\n"},
    {false, 18.958, "h m k", "18.958   Y1: h\n20.415 untag end\n"},
    {false, 20.414, "x m k", "20.414   Y1: x\n20.415 untag end\n"},
    {false, 20.415, "x m k", "20.415   F1: x\n"},
    {false, 19, "h k m", "19.000   F1: h\n19.000 untag handover\n"}, // m is not the predecessor
    // With the short cycle, the regular next turn is due while beacons can still collide.
    {true, 7.96, "x m h", "7.960   F2: x\n7.960 > hist m h k\n9.421 untag end\n"},
    {true, 7.961, "x m h", "7.961   Y1: x\n9.421 untag end\n"},
    {true, 7.96, "a m h", "7.960   F2: a\n7.960 detag by a\n"},
    {true, 8.187, "x h k", "8.187   F2: x\n8.187 > hist m h k\n9.421 untag end\n"},
    {true, 8.188, "x h k", "8.188   F1: x\n8.188 untag handover\n"},
};

TEST(y1_beacon_ends_own_turn_unless_it_loses_or_is_the_regular_next_turn,
     .loops = COUNT(beacons_during_own_turn))
{
    if (beacons_during_own_turn[_i].has_short_cycle) {
        use_shortest_cycle();
    }
    given_own_turn_at(beacons_during_own_turn[_i].at);
    hear_beacon(0, beacons_during_own_turn[_i].history);
    double until = beacons_during_own_turn[_i].has_short_cycle ? 9.45 : 20.415;
    at(s, until);
    const char *text = transcript(s), *expected = beacons_during_own_turn[_i].transcript;
    ck_assert_str_eq(strncmp(text, expected, strlen(expected)) == 0 ? expected : text, expected);
    ck_assert(strstr(text + strlen(expected), "tag") == NULL);
}

// m is frozen from 13 s until `until`, and then reads h's beacon. It can trust that the beacon is
// the regular next turn only if it was awake at 18.2075 s, half a gap before that turn is due.
static const struct {
    double until;
    const char *transcript;
} wake_ups[] = {
    {18.957, "18.957   F1: h\n18.957 untag handover\n"},
    {18.958, "18.958   J4\n18.958   F1: h\n18.958 untag handover\n"},
    {19.8, "19.800   J4\n19.800   F1: h\n19.800 untag handover\n"},
};

// At 14 s, m holds the turn, and it is too late for an ordinary collision (X1).
TEST(y1_holder_yields_to_a_lone_python_beacon_only_if_that_ranks_higher, .loops = 2)
{
    given_own_turn_at(14);
    hear_ping(s, 0, _i == 0 ? "x" : "a");
    expect_line(s, _i == 0 ? "  F2: x" : "detag by a");
    ck_assert_int_eq(is_tagged(s), _i == 0);
}

TEST(y1_holder_that_was_frozen_yields_to_the_regular_next_turn, .loops = COUNT(wake_ups))
{
    given_holding();
    sleep_until(s, wake_ups[_i].until);
    hear_ping(s, 0, "h m k");
    expect(s, wake_ups[_i].transcript);
}

// m holds the turn through its beacon at 10.5 s, and is pending through its beacon at 18.83 s. The
// second beacon decides about m's new turn. m keeps its hold only if neither beacon must yield.
static const struct {
    double at;
    const char *history, *transcript;
} beacons_during_renewal[] = {
    {18.957, "x m h", // too early to be the regular turn after m's first beacon
     "18.957   F2: x\n"
     "18.957 untag handover\n"
     "18.957 > hist m h\n"
     "20.330 tag slot=4 until=28.745\n"
     "20.330 slot m: m h\n"},
    {18.958, "x m h",
     "18.958   F2: x\n"
     "18.958 > hist m h\n"
     "20.330 renew slot=4 until=28.745\n"
     "20.330 slot m: m h\n"},
    {19.5, "x h k",
     "19.500   F2: x\n"
     "19.500 untag handover\n"
     "19.500 > hist m h\n"
     "20.330 tag slot=4 until=28.745\n"
     "20.330 slot m: m h\n"},
    {19.5, "a m h", "19.500   F2: a\n19.500 detag by a\n"}, // a beats m's second beacon
    {20.254, "x m h",
     "20.254   F2: x\n"
     "20.254 > hist m h\n"
     "20.330 renew slot=4 until=28.745\n"
     "20.330 slot m: m h\n"},
    {20.255, "+x m h", "20.255 untag handover\n20.255   F1: x\n"}, // x has sent `follows`
};

TEST(y1_renewing_node_keeps_its_hold_only_if_both_its_beacons_stand,
     .loops = COUNT(beacons_during_renewal))
{
    given_renewing();
    at(s, beacons_during_renewal[_i].at);
    hear_beacon(0, beacons_during_renewal[_i].history);
    at(s, 20.4);
    expect(s, beacons_during_renewal[_i].transcript);
}

// h begins the regular next turn at 19.1 s, and sends again at 20 s, while m is still holding.
static const struct {
    int value;
    const char *history, *transcript;
} second_beacons[] = {
    {0, "h m k", "20.000   F4: h\n20.415 untag end\n"}, // a duplicate
    {1, "h m k", "20.000   Y1: h\n20.000 > vers\n20.415 untag end\n"},
    {0, "h k", "20.000   F4: h\n20.000 untag handover\n20.000 > vers\n"},
};

TEST(y1_second_beacon_of_the_next_head_ends_the_hold_unless_it_names_the_holder,
     .loops = COUNT(second_beacons))
{
    given_holding();
    at(s, 19.1);
    hear_ping(s, 0, "h m k");
    at(s, 20);
    expect(s, "19.100   Y1: h\n");
    hear_ping(s, second_beacons[_i].value, second_beacons[_i].history);
    at(s, 20.5);
    expect(s, second_beacons[_i].transcript);
}

// x loses a collision with h's regular next turn. Its beacon still ends m's hold, unless it too has
// m as predecessor.
TEST(y1_loser_of_the_next_turn_ends_the_hold_unless_it_names_the_holder, .loops = 2)
{
    given_holding();
    at(s, 19.1);
    hear_ping(s, 0, "h m k");
    at(s, 19.2);
    hear_ping(s, 0, _i == 0 ? "x m h" : "x h m");
    at(s, 20.5);
    expect(s, _i == 0 ? "19.100   Y1: h\n19.200   F2: x\n20.415 untag end\n"
                      : "19.100   Y1: h\n19.200   F2: x\n19.200 untag handover\n");
}

// m still holds the turn, but k is the head. m therefore responds with the delay of position 1.
TEST(y1_outgoing_holder_responds_to_init_with_the_new_ring)
{
    given_holding();
    at(s, 19);
    hear_ping(s, 0, "k m h");
    hear_init(s, "x"); // J1
    at(s, 20.4);
    expect(s, "19.000   Y1: k\n"
              "19.750 > vers\n"
              "19.750 > hist k m h\n");
}

// No node has a value. m sends its beacon at 18.9 s, and is pending although it will get no hold.
static const struct {
    double at;
    const char *history, *transcript;
} without_values[] = {
    {20.324, "x m h", "20.324   F2: x\n20.324 > hist m h k\n20.400 slot -: m h k\n"},
    {20.324, "a h k", "20.324   F2: a\n21.824 slot -: a h k m\n"},
    {20.325, "+x m h", "20.325   F1: x\n21.825 slot -: x m h k\n"},
    {20.325, "x y z", "20.325   F2: x\n20.325 > hist m h k\n20.400 slot -: m h k\n"},
};

TEST(y1_pending_node_without_a_value_can_yield_to_another_without_one,
     .loops = COUNT(without_values))
{
    script_value(s, -1);
    join(s, "", hear_hist, -1, "k m h");
    hear_ping(s, -1, "h k m");
    at(s, without_values[_i].at);
    expect_line(s, "> ping m h k");
    hear_beacon(-1, without_values[_i].history);
    at(s, 22);
    expect(s, without_values[_i].transcript);
}

// --- W1: minimum waits before a beacon ----------------------------------------------------------

CASE("W1: minimum waits before a beacon");

// Asserts that m's first beacon since the transcript was last cleared is sent at `when`.
static void ck_first_beacon_at(double when)
{
    at(s, when - 0.001);
    ck_assert_ptr_null(strstr(transcript(s), " > ping "));
    at(s, when);
    ck_assert_ptr_nonnull(strstr(transcript(s), " > ping m"));
}

static void k_is_gone(void)
{
    gone(s, "k");
}

static void k_hands_over(void)
{
    hear_heir(s, "k", "m");
}

// The `hist` was sent before the hand-over, but arrives after it.
static void k_hands_over_and_old_hist_arrives(void)
{
    hear_heir(s, "k", "m");
    hear_hist(s, 0, "k h m");
}

static void k_becomes_unready(void)
{
    hear_unready(s, "k");
}

static const struct {
    void (*action)(void);
} ends_of_k[] = {
    {k_is_gone}, {k_hands_over}, {k_hands_over_and_old_hist_arrives}, {k_becomes_unready}};

// k sends at 9 s, and its turn ends early. m takes over after one gap if its beacon has room for
// k's name, and otherwise after 2.25 gap.
TEST(w1_takeover_waits_longer_if_the_beacon_cannot_name_the_head, .loops = 2 * COUNT(ends_of_k))
{
    bool has_room = _i % 2 == 0;
    script_config(s)->packet_max = has_room ? 44 : 43; // 36 bytes, the value, 7 for the names
    join(s, "hk", hear_ping, 0, "h k m");
    at(s, 9);
    hear_ping(s, 0, "k h m");
    ends_of_k[_i / 2].action();
    ck_first_beacon_at(has_room ? 10.5 : 12.375);
}

// m connects at 1 s. At `received_at`, it receives h's beacon, and h hands the turn over to m.
static const struct {
    double received_at, sent_at;
} after_connecting[] = {{1.1, 4.75}, {3, 4.75}, {4, 5.5}};

TEST(w1_no_beacon_within_two_and_a_half_gaps_of_connecting, .loops = COUNT(after_connecting))
{
    at(s, 1);
    link_up(s);
    at(s, after_connecting[_i].received_at);
    hear_ping(s, 0, "h k m");
    hear_heir(s, "h", "m");
    ck_first_beacon_at(after_connecting[_i].sent_at);
}

// m sends at 10.5 s, and at the same moment loses to k, who hands over to it. No turn can follow an
// own beacon sooner, and the wait after the head's beacon ends at the same time.
TEST(w1_no_beacon_within_a_gap_of_the_last_one)
{
    join(s, "hk", hear_ping, 0, "h k m");
    ck_first_beacon_at(10.5);
    hear_ping(s, 9, "k h m");
    k_hands_over();
    ck_first_beacon_at(12);
}

// m's beacon is due at 10.5 s. If it overtook m's `vers` with `ready`: false, the receivers would
// take that `vers` for the end of the new turn.
TEST(w1_no_beacon_within_a_gap_of_reporting_not_ready, .loops = 2)
{
    join(s, "hk", hear_ping, 0, "h k m");
    at(s, _i == 0 ? 8.9 : 9.5);
    trigger_vers();
    forget(s);
    at(s, _i == 0 ? 10.5 : 11);
    expect(s, _i == 0 ? "10.500 > ping m h k\n" : "11.000 > ping m h k\n");
}

TEST(w1_reconnected_node_forgets_the_ring)
{
    given_head_h_at(14);
    link_up(s);
    at(s, 19.25);
    expect(s, "14.000 > init\n"
              "14.000 > vers\n"
              "14.000   J1\n"
              "15.500 > vers asks\n"
              "17.750   J1\n"
              "17.750 > ping m\n"
              "19.250 tag slot=2 until=27.665\n"
              "19.250 slot m: m\n");
}

// --- M1: when a node introduces itself with `vers` ----------------------------------------------

CASE("M1: when a node introduces itself");

// The first random number sets the listening time. The second delays the `vers` by half a gap.
static const double half_a_gap[] = {0, 0.5};

TEST(m1_recover_causes_one_vers_after_a_random_delay)
{
    script_draws(s, half_a_gap, COUNT(half_a_gap));
    given_head_h_at(4);
    hear_ping(s, 0, "x y z");
    hear_ping(s, 0, "o y z");
    forget(s);
    at(s, 15);
    expect(s, "4.750 > vers\n" // one `vers` for both partitions
              "15.000 > ping m h k\n");
}

TEST(m1_scheduled_node_sends_vers_when_the_head_renews_early, .loops = 2)
{
    script_draws(s, half_a_gap, COUNT(half_a_gap));
    join(s, "", hear_ping, 0, _i == 0 ? "h k m n" : "h k n"); // m is on the ring, or enters next
    at(s, 4);
    forget(s);
    hear_ping(s, 0, "h");
    at(s, 5.4);
    expect(s, "4.000   F4: h\n"
              "4.750 > vers\n");
}

// The head h sends another beacon at `at`.
static const struct {
    const char *ring;
    double at;
    int value;
    bool enabled, sends_vers;
} early[] = {
    // The beacon is early until cycle - gap/2 after the previous one.
    {"h k m n", 11.249, 0, true, true},
    {"h k m n", 11.25, 0, true, false},
    // m is disabled, has no value, or is not in the schedule.
    {"h k m n", 4, 0, false, false},
    {"h k m n", 4, -1, true, false},
    {"h k n o p", 4, 0, true, false},
};

TEST(m1_no_vers_for_a_late_renewal_or_from_an_unscheduled_node, .loops = COUNT(early))
{
    script_config(s)->enabled = early[_i].enabled;
    script_value(s, early[_i].value);
    join(s, "", hear_ping, 0, early[_i].ring);
    at(s, early[_i].at);
    forget(s);
    hear_ping(s, 0, "h");
    at(s, early[_i].at + 1.4);
    const char *text = transcript(s);
    ck_assert(has_line(text, "  F4: h"));
    ck_assert(has_line(text, "> vers") == early[_i].sends_vers);
}

TEST(m1_vers_for_a_newcomer_precedes_the_next_beacon)
{
    given_head_h_at(4);
    hear_init(s, "x");
    hear_hist(s, 0, "h k m n"); // another node has responded (J1)
    at(s, 15);
    expect(s, "15.000 > vers\n"
              "15.000 > ping m h k\n");
}

// --- E1: the expected outsider after a collision ------------------------------------------------

CASE("E1: the expected outsider after a collision");

// These nodes are not on the ring. Which of them is expected to enter next depends on the node that
// entered last, and on the number of turns since.
static const char outsiders[] = "opqrstuvw";

// A beacon that arrives `seconds` after the previous one. After 8 s it begins the next turn, and
// after 1 s it collides.
struct turn_after {
    double seconds;
    const char *history;
};

// Starts a new engine as the outsider `name`, and delivers the beacons of `turns`. Returns the time
// of the last one.
static double run_outsider(char name, const struct turn_after *turns)
{
    double now = 2;
    tear_down();
    set_up();
    script_config(s)->name = (struct name){strchr(outsiders, name), 1};
    at(s, 1);
    link_up(s);
    for (const char *other = outsiders; *other != '\0'; other++) {
        if (*other != name) {
            hear_vers(s, (char[]){*other, '\0'}, 5);
        }
    }
    for (; turns->history != NULL; turns++) {
        now += turns->seconds;
        at(s, now);
        hear_ping(s, 0, turns->history);
    }
    return now;
}

// Returns the outsider that sends its beacon within a cycle after `turns`, or '-' if none does.
static char expected_outsider_after(const struct turn_after *turns)
{
    for (const char *name = outsiders; *name != '\0'; name++) {
        double last = run_outsider(*name, turns);
        forget(s);
        at(s, last + 10);
        if (strstr(transcript(s), " > ping ") != NULL) {
            return *name;
        }
    }
    return '-';
}

// The same outsider must be expected after `turns` as after the undisturbed sequence `plain`.
static const struct {
    struct turn_after turns[5], plain[5];
} equivalent_runs[] = {
    // A second turn of the head counts like any other turn (F4).
    {{{0, "h k"}, {8, "h k"}}, {{0, "h k"}, {8, "k h"}}},
    // n loses a collision, so it has not entered the ring (F2).
    {{{0, "h k"}, {8, "n h"}, {1, "k h"}}, {{0, "h k"}, {8, "k h"}}},
    // n loses a collision, so f is still the node that entered last.
    {{{0, "h k"}, {8, "f h"}, {8, "n f"}, {1, "h f"}}, {{0, "h k"}, {8, "f h"}, {8, "h f"}}},
    // k's turn drops f, but is undone. f's turn is therefore not an entry.
    {{{0, "h k f"}, {8, "k h"}, {1, "f h"}}, {{0, "h k f"}, {8, "f h"}}},
    // b wins against n, and enters instead.
    {{{0, "h k"}, {8, "n h"}, {1, "b h"}}, {{0, "h k"}, {8, "b h"}}},
    // n loses against h's second turn.
    {{{0, "h k"}, {8, "h k"}, {1, "n h"}}, {{0, "h k"}, {8, "h k"}}},
    // b wins against h's second turn and enters, in either order of arrival.
    {{{0, "h k"}, {8, "h k"}, {1, "b h"}}, {{0, "h k"}, {8, "b h"}}},
    {{{0, "h k"}, {8, "b h"}, {1, "h k"}}, {{0, "h k"}, {8, "b h"}}},
    // The receiver has missed y's beacon (F3).
    {{{0, "h k"}, {8, "x y h k"}}, {{0, "h k"}, {8, "y h k"}, {8, "x y h"}}},
    // The receiver adopts another partition's history, and fills it up.
    {{{0, "h k"}, {8, "x y"}}, {{0, "x y h k"}}},
};

TEST(e1_collisions_and_missed_beacons_do_not_change_the_expected_outsider,
     .loops = COUNT(equivalent_runs))
{
    char outsider = expected_outsider_after(equivalent_runs[_i].turns);
    ck_assert_int_ne(outsider, '-');
    ck_assert_int_eq(outsider, expected_outsider_after(equivalent_runs[_i].plain));
}
