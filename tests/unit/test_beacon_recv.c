// SPDX-License-Identifier: MIT
// The rules of turns: which of two beacons is better (P1), what becomes of the head and the ring
// (F1 to F6), when a node gives its turn up (Y1), waits (W1), and how long it is pending (W2). All
// (F1 to F6), when a node gives its turn up (Y1), and waits (W1). All
// first.
//
// With the default parameters, two beacons may have crossed for 3.1875 after the first one (2.125
// gap). One that names the other's sender has followed it 1.425 after it (0.95 gap) where hints may
// tell that a node has gone, as they may here unless a test says otherwise.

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

// --- Situations to begin with ------------------------------------------------------------------

// h took its turn at 2, after k. They are Python nodes, and m is the second in the line: it speaks
// at 15, if nothing is heard.
static void follows_h(void)
{
    join(s, "", hear_ping, 0, "h k m n");
}

// The same when h's turn stands.
static void follows_h_at(double now)
{
    follows_h();
    at(s, now);
    forget(s);
}

// Listens only.
static void listens_to_h(void)
{
    script_config(s)->enabled = false;
    follows_h();
}

// In a group with h and k, which are ours, m spoke at 10.5: pending until 12, tagged until 20.415.
static void spoke_at_10_5(double now)
{
    join(s, "hk", hear_ping, 0, "h k m");
    at(s, now);
    forget(s);
}

static void pending(void)
{
    spoke_at_10_5(11);
}

static void tagged(void)
{
    spoke_at_10_5(13);
}

// h and k are there, which are ours and cannot lead: tagged since 12 until 20.415, and m spoke
// again at 18.83.
static void renewing_beside_others(void)
{
    join(s, "hk", hear_hist, -1, "k m h");
    hear_ping(s, -1, "h k m");
    at(s, 18.83);
    expect_line(s, "> ping m h");
}

// As short as a cycle can be.
static void short_cycle(void)
{
    script_config(s)->params.cycle_ns = 3 * script_config(s)->params.gap_ns;
}

// A beacon. "+x h k": x has said before that it follows h before its time (W2).
static void hear_beacon(int value, const char *history)
{
    if (*history == '+') {
        const char sender[] = {history[1], '\0'}, head[] = {history[3], '\0'};
        hear_follows(s, sender, head);
        history++;
    }
    hear_ping(s, value, history);
}

// The last slot event until then: who leads, and the ring.
static const char *slot_at(double now)
{
    at(s, now);
    for (const char *line = transcript(s); (line = strstr(line, " slot ")) != NULL; line++) {
        line += strlen(" slot ");
        snprintf(last_slot, sizeof last_slot, "%.*s", (int)strcspn(line, "\n"), line);
    }
    return last_slot;
}

#define ck_slot(now, text) ck_assert_str_eq(slot_at(now), text)

// --- P1: which of two beacons is better --------------------------------------------------------

static const struct {
    const char *history;
    int value;
    const char *other;
    int other_value;
    bool other_is_better;
} priorities[] = {
    {"h k", 5, "x k", 7, true},
    {"h k", 5, "a k", 3, false}, // the higher value
    {"h k", 5, "a k", 5, true},
    {"h k", 5, "x k", 5, false}, // the name that sorts first
    {"h k", 5, "H k", 5, true},
    {"h k", 5, "ha k", 5, false}, //
    {"h k", 23, "x k", 24, true},
    {"h k", 24, "a k", 23, false}, // by number, not by bytes
    {"h k", -1, "x k", 0, true},
    {"h k", 0, "a k", -1, false}, // any value beats none
    {"h k", -1, "a k", -1, true},
    {"h k", -1, "x k", -1, false},
    // one that names others beats one that names nobody
    {"h", 9, "x k", 0, true},
    {"h k", 0, "a", 9, false},
    {"h", 0, "x", 9, true},
    {"h", 9, "a", 0, false},
    {"h", 0, "a", 0, true},
    {"h", 0, "x", 0, false},
    {"h k", -1, "x", 0, true},
    {"h", 0, "a k", -1, false}, // but a value comes first
};

// Both are heard by m, which only listens: the other one first, or last.
static bool other_leads(int i, bool is_first)
{
    const char *other = priorities[i].other;
    for (int turn = 0; turn < 2; turn++) {
        bool is_other = is_first == (turn == 0);
        at(s, 2 + turn);
        hear_ping(s, is_other ? priorities[i].other_value : priorities[i].value,
                  is_other ? other : priorities[i].history);
    }
    const char *head = strchr(slot_at(4.5), ':') + 2;
    return strncmp(head, other, strcspn(other, " ")) == 0;
}

static void listen(void)
{
    script_config(s)->enabled = false;
    at(s, 1);
    link_up(s);
}

FIXTURE(.set_up = set_up, .tear_down = tear_down);
CASE("P1: which of two beacons is better");

// All who hear both agree: in either order.
TEST(p1_of_two_beacons_that_have_crossed_the_better_one_stands, .loops = 2 * COUNT(priorities))
{
    listen();
    for (const char *ours = "hxak"; *ours != '\0'; ours++) {
        hear_vers(s, (char[]){*ours, '\0'}, 5);
    }
    ck_assert_int_eq(other_leads(_i / 2, _i & 1), priorities[_i / 2].other_is_better);
}

CASE("X1: a Python node that knew nobody");

// Python nodes look at value and name alone.
TEST(x1_a_python_node_that_names_nobody_is_no_worse_for_that, .loops = 2 * COUNT(priorities))
{
    int value = priorities[_i / 2].value, other_value = priorities[_i / 2].other_value;
    bool is_better = value == other_value ? priorities[_i / 2].other[0] < 'h' : value < other_value;
    listen();
    ck_assert_int_eq(other_leads(_i / 2, _i & 1), is_better);
}

CASE("P1: which of two beacons is better");

TEST(p1_a_head_that_has_said_since_that_it_cannot_lead_has_no_value, .loops = 2)
{
    script_config(s)->takeover = TAKEOVER_SLOT; // else it hands over
    script_config(s)->enabled = false;
    join(s, "h", hear_ping, 9, "h k m n");
    if (_i == 1) {
        hear_unready(s, "h");
    }
    hear_ping(s, 1, "x k");
    ck_slot(3.5, _i == 1 ? "x: x k m n" : "h: h k m n");
}

TEST(p1_neither_have_i, .loops = 2)
{
    script_value(s, 9);
    pending();
    if (_i == 1) {
        set_value(s, -1);
    }
    hear_ping(s, 1, "x h k");
    ck_slot(12.5, _i == 1 ? "x: x h k m" : "m: m h k");
}

TEST(p1_what_my_beacon_said_counts_and_not_my_value_since)
{
    script_value(s, 5);
    pending();
    set_value(s, 1);
    hear_ping(s, 3, "a h k");
    expect(s, "11.000   F2: a\n"
              "11.000 > hist m h k\n");
    ck_assert_int_eq(sent_value(s), 5);
}

// The packet has room for m's own name alone. A hist carries a ring that no beacon may have named.
static const struct {
    hear_turn *hear;
    const char *decided;
} against_lone[] = {{hear_ping, "11.000   F2: x\n"}, {hear_hist, ""}};

TEST(p1_a_hist_is_compared_without_the_lone_part, .loops = COUNT(against_lone))
{
    script_config(s)->packet_max = 1;
    pending();
    against_lone[_i].hear(s, 0, "x h");
    expect(s, against_lone[_i].decided);
    at(s, 12);
    ck_assert_int_eq(is_tagged(s), _i == 1);
}

// --- F1: who speaks last is the head -----------------------------------------------------------

CASE("F1: who speaks last is the head");

static const struct {
    double at;
    const char *history, *decided, *slot;
} next[] = {
    {9, "n h", "  F1: n", "n: n h k m"},
    {14, "n h", "  F1: n", "n: n h k m"},
    {9, "x h", "  F1: x", "x: x h k m n full"}, // a newcomer
    {9, "k h", "  F1: k", "k: k h m"}, // one that was not the last drops one more from the end
};

TEST(f1_a_node_that_follows_the_head_goes_to_the_front, .loops = COUNT(next))
{
    follows_h_at(next[_i].at);
    hear_ping(s, 0, next[_i].history);
    expect_line(s, next[_i].decided);
    ck_slot(next[_i].at + 1.5, next[_i].slot);
}

TEST(f1_a_newcomer_pushes_the_last_one_off_a_full_ring)
{
    join(s, "", hear_ping, 0, "h k m n o");
    at(s, 12);
    hear_ping(s, 0, "x h");
    ck_slot(13.5, "x: x h k m n full");
}

TEST(f1_the_turn_of_another_is_reported_when_it_stands)
{
    follows_h_at(12);
    hear_ping(s, 0, "n h k m");
    at(s, 26);
    expect(s, "12.000   F1: n\n"
              "13.500 ping n\n"
              "13.500 slot n: n h k m\n"
              "22.000 > ping m n h k\n"
              "23.500 tag slot=3 until=31.915\n"
              "23.500 slot m: m n h k\n");
}

// A beacon without a value. m only listens.
static const struct {
    int head_value;
    double at;
    const char *history, *decided, *slot;
} valueless[] = {
    {0, 9, "n h", "  F1: n", "-: n h k m"}, // it names the head,
    {0, 9, "n k h", "  F1: n", "h: h k m n"},
    {0, 9, "x y", "  F1: x", "h: h k m n"},
    {0, 2.5, "n h", "  F2: n", "h: h k m n"},
    {-1, 9, "n k h", "  F1: n", "-: n k h m"}, // or the head has no value,
    {-1, 9, "x y", "  F3: x", "-: x y h k m full"},
    {0, 15.75, "n k h", "  F1: n", "h: h k m n"}, // or is silent for cycle + 2.5 gap
    {0, 15.751, "n k h", "  F1: n", "-: n k h m"},
    {0, 15.751, "x y", "  F3: x", "-: x y h k m full"},
};

TEST(f1_a_node_without_a_value_follows_the_head_or_a_silent_one, .loops = COUNT(valueless))
{
    script_config(s)->enabled = false;
    join(s, "", hear_ping, valueless[_i].head_value, "h k m n");
    at(s, valueless[_i].at);
    ck_assert_int_eq(slot_at(valueless[_i].at)[0] == '\0', valueless[_i].at < 3.5);
    hear_ping(s, -1, valueless[_i].history);
    expect_line(s, valueless[_i].decided);
    ck_slot(valueless[_i].at + 1.5, valueless[_i].slot);
}

TEST(f1_a_node_without_a_value_is_no_island)
{
    follows_h_at(9);
    hear_ping(s, -1, "x y");
    at(s, 10);
    expect(s, "9.000   F1: x\n");
}

// A node without a value takes no turn from a node that is pending, or tagged (Y1).
static const struct {
    double at;
    const char *history, *transcript;
} valueless_beside_me[] = {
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

TEST(f1_a_node_without_a_value_takes_no_turn_from_me, .loops = COUNT(valueless_beside_me))
{
    spoke_at_10_5(valueless_beside_me[_i].at);
    hear_beacon(-1, valueless_beside_me[_i].history);
    at(s, 20.415);
    expect(s, valueless_beside_me[_i].transcript);
}

// --- F2: two beacons have crossed --------------------------------------------------------------

CASE("F2: two beacons have crossed");

// m only listens.
static const struct {
    bool is_short;
    double at;
    const char *history, *decided, *slot;
} crossed[] = {
    {false, 2, "x k m n", "  F2: x", "h: h k m n"},
    {false, 5.187, "x k m n", "  F2: x", "h: h k m n"},
    {false, 5.187, "a k m n", "  F2: a", "a: a k m n"}, // after the ring before h's turn
    {false, 5.187, "a k z", "  F2: a", "a: a k m n"},
    {false, 5.187, "a", "  F2: a", "a: a k m n"}, // a Python node, as far as m knows
    {false, 5.187, "x", "  F2: x", "h: h k m n"},
    {false, 3.499, "k x", "  F2: k", "h: h k m n"}, // the one before h
    {false, 5.187, "b x", "  F2: b", "b: b x k m n full"},
    {false, 5.188, "x k m n", "  F1: x", "x: x k m n h full"},
    {false, 5.188, "a k m n", "  F1: a", "a: a k m n h full"},
    // it names h as the one before
    {false, 3.425, "+x h", "  F1: x", "x: x h k m n full"},
    {false, 3.425, "+x k h", "  F2: x", "h: h k m n"},
    {false, 5.187, "x h", "  F2: x", "h: h k m n"},
    {false, 5.187, "a h", "  F2: a", "a: a h k m n full"},
    {false, 5.188, "x h", "  F1: x", "x: x h k m n full"},
    {true, 3.499, "x h", "  F2: x", "h: h k m n"}, // cycle - 2 gap
    {true, 3.5, "x h", "  F1: x", "x: x h k m n full"},
    {true, 5.187, "x k h", "  F2: x", "h: h k m n"},
};

TEST(f2_of_two_that_have_crossed_the_worse_one_is_followed_by_nobody, .loops = COUNT(crossed))
{
    if (crossed[_i].is_short) {
        short_cycle();
    }
    listens_to_h();
    slot_at(crossed[_i].at);
    hear_beacon(0, crossed[_i].history);
    expect_line(s, crossed[_i].decided);
    ck_slot(crossed[_i].at + 1.5, crossed[_i].slot);
}

// x has followed the turn before.
TEST(f2_who_follows_a_turn_has_crossed_the_next_one)
{
    listens_to_h();
    hear_follows(s, "x", "h");
    slot_at(4);
    hear_ping(s, 1, "h k m n");
    hear_ping(s, 0, "x h");
    expect_line(s, "  F2: x");
}

CASE("X1: a Python node that knew nobody");

// h has followed k. A Python node k that speaks again, once it has read h's beacon, held another to
// be the head.
static const struct {
    double at;
    const char *ours, *history, *slot;
} refusals[] = {
    {3.499, "h", "k x", "h: h k m n"}, {3.5, "h", "k x", "k: k x h m n full"},
    {3.5, "hk", "k x", "h: h k m n"},  {3.5, "h", "n x", "h: h k m n"},
    {5.187, "h", "k", "h: h k m n"},
};

TEST(x1_a_python_node_that_refuses_the_head_is_followed, .loops = COUNT(refusals))
{
    script_config(s)->enabled = false;
    follows_h();
    for (const char *ours = refusals[_i].ours; *ours != '\0'; ours++) {
        hear_vers(s, (char[]){*ours, '\0'}, 5);
    }
    slot_at(refusals[_i].at);
    hear_ping(s, 0, refusals[_i].history);
    ck_slot(refusals[_i].at + 1.5, refusals[_i].slot);
}

CASE("F2: two beacons have crossed");

TEST(f2_is_no_new_slot_but_a_turn_begins_anew)
{
    follows_h_at(4);
    hear_ping(s, 0, "a k m n");
    at(s, 19);
    expect(s, "4.000   F2: a\n"
              "5.500 ping a\n"
              "5.500 slot a: a k m n\n"
              "17.000 > ping m a k\n"
              "18.500 tag slot=2 until=26.915\n"
              "18.500 slot m: m a k\n");
}

TEST(f2_a_head_that_was_beaten_is_on_no_ring)
{
    follows_h_at(4);
    hear_ping(s, 0, "f k");
    hear_ping(s, 0, "b k");
    ck_slot(5.5, "b: b k m n");
}

TEST(f2_two_that_knew_nobody)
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

// h was alone, goes on, and another has followed its turn before: whichever is heard first.
static const struct {
    const char *first, *second, *decided, *slot;
} orders[] = {
    {"h", "a h", "  F2: a", "a: a h"}, // it names others
    {"a h", "h", "  F2: h", "a: a h"}, {"h", "x h", "  F2: x", "x: x h"},
    {"x h", "h", "  F2: h", "h: h"}, // to a Python node the name alone counts
    {"h m", "x h", "  F2: x", "h: h"},
};

TEST(f2_the_head_that_goes_on_may_have_crossed_as_well, .loops = COUNT(orders))
{
    script_config(s)->enabled = false;
    join(s, "", hear_ping, 0, "h");
    at(s, 10);
    hear_ping(s, 0, orders[_i].first);
    at(s, 10.5);
    hear_ping(s, 0, orders[_i].second);
    expect_line(s, orders[_i].decided);
    ck_slot(12, orders[_i].slot);
}

static void hear_nothing(void)
{
}

static void lose_h(void)
{
    gone(s, "h");
}

static void lose_h_for_a_while(void)
{
    gone(s, "h");
    here(s, "h", 0);
}

static void hear_that_h_gives_up(void)
{
    hear_heir(s, "h", "n");
}

static void hear_that_h_cannot_lead(void)
{
    hear_vers(s, "h", 5);
    hear_unready(s, "h");
}

static const struct {
    void (*happens)(void);
    const char *decided;
} handed_over[] = {
    {hear_nothing, "  F2: n"},
    {lose_h, "  F1: n"},
    {lose_h_for_a_while, "  F2: n"},
    {hear_that_h_gives_up, "  F1: n"},
    {hear_that_h_cannot_lead, "  F1: n"},
};

TEST(f2_nobody_crosses_a_head_that_hands_over, .loops = COUNT(handed_over))
{
    listens_to_h();
    handed_over[_i].happens();
    hear_ping(s, 0, "n h");
    expect_line(s, handed_over[_i].decided);
}

TEST(f2_nobody_crosses_a_head_that_a_hist_told_of, .loops = 2)
{
    join(s, "", hear_hist, 0, "h k m n");
    at(s, 2.5);
    if (_i == 1) {
        hear_ping(s, 0, "h k m n"); // F4: the hist overtook it
    }
    hear_ping(s, 0, "n h");
    expect_line(s, _i == 1 ? "  F2: n" : "  F1: n");
}

// J4: n's beacon waited to be read, nobody knows for how long; or it came when m was awake. A timer
// of 3.5 was late.
static const struct {
    double until, at;
    const char *decided;
} awake[] = {
    {13, 13, "  F1: x"},      {13, 14.499, "  F1: x"}, {13, 14.5, "  F2: x"},
    {3.7, 3.849, "  F1: x"},  {3.7, 3.85, "  F2: x"}, // gap/10
    {3.58, 3.581, "  F2: x"},                         // by less than slack
};

TEST(f2_nobody_crosses_what_was_read_late, .loops = COUNT(awake))
{
    join(s, "", hear_hist, 0, "h k m n");
    at(s, 3);
    sleep_until(s, awake[_i].until);
    timer(s);
    at(s, awake[_i].at);
    hear_ping(s, 0, "n h k m");
    forget(s);
    hear_ping(s, 0, "x n h k");
    expect_line(s, awake[_i].decided);
}

TEST(f2_but_one_that_names_nobody_crosses_it)
{
    join(s, "", hear_hist, 0, "h k m n");
    at(s, 3);
    sleep_until(s, 13);
    timer(s);
    hear_ping(s, 0, "n h k m");
    hear_ping(s, 9, "x");
    expect_line(s, "  F2: x");
}

// X1: a Python node that knows nobody is told by the head that it is worse, however late it comes.
static const struct {
    bool ours;
    double at;
    const char *history, *decided;
} strangers[] = {
    {false, 9, "x", "  F2: x"},
    {false, 9, "x y", "  F3: x"},
    {false, 9, "a", "  F3: a"},
    {true, 9, "x", "  F3: x"},
    // unless the head is silent for cycle + 2.5 gap
    {false, 15.75, "x", "  F2: x"},
    {false, 15.751, "x", "  F3: x"},
};

TEST(f2_a_python_node_that_names_nobody_is_judged_by_value_and_name, .loops = COUNT(strangers))
{
    listens_to_h();
    if (strangers[_i].ours) {
        hear_vers(s, "x", 5);
    }
    at(s, strangers[_i].at);
    hear_ping(s, 0, strangers[_i].history);
    expect_line(s, strangers[_i].decided);
}

TEST(f2_but_a_copy_that_comes_in_time, .loops = 2)
{
    follows_h_at(3);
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

// J5 makes silent, but what is read then is not late.
TEST(f2_even_after_a_rivals_beacon)
{
    follows_h_at(9);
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

static void lose_the_value(void)
{
    set_value(s, -1);
}

static const struct {
    void (*happens)(void);
    const char *transcript;
} undefended[] = {
    {lose_the_value, "13.000 untag disabled\n"
                     "13.000 > vers\n" // J2
                     "13.000   F2: x\n"
                     "13.000 > hist m h k\n"},
    {become_disabled, "13.000 untag disabled\n"
                      "13.000 > vers\n"
                      "13.000   F2: x\n"},
};

TEST(f2_a_head_that_is_disabled_does_not_defend_its_turn, .loops = COUNT(undefended))
{
    tagged();
    undefended[_i].happens();
    hear_ping(s, -1, "x h k");
    expect(s, undefended[_i].transcript);
}

// h spoke at 2 and f wins after it; h's beacon comes once more, and is better now, before f's turn
// stands. The head is told of anyhow, since its value may be another.
static const struct {
    double f_at, h_at;
    bool slot;
} told[] = {
    {4, 5.499, false}, // as at 3.5
    {3, 3.4, true},    // h's did not stand before
};

TEST(i5_a_slot_is_told_of_once_for_each_ring, .loops = COUNT(told))
{
    follows_h();
    at(s, told[_i].f_at);
    forget(s);
    hear_ping(s, 0, "f k");
    at(s, told[_i].h_at);
    forget(s);
    hear_ping(s, 9, "h k");
    at(s, told[_i].h_at + 1.5);
    const char *text = transcript(s);
    ck_assert(has_line(text, "  F2: h"));
    ck_assert(has_line(text, "ping h"));
    ck_assert(has_line(text, "slot h: h k m n") == told[_i].slot);
}

// --- F3: its history goes before what I know ---------------------------------------------------

CASE("F3: its history goes before what I know");

static const struct {
    const char *history, *decided, *slot;
} histories[] = {
    // all before my head have had turns
    {"x y h k", "  F1: x", "x: x y h k m n"},
    {"x n h k", "  F1: x", "x: x n h k m"},
    {"x m h k", "  F1: x", "x: x m h k"}, // n fell off at m's turn (F1)
    {"x y z h z", "  F1: x", "x: x y z h k m n"},
    // it knows of nobody
    {"x", "  F3: x", "x: x h k m n"},
    {"n", "  F3: n", "n: n h k m"},
    {"k", "  F1: k", "k: k h m"}, // the one before my head
    // others: it is the ring, filled up from mine
    {"x k z", "  F1: x", "x: x k z h m n"},
    {"k z", "  F1: k", "k: k z h m n"},
    {"x n m", "  F3: x", "x: x n m h k"},
    {"x y z", "  F3: x", "x: x y z h k m n"},
    {"a b c d e f g o", "  F3: a", "a: a b c d e f g o full"},
    {"a b c d e f g o p", "  F3: a", "a: a b c d e f g o full"},
};

TEST(f3_the_history_goes_before_my_ring, .loops = COUNT(histories))
{
    char sender[] = {histories[_i].history[0], '\0'};
    script_config(s)->params.nodes = 8;
    listens_to_h();
    hear_vers(s, sender, 5);
    at(s, 9);
    hear_ping(s, 0, histories[_i].history);
    expect_line(s, histories[_i].decided);
    ck_slot(10.5, histories[_i].slot);
}

TEST(f3_turns_that_were_missed_are_one_slot)
{
    follows_h_at(9);
    hear_ping(s, 0, "x y h k");
    at(s, 26);
    expect(s, "9.000   F1: x\n"
              "10.500 ping x\n"
              "10.500 slot x: x y h k m full\n"
              "19.000 > ping m x y h\n"
              "20.500 tag slot=3 until=28.915\n"
              "20.500 slot m: m x y h k full\n");
}

TEST(f3_after_missed_turns_the_ring_is_the_one_before_the_last)
{
    follows_h_at(9);
    hear_ping(s, 0, "x y h k");
    hear_ping(s, 0, "b y");
    ck_slot(10.5, "b: b y h k m full");
}

TEST(f3_after_a_history_was_taken_the_ring_is_the_one_behind_its_head)
{
    follows_h_at(9);
    hear_ping(s, 0, "x y z");
    hear_ping(s, 0, "b y");
    ck_slot(10.5, "b: b y z h k full");
}

TEST(f3_new_parameters_cut_the_ring)
{
    struct params few = script_config(s)->params;
    few.version = 1;
    few.nodes = 2;
    listens_to_h();
    hear_params(s, "k", &few);
    ck_slot(3.5, "h: h k full");
    hear_ping(s, 0, "a k"); // F2
    ck_slot(5, "a: a k full");
}

// Two islands have met: neither knew the other's head. The one that stands is h's, or the other.
static const struct {
    hear_turn *hear;
    double at;
    const char *history, *transcript;
} islands[] = {
    // they have crossed
    {hear_ping, 4, "x y z",
     "4.000   F2: x\n"
     "4.000 recover prio=2 replace=0 local: h k m n remote: x y z\n"
     "4.000 > vers\n" // M1
     "15.000 > ping m h k\n"},
    {hear_ping, 4, "a y z",
     "4.000   F2: a\n"
     "4.000 recover prio=2 replace=1 local: h k m n remote: a y z\n"
     "4.000 > vers\n"
     "5.125 > hist h k m n\n" // 1.5 * (1 - 1/4)
     "5.500 ping a\n"
     "5.500 slot a: a y z k m full\n"
     "14.000 > ping m a y z\n"},
    {hear_ping, 9, "x y z",
     "9.000   F3: x\n"
     "9.000 recover prio=2 replace=1 local: h k m n remote: x y z\n"
     "9.000 > vers\n"
     "10.125 > hist h k m n\n"
     "10.500 ping x\n"
     "10.500 slot x: x y z h k full\n"},
    // a hist changes nothing
    {hear_hist, 12, "a y z",
     "12.000 recover prio=2 replace=0 local: h k m n remote: a y z\n"
     "12.000 > vers\n"
     "15.000 > ping m h k\n"},
    // h or k is known there
    {hear_ping, 4, "x y k", "4.000   F2: x\n15.000 > ping m h k\n"},
    {hear_hist, 12, "a y z h", "15.000 > ping m h k\n"},
    {hear_hist, 12, "a y k", "15.000 > ping m h k\n"},
    {hear_hist, 12, "k y", "15.000 > ping m h k\n"},
    {hear_hist, 12, "n m",
     "12.000 recover prio=2 replace=0 local: h k m n remote: n m\n"
     "12.000 > vers\n"
     "15.000 > ping m h k\n"},
};

TEST(f3_two_islands_have_met, .loops = COUNT(islands))
{
    follows_h_at(islands[_i].at);
    islands[_i].hear(s, 0, islands[_i].history);
    at(s, 15);
    expect(s, islands[_i].transcript);
}

TEST(f3_the_hist_has_the_value_of_the_head_that_was)
{
    join(s, "", hear_ping, 5, "h k m n");
    hear_ping(s, 8, "x y z");
    at(s, 4);
    expect_line(s, "> hist h k m n");
    ck_assert_int_eq(sent_value(s), 5);
}

TEST(f3_a_head_that_cannot_lead_any_longer_had_none)
{
    join(s, "hk", hear_ping, 9, "h k m n");
    at(s, 2.5);
    hear_unready(s, "h");
    hear_ping(s, 1, "x y");
    at(s, 4.4);
    expect_line(s, "> hist h k m n");
    ck_assert_int_eq(sent_value(s), -1);
}

// m is not ready, is disabled, or is an outsider.
static const struct {
    int value;
    bool enabled;
    const char *ring;
} silent[] = {{-1, true, "h k m n"}, {0, false, "h k m n"}, {0, true, "h k n"}};

TEST(f3_nobody_else_says_so, .loops = COUNT(silent))
{
    script_value(s, silent[_i].value);
    script_config(s)->enabled = silent[_i].enabled;
    join(s, "", hear_ping, 0, silent[_i].ring);
    at(s, 4);
    forget(s);
    hear_ping(s, 0, "x y z");
    hear_hist(s, 0, "b c d");
    hear_ping(s, 0, "a y z");
    at(s, 5.4);
    expect(s, "4.000   F2: x\n"
              "4.000   F2: a\n");
}

// How many strangers are reported that are told of now.
static int recovers(const char *strangers)
{
    int count = 0;
    forget(s);
    for (; *strangers != '\0'; strangers++) {
        hear_hist(s, 0, (char[]){*strangers, ' ', '1', '\0'});
        count += strstr(transcript(s), " recover ") != NULL;
    }
    return count;
}

TEST(f3_a_flood_of_strangers_is_reported_in_part)
{
    follows_h_at(4);
    ck_assert_int_eq(recovers("opqrstuvwxyz"), 8);
    at(s, 5.499);
    ck_assert_int_eq(recovers("opq"), 0);
    at(s, 5.5);
    ck_assert_int_eq(recovers("opq"), 3);
}

// --- F4: the head speaks again -----------------------------------------------------------------

CASE("F4: the head speaks again");

TEST(f4_a_hist_about_my_head_is_nothing)
{
    follows_h_at(12);
    hear_hist(s, 7, "h x y");
    at(s, 15);
    expect(s, "15.000 > ping m h k\n");
}

TEST(f4_a_hist_about_me_is_nothing)
{
    tagged();
    hear_hist(s, 7, "m x y");
    at(s, 21);
    expect(s, "20.415 untag end\n");
}

TEST(f4_a_copy_in_less_than_a_gap_starts_the_timers_anew)
{
    follows_h();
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

TEST(f4_the_same_contents_one_gap_later_are_another_turn)
{
    follows_h_at(3.5);
    hear_ping(s, 0, "h k m n");
    at(s, 18);
    expect(s, "3.500   F4: h\n"
              "3.500 > vers\n" // M1
              "5.000 ping h\n"
              "5.000 slot h: h k m\n" // it was not the last (F1)
              "13.500 > ping m h k\n"
              "15.000 tag slot=3 until=23.415\n"
              "15.000 slot m: m h k\n");
}

static const struct {
    int value;
    const char *history;
} other_contents[] = {{1, "h k m n"}, {0, "h k m"}, {0, "h k x"}, {0, "h"}};

TEST(f4_other_contents_are_another_turn, .loops = COUNT(other_contents))
{
    follows_h();
    at(s, 3);
    hear_ping(s, other_contents[_i].value, other_contents[_i].history);
    at(s, 5);
    expect(s, "3.000   F4: h\n"
              "3.000 > vers\n" // M1
              "4.500 ping h\n"
              "4.500 slot h: h k m\n");
}

// A hist may overtake it: only the timers start anew, m would have spoken at 15.
static const struct {
    double at;
    const char *history, *slot, *ping;
    double m_at;
} overtaken[] = {
    {3.499, "h k m n", "h: h k m n", "> ping m h k", 16.499}, // place 1
    {3.499, "h", "h: h k m n", "> ping m h k", 16.499},
    {3.5, "h k m n", "h: h k m", "> ping m h k", 13.5},
    {3, "h m n", "h: h k m", "> ping m h k", 13}, // with another ring
    {3, "h k m n o", "h: h k m", "> ping m h k", 13},
};

TEST(f4_the_beacon_of_a_head_told_of_by_a_hist_is_the_same_turn, .loops = COUNT(overtaken))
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

// --- F5: what a hist tells ---------------------------------------------------------------------

CASE("F5: what a hist tells");

// cycle + 2.5 gap after the head. m only listens.
static const struct {
    double at;
    const char *transcript;
} heard_long_ago[] = {
    {15.75, ""},
    {15.751, "15.751   F5: a\n"
             "17.251 ping a\n"
             "17.251 slot a: a k x\n"}, // the whole ring: not filled up
};

TEST(f5_a_hist_is_taken_when_the_head_is_silent, .loops = COUNT(heard_long_ago))
{
    listens_to_h();
    at(s, heard_long_ago[_i].at);
    forget(s);
    hear_hist(s, 0, "a k x");
    at(s, 18);
    expect(s, heard_long_ago[_i].transcript);
}

TEST(f5_that_hist_may_be_about_me)
{
    script_config(s)->enabled = false;
    join(s, "", hear_ping, 0, "a m");
    at(s, 15.751);
    hear_hist(s, 0, "m a");
    expect_line(s, "  F5: m");
    ck_slot(18, "-: m a"); // it leads nothing
}

TEST(f5_its_head_lives_whatever_was_said)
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

// m has followed h, and is pending until 12.
static const struct {
    int value;
    const char *history, *transcript;
} told_while_pending[] = {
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
    // it is worse, or did not follow h, or is the turn that m has followed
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

TEST(f5_a_pending_node_takes_that_of_a_better_one_that_followed_the_same,
     .loops = COUNT(told_while_pending))
{
    pending();
    hear_hist(s, told_while_pending[_i].value, told_while_pending[_i].history);
    at(s, 13);
    expect(s, told_while_pending[_i].transcript);
}

TEST(f5_a_tagged_node_takes_none)
{
    tagged();
    hear_hist(s, 0, "a h k");
    at(s, 21);
    expect(s, "20.415 untag end\n");
}

// m knows of nobody, and has spoken once, or goes on.
static const struct {
    double at;
    const char *transcript;
} told_while_alone[] = {
    {5, "5.000   F5: a\n"
        "5.000 recover prio=0 replace=1 local: m remote: a\n"
        "5.000 > vers\n"},
    {14, "14.000 recover prio=0 replace=0 local: m remote: a\n"
         "14.000 > vers\n"},
};

TEST(f5_of_two_that_knew_nobody_when_they_began, .loops = COUNT(told_while_alone))
{
    at(s, 1);
    link_up(s);
    at(s, told_while_alone[_i].at);
    forget(s);
    hear_hist(s, 0, "a");
    expect(s, told_while_alone[_i].transcript);
}

TEST(f5_a_renewal_obeys_as_well_and_the_tag_ends)
{
    renewing_beside_others();
    hear_hist(s, 0, "a h");
    at(s, 21);
    expect(s, "18.830   F5: a\n"
              "18.830 detag by a\n"
              "20.330 ping a\n"
              "20.330 slot a: a h\n");
}

// --- F6: the head does not hear me -------------------------------------------------------------

CASE("F6: the head does not hear me");

// How h, which m has told at `said` that it is there (0: at 1, when m came), goes on twice.
static const struct deaf_case {
    double ring_at, said, first_at, second_at;
    const char *first, *second;
    bool is_deaf;
} goes_on[] = {
    {2, 0, 10, 18, "h", "h", true},
    {2, 0, 10, 18, "h m", "h", true},
    {2, 0, 10, 18, "h", "h m", false}, // it names others
    // before cycle - gap/2, both
    {2, 0, 10, 19.249, "h", "h", true},
    {2, 0, 10, 19.25, "h", "h", false},
    {2, 0, 11.249, 18, "h", "h", true},
    {2, 0, 11.25, 18, "h", "h", false},
    // m's `vers` came 2 gap before the first of them, and less than cycle + 2.5 gap
    {2, 7, 10, 18, "h", "h", true},
    {2, 7.001, 10, 18, "h", "h", false},
    {6, 0, 14.749, 22, "h", "h", true},
    {6, 0, 14.75, 22, "h", "h", false},
};

static void says_vers(void)
{
    set_value(s, -1);
    set_value(s, 0);
}

static void go_on_twice(const struct deaf_case *turns)
{
    static const double late[] = {0.999}; // listens for so long
    script_draws(s, late, 1);
    at(s, 1);
    link_up(s);
    hear_unready(s, "x"); // a set is known, and m does not say its own again (V1)
    at(s, turns->ring_at);
    hear_ping(s, 0, "h m");
    if (turns->said > 0) {
        at(s, turns->said);
        says_vers();
    }
    at(s, turns->first_at);
    forget(s);
    hear_ping(s, 0, turns->first);
    expect_line(s, "  F4: h");
    at(s, turns->second_at);
    forget(s);
}

TEST(f6_the_head_that_goes_on_alone_though_i_am_there_is_deaf, .loops = COUNT(goes_on))
{
    go_on_twice(&goes_on[_i]);
    hear_ping(s, 0, goes_on[_i].second);
    expect_line(s, goes_on[_i].is_deaf ? "  F6: h" : "  F4: h");
}

static const struct {
    void (*happens)(void);
    bool is_deaf;
} unready[] = {{hear_nothing, true}, {lose_the_value, false}, {become_disabled, false}};

TEST(f6_nobody_is_deaf_to_one_that_is_not_ready, .loops = COUNT(unready))
{
    go_on_twice(&goes_on[0]);
    unready[_i].happens();
    hear_ping(s, 0, "h");
    expect_line(s, unready[_i].is_deaf ? "  F6: h" : "  F4: h");
}

// At 7 m says that it cannot lead. A node that hears that may be alone all the same (D2).
TEST(f6_nor_to_one_that_was_not_ready_when_it_said_so)
{
    join(s, "", hear_ping, 0, "h m");
    at(s, 7);
    lose_the_value();
    at(s, 10);
    hear_ping(s, 0, "h");
    set_value(s, 0);
    at(s, 18);
    forget(s);
    hear_ping(s, 0, "h");
    expect_line(s, "  F4: h");
}

// The process before it has heard m; this one cannot have.
TEST(f6_nor_is_a_process_that_began_since)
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

// It may have begun meanwhile: m had no link when that was said.
TEST(f6_nor_is_one_that_was_not_heard_all_the_time)
{
    static const struct deaf_case early = {2, 0, 10, 10.5, "h", "h", true};
    go_on_twice(&early);
    link_down(s);
    link_up(s);
    at(s, 16);
    expect_line(s, "> ping m");
    hear_ping(s, 0, "h");
    ck_assert_ptr_null(strstr(transcript(s), "F6"));
}

// J3: what m said, at 7, may not have left.
static const struct {
    double lease, proof;
    bool is_deaf;
} proofs[] = {{0, 0, true}, {50, 0, false}, {50, 6.999, false}, {50, 7, true}};

TEST(f6_the_link_has_proven_that_i_said_so, .loops = COUNT(proofs))
{
    script_config(s)->lease_ns = (int64_t)(proofs[_i].lease * 1e9);
    join(s, "", hear_ping, 0, "h m");
    at(s, 7);
    says_vers();
    at(s, 10);
    if (proofs[_i].proof > 0) {
        proof(s, proofs[_i].proof);
    }
    hear_ping(s, 0, "h");
    at(s, 18);
    forget(s);
    hear_ping(s, 0, "h");
    expect_line(s, proofs[_i].is_deaf ? "  F6: h" : "  F4: h");
}

// h counts as gone, and so m speaks at once; it binds nobody, is not followed, and ends no turn.
TEST(f6_a_deaf_head_counts_as_gone)
{
    static const struct deaf_case early = {2, 0, 10, 16, "h", "h", true};
    go_on_twice(&early);
    hear_vers(s, "h", 5); // it is of ours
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
              "25.915 untag end\n"); // it is heard, so m is not alone (D2)
}

// n leads between its beacons, and h hears neither of the two.
TEST(f6_a_node_that_is_not_the_head_is_deaf_too, .loops = 2)
{
    static const double late[] = {0.999};
    script_draws(s, late, 1);
    at(s, 1);
    link_up(s);
    at(s, 2);
    hear_ping(s, 0, "h m");
    at(s, 5);
    hear_ping(s, 0, "n m");
    says_vers();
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

// The same contents within a gap.
TEST(f6_a_copy_shows_nothing)
{
    go_on_twice(&goes_on[0]);
    at(s, 17);
    hear_ping(s, 0, "n m");
    hear_ping(s, 0, "h m");
    forget(s);
    at(s, 18);
    hear_ping(s, 0, "h");
    ck_assert(strstr(transcript(s), "F6") == NULL);
}

// The turn of 11.5 is in its time.
TEST(f6_nor_is_a_turn_before_its_time_for_its_copy)
{
    join(s, "", hear_ping, 0, "h m");
    at(s, 7);
    says_vers();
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

// m would wait for its beacon of 10 until 20 (W1), and for that of n for one gap, since n is gone.
TEST(f6_a_deaf_node_binds_nobody_when_another_leads)
{
    go_on_twice(&goes_on[0]);
    hear_ping(s, 0, "h");
    at(s, 18.2);
    hear_ping(s, 0, "n m");
    at(s, 18.3);
    gone(s, "n");
    forget(s);
    at(s, 19.7);
    expect_line(s, "> ping m n");
}

static void hear_it_name_others(void)
{
    hear_ping(s, 0, "h m");
}

static void hear_it_start(void)
{
    hear_init(s, "h");
}

static void hear_its_hist(void)
{
    hear_hist(s, 0, "h m");
}

static void hear_it_say_vers(void)
{
    hear_vers(s, "h", 5);
}

static const struct {
    void (*happens)(void);
    double at; // so late that it is not found to be deaf once more
    const char *decided;
} deaf_until[] = {
    {hear_nothing, 19.25, "  F6: h"},        {hear_it_say_vers, 19.25, "  F6: h"},
    {hear_its_hist, 19.25, "  F6: h"},       {hear_it_start, 19.25, "  F4: h"},
    {hear_it_name_others, 27.25, "  F4: h"}, {hear_nothing, 29.499, "  F6: h"},
    {hear_nothing, 29.5, "  F1: h"}, // it has waited, so it has heard somebody
};

TEST(f6_until_it_names_another_or_starts_anew, .loops = COUNT(deaf_until))
{
    go_on_twice(&goes_on[0]);
    hear_ping(s, 0, "h");
    deaf_until[_i].happens();
    at(s, deaf_until[_i].at);
    forget(s);
    hear_ping(s, 0, "h");
    expect_line(s, deaf_until[_i].decided);
}

// --- Y1: when I give my turn up ----------------------------------------------------------------

CASE("Y1: when I give my turn up");

// m spoke at 10.5 (short: at 5, for 3 gap). What it does at once about the beacon, and until it
// would end.
static const struct {
    bool is_short;
    double at;
    const char *history, *transcript;
} against_me[] = {
    // tagged: the better one of two that may have crossed stays
    {false, 13.687, "x h k", "13.687   F2: x\n13.687 > hist m h k\n20.415 untag end\n"},
    {false, 13.687, "a h k", "13.687   F2: a\n13.687 detag by a\n"},
    {false, 13.688, "x h k", "13.688   F1: x\n13.688 untag handover\n"},
    {false, 13.688, "a h k", "13.688   F1: a\n13.688 untag handover\n"},
    {false, 12, "+x m h", "12.000 untag handover\n12.000   F1: x\n"}, // it has followed me
    {false, 12, "x h m", "12.000   F2: x\n12.000 > hist m h k\n20.415 untag end\n"},
    {false, 13.687, "x m h", "13.687   F2: x\n13.687 > hist m h k\n20.415 untag end\n"},
    {false, 13.687, "a m h", "13.687   F2: a\n13.687 detag by a\n"},
    {false, 13.688, "x m h", "13.688   F1: x\n13.688 untag handover\n"},
    // of another island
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
    // pending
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
    // the next turn, in time
    {false, 18.957, "h m k", "18.957   F1: h\n18.957 untag handover\n"},
    {false, 18.958, "h m k", "18.958   Y1: h\n20.415 untag end\n"},
    {false, 20.414, "x m k", "20.414   Y1: x\n20.415 untag end\n"},
    {false, 20.415, "x m k", "20.415   F1: x\n"},
    {false, 19, "h k m", "19.000   F1: h\n19.000 untag handover\n"}, // it follows another
    // so short a cycle that it is both: two latencies before its end
    {true, 7.96, "x m h", "7.960   F2: x\n7.960 > hist m h k\n9.421 untag end\n"},
    {true, 7.961, "x m h", "7.961   Y1: x\n9.421 untag end\n"},
    {true, 7.96, "a m h", "7.960   F2: a\n7.960 detag by a\n"},
    {true, 8.187, "x h k", "8.187   F2: x\n8.187 > hist m h k\n9.421 untag end\n"},
    {true, 8.188, "x h k", "8.188   F1: x\n8.188 untag handover\n"},
};

TEST(y1_a_beacon_of_another_ends_my_turn_unless_mine_is_better_or_it_is_in_time,
     .loops = COUNT(against_me))
{
    if (against_me[_i].is_short) {
        short_cycle();
    }
    spoke_at_10_5(against_me[_i].at);
    hear_beacon(0, against_me[_i].history);
    double until = against_me[_i].is_short ? 9.45 : 20.415;
    at(s, until);
    const char *text = transcript(s), *expected = against_me[_i].transcript;
    ck_assert_str_eq(strncmp(text, expected, strlen(expected)) == 0 ? expected : text, expected);
    ck_assert(strstr(text + strlen(expected), "tag") == NULL);
}

// Known to be in time only by a node that was awake half a gap before that moment, at 18.2075.
static const struct {
    double until;
    const char *transcript;
} asleep[] = {
    {18.957, "18.957   F1: h\n18.957 untag handover\n"},
    {18.958, "18.958   J4\n18.958   F1: h\n18.958 untag handover\n"},
    {19.8, "19.800   J4\n19.800   F1: h\n19.800 untag handover\n"},
};

// m is tagged, and its beacon can have crossed no other any more.
TEST(y1_a_python_node_that_names_nobody_is_judged_by_value_and_name, .loops = 2)
{
    spoke_at_10_5(14);
    hear_ping(s, 0, _i == 0 ? "x" : "a");
    expect_line(s, _i == 0 ? "  F2: x" : "detag by a");
    ck_assert_int_eq(is_tagged(s), _i == 0);
}

TEST(y1_in_time_only_for_one_that_was_awake, .loops = COUNT(asleep))
{
    tagged();
    sleep_until(s, asleep[_i].until);
    hear_ping(s, 0, "h m k");
    expect(s, asleep[_i].transcript);
}

// m goes on at 18.83, after 10.5: both beacons must allow it.
static const struct {
    double at;
    const char *history, *transcript;
} against_renewal[] = {
    {18.957, "x m h", // too early for the first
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
    {19.5, "a m h", "19.500   F2: a\n19.500 detag by a\n"}, // worse than the second
    {20.254, "x m h",
     "20.254   F2: x\n"
     "20.254 > hist m h\n"
     "20.330 renew slot=4 until=28.745\n"
     "20.330 slot m: m h\n"},
    {20.255, "+x m h", "20.255 untag handover\n20.255   F1: x\n"}, // it follows it
};

TEST(y1_a_renewal_stands_by_its_own_beacon_and_the_tag_by_both, .loops = COUNT(against_renewal))
{
    renewing_beside_others();
    at(s, against_renewal[_i].at);
    hear_beacon(0, against_renewal[_i].history);
    at(s, 20.4);
    expect(s, against_renewal[_i].transcript);
}

// The head goes on after a turn that it began in time.
static const struct {
    int value;
    const char *history, *transcript;
} goes_on_beside_me[] = {
    {0, "h m k", "20.000   F4: h\n20.415 untag end\n"}, // a copy
    {1, "h m k", "20.000   Y1: h\n20.000 > vers\n20.415 untag end\n"},
    {0, "h k", "20.000   F4: h\n20.000 untag handover\n20.000 > vers\n"},
};

TEST(y1_of_a_successor_that_goes_on, .loops = COUNT(goes_on_beside_me))
{
    tagged();
    at(s, 19.1);
    hear_ping(s, 0, "h m k");
    at(s, 20);
    expect(s, "19.100   Y1: h\n");
    hear_ping(s, goes_on_beside_me[_i].value, goes_on_beside_me[_i].history);
    at(s, 20.5);
    expect(s, goes_on_beside_me[_i].transcript);
}

TEST(y1_a_beacon_that_crosses_a_successor_ends_the_tag_though_it_loses, .loops = 2)
{
    tagged();
    at(s, 19.1);
    hear_ping(s, 0, "h m k");
    at(s, 19.2);
    hear_ping(s, 0, _i == 0 ? "x m h" : "x h m");
    at(s, 20.5);
    expect(s, _i == 0 ? "19.100   Y1: h\n19.200   F2: x\n20.415 untag end\n"
                      : "19.100   Y1: h\n19.200   F2: x\n19.200 untag handover\n");
}

TEST(y1_a_kept_tag_answers_as_the_new_heads)
{
    tagged();
    at(s, 19);
    hear_ping(s, 0, "k m h");
    hear_init(s, "x"); // J1
    at(s, 20.4);
    expect(s, "19.000   Y1: k\n"
              "19.750 > vers\n"
              "19.750 > hist k m h\n");
}

// Nobody has a value. m spoke at 18.9 as the last, and is pending for nothing.
static const struct {
    double at;
    const char *history, *transcript;
} without_values[] = {
    {20.324, "x m h", "20.324   F2: x\n20.324 > hist m h k\n20.400 slot -: m h k\n"},
    {20.324, "a h k", "20.324   F2: a\n21.824 slot -: a h k m\n"},
    {20.325, "+x m h", "20.325   F1: x\n21.825 slot -: x m h k\n"},
    {20.325, "x y z", "20.325   F2: x\n20.325 > hist m h k\n20.400 slot -: m h k\n"},
};

TEST(y1_a_node_without_a_value_yields_to_one_like_it, .loops = COUNT(without_values))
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

// --- W1: when I may speak at the earliest ------------------------------------------------------

CASE("W1: when I may speak at the earliest");

// Asserts that m speaks then for the first time.
static void ck_speaks(double when)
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

static void k_gives_up(void)
{
    hear_heir(s, "k", "m");
}

// Its hist is older than that, and was overtaken.
static void k_gives_up_before_its_hist(void)
{
    hear_heir(s, "k", "m");
    hear_hist(s, 0, "k h m");
}

static void k_cannot_lead(void)
{
    hear_unready(s, "k");
}

static const struct {
    void (*happens)(void);
} head_is_over[] = {{k_is_gone}, {k_gives_up}, {k_gives_up_before_its_hist}, {k_cannot_lead}};

// k spoke at 9, and m follows it early. The beacon of m has room for the name of k, or not.
TEST(w1_my_head_that_is_over_for_one_gap_and_longer_if_i_cannot_name_it,
     .loops = 2 * COUNT(head_is_over))
{
    bool has_room = _i % 2 == 0;
    script_config(s)->packet_max = has_room ? 44 : 43; // 36, the value, and 7 for three names
    join(s, "hk", hear_ping, 0, "h k m");
    at(s, 9);
    hear_ping(s, 0, "k h m");
    head_is_over[_i / 2].happens();
    ck_speaks(has_room ? 10.5 : 12.375);
}

// h has given its turn to m.
static const struct {
    double heard_at, spoke_at;
} after_coming[] = {{1.1, 4.75}, {3, 4.75}, {4, 5.5}};

TEST(w1_nobody_speaks_within_two_and_a_half_gap_of_coming, .loops = COUNT(after_coming))
{
    at(s, 1);
    link_up(s);
    at(s, after_coming[_i].heard_at);
    hear_ping(s, 0, "h k m");
    hear_heir(s, "h", "m");
    ck_speaks(after_coming[_i].spoke_at);
}

// m is next at 10.5. What it says of its end must not be taken for a word about its next turn.
TEST(w1_nobody_speaks_within_a_gap_after_it_said_that_it_could_not_lead, .loops = 2)
{
    join(s, "hk", hear_ping, 0, "h k m");
    at(s, _i == 0 ? 8.9 : 9.5);
    says_vers();
    forget(s);
    at(s, _i == 0 ? 10.5 : 11);
    expect(s, _i == 0 ? "10.500 > ping m h k\n" : "11.000 > ping m h k\n");
}

TEST(w1_a_node_that_comes_again_has_forgotten_the_ring)
{
    follows_h_at(14);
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

// --- M1: who says `vers` so that it is known, and when -----------------------------------------

CASE("M1: who says vers so that it is known, and when");

// The first draw is for how long it listens.
static const double half_a_gap[] = {0, 0.5};

TEST(m1_who_reports_recover_says_vers_within_one_gap_by_chance)
{
    script_draws(s, half_a_gap, COUNT(half_a_gap));
    follows_h_at(4);
    hear_ping(s, 0, "x y z");
    hear_ping(s, 0, "o y z");
    forget(s);
    at(s, 15);
    expect(s, "4.750 > vers\n" // once
              "15.000 > ping m h k\n");
}

TEST(m1_who_has_a_place_says_vers_when_the_head_goes_on_early, .loops = 2)
{
    script_draws(s, half_a_gap, COUNT(half_a_gap));
    join(s, "", hear_ping, 0, _i == 0 ? "h k m n" : "h k n"); // on the ring, or expected
    at(s, 4);
    forget(s);
    hear_ping(s, 0, "h");
    at(s, 5.4);
    expect(s, "4.000   F4: h\n"
              "4.750 > vers\n");
}

// Else h goes on as the last one may, or m would not be the next anyhow.
static const struct {
    const char *ring;
    double at;
    int value;
    bool enabled, says;
} early[] = {
    // until cycle - gap/2
    {"h k m n", 11.249, 0, true, true},
    {"h k m n", 11.25, 0, true, false},
    // disabled, not ready, without a place
    {"h k m n", 4, 0, false, false},
    {"h k m n", 4, -1, true, false},
    {"h k n o p", 4, 0, true, false},
};

TEST(m1_nobody_else_does_nor_when_the_head_goes_on_late, .loops = COUNT(early))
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
    ck_assert(has_line(text, "> vers") == early[_i].says);
}

TEST(m1_the_introduction_goes_before_the_beacon)
{
    follows_h_at(4);
    hear_init(s, "x");
    hear_hist(s, 0, "h k m n"); // J1: another has answered
    at(s, 15);
    expect(s, "15.000 > vers\n"
              "15.000 > ping m h k\n");
}

// --- E1: who entered last, after a collision ---------------------------------------------------

CASE("E1: who entered last, after a collision");

static const char outsiders[] = "opqrstuvw";

// A turn, so long after the one before: time enough to follow it, or not.
struct turn_after {
    double seconds;
    const char *history;
};

// Lets an outsider join by the first of these turns and follow the others. Returns the time of the
// last one.
static double outsider_follows(char name, const struct turn_after *turns)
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

// Returns the outsider that speaks at the end of the cycle; '-': none.
static char newcomer_after(const struct turn_after *turns)
{
    for (const char *name = outsiders; *name != '\0'; name++) {
        double last = outsider_follows(*name, turns);
        forget(s);
        at(s, last + 10);
        if (strstr(transcript(s), " > ping ") != NULL) {
            return *name;
        }
    }
    return '-';
}

// After the one the same newcomer is expected as after the other, where nothing went wrong.
static const struct {
    struct turn_after turns[5], plain[5];
} same_newcomer[] = {
    // F4: a turn like any other
    {{{0, "h k"}, {8, "h k"}}, {{0, "h k"}, {8, "k h"}}},
    // F2: n never entered
    {{{0, "h k"}, {8, "n h"}, {1, "k h"}}, {{0, "h k"}, {8, "k h"}}},
    // nor did it here
    {{{0, "h k"}, {8, "f h"}, {8, "n f"}, {1, "h f"}}, {{0, "h k"}, {8, "f h"}, {8, "h f"}}},
    // f was on the ring, but for k's turn
    {{{0, "h k f"}, {8, "k h"}, {1, "f h"}}, {{0, "h k f"}, {8, "f h"}}},
    // b entered instead
    {{{0, "h k"}, {8, "n h"}, {1, "b h"}}, {{0, "h k"}, {8, "b h"}}},
    // n has crossed h
    {{{0, "h k"}, {8, "h k"}, {1, "n h"}}, {{0, "h k"}, {8, "h k"}}},
    // so has b, and entered
    {{{0, "h k"}, {8, "h k"}, {1, "b h"}}, {{0, "h k"}, {8, "b h"}}},
    {{{0, "h k"}, {8, "b h"}, {1, "h k"}}, {{0, "h k"}, {8, "b h"}}},
    // F3: turns that were missed
    {{{0, "h k"}, {8, "x y h k"}}, {{0, "h k"}, {8, "y h k"}, {8, "x y h"}}},
    // another's ring, filled up
    {{{0, "h k"}, {8, "x y"}}, {{0, "x y h k"}}},
};

TEST(e1_a_collision_leaves_no_trace_of_the_one_that_lost, .loops = COUNT(same_newcomer))
{
    char newcomer = newcomer_after(same_newcomer[_i].turns);
    ck_assert_int_ne(newcomer, '-');
    ck_assert_int_eq(newcomer, newcomer_after(same_newcomer[_i].plain));
}
