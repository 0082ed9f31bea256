// SPDX-License-Identifier: MIT
// The parameters on the wire (V1): which set stands, who answers an older one and when, and what
// follows from a new one at once. This node has version 5; in "> vers 5" it is shown.

#include "harness/test.h"
#include "script.h"

#include <string.h>

#define COUNT(table) ((int)(sizeof(table) / sizeof *(table)))

static struct script *s;
static struct params mine; // of the start

static void set_up(void)
{
    s = script_new();
    script_config(s)->params.version = 5;
    mine = script_config(s)->params;
}

static void tear_down(void)
{
    script_free(s);
}

// --- Helpers -----------------------------------------------------------------------------------

static void listening(void)
{
    at(s, 1);
    link_up(s);
    forget(s);
}

// a spoke at 2 with this ring, a and b are ours, and it is 5.
static void on_ring(const char *ring)
{
    listening();
    hear_vers(s, "a", 5);
    hear_vers(s, "b", 5);
    at(s, 2);
    hear_ping(s, 0, ring);
    at(s, 5);
    forget(s);
}

// Mine, but for the version and the cycle.
static struct params set_of(int64_t version, int cycle_s)
{
    struct params params = mine;
    params.version = version;
    params.cycle_ns = cycle_s * NS_PER_S;
    return params;
}

static void hear_set(int64_t version, int cycle_s)
{
    struct params params = set_of(version, cycle_s);
    hear_params(s, "y", &params);
}

// --- Which set stands --------------------------------------------------------------------------

FIXTURE(.set_up = set_up, .tear_down = tear_down);
CASE("V1: which set stands");

static const struct {
    int64_t version;
    int cycle_s;
    const char *outcome;
} sets[] = {
    {6, 10, "5.000 setup 6 by y\n"},
    {4, 10, "5.000   V1: y\n5.750 > vers 5\n"},
    {5, 10, ""},
    {5, 11, "5.000 setup 5 by y\n5.000 > vers 5\n"}, // equal versions: the higher encoding
    {5, 9, "5.000   V1: y\n5.750 > vers 5\n"},
};

TEST(v1_the_higher_set_stands, .loops = COUNT(sets))
{
    on_ring("a m b");
    hear_set(sets[_i].version, sets[_i].cycle_s);
    at(s, 9);
    expect(s, sets[_i].outcome);
}

TEST(v1_what_was_taken_is_mine_from_then_on)
{
    on_ring("a m b");
    hear_set(6, 9);
    hear_set(5, 20);
    at(s, 9);
    expect(s, "5.000 setup 6 by y\n"
              "5.000   V1: y\n"
              "5.750 > vers 6\n");
}

TEST(v1_a_locked_node_refuses_and_says_so)
{
    script_config(s)->locked = true;
    on_ring("a m b");
    hear_set(6, 9);
    at(s, 9);
    expect(s, "5.000   V1: y\n" // once
              "5.000 ! new parameters, while ours are locked\n");
    hear_set(6, 8);
    expect(s, "9.000 ! new parameters, while ours are locked\n");
}

TEST(v1_a_locked_node_answers_an_older_set)
{
    script_config(s)->locked = true;
    on_ring("a m b");
    hear_set(4, 9);
    at(s, 9);
    expect(s, "5.000   V1: y\n"
              "5.750 > vers 5\n");
}

// --- Who takes over whose --------------------------------------------------------------------

CASE("V1: who takes over whose");

static void alone(void)
{
    listening();
    at(s, 7);
    forget(s);
}

static void in_a_group(void)
{
    on_ring("a m b");
}

// Of equal versions: mine is in use like this, the other one like that. Which stands, if the other
// one is lower, and if it is greater?
static const struct {
    void (*begin)(void);
    enum params_usage theirs;
    bool takes_lower, takes_greater;
} meetings[] = {
    {listening, USE_NONE, false, true},   // two that come at one time
    {listening, USE_LONE, true, true},    // one that comes
    {listening, USE_GROUP, true, true},   //
    {alone, USE_NONE, false, false},      // one that runs, and is found
    {alone, USE_LONE, false, true},       // two that were alone
    {alone, USE_GROUP, true, true},       // one that was alone, and finds a group
    {in_a_group, USE_NONE, false, false}, //
    {in_a_group, USE_LONE, false, false}, //
    {in_a_group, USE_GROUP, false, true}, // two groups
};

TEST(v1_of_equal_versions_the_one_in_use_stands, .loops = COUNT(meetings))
{
    struct params lower = set_of(5, 9), greater = set_of(5, 11);
    for (int i = 0; i < 2; i++) {
        bool takes = i == 0 ? meetings[_i].takes_lower : meetings[_i].takes_greater;
        meetings[_i].begin();
        hear_used(s, "y", i == 0 ? &lower : &greater, meetings[_i].theirs);
        ck_assert_int_eq(strstr(transcript(s), "setup 5 by y") != NULL, takes);
        tear_down();
        set_up();
    }
}

TEST(v1_a_higher_version_stands_whoever_has_it)
{
    struct params higher = set_of(6, 9);
    in_a_group();
    hear_used(s, "y", &higher, USE_NONE);
    expect(s, "5.000 setup 6 by y\n");
}

TEST(v1_a_python_set_is_that_of_a_lone_node, .loops = 2)
{
    struct params lower = set_of(5, 9), greater = set_of(5, 11);
    (_i == 0 ? listening : in_a_group)();
    hear_python_set(s, "p", _i == 0 ? &lower : &greater);
    ck_assert_int_eq(strstr(transcript(s), "setup 5 by p") != NULL, _i == 0);
}

TEST(v1_a_node_tells_who_runs_by_its_set)
{
    struct params own = mine;
    at(s, 1);
    link_up(s);
    ck_assert_int_eq(sent_use(s), USE_NONE);
    at(s, 7);
    hear_set(4, 9); // it is answered
    ck_assert_int_eq(sent_use(s), USE_LONE);
    hear_used(s, "y", &own, USE_NONE); // a newcomer that has the same
    at(s, 12);
    hear_set(4, 9);
    ck_assert_int_eq(sent_use(s), USE_GROUP);
}

TEST(v1_a_newcomer_that_has_the_group_s_set_is_of_the_group)
{
    struct params own = mine, greater = set_of(5, 11);
    listening();
    hear_used(s, "a", &own, USE_LONE);
    hear_used(s, "y", &greater, USE_LONE);
    expect(s, "1.000   V1: y\n");
}

TEST(v1_a_set_that_is_taken_over_is_told_on)
{
    struct params lower = set_of(5, 9);
    listening();
    script_draws(s, (double[]){0.5}, 1);
    hear_used(s, "a", &lower, USE_LONE);
    at(s, 1.76);
    expect(s, "1.000 setup 5 by a\n"
              "1.750 > vers 5\n");
    ck_assert_int_eq(sent_use(s), USE_GROUP);
}

// Whoever was there may have heard neither: the two have met since.
TEST(v1_a_newcomer_that_heard_a_turn_and_no_set_tells_its_own_again, .loops = 2)
{
    listening();
    if (_i == 0) {
        hear_vers(s, "a", 5);
    }
    at(s, 2.6);
    forget(s);
    hear_ping(s, 0, "a b");
    expect(s, _i == 0 ? "2.600   J1: a\n" : "2.600   J1: a\n2.600 > vers 5\n");
}

// a has the same set as m, or another, and takes the first turn.
TEST(v1_a_set_is_in_use_when_one_that_has_it_takes_a_turn, .loops = 2)
{
    struct params same = mine, greater = set_of(5, 11), other = set_of(5, 9);
    listening();
    hear_used(s, "b", &same, USE_NONE);
    hear_used(s, "a", _i == 0 ? &same : &other, USE_NONE);
    hear_ping(s, 0, "a");
    forget(s);
    hear_used(s, "y", &greater, USE_LONE);
    ck_assert_int_eq(strstr(transcript(s), "setup 5 by y") != NULL, _i == 1);
}

// A newcomer with the same set tells a lone one nothing.
TEST(v1_the_word_of_a_newcomer_is_no_answer)
{
    struct params own = mine;
    on_ring("a m b");
    hear_set(4, 9);
    at(s, 5.7);
    hear_used(s, "x", &own, USE_NONE);
    at(s, 9);
    expect(s, "5.000   V1: y\n"
              "5.750 > vers 5\n");
}

// --- Who answers an older set ------------------------------------------------------------------

CASE("V1: who answers an older set");

static const struct {
    const char *ring, *answer;
} staggers[] = {
    {"a m b", "5.750 > vers 5\n"},   // 1/2 gap
    {"a b m", "6.125 > vers 5\n"},   // 3/4
    {"a b c m", "6.312 > vers 5\n"}, // 7/8
    {"a b", "6.125 > vers 5\n"},     // after the ring
};

TEST(v1_one_after_the_other_answers_an_older_set, .loops = COUNT(staggers))
{
    on_ring(staggers[_i].ring);
    hear_set(4, 9);
    forget(s);
    at(s, 9);
    expect(s, staggers[_i].answer);
}

static const double leading[] = {5, 7}; // pending, tagged

TEST(v1_the_holder_answers_at_once, .loops = COUNT(leading))
{
    at(s, 1);
    link_up(s);
    at(s, leading[_i]);
    forget(s);
    hear_set(4, 9);
    at(s, leading[_i] + 0.01);
    expect(s, _i == 0 ? "5.000   V1: y\n5.000 > vers 5\n" : "7.000   V1: y\n7.000 > vers 5\n");
}

TEST(v1_the_holder_answers_at_once_beside_the_next_turn)
{
    on_ring("a b m");
    at(s, 19.1);
    hear_ping(s, 0, "b m a"); // F1: willing
    forget(s);
    hear_set(4, 9);
    expect(s, "19.100   V1: y\n"
              "19.100 > vers 5\n");
}

TEST(v1_whoever_hears_the_answer_is_silent)
{
    on_ring("a m b");
    hear_set(4, 9);
    at(s, 5.7);
    hear_vers(s, "a", 5);
    at(s, 9);
    expect(s, "5.000   V1: y\n");
}

TEST(v1_a_higher_set_makes_the_answer_void)
{
    on_ring("a m b");
    hear_set(4, 9);
    at(s, 5.7);
    hear_set(6, 9);
    at(s, 9);
    expect(s, "5.000   V1: y\n"
              "5.700 setup 6 by y\n");
}

TEST(v1_older_sets_are_answered_at_most_once_in_two_gap)
{
    on_ring("a m b");
    hear_set(4, 9);
    at(s, 5.5);
    hear_set(4, 9); // the same answer
    at(s, 6);
    hear_set(3, 9);
    at(s, 8.749);
    expect(s, "5.000   V1: y\n"
              "5.500   V1: y\n"
              "5.750 > vers 5\n"
              "6.000   V1: y\n");
    at(s, 11);
    expect(s, "8.750 > vers 5\n");
}

TEST(v1_a_listening_node_answers_nobody)
{
    listening();
    hear_set(4, 9);
    at(s, 4.7);
    expect(s, "1.000   V1: y\n"
              "2.500 > vers asks\n"); // J1
}

TEST(v1_a_disabled_node_answers_nobody)
{
    on_ring("a m b");
    enable(s, false);
    forget(s);
    hear_set(4, 9);
    at(s, 9);
    expect(s, "5.000   V1: y\n");
}

// --- What follows from a new set ---------------------------------------------------------------

CASE("V1: what follows from a new set");

TEST(v1_the_deadline_moves_at_once)
{
    on_ring("a b m"); // to speak at 10.5
    hear_set(6, 8);
    at(s, 8.5);
    expect(s, "5.000 setup 6 by y\n"
              "8.500 > ping m a b\n");
}

TEST(v1_a_turn_that_is_overdue_by_the_new_set_begins_at_once)
{
    on_ring("a b m");
    at(s, 9);
    hear_set(6, 5);
    expect(s, "9.000 setup 6 by y\n"
              "9.000 > ping m a b\n");
}

// m speaks at 10.5, and a new cycle would have it speak again before that turn stands.
TEST(v1_a_turn_that_pends_is_not_overtaken_by_a_shorter_cycle)
{
    struct params shorter = set_of(6, 1);
    shorter.gap_ns = NS_PER_S / 10;
    on_ring("a b m");
    at(s, 10.6);
    forget(s);
    hear_params(s, "y", &shorter);
    at(s, 12.05);
    expect(s, "10.600 setup 6 by y\n"
              "12.000 slot -: m a b\n"
              "12.000 > ping m a\n");
}

TEST(v1_the_ring_is_cut_at_once)
{
    struct params smaller = set_of(6, 10);
    smaller.nodes = 2;
    on_ring("a b m");
    hear_params(s, "y", &smaller);
    forget(s);
    hear_init(s, "x");
    at(s, 9);
    expect(s, ""); // m is an outsider now
}

// F2: and the one that it may become again, when a's next turn crosses x's.
TEST(v1_the_ring_before_is_cut_as_well)
{
    struct params smaller = set_of(6, 10);
    smaller.nodes = 2;
    on_ring("a b c d");
    at(s, 10.4);
    hear_ping(s, 0, "x a b c");
    hear_params(s, "y", &smaller);
    at(s, 10.6);
    hear_ping(s, 1, "b a");
    at(s, 13);
    expect_line(s, "slot b: b a full");
}

static const struct {
    int cycle_s;
    const char *end;
} tags[] = {
    {8, "18.417 untag end\n"},  // 10.5 + 8 - slack
    {12, "20.415 untag end\n"}, // as it was reported
};

TEST(v1_a_shorter_cycle_shortens_the_tag_that_runs, .loops = COUNT(tags))
{
    on_ring("a b m");
    at(s, 13);
    hear_set(6, tags[_i].cycle_s);
    forget(s);
    at(s, 21);
    expect(s, tags[_i].end);
}

TEST(v1_a_tag_to_come_follows_the_new_cycle)
{
    at(s, 1);
    link_up(s);
    at(s, 5);
    hear_set(6, 8);
    forget(s);
    at(s, 7);
    expect(s, "6.250 tag slot=1 until=12.667\n"
              "6.250 slot m: m\n");
}

// --- A set of the host's -----------------------------------------------------------------------

CASE("V1: a set of the host's");

TEST(v1_a_set_of_my_own_is_sent)
{
    struct params own = set_of(6, 9);
    on_ring("a m b");
    set_params(s, &own);
    expect(s, "5.000 setup 6 by m\n"
              "5.000 > vers 6\n");
}

TEST(v1_a_locked_node_takes_its_own_set)
{
    struct params own = set_of(6, 9);
    script_config(s)->locked = true;
    on_ring("a m b");
    set_params(s, &own);
    expect(s, "5.000 setup 6 by m\n"
              "5.000 > vers 6\n");
}

TEST(v1_a_disabled_node_keeps_its_own_set_to_itself)
{
    struct params own = set_of(6, 9);
    on_ring("a m b");
    enable(s, false);
    forget(s);
    set_params(s, &own);
    at(s, 9);
    expect(s, "5.000 setup 6 by m\n");
}

TEST(v1_without_a_link_a_set_is_said_when_it_is_up)
{
    struct params own = set_of(6, 9);
    on_ring("a m b");
    link_down(s);
    set_params(s, &own);
    expect(s, "5.000 setup 6 by m\n");
    link_up(s);
    expect(s, "5.000 > init\n"
              "5.000 > vers 6\n"
              "5.000   J1\n");
}
