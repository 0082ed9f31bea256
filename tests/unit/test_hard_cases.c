// SPDX-License-Identifier: MIT
// The known hard cases of doc/protocol, one scenario or two each, but for those that need presence
// or the roster. Values are 0 where nothing else is said: the name that sorts first is the better.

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

// Ours are h and k. m spoke at 10.5, and is tagged from 12 to 20.415.
static void tagged(double now)
{
    join(s, "hk", hear_ping, 0, "h k m");
    at(s, now);
    forget(s);
}

// Nobody else is there: tagged from 6.25 to 14.665, spoke again at 13.08.
static void renewing(void)
{
    at(s, 1);
    link_up(s);
    at(s, 13.08);
    forget(s);
}

// --- Frozen and thawed -------------------------------------------------------------------------

FIXTURE(.set_up = set_up, .tear_down = tear_down);
CASE("Frozen and thawed");

TEST(a_beacon_with_the_contents_of_the_last_one_read_in_one_instant_with_it_after_a_thaw)
{
    join(s, "h", hear_ping, 0, "h m");
    at(s, 10); // m would have spoken at 10.5
    forget(s);
    sleep_until(s, 30);
    hear_ping(s, 0, "h"); // of 16, since nobody answered
    hear_ping(s, 0, "h"); // of 30, or the same once more: who could tell?
    at(s, 40);
    expect(s, "30.000   J4\n"
              "30.000   F4: h\n" // another turn
              "30.000   F4: h\n" // a copy
              "31.500 ping h\n"  // once
              "31.500 slot h: h\n"
              "38.500 > ping m h\n" // cycle - gap after the last of them
              "40.000 tag slot=3 until=48.415\n"
              "40.000 slot m: m h\n");
}

TEST(copies_judged_by_contents_after_a_thaw)
{
    join(s, "h", hear_ping, 0, "h m");
    at(s, 3);
    sleep_until(s, 13);
    hear_ping(s, 0, "h m"); // came at 3, and is no copy by the clock: that only costs time
    at(s, 23);
    expect(s, "13.000   J4\n"
              "13.000   F4: h\n"
              "14.500 ping h\n"
              "14.500 slot h: h\n"
              "21.500 > ping m h\n"
              "23.000 tag slot=3 until=31.415\n"
              "23.000 slot m: m h\n");
}

TEST(a_tagged_node_reads_copies_after_a_thaw)
{
    tagged(13);
    sleep_until(s, 40);
    hear_ping(s, 0, "h m k");
    hear_ping(s, 0, "h m k");
    at(s, 43);
    expect(s, "40.000   J4\n"
              "40.000 untag suspend\n" // before anything else
              "40.000   F1: h\n"
              "40.000   F4: h\n"
              "41.500 ping h\n"
              "41.500 slot h: h m\n");
}

TEST(a_frozen_node_whose_own_deadline_passed)
{
    join(s, "hn", hear_ping, 0, "h n m");
    at(s, 10);
    forget(s);
    sleep_until(s, 14); // m's turn was at 10.5
    timer(s);
    hear_ping(s, 0, "n h"); // it has waited to be read since 11
    at(s, 22.4);
    expect(s, "14.000   J4\n"
              "14.000   F1: n\n"
              "15.500 ping n\n"
              "15.500 slot n: n h\n");
}

TEST(a_frozen_node_whose_own_deadline_passed_speaks_one_gap_later_when_nobody_did)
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

TEST(a_frozen_node_that_was_pending_leads_nothing)
{
    tagged(11);
    sleep_until(s, 12.8);
    timer(s);
    at(s, 24);
    expect(s, "12.800   J4\n");
}

// --- A newcomer --------------------------------------------------------------------------------

CASE("A newcomer");

// Sent before n spoke; h and k are better than n. They tell nothing that n's beacon did not.
static const char *const older[] = {"h k f", "k f n h"};

TEST(an_answer_that_would_pull_a_newcomer_back_to_an_older_head, .loops = COUNT(older))
{
    join(s, "", hear_ping, 0, "n h k f");
    hear_hist(s, 0, older[_i]);
    at(s, 3.5);
    expect(s, "3.500 ping n\n"
              "3.500 slot n: n h k f\n");
}

// The outcome of m's renewal, of 13.08, when the beacon of another crosses it at 13.5. The other
// has heard of nobody, and is an island of its own ("a", "x"); or it is a newcomer that heard m's
// beacon of 4.75 ("a m", "x m"). The new turn stands where the renewal is the better beacon. The
// tag stands only where both beacons of m allow that (Y1).
static const struct {
    const char *history, *transcript;
} newcomers[] = {
    {"a", "13.500   F2: a\n"
          "13.500 detag by a\n"
          "13.500 recover prio=0 replace=1 local: m remote: a\n"
          "13.500 > hist m\n"
          "13.500 > vers\n"},
    {"x", "13.500   F2: x\n" // a Python node, as far as is known, which will take m's hist
          "13.500 > hist m\n"
          "13.500 recover prio=0 replace=0 local: m remote: x\n"
          "13.500 > vers\n"
          "14.580 renew slot=2 until=22.995\n"
          "14.580 slot m: m\n"},
    {"a m", "13.500   F2: a\n"
            "13.500 detag by a\n"},
    {"x m", "13.500   F2: x\n" // it knows of somebody, and m does not (P1)
            "13.500 detag by x\n"},
};

TEST(a_renewal_that_crosses_a_newcomer, .loops = COUNT(newcomers))
{
    renewing();
    at(s, 13.5);
    hear_ping(s, 0, newcomers[_i].history);
    at(s, 14.9);
    expect(s, newcomers[_i].transcript);
}

// The newcomer heard the first beacon of the lone one at once, and spoke at 13.25, before it heard
// the second one, of 13.08; these two beacons are under way for so long. Two are never tagged.
static void cross(const char *newcomer, double renewal_s, double beacon_s)
{
    struct script *n = script_new();
    script_config(n)->name = name_of(newcomer);
    char history[] = {newcomer[0], ' ', 'm', '\0'};
    bool n_heard = false, m_heard = false;

    at(n, 4);
    link_up(n);
    hear_vers(n, "m", 5);
    at(n, 4.75);
    hear_ping(n, 0, "m");
    renewing();
    for (int centiseconds = 1308; centiseconds < 1700; centiseconds++) {
        double now = centiseconds / 100.0;
        at(n, now);
        at(s, now);
        if (!n_heard && now >= 13.08 + renewal_s) {
            n_heard = true;
            hear_ping(n, 0, "m");
        }
        if (!m_heard && now >= 13.25 + beacon_s) {
            m_heard = true;
            hear_ping(s, 0, history);
        }
        ck_assert(!is_tagged(s) || !is_tagged(n));
    }
    ck_assert(has_line(transcript(n), strcmp(newcomer, "a") == 0 ? "> ping a m" : "> ping x m"));
    script_free(n);
}

static const char *const newcomer_names[] = {"a", "x"}; // the better one, and the worse

TEST(a_lone_nodes_renewal_that_crosses_a_newcomers_beacon, .loops = COUNT(newcomer_names))
{
    for (int renewal_ds = 2; renewal_ds < 15; renewal_ds++) {
        for (int beacon_ds = 0; beacon_ds < 15; beacon_ds++) {
            cross(newcomer_names[_i], renewal_ds / 10.0, beacon_ds / 10.0);
            tear_down();
            set_up();
        }
    }
}

// --- Who follows whom --------------------------------------------------------------------------

CASE("Who follows whom");

// A hist that names m as predecessor does not end m's tag. The hist may speak of m's turn before.
// Otherwise m will hear the beacon that the hist speaks of, and that one ends the tag.
static const struct {
    const char *ours, *ring, *history;
    double at;
} while_tagged[] = {
    {"hk", "h k m", "h m k", 12},
    {"h", "h m", "h m", 17.5},
    {"h", "h m", "h m", 20.4},
};

TEST(a_hist_that_names_me_as_predecessor_while_i_am_tagged, .loops = COUNT(while_tagged))
{
    join(s, while_tagged[_i].ours, hear_ping, 0, while_tagged[_i].ring);
    at(s, while_tagged[_i].at);
    forget(s);
    hear_hist(s, 0, while_tagged[_i].history);
    at(s, 20.415);
    expect(s, "20.415 untag end\n");
}

TEST(a_ring_whose_contents_repeat_every_few_slots)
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

TEST(a_ring_whose_contents_repeat_every_few_slots_and_a_beacon_is_lost)
{
    join(s, "hk", hear_ping, 0, "h k");
    enable(s, false);
    at(s, 19); // k's beacon, at 10.5, was lost
    forget(s);
    hear_ping(s, 0, "h k");
    at(s, 20.5);
    expect(s, "19.000   F4: h\n"
              "20.500 ping h\n"
              "20.500 slot h: h\n");
}

TEST(a_beacon_in_flight_when_its_sender_died)
{
    join(s, "hnk", hear_ping, 0, "h n m k");
    at(s, 10.5);
    forget(s);
    hear_ping(s, 0, "k h n m"); // k is dead already
    at(s, 20.5);
    expect(s, "10.500   F1: k\n"
              "12.000 ping k\n"
              "12.000 slot k: k h n m\n"
              "19.000 > ping m k h n\n"
              "20.500 tag slot=3 until=28.915\n"
              "20.500 slot m: m k h n\n");
}

// x spoke in h's place, or after it. It has h at the end of its ring, from h's turn before.
static const struct {
    hear_turn *hear;
    double at, until;
    const char *then;
} in_its_place[] = {
    {hear_ping, 4, 13.625, "> ping m h k n"}, // the better one stays; X1: x is waited for
    {hear_hist, 4, 12, "> ping m h k n"},
    {hear_hist, 9, 12, "> ping m h k n"},
    {hear_ping, 9, 10.5, "slot x: x k n m h full"}, // the next turn, or one later
};

TEST(n_just_above_nodes_where_my_head_stands_again_at_the_end_of_the_history,
     .loops = COUNT(in_its_place))
{
    join(s, "", hear_ping, 0, "h k n m");
    at(s, in_its_place[_i].at);
    in_its_place[_i].hear(s, 0, "x k n m h");
    at(s, in_its_place[_i].until - 0.001);
    ck_assert(!has_line(transcript(s), in_its_place[_i].then));
    at(s, in_its_place[_i].until);
    expect_line(s, in_its_place[_i].then);
}

TEST(one_lost_beacon_in_a_large_group)
{
    join(s, "abcdefghijkl", hear_ping, 0, "a b c d e");
    at(s, 19); // e spoke at 10.5, unheard by this outsider
    expect_line(s, "slot a: a b c d e full");
    hear_ping(s, 0, "d e a b");
    at(s, 20.5);
    expect(s, "19.000   F1: d\n"
              "20.500 ping d\n"
              "20.500 slot d: d e a b c full\n");
}
