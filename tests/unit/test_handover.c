// SPDX-License-Identifier: MIT
// The hand-over before the cycle has ended (H2, H1; W2: how long it is pending), and the
// holder's word to one that comes back (H3). All values are 0 unless said otherwise, so that of two
// nodes the one is better whose name sorts first.

#include "harness/test.h"
#include "script.h"

#include <stdio.h>
#include <stdlib.h>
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

// --- Situations to begin with ------------------------------------------------------------------

// h took its turn at 2, after k, which is ours as well. m is the last of the ring: it would speak
// at 10.5, without a hint.
static void follows_h(double now)
{
    join(s, "hk", hear_ping, 0, "h k m");
    at(s, now);
    forget(s);
}

// m spoke at 10.5: pending until 12, tagged until 20.415.
static void spoke_at_10_5(double now)
{
    follows_h(now);
}

// h is reported gone at 5, and m has spoken then: pending until 6.5, tagged until 14.915.
static void handed_over(double now)
{
    follows_h(5);
    gone(s, "h");
    at(s, now);
    forget(s);
}

// When m speaks first, until then; 0: it does not.
static double beacon_by(double until)
{
    at(s, until);
    for (const char *line = transcript(s); *line != '\0'; line = strchr(line, '\n') + 1) {
        if (strncmp(line + strcspn(line, " "), " > ping", 7) == 0) {
            return strtod(line, NULL);
        }
    }
    return 0;
}

#define ck_speaks_at(seconds) ck_assert_double_eq_tol(beacon_by((seconds) + 2), seconds, 0.0005)

// --- H2: when each one speaks ------------------------------------------------------------------

FIXTURE(.set_up = set_up, .tear_down = tear_down);
CASE("H2: when each one speaks");

TEST(h2_place_0_speaks_at_once)
{
    follows_h(5);
    gone(s, "h");
    at(s, 15);
    expect(s, "5.000 > vers follows h\n"
              "5.000 > ping m h k\n"
              "6.500 tag slot=2 until=14.915\n"
              "6.500 slot m: m h k\n"
              "14.915 untag end\n");
}

static const struct {
    const char *ours, *ring;
    double at;
} places[] = {
    {"h", "h m", 5},      // place 0
    {"hk", "h k m", 5},   // from the end of the ring
    {"hk", "h m k", 6.5}, // and a gap more for each place
    {"hkno", "h m k n o", 9.5},
    {"", "h m k", 6.5}, // the same with Python nodes
    {"hk", "h k", 5},   // the newcomer that is expected
    {"hx", "h m", 6.5}, // comes before the ring
};

// A2: a process that slept reads the good-bye, and then that k has led since.
TEST(h2_but_not_before_it_has_read_what_waits)
{
    follows_h(5);
    more_waits(s, true);
    hear_left(s, "h", 5);
    more_waits(s, false);
    hear_ping(s, 0, "k h m");
    ck_assert(strstr(transcript(s), "> ping") == NULL);
}

TEST(h2_each_place_comes_a_gap_after_the_one_before, .loops = COUNT(places))
{
    join(s, places[_i].ours, hear_ping, 0, places[_i].ring);
    at(s, 5);
    gone(s, "h");
    ck_speaks_at(places[_i].at);
}

// By their hashes: a z v d j r u ... m y x n ... b. z is expected, the next four stand behind the
// ring.
static const struct {
    const char *ours, *ring;
    double at;
} behind[] = {
    {"az", "a", 6.5}, {"azv", "a", 8}, {"azvdj", "a", 11}, {"abz", "a b", 8}, {"abzv", "a b", 9.5},
};

TEST(h2_behind_the_line_stand_those_who_would_be_expected_next, .loops = COUNT(behind))
{
    join(s, behind[_i].ours, hear_ping, 0, behind[_i].ring);
    at(s, 5);
    gone(s, "a");
    ck_speaks_at(behind[_i].at);
}

// Also when it is there, and has only said that its turn is over.
TEST(h2_so_they_do_when_the_head_goes_on_living)
{
    join(s, "abz", hear_ping, 0, "a b");
    at(s, 5);
    hear_heir(s, "a", "q");
    ck_speaks_at(8);
}

// Five places are before theirs.
TEST(h2_anybody_else_comes_after_those_spread_over_a_gap)
{
    join(s, "azvdjr", hear_ping, 0, "a");
    at(s, 5);
    gone(s, "a");
    double at_s = beacon_by(16);
    ck_assert_double_ge(at_s, 12.5);
    ck_assert_double_le(at_s, 14);
}

static double beacon_of(const char *name)
{
    tear_down();
    set_up();
    script_config(s)->name = name_of(name);
    join(s, "azvdjr", hear_ping, 0, "a");
    at(s, 5);
    gone(s, "a");
    return beacon_by(16);
}

TEST(h2_each_at_a_time_of_its_own)
{
    double difference = beacon_of("m") - beacon_of("y");
    ck_assert_double_ge(difference * difference, 0.01 * 0.01);
}

static void be_disabled(void)
{
    enable(s, false);
}

static void be_without_a_value(void)
{
    set_value(s, -1);
}

static void be_on_the_line(void)
{
}

static const struct {
    void (*become)(void);
    double at;
} readiness[] = {{be_on_the_line, 5}, {be_disabled, 0}, {be_without_a_value, 0}};

TEST(h2_only_who_may_lead_speaks, .loops = COUNT(readiness))
{
    follows_h(3);
    readiness[_i].become();
    at(s, 5);
    gone(s, "h");
    ck_assert_double_eq_tol(beacon_by(20), readiness[_i].at, 0.0005);
}

static const struct {
    const char *unready, *gone;
    double at;
} absent[] = {{"", "", 8}, {"k", "", 6.5}, {"", "k", 6.5}, {"k", "n", 5}};

TEST(h2_who_cannot_lead_or_is_gone_has_no_place, .loops = COUNT(absent))
{
    join(s, "hkn", hear_ping, 0, "h m k n");
    if (*absent[_i].unready != '\0') {
        hear_unready(s, absent[_i].unready);
    }
    at(s, 5);
    if (*absent[_i].gone != '\0') {
        gone(s, absent[_i].gone);
    }
    gone(s, "h");
    ck_speaks_at(absent[_i].at);
}

// h's turn is heard at 4, or a hist of it.
static const struct {
    hear_turn *hear;
    double gone, at;
} first_gap[] = {
    {hear_ping, 4, 5.5}, {hear_ping, 5.499, 5.5}, {hear_ping, 5.5, 5.5},
    {hear_hist, 4, 5.5}, {hear_hist, 5.6, 5.6},
};

TEST(h2_nobody_speaks_within_one_gap_of_the_heads_beacon_or_hist, .loops = COUNT(first_gap))
{
    at(s, 1);
    link_up(s);
    hear_vers(s, "h", 5);
    hear_vers(s, "k", 5);
    at(s, 4);
    first_gap[_i].hear(s, 0, "h k m");
    forget(s);
    at(s, first_gap[_i].gone);
    gone(s, "h");
    ck_speaks_at(first_gap[_i].at);
}

// h took its turn at 2. The link is up since 1, so m listens until 4.75.
static const struct {
    double gone, at;
} while_listening[] = {{2, 4.75}, {4.749, 4.75}, {4.75, 4.75}, {4.8, 4.8}};

TEST(h2_nor_before_it_has_listened, .loops = COUNT(while_listening))
{
    follows_h(while_listening[_i].gone);
    gone(s, "h");
    ck_speaks_at(while_listening[_i].at);
}

CASE("W1: while beacons may cross");

// k has spoken before h, which took over from it at 7.5. m is the last of the ring in each case.
static const struct {
    double k_spoke;
    int value;
    double at;
} others[] = {
    {5.624, 0, 9},     // a gap after h, which m names
    {5.626, 0, 9.001}, // 2.25 gap after k
    {6, 0, 9.375},
    {6, -1, 9}, // it led nothing
};

TEST(w1_nobody_speaks_while_its_beacon_might_cross_that_of_another_than_the_head,
     .loops = COUNT(others))
{
    join(s, "hk", hear_ping, 0, "h m k");
    at(s, others[_i].k_spoke);
    hear_ping(s, others[_i].value, "k h m");
    at(s, 7.5);
    hear_follows(s, "h", "k");
    hear_ping(s, 0, "h k m");
    forget(s);
    gone(s, "h");
    ck_speaks_at(others[_i].at);
}

CASE("H2: when each one speaks");

static const struct {
    const char *ring;
    double gone, at;
} last_gaps[] = {
    {"h k m", 9, 9},
    {"h k m", 10.499, 10.499}, // cycle - gap after h's beacon: its own time
    {"h m k", 9, 10.5},
    {"h m k", 12, 13.5}, // not 1.5 gap after the cycle
};

TEST(h2_it_does_so_until_the_end_of_the_turn, .loops = COUNT(last_gaps))
{
    join(s, "hk", hear_ping, 0, last_gaps[_i].ring);
    at(s, last_gaps[_i].gone);
    gone(s, "h");
    ck_speaks_at(last_gaps[_i].at);
}

// A Python head might take the beacon for the next turn from 7.4575 + gap on, and does not read
// that m follows it. A Python node is followed at the end of the cycle.
static const struct {
    hear_turn *hear;
    double gone, at;
} deaf_to_follows[] = {
    {hear_ping, 7.372, 7.372},
    {hear_ping, 7.373, 12},
    {hear_hist, 5, 12},
};

TEST(h2_a_head_that_does_not_read_it_is_followed_late_in_its_turn_only_in_time,
     .loops = COUNT(deaf_to_follows))
{
    join(s, "k", deaf_to_follows[_i].hear, 0, "h k m");
    at(s, deaf_to_follows[_i].gone);
    gone(s, "h");
    ck_speaks_at(deaf_to_follows[_i].at);
}

// --- W2 ------------------------------------------------------------------------------------------

CASE("W2: how long it is pending");

// How h's turn is known makes no difference.
static const struct {
    hear_turn *hear;
    double gone;
} pending[] = {{hear_ping, 5}, {hear_ping, 9}, {hear_hist, 5}, {hear_hist, 9}};

TEST(w2_who_follows_the_head_before_its_time_says_so_and_is_pending_for_a_gap,
     .loops = COUNT(pending))
{
    join(s, "hk", pending[_i].hear, 0, "h k m");
    at(s, pending[_i].gone);
    forget(s);
    gone(s, "h");
    expect_line(s, "> vers follows h");
    at(s, pending[_i].gone + 1.499);
    ck_assert(!is_tagged(s));
    at(s, pending[_i].gone + 1.5);
    ck_assert(is_tagged(s));
}

TEST(w2_a_holder_that_is_followed_ends_its_tag)
{
    spoke_at_10_5(13);
    hear_follows(s, "k", "h");
    expect(s, "");
    hear_follows(s, "k", "m");
    expect(s, "13.000 untag handover\n");
}

TEST(w2_one_that_is_pending_goes_by_the_beacon_that_follows_it)
{
    spoke_at_10_5(11);
    hear_follows(s, "k", "m");
    at(s, 12);
    ck_assert(is_tagged(s));
}

// The cycle has ended: nothing is handed over.
TEST(w2_a_turn_in_its_own_time_is_pending_for_a_gap)
{
    follows_h(5);
    at(s, 10.5);
    expect(s, "10.500 > ping m h k\n");
    at(s, 11.999);
    ck_assert(!is_tagged(s));
    at(s, 12);
    ck_assert(is_tagged(s));
}

CASE("H2: when each one speaks");

static void it_starts_anew(void)
{
    hear_init(s, "h");
}

static void it_cannot_lead(void)
{
    hear_unready(s, "h");
}

static void it_says_good_bye(void)
{
    hear_left(s, "h", 5);
}

static void it_gives_its_turn_away(void)
{
    hear_heir(s, "h", "m");
}

static void it_says_who_it_is(void)
{
    hear_vers(s, "h", 5);
}

static void it_asks(void)
{
    hear_question(s, "h");
}

static void another_starts_anew(void)
{
    hear_init(s, "k");
}

static void another_cannot_lead(void)
{
    hear_unready(s, "k");
}

static void another_says_good_bye(void)
{
    hear_left(s, "k", 5);
}

static void another_gives(void)
{
    hear_heir(s, "k", "m");
}

static void another_is_gone(void)
{
    gone(s, "k");
}

static const struct {
    void (*say)(void);
    double at;
} words[] = {
    {it_starts_anew, 10.5},      {it_cannot_lead, 5},         {it_says_good_bye, 5},
    {it_gives_its_turn_away, 5}, {it_says_who_it_is, 10.5},   {it_asks, 10.5},
    {another_starts_anew, 10.5}, {another_cannot_lead, 10.5}, {another_says_good_bye, 10.5},
    {another_gives, 10.5},       {another_is_gone, 10.5},
};

TEST(h2_the_head_may_say_itself_that_its_turn_is_over, .loops = COUNT(words))
{
    follows_h(5);
    words[_i].say();
    ck_speaks_at(words[_i].at);
}

TEST(h2_who_could_not_lead_has_no_turn_to_end)
{
    join(s, "hk", hear_ping, -1, "h k m");
    at(s, 4);
    hear_unready(s, "h");
    ck_speaks_at(10.5);
}

TEST(h2_a_turn_that_was_given_up_stays_so)
{
    join(s, "hk", hear_ping, 0, "h m k"); // m is at place 1
    at(s, 4);
    hear_unready(s, "h");
    at(s, 5);
    hear_vers(s, "h", 5); // enabled again
    here(s, "h", 5);
    ck_speaks_at(5.5);
}

TEST(h2_my_own_turn_is_handed_over_by_others)
{
    spoke_at_10_5(13);
    gone(s, "m");
    at(s, 14);
    expect(s, "");
    ck_assert(is_tagged(s));
}

TEST(h2_who_hands_over_is_handed_over_from)
{
    handed_over(7);
    hear_follows(s, "k", "m");
    hear_ping(s, 0, "k m h"); // it was told that m is gone: a lie
    gone(s, "k");             // the truth
    at(s, 9);
    expect(s, "7.000 untag handover\n"
              "7.000   F1: k\n"
              "8.500 ping k\n"
              "8.500 slot k: k m h\n"
              "8.500 > vers follows k\n"
              "8.500 > ping m k\n");
}

// --- H2: while the link is down, or has come back ----------------------------------------------

CASE("H2: while the link is down, or has come back");

// The ring of a node that listens may be long over. Words about its old head are no news of the
// group that it will hear of.
TEST(h2_who_listens_hands_nothing_over)
{
    follows_h(3);
    hear_ping(s, 0, "x h n"); // it has crossed h's beacon: h stands, and x is remembered
    link_down(s);
    at(s, 5);
    link_up(s);
    forget(s);
    hear_init(s, "h");
    gone(s, "h");
    at(s, 8);
    expect(s, "5.000 > vers\n" // M1
              "6.500 > vers asks\n");
    hear_ping(s, 0, "k h m");
    expect(s, "8.000   J1: k\n");
}

TEST(h2_whoever_it_hears_of_may_be_gone_already)
{
    at(s, 1);
    link_up(s);
    hear_vers(s, "h", 5);
    gone(s, "h");
    at(s, 3);
    hear_hist(s, 0, "h m k");
    ck_speaks_at(6); // a gap after the hist, and k has a place before m's
}

// --- H1: what was in flight --------------------------------------------------------------------

CASE("H1: what was in flight");

static const struct {
    double gone, at;
} in_flight[] = {
    {10, 11.499 + 3},        // a gap after k's beacon, and n has a place before m's
    {9.999, 11.499 + 12.25}, // k lives: 1.5 gap after the cycle
};

TEST(h1_a_beacon_within_a_gap_was_in_flight_and_is_handed_over_from, .loops = COUNT(in_flight))
{
    join(s, "hkn", hear_ping, 0, "h m n k");
    at(s, in_flight[_i].gone);
    gone(s, "k");
    at(s, 11.499);
    hear_ping(s, 0, "k h m n");
    expect_line(s, "  F1: k");
    ck_speaks_at(in_flight[_i].at);
}

TEST(h1_so_was_a_turn_that_the_head_took_after_its_own)
{
    join(s, "hkn", hear_ping, 0, "h m k n");
    at(s, 4);
    gone(s, "h");
    at(s, 5.4);
    hear_ping(s, 1, "h m k");
    expect_line(s, "  F4: h");
    ck_speaks_at(5.4 + 4.5); // a gap after it; n, which has left the ring, and k are before m
}

static void h_takes_another_turn(void)
{
    hear_ping(s, 1, "h m k");
}

static void h_says_who_it_is(void)
{
    hear_vers(s, "h", 5);
}

static void h_is_another_process(void)
{
    hear_vers(s, "h", 6);
}

static void h_is_hinted_to_be_there(void)
{
    here(s, "h", 5);
}

static void h_is_spoken_for(void)
{
    hear_hist(s, 0, "h m k");
}

// h is gone since 4, and m would speak at 5.5, or 1.5 gap after the cycle; at 8.5, when h begins
// anew at 7: a gap after k.
static const struct {
    double at;
    void (*say)(void);
    double beacon;
} signs_of_life[] = {
    {5.499, h_says_who_it_is, 5.5}, // it was in flight as well
    {5.499, h_is_spoken_for, 5.5},  // by whoever has heard it earlier
    {5.499, h_is_another_process, 14.25}, {5.499, h_is_hinted_to_be_there, 14.25},
    {4, h_is_hinted_to_be_there, 14.25},
};

TEST(h1_what_shows_that_the_head_lives, .loops = COUNT(signs_of_life))
{
    join(s, "hk", hear_ping, 0, "h m k");
    at(s, 4);
    gone_process(s, "h", 5);
    at(s, signs_of_life[_i].at);
    signs_of_life[_i].say();
    ck_speaks_at(signs_of_life[_i].beacon);
}

// m is at place 2, and would speak at 7.
static const struct {
    double at;
    void (*say)(void);
    double beacon;
} later_signs[] = {
    {5.499, h_says_who_it_is, 7},
    {5.5, h_says_who_it_is, 15},
    {5.5, h_takes_another_turn, 5.5 + 13},
    {6, h_is_spoken_for, 7},
};

TEST(h1_a_gap_after_the_hint_all_that_is_heard_of_the_head_does, .loops = COUNT(later_signs))
{
    join(s, "hkn", hear_ping, 0, "h m k n");
    at(s, 4);
    gone(s, "h");
    at(s, later_signs[_i].at);
    later_signs[_i].say();
    ck_speaks_at(later_signs[_i].beacon);
}

TEST(h1_a_head_that_starts_anew_lives)
{
    join(s, "hk", hear_ping, 0, "h m k");
    script_show_members(s);
    at(s, 4);
    forget(s);
    gone(s, "h");
    at(s, 4.5);
    hear_init(s, "h");
    at(s, 6.1);
    expect(s, "4.000 leave h lost\n"
              "4.500 join h returned\n"
              "5.250 > vers\n" // M1, J1
              "5.250 > hist h m k\n");
}

// m has handed over from h, and so has x, which is better, and was reported gone as well.
TEST(h1_a_hist_that_is_taken_shows_that_its_head_lives)
{
    join(s, "hkx", hear_ping, 0, "h k m");
    script_show_members(s);
    at(s, 5);
    gone(s, "x");
    gone(s, "h");
    at(s, 6);
    forget(s);
    hear_hist(s, 1, "x h k m");
    at(s, 15);
    expect(s, "6.000   F5: x\n"
              "6.000 join x returned\n"
              "7.500 ping x\n"
              "7.500 slot x: x h k m\n"
              "14.500 > ping m x h k\n"); // in its time
}

// --- H2: the modes -----------------------------------------------------------------------------

CASE("H2: the modes");

static void it_is_reported_gone(void)
{
    gone(s, "h");
}

static void it_is_reported_gone_and_says_so(void)
{
    gone(s, "h");
    hear_left(s, "h", 5);
}

static const struct {
    enum takeover takeover;
    void (*say)(void);
    double at;
} modes[] = {
    {TAKEOVER_AT_ONCE, it_is_reported_gone, 5},
    {TAKEOVER_AT_ONCE, it_says_good_bye, 5},
    {TAKEOVER_AFTER_LEASE, it_is_reported_gone, 8}, // the keepalive is 3
    {TAKEOVER_AFTER_LEASE, it_is_reported_gone_and_says_so, 5},
    {TAKEOVER_AFTER_LEASE, it_starts_anew, 10.5},
    {TAKEOVER_AFTER_LEASE, it_cannot_lead, 5},
    {TAKEOVER_AFTER_LEASE, it_says_good_bye, 5},
    {TAKEOVER_AFTER_LEASE, it_gives_its_turn_away, 5},
    {TAKEOVER_SLOT, it_is_reported_gone, 10.5},
    {TAKEOVER_SLOT, it_starts_anew, 10.5},
    {TAKEOVER_SLOT, it_cannot_lead, 10.5},
    {TAKEOVER_SLOT, it_says_good_bye, 10.5},
    {TAKEOVER_SLOT, it_gives_its_turn_away, 10.5},
};

TEST(h2_when_the_line_may_follow_a_head_that_is_gone, .loops = COUNT(modes))
{
    script_config(s)->takeover = modes[_i].takeover;
    script_config(s)->lease_ns = 3 * NS_PER_S;
    follows_h(5);
    modes[_i].say();
    if (modes[_i].at > 8) {
        at(s, 8);
        proof(s, 8); // J6: of what it has answered
    }
    ck_speaks_at(modes[_i].at);
}

TEST(h2_a_lease_that_ends_with_the_slot_is_not_waited_for)
{
    script_config(s)->takeover = TAKEOVER_AFTER_LEASE;
    script_config(s)->lease_ns = 6 * NS_PER_S;
    follows_h(5);
    gone(s, "h"); // 11
    ck_speaks_at(10.5);
}

// --- H3: one that comes back -------------------------------------------------------------------

CASE("H3: one that comes back");

static const struct {
    double gone, here, back; // m is pending from 10.5, tagged from 12 to 20.415
    const char *said;
} returns[] = {
    {12.5, 15.5, 0, ""}, // 2 gap later
    {12.5, 15.501, 0, "15.501 > hist m h k\n"},
    {8, 11.1, 0, "11.100 > hist m h k\n"},
    {18, 21.1, 0, ""}, // m holds no longer
};

TEST(h3_the_holder_tells_one_that_was_gone_of_its_ring, .loops = COUNT(returns))
{
    spoke_at_10_5(returns[_i].gone);
    gone(s, "x"); // unknown
    gone(s, "k");
    at(s, returns[_i].here);
    forget(s);
    here(s, "k", 9);
    expect(s, returns[_i].said);
}

TEST(h3_once_in_two_gaps)
{
    spoke_at_10_5(12.5);
    gone(s, "h");
    gone(s, "k");
    at(s, 15.6);
    here(s, "h", 9);
    here(s, "k", 9);
    expect(s, "15.600 > hist m h k\n");
}

TEST(h3_not_one_that_was_never_there)
{
    spoke_at_10_5(16);
    here(s, "x", 9);
    expect(s, "");
}

// --- H2: to another by name --------------------------------------------------------------------

CASE("H2: to another by name");

TEST(h2_the_holder_ends_its_tag_and_names_its_heir)
{
    spoke_at_10_5(13);
    ck_assert(may_give(s, "h"));
    give(s, "h");
    expect(s, "13.000 untag handover\n"
              "13.000 > vers heir h\n");
    ck_assert(sent_ready(s));
    at(s, 13.1);
    hear_follows(s, "h", "m");
    hear_ping(s, 0, "h m k");
    at(s, 14.6);
    expect(s, "13.100   F1: h\n"
              "14.600 ping h\n"
              "14.600 slot h: h m\n");
}

TEST(h2_who_renews_gives_away_that_turn_as_well)
{
    at(s, 1);
    link_up(s);
    at(s, 13.5); // spoke again at 13.08
    hear_vers(s, "x", 5);
    forget(s);
    give(s, "x");
    at(s, 16);
    expect(s, "13.500 untag handover\n"
              "13.500 > vers heir x\n");
}

static void be_pending(void)
{
    at(s, 11);
}

static void have_ended(void)
{
    at(s, 20.415);
}

static void be_tagged(void)
{
    at(s, 13);
}

static void know_it_unready(void)
{
    at(s, 13);
    hear_unready(s, "h");
}

static void know_it_gone(void)
{
    at(s, 13);
    gone(s, "h");
}

static void have_heard_of_its_readiness(void)
{
    at(s, 13);
    hear_unready(s, "h");
    hear_vers(s, "h", 5);
}

static const struct {
    void (*become)(void);
    const char *successor;
    bool may;
} heirs[] = {
    {be_tagged, "h", true},
    {be_tagged, "x", true}, // an outsider
    {be_pending, "h", false},
    {have_ended, "h", false},
    {know_it_unready, "h", false},
    {know_it_gone, "h", false},
    {be_tagged, "m", false}, // itself
    {be_tagged, "q", false}, // unknown
    {be_tagged, "n", false}, // heard of, but never heard
    {have_heard_of_its_readiness, "h", true},
};

TEST(h2_only_a_holder_gives_and_only_to_one_that_may_lead, .loops = COUNT(heirs))
{
    join(s, "hk", hear_ping, 0, "h k n m");
    hear_vers(s, "x", 5); // first heard in this slot: not expected
    heirs[_i].become();
    forget(s);
    ck_assert(may_give(s, heirs[_i].successor) == heirs[_i].may);
    give(s, heirs[_i].successor);
    ck_assert(has_line(transcript(s), "untag handover") == heirs[_i].may);
}

static const struct {
    const char *unready, *gone, *successor;
    double at;
} bequests[] = {
    {"", "", "m", 5},    // wherever it stands in the line
    {"", "", "k", 6.5},  // it stands before m anyhow
    {"", "", "x", 8},    // all others one further back
    {"", "", "q", 6.5},  // nobody knows it
    {"k", "", "k", 5},   // it cannot lead: k has no place at all
    {"", "x", "x", 6.5}, // it is gone
};

TEST(h2_the_heir_is_place_0_and_all_others_stand_one_further_back, .loops = COUNT(bequests))
{
    join(s, "hk", hear_ping, 0, "h m k");
    hear_vers(s, "x", 5); // first heard in this slot: not expected
    at(s, 5);
    if (*bequests[_i].unready != '\0') {
        hear_unready(s, bequests[_i].unready);
    }
    if (*bequests[_i].gone != '\0') {
        gone(s, bequests[_i].gone);
    }
    hear_heir(s, "h", bequests[_i].successor);
    ck_speaks_at(bequests[_i].at);
}

// --- H2: what is left of a turn -----------------------------------------------------------------

CASE("H2: what is left of a turn");

static void (*const giving[])(struct script *, const char *, const char *) = {hear_heir,
                                                                              hear_left_to};

TEST(h2_an_heir_leads_at_once_and_is_pending_for_its_own_turn, .loops = 2)
{
    follows_h(5);
    giving[_i](s, "h", "m");
    at(s, 7);
    expect(s, "5.000 > vers follows h\n"
              "5.000 > ping m h k\n"
              "5.000 tag slot=2 until=6.585\n"
              "6.500 renew slot=2 until=14.915\n"
              "6.500 slot m: m h k\n");
}

// With a lease, the heir has to be heard.
TEST(h2_an_heir_leads_when_its_beacon_is_confirmed)
{
    script_config(s)->lease_ns = 3 * NS_PER_S;
    follows_h(5);
    hear_heir(s, "h", "m");
    at(s, 5.1);
    proof(s, 4.999);
    ck_assert(!is_tagged(s));
    proof(s, 5);
    ck_assert(is_tagged(s));
}

TEST(h2_an_heir_that_cannot_lead_any_longer_does_not)
{
    script_config(s)->takeover = TAKEOVER_SLOT; // it speaks in its time
    follows_h(5);
    hear_heir(s, "h", "m");
    set_value(s, -1);
    forget(s);
    at(s, 60);
    expect(s, "32.561 > ping m h k\n"
              "34.061 slot -: m h k\n");
}

// h spoke at 2. What was heard of another before -1 was sent so early that h has read it before it
// led.
static const struct {
    double heard;
    int value;
    bool inherits;
} others_heard[] = {{3, 0, false}, {3, -1, true}};

TEST(h2_no_heir_leads_at_once_that_has_heard_another, .loops = COUNT(others_heard))
{
    join(s, "hk", hear_ping, 0, "h k m");
    at(s, others_heard[_i].heard);
    hear_ping(s, others_heard[_i].value, "x k n"); // the worse one
    gone(s, "x");
    at(s, 7);
    hear_heir(s, "h", "m");
    ck_assert(is_tagged(s) == others_heard[_i].inherits);
    at(s, 8.5);
    ck_assert(is_tagged(s));
}

// m knows h's turn only from a hist. h hands over and, believing itself alone, takes another turn.
TEST(h2_a_beacon_after_the_hand_over_begins_a_new_turn)
{
    join(s, "h", hear_hist, 0, "h");
    hear_heir(s, "h", "m");
    at(s, 3.4);
    hear_ping(s, 0, "h");
    at(s, 7);
    ck_assert(!is_tagged(s));
}

// It has no beacon of its own that the tag rests on. The turn for which it is pending goes by P1.
TEST(h2_an_heir_gives_way_to_any_beacon, .loops = 2)
{
    bool is_better = _i == 1;
    follows_h(5);
    hear_heir(s, "h", "m");
    at(s, 5.5);
    forget(s);
    hear_ping(s, is_better ? 9 : 0, "x h k");
    ck_assert(has_line(transcript(s), is_better ? "detag by x" : "untag handover"));
    at(s, 6.5);
    ck_assert(is_tagged(s) != is_better);
}

// What k's turn has crossed is not known.
TEST(h2_an_heir_waits_that_has_read_the_turn_after_a_sleep)
{
    follows_h(3);
    sleep_until(s, 13);
    timer(s);
    at(s, 13.1);
    hear_ping(s, 0, "k h m");
    at(s, 16);
    hear_heir(s, "k", "m");
    ck_assert(!is_tagged(s));
    at(s, 17.5);
    ck_assert(is_tagged(s));
}

TEST(h2_who_ends_gives_its_turn_to_place_0)
{
    spoke_at_10_5(13);
    stop(s);
    expect(s, "13.000 untag stop\n"
              "13.000 > vers left heir k\n");
}

CASE("H2: to another by name");

TEST(h2_an_outsider_can_be_the_heir)
{
    join(s, "azvdjr", hear_ping, 0, "a");
    at(s, 5);
    hear_heir(s, "a", "m");
    ck_speaks_at(5);
}

// H4: nor does another get its place in a table that is full.
TEST(h2_an_heir_is_not_forgotten)
{
    join(s, "hk", hear_ping, 0, "h m k");
    hear_vers(s, "x", 5);
    at(s, 4);
    hear_heir(s, "h", "x");
    for (int i = 0; i < 2 * ENGINE_NODES_MIN; i++) {
        char name[16];
        snprintf(name, sizeof name, "n%d", i);
        hear_unready(s, name);
    }
    ck_speaks_at(7);
}

TEST(h2_an_heir_is_one_for_that_turn_alone)
{
    join(s, "hkn", hear_ping, 0, "h m k n");
    at(s, 3);
    hear_heir(s, "h", "m");
    at(s, 3.2);
    hear_ping(s, 0, "n h m k"); // it was faster
    hear_unready(s, "h");
    gone(s, "n");
    ck_speaks_at(3.2 + 3); // a gap after n's beacon, and k has a place before m's
}
