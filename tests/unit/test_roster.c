// SPDX-License-Identifier: MIT
// Tests member lists (S1) and the index (S2); the rules are in doc/protocol/beacons.md. The turn
// holder publishes a numbered list of the members, in a `view` message. When nothing has changed
// for the settle time, it marks the list as settled. Each member then takes its position in the
// list as its index (the event `settled`), until a change or a timeout ends that index
// (`settling`).
//
// Each test drives one engine, the node m, through script.h, which also explains the transcripts.
// "> view 8 by m: m a" means that m sends list 8, first published by m, with the members m and a.
// "settled 2/3" means index 2 of 3. Times are in seconds. With the default cycle and gap, the
// settle time is 16.92 s, and an index expires 15.25 s after the last settled list.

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

// --- Starting states ---------------------------------------------------------------------------

// a and b run actord. m connected at 1 s, and a sent the beacon "a b" at 2 s. The time is 3 s.
static void given_a_and_b(void)
{
    join(s, "ab", hear_ping, 0, "a b");
    at(s, 3);
    forget(s);
}

// As above, after further beacons from b at 10 s and a at 17 s. The time is 18 s, so m's wait for
// an index after connecting, which lasts until 16.25 s, is over (S2).
static void given_a_and_b_at_18(void)
{
    given_a_and_b();
    at(s, 10);
    hear_ping(s, 0, "b a");
    at(s, 17);
    hear_ping(s, 0, "a b");
    at(s, 18);
    forget(s);
}

// As above, and m has just taken index 2 from a's settled list 7, "a m b".
static void given_index_2_of_3(void)
{
    given_a_and_b_at_18();
    hear_view(s, 7, "a", true, "a m b");
    expect(s, "18.000   S1: a\n"
              "18.000 settled 2/3 7 by a: a m b\n");
}

// m is alone, and has held the turn since 6.25 s. The time is 7 s.
static void given_alone_and_holding(void)
{
    at(s, 1);
    link_up(s);
    at(s, 7);
    forget(s);
}

// --- M5: nodes that a list of a large group omits ------------------------------------------------

FIXTURE(.set_up = set_up, .tear_down = tear_down);
CASE("M5: in a crowd");

// 60 further nodes are present, and a list names `named` of them, but not m. m introduces itself
// after a random delay, whose range grows by a gap for each 32 other omitted nodes. The random
// numbers are fixed at 0.5.
static const struct {
    int named;
    const char *introduction;
} large_groups[] = {{60, "5.750 > vers"}, {29, "5.750 > vers"}, {28, "6.500 > vers"}};

TEST(m5_delay_of_an_omitted_node_grows_with_the_number_of_omitted_nodes,
     .loops = sizeof large_groups / sizeof *large_groups)
{
    static const double halves[] = {0.5, 0.5};
    char name[16], members[512] = "a b";
    given_a_and_b();
    for (int i = 0; i < 60; i++) {
        snprintf(name, sizeof name, "x%02d", i);
        here(s, name, 5);
        if (i < large_groups[_i].named) {
            size_t len = strlen(members);
            snprintf(members + len, sizeof members - len, " %s", name);
        }
    }
    at(s, 5);
    script_draws(s, halves, 2);
    hear_view(s, 7, "a", false, members);
    at(s, 7);
    ck_assert_ptr_nonnull(strstr(transcript(s), large_groups[_i].introduction));
}

// --- S1: member lists ----------------------------------------------------------------------------

CASE("S1: views");

// After a's list 7, "a m b", the list "m b a" arrives with the row's number and publisher. Then b
// leaves. The order of the members in m's next list shows which of the two lists m took as current.
static const struct {
    int64_t view;
    const char *publisher;
    const char *next;
} competing_lists[] = {
    {8, "a", "> view 9 by m: m a"}, {8, "Z", "> view 9 by m: m a"}, {7, "b", "> view 8 by m: m a"},
    {6, "z", "> view 8 by m: a m"}, {7, "Z", "> view 8 by m: a m"}, {1, "a", "> view 8 by m: a m"},
};

// The newcomer m holds the turn before it may take an index (S2). The others must keep their
// indexes, so m repeats the list as settled if it received it as settled (run 2). It does not if
// the list was unsettled (run 0), or if the membership has changed since (run 1).
TEST(s1_newcomer_repeats_a_list_as_settled_only_if_nothing_has_changed, .loops = 3)
{
    at(s, 1);
    link_up(s);
    hear_vers(s, "a", 5);
    at(s, 5);
    hear_view(s, 5, "a", _i > 0, "a m");
    at(s, 5.5);
    if (_i == 1) { // the membership changes
        hear_vers(s, "b", 5);
        gone(s, "b");
    }
    at(s, 6.3);
    expect_line(s, _i < 2 ? "> view 5 by a: a m" : "> view 5 by a settled: a m");
}

TEST(s1_lists_rank_by_number_and_then_by_publisher,
     .loops = sizeof competing_lists / sizeof *competing_lists)
{
    given_index_2_of_3();
    hear_view(s, competing_lists[_i].view, competing_lists[_i].publisher, false, "m b a");
    hear_left(s, "b", 5);
    at(s, 27);
    expect_line(s, competing_lists[_i].next);
}

TEST(s1_first_list_has_the_number_1)
{
    at(s, 1);
    link_up(s);
    at(s, 7);
    expect_line(s, "> view 1 by m: m");
}

CASE("O1: protocol versions");

// Beside a lower version, a leader of release 0.14.0 ends its role at each disconnection.
TEST(o1_vers_and_list_of_the_turn_holder_have_at_least_version_5)
{
    at(s, 1);
    link_up(s);
    at(s, 7);
    ck_assert_uint_ge(sent_rules(s, MESSAGE_VERS), 5);
    ck_assert_uint_ge(sent_rules(s, MESSAGE_VIEW), 5);
}

CASE("S1: views");

TEST(s1_next_list_number_is_one_above_the_highest_received)
{
    given_alone_and_holding();
    hear_view(s, 41, "q", false, "q");
    at(s, 9);
    expect_line(s, "> view 42 by m: q m");
}

TEST(s1_a_member_keeps_its_place_and_new_ones_are_appended_by_name)
{
    given_alone_and_holding();
    hear_view(s, 4, "z", false, "z m y");
    hear_vers(s, "x", 5);
    hear_vers(s, "b", 5);
    hear_left(s, "z", 5);
    at(s, 9);
    expect_line(s, "> view 5 by m: m y b x");
}

// A publisher that has restarted numbers its lists from 1 again, and so may use a number twice.
TEST(s1_list_with_the_same_number_in_another_order_ends_the_index)
{
    given_index_2_of_3();
    hear_view(s, 7, "a", true, "m a b");
    expect(s, "18.000   S1: a\n"
              "18.000 settling\n");
}

TEST(s1_lower_list_gets_the_current_one_in_response_once_in_two_gaps)
{
    given_a_and_b();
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

// Hundreds of nodes may be outside the ring, and they must not all respond at once.
TEST(s1_outsider_responds_after_a_gap_and_a_random_delay)
{
    given_a_and_b();
    hear_view(s, 7, "a", false, "a m b");
    forget(s);
    script_draws(s, (double[]){0.5}, 1);
    hear_view(s, 6, "b", false, "b");
    at(s, 5.2);
    ck_assert(strstr(transcript(s), "> view") == NULL);
    at(s, 5.3);
    expect_line(s, "> view 7 by a: a m b");
}

TEST(s1_response_of_another_node_cancels_the_own_response)
{
    given_a_and_b();
    hear_view(s, 7, "a", false, "a m b");
    hear_view(s, 6, "b", false, "b");
    at(s, 3.2);
    hear_view(s, 7, "a", false, "a m b");
    forget(s);
    at(s, 8);
    ck_assert(strstr(transcript(s), "> view") == NULL);
}

CASE("S1: the holder publishes");

// The sender of the list may have missed b's `left`.
TEST(s1_list_with_a_departed_member_gets_the_next_list_in_response)
{
    given_a_and_b();
    hear_view(s, 7, "a", false, "a m b");
    hear_left(s, "b", 5);
    forget(s);
    hear_view(s, 7, "a", false, "a m b");
    at(s, 4.5);
    expect_line(s, "> view 8 by m: a m");
    hear_view(s, 7, "a", false, "a m b"); // by now, this is a lower list
    at(s, 5.9);
    ck_assert(strstr(transcript(s), "> view") == NULL);
    at(s, 7.5);
    expect_line(s, "> view 8 by m: a m");
}

static void a_sends_the_next_list(void)
{
    hear_view(s, 8, "a", false, "a m");
}

static void b_returns(void)
{
    hear_vers(s, "b", 6);
}

static void m_is_disabled(void)
{
    enable(s, false);
}

static void (*const reasons_to_cancel[])(void) = {
    a_sends_the_next_list,
    b_returns,
    m_is_disabled,
};

TEST(s1_response_with_the_next_list_is_cancelled_when_obsolete,
     .loops = sizeof reasons_to_cancel / sizeof *reasons_to_cancel)
{
    given_a_and_b();
    hear_view(s, 7, "a", false, "a m b");
    hear_left(s, "b", 5);
    hear_view(s, 7, "a", false, "a m b");
    forget(s);
    reasons_to_cancel[_i]();
    at(s, 8);
    ck_assert(strstr(transcript(s), "> view 8 by m") == NULL);
}

CASE("S1: views");

// A list with the highest possible number must be replaceable. Otherwise one message could leave a
// group without indexes forever. The new list keeps the old publisher's name if that sorts after m.
static const struct {
    const char *publisher, *next;
} highest[] = {
    {"b", "> view 9007199254740992 by m: b m"},
    {"q", "> view 9007199254740992 by q: q m"},
};

TEST(s1_list_with_the_maximum_number_is_replaced_under_the_same_number,
     .loops = sizeof highest / sizeof *highest)
{
    given_alone_and_holding();
    hear_view(s, VIEW_MAX, highest[_i].publisher, false, highest[_i].publisher);
    at(s, 9);
    expect_line(s, highest[_i].next);
}

// --- S1: the turn holder publishes the list ------------------------------------------------------

CASE("S1: the holder publishes");

TEST(s1_holder_publishes_at_each_renewal_and_when_the_list_settles)
{
    given_alone_and_holding();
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

TEST(s1_holder_publishes_a_new_list_at_once_after_a_join_or_leave)
{
    given_alone_and_holding();
    at(s, 9);
    hear_vers(s, "a", 5);
    expect_line(s, "> view 2 by m: m a");
    at(s, 11);
    gone(s, "a");
    expect_line(s, "> view 3 by m: m");
}

TEST(s1_holder_publishes_at_most_one_list_in_a_gap)
{
    given_alone_and_holding(); // m published a list at 6.25 s
    hear_vers(s, "a", 5);
    hear_vers(s, "b", 5);
    at(s, 7.7);
    expect(s, "");
    at(s, 7.8);
    expect(s, "7.750 > view 2 by m: m a b\n"
              "7.750 roster 2 by m: m a b\n");
}

TEST(s1_holder_repeats_an_accurate_list_under_its_original_publisher)
{
    given_a_and_b();
    hear_view(s, 7, "a", false, "a m b");
    at(s, 12);
    expect_line(s, "> view 7 by a: a m b");
}

TEST(s1_holder_with_an_index_publishes_the_list_as_settled)
{
    given_index_2_of_3(); // the index comes from a's list, not from m's own settle time
    at(s, 27);
    expect_line(s, "> view 7 by a settled: a m b");
}

// m connected at 1 s, so it holds the turn before it may take an index at 16.25 s (S2). It receives
// the list twice, and only the first copy (run 0) or only the second (run 1) is settled.
TEST(s1_newcomer_publishes_a_list_as_settled_if_it_last_received_it_so, .loops = 2)
{
    given_a_and_b();
    hear_view(s, 7, "a", _i != 1, "a m b");
    at(s, 5);
    hear_view(s, 7, "a", _i != 0, "a m b");
    at(s, 14);
    ck_assert(is_tagged(s));
    expect_line(s, _i == 0 ? "> view 7 by a: a m b" : "> view 7 by a settled: a m b");
}

TEST(s1_node_without_the_turn_publishes_no_list_after_a_change)
{
    given_a_and_b();
    hear_vers(s, "c", 5);
    hear_left(s, "b", 5);
    at(s, 9);
    ck_assert(strstr(transcript(s), "> view") == NULL);
}

TEST(s1_longer_settle_time_delays_the_index)
{
    script_config(s)->settle_ns = 30 * NS_PER_S;
    given_alone_and_holding();
    at(s, 36.2);
    ck_assert(strstr(transcript(s), "settled") == NULL);
    at(s, 36.3);
    expect_line(s, "settled 1/1 1 by m: m");
}

TEST(s1_settle_time_below_the_minimum_does_not_settle_a_list_sooner)
{
    script_config(s)->settle_ns = NS_PER_S;
    given_alone_and_holding();
    at(s, 23.1);
    ck_assert(strstr(transcript(s), "settled") == NULL);
}

TEST(s1_oversized_list_is_not_published_and_is_logged_once)
{
    script_config(s)->packet_max = 101;
    given_alone_and_holding();
    at(s, 9);
    hear_vers(s, "a", 5);
    expect(s, "9.000   S1\n");
    at(s, 22.95);
    const char *text = transcript(s);
    ck_assert(strstr(text, "S1") == NULL && strstr(text, "> view") == NULL);
}

// List 7 exceeds m's size limit only because of its publisher's long name.
TEST(s1_list_that_is_too_large_to_repeat_is_replaced_by_the_next)
{
    script_config(s)->view_max = 118;
    join(s, "ab", hear_ping, 0, "a b");
    hear_view(s, 7, "0123456789abcdef0123456789abcdef", false, "a m b");
    at(s, 14);
    expect_line(s, "> view 8 by m: a m b");
}

TEST(s1_python_node_causes_no_new_list)
{
    given_alone_and_holding();
    hear_init(s, "p");
    at(s, 9);
    ck_assert(strstr(transcript(s), "> view") == NULL);
}

TEST(node_without_a_roster_sends_no_list_and_takes_no_index)
{
    script_config(s)->has_roster = false;
    given_alone_and_holding();
    hear_view(s, 7, "a", true, "m");
    at(s, 40);
    const char *text = transcript(s);
    ck_assert(strstr(text, "view") == NULL && strstr(text, "settl") == NULL);
}

// --- S2: the index -------------------------------------------------------------------------------

CASE("S2: the index");

TEST(s2_settling_is_emitted_at_the_first_connection_only)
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

TEST(s2_only_a_settled_list_gives_an_index)
{
    given_a_and_b_at_18();
    hear_view(s, 7, "a", false, "a m b");
    expect(s, "18.000   S1: a\n");
    hear_view(s, 7, "a", true, "a m b");
    expect(s, "18.000 settled 2/3 7 by a: a m b\n");
}

// Other nodes may have taken indexes while m was disconnected, so m waits 15.25 s from its
// reconnection at 20 s. In run 1, a new list at 20.1 s restarts that wait.
TEST(s2_node_waits_after_a_reconnection_before_it_takes_an_index, .loops = 2)
{
    given_index_2_of_3();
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

TEST(s2_node_waits_after_its_first_connection_before_it_takes_an_index)
{
    given_a_and_b();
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

// b's turn begins at 25.5 s, and must bring a list from b by 32.42 s. The index from 18 s lasts
// until 33.25 s, so `settling` before then shows that m has missed the list.
static const struct {
    double at;          // when the list arrives; 0: never
    const char *holder; // the turn holder according to the list; "": none
    bool is_missed;
} lists_in_turn_of_b[] = {{0, "", true},      {32.4, "b", false}, {25.6, "a", true},
                          {32.43, "b", true}, {28, "b", false},   {32.4, "", true}};

TEST(s2_turn_of_an_actord_node_without_a_list_ends_the_index,
     .loops = sizeof lists_in_turn_of_b / sizeof *lists_in_turn_of_b)
{
    given_index_2_of_3();
    enable(s, false); // otherwise m would take the next turn
    at(s, 25.5);
    hear_ping(s, 0, "b a");
    forget(s);
    if (lists_in_turn_of_b[_i].at > 0) {
        at(s, lists_in_turn_of_b[_i].at);
        if (lists_in_turn_of_b[_i].holder[0] == '\0') {
            hear_answered_view(s, 7, "a", "a m b");
        } else {
            hear_view_in_turn(s, 7, "a", lists_in_turn_of_b[_i].holder, "a m b");
        }
    }
    at(s, 33);
    ck_assert_int_eq(has_line(transcript(s), "settling"), lists_in_turn_of_b[_i].is_missed);
}

static void b_is_gone(void)
{
    gone(s, "b");
}

static void b_gives_its_turn_to_a(void)
{
    hear_heir(s, "b", "a");
}

static void b_is_not_ready(void)
{
    hear_unready(s, "b");
}

static void the_link_is_down(void)
{
    link_down(s);
}

static void (*const ends_of_turn[])(void) = {b_is_gone, b_gives_its_turn_to_a, b_is_not_ready,
                                             the_link_is_down};

// The transcript line "S2: b" would mean that m has missed a list in b's turn.
TEST(s2_no_list_is_expected_from_a_turn_that_ended_early,
     .loops = sizeof ends_of_turn / sizeof *ends_of_turn)
{
    given_a_and_b();
    enable(s, false); // otherwise m would take the next turn
    at(s, 10);
    hear_ping(s, 0, "b a");
    ends_of_turn[_i]();
    forget(s);
    at(s, 17);
    ck_assert(strstr(transcript(s), "S2: b") == NULL);
}

TEST(s2_no_list_is_expected_from_a_python_node)
{
    given_index_2_of_3();
    enable(s, false); // otherwise m would take the next turn
    at(s, 27);
    hear_ping(s, 0, "p a");
    forget(s);
    at(s, 33.95);
    ck_assert(strstr(transcript(s), "S2: p") == NULL);
}

TEST(s2_list_is_expected_even_if_a_hist_overtook_the_beacon)
{
    given_a_and_b();
    enable(s, false);
    at(s, 16);
    hear_hist(s, 0, "b a");
    at(s, 16.5);
    forget(s);
    hear_ping(s, 0, "b a");
    at(s, 23.5);
    expect_line(s, "  S2: b");
}

// With a cycle of 5 gaps, the next turn begins before the deadline for the previous turn's list.
TEST(s2_next_beacon_reveals_a_missing_list_when_the_cycle_is_short)
{
    script_config(s)->params.cycle_ns = INT64_C(7500000000);
    join(s, "ab", hear_ping, 0, "a b");
    at(s, 7.95);
    forget(s);
    hear_ping(s, 0, "b a");
    expect_line(s, "  S2: a");
}

// A regular slot lasts 6 s here, but a's beacon at 2 s may have taken a gap longer to arrive than
// b's. b's beacon therefore counts as regular at 6.45 s, though not yet at 6.4 s.
TEST(s2_latency_does_not_hide_a_missing_list, .loops = 2)
{
    script_config(s)->params.cycle_ns = INT64_C(7500000000);
    join(s, "ab", hear_ping, 0, "a b");
    at(s, _i == 0 ? 6.4 : 6.45);
    forget(s);
    hear_ping(s, 0, "b a");
    ck_assert_int_eq(has_line(transcript(s), "  S2: a"), _i == 1);
}

// a's turns begin at 2, 18 and 34 s, and b's lie between them. In run 1, a's second turn brings a
// list.
TEST(s2_missing_list_is_logged_again_only_after_a_list_has_arrived, .loops = 2)
{
    given_a_and_b();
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

// b's turns at 10 s and 27 s bring no list, so the channel of the lists may be partitioned. That no
// longer matters once b is not ready to take turns.
static const struct {
    void (*happens)(void); // at 36 s
    bool settles;
} list_partitions[] = {{NULL, false}, {b_is_not_ready, true}};

TEST(s2_no_index_is_taken_while_the_lists_of_a_ready_member_are_missing,
     .loops = sizeof list_partitions / sizeof *list_partitions)
{
    given_index_2_of_3();
    enable(s, false);
    at(s, 27);
    hear_ping(s, 0, "b a");
    at(s, 36);
    hear_ping(s, 0, "a b");
    hear_view_in_turn(s, 7, "a", "a", "a m b");
    if (list_partitions[_i].happens != NULL) {
        list_partitions[_i].happens();
    }
    at(s, 45);
    hear_vers(s, "a", 6); // after a long silence, the next list would count as queued
    at(s, 53);
    hear_view_in_turn(s, 7, "a", "a", "a m b");
    ck_assert_int_eq(has_line(transcript(s), "settled 2/3 7 by a: a m b"),
                     list_partitions[_i].settles);
}

TEST(s2_holder_settles_no_list_while_the_lists_of_a_member_are_missing)
{
    given_index_2_of_3();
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

// h sends but does not receive. It ignores m's `vers` at 3 s, and twice renews its turn early, as
// if it were alone. m therefore concludes at 18 s that h is one-way (F6).
static void given_h_is_one_way(void)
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

TEST(f6_one_way_node_leaves_and_is_not_listed)
{
    given_h_is_one_way();
    const char *text = transcript(s);
    ck_assert_msg(has_line(text, "deaf h") && has_line(text, "leave h deaf"), "%s", text);
    hear_vers(s, "h", 5);
    at(s, 25);
    text = transcript(s);
    ck_assert_msg(has_line(text, "> view 1 by m: m"), "%s", text);
    ck_assert(strstr(text, "join h") == NULL);
}

TEST(f6_lists_from_a_one_way_node_are_ignored)
{
    given_h_is_one_way();
    at(s, 40);
    forget(s);
    hear_view(s, 9, "h", true, "h");
    expect(s, "40.000   F6: h\n");
}

static void h_sends_init(void)
{
    hear_init(s, "h");
}

static void h_sends_beacon_that_names_m(void)
{
    hear_ping(s, 0, "h m");
}

static void h_sends_vers(void)
{
    hear_vers(s, "h", 5);
}

static const struct {
    double at;
    void (*happens)(void);
    bool returns;
} recoveries[] = {{20, h_sends_init, true},
                  {20, h_sends_beacon_that_names_m, true},
                  {20, h_sends_vers, false},
                  {32, h_sends_vers, true}};

// A `vers` counts only after a period (13.75 s) without a beacon from h.
TEST(f6_one_way_node_rejoins_when_it_appears_to_receive_again,
     .loops = sizeof recoveries / sizeof *recoveries)
{
    given_h_is_one_way();
    at(s, recoveries[_i].at);
    forget(s);
    recoveries[_i].happens();
    ck_assert_int_eq(has_line(transcript(s), "join h returned"), recoveries[_i].returns);
}

CASE("S2: the index");

TEST(s2_list_with_a_departed_member_gives_no_index)
{
    given_a_and_b_at_18();
    hear_left(s, "b", 5);
    hear_view(s, 7, "a", true, "a m b");
    expect(s, "18.000   S1: a\n");
}

TEST(s2_list_that_omits_a_node_that_has_sent_since_gives_no_index)
{
    given_a_and_b_at_18();
    hear_view(s, 7, "a", false, "a m");
    hear_vers(s, "b", 5);
    forget(s);
    hear_view(s, 7, "a", true, "a m");
    expect(s, "");
}

TEST(s2_omitted_node_takes_no_index_and_introduces_itself)
{
    given_a_and_b_at_18();
    at(s, 20);
    forget(s);
    hear_view(s, 7, "a", true, "a b");
    at(s, 21.6);
    expect(s, "20.000   S1: a\n"
              "20.000 > vers\n");
}

TEST(s2_listed_node_counts_as_a_member_before_its_first_message, .loops = 2)
{
    given_a_and_b_at_18();
    hear_view(s, 7, "a", true, "z a m b");
    expect(s, "18.000   S1: a\n"
              "18.000 settled 3/4 7 by a: z a m b\n");
    // Neither message is a change, because the list has named z.
    if (_i == 0) {
        hear_vers(s, "z", 5);
    } else {
        hear_ping(s, 0, "z a b");
    }
    ck_assert(strstr(transcript(s), "settling") == NULL);
}

TEST(s2_unlisted_node_does_not_count_until_it_sends_again)
{
    given_a_and_b_at_18();
    hear_view(s, 7, "a", true, "a m");
    expect(s, "18.000   S1: a\n"
              "18.000 settled 2/2 7 by a: a m\n");
}

TEST(s2_new_list_gives_an_index_only_after_the_old_indexes_have_expired)
{
    given_index_2_of_3();
    at(s, 19);
    hear_view(s, 8, "b", true, "b a m");
    expect_line(s, "settling");
    at(s, 27); // m holds the turn
    hear_ping(s, 0, "a m b");
    at(s, 34.2);
    hear_view(s, 8, "b", true, "b a m");
    ck_assert(strstr(transcript(s), "settled 3/3") == NULL);
    at(s, 34.3);
    hear_view(s, 8, "b", true, "b a m");
    expect_line(s, "settled 3/3 8 by b: b a m");
}

TEST(s2_index_expires_without_another_settled_list)
{
    given_index_2_of_3();
    enable(s, false);
    at(s, 33.2);
    ck_assert(strstr(transcript(s), "settling") == NULL);
    at(s, 33.3);
    expect_line(s, "settling");
}

TEST(s2_settled_list_renews_the_index_without_an_event)
{
    given_index_2_of_3();
    enable(s, false);
    at(s, 33);
    forget(s);
    hear_view(s, 7, "a", true, "a m b");
    at(s, 48.2);
    ck_assert(strstr(transcript(s), "settl") == NULL);
    at(s, 48.3);
    expect_line(s, "settling");
}

TEST(s2_unsettled_list_does_not_renew_the_index)
{
    given_index_2_of_3();
    enable(s, false);
    at(s, 25);
    hear_view(s, 7, "a", false, "a m b");
    at(s, 33.2);
    ck_assert(strstr(transcript(s), "settling") == NULL);
    at(s, 33.3);
    expect_line(s, "settling");
}

static void link_goes_down(void)
{
    link_down(s);
}

static void c_joins(void)
{
    hear_vers(s, "c", 5);
}

static void b_leaves(void)
{
    hear_left(s, "b", 5);
}

static void b_is_lost(void)
{
    gone(s, "b");
}

static void higher_list_arrives(void)
{
    hear_view(s, 8, "b", true, "a m b");
}

static void lower_list_arrives(void)
{
    hear_view(s, 6, "b", true, "a m b");
}

static void m_stops(void)
{
    stop(s);
}

static void parameters_change(void)
{
    struct params params = params_default;
    params.version = 1;
    params.cycle_ns = 6 * NS_PER_S;
    hear_params(s, "a", &params);
}

static void (*const changes[])(void) = {
    link_goes_down,     c_joins, b_leaves,          b_is_lost, higher_list_arrives,
    lower_list_arrives, m_stops, parameters_change,
};

TEST(s2_any_change_ends_the_index_with_one_event, .loops = sizeof changes / sizeof *changes)
{
    given_index_2_of_3();
    at(s, 19);
    forget(s);
    changes[_i]();
    expect_line(s, "settling");
    changes[_i]();
    ck_assert(strstr(transcript(s), "settling") == NULL);
}

static void disable_m(void)
{
    enable(s, false);
}

static void remove_value_of_m(void)
{
    set_value(s, -1);
}

static void current_list_arrives_again(void)
{
    hear_view(s, 7, "a", true, "a m b");
}

static void python_node_starts(void)
{
    hear_init(s, "p"); // without a `vers`, p counts as a Python node
}

static void (*const harmless_inputs[])(void) = {
    disable_m,
    remove_value_of_m,
    current_list_arrives_again,
    python_node_starts,
};

TEST(s2_index_survives_inputs_that_do_not_change_the_list,
     .loops = sizeof harmless_inputs / sizeof *harmless_inputs)
{
    given_index_2_of_3();
    at(s, 19);
    forget(s);
    harmless_inputs[_i]();
    at(s, 25);
    ck_assert(strstr(transcript(s), "settl") == NULL);
}

TEST(s2_node_that_slept_past_the_expiry_gives_up_its_index_first)
{
    given_index_2_of_3();
    sleep_until(s, 45);
    hear_view(s, 7, "a", true, "a m b");
    at(s, 46);
    expect(s, "45.000   J4\n"
              "45.000 settling\n");
}

TEST(s2_list_that_is_read_late_does_not_renew_the_index)
{
    given_index_2_of_3();
    sleep_until(s, 31);
    hear_view(s, 7, "a", true, "a m b");
    at(s, 33.2);
    ck_assert(strstr(transcript(s), "settling") == NULL);
    at(s, 33.3);
    expect_line(s, "settling");
}

// A list arrives one gap after its beacon, just when one of m's timers is due. Here that timer is
// 0.2 s late, so the list is read late (J4), and renews the index only as of the beacon.
TEST(s2_list_after_a_late_timer_renews_the_index_as_of_its_beacon)
{
    given_index_2_of_3();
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

TEST(s2_late_list_renews_nothing_if_its_beacon_was_read_late_too)
{
    given_index_2_of_3();
    sleep_until(s, 31);
    hear_ping(s, 0, "b a");
    hear_view_in_turn(s, 7, "a", "b", "a m b");
    at(s, 33.2);
    ck_assert(strstr(transcript(s), "settling") == NULL);
    at(s, 33.3);
    expect_line(s, "settling");
}

// After a long silence, a list may have waited in a queue. In run 1 the transport acknowledges
// packets, so m also requests an acknowledgement ("prove" in the transcript).
TEST(s2_list_gives_no_index_in_the_first_gap_after_a_long_silence, .loops = 2)
{
    script_config(s)->keepalive_ns = _i * NS_PER_S;
    given_index_2_of_3();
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
    script_config(s)->keepalive_ns = 5 * NS_PER_S;
    given_index_2_of_3();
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

TEST(s2_list_gives_an_index_at_once_if_an_acknowledgement_broke_the_silence)
{
    script_config(s)->keepalive_ns = 5 * NS_PER_S;
    given_index_2_of_3();
    enable(s, false);
    at(s, 25);
    proof(s, 24.9);
    at(s, 33.3);
    forget(s);
    hear_view(s, 7, "a", true, "a m b");
    expect(s, "33.300 settled 2/3 7 by a: a m b\n");
}

// m has no value, and so sends no beacons. To stay known, it sends a `vers` once it has been silent
// for (3 members + 2) * 5 cycles of 10 s, which is in the 26th turn here.
TEST(h4_member_without_turns_introduces_itself_after_a_long_silence)
{
    given_index_2_of_3();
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
