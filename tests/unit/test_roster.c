// SPDX-License-Identifier: MIT
// The settled roster: views (S1), the index (S2), and what gives it up. With the defaults the
// settle time is 16.92 s, and an index lapses 15.25 s after it was last confirmed.

#include "harness/test.h"
#include "script.h"

#include <stdio.h>
#include <string.h>

static struct script *s;

static void set_up(void)
{
    s = script_new();
    script_config(s)->has_roster = true;
}

static void tear_down(void)
{
    script_free(s);
}

// --- Situations to begin with ------------------------------------------------------------------

// a spoke at 2, b before it, and both are ours. It is 3.
static void with_a_and_b(void)
{
    join(s, "ab", hear_ping, 0, "a b");
    at(s, 3);
    forget(s);
}

// They have had another turn each, a at 17; and an index may be taken since 16.25 (S2). It is 18.
static void with_a_and_b_for_long(void)
{
    with_a_and_b();
    at(s, 10);
    hear_ping(s, 0, "b a");
    at(s, 17);
    hear_ping(s, 0, "a b");
    at(s, 18);
    forget(s);
}

// The same, and since 18 this node has place 2 of 3.
static void settled(void)
{
    with_a_and_b_for_long();
    hear_view(s, 7, "a", true, "a m b");
    expect(s, "18.000   S1: a\n"
              "18.000 settled 2/3 7 by a: a m b\n");
}

// Nobody spoke: tagged from 6.25 on, and it is 7.
static void alone_and_tagged(void)
{
    at(s, 1);
    link_up(s);
    at(s, 7);
    forget(s);
}

// --- M5: left out of a crowd ---------------------------------------------------------------------

FIXTURE(.set_up = set_up, .tear_down = tear_down);
CASE("M5: in a crowd");

// 60 others are there, and a view names so many of them. Each draw is a half.
static const struct {
    int named;
    const char *says;
} crowds[] = {{60, "5.750 > vers"}, {29, "5.750 > vers"}, {28, "6.500 > vers"}};

TEST(m5_nodes_that_are_left_out_spread_by_their_own_number, .loops = sizeof crowds / sizeof *crowds)
{
    static const double halves[] = {0.5, 0.5};
    char name[16], members[512] = "a b";
    with_a_and_b();
    for (int i = 0; i < 60; i++) {
        snprintf(name, sizeof name, "x%02d", i);
        here(s, name, 5);
        if (i < crowds[_i].named) {
            size_t len = strlen(members);
            snprintf(members + len, sizeof members - len, " %s", name);
        }
    }
    at(s, 5);
    script_draws(s, halves, 2);
    hear_view(s, 7, "a", false, members);
    at(s, 7);
    ck_assert_ptr_nonnull(strstr(transcript(s), crowds[_i].says));
}

// --- S1: views -----------------------------------------------------------------------------------

CASE("S1: views");

// A view of m, b, a that comes after (7, a), which has a, m, b; and the next one, without b.
static const struct {
    int64_t view;
    const char *publisher;
    const char *next;
} second[] = {
    {8, "a", "> view 9 by m: m a"}, {8, "Z", "> view 9 by m: m a"}, {7, "b", "> view 8 by m: m a"},
    {6, "z", "> view 8 by m: a m"}, {7, "Z", "> view 8 by m: a m"}, {1, "a", "> view 8 by m: a m"},
};

// m holds before it may have an index (S2): the others keep theirs, if the view is settled for
// them.
TEST(s1_who_has_come_and_holds_says_that_a_view_is_settled_as_another_has_said, .loops = 3)
{
    at(s, 1);
    link_up(s);
    hear_vers(s, "a", 5);
    at(s, 5);
    hear_view(s, 5, "a", _i > 0, "a m");
    at(s, 5.5);
    if (_i == 1) { // something changes
        hear_vers(s, "b", 5);
        gone(s, "b");
    }
    at(s, 6.3);
    expect_line(s, _i < 2 ? "> view 5 by a: a m" : "> view 5 by a settled: a m");
}

TEST(s1_the_higher_number_stands_and_of_equal_ones_the_name_that_sorts_last,
     .loops = sizeof second / sizeof *second)
{
    settled();
    hear_view(s, second[_i].view, second[_i].publisher, false, "m b a");
    hear_left(s, "b", 5);
    at(s, 27);
    expect_line(s, second[_i].next);
}

TEST(s1_the_first_number_of_one_who_heard_of_no_view_is_1)
{
    at(s, 1);
    link_up(s);
    at(s, 7);
    expect_line(s, "> view 1 by m: m");
}

TEST(s1_the_next_number_is_one_above_the_highest_heard)
{
    alone_and_tagged();
    hear_view(s, 41, "q", false, "q");
    at(s, 9);
    expect_line(s, "> view 42 by m: q m");
}

TEST(s1_a_member_keeps_its_place_and_new_ones_are_appended_by_name)
{
    alone_and_tagged();
    hear_view(s, 4, "z", false, "z m y");
    hear_vers(s, "x", 5);
    hear_vers(s, "b", 5);
    hear_left(s, "z", 5);
    at(s, 9);
    expect_line(s, "> view 5 by m: m y b x");
}

// A publisher that began anew numbers its views from 1 again, and may come to a number twice.
TEST(s1_a_view_of_the_same_number_with_other_members_is_another_view)
{
    settled();
    hear_view(s, 7, "a", true, "m a b");
    expect(s, "18.000   S1: a\n"
              "18.000 settling\n");
}

TEST(s1_a_lower_view_is_answered_with_mine_once_in_two_gap)
{
    with_a_and_b();
    hear_view(s, 7, "a", false, "a m b");
    forget(s);
    hear_view(s, 6, "b", false, "b");
    at(s, 4.5);
    expect_line(s, "> view 7 by a: a m b");
    hear_view(s, 6, "b", false, "b");
    at(s, 6);
    ck_assert(strstr(transcript(s), "> view") == NULL);
    at(s, 8);
    expect_line(s, "> view 7 by a: a m b");
}

// There may be hundreds, who would answer as one.
TEST(s1_who_is_outside_the_ring_answers_later_and_by_chance)
{
    with_a_and_b();
    hear_view(s, 7, "a", false, "a m b");
    forget(s);
    script_draws(s, (double[]){0.5}, 1);
    hear_view(s, 6, "b", false, "b");
    at(s, 5.2);
    ck_assert(strstr(transcript(s), "> view") == NULL);
    at(s, 5.3);
    expect_line(s, "> view 7 by a: a m b");
}

TEST(s1_who_hears_the_answer_of_another_is_silent)
{
    with_a_and_b();
    hear_view(s, 7, "a", false, "a m b");
    hear_view(s, 6, "b", false, "b");
    at(s, 3.2);
    hear_view(s, 7, "a", false, "a m b");
    forget(s);
    at(s, 8);
    ck_assert(strstr(transcript(s), "> view") == NULL);
}

CASE("S1: the holder publishes");

// Whoever said that view may never have heard that b has left.
TEST(s1_a_view_that_names_one_that_has_left_is_answered_with_its_successor)
{
    with_a_and_b();
    hear_view(s, 7, "a", false, "a m b");
    hear_left(s, "b", 5);
    forget(s);
    hear_view(s, 7, "a", false, "a m b");
    at(s, 4.5);
    expect_line(s, "> view 8 by m: a m");
    hear_view(s, 7, "a", false, "a m b"); // a lower one now
    at(s, 5.9);
    ck_assert(strstr(transcript(s), "> view") == NULL);
    at(s, 7.5);
    expect_line(s, "> view 8 by m: a m");
}

static void the_successor_is_heard(void)
{
    hear_view(s, 8, "a", false, "a m");
}

static void the_one_that_left_is_back(void)
{
    hear_vers(s, "b", 6);
}

static void this_node_is_disabled(void)
{
    enable(s, false);
}

static void (*const reasons_for_silence[])(void) = {
    the_successor_is_heard,
    the_one_that_left_is_back,
    this_node_is_disabled,
};

TEST(s1_not_when_that_is_no_longer_needed,
     .loops = sizeof reasons_for_silence / sizeof *reasons_for_silence)
{
    with_a_and_b();
    hear_view(s, 7, "a", false, "a m b");
    hear_left(s, "b", 5);
    hear_view(s, 7, "a", false, "a m b");
    forget(s);
    reasons_for_silence[_i]();
    at(s, 8);
    ck_assert(strstr(transcript(s), "> view 8 by m") == NULL);
}

CASE("S1: views");

// Or one message would leave a group without a roster for good.
static const struct {
    const char *publisher, *next;
} highest[] = {
    {"b", "> view 9007199254740992 by m: b m"},
    {"q", "> view 9007199254740992 by q: q m"},
};

TEST(s1_the_highest_number_of_all_is_not_exceeded_and_its_view_is_no_lower,
     .loops = sizeof highest / sizeof *highest)
{
    alone_and_tagged();
    hear_view(s, VIEW_MAX, highest[_i].publisher, false, highest[_i].publisher);
    at(s, 9);
    expect_line(s, highest[_i].next);
}

// --- S1: the holder publishes --------------------------------------------------------------------

CASE("S1: the holder publishes");

TEST(s1_at_its_tag_and_when_it_has_settled_and_at_every_renewal)
{
    alone_and_tagged();
    at(s, 32);
    expect(s, "13.080 > ping m\n"
              "14.580 renew slot=2 until=22.995\n"
              "14.580 slot m: m\n"
              "14.580 > view 1 by m: m\n"
              "21.410 > ping m\n"
              "22.910 renew slot=3 until=31.325\n"
              "22.910 slot m: m\n"
              "22.910 > view 1 by m: m\n"
              "23.170 > view 1 by m settled: m\n"
              "23.170 roster 1 by m settled: m\n"
              "23.170 settled 1/1 1 by m: m\n"
              "29.740 > ping m\n"
              "31.240 renew slot=4 until=39.655\n"
              "31.240 slot m: m\n"
              "31.240 > view 1 by m settled: m\n");
}

TEST(s1_who_comes_or_goes_makes_a_new_view_at_once)
{
    alone_and_tagged();
    at(s, 9);
    hear_vers(s, "a", 5);
    expect_line(s, "> view 2 by m: m a");
    at(s, 11);
    gone(s, "a");
    expect_line(s, "> view 3 by m: m");
}

TEST(s1_but_not_more_than_one_in_a_gap)
{
    alone_and_tagged(); // it published at 6.25
    hear_vers(s, "a", 5);
    hear_vers(s, "b", 5);
    at(s, 7.7);
    expect(s, "");
    at(s, 7.8);
    expect(s, "7.750 > view 2 by m: m a b\n"
              "7.750 roster 2 by m: m a b\n");
}

TEST(s1_it_repeats_the_view_of_another_that_is_true)
{
    with_a_and_b();
    hear_view(s, 7, "a", false, "a m b");
    at(s, 12);
    expect_line(s, "> view 7 by a: a m b");
}

TEST(s1_it_says_settled_while_it_has_its_index)
{
    settled(); // another has said so, though this node has come a moment ago
    at(s, 27);
    expect_line(s, "> view 7 by a settled: a m b");
}

// m came at 1, so that it has no index before 16.25 (S2); it is tagged sooner.
TEST(s1_it_says_settled_when_another_has_said_so_since_the_view_changed, .loops = 2)
{
    with_a_and_b();
    hear_view(s, 7, "a", _i != 1, "a m b");
    at(s, 5);
    hear_view(s, 7, "a", _i != 0, "a m b");
    at(s, 14);
    ck_assert(is_tagged(s));
    expect_line(s, _i == 0 ? "> view 7 by a: a m b" : "> view 7 by a settled: a m b");
}

TEST(s1_who_does_not_hold_publishes_nothing)
{
    with_a_and_b();
    hear_vers(s, "c", 5);
    hear_left(s, "b", 5);
    at(s, 9);
    ck_assert(strstr(transcript(s), "> view") == NULL);
}

TEST(s1_a_longer_settle_time_is_kept)
{
    script_config(s)->settle_ns = 30 * NS_PER_S;
    alone_and_tagged();
    at(s, 36.2);
    ck_assert(strstr(transcript(s), "settled") == NULL);
    at(s, 36.3);
    expect_line(s, "settled 1/1 1 by m: m");
}

TEST(s1_a_settle_time_that_is_too_short_is_not)
{
    script_config(s)->settle_ns = NS_PER_S;
    alone_and_tagged();
    at(s, 23.1);
    ck_assert(strstr(transcript(s), "settled") == NULL);
}

TEST(s1_a_view_that_does_not_fit_is_not_published_and_noted_once)
{
    script_config(s)->packet_max = 101;
    alone_and_tagged();
    at(s, 9);
    hear_vers(s, "a", 5);
    expect(s, "9.000   S1\n");
    at(s, 22.95);
    const char *text = transcript(s);
    ck_assert(strstr(text, "S1") == NULL && strstr(text, "> view") == NULL);
}

// The name of whoever published it first is the longer one.
TEST(s1_a_view_that_does_not_fit_any_longer_is_followed_by_one_that_does)
{
    script_config(s)->view_max = 118;
    join(s, "ab", hear_ping, 0, "a b");
    hear_view(s, 7, "0123456789abcdef0123456789abcdef", false, "a m b");
    at(s, 14);
    expect_line(s, "> view 8 by m: a m b");
}

TEST(s1_python_nodes_are_no_members)
{
    alone_and_tagged();
    hear_init(s, "p");
    at(s, 9);
    ck_assert(strstr(transcript(s), "> view") == NULL);
}

TEST(without_a_roster_nothing_is_sent_or_told)
{
    script_config(s)->has_roster = false;
    alone_and_tagged();
    hear_view(s, 7, "a", true, "m");
    at(s, 40);
    const char *text = transcript(s);
    ck_assert(strstr(text, "view") == NULL && strstr(text, "settl") == NULL);
}

// --- S2: the index -------------------------------------------------------------------------------

CASE("S2: the index");

TEST(s2_settling_is_told_once_at_the_start)
{
    at(s, 1);
    link_up(s);
    expect_line(s, "settling");
    at(s, 2);
    link_down(s);
    at(s, 3);
    link_up(s);
    ck_assert(strstr(transcript(s), "settling") == NULL);
}

TEST(s2_a_view_that_is_not_settled_gives_none)
{
    with_a_and_b_for_long();
    hear_view(s, 7, "a", false, "a m b");
    expect(s, "18.000   S1: a\n");
    hear_view(s, 7, "a", true, "a m b");
    expect(s, "18.000 settled 2/3 7 by a: a m b\n");
}

// 15.25 s after that, with views of before or without.
TEST(s2_after_a_link_up_it_waits_for_those_who_settled_meanwhile, .loops = 2)
{
    settled();
    enable(s, false);
    at(s, 20);
    link_down(s);
    link_up(s);
    at(s, 20.1);
    hear_ping(s, 0, "a b");
    if (_i == 1) {
        hear_view(s, 8, "a", false, "a m b");
    }
    at(s, _i == 1 ? 35.3 : 35.2);
    hear_view(s, 7 + _i, "a", true, "a m b");
    ck_assert(strstr(transcript(s), "settled") == NULL);
    at(s, _i == 1 ? 35.4 : 35.3);
    hear_view(s, 7 + _i, "a", true, "a m b");
    ck_assert(strstr(transcript(s), "settled 2/3") != NULL);
}

TEST(s2_the_first_link_up_is_no_exception)
{
    with_a_and_b();
    enable(s, false);
    at(s, 6);
    hear_view(s, 7, "a", false, "a m b");
    at(s, 16.2);
    hear_view(s, 7, "a", true, "a m b");
    expect(s, "3.000 > vers\n"
              "3.500 ping a\n"
              "3.500 slot a: a b\n"
              "6.000   S1: a\n");
    at(s, 16.3);
    hear_view(s, 7, "a", true, "a m b");
    ck_assert(strstr(transcript(s), "settled 2/3") != NULL);
}

// b's turn of 25.5 brings a view by 32.42, or none. The index of 18 lasts until 33.25.
static const struct {
    double at;          // 0: never
    const char *holder; // "": it is not said
    bool is_missed;
} views_of_b[] = {{0, "", true},      {32.4, "b", false}, {25.6, "a", true},
                  {32.43, "b", true}, {28, "b", false},   {32.4, "", true}};

TEST(s2_a_turn_of_ours_that_brings_no_view_is_a_doubt,
     .loops = sizeof views_of_b / sizeof *views_of_b)
{
    settled();
    enable(s, false); // else m has the next turn
    at(s, 25.5);
    hear_ping(s, 0, "b a");
    forget(s);
    if (views_of_b[_i].at > 0) {
        at(s, views_of_b[_i].at);
        if (views_of_b[_i].holder[0] == '\0') {
            hear_answered_view(s, 7, "a", "a m b");
        } else {
            hear_view_in_turn(s, 7, "a", views_of_b[_i].holder, "a m b");
        }
    }
    at(s, 33);
    ck_assert_int_eq(has_line(transcript(s), "settling"), views_of_b[_i].is_missed);
}

static void b_is_gone(void)
{
    gone(s, "b");
}

static void b_gives_its_turn_to_a(void)
{
    hear_heir(s, "b", "a");
}

static void b_cannot_lead(void)
{
    hear_unready(s, "b");
}

static void the_link_is_down(void)
{
    link_down(s);
}

static void (*const ends_of_turn[])(void) = {b_is_gone, b_gives_its_turn_to_a, b_cannot_lead,
                                             the_link_is_down};

TEST(s2_no_view_is_missed_of_a_turn_that_is_over,
     .loops = sizeof ends_of_turn / sizeof *ends_of_turn)
{
    with_a_and_b();
    enable(s, false); // else m has the next turn
    at(s, 10);
    hear_ping(s, 0, "b a");
    ends_of_turn[_i]();
    forget(s);
    at(s, 17);
    ck_assert(strstr(transcript(s), "S2: b") == NULL);
}

TEST(s2_nor_of_a_python_node)
{
    settled();
    enable(s, false); // else m has the next turn
    at(s, 27);
    hear_ping(s, 0, "p a");
    forget(s);
    at(s, 33.95);
    ck_assert(strstr(transcript(s), "S2: p") == NULL);
}

TEST(s2_a_beacon_that_its_hist_overtook_begins_a_turn_too)
{
    with_a_and_b();
    enable(s, false);
    at(s, 16);
    hear_hist(s, 0, "b a");
    at(s, 16.5);
    forget(s);
    hear_ping(s, 0, "b a");
    at(s, 23.5);
    expect_line(s, "  S2: b");
}

// With a cycle of 5 gap the next turn begins before the view's time is over.
TEST(s2_with_a_short_cycle_the_next_turn_shows_that_the_last_brought_no_view)
{
    script_config(s)->params.cycle_ns = INT64_C(7500000000);
    join(s, "ab", hear_ping, 0, "a b");
    at(s, 7.95);
    forget(s);
    hear_ping(s, 0, "b a");
    expect_line(s, "  S2: a");
}

// The regular turn lasts 6 s, but a's beacon at 2 may have taken a gap longer to arrive than b's.
TEST(s2_latency_does_not_hide_a_missed_view, .loops = 2)
{
    script_config(s)->params.cycle_ns = INT64_C(7500000000);
    join(s, "ab", hear_ping, 0, "a b");
    at(s, _i == 0 ? 6.4 : 6.45);
    forget(s);
    hear_ping(s, 0, "b a");
    ck_assert_int_eq(has_line(transcript(s), "  S2: a"), _i == 1);
}

// a's turns are at 2, 18 and 34, b's are between them.
TEST(s2_it_is_said_once_until_a_view_has_come, .loops = 2)
{
    with_a_and_b();
    at(s, 10);
    expect_line(s, "  S2: a");
    for (int turn = 1; turn <= 3; turn++) {
        at(s, 2 + 8.0 * turn);
        hear_ping(s, 0, turn % 2 == 0 ? "a b" : "b a");
        forget(s);
        if (turn == 2 && _i == 1) {
            at(s, 21);
            hear_view_in_turn(s, 7, "a", "a", "a m b");
        }
    }
    at(s, 34);
    hear_ping(s, 0, "a b");
    at(s, 41);
    ck_assert_int_eq(strstr(transcript(s), "S2: a") != NULL, _i == 1);
}

// b's turns of 10 and 27 bring no view.
static const struct {
    void (*happens)(void); // at 36
    bool settles;
} divided[] = {{NULL, false}, {b_cannot_lead, true}};

TEST(s2_nobody_has_an_index_while_a_member_that_leads_is_not_heard_in_the_channel,
     .loops = sizeof divided / sizeof *divided)
{
    settled();
    enable(s, false);
    at(s, 27);
    hear_ping(s, 0, "b a");
    at(s, 36);
    hear_ping(s, 0, "a b");
    hear_view_in_turn(s, 7, "a", "a", "a m b");
    if (divided[_i].happens != NULL) {
        divided[_i].happens();
    }
    at(s, 45);
    hear_vers(s, "a", 6); // else what is heard next may have waited in the link
    at(s, 53);
    hear_view_in_turn(s, 7, "a", "a", "a m b");
    ck_assert_int_eq(has_line(transcript(s), "settled 2/3 7 by a: a m b"), divided[_i].settles);
}

TEST(s2_a_holder_waits_quietly_until_the_channel_is_whole)
{
    settled();
    at(s, 27);
    hear_ping(s, 0, "b a");
    at(s, 44);
    hear_ping(s, 0, "b a");
    at(s, 54);
    forget(s);
    at(s, 74);
    expect(s, "62.415 untag end\n"
              "66.550 > ping m b\n"
              "68.050 tag slot=8 until=76.465\n"
              "68.050 slot m: m b\n"
              "68.050 > view 7 by a: a m b\n");
}

CASE("F6: members");

// F6: h goes on alone twice, before anybody's time.
static void find_h_deaf(void)
{
    script_show_members(s);
    join(s, "", hear_ping, 0, "h m");
    hear_vers(s, "h", 5);
    at(s, 3);
    set_value(s, -1);
    set_value(s, 0);
    at(s, 10);
    hear_ping(s, 0, "h");
    at(s, 18);
    forget(s);
    hear_ping(s, 0, "h");
}

TEST(f6_a_deaf_node_is_no_member)
{
    find_h_deaf();
    const char *text = transcript(s);
    ck_assert_msg(has_line(text, "deaf h") && has_line(text, "leave h deaf"), "%s", text);
    hear_vers(s, "h", 5);
    at(s, 25);
    text = transcript(s);
    ck_assert_msg(has_line(text, "> view 1 by m: m"), "%s", text);
    ck_assert(strstr(text, "join h") == NULL);
}

TEST(f6_its_views_count_for_nothing)
{
    find_h_deaf();
    at(s, 40);
    forget(s);
    hear_view(s, 9, "h", true, "h");
    expect(s, "40.000   F6: h\n");
}

static void h_starts(void)
{
    hear_init(s, "h");
}

static void h_follows_m(void)
{
    hear_ping(s, 0, "h m");
}

static void h_says_vers_late(void)
{
    hear_vers(s, "h", 5);
}

static const struct {
    double at;
    void (*happens)(void);
    bool returns;
} ends_of_deafness[] = {{20, h_starts, true},
                        {20, h_follows_m, true},
                        {20, h_says_vers_late, false},
                        {32, h_says_vers_late, true}};

TEST(f6_it_is_a_member_again_when_it_hears,
     .loops = sizeof ends_of_deafness / sizeof *ends_of_deafness)
{
    find_h_deaf();
    at(s, ends_of_deafness[_i].at);
    forget(s);
    ends_of_deafness[_i].happens();
    ck_assert_int_eq(has_line(transcript(s), "join h returned"), ends_of_deafness[_i].returns);
}

CASE("S2: the index");

TEST(s2_nor_one_that_names_somebody_who_has_left)
{
    with_a_and_b_for_long();
    hear_left(s, "b", 5);
    hear_view(s, 7, "a", true, "a m b");
    expect(s, "18.000   S1: a\n");
}

TEST(s2_nor_one_that_leaves_out_somebody_who_was_heard_since)
{
    with_a_and_b_for_long();
    hear_view(s, 7, "a", false, "a m");
    hear_vers(s, "b", 5);
    forget(s);
    hear_view(s, 7, "a", true, "a m");
    expect(s, "");
}

TEST(s2_nor_one_without_me_who_then_say_that_i_am_there)
{
    with_a_and_b_for_long();
    at(s, 20);
    forget(s);
    hear_view(s, 7, "a", true, "a b");
    at(s, 21.6);
    expect(s, "20.000   S1: a\n"
              "20.000 > vers\n");
}

TEST(s2_a_newcomer_takes_the_views_word_for_those_whom_it_has_not_heard)
{
    with_a_and_b_for_long();
    hear_view(s, 7, "a", true, "z a m b");
    expect(s, "18.000   S1: a\n"
              "18.000 settled 3/4 7 by a: z a m b\n");
    hear_vers(s, "z", 5); // as was said
    ck_assert(strstr(transcript(s), "settling") == NULL);
}

TEST(s2_who_slept_takes_the_views_word_for_those_who_left)
{
    with_a_and_b_for_long();
    hear_view(s, 7, "a", true, "a m");
    expect(s, "18.000   S1: a\n"
              "18.000 settled 2/2 7 by a: a m\n");
}

TEST(s2_the_place_in_a_new_view_counts_when_nobody_has_one_in_the_old_one)
{
    settled();
    at(s, 19);
    hear_view(s, 8, "b", true, "b a m");
    expect_line(s, "settling");
    at(s, 27); // it holds
    hear_ping(s, 0, "a m b");
    at(s, 34.2);
    hear_view(s, 8, "b", true, "b a m");
    ck_assert(strstr(transcript(s), "settled 3/3") == NULL);
    at(s, 34.3);
    hear_view(s, 8, "b", true, "b a m");
    expect_line(s, "settled 3/3 8 by b: b a m");
}

TEST(s2_it_lapses_when_nobody_confirms_it)
{
    settled();
    enable(s, false);
    at(s, 33.2);
    ck_assert(strstr(transcript(s), "settling") == NULL);
    at(s, 33.3);
    expect_line(s, "settling");
}

TEST(s2_it_is_confirmed_without_a_word)
{
    settled();
    enable(s, false);
    at(s, 33);
    forget(s);
    hear_view(s, 7, "a", true, "a m b");
    at(s, 48.2);
    ck_assert(strstr(transcript(s), "settl") == NULL);
    at(s, 48.3);
    expect_line(s, "settling");
}

TEST(s2_what_is_said_without_settled_does_not_confirm_it)
{
    settled();
    enable(s, false);
    at(s, 25);
    hear_view(s, 7, "a", false, "a m b");
    at(s, 33.2);
    ck_assert(strstr(transcript(s), "settling") == NULL);
    at(s, 33.3);
    expect_line(s, "settling");
}

static void link_falls(void)
{
    link_down(s);
}

static void somebody_joins(void)
{
    hear_vers(s, "c", 5);
}

static void somebody_leaves(void)
{
    hear_left(s, "b", 5);
}

static void somebody_is_lost(void)
{
    gone(s, "b");
}

static void another_view(void)
{
    hear_view(s, 8, "b", true, "a m b");
}

static void a_lower_view(void)
{
    hear_view(s, 6, "b", true, "a m b");
}

static void it_stops(void)
{
    stop(s);
}

static void new_parameters(void)
{
    struct params params = params_default;
    params.version = 1;
    params.cycle_ns = 6 * NS_PER_S;
    hear_params(s, "a", &params);
}

static void (*const doubts[])(void) = {
    link_falls,   somebody_joins, somebody_leaves, somebody_is_lost,
    another_view, a_lower_view,   it_stops,        new_parameters,
};

TEST(s2_the_first_doubt_ends_it, .loops = sizeof doubts / sizeof *doubts)
{
    settled();
    at(s, 19);
    forget(s);
    doubts[_i]();
    expect_line(s, "settling");
    doubts[_i]();
    ck_assert(strstr(transcript(s), "settling") == NULL);
}

static void is_disabled(void)
{
    enable(s, false);
}

static void has_no_value(void)
{
    set_value(s, -1);
}

static void hears_of_itself(void)
{
    hear_view(s, 7, "a", true, "a m b");
}

static void hears_a_stranger(void)
{
    hear_init(s, "p"); // a Python node, for all that is known
}

static void (*const certainties[])(void) = {
    is_disabled,
    has_no_value,
    hears_of_itself,
    hears_a_stranger,
};

TEST(s2_but_not_this, .loops = sizeof certainties / sizeof *certainties)
{
    settled();
    at(s, 19);
    forget(s);
    certainties[_i]();
    at(s, 25);
    ck_assert(strstr(transcript(s), "settl") == NULL);
}

TEST(s2_who_wakes_after_its_end_gives_it_up_before_anything_else)
{
    settled();
    sleep_until(s, 45);
    hear_view(s, 7, "a", true, "a m b");
    at(s, 46);
    expect(s, "45.000   J4\n"
              "45.000 settling\n");
}

TEST(s2_what_waited_while_it_slept_confirms_nothing)
{
    settled();
    sleep_until(s, 31);
    hear_view(s, 7, "a", true, "a m b");
    at(s, 33.2);
    ck_assert(strstr(transcript(s), "settling") == NULL);
    at(s, 33.3);
    expect_line(s, "settling");
}

// The view comes a gap after its beacon, and so does a timer. This one is 0.2 s late.
TEST(s2_a_view_after_a_late_timer_counts_from_its_beacon)
{
    settled();
    enable(s, false);
    at(s, 25.5);
    hear_ping(s, 0, "b a");
    sleep_until(s, 27.2);
    hear_view_in_turn(s, 7, "a", "b", "a m b");
    at(s, 40.7);
    ck_assert(strstr(transcript(s), "settling") == NULL);
    at(s, 40.8);
    expect_line(s, "settling");
}

TEST(s2_a_beacon_that_has_waited_too_renews_nothing)
{
    settled();
    sleep_until(s, 31);
    hear_ping(s, 0, "b a");
    hear_view_in_turn(s, 7, "a", "b", "a m b");
    at(s, 33.2);
    ck_assert(strstr(transcript(s), "settling") == NULL);
    at(s, 33.3);
    expect_line(s, "settling");
}

// With a lease, and without.
TEST(s2_what_comes_after_a_long_silence_may_have_waited, .loops = 2)
{
    script_config(s)->lease_ns = _i * NS_PER_S;
    settled();
    enable(s, false);
    at(s, 33.3);
    expect_line(s, "settling");
    forget(s);
    hear_view(s, 7, "a", true, "a m b");
    proof(s, 33.3);
    at(s, 34.7);
    hear_view(s, 7, "a", true, "a m b");
    expect(s, _i == 0 ? "" : "33.300 prove\n");
    at(s, 34.9);
    hear_view(s, 7, "a", true, "a m b");
    expect(s, "34.900 settled 2/3 7 by a: a m b\n");
}

TEST(s2_slow_backlog_gives_no_index_until_acknowledged)
{
    script_config(s)->lease_ns = 5 * NS_PER_S;
    settled();
    enable(s, false);
    at(s, 33.3);
    forget(s);
    hear_view(s, 7, "a", true, "a m b");
    at(s, 36);
    hear_view(s, 7, "a", true, "a m b");
    expect(s, "33.300 prove\n36.000 prove\n");
    proof(s, 36);
    hear_view(s, 7, "a", true, "a m b");
    expect(s, "36.000 settled 2/3 7 by a: a m b\n");
}

TEST(s2_nothing_has_waited_in_a_link_that_was_proven_meanwhile)
{
    script_config(s)->lease_ns = 5 * NS_PER_S;
    settled();
    enable(s, false);
    at(s, 25);
    proof(s, 24.9);
    at(s, 33.3);
    forget(s);
    hear_view(s, 7, "a", true, "a m b");
    expect(s, "33.300 settled 2/3 7 by a: a m b\n");
}

// m introduces itself by the 26th turn: by then it has said nothing for (3 members + 2) * 5 turns,
// of ten seconds here.
TEST(h4_a_member_without_turns_says_now_and_then_that_it_is_there)
{
    settled();
    set_value(s, -1);
    at(s, 19);
    forget(s);
    for (int turn = 1; turn <= 25; turn++) {
        at(s, 18 + 10 * turn);
        hear_ping(s, 0, turn % 2 == 0 ? "a b" : "b a");
        hear_view(s, 7, "a", true, "a m b");
    }
    ck_assert_ptr_null(strstr(transcript(s), "> vers"));
    at(s, 279);
    hear_view(s, 7, "a", true, "a m b");
    at(s, 281);
    expect_line(s, "> vers");
}
