// SPDX-License-Identifier: MIT
// Tests when a node sends a `hist`, the message that carries its whole ring. The ring is the node's
// own copy of the history, and its first node is the head. There are three causes: a newcomer needs
// the ring (J1), two partitions have met and the other side's head has won (F3), or the node's own
// beacon has won a collision (F2). The labels are rules of doc/protocol/beacons.md.
//
// Each test runs one node, m, and plays all other nodes. script.h explains the transcripts. The
// cycle is 10 s and the gap 1.5 s.

#include "harness/test.h"
#include "script.h"

#include <stdio.h>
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

// m receives h's beacon with the value 5 at 2 s, and runs until 4 s. All other nodes are Python
// nodes. m is at position 2 on the ring, and its own beacon is due at 15 s.
static void given_head_h(void)
{
    join(s, "", hear_ping, 5, "h k m n");
    at(s, 4);
    forget(s);
}

// Runs until 13 s. m has sent its beacon at 10.5 s, and holds the turn until 20.415 s.
static void given_holding(void)
{
    join(s, "hk", hear_ping, 0, "h k m");
    at(s, 13);
    forget(s);
}

// A beacon with a high value arrives from another partition, and its sender a becomes the head
// (F3).
static void meet_other_partition(void)
{
    hear_ping(s, 9, "a y");
}

static void newcomer_joins(void)
{
    hear_init(s, "z");
}

// Runs until `until`, and returns the lines of the transcript in which m sends a `hist`.
static const char *hists(double until)
{
    static char sent[1024];
    size_t used = 0;
    at(s, until);
    const char *line = transcript(s);
    for (sent[0] = '\0'; *line != '\0'; line = strchr(line, '\n') + 1) {
        int len = (int)strcspn(line, "\n");
        if (strncmp(line + strcspn(line, " "), " > hist", 7) == 0) {
            used += (size_t)snprintf(sent + used, sizeof sent - used, "%.*s\n", len, line);
        }
    }
    return sent;
}

#define ck_hists(until, text) ck_assert_str_eq(hists(until), text)

// The two causes of a delayed `hist`.
static const struct {
    void (*action)(void);
} causes[] = {{meet_other_partition}, {newcomer_joins}};

// --- Delay and contents -------------------------------------------------------------------------

// The node at ring position p waits gap * (1 - 1/2^p), so that usually only one node responds.
static const struct stagger {
    const char *ring;
    double seconds;
} staggers[] = {
    {"h m k n", 0.75},
    {"h k m n", 1.125},
    {"h k n m", 1.3125},
    {"h k n o m", 1.40625},
};

static void ck_staggered_hist(void (*action)(void), const struct stagger *stagger)
{
    join(s, "", hear_ping, 0, stagger->ring);
    at(s, 4);
    action();
    char expected[64];
    snprintf(expected, sizeof expected, "%.3f > hist %s\n", 4 + stagger->seconds, stagger->ring);
    ck_hists(6, expected);
}

FIXTURE(.set_up = set_up, .tear_down = tear_down);
CASE("Delay and contents");

TEST(f3_hist_after_a_merge_is_delayed_by_ring_position, .loops = COUNT(staggers))
{
    ck_staggered_hist(meet_other_partition, &staggers[_i]);
}

TEST(j1_hist_for_a_newcomer_is_delayed_by_ring_position, .loops = COUNT(staggers))
{
    ck_staggered_hist(newcomer_joins, &staggers[_i]);
}

TEST(head_sends_its_hist_at_once, .loops = COUNT(causes))
{
    given_holding();
    causes[_i].action();
    ck_hists(13, "13.000 > hist m h k\n");
}

TEST(hist_has_the_whole_ring_regardless_of_splits, .loops = COUNT(causes))
{
    script_config(s)->params.nodes = 8;
    script_config(s)->params.splits = 1;
    join(s, "", hear_ping, 0, "h m k n o p q");
    at(s, 4);
    causes[_i].action();
    ck_hists(5, "4.750 > hist h m k n o p q\n");
}

// A packet needs 36 bytes, 1 for the value, and 3 for each name. Names that do not fit are omitted
// from the end of the ring, but the head is always sent.
TEST(hist_omits_the_names_that_do_not_fit_the_packet, .loops = 3)
{
    static const struct {
        size_t packet_max;
        const char *hist;
    } rows[] = {{36 + 1 + 12, "4.750 > hist h m k n\n"},
                {36 + 1 + 11, "4.750 > hist h m k\n"},
                {1, "4.750 > hist h\n"}};
    script_config(s)->packet_max = rows[_i].packet_max;
    join(s, "", hear_ping, 0, "h m k n");
    at(s, 4);
    newcomer_joins();
    ck_hists(5, rows[_i].hist);
}

// Another node may have sent its `hist` before the newcomer began to listen, so the head responds
// anyway. It does so at most once in a gap.
TEST(j1_head_responds_to_a_newcomer_despite_the_hist_of_another_node)
{
    given_holding();
    hear_hist(s, 0, "m h k");
    newcomer_joins();
    at(s, 13.5);
    hear_hist(s, 0, "m h k");
    newcomer_joins();
    at(s, 16);
    expect(s, "13.000 > vers\n"
              "13.000 > hist m h k\n"
              "14.500 > vers\n"
              "14.500 > hist m h k\n");
}

TEST(j1_hist_for_a_newcomer_has_the_value_of_the_head)
{
    given_head_h();
    newcomer_joins();
    ck_hists(6, "5.125 > hist h k m n\n");
    ck_assert_int_eq(sent_value(s), 5);
}

TEST(f3_losing_side_sends_its_old_ring_and_the_value_of_its_old_head)
{
    given_head_h();
    meet_other_partition();
    ck_hists(6, "5.125 > hist h k m n\n");
    ck_assert_int_eq(sent_value(s), 5);
}

TEST(f3_hist_from_another_partition_causes_no_hist)
{
    given_head_h();
    hear_hist(s, 9, "a y");
    ck_hists(6, "");
}

TEST(f3_newcomer_after_a_merge_receives_the_new_ring)
{
    given_head_h();
    hear_ping(s, 9, "a m");
    ck_hists(6, "5.125 > hist h k m n\n");
    newcomer_joins();
    ck_hists(8, "6.750 > hist a m k n\n");
    ck_assert_int_eq(sent_value(s), 9);
}

TEST(newcomer_does_not_postpone_a_scheduled_hist, .loops = COUNT(causes))
{
    given_head_h();
    causes[_i].action();
    at(s, 4.5);
    newcomer_joins();
    ck_hists(8, "5.125 > hist h k m n\n");
}

TEST(f3_newcomer_does_not_replace_the_scheduled_hist_of_a_merge)
{
    given_head_h();
    hear_ping(s, 9, "a m");
    newcomer_joins();
    ck_hists(8, "5.125 > hist h k m n\n");
}

// --- Cancelling a scheduled hist ----------------------------------------------------------------

CASE("Cancelling a scheduled hist");

static void next_turn_begins(void)
{
    hear_ping(s, 9, "A h y");
}

static void h_takes_another_turn(void)
{
    hear_ping(s, 6, "h k m n");
}

static void a_takes_another_turn(void)
{
    hear_ping(s, 6, "a y");
}

static void receive_hist_about_h(void)
{
    hear_hist(s, 5, "h k m n");
}

static void disable_and_enable(void)
{
    enable(s, false);
    enable(s, true);
}

static void reconnect(void)
{
    link_down(s);
    link_up(s);
}

// Each row cancels the `hist` for a newcomer, when h is the head, and the `hist` after a merge,
// when a is.
static const struct {
    void (*after_newcomer)(void), (*after_merge)(void);
} cancellations[] = {
    {next_turn_begins, next_turn_begins},
    {h_takes_another_turn, a_takes_another_turn},
    {receive_hist_about_h, receive_hist_about_h},
    {disable_and_enable, disable_and_enable},
    {reconnect, reconnect},
};

// `cause` schedules a `hist` for 9.625 s. Asserts that `action`, at 9.5 s, cancels it.
static void ck_cancels(void (*cause)(void), void (*action)(void))
{
    given_head_h();
    at(s, 8.5);
    cause();
    at(s, 9.5);
    action();
    ck_hists(13, "");
}

TEST(j1_hist_for_a_newcomer_is_cancelled_when_it_becomes_obsolete, .loops = COUNT(cancellations))
{
    ck_cancels(newcomer_joins, cancellations[_i].after_newcomer);
}

TEST(f3_hist_after_a_merge_is_cancelled_when_it_becomes_obsolete, .loops = COUNT(cancellations))
{
    ck_cancels(meet_other_partition, cancellations[_i].after_merge);
}

TEST(own_beacon_cancels_the_response_to_a_newcomer)
{
    given_head_h();
    at(s, 14.5);
    newcomer_joins();
    ck_hists(18, "");
}

TEST(j4_late_timer_cancels_a_scheduled_hist, .loops = COUNT(causes))
{
    given_head_h();
    causes[_i].action();
    sleep_until(s, 5.125 + 0.751);
    ck_hists(10, "");
}

TEST(f3_hist_about_the_old_head_cancels_the_hist_after_a_merge)
{
    given_head_h();
    hear_ping(s, 9, "a y");
    hear_hist(s, 5, "h k m n");
    ck_hists(8, "");
}

TEST(f3_hist_about_the_new_head_does_not_cancel_the_hist_after_a_merge)
{
    given_head_h();
    hear_ping(s, 9, "a y");
    hear_hist(s, 9, "a y");
    ck_hists(8, "5.125 > hist h k m n\n");
}

TEST(hist_about_another_head_does_not_cancel_a_scheduled_hist, .loops = COUNT(causes))
{
    given_head_h();
    causes[_i].action();
    hear_hist(s, 0, "k m");
    ck_hists(8, "5.125 > hist h k m n\n");
}

TEST(duplicate_of_the_heads_beacon_does_not_cancel_a_scheduled_hist, .loops = COUNT(causes))
{
    join(s, "", hear_ping, 5, "h k m n");
    causes[_i].action();
    at(s, 3);
    hear_ping(s, 5, "h k m n");
    ck_hists(8, "3.125 > hist h k m n\n");
}

// --- Rate limits --------------------------------------------------------------------------------

CASE("Rate limits");

// m receives a `hist` about h at 4 s, and meets another partition at `met`.
static const struct {
    double met;
    const char *hists;
} met[] = {
    {4, ""},
    {6.999, ""},
    {7, "8.125 > hist h k m n\n"},
};

TEST(f3_merge_causes_no_hist_within_two_gaps_of_a_received_one, .loops = COUNT(met))
{
    given_head_h();
    receive_hist_about_h();
    at(s, met[_i].met);
    meet_other_partition();
    ck_hists(14, met[_i].hists);
}

// m sends a `hist` about h at 5.125 s. h then becomes the head again with a higher value, and loses
// to a third partition at `beaten_at`.
static const struct {
    double beaten_at;
    const char *hists;
} second_merges[] = {
    {8.124, ""},
    {8.125, "9.250 > hist h k m n y\n"},
};

TEST(f3_merge_causes_no_hist_within_two_gaps_of_own_hist, .loops = COUNT(second_merges))
{
    given_head_h();
    meet_other_partition();
    at(s, 5.2);
    hear_ping(s, 10, "h k m n");
    at(s, second_merges[_i].beaten_at);
    forget(s);
    hear_ping(s, 11, "b z");
    ck_hists(12, second_merges[_i].hists);
}

TEST(f3_duplicate_beacons_do_not_postpone_the_hist_after_a_merge)
{
    given_head_h();
    for (int half = 8; half <= 10; half++) {
        at(s, half / 2.0);
        meet_other_partition();
    }
    ck_hists(9, "5.125 > hist h k m n\n");
}

TEST(f3_node_that_is_no_longer_ready_drops_its_scheduled_hist, .loops = COUNT(causes))
{
    given_head_h();
    causes[_i].action();
    set_value(s, -1);
    ck_hists(9, "");
}

TEST(f3_rate_limit_applies_to_each_head_separately)
{
    given_head_h();
    at(s, 9);
    receive_hist_about_h();
    hear_ping(s, 0, "n h k m");
    meet_other_partition();
    ck_hists(14, "10.312 > hist n h k m\n");
}

// m receives a `hist` about h at 4 s, and a newcomer joins at `started`. The newcomer may have
// missed that `hist`, so m's response is delayed and not dropped.
static const struct {
    double started;
    const char *hists;
} started[] = {
    {4, "5.500 > hist h k m n\n"}, // one gap after the received `hist`
    {4.25, "5.500 > hist h k m n\n"},
    {4.5, "5.625 > hist h k m n\n"},
};

TEST(j1_response_to_a_newcomer_waits_a_gap_after_the_last_hist, .loops = COUNT(started))
{
    given_head_h();
    receive_hist_about_h();
    at(s, started[_i].started);
    newcomer_joins();
    ck_hists(8, started[_i].hists);
}

// Runs until 10.6 s. m has sent its beacon at 10.5 s, and is the head.
static void given_pending(void)
{
    join(s, "hk", hear_ping, 0, "h k m");
    at(s, 10.6);
    forget(s);
}

static void collide(void)
{
    hear_ping(s, 0, "x h k"); // x loses against m (F2)
}

static void collide_with_other_partition(void)
{
    hear_ping(s, 0, "x y");
}

static void receive_hist_about_m(void)
{
    hear_hist(s, 0, "m h k");
}

// Each action makes m send or receive a `hist` about its own turn, at 10.6 s.
static const struct {
    void (*action)(void);
    const char *hists;
} first_events[] = {
    {collide, "10.600 > hist m h k\n"},
    {collide_with_other_partition, "10.600 > hist m h k\n"},
    {newcomer_joins, "10.600 > hist m h k\n"},
    {receive_hist_about_m, ""},
};

TEST(f2_head_sends_a_hist_after_a_collision_at_most_once_in_two_gaps, .loops = COUNT(first_events))
{
    given_pending();
    first_events[_i].action();
    at(s, 13.599);
    collide();
    ck_hists(13.599, first_events[_i].hists);
    at(s, 13.6);
    collide();
    ck_hists(13.6, "13.600 > hist m h k\n");
}

// --- During a pause -----------------------------------------------------------------------------

CASE("During a pause");

// A beacon under m's own name makes m send nothing for 2 gap (J5).
static void start_pause(void)
{
    hear_ping(s, 0, "m y");
}

TEST(scheduled_hist_waits_for_the_end_of_a_pause, .loops = COUNT(causes))
{
    given_head_h();
    start_pause();
    causes[_i].action();
    ck_hists(10, "7.000 > hist h k m n\n");
}

TEST(f2_head_sends_no_hist_for_a_collision_during_a_pause)
{
    given_pending();
    start_pause();
    at(s, 13.599);
    collide();
    ck_hists(13.599, "");
    at(s, 13.6);
    collide();
    ck_hists(13.6, "13.600 > hist m h k\n");
}
