// SPDX-License-Identifier: MIT
// Tests the situations in which the beacon rules are easiest to get wrong: a node wakes from a
// freeze and reads old messages, a newcomer meets a running group, or a history is ambiguous.
// Labels such as Y1 are rules of doc/protocol/beacons.md.
//
// Each test runs one node, m, and plays the other nodes. script.h explains the transcripts. The
// ring is m's own copy of the history, and its first node is the head. The cycle is 10 s and the
// gap 1.5 s. All values are 0, so the name that sorts first wins a collision.

#include "harness/test.h"
#include "script.h"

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

// Runs until `now` in a group in which h and k run actord. m sends its beacon at 10.5 s, and holds
// the turn from 12 s to 20.415 s.
static void given_own_turn_at(double now)
{
    join(s, "hk", hear_ping, 0, "h k m");
    at(s, now);
    forget(s);
}

// m is alone, and holds the turn from 6.25 s to 14.665 s. It has just sent its second beacon, at
// 13.08 s, to renew the turn (D2).
static void given_renewing(void)
{
    at(s, 1);
    link_up(s);
    at(s, 13.08);
    forget(s);
}

// --- After a freeze -----------------------------------------------------------------------------

FIXTURE(.set_up = set_up, .tear_down = tear_down);
CASE("After a freeze");

TEST(two_equal_beacons_read_together_after_a_freeze_are_one_turn)
{
    join(s, "h", hear_ping, 0, "h m");
    at(s, 10); // m's beacon is due at 10.5 s
    forget(s);
    sleep_until(s, 30);
    hear_ping(s, 0, "h"); // h sent this at 16 s, because m's beacon did not come
    hear_ping(s, 0, "h"); // a new beacon or a duplicate; they look the same
    at(s, 40);
    expect(s, "30.000   J4\n"
              "30.000   F4: h\n" // another turn
              "30.000   F4: h\n" // a duplicate
              "31.500 ping h\n"  // reported only once
              "31.500 slot h: h\n"
              "38.500 > ping m h\n" // cycle - gap after m read the beacons
              "40.000 tag slot=3 until=48.415\n"
              "40.000 slot m: m h\n");
}

TEST(duplicate_that_is_read_after_a_freeze_counts_as_a_new_turn)
{
    join(s, "h", hear_ping, 0, "h m");
    at(s, 3);
    sleep_until(s, 13);
    hear_ping(s, 0, "h m"); // a duplicate that arrived at 3 s; the mistake only costs time
    at(s, 23);
    expect(s, "13.000   J4\n"
              "13.000   F4: h\n"
              "14.500 ping h\n"
              "14.500 slot h: h\n"
              "21.500 > ping m h\n"
              "23.000 tag slot=3 until=31.415\n"
              "23.000 slot m: m h\n");
}

TEST(frozen_holder_ends_its_hold_before_it_handles_queued_beacons)
{
    given_own_turn_at(13);
    sleep_until(s, 40);
    hear_ping(s, 0, "h m k");
    hear_ping(s, 0, "h m k");
    at(s, 43);
    expect(s, "40.000   J4\n"
              "40.000 untag suspend\n" // before any other event
              "40.000   F1: h\n"
              "40.000   F4: h\n"
              "41.500 ping h\n"
              "41.500 slot h: h m\n");
}

TEST(node_frozen_past_its_slot_follows_a_queued_beacon_instead_of_sending)
{
    join(s, "hn", hear_ping, 0, "h n m");
    at(s, 10);
    forget(s);
    sleep_until(s, 14); // m's beacon was due at 10.5 s
    timer(s);
    hear_ping(s, 0, "n h"); // queued since 11 s
    at(s, 22.4);
    expect(s, "14.000   J4\n"
              "14.000   F1: n\n"
              "15.500 ping n\n"
              "15.500 slot n: n h\n");
}

TEST(node_frozen_past_its_slot_sends_a_gap_after_waking_if_nobody_else_has)
{
    join(s, "hn", hear_ping, 0, "h n m");
    at(s, 10);
    forget(s);
    sleep_until(s, 14);
    timer(s);
    at(s, 17);
    expect(s, "14.000   J4\n"
              "15.500 > ping m h n\n"
              "17.000 tag slot=2 until=25.415\n"
              "17.000 slot m: m h n\n");
}

TEST(node_frozen_while_pending_gets_no_hold)
{
    given_own_turn_at(11);
    sleep_until(s, 12.8);
    timer(s);
    at(s, 24);
    expect(s, "12.800   J4\n");
}

// --- A newcomer --------------------------------------------------------------------------------

CASE("A newcomer");

// m has joined by n's beacon. These responses to its `init` were sent before that beacon, and must
// not replace the ring, although h and k rank higher than n.
static const char *const older_rings[] = {"h k f", "k f n h"};

TEST(newcomer_ignores_a_late_hist_about_an_older_head, .loops = COUNT(older_rings))
{
    join(s, "", hear_ping, 0, "n h k f");
    hear_hist(s, 0, older_rings[_i]);
    at(s, 3.5);
    expect(s, "3.500 ping n\n"
              "3.500 slot n: n h k f\n");
}

// Another beacon arrives at 13.5 s, and collides with m's renewal. Its sender either knows no other
// node and is a partition of its own ("a", "x"), or is a newcomer that has received m's first
// beacon ("a m", "x m"). m's new turn stands if the renewal ranks higher. m keeps its hold only if
// neither of its two beacons must yield (Y1).
static const struct {
    const char *history, *transcript;
} newcomers[] = {
    {"a", "13.500   F2: a\n"
          "13.500 detag by a\n"
          "13.500 recover prio=0 replace=1 local: m remote: a\n"
          "13.500 > hist m\n"
          "13.500 > vers\n"},
    {"x", "13.500   F2: x\n" // x counts as a Python node, and learns from m's `hist` that it lost
          "13.500 > hist m\n"
          "13.500 recover prio=0 replace=0 local: m remote: x\n"
          "13.500 > vers\n"
          "14.580 renew slot=2 until=22.995\n"
          "14.580 slot m: m\n"},
    {"a m", "13.500   F2: a\n"
            "13.500 detag by a\n"},
    {"x m", "13.500   F2: x\n" // x's beacon has a predecessor, and m's has none (P1)
            "13.500 detag by x\n"},
};

TEST(renewal_that_collides_with_a_newcomer_stands_only_if_it_ranks_higher,
     .loops = COUNT(newcomers))
{
    given_renewing();
    at(s, 13.5);
    hear_ping(s, 0, newcomers[_i].history);
    at(s, 14.9);
    expect(s, newcomers[_i].transcript);
}

// Runs a second engine as a newcomer. It receives m's first beacon at 4.75 s, and sends its own at
// 13.25 s, before m's renewal of 13.08 s arrives. The renewal takes `renewal_s` to arrive, and the
// newcomer's beacon takes `beacon_s`. Asserts that the two nodes never hold the turn together.
static void run_collision(const char *newcomer, double renewal_s, double beacon_s)
{
    struct script *peer = script_new();
    script_config(peer)->name = name_of(newcomer);
    char history[] = {newcomer[0], ' ', 'm', '\0'};
    bool peer_has_received = false, m_has_received = false;

    at(peer, 4);
    link_up(peer);
    hear_vers(peer, "m", 5);
    at(peer, 4.75);
    hear_ping(peer, 0, "m");
    given_renewing();
    for (int centiseconds = 1308; centiseconds < 1700; centiseconds++) {
        double now = centiseconds / 100.0;
        at(peer, now);
        at(s, now);
        if (!peer_has_received && now >= 13.08 + renewal_s) {
            peer_has_received = true;
            hear_ping(peer, 0, "m");
        }
        if (!m_has_received && now >= 13.25 + beacon_s) {
            m_has_received = true;
            hear_ping(s, 0, history);
        }
        ck_assert(!is_tagged(s) || !is_tagged(peer));
    }
    ck_assert(has_line(transcript(peer), strcmp(newcomer, "a") == 0 ? "> ping a m" : "> ping x m"));
    script_free(peer);
}

static const char *const newcomer_names[] = {"a", "x"}; // one sorts before m, and one after

TEST(renewing_node_and_colliding_newcomer_never_hold_together, .loops = COUNT(newcomer_names))
{
    for (int renewal_ds = 2; renewal_ds < 15; renewal_ds++) {
        for (int beacon_ds = 0; beacon_ds < 15; beacon_ds++) {
            run_collision(newcomer_names[_i], renewal_ds / 10.0, beacon_ds / 10.0);
            tear_down();
            set_up();
        }
    }
}

// --- Ambiguous histories and lost beacons -------------------------------------------------------

CASE("Ambiguous histories and lost beacons");

// Such a `hist` may describe what followed m's previous turn. If it describes a new turn instead, m
// will also receive that turn's beacon, which then ends the hold.
static const struct {
    const char *actord, *ring, *history;
    double at;
} hists_while_holding[] = {
    {"hk", "h k m", "h m k", 12},
    {"h", "h m", "h m", 17.5},
    {"h", "h m", "h m", 20.4},
};

TEST(hist_that_names_the_holder_as_predecessor_does_not_end_its_hold,
     .loops = COUNT(hists_while_holding))
{
    join(s, hists_while_holding[_i].actord, hear_ping, 0, hists_while_holding[_i].ring);
    at(s, hists_while_holding[_i].at);
    forget(s);
    hear_hist(s, 0, hists_while_holding[_i].history);
    at(s, 20.415);
    expect(s, "20.415 untag end\n");
}

// h and k alternate, so each sends the same beacon again and again.
TEST(equal_beacons_of_alternating_nodes_each_begin_a_turn)
{
    join(s, "hk", hear_ping, 0, "h k");
    enable(s, false);
    for (int turn = 0; turn < 6; turn++) {
        double now = 10.5 + 17 * turn;
        at(s, now);
        forget(s);
        hear_ping(s, 0, "k h");
        expect_line(s, "  F1: k");
        at(s, now + 8.5);
        expect_line(s, "slot k: k h");
        hear_ping(s, 0, "h k");
        expect_line(s, "  F1: h");
    }
}

TEST(equal_beacon_after_a_lost_one_begins_another_turn_of_the_head)
{
    join(s, "hk", hear_ping, 0, "h k");
    enable(s, false);
    at(s, 19); // k's beacon at 10.5 s was lost
    forget(s);
    hear_ping(s, 0, "h k");
    at(s, 20.5);
    expect(s, "19.000   F4: h\n"
              "20.500 ping h\n"
              "20.500 slot h: h\n");
}

TEST(beacon_of_a_node_that_died_unreported_begins_a_normal_turn)
{
    join(s, "hnk", hear_ping, 0, "h n m k");
    at(s, 10.5);
    forget(s);
    hear_ping(s, 0, "k h n m"); // k dies after sending this, and m is not notified
    at(s, 20.5);
    expect(s, "10.500   F1: k\n"
              "12.000 ping k\n"
              "12.000 slot k: k h n m\n"
              "19.000 > ping m k h n\n"
              "20.500 tag slot=3 until=28.915\n"
              "20.500 slot m: m k h n\n");
}

// x's history ends with h. That may be h's previous turn, if x sends in the same slot as h. Or it
// may be h's current turn, if m has missed all turns since. The transcript must gain
// `expected_line` exactly at `until`.
static const struct {
    hear_turn *hear;
    double at, until;
    const char *expected_line;
} head_at_end[] = {
    {hear_ping, 4, 13.625, "> ping m h k n"}, // h wins the collision; m waits for x (X1)
    {hear_hist, 4, 12, "> ping m h k n"},
    {hear_hist, 9, 12, "> ping m h k n"},
    {hear_ping, 9, 10.5, "slot x: x k n m h full"}, // too late to collide, so x is the head
};

TEST(history_that_ends_with_the_head_is_followed_only_if_its_beacon_is_late,
     .loops = COUNT(head_at_end))
{
    join(s, "", hear_ping, 0, "h k n m");
    at(s, head_at_end[_i].at);
    head_at_end[_i].hear(s, 0, "x k n m h");
    at(s, head_at_end[_i].until - 0.001);
    ck_assert(!has_line(transcript(s), head_at_end[_i].expected_line));
    at(s, head_at_end[_i].until);
    expect_line(s, head_at_end[_i].expected_line);
}

TEST(outsider_catches_up_after_one_lost_beacon)
{
    join(s, "abcdefghijkl", hear_ping, 0, "a b c d e");
    at(s, 19); // m has missed e's beacon at 10.5 s
    expect_line(s, "slot a: a b c d e full");
    hear_ping(s, 0, "d e a b");
    at(s, 20.5);
    expect(s, "19.000   F1: d\n"
              "20.500 ping d\n"
              "20.500 slot d: d e a b c full\n");
}
