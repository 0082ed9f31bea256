// SPDX-License-Identifier: MIT
// Tests how a node joins a group and how the members respond (J1), when a node introduces itself
// with `vers` (M1), how that changes in a large group (M5), and what happens when two processes
// have the same name (J5). The labels are rules of doc/protocol/beacons.md.
//
// A newcomer sends `init` and `vers`, and then listens for a beacon or a `hist`, from which it
// learns the ring, its own copy of the history. Python nodes ignore `init`, so the newcomer also
// sends them a query, which the transcripts show as "> vers asks" (X1). A `vers` has a nonce, which
// identifies the process and shows that it runs actord.
//
// Each test runs one node, m, with the nonce 1000, and plays all other nodes. script.h explains the
// transcripts. The cycle is 10 s and the gap 1.5 s. Random delays are 0 unless a test sets them.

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

// --- Starting situations ------------------------------------------------------------------------

// m connects at 1 s, and listens until 4.75 s.
static void given_listening(void)
{
    at(s, 1);
    link_up(s);
    forget(s);
}

// m finds no other node, sends its beacon at 4.75 s, and holds the turn from 6.25 s. Runs until 7
// s.
static void given_alone_and_holding(void)
{
    given_listening();
    at(s, 7);
    forget(s);
}

// m receives a's beacon with this history at 2 s. Runs until 4 s.
static void given_ring(const char *ring)
{
    given_listening();
    at(s, 2);
    hear_ping(s, 0, ring);
    at(s, 4);
    forget(s);
}

// --- J1: the newcomer --------------------------------------------------------------------------

FIXTURE(.set_up = set_up, .tear_down = tear_down);
CASE("J1: the newcomer");

TEST(j1_newcomer_sends_init_and_vers_and_then_listens)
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

TEST(j1_query_of_another_node_cancels_own_query)
{
    given_listening();
    at(s, 2);
    hear_question(s, "a");
    at(s, 4.7);
    expect(s, "");
}

CASE("X1: the repeated query");

// m connects to a broker at 1 s, which acknowledges the query of 2.5 s at once.
static void given_query_on_a_broker(void)
{
    at(s, 1);
    link_up_with_keepalive(s, 5);
    at(s, 2.5);
    expect_line(s, "> vers asks");
    proof(s, 2.5);
}

TEST(x1_query_is_repeated_once_on_a_broker)
{
    const double most = 0.9;
    at(s, 1);
    script_draws(s, &most, 1); // m listens until 6.1 s
    link_up_with_keepalive(s, 5);
    forget(s);
    at(s, 3.2);
    proof(s, 3.175);
    at(s, 4.7);
    proof(s, 4.675);
    at(s, 6.09);
    expect(s, "3.175 > vers asks\n"
              "4.675 > vers asks\n");
}

TEST(x1_response_or_another_query_cancels_the_repetition, .loops = 2)
{
    given_query_on_a_broker();
    if (_i == 0) {
        hear_vers(s, "x", 0);
    } else {
        hear_question(s, "a");
    }
    at(s, 4.7);
    ck_assert_ptr_null(strstr(transcript(s), "asks"));
}

// The broker still has a presence record of a silent member, so m listens for 5 s.
TEST(x1_longer_listening_brings_no_third_query)
{
    at(s, 1);
    link_up_with_members(s, 5, 1);
    at(s, 2.5);
    proof(s, 2.5);
    at(s, 4);
    proof(s, 4);
    forget(s);
    at(s, 5.9);
    expect(s, "");
}

CASE("J1: the newcomer");

TEST(j1_hist_cancels_the_query)
{
    given_listening();
    at(s, 2);
    hear_hist(s, 0, "a b");
    forget(s);
    at(s, 3.4);
    expect(s, "");
}

// A Python node responds to the query with a `vers` without a nonce. It sends no `hist`, so m must
// wait for a regular beacon.
TEST(j1_response_of_a_python_node_extends_the_listening_once)
{
    given_listening();
    at(s, 2.6);
    hear_vers(s, "x", 0);
    forget(s);
    at(s, 4);
    hear_vers(s, "x", 0); // a second response changes nothing
    at(s, 16.5);
    expect(s, "16.350   J1\n" // cycle + 2.5 gap after the first response
              "16.350 > ping m\n");
}

TEST(j1_extended_listening_uses_the_cycle_of_the_python_node)
{
    struct params params = script_config(s)->params;
    params.version = 4;
    params.cycle_ns = 60 * NS_PER_S;
    given_listening();
    at(s, 2.6);
    hear_python_set(s, "x", &params);
    forget(s);
    at(s, 66.3);
    expect(s, "");
    at(s, 66.4);
    expect_line(s, "> ping m");
}

TEST(j1_beacon_in_the_extended_listening_gives_the_ring)
{
    given_listening();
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

TEST(j1_newcomer_sends_the_first_beacon_if_none_arrives)
{
    given_listening();
    at(s, 7);
    expect(s, "2.500 > vers asks\n"
              "4.750   J1\n"
              "4.750 > ping m\n"
              "6.250 tag slot=1 until=14.665\n"
              "6.250 slot m: m\n");
}

static const struct {
    double draw;
    const char *expected_text;
} listen_times[] = {
    {0, "2.500 > vers asks\n4.750   J1\n4.750 > ping m\n"},
    {0.5, "2.875 > vers asks\n5.500   J1\n5.500 > ping m\n"},
    {0.999, "3.249 > vers asks\n6.248   J1\n6.248 > ping m\n"},
};

TEST(j1_listening_lasts_two_and_a_half_gaps_plus_a_random_delay, .loops = COUNT(listen_times))
{
    script_draws(s, &listen_times[_i].draw, 1);
    given_listening();
    at(s, 6.2485);
    expect(s, listen_times[_i].expected_text);
}

TEST(j1_init_and_vers_do_not_end_the_listening)
{
    given_listening();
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
    given_listening();
    at(s, 2);
    hear_vers(s, "a", 5);
    hear_ping(s, 0, "a b");
    at(s, 4.8);
    expect(s, "2.000   J1: a\n"
              "3.500 ping a\n"
              "3.500 slot a: a b\n");
    at(s, 12); // m is expected to enter the ring, and sends cycle - gap after a (E1)
    expect(s, "10.500 > ping m a b\n"
              "12.000 tag slot=2 until=20.415\n"
              "12.000 slot m: m a b\n");
}

TEST(j1_newcomer_that_learns_the_ring_from_a_hist_waits_for_the_next_slot)
{
    given_listening();
    at(s, 2);
    hear_vers(s, "b", 5);
    hear_hist(s, 0, "a b");
    expect(s, "2.000   J1: a\n");
    at(s, 13);
    hear_ping(s, 0, "b a");
    at(s, 21.5); // m enters the ring after b's turn
    expect(s, "3.500 ping a\n"
              "3.500 slot a: a b\n"
              "13.000   F1: b\n"
              "14.500 ping b\n"
              "14.500 slot b: b a\n"
              "21.500 > ping m b a\n");
}

TEST(j1_received_ring_is_truncated_to_the_local_size)
{
    given_listening();
    at(s, 2);
    hear_hist(s, 0, "a b c d e f g");
    at(s, 4);
    expect(s, "2.000   J1: a\n"
              "3.500 ping a\n"
              "3.500 slot a: a b c d e full\n");
}

TEST(j1_disabled_node_learns_the_ring_without_sending)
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

TEST(j2_enabled_node_joins_afresh_if_its_ring_is_out_of_date)
{
    script_config(s)->enabled = false;
    join(s, "", hear_ping, 0, "a b m");
    at(s, 15.8); // more than cycle + 2.5 gap after a's beacon
    forget(s);
    enable(s, true);
    at(s, 20);
    expect(s, "15.800 > init\n"
              "15.800 > vers\n"
              "15.800   J1\n"
              "17.300 > vers asks\n"
              "19.550   J1\n"
              "19.550 > ping m\n"); // m has discarded the old ring
}

TEST(j2_node_sends_init_when_it_is_first_enabled)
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

TEST(j1_enabled_node_without_a_ring_begins_to_listen)
{
    script_config(s)->enabled = false;
    given_listening();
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

TEST(j1_node_joins_again_after_a_reconnection)
{
    given_ring("a m b");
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

// a runs actord, so it would respond to m's `init` if it were still there.
TEST(j1_reconnected_node_starts_a_new_ring_if_nobody_responds)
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

// m reconnects at 20 s, and learns that the head b is gone. With only a ahead of it in the
// schedule, m would otherwise take over at 23.1 s (H2).
TEST(j1_reconnected_node_waits_two_and_a_half_gaps_even_if_the_head_is_gone)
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

// The broker reports `announced` members when m connects. Such a member may hold the turn although
// it has just been cut off, so m listens until that hold must have ended.
static const struct {
    int keepalive_s;
    uint32_t announced;
    enum { SILENT, READY, UNREADY } response;
    bool is_newcomer;
    double listens_until;
} present_members[] = {
    {6, 1, SILENT, false, 7},     // m listens for one keepalive
    {20, 1, SILENT, false, 11},   // but for at most one cycle
    {6, 1, READY, false, 7},      // the member may be cut off after its `vers`
    {6, 1, UNREADY, false, 4.75}, // the member cannot hold the turn
    {6, 1, UNREADY, true, 7},     // the `vers` comes from a newcomer
    {6, 0, SILENT, false, 4.75},  // the broker reports no member
    {0, 1, SILENT, false, 4.75},  // the transport has no keepalive
};

TEST(j1_newcomer_listens_longer_if_a_silent_member_may_hold_the_turn,
     .loops = COUNT(present_members))
{
    at(s, 1);
    link_up_with_members(s, present_members[_i].keepalive_s, present_members[_i].announced);
    forget(s);
    at(s, 1.25);
    if (present_members[_i].is_newcomer) {
        hear_init(s, "a");
    }
    if (present_members[_i].response == READY) {
        hear_vers(s, "a", 5);
    } else if (present_members[_i].response == UNREADY) {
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

TEST(j1_echoes_of_own_messages_do_not_disturb_the_join)
{
    script_config(s)->echoes = true;
    given_listening();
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

// --- J1: the members respond --------------------------------------------------------------------

CASE("J1: the members respond");

// x joins at 4 s. The further back m is on the ring, the later it responds.
static const struct {
    const char *ring, *response;
} responses[] = {
    {"a m b", "4.750 > vers\n4.750 > hist a m b\n"}, // the `vers` introduces m (M1)
    {"a b m", "5.125 > vers\n5.125 > hist a b m\n"},
    {"a b c m", "5.312 > vers\n5.312 > hist a b c m\n"},
    {"a b", ""}, // m is not on the ring
};

TEST(j1_ring_node_responds_to_init_after_a_delay_for_its_position, .loops = COUNT(responses))
{
    given_ring(responses[_i].ring);
    hear_init(s, "x");
    at(s, 9);
    expect(s, responses[_i].response);
}

TEST(j1_holder_responds_to_init_at_once)
{
    given_alone_and_holding();
    hear_init(s, "x");
    expect(s, "7.000 > vers\n"
              "7.000 > hist m\n");
}

TEST(j1_node_that_is_not_ready_sends_no_hist_to_a_newcomer)
{
    script_value(s, -1);
    given_ring("a m b");
    hear_init(s, "x");
    at(s, 9);
    expect(s, "4.000 > vers\n"); // M1
}

TEST(j1_listening_node_sends_no_hist_to_a_newcomer)
{
    given_ring("a m b");
    link_down(s);
    link_up(s);
    forget(s);
    hear_init(s, "x");
    at(s, 7);
    expect(s, "4.000 > vers\n" // M1
              "5.500 > vers asks\n");
}

// Another node may have sent its `hist` about m's turn before the newcomer began to listen.
TEST(j1_hist_of_another_node_does_not_delay_or_cancel_the_holders_response)
{
    given_alone_and_holding();
    at(s, 8);
    hear_hist(s, 0, "m b");
    hear_init(s, "x");
    expect(s, "8.000 > vers\n"
              "8.000 > hist m\n");
    at(s, 8.1);
    hear_init(s, "y"); // m's own `hist` delays the next by a gap
    at(s, 9);
    hear_hist(s, 0, "m b"); // another node's `hist` does not cancel it
    at(s, 9.6);
    expect(s, "9.500 > vers\n"
              "9.500 > hist m\n");
}

TEST(j1_hist_of_another_node_cancels_the_response_to_a_newcomer)
{
    given_ring("a m b");
    hear_init(s, "x");
    at(s, 4.7);
    hear_hist(s, 0, "a m b");
    at(s, 9);
    expect(s, "");
}

TEST(j1_next_beacon_cancels_the_response_to_a_newcomer)
{
    given_ring("a m b");
    at(s, 8.5);
    hear_init(s, "x"); // m's response is due at 9.25 s
    at(s, 9.2);
    hear_ping(s, 0, "b a m");
    at(s, 14);
    expect(s, "9.200   F1: b\n"
              "10.700 ping b\n"
              "10.700 slot b: b a m\n");
}

TEST(j1_two_newcomers_share_one_response)
{
    given_ring("a m b");
    hear_init(s, "x");
    at(s, 4.5);
    hear_init(s, "y");
    at(s, 9);
    expect(s, "4.750 > vers\n"
              "4.750 > hist a m b\n");
}

TEST(j1_responses_to_newcomers_are_at_least_a_gap_apart)
{
    given_ring("a m b");
    hear_init(s, "x");
    at(s, 4.8);
    hear_init(s, "y");
    at(s, 9);
    expect(s, "4.750 > vers\n"
              "4.750 > hist a m b\n"
              "6.250 > vers\n"
              "6.250 > hist a m b\n");
}

// --- M1: a node introduces itself with `vers` ---------------------------------------------------

CASE("M1: a node introduces itself");

TEST(m1_a_ring_node_introduces_itself_once_right_before_its_next_beacon)
{
    given_ring("a b m");
    hear_init(s, "x");
    hear_hist(s, 0, "a b m"); // another node has responded (J1)
    forget(s);
    at(s, 12);
    expect(s, "12.000 > vers\n"
              "12.000 > ping m a b\n");
    at(s, 30);
    ck_assert(!has_line(transcript(s), "> vers"));
}

TEST(m1_node_that_has_responded_needs_no_vers_before_its_beacon)
{
    given_alone_and_holding();
    hear_init(s, "x");
    expect(s, "7.000 > vers\n"
              "7.000 > hist m\n");
    at(s, 14);
    expect(s, "13.080 > ping m\n");
}

// A node that is not ready may send no beacon for a long time. If it put its `vers` off until then,
// the newcomer would take it for a Python node.
TEST(m1_unready_ring_node_introduces_itself_within_a_gap)
{
    script_value(s, -1);
    script_draws(s, (double[]){0, 0.5}, 2);
    given_ring("a m b");
    hear_init(s, "x");
    forget(s);
    at(s, 9);
    expect(s, "4.750 > vers\n");
}

TEST(m1_outsider_does_not_respond_to_init)
{
    given_ring("a b");
    hear_init(s, "x");
    at(s, 10);
    expect(s, "");
}

// The head a sends its next beacon early, as a node does that believes that it is alone (D2). If m
// is in the schedule, it responds with `vers`. Otherwise a would renew its turn for ever.
static const struct {
    const char *actord, *ring;
    hear_turn *hear; // after a `hist`, m is not expected in the first slot (E1)
    double again;    // the time between a's beacons
    int value;
    bool sends;
} renewals[] = {
    {"a", "a", hear_ping, 8.33, 0, true},   // m is expected to enter the ring
    {"a", "a", hear_hist, 8.33, 0, false},  // m is not expected yet
    {"az", "a", hear_ping, 8.33, 0, false}, // z is expected instead
    {"a", "a m", hear_ping, 8.33, 0, true}, // m is next on the ring
    {"abc", "a m b c", hear_ping, 8.33, 0, true},
    {"abc", "a m b c", hear_ping, 9.249, 0, true}, // a beacon is early until cycle - gap/2
    {"abc", "a m b c", hear_ping, 9.251, 0, false},
    {"a", "a m", hear_ping, 8.33, -1, false}, // m has no value
};

TEST(m1_scheduled_node_introduces_itself_to_a_head_that_renews, .loops = COUNT(renewals))
{
    script_draws(s, (double[]){0, 0.5}, 2);
    script_value(s, renewals[_i].value);
    join(s, renewals[_i].actord, renewals[_i].hear, 0, renewals[_i].ring);
    double again = 2 + renewals[_i].again;
    at(s, again);
    hear_ping(s, 0, renewals[_i].ring);
    expect_line(s, "  F4: a");
    at(s, again + 0.749);
    ck_assert(!has_line(transcript(s), "> vers"));
    at(s, again + 8);
    const char *text = transcript(s);
    ck_assert_msg(has_line(text, "> vers") == renewals[_i].sends, "%s", text);
}

TEST(m1_node_introduces_itself_once_for_each_renewal)
{
    script_draws(s, (double[]){0, 0.5, 0.25}, 3);
    join(s, "abc", hear_ping, 0, "a m b c");
    at(s, 10.33);
    hear_ping(s, 0, "a m b"); // the renewal has dropped c (F4)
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

// The nodes of the other partition may never have received m's `vers`.
TEST(m1_node_that_reports_recover_introduces_itself_within_a_gap)
{
    script_draws(s, (double[]){0, 0.5}, 2);
    given_ring("a m b");
    hear_ping(s, 0, "x y");
    at(s, 7);
    expect(s, "4.000   F2: x\n"
              "4.000 recover prio=1 replace=0 local: a m b remote: x y\n"
              "4.750 > vers\n");
}

TEST(m1_listening_node_introduces_itself_after_a_random_delay)
{
    script_draws(s, (double[]){0, 0.5}, 2);
    given_listening();
    at(s, 2);
    hear_init(s, "x");
    at(s, 2.5);
    hear_init(s, "y"); // one `vers` serves both newcomers
    at(s, 4.7);
    expect(s, "2.500 > vers asks\n"
              "2.750 > vers\n");
}

TEST(m1_disabled_node_does_not_introduce_itself)
{
    script_config(s)->enabled = false;
    given_listening();
    hear_init(s, "x");
    at(s, 10);
    expect(s, "");
}

// --- M5: large groups ---------------------------------------------------------------------------

CASE("M5: large groups");

// m connects at 1 s, and the transport has reported `others` nodes as present. The first three
// random delays are half of their maximum.
static void given_group_of(int others)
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

// From 32 other nodes on, a group is large. The `init` is then delayed by up to half a gap, and the
// `vers` by up to one gap, plus one for each 32 nodes.
static const struct {
    int others;
    const char *sends;
} crowds[] = {
    {31, "1.000 > init\n1.000 > vers\n1.000   J1\n"},
    {32, "1.000   J1\n1.375 > init\n2.500 > vers\n"}, // half of two gaps
    {64, "1.000   J1\n1.375 > init\n3.250 > vers\n"}, // half of three gaps
};

TEST(m5_random_delay_of_a_newcomer_grows_with_the_group, .loops = sizeof crowds / sizeof *crowds)
{
    given_group_of(crowds[_i].others);
    at(s, crowds[_i].others < 64 ? 2.8 : 3.3);
    const char *sent_text = strchr(transcript(s), '\n') + 1; // skips the `setup` event
    ck_assert_str_eq(sent_text, crowds[_i].sends);
}

TEST(m5_newcomer_uses_the_group_size_that_the_transport_reports,
     .loops = sizeof crowds / sizeof *crowds)
{
    static const double halves[] = {0.5, 0.5, 0.5};
    at(s, 1);
    script_draws(s, halves, 3);
    link_up_in_crowd(s, (uint32_t)crowds[_i].others);
    at(s, crowds[_i].others < 64 ? 2.8 : 3.3);
    ck_assert_str_eq(strchr(transcript(s), '\n') + 1, crowds[_i].sends);
}

// The transport's count may include nodes that have died.
TEST(m5_reported_group_size_applies_only_while_listening)
{
    static const double at_once[] = {0, 0, 0}, half[] = {0.5};
    script_value(s, -1); // without a value, m responds to `init` after a random delay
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

TEST(m5_reported_group_size_does_not_apply_to_a_node_enabled_later)
{
    script_config(s)->enabled = false;
    at(s, 1);
    link_up_in_crowd(s, 1000);
    at(s, 500);
    forget(s);
    enable(s, true);
    expect(s, "500.000 > init\n500.000 > vers\n500.000   J1\n");
}

TEST(m5_init_of_another_node_cancels_own_delayed_init)
{
    given_group_of(32);
    at(s, 1.3);
    forget(s);
    hear_init(s, "x07");
    at(s, 2.4);
    expect(s, "");
}

TEST(m5_listening_node_introduces_itself_only_once)
{
    given_group_of(32);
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

// --- J5: the newer of two processes with one name -----------------------------------------------

CASE("J5: the newer process");

static const uint64_t other_nonces[] = {999, 1001};

TEST(j5_a_listening_node_stops_when_its_name_is_taken, .loops = COUNT(other_nonces))
{
    given_listening();
    at(s, 2);
    hear_vers(s, "m", other_nonces[_i]);
    expect(s, "2.000 ! from another node of this node's name\n"
              "2.000 name-taken\n");
}

TEST(j5_vers_of_a_leaving_process_does_not_stop_a_newcomer)
{
    given_listening();
    at(s, 2);
    hear_left(s, "m", 999);
    expect(s, "2.000 ! from another node of this node's name\n"
              "2.000   J5: m\n");
}

TEST(j5_node_that_has_sent_no_beacon_stops_when_its_name_is_taken)
{
    given_ring("a b");
    hear_vers(s, "m", 2000);
    expect(s, "4.000 ! from another node of this node's name\n"
              "4.000 name-taken\n");
}

// The other's `init` makes m the older process, but only until m reconnects.
TEST(j5_reconnected_node_counts_as_the_newer_process)
{
    given_listening();
    hear_init(s, "m");
    at(s, 7);
    link_down(s);
    link_up(s);
    forget(s);
    hear_vers(s, "m", 2000);
    expect(s, "7.000 ! from another node of this node's name\n"
              "7.000 name-taken\n");
}

// The message arrives just as the listening ends, and is read before the timer runs.
TEST(j5_newcomer_stops_even_if_its_listening_ends_in_the_same_step)
{
    given_listening();
    at(s, 4.7);
    sleep_until(s, 4.75);
    forget(s);
    hear_vers(s, "m", 5);
    expect(s, "4.750 ! from another node of this node's name\n"
              "4.750 name-taken\n");
}

TEST(j5_stopped_node_sets_no_more_timers)
{
    given_listening();
    at(s, 2);
    hear_vers(s, "m", 5);
    forget(s);
    at(s, 100); // this would loop for ever if a deadline remained
    expect(s, "");
}

// A Python node repeats parameters under the name of their original sender, which may be m.
TEST(j5_python_vers_under_own_name_only_carries_parameters)
{
    struct params params = script_config(s)->params;
    params.version = 4;
    given_listening();
    at(s, 2);
    hear_python_set(s, "m", &params);
    expect(s, "2.000 setup 4 by m\n");
    at(s, 20);
    expect_line(s, "> ping m");
}

TEST(j5_echo_of_own_vers_is_ignored)
{
    given_listening();
    hear_vers(s, "m", 1000);
    expect(s, "");
}

// --- J5: the older of two processes with one name -----------------------------------------------

CASE("J5: the older process");

TEST(j5_older_of_two_starting_processes_keeps_the_name)
{
    given_listening();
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
    given_listening();
    at(s, _i == 0 ? 1.1 : 3);
    hear_init(s, "m");
    forget(s);
    stop(s);
    const char *sent = transcript(s);
    ck_assert_int_eq(strstr(sent, "> vers\n") != NULL, _i);
    ck_assert_ptr_nonnull(strstr(sent, "left"));
}

TEST(j5_only_the_first_init_under_own_name_counts_as_an_echo)
{
    script_config(s)->echoes = true;
    given_listening();
    at(s, 3);
    forget(s);
    hear_init(s, "m");
    expect(s, "");
    hear_init(s, "m");
    expect(s, "3.000 ! from another node of this node's name\n"
              "3.000   J5: m\n"
              "3.000 > vers\n");
}

TEST(j5_older_process_responds_at_most_once_in_a_gap)
{
    given_alone_and_holding();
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

TEST(j5_disabled_node_does_not_respond_to_its_own_name)
{
    script_config(s)->enabled = false;
    given_listening();
    at(s, 3);
    hear_init(s, "m");
    expect(s, "3.000 ! from another node of this node's name\n"
              "3.000   J5: m\n");
}

// --- J5: both processes take turns --------------------------------------------------------------

CASE("J5: both processes take turns");

TEST(j5_beacon_under_own_name_ends_the_hold_and_causes_a_vers)
{
    given_alone_and_holding();
    hear_ping(s, 0, "m b");
    expect(s, "7.000 ! from another node of this node's name\n"
              "7.000 detag by m\n"
              "7.000   J5: m\n"
              "7.000 > vers\n");
}

TEST(j5_beacon_under_own_name_cancels_a_pending_turn)
{
    given_listening();
    at(s, 5);
    hear_ping(s, 0, "m b");
    forget(s);
    at(s, 12);
    expect(s, "");
}

TEST(j5_node_sends_no_beacon_for_two_gaps_after_one_under_its_name)
{
    given_alone_and_holding();
    at(s, 12);
    hear_ping(s, 0, "m b");
    forget(s);
    at(s, 16);
    expect(s, "15.000 > ping m\n");
}

static const struct {
    uint64_t nonce; // the other process's; m's is 1000
    const char *end;
} nonces[] = {
    {999, "8.000 ! from another node of this node's name\n8.000 name-taken\n"},
    {1001, "8.000 ! from another node of this node's name\n8.000   J5: m\n"},
};

TEST(j5_process_with_the_higher_nonce_stops_if_both_take_turns, .loops = COUNT(nonces))
{
    given_alone_and_holding();
    hear_ping(s, 0, "m b");
    at(s, 8);
    forget(s);
    hear_vers(s, "m", nonces[_i].nonce);
    expect(s, nonces[_i].end);
}

TEST(j5_lower_nonce_stops_the_node_within_two_periods_of_the_rivals_beacon)
{
    given_alone_and_holding();
    hear_ping(s, 0, "m b");
    at(s, 34.4);
    forget(s);
    at(s, 34.49); // a period is cycle + 2.5 gap, so two end at 34.5 s
    hear_vers(s, "m", 5);
    expect(s, "34.490 ! from another node of this node's name\n"
              "34.490 untag stop\n"
              "34.490 name-taken\n");
}

TEST(j5_lower_nonce_does_not_stop_the_node_after_two_periods)
{
    given_alone_and_holding();
    hear_ping(s, 0, "m b");
    at(s, 34.5);
    forget(s);
    hear_vers(s, "m", 5);
    expect(s, "34.500 ! from another node of this node's name\n"
              "34.500   J5: m\n"
              "34.500 > vers\n");
}

TEST(j5_stopped_node_ignores_all_further_input)
{
    given_alone_and_holding();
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

// m has sent a beacon at 4.75 s, and one under its name arrives at `at`. `echoes` is whether the
// transport returns a node's own messages.
static const struct {
    bool echoes;
    double at;
    const char *history, *first_line;
} echoes[] = {
    {true, 9.24, "m", ""},                                                  // within 3 gap
    {true, 9.25, "m", "9.250 ! from another node of this node's name\n"},   // too late
    {true, 8.00, "m b", "8.000 ! from another node of this node's name\n"}, // other contents
    {false, 8.00, "m", "8.000 > vers\n"}, // a duplicate, or another process
    {false, 9.25, "m", "9.250 ! from another node of this node's name\n"},
    {false, 8.00, "m b", "8.000 ! from another node of this node's name\n"},
};

TEST(j5_equal_beacon_within_three_gaps_is_not_taken_for_a_rival, .loops = COUNT(echoes))
{
    script_config(s)->echoes = echoes[_i].echoes;
    given_alone_and_holding();
    at(s, echoes[_i].at);
    hear_ping(s, 0, echoes[_i].history);
    const char *text = transcript(s);
    ck_assert_msg(strncmp(text, echoes[_i].first_line, strlen(echoes[_i].first_line)) == 0, "%s",
                  text);
    ck_assert_int_eq(*text == '\0', *echoes[_i].first_line == '\0');
}

TEST(j5_duplicates_of_own_packets_do_not_end_the_hold)
{
    given_alone_and_holding();
    for (int i = 0; i < 2; i++) {
        hear_ping(s, 0, "m");
        hear_vers(s, "m", 1000);
    }
    at(s, 13);
    expect(s, "7.000 > vers\n");
}

TEST(j5_the_nonce_decides_between_processes_with_equal_beacons, .loops = COUNT(nonces))
{
    given_alone_and_holding();
    hear_ping(s, 0, "m");
    hear_vers(s, "m", nonces[_i].nonce);
    ck_assert_int_eq(strstr(transcript(s), "name-taken") != NULL, nonces[_i].nonce < 1000);
}

TEST(j5_a_duplicate_does_not_let_a_newcomer_take_the_name)
{
    given_alone_and_holding();
    hear_ping(s, 0, "m");
    hear_init(s, "m");
    hear_vers(s, "m", 5);
    ck_assert(strstr(transcript(s), "name-taken") == NULL);
}

TEST(j5_hist_with_own_name_as_head_is_no_sign_of_a_rival)
{
    given_alone_and_holding();
    hear_hist(s, 0, "m b");
    expect(s, "");
}

TEST(j5_newcomer_adopts_a_hist_with_its_own_name_as_head)
{
    given_listening();
    hear_hist(s, 0, "m b");
    expect(s, "1.000   J1: m\n");
}
