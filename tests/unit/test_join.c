// SPDX-License-Identifier: MIT
// Coming in quietly (J1), telling newcomers who is one of ours (M1), and equal names (J5).

#include "harness/test.h"
#include "script.h"

#include <stdio.h>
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

// --- Situations to begin with ------------------------------------------------------------------

// The link is up since 1.
static void listening(void)
{
    at(s, 1);
    link_up(s);
    forget(s);
}

// Nobody spoke: tagged from 6.25 on, and it is 7.
static void alone_and_tagged(void)
{
    listening();
    at(s, 7);
    forget(s);
}

// a spoke at 2 with this ring, and it is 4.
static void on_ring(const char *ring)
{
    listening();
    at(s, 2);
    hear_ping(s, 0, ring);
    at(s, 4);
    forget(s);
}

// --- J1: the newcomer --------------------------------------------------------------------------

FIXTURE(.set_up = set_up, .tear_down = tear_down);
CASE("J1: the newcomer");

TEST(j1_says_init_and_vers_then_listens)
{
    at(s, 1);
    link_up(s);
    at(s, 4.7);
    expect(s, "1.000 setup 0 by m\n"
              "1.000 > init\n"
              "1.000 > vers\n"
              "1.000   J1\n"
              "2.500 > vers asks\n");
}

TEST(j1_one_question_is_enough)
{
    listening();
    at(s, 2);
    hear_question(s, "a");
    at(s, 4.7);
    expect(s, "");
}

TEST(j1_nobody_asks_who_has_been_answered)
{
    listening();
    at(s, 2);
    hear_hist(s, 0, "a b");
    forget(s);
    at(s, 3.4);
    expect(s, "");
}

// A Python node answers what is older than its own set, with what it once heard of anybody.
TEST(j1_waits_for_the_next_beacon_where_there_are_python_nodes)
{
    listening();
    at(s, 2.6);
    hear_vers(s, "x", 0);
    forget(s);
    at(s, 4);
    hear_vers(s, "x", 0); // once
    at(s, 16.5);
    expect(s, "16.350   J1\n" // cycle + 2.5 gap later
              "16.350 > ping m\n");
}

TEST(j1_waits_for_as_long_as_their_cycle_is)
{
    struct params params = script_config(s)->params;
    params.version = 4;
    params.cycle_ns = 60 * NS_PER_S;
    listening();
    at(s, 2.6);
    hear_python_set(s, "x", &params);
    forget(s);
    at(s, 66.3);
    expect(s, "");
    at(s, 66.4);
    expect_line(s, "> ping m");
}

TEST(j1_takes_the_ring_of_that_beacon)
{
    listening();
    at(s, 2.6);
    hear_vers(s, "x", 0);
    at(s, 12);
    forget(s);
    hear_ping(s, 0, "a b");
    at(s, 14);
    expect(s, "12.000   J1: a\n"
              "13.500 ping a\n"
              "13.500 slot a: a b\n");
}

TEST(j1_begins_when_nobody_spoke)
{
    listening();
    at(s, 7);
    expect(s, "2.500 > vers asks\n"
              "4.750   J1\n"
              "4.750 > ping m\n"
              "6.250 tag slot=1 until=14.665\n"
              "6.250 slot m: m\n");
}

static const struct {
    double draw;
    const char *begin;
} listen_times[] = {
    {0, "2.500 > vers asks\n4.750   J1\n4.750 > ping m\n"},
    {0.5, "2.875 > vers asks\n5.500   J1\n5.500 > ping m\n"},
    {0.999, "3.249 > vers asks\n6.248   J1\n6.248 > ping m\n"},
};

TEST(j1_listens_two_and_a_half_gap_and_up_to_one_more_by_chance, .loops = COUNT(listen_times))
{
    script_draws(s, &listen_times[_i].draw, 1);
    listening();
    at(s, 6.2485);
    expect(s, listen_times[_i].begin);
}

TEST(j1_only_a_beacon_or_hist_counts_as_heard)
{
    listening();
    at(s, 2);
    hear_init(s, "a");
    hear_vers(s, "a", 5);
    at(s, 5);
    expect(s, "2.000 > vers\n"
              "2.500 > vers asks\n"
              "4.750   J1\n"
              "4.750 > ping m\n");
}

TEST(j1_a_beacon_ends_listening_and_gives_the_ring)
{
    listening();
    at(s, 2);
    hear_vers(s, "a", 5);
    hear_ping(s, 0, "a b");
    at(s, 4.8);
    expect(s, "2.000   J1: a\n"
              "3.500 ping a\n"
              "3.500 slot a: a b\n");
    at(s, 12); // the expected newcomer, at a willing hand-over: one gap before the cycle's end
    expect(s, "10.500 > ping m a b\n"
              "12.000 tag slot=2 until=20.415\n"
              "12.000 slot m: m a b\n");
}

TEST(j1_a_newcomer_by_hist_is_not_expected_in_that_slot)
{
    listening();
    at(s, 2);
    hear_vers(s, "b", 5);
    hear_hist(s, 0, "a b");
    expect(s, "2.000   J1: a\n");
    at(s, 13);
    hear_ping(s, 0, "b a");
    at(s, 21.5); // but in the next
    expect(s, "3.500 ping a\n"
              "3.500 slot a: a b\n"
              "13.000   F1: b\n"
              "14.500 ping b\n"
              "14.500 slot b: b a\n"
              "21.500 > ping m b a\n");
}

TEST(j1_a_ring_that_is_longer_than_mine_may_be_is_cut)
{
    listening();
    at(s, 2);
    hear_hist(s, 0, "a b c d e f g");
    at(s, 4);
    expect(s, "2.000   J1: a\n"
              "3.500 ping a\n"
              "3.500 slot a: a b c d e full\n");
}

TEST(j1_a_disabled_node_is_quiet_and_learns_the_ring)
{
    script_config(s)->enabled = false;
    at(s, 1);
    link_up(s);
    at(s, 10);
    hear_ping(s, 0, "a b");
    at(s, 100);
    expect(s, "1.000 setup 0 by m\n"
              "10.000   J1: a\n"
              "11.500 ping a\n"
              "11.500 slot a: a b\n");
}

TEST(j2_enabling_a_node_whose_ring_is_long_silent_begins_to_listen)
{
    script_config(s)->enabled = false;
    join(s, "", hear_ping, 0, "a b m");
    at(s, 15.8); // more than cycle + 2.5 gap after 2
    forget(s);
    enable(s, true);
    at(s, 20);
    expect(s, "15.800 > init\n"
              "15.800 > vers\n"
              "15.800   J1\n"
              "17.300 > vers asks\n"
              "19.550   J1\n"
              "19.550 > ping m\n"); // what it knew of turns is over
}

TEST(j2_enabled_for_the_first_time_it_says_init)
{
    script_config(s)->enabled = false;
    join(s, "", hear_ping, 0, "a b");
    at(s, 5);
    forget(s);
    enable(s, true);
    expect(s, "5.000 > init\n"
              "5.000 > vers\n"
              "5.000   J1\n");
}

TEST(j1_enabling_a_node_that_heard_nobody_begins_to_listen)
{
    script_config(s)->enabled = false;
    listening();
    at(s, 10);
    enable(s, true);
    at(s, 14);
    expect(s, "10.000 > init\n"
              "10.000 > vers\n"
              "10.000   J1\n"
              "11.500 > vers asks\n"
              "13.750   J1\n"
              "13.750 > ping m\n");
}

TEST(j1_joins_quietly_again_when_the_link_is_back)
{
    on_ring("a m b");
    link_down(s);
    hear_ping(s, 0, "b a m");
    at(s, 20);
    expect(s, "");
    link_up(s);
    at(s, 21);
    hear_ping(s, 0, "c a");
    at(s, 23);
    expect(s, "20.000 > init\n"
              "20.000 > vers\n"
              "20.000   J1\n"
              "21.000   J1: c\n"
              "22.500 ping c\n"
              "22.500 slot c: c a\n");
}

// a would have answered.
TEST(j1_with_nobody_left_it_begins_a_ring_of_its_own)
{
    join(s, "a", hear_ping, 0, "a m b");
    at(s, 4);
    link_down(s);
    link_up(s);
    forget(s);
    at(s, 11);
    expect(s, "5.500 > vers asks\n"
              "7.750   J1\n"
              "7.750 > ping m\n"
              "9.250 tag slot=2 until=17.665\n"
              "9.250 slot m: m\n");
}

// a's turn is over by then, and b gives its turn up: with two places before its own m would speak
// at 23.1.
TEST(j1_who_comes_is_quiet_for_two_and_a_half_gap_whatever_it_hears)
{
    join(s, "ab", hear_ping, 0, "a m b");
    at(s, 20);
    link_down(s);
    link_up(s);
    at(s, 20.1);
    hear_hist(s, -1, "b m a");
    gone(s, "b");
    forget(s);
    at(s, 23.749);
    ck_assert(strstr(transcript(s), "> ping") == NULL);
    at(s, 23.75);
    expect_line(s, "> ping m b");
}

static const struct {
    int lease_s;
    uint32_t announced;
    enum { SILENT, READY, UNREADY } answer;
    bool is_new;
    double listens_until;
} present_members[] = {
    {6, 1, SILENT, false, 7},     // the lease
    {20, 1, SILENT, false, 11},   // the cycle is shorter
    {6, 1, READY, false, 7},      // the member is cut off after its `vers`
    {6, 1, UNREADY, false, 4.75}, // the member cannot hold the turn
    {6, 1, UNREADY, true, 7},     // only a later newcomer answers
    {6, 0, SILENT, false, 4.75},  // nobody is announced
    {0, 1, SILENT, false, 4.75},  // a link without a lease
};

TEST(j1_waits_out_the_tag_of_a_present_but_silent_member, .loops = COUNT(present_members))
{
    at(s, 1);
    link_up_with_members(s, present_members[_i].lease_s, present_members[_i].announced);
    forget(s);
    at(s, 1.25);
    if (present_members[_i].is_new) {
        hear_init(s, "a");
    }
    if (present_members[_i].answer == READY) {
        hear_vers(s, "a", 5);
    } else if (present_members[_i].answer == UNREADY) {
        hear_unready(s, "a");
    }
    for (int half = 3; half < 2 * present_members[_i].listens_until; half++) {
        at(s, half / 2.0);
        proof(s, half / 2.0);
    }
    at(s, present_members[_i].listens_until - 0.001);
    ck_assert(strstr(transcript(s), "  J1\n") == NULL);
    at(s, present_members[_i].listens_until);
    ck_assert(strstr(transcript(s), "  J1\n") != NULL);
}

TEST(j1_nobody_waits_for_its_own_echo)
{
    script_config(s)->echoes = true;
    listening();
    at(s, 1.5);
    hear_init(s, "m");
    hear_vers(s, "m", 1000);
    at(s, 5);
    hear_ping(s, 0, "m");
    at(s, 7);
    expect(s, "2.500 > vers asks\n"
              "4.750   J1\n"
              "4.750 > ping m\n"
              "6.250 tag slot=1 until=14.665\n"
              "6.250 slot m: m\n");
}

// --- J1: those that are there ------------------------------------------------------------------

CASE("J1: those that are there");

static const struct {
    const char *ring, *answer;
} answers[] = {
    {"a m b", "4.750 > vers\n4.750 > hist a m b\n"}, // M1
    {"a b m", "5.125 > vers\n5.125 > hist a b m\n"},
    {"a b c m", "5.312 > vers\n5.312 > hist a b c m\n"},
    {"a b", ""}, // an outsider
};

TEST(j1_a_newcomer_is_answered_by_the_ring_one_after_the_other, .loops = COUNT(answers))
{
    on_ring(answers[_i].ring);
    hear_init(s, "x");
    at(s, 9);
    expect(s, answers[_i].answer);
}

TEST(j1_the_holder_answers_at_once)
{
    alone_and_tagged();
    hear_init(s, "x");
    expect(s, "7.000 > vers\n"
              "7.000 > hist m\n");
}

TEST(j1_a_node_that_is_not_ready_answers_nobody)
{
    script_value(s, -1);
    on_ring("a m b");
    hear_init(s, "x");
    at(s, 9);
    expect(s, "4.000 > vers\n"); // M1
}

TEST(j1_a_node_that_listens_answers_nobody)
{
    on_ring("a m b");
    link_down(s);
    link_up(s);
    forget(s);
    hear_init(s, "x");
    at(s, 7);
    expect(s, "4.000 > vers\n" // M1
              "5.500 > vers asks\n");
}

// The hist of another about the holder may have been under way before the newcomer listened.
TEST(j1_the_holder_answers_whatever_others_have_said_of_it)
{
    alone_and_tagged();
    at(s, 8);
    hear_hist(s, 0, "m b");
    hear_init(s, "x");
    expect(s, "8.000 > vers\n"
              "8.000 > hist m\n");
    at(s, 8.1);
    hear_init(s, "y"); // its own last one delays the next
    at(s, 9);
    hear_hist(s, 0, "m b"); // that of another does not stand for it
    at(s, 9.6);
    expect(s, "9.500 > vers\n"
              "9.500 > hist m\n");
}

TEST(j1_one_answer_is_enough)
{
    on_ring("a m b");
    hear_init(s, "x");
    at(s, 4.7);
    hear_hist(s, 0, "a m b");
    at(s, 9);
    expect(s, "");
}

TEST(j1_a_turn_is_an_answer_too)
{
    on_ring("a m b");
    at(s, 8.5);
    hear_init(s, "x"); // to be answered at 9.25
    at(s, 9.2);
    hear_ping(s, 0, "b a m");
    at(s, 14);
    expect(s, "9.200   F1: b\n"
              "10.700 ping b\n"
              "10.700 slot b: b a m\n");
}

TEST(j1_many_newcomers_share_an_answer)
{
    on_ring("a m b");
    hear_init(s, "x");
    at(s, 4.5);
    hear_init(s, "y");
    at(s, 9);
    expect(s, "4.750 > vers\n"
              "4.750 > hist a m b\n");
}

TEST(j1_the_next_newcomer_is_answered_one_gap_after_the_last)
{
    on_ring("a m b");
    hear_init(s, "x");
    at(s, 4.8);
    hear_init(s, "y");
    at(s, 9);
    expect(s, "4.750 > vers\n"
              "4.750 > hist a m b\n"
              "6.250 > vers\n"
              "6.250 > hist a m b\n");
}

// --- M1: who is one of ours --------------------------------------------------------------------

CASE("M1: who is one of ours");

TEST(m1_a_ring_node_introduces_itself_once_right_before_its_next_beacon)
{
    on_ring("a b m");
    hear_init(s, "x");
    hear_hist(s, 0, "a b m"); // J1: another has answered
    forget(s);
    at(s, 12);
    expect(s, "12.000 > vers\n"
              "12.000 > ping m a b\n");
    at(s, 30);
    ck_assert(!has_line(transcript(s), "> vers"));
}

TEST(m1_who_answers_a_newcomer_has_introduced_itself)
{
    alone_and_tagged();
    hear_init(s, "x");
    expect(s, "7.000 > vers\n"
              "7.000 > hist m\n");
    at(s, 14);
    expect(s, "13.080 > ping m\n");
}

// A node that is not ready may have no turn for long. If it waited for its beacon, the newcomer
// would take it for a Python node.
TEST(m1_who_is_on_the_ring_and_not_ready_introduces_itself_within_a_gap)
{
    script_value(s, -1);
    script_draws(s, (double[]){0, 0.5}, 2);
    on_ring("a m b");
    hear_init(s, "x");
    forget(s);
    at(s, 9);
    expect(s, "4.750 > vers\n");
}

TEST(m1_an_outsider_stays_silent)
{
    on_ring("a b");
    hear_init(s, "x");
    at(s, 10);
    expect(s, "");
}

// Node a, the head, goes on early, as a node does that takes itself for alone. A node with a place
// says then that it is there; otherwise a would renew its tag for ever.
static const struct {
    const char *ours, *ring;
    hear_turn *hear; // by a hist nobody is expected at first
    double again;    // after its first beacon
    int value;
    bool says;
} renewals[] = {
    {"a", "a", hear_ping, 8.33, 0, true},   // expected
    {"a", "a", hear_hist, 8.33, 0, false},  // not yet
    {"az", "a", hear_ping, 8.33, 0, false}, // z is
    {"a", "a m", hear_ping, 8.33, 0, true}, // the next in the line
    {"abc", "a m b c", hear_ping, 8.33, 0, true},
    {"abc", "a m b c", hear_ping, 9.249, 0, true}, // half a gap before the cycle's end
    {"abc", "a m b c", hear_ping, 9.251, 0, false},
    {"a", "a m", hear_ping, 8.33, -1, false}, // it cannot lead
};

TEST(m1_who_has_a_place_tells_one_that_renews_that_it_is_there, .loops = COUNT(renewals))
{
    script_draws(s, (double[]){0, 0.5}, 2);
    script_value(s, renewals[_i].value);
    join(s, renewals[_i].ours, renewals[_i].hear, 0, renewals[_i].ring);
    double again = 2 + renewals[_i].again;
    at(s, again);
    hear_ping(s, 0, renewals[_i].ring);
    expect_line(s, "  F4: a");
    at(s, again + 0.749);
    ck_assert(!has_line(transcript(s), "> vers"));
    at(s, again + 8);
    const char *text = transcript(s);
    ck_assert_msg(has_line(text, "> vers") == renewals[_i].says, "%s", text);
}

TEST(m1_it_says_so_once_for_each_renewal)
{
    script_draws(s, (double[]){0, 0.5, 0.25}, 3);
    join(s, "abc", hear_ping, 0, "a m b c");
    at(s, 10.33);
    hear_ping(s, 0, "a m b"); // the last has left its ring
    at(s, 18.66);
    hear_ping(s, 0, "a m");
    at(s, 26);
    expect(s, "3.500 ping a\n"
              "3.500 slot a: a m b c\n"
              "10.330   F4: a\n"
              "11.080 > vers\n"
              "11.830 ping a\n"
              "11.830 slot a: a m b\n"
              "18.660   F4: a\n"
              "19.035 > vers\n"
              "20.160 ping a\n"
              "20.160 slot a: a m\n");
}

// Those of the other island may never have heard of it.
TEST(m1_who_reports_recover_says_who_it_is_within_a_gap)
{
    script_draws(s, (double[]){0, 0.5}, 2);
    on_ring("a m b");
    hear_ping(s, 0, "x y");
    at(s, 7);
    expect(s, "4.000   F2: x\n"
              "4.000 recover prio=1 replace=0 local: a m b remote: x y\n"
              "4.750 > vers\n");
}

TEST(m1_those_who_listen_introduce_themselves_at_a_random_time_in_one_gap)
{
    script_draws(s, (double[]){0, 0.5}, 2);
    listening();
    at(s, 2);
    hear_init(s, "x");
    at(s, 2.5);
    hear_init(s, "y"); // one answer does for both
    at(s, 4.7);
    expect(s, "2.500 > vers asks\n"
              "2.750 > vers\n");
}

TEST(m1_a_disabled_node_introduces_itself_to_nobody)
{
    script_config(s)->enabled = false;
    listening();
    hear_init(s, "x");
    at(s, 10);
    expect(s, "");
}

// --- M5: in a crowd -----------------------------------------------------------------------------

CASE("M5: in a crowd");

// So many others are there when the link comes up, at 1; of the first draws each is a half.
static void among(int others)
{
    static const double halves[] = {0.5, 0.5, 0.5};
    char name[16];
    at(s, 1);
    for (int i = 0; i < others; i++) {
        snprintf(name, sizeof name, "x%02d", i);
        here(s, name, 5);
    }
    script_draws(s, halves, 3);
    link_up(s);
}

static const struct {
    int others;
    const char *says;
} crowds[] = {
    {31, "1.000 > init\n1.000 > vers\n1.000   J1\n"},
    {32, "1.000   J1\n1.375 > init\n2.500 > vers\n"}, // a half of half a gap, and of two gaps
    {64, "1.000   J1\n1.375 > init\n3.250 > vers\n"}, // of three
};

TEST(m5_words_are_spread_over_as_many_as_there_are, .loops = sizeof crowds / sizeof *crowds)
{
    among(crowds[_i].others);
    at(s, crowds[_i].others < 64 ? 2.8 : 3.3);
    const char *said = strchr(transcript(s), '\n') + 1; // behind the parameters
    ck_assert_str_eq(said, crowds[_i].says);
}

TEST(m5_a_newcomer_takes_the_number_that_the_transport_tells,
     .loops = sizeof crowds / sizeof *crowds)
{
    static const double halves[] = {0.5, 0.5, 0.5};
    at(s, 1);
    script_draws(s, halves, 3);
    link_up_in_crowd(s, (uint32_t)crowds[_i].others);
    at(s, crowds[_i].others < 64 ? 2.8 : 3.3);
    ck_assert_str_eq(strchr(transcript(s), '\n') + 1, crowds[_i].says);
}

// The number may be of nodes that have died.
TEST(m5_that_number_ends_with_the_listening)
{
    static const double at_once[] = {0, 0, 0}, half[] = {0.5};
    script_value(s, -1); // a node without a value answers an `init` at a time of its own
    at(s, 1);
    script_draws(s, at_once, 3);
    link_up_in_crowd(s, 1000);
    at(s, 2);
    hear_ping(s, 0, "a m");
    forget(s);
    script_draws(s, half, 1);
    hear_init(s, "x07");
    at(s, 3);
    expect(s, "2.750 > vers\n");
}

TEST(m5_that_number_is_not_for_a_later_enable)
{
    script_config(s)->enabled = false;
    at(s, 1);
    link_up_in_crowd(s, 1000);
    at(s, 500);
    forget(s);
    enable(s, true);
    expect(s, "500.000 > init\n500.000 > vers\n500.000   J1\n");
}

TEST(m5_one_init_is_enough)
{
    among(32);
    at(s, 1.3);
    forget(s);
    hear_init(s, "x07");
    at(s, 2.4);
    expect(s, "");
}

TEST(m5_who_listens_introduces_itself_once)
{
    among(32);
    at(s, 2.6);
    forget(s);
    hear_init(s, "x07");
    at(s, 5);
    expect(s, "3.250 > vers asks\n");
}

// A mass start: this node joins at 1, and receives an `init` before it knows any other node. Its
// response is due at 2.
static void receive_the_first_init(void)
{
    script_draws(s, (double[]){0, 0.5}, 2);
    at(s, 1);
    link_up(s);
    at(s, 1.25);
    hear_init(s, "x00");
}

static void meet_and_run_to_the_response(int others)
{
    char name[16];
    for (int i = 0; i < others; i++) {
        snprintf(name, sizeof name, "x%02d", i);
        hear_vers(s, name, 5);
    }
    forget(s);
    at(s, 2.4);
}

TEST(m5_a_response_to_an_init_is_sent_if_the_group_stays_small)
{
    receive_the_first_init();
    meet_and_run_to_the_response(31);
    expect(s, "2.000 > vers\n");
}

TEST(m5_a_response_to_an_init_is_omitted_if_the_group_has_become_large)
{
    receive_the_first_init();
    meet_and_run_to_the_response(32);
    expect(s, "");
}

TEST(m5_a_response_to_an_init_is_kept_if_it_also_carries_a_new_preference)
{
    receive_the_first_init();
    take_input(s, (struct input){.type = INPUT_PREFERENCE, .preference.prefer = 1});
    hear_init(s, "x01");
    meet_and_run_to_the_response(32);
    expect(s, "2.000 > vers prefer 1\n");
}

// --- J5: the later one -------------------------------------------------------------------------

CASE("J5: the later one");

static const uint64_t other_nonces[] = {999, 1001};

TEST(j5_a_listening_node_stops_when_its_name_is_taken, .loops = COUNT(other_nonces))
{
    listening();
    at(s, 2);
    hear_vers(s, "m", other_nonces[_i]);
    expect(s, "2.000 ! from another node of this node's name\n"
              "2.000 name-taken\n");
}

TEST(j5_a_process_that_leaves_takes_no_name)
{
    listening();
    at(s, 2);
    hear_left(s, "m", 999);
    expect(s, "2.000 ! from another node of this node's name\n"
              "2.000   J5: m\n");
}

TEST(j5_a_node_that_has_not_spoken_yet_stops_too)
{
    on_ring("a b");
    hear_vers(s, "m", 2000);
    expect(s, "4.000 ! from another node of this node's name\n"
              "4.000 name-taken\n");
}

TEST(j5_a_node_that_comes_back_is_the_later_one_again)
{
    listening();
    hear_init(s, "m");
    at(s, 7);
    link_down(s);
    link_up(s);
    forget(s);
    hear_vers(s, "m", 2000);
    expect(s, "7.000 ! from another node of this node's name\n"
              "7.000 name-taken\n");
}

// Both at once: the message is read before the timer.
TEST(j5_stops_even_when_listening_ends_in_the_same_step)
{
    listening();
    at(s, 4.7);
    sleep_until(s, 4.75);
    forget(s);
    hear_vers(s, "m", 5);
    expect(s, "4.750 ! from another node of this node's name\n"
              "4.750 name-taken\n");
}

TEST(j5_one_that_has_stopped_wants_no_more_timers)
{
    listening();
    at(s, 2);
    hear_vers(s, "m", 5);
    forget(s);
    at(s, 100); // would never come back with a deadline that stays
    expect(s, "");
}

// A Python node answers with the set as it heard it, under the name of whoever sent it then.
TEST(j5_a_python_echo_of_my_name_is_a_set_and_nothing_else)
{
    struct params params = script_config(s)->params;
    params.version = 4;
    listening();
    at(s, 2);
    hear_python_set(s, "m", &params);
    expect(s, "2.000 setup 4 by m\n");
    at(s, 20);
    expect_line(s, "> ping m");
}

TEST(j5_its_own_vers_takes_no_name)
{
    listening();
    hear_vers(s, "m", 1000);
    expect(s, "");
}

// --- J5: the older one -------------------------------------------------------------------------

CASE("J5: the older one");

TEST(j5_of_two_that_start_the_older_one_stays)
{
    listening();
    at(s, 3);
    forget(s);
    hear_init(s, "m");
    hear_vers(s, "m", 5);
    at(s, 5);
    expect(s, "3.000 ! from another node of this node's name\n"
              "3.000   J5: m\n"
              "3.000 > vers\n"
              "3.000 ! from another node of this node's name\n"
              "3.000   J5: m\n"
              "4.750   J1\n"
              "4.750 > ping m\n");
}

// At 1.1 s, the last `vers` is too recent for a response, so the rival lives on.
TEST(h1_vers_precedes_left_only_after_a_rival_was_stopped, .loops = 2)
{
    listening();
    at(s, _i == 0 ? 1.1 : 3);
    hear_init(s, "m");
    forget(s);
    stop(s);
    const char *sent = transcript(s);
    ck_assert_int_eq(strstr(sent, "> vers\n") != NULL, _i);
    ck_assert_ptr_nonnull(strstr(sent, "left"));
}

TEST(j5_only_one_init_can_be_the_echo)
{
    script_config(s)->echoes = true;
    listening();
    at(s, 3);
    forget(s);
    hear_init(s, "m");
    expect(s, "");
    hear_init(s, "m");
    expect(s, "3.000 ! from another node of this node's name\n"
              "3.000   J5: m\n"
              "3.000 > vers\n");
}

TEST(j5_the_established_one_answers_at_most_once_a_gap)
{
    alone_and_tagged();
    hear_init(s, "m");
    at(s, 8.4);
    hear_vers(s, "m", 5);
    at(s, 8.5);
    hear_vers(s, "m", 5);
    expect(s, "7.000 ! from another node of this node's name\n"
              "7.000   J5: m\n"
              "7.000 > vers\n"
              "8.400 ! from another node of this node's name\n"
              "8.400   J5: m\n"
              "8.500 ! from another node of this node's name\n"
              "8.500   J5: m\n"
              "8.500 > vers\n");
}

TEST(j5_a_disabled_node_says_nothing)
{
    script_config(s)->enabled = false;
    listening();
    at(s, 3);
    hear_init(s, "m");
    expect(s, "3.000 ! from another node of this node's name\n"
              "3.000   J5: m\n");
}

// --- J5: both established ----------------------------------------------------------------------

CASE("J5: both established");

TEST(j5_a_beacon_of_my_name_ends_the_tag_and_i_say_who_i_am)
{
    alone_and_tagged();
    hear_ping(s, 0, "m b");
    expect(s, "7.000 ! from another node of this node's name\n"
              "7.000 detag by m\n"
              "7.000   J5: m\n"
              "7.000 > vers\n");
}

TEST(j5_a_beacon_of_my_name_ends_a_pending_turn_unheard)
{
    listening();
    at(s, 5);
    hear_ping(s, 0, "m b");
    forget(s);
    at(s, 12);
    expect(s, "");
}

TEST(j5_is_silent_for_two_gap_after_a_beacon_of_its_name)
{
    alone_and_tagged();
    at(s, 12);
    hear_ping(s, 0, "m b");
    forget(s);
    at(s, 16);
    expect(s, "15.000 > ping m\n");
}

static const struct {
    uint64_t nonce; // of the other; mine is 1000
    const char *end;
} nonces[] = {
    {999, "8.000 ! from another node of this node's name\n8.000 name-taken\n"},
    {1001, "8.000 ! from another node of this node's name\n8.000   J5: m\n"},
};

TEST(j5_of_two_established_the_higher_nonce_stops, .loops = COUNT(nonces))
{
    alone_and_tagged();
    hear_ping(s, 0, "m b");
    at(s, 8);
    forget(s);
    hear_vers(s, "m", nonces[_i].nonce);
    expect(s, nonces[_i].end);
}

TEST(j5_a_name_counts_as_shared_for_two_longest_slots)
{
    alone_and_tagged();
    hear_ping(s, 0, "m b");
    at(s, 34.4);
    forget(s);
    at(s, 34.49); // 7 + 2 * (10 + 2.5 * 1.5) = 34.5
    hear_vers(s, "m", 5);
    expect(s, "34.490 ! from another node of this node's name\n"
              "34.490 untag stop\n"
              "34.490 name-taken\n");
}

TEST(j5_later_a_lower_nonce_alone_stops_nobody)
{
    alone_and_tagged();
    hear_ping(s, 0, "m b");
    at(s, 34.5);
    forget(s);
    hear_vers(s, "m", 5);
    expect(s, "34.500 ! from another node of this node's name\n"
              "34.500   J5: m\n"
              "34.500 > vers\n");
}

TEST(j5_one_that_stopped_is_silent_for_good)
{
    alone_and_tagged();
    hear_ping(s, 0, "m b");
    hear_vers(s, "m", 5);
    forget(s);
    link_down(s);
    link_up(s);
    hear_ping(s, 0, "a b");
    enable(s, false);
    enable(s, true);
    set_value(s, 3);
    stop(s);
    at(s, 100);
    expect(s, "");
}

// --- J5: echoes --------------------------------------------------------------------------------

CASE("J5: echoes");

static const struct {
    bool echoes;
    double at;
    const char *history, *drop;
} echoes[] = {
    {true, 9.24, "m", ""},                                                  // within 3 gap
    {true, 9.25, "m", "9.250 ! from another node of this node's name\n"},   // too late
    {true, 8.00, "m b", "8.000 ! from another node of this node's name\n"}, // other contents
    {false, 8.00, "m", "8.000 > vers\n"}, // a duplicate, or another process
    {false, 9.25, "m", "9.250 ! from another node of this node's name\n"},
    {false, 8.00, "m b", "8.000 ! from another node of this node's name\n"},
};

TEST(j5_a_known_beacon_in_time_is_my_own_echo, .loops = COUNT(echoes))
{
    script_config(s)->echoes = echoes[_i].echoes;
    alone_and_tagged();
    at(s, echoes[_i].at);
    hear_ping(s, 0, echoes[_i].history);
    const char *text = transcript(s);
    ck_assert_msg(strncmp(text, echoes[_i].drop, strlen(echoes[_i].drop)) == 0, "%s", text);
    ck_assert_int_eq(*text == '\0', *echoes[_i].drop == '\0');
}

TEST(j5_duplicates_of_own_packets_do_not_end_the_tag)
{
    alone_and_tagged();
    for (int i = 0; i < 2; i++) {
        hear_ping(s, 0, "m");
        hear_vers(s, "m", 1000);
    }
    at(s, 13);
    expect(s, "7.000 > vers\n");
}

TEST(j5_the_nonce_decides_between_processes_with_equal_beacons, .loops = COUNT(nonces))
{
    alone_and_tagged();
    hear_ping(s, 0, "m");
    hear_vers(s, "m", nonces[_i].nonce);
    ck_assert_int_eq(strstr(transcript(s), "name-taken") != NULL, nonces[_i].nonce < 1000);
}

TEST(j5_a_duplicate_does_not_let_a_newcomer_take_the_name)
{
    alone_and_tagged();
    hear_ping(s, 0, "m");
    hear_init(s, "m");
    hear_vers(s, "m", 5);
    ck_assert(strstr(transcript(s), "name-taken") == NULL);
}

TEST(j5_a_hist_that_speaks_for_me_is_no_rival)
{
    alone_and_tagged();
    hear_hist(s, 0, "m b");
    expect(s, "");
}

TEST(j5_a_hist_that_speaks_for_me_gives_me_my_ring_back)
{
    listening();
    hear_hist(s, 0, "m b");
    expect(s, "1.000   J1: m\n");
}
