// SPDX-License-Identifier: MIT
// Tests a node's own turn. After its beacon, the node is pending for one gap, and then holds the
// turn, from the event `tag` to `untag` or `detag`. The tests cover each way in which a hold ends
// (I5, Y1), the renewal of a node that is alone (D2), disabling (J2), a lost link and the keepalive
// (J3), late timers (J4) and a slow link (J6). The labels are rules of doc/protocol/beacons.md.
//
// Each test runs one node, m, and plays all other nodes. script.h explains the transcripts. The
// cycle is 10 s and the gap 1.5 s. A hold ends one slack, 0.085 s, before the end of the cycle.

#include "harness/test.h"
#include "script.h"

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

// Runs until `now` with no other node. m sends its beacon at 4.75 s, holds the turn from 6.25 s to
// 14.665 s, and sends the next beacon at 13.08 s.
static void given_alone_at(double now)
{
    at(s, 1);
    link_up(s);
    at(s, 3);
    proof(s, 3); // without an acknowledgement, the link would count as slow (J6)
    at(s, now);
    forget(s);
}

// Runs until 13 s in a group in which a and b run actord. m sends its beacon at 10.5 s, and holds
// the turn from 12 s to 20.415 s.
static void given_holding(void)
{
    at(s, 1);
    link_up(s);
    hear_vers(s, "a", 5);
    hear_vers(s, "b", 5);
    at(s, 2);
    hear_ping(s, 0, "a b m");
    at(s, 13);
    forget(s);
}

// --- A turn ------------------------------------------------------------------------------------

FIXTURE(.set_up = set_up, .tear_down = tear_down);
CASE("A turn");

TEST(hold_lasts_from_a_gap_after_the_beacon_to_a_slack_before_the_cycle_ends)
{
    given_alone_at(4.7);
    at(s, 10);
    expect(s, "4.750   J1\n"
              "4.750 > ping m\n"
              "6.250 tag slot=1 until=14.665\n" // 4.75 + 10 - 0.085
              "6.250 slot m: m\n");
}

TEST(hold_ends_on_time_without_any_input)
{
    given_holding();
    at(s, 22);
    expect(s, "20.415 untag end\n");
}

TEST(pending_node_that_loses_reports_neither_tag_nor_detag)
{
    given_alone_at(5);
    hear_ping(s, 1, "a");
    at(s, 7);
    expect(s, "5.000   F2: a\n"
              "5.000 recover prio=0 replace=1 local: m remote: a\n"
              "5.000 > hist m\n"
              "5.000 > vers\n"
              "6.500 ping a\n"
              "6.500 slot a: a\n");
}

TEST(slot_of_a_node_without_a_value_has_no_turn_holder)
{
    script_value(s, -1);
    given_alone_at(5);
    at(s, 7);
    expect(s, "6.250 slot -: m\n");
}

TEST(value_set_while_pending_counts_from_the_next_turn)
{
    script_value(s, -1);
    given_alone_at(5);
    set_value(s, 3);
    at(s, 15);
    expect(s, "5.000 > vers\n"
              "6.250 slot -: m\n"
              "13.080 > ping m\n"
              "14.580 tag slot=2 until=22.995\n"
              "14.580 slot m: m\n");
}

// While m is pending, the cycle becomes so short that the turn is over before the hold would begin.
TEST(turn_that_ends_while_pending_gives_no_hold)
{
    struct params params = params_default;
    params.version = 1;
    params.cycle_ns = NS_PER_S;
    params.gap_ns = NS_PER_S / 10;
    given_alone_at(5);
    set_params(s, &params);
    at(s, 6.25);
    ck_assert(!is_tagged(s));
}

TEST(removing_the_value_while_pending_cancels_the_turn_without_an_event)
{
    given_alone_at(5);
    set_value(s, -1);
    at(s, 13);
    expect(s, "5.000 > vers\n");
}

// --- I5: each way in which a hold ends ----------------------------------------------------------

CASE("I5: each way in which a hold ends");

static void run_to_the_end(void)
{
    at(s, 20.415);
}

static void receive_regular_next_beacon(void)
{
    at(s, 19.1);
    hear_ping(s, 0, "b m a");
    at(s, 20.415);
}

// The regular next beacon would not arrive before 18.9575 s.
static void receive_early_next_beacon(void)
{
    at(s, 18);
    hear_ping(s, 0, "b m a");
}

static void lose_a_collision(void)
{
    hear_ping(s, 1, "b a m"); // b has the higher value
}

static void lose_to_another_partition(void)
{
    hear_ping(s, 1, "x y z");
}

static void receive_beacon_under_own_name(void)
{
    hear_ping(s, 0, "m x");
}

static void become_disabled(void)
{
    enable(s, false);
}

static void remove_value(void)
{
    set_value(s, -1);
}

static void disconnect(void)
{
    link_down(s);
}

static void shut_down(void)
{
    stop(s);
}

static void freeze_past_the_end(void)
{
    sleep_until(s, 40);
    timer(s);
}

static const struct {
    void (*end_hold)(void);
    const char *end;
    const char *rest; // what m sends if it is then disabled and stopped
} endings[] = {
    {run_to_the_end, "20.415 untag end\n", "20.415 > vers\n20.415 > vers left\n"},
    {receive_regular_next_beacon, "20.415 untag end\n",
     "20.415 > vers\n20.415 > vers left\n"}, // Y1
    {receive_early_next_beacon, "18.000 untag handover\n", "18.000 > vers\n18.000 > vers left\n"},
    {lose_a_collision, "13.000 detag by b\n", "13.000 > vers\n13.000 > vers left\n"},          // F2
    {lose_to_another_partition, "13.000 detag by x\n", "13.000 > vers\n13.000 > vers left\n"}, // F3
    {receive_beacon_under_own_name, "13.000 detag by m\n",
     "13.000 > vers\n13.000 > vers left\n"},                              // J5
    {become_disabled, "13.000 untag disabled\n", "13.000 > vers left\n"}, // J2
    {remove_value, "13.000 untag disabled\n", "13.000 > vers left\n"},
    {disconnect, "13.000 untag link\n", ""}, // J3
    {shut_down, "13.000 untag stop\n", ""},
    {freeze_past_the_end, "40.000 untag suspend\n", "40.000 > vers\n40.000 > vers left\n"}, // J4
};

static int count_occurrences(const char *text, const char *word)
{
    int found = 0;
    for (const char *c = strstr(text, word); c != NULL; c = strstr(c + 1, word)) {
        found++;
    }
    return found;
}

TEST(i5_each_end_of_a_hold_is_reported_once, .loops = COUNT(endings))
{
    given_holding();
    endings[_i].end_hold();
    const char *text = transcript(s);
    ck_assert_msg(strstr(text, endings[_i].end) != NULL, "%s", text);
    ck_assert_int_eq(count_occurrences(text, "untag ") + count_occurrences(text, "detag "), 1);
}

TEST(i5_disabling_and_stopping_do_not_report_an_ended_hold_again, .loops = COUNT(endings))
{
    given_holding();
    endings[_i].end_hold();
    forget(s);
    enable(s, false);
    stop(s);
    at(s, 100);
    expect(s, endings[_i].rest);
}

// --- Y1: the next beacon arrives during the hold ------------------------------------------------

CASE("Y1: the next beacon arrives during the hold");

// m sent its beacon at 10.5 s. If the next arrives at 18.9575 s or later, its sender is pending
// until m's hold has ended, so m may keep the hold.
static const struct {
    double woke_at; // m is frozen from 18.2 s until then; 0: not frozen
    double received_at;
    const char *history;
    const char *end;
} next_beacons[] = {
    {0, 18.957, "b m a", "18.957 untag handover\n"},
    {0, 18.958, "b m a", "20.415 untag end\n"},
    {0, 20.4, "b m a", "20.415 untag end\n"},
    {0, 19.1, "b a m", "19.100 untag handover\n"}, // b does not name m as its predecessor
    {0, 19.1, "b x", "19.100 detag by b\n"},       // b is in another partition
    // m must have been awake half a gap earlier, at 18.2075 s: its timer for that time must be less
    // than gap/2 late. Otherwise the beacon may be an early one that has waited in the queue.
    {18.9, 19.1, "b m a", "20.415 untag end\n"},
    {18.958, 19.1, "b m a", "19.100 untag handover\n"},
    {18.958, 18.958, "b m a", "18.958 untag handover\n"},
};

TEST(y1_holder_that_was_awake_keeps_its_hold_after_the_regular_next_beacon,
     .loops = COUNT(next_beacons))
{
    given_holding();
    at(s, 18.2);
    if (next_beacons[_i].woke_at > 0) {
        sleep_until(s, next_beacons[_i].woke_at);
    }
    if (next_beacons[_i].woke_at < next_beacons[_i].received_at) {
        timer(s);
        at(s, next_beacons[_i].received_at);
    }
    hear_ping(s, 0, next_beacons[_i].history);
    at(s, 20.415);
    const char *text = transcript(s);
    ck_assert_msg(strstr(text, next_beacons[_i].end) != NULL, "%s", text);
    ck_assert_int_eq(count_occurrences(text, "untag ") + count_occurrences(text, "detag "), 1);
}

// a's beacon is the regular next turn after m's first beacon, but it also beats m's renewal.
TEST(y1_renewing_node_loses_its_hold_even_to_the_regular_next_beacon)
{
    given_alone_at(14.51);
    hear_ping(s, 0, "a m");
    expect(s, "14.510   F2: a\n"
              "14.510 detag by a\n");
}

// --- D2: renewal -------------------------------------------------------------------------------

CASE("D2: renewal");

TEST(d2_renewal_extends_the_hold)
{
    given_alone_at(13);
    at(s, 20);
    expect(s, "13.080 > ping m\n"
              "14.580 renew slot=2 until=22.995\n"
              "14.580 slot m: m\n");
}

TEST(d2_renewal_that_loses_a_collision_ends_the_hold_at_once)
{
    given_alone_at(14);
    hear_ping(s, 1, "a m");
    at(s, 15);
    expect(s, "14.000   F2: a\n"
              "14.000 detag by a\n");
}

TEST(d2_beacon_without_a_value_does_not_disturb_a_renewal)
{
    given_alone_at(14);
    hear_ping(s, -1, "x");
    at(s, 15);
    expect(s, "14.000   F1: x\n"
              "14.580 renew slot=2 until=22.995\n"
              "14.580 slot m: m\n");
}

// x's beacon loses a collision with m's renewal, so m's new turn stands. It is too late to collide
// with m's first beacon, so the hold that rests on that beacon ends (Y1).
TEST(d2_hold_is_interrupted_by_a_beacon_that_loses_against_the_renewal)
{
    given_alone_at(13.9);
    hear_vers(s, "x", 5);
    at(s, 14);
    hear_ping(s, 0, "x");
    at(s, 15);
    expect(s, "14.000   F2: x\n"
              "14.000 untag handover\n"
              "14.000 > hist m\n"
              "14.000 recover prio=0 replace=0 local: m remote: x\n"
              "14.000 > vers\n"
              "14.580 tag slot=2 until=22.995\n"
              "14.580 slot m: m\n");
}

TEST(d2_late_renewal_begins_a_new_hold_after_the_old_one_ends)
{
    given_alone_at(13);
    sleep_until(s, 13.5); // the timer is late, so m pauses for gap/10 (J4)
    timer(s);
    at(s, 16);
    expect(s, "13.650 > ping m\n"
              "14.665 untag end\n"
              "15.150 tag slot=2 until=23.565\n"
              "15.150 slot m: m\n");
}

// --- J2: disabling and readiness ----------------------------------------------------------------

CASE("J2: disabling and readiness");

TEST(j2_disabled_node_tracks_the_turns_and_sends_nothing)
{
    given_holding();
    enable(s, false);
    forget(s);
    at(s, 19);
    hear_ping(s, 0, "b m a");
    hear_init(s, "x");
    at(s, 100);
    expect(s, "19.000   F1: b\n"
              "20.500 ping b\n"
              "20.500 slot b: b m a\n");
}

TEST(j2_disabling_cancels_a_response_but_still_reports_the_new_turn)
{
    given_holding();
    at(s, 21);
    hear_ping(s, 0, "b m a");
    hear_init(s, "x");
    enable(s, false);
    forget(s);
    at(s, 100);
    expect(s, "22.500 ping b\n"
              "22.500 slot b: b m a\n");
}

TEST(j2_node_disabled_while_pending_gets_no_hold)
{
    given_alone_at(5);
    enable(s, false);
    at(s, 100);
    expect(s, "5.000 > vers\n");
}

static const struct {
    void (*become_unready)(void);
} unready_actions[] = {{become_disabled}, {remove_value}};

TEST(j2_node_that_stops_being_ready_sends_one_vers, .loops = COUNT(unready_actions))
{
    given_holding();
    unready_actions[_i].become_unready();
    expect(s, "13.000 untag disabled\n"
              "13.000 > vers\n");
    ck_assert(!sent_ready(s));
    unready_actions[_i].become_unready();
    unready_actions[1 - _i].become_unready(); // m is already not ready
    expect(s, "");
}

TEST(j2_node_that_becomes_ready_sends_one_vers)
{
    script_value(s, -1);
    join(s, "ab", hear_ping, 0, "a b m");
    set_value(s, 3);
    set_value(s, 4);
    expect(s, "2.000 > vers\n");
    ck_assert(sent_ready(s));
}

TEST(j2_value_does_not_make_a_disabled_node_ready)
{
    given_holding();
    enable(s, false);
    set_value(s, -1);
    forget(s);
    set_value(s, 3);
    expect(s, "");
    enable(s, true);
    expect(s, "13.000 > vers\n");
    ck_assert(sent_ready(s));
}

TEST(j2_node_enabled_without_a_value_reports_that_it_is_not_ready)
{
    script_value(s, -1);
    given_holding();
    enable(s, false);
    expect(s, ""); // m was not ready before either
    enable(s, true);
    expect(s, "13.000 > vers\n");
    ck_assert(!sent_ready(s));
}

TEST(j2_listening_node_reports_that_it_is_no_longer_ready, .loops = COUNT(unready_actions))
{
    at(s, 2);
    link_up(s);
    forget(s);
    unready_actions[_i].become_unready();
    expect(s, "2.000 > vers\n");
    ck_assert(!sent_ready(s));
}

TEST(j2_node_enabled_again_sends_vers_and_returns_to_the_schedule)
{
    given_holding();
    enable(s, false);
    at(s, 19);
    hear_ping(s, 0, "b m a");
    at(s, 21);
    forget(s);
    enable(s, true);
    at(s, 32); // m is at position 1, and sends cycle + 1.5 gap after b (D1)
    expect(s, "21.000 > vers\n"
              "31.250 > ping m b\n");
}

TEST(j2_enabling_an_enabled_node_sends_nothing)
{
    given_holding();
    enable(s, true);
    expect(s, "");
}

// --- J3: a lost link ----------------------------------------------------------------------------

CASE("J3: a lost link");

TEST(j3_disconnected_node_sends_nothing_and_ignores_messages)
{
    given_holding();
    link_down(s);
    forget(s);
    hear_ping(s, 0, "b m a");
    set_value(s, 3);
    enable(s, false);
    enable(s, true);
    at(s, 100);
    expect(s, "");
}

TEST(j3_messages_that_fell_due_while_disconnected_are_not_sent_later)
{
    given_holding();
    hear_init(s, "x");
    link_down(s);
    at(s, 30);
    forget(s);
    link_up(s);
    at(s, 33);
    expect(s, "30.000 > init\n"
              "30.000 > vers\n"
              "30.000   J1\n"
              "31.500 > vers asks\n");
}

// --- J4: late timers ----------------------------------------------------------------------------

CASE("J4: late timers");

// m is frozen from 20 s until `wake`, past the end of its hold at 20.415 s.
static const struct {
    double wake;
    const char *end;
} wakes[] = {
    {20.499, "20.499 untag end\n"}, // late by less than the slack
    {20.501, "20.501 untag suspend\n"},
    {21.100, "21.100 untag suspend\n"},
    {21.170, "21.170   J4\n21.170 untag suspend\n"}, // late by more than gap/2
};

TEST(j4_hold_that_ends_more_than_a_slack_late_is_reported_as_suspended, .loops = COUNT(wakes))
{
    given_holding();
    at(s, 20);
    sleep_until(s, wakes[_i].wake);
    timer(s);
    expect(s, wakes[_i].end);
}

TEST(j4_frozen_holder_ends_its_hold_before_it_handles_a_message)
{
    given_holding();
    sleep_until(s, 30);
    hear_ping(s, 0, "b m a");
    at(s, 31.4);
    expect(s, "30.000   J4\n"
              "30.000 untag suspend\n"
              "30.000   F1: b\n");
}

TEST(j4_freeze_past_the_pending_gap_cancels_the_turn)
{
    given_alone_at(5);
    sleep_until(s, 7.01);
    timer(s);
    at(s, 13);
    expect(s, "7.010   J4\n");
}

TEST(j4_freeze_during_a_renewal_cancels_it_and_ends_the_hold)
{
    given_alone_at(13.1);
    sleep_until(s, 15.4);
    timer(s);
    at(s, 20);
    expect(s, "15.400   J4\n"
              "15.400 untag suspend\n");
}

TEST(j4_slightly_late_timer_delays_the_hold_by_a_tenth_of_a_gap)
{
    given_alone_at(5);
    sleep_until(s, 6.34);
    timer(s);
    at(s, 7);
    expect(s, "6.490 tag slot=1 until=14.665\n"
              "6.490 slot m: m\n");
}

TEST(j4_beacon_read_in_the_short_pause_can_still_beat_the_pending_turn)
{
    given_alone_at(5);
    sleep_until(s, 6.34);
    timer(s);
    hear_ping(s, 1, "a");
    at(s, 7);
    expect(s, "6.340   F2: a\n"
              "6.340 recover prio=0 replace=1 local: m remote: a\n"
              "6.490 > hist m\n"
              "6.490 > vers\n");
}

// --- J3: the keepalive --------------------------------------------------------------------------

CASE("J3: the keepalive");

// m is alone on a transport that acknowledges packets, and its beacon of 4.75 s has been
// acknowledged. A hold ends one keepalive after the last acknowledged packet was sent, with "untag
// lease". In the transcripts, "prove" is a request for an acknowledgement, and `proof()` delivers
// one.
static void given_keepalive(int seconds)
{
    script_config(s)->keepalive_ns = seconds * NS_PER_S;
    given_alone_at(4.8);
    proof(s, 4.75);
}

TEST(j3_no_acknowledgement_is_needed_without_a_keepalive)
{
    given_alone_at(7);
    at(s, 14);
    expect(s, "13.080 > ping m\n");
}

TEST(j3_hold_ends_one_keepalive_after_the_last_acknowledged_packet)
{
    given_keepalive(8);
    at(s, 13);
    expect(s, "6.250 tag slot=1 until=14.665\n"
              "6.250 slot m: m\n"
              "10.750 prove\n"
              "12.750 untag lease\n"); // 4.75 + 8
}

static const struct {
    int keepalive_s;
    const char *requests;
} ack_requests[] = {
    {2, "6.250 prove\n6.750 untag lease\n"},  // as soon as the hold begins
    {4, "7.250 prove\n8.250 prove\n"},        // a gap early, and again after keepalive/4
    {6, "9.250 prove\n10.750 untag lease\n"}, // a gap early
    {9, "11.500 prove\n"},                    // keepalive/4 early
};

TEST(j3_holder_requests_an_acknowledgement_before_the_keepalive_ends, .loops = COUNT(ack_requests))
{
    given_keepalive(ack_requests[_i].keepalive_s);
    at(s, 14);
    const char *text = transcript(s);
    ck_assert_msg(strstr(text, ack_requests[_i].requests) != NULL, "%s", text);
}

// The keepalive counts from 4.75 s, and ends 1 ns before the hold or exactly with it, at 14.665 s.
TEST(j3_no_acknowledgement_is_requested_if_the_keepalive_covers_the_hold, .first = -1, .loops = 2)
{
    script_config(s)->keepalive_ns = INT64_C(9915000000) + _i;
    given_alone_at(4.8);
    proof(s, 4.75);
    at(s, 13);
    ck_assert_int_eq(strstr(transcript(s), "prove") == NULL, _i == 0);
}

TEST(j3_short_keepalive_causes_a_request_after_half_of_it)
{
    given_keepalive(2);
    at(s, 6.3);
    proof(s, 6.2);
    forget(s);
    at(s, 7.6);
    expect(s, "7.200 prove\n");
}

TEST(j3_keepalive_counts_from_the_sending_of_the_newest_acknowledged_packet)
{
    given_keepalive(8);
    at(s, 10.8);
    proof(s, 10.5);
    at(s, 14);
    proof(s, 13.1);
    proof(s, 9); // an older packet changes nothing
    forget(s);
    at(s, 21.2);
    expect(s, "14.580 renew slot=2 until=22.995\n"
              "14.580 slot m: m\n"
              "19.100 prove\n"
              "21.100 untag lease\n");
}

TEST(j3_no_acknowledgement_is_requested_after_the_hold_has_ended)
{
    given_keepalive(8);
    at(s, 6.3);
    enable(s, false);
    forget(s);
    at(s, 20);
    expect(s, "");
}

TEST(j3_node_gets_no_new_hold_while_acknowledgements_are_missing)
{
    given_keepalive(8);
    at(s, 13);
    forget(s);
    at(s, 15);
    expect(s, "13.080 > ping m\n"
              "14.580   J3\n"
              "14.580 slot -: m\n");
}

// m sends its beacon at 4.75 s. `acknowledged` is the send time of the last acknowledged packet.
static const struct {
    double acknowledged;
    const char *outcome;
} acknowledgements[] = {
    {4.74, "6.250   J3\n6.250 slot -: m\n"},
    {4.75, "6.250 tag slot=1 until=14.665\n6.250 slot m: m\n"},
    {5.5, "6.250 tag slot=1 until=14.665\n6.250 slot m: m\n"},
};

TEST(j3_turn_takes_effect_only_if_its_beacon_is_acknowledged,
     .loops = sizeof acknowledgements / sizeof *acknowledgements)
{
    script_config(s)->keepalive_ns = 8 * NS_PER_S;
    given_alone_at(6);
    proof(s, acknowledgements[_i].acknowledged);
    at(s, 7);
    expect(s, acknowledgements[_i].outcome);
}

// A broker may demand a shorter keepalive than the node has set.
TEST(j3_broker_can_shorten_the_keepalive)
{
    given_keepalive(60);
    link_down(s);
    link_up_with_keepalive(s, 4);
    at(s, 9);
    proof(s, 9); // the link is no longer slow, so m sends its beacon now (J6)
    forget(s);
    at(s, 14);
    expect(s, "10.500 tag slot=2 until=18.915\n"
              "10.500 slot m: m\n"
              "11.500 prove\n"
              "12.500 prove\n"
              "13.000 untag lease\n"); // 9 + 4
}

TEST(j3_holder_frozen_past_its_keepalive_reports_a_suspension)
{
    given_keepalive(8);
    at(s, 7);
    forget(s);
    sleep_until(s, 12.8);
    timer(s);
    expect(s, "12.800   J4\n"
              "12.800 untag suspend\n");
}

// --- J6: a slow link ----------------------------------------------------------------------------

CASE("J6: a slow link");

// m connects at 1 s, and runs until `now`. Its query at 2.5 s gets no acknowledgement.
static void given_unacknowledged_at(double now)
{
    script_config(s)->keepalive_ns = 8 * NS_PER_S;
    at(s, 1);
    link_up(s);
    at(s, now);
}

TEST(j6_node_on_a_slow_link_only_requests_acknowledgements)
{
    given_unacknowledged_at(9);
    expect(s, "1.000 setup 0 by m\n"
              "1.000 > init\n"
              "1.000 > vers\n"
              "1.000   J1\n"
              "2.500 > vers asks\n"
              "5.500 prove\n"
              "8.500 prove\n");
}

TEST(j6_node_resumes_when_an_acknowledgement_arrives_within_a_gap)
{
    const double half = 0.5;
    given_unacknowledged_at(9);
    proof(s, 2.5); // this took more than a gap
    forget(s);
    at(s, 9.5);
    expect(s, "");
    script_draws(s, &half, 1);
    proof(s, 8.5);
    at(s, 10.3);
    expect(s, "10.250   J1\n" // after a random delay of half a gap
              "10.250 > ping m\n");
}

TEST(j6_introduction_waits_until_all_packets_are_acknowledged)
{
    given_unacknowledged_at(2.6);
    hear_init(s, "a");
    forget(s);
    at(s, 4);
    expect(s, "");
    proof(s, 2.5);
    expect(s, "4.000 > vers asks\n" // the repeated query (X1)
              "4.000 > vers\n");
}
