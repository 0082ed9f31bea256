// SPDX-License-Identifier: MIT
// Tests presence: hints and what they change (H1), the process that a hint speaks of (H1), the
// events (H4), the good-bye (J2), and nodes that are forgotten although a transport knows of them
// (H4).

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

// h took its turn at 2, after k, which is ours as well. m is the last of the ring: it speaks
// at 10.5.
static void follows_h(double now)
{
    join(s, "hk", hear_ping, 0, "h k m");
    at(s, now);
    forget(s);
}

// Alone since 4.75, and members are shown.
static void alone_at(double now)
{
    at(s, 1);
    link_up(s);
    script_show_members(s);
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

// --- H1: hints ---------------------------------------------------------------------------------

FIXTURE(.set_up = set_up, .tear_down = tear_down);
CASE("H1: hints");

// m is at place 2 of the line, k and n are before it.
static const struct {
    const char *gone;
    double at;
} lines[] = {
    {"", 15},     // 2 gap after the cycle
    {"k", 14.25}, // 1.5 gap
    {"kn", 10.5}, // cycle - gap
};

TEST(h1_who_is_gone_has_no_place_in_the_line, .loops = COUNT(lines))
{
    join(s, "hkn", hear_ping, 0, "h m k n");
    at(s, 4);
    for (const char *name = lines[_i].gone; *name != '\0'; name++) {
        gone(s, (char[]){*name, '\0'});
    }
    ck_speaks_at(lines[_i].at);
}

TEST(h1_who_is_back_has_its_place_again)
{
    join(s, "hk", hear_ping, 0, "h m k");
    gone(s, "k");
    at(s, 4);
    here(s, "k", 5);
    ck_speaks_at(14.25);
}

// z would be expected before m, which stands on the ring's end.
static const struct {
    bool before, within; // the slot
    double at;
} expected[] = {{false, false, 14.25}, {true, false, 10.5}, {false, true, 10.5}};

TEST(h1_who_is_gone_is_not_expected, .loops = COUNT(expected))
{
    at(s, 1);
    link_up(s);
    hear_vers(s, "a", 5);
    hear_vers(s, "z", 5);
    if (expected[_i].before) {
        gone(s, "z");
    }
    at(s, 2);
    hear_ping(s, 0, "a m");
    at(s, 8);
    if (expected[_i].within) {
        gone(s, "z");
    }
    ck_speaks_at(expected[_i].at);
}

TEST(h1_nor_are_those_behind_it_kept_waiting)
{
    at(s, 1);
    link_up(s);
    hear_vers(s, "a", 5);
    hear_vers(s, "z", 5);
    hear_vers(s, "v", 5); // by their hashes: a z v m
    gone(s, "z");
    gone(s, "v");
    at(s, 2);
    hear_ping(s, 0, "a");
    ck_speaks_at(10.5);
}

// x is heard at 7, and m, which spoke at 4.75 and 13.08, goes on early only when it is alone.
static const struct {
    bool gone;
    double at;
} alone[] = {{false, 27.13}, {true, 21.41}};

TEST(h1_who_is_gone_does_not_keep_a_node_from_being_alone, .loops = COUNT(alone))
{
    alone_at(7);
    hear_vers(s, "x", 5);
    at(s, 9);
    if (alone[_i].gone) {
        gone(s, "x");
    }
    at(s, 14);
    forget(s);
    ck_speaks_at(alone[_i].at);
}

// A slot that nobody opens is noticed by its missing beacon.
TEST(h1_without_a_hint_all_is_as_ever)
{
    join(s, "hk", hear_ping, 0, "h m k");
    ck_speaks_at(14.25);
}

// The hint comes when k has followed h already.
TEST(h1_a_hint_about_a_former_head_hands_nothing_over)
{
    join(s, "hk", hear_ping, 0, "h m k");
    script_show_members(s);
    at(s, 4);
    hear_follows(s, "k", "h");
    hear_ping(s, 0, "k h m");
    at(s, 6);
    forget(s);
    gone(s, "h");
    at(s, 8);
    expect(s, "6.000 leave h lost\n");
}

TEST(h1_of_one_that_nobody_has_heard_of_it_is_nothing)
{
    follows_h(4);
    script_show_members(s);
    gone(s, "q");
    hear_left(s, "q", 7);
    gone(s, "m"); // itself
    here(s, "m", 1000);
    at(s, 10);
    expect(s, "");
}

// --- H1: of which process ----------------------------------------------------------------------

CASE("H1: of which process");

static void it_says_who_it_is(void)
{
    hear_vers(s, "h", 6);
}

static void it_is_hinted_of(void)
{
    here(s, "h", 6);
}

static void nothing_is_known(void)
{
    here(s, "h", 0);
}

static void nothing_happens(void)
{
}

static const struct {
    void (*know)(void);
    uint64_t gone;
    bool counts;
} processes[] = {
    {nothing_happens, 5, true},    {nothing_happens, 6, false},  {nothing_happens, 0, true},
    {it_says_who_it_is, 5, false}, {it_says_who_it_is, 6, true}, {it_is_hinted_of, 5, false},
    {it_is_hinted_of, 6, true},    {nothing_is_known, 6, true},
};

// h is known by its nonce 5 at first.
TEST(h1_a_hint_about_another_process_is_dropped, .loops = COUNT(processes))
{
    follows_h(3);
    script_show_members(s);
    processes[_i].know();
    at(s, 5);
    forget(s);
    gone_process(s, "h", processes[_i].gone);
    ck_assert(has_line(transcript(s), "leave h lost") == processes[_i].counts);
    ck_assert_double_eq(beacon_by(5.1), 0); // it was in that step, or is not at all
    ck_assert_double_eq_tol(beacon_by(12), processes[_i].counts ? 0 : 10.5, 0.0005);
}

TEST(h1_so_is_the_good_bye_of_another, .loops = COUNT(processes))
{
    follows_h(3);
    script_show_members(s);
    processes[_i].know();
    at(s, 4);
    forget(s);
    hear_left(s, "h", processes[_i].gone);
    bool counts = processes[_i].counts && processes[_i].gone != 0; // M1: a set and nothing else
    ck_assert(has_line(transcript(s), "leave h left") == counts);
}

TEST(h1_of_a_python_node_every_hint_counts)
{
    join(s, "k", hear_ping, 0, "h k m");
    hear_init(s, "h");
    script_show_members(s);
    at(s, 9.5);
    forget(s);
    gone_process(s, "h", 6);
    expect(s, "9.500 leave h lost\n");
}

// Its `vers` is on the way before it has gone, and counts as in flight (H1); that of the process
// that comes in its place does not.
static const struct {
    uint64_t nonce;
    const char *said;
} in_flight[] = {{5, ""}, {6, "4.500 join k returned\n"}};

TEST(h1_a_process_that_comes_in_its_place_is_there, .loops = COUNT(in_flight))
{
    follows_h(4);
    script_show_members(s);
    gone_process(s, "k", 5);
    at(s, 4.5);
    forget(s);
    hear_vers(s, "k", in_flight[_i].nonce);
    expect(s, in_flight[_i].said);
}

// --- H4: members -------------------------------------------------------------------------------

CASE("H4: members");

static void hear_its_vers(void)
{
    hear_vers(s, "x", 5);
}

static void hear_its_init(void)
{
    hear_init(s, "x");
}

static void hear_its_beacon(void)
{
    hear_ping(s, 0, "x m");
}

static void be_hinted_of(void)
{
    here(s, "x", 5);
}

static void hear_a_hist_about_it(void)
{
    hear_hist(s, 0, "x m");
}

static void hear_it_named(void)
{
    hear_ping(s, 0, "a x m");
}

static void hear_its_good_bye(void)
{
    hear_left(s, "x", 5);
}

static void be_told_that_it_is_gone(void)
{
    gone(s, "x");
}

static const struct {
    void (*know)(void);
    bool joins;
} ways_in[] = {
    {hear_its_vers, true},         {hear_its_init, true},
    {hear_its_beacon, true},       {be_hinted_of, true},
    {hear_a_hist_about_it, false}, {hear_it_named, false},
    {hear_its_good_bye, false},    {be_told_that_it_is_gone, false},
};

TEST(h4_a_member_is_who_was_heard_or_hinted_of, .loops = COUNT(ways_in))
{
    alone_at(7);
    ways_in[_i].know();
    const char *text = transcript(s);
    ck_assert_msg(has_line(text, "join x new") == ways_in[_i].joins, "%s", text);
}

TEST(h4_it_joins_once)
{
    alone_at(7);
    hear_vers(s, "x", 5);
    forget(s);
    hear_vers(s, "x", 5);
    here(s, "x", 5);
    expect(s, "");
}

static const struct {
    void (*go)(void);
    const char *leaves;
} ways_out[] = {
    {hear_its_good_bye, "9.000 leave x left\n"},
    {be_told_that_it_is_gone, "9.000 leave x lost\n"},
};

TEST(h4_it_leaves_for_a_reason_once_and_may_return, .loops = COUNT(ways_out))
{
    alone_at(7);
    hear_vers(s, "x", 5);
    at(s, 9);
    forget(s);
    ways_out[_i].go();
    expect(s, ways_out[_i].leaves);
    hear_its_good_bye();
    be_told_that_it_is_gone();
    expect(s, "");
    at(s, 10.5); // a gap later
    here(s, "x", 5);
    expect(s, "10.500 join x returned\n");
}

// b enters, and from then on z is expected in every other slot.
static void let_z_be_silent(int hints)
{
    at(s, 1);
    link_up(s);
    script_show_members(s);
    hear_vers(s, "a", 5);
    hear_vers(s, "b", 5);
    hear_vers(s, "z", 5);
    if (hints > 0) {
        here(s, "z", 5);
    }
    if (hints > 1) {
        gone_process(s, "z", 5);
        here(s, "z", 5);
    }
    at(s, 2);
    hear_ping(s, 0, "a");
    at(s, 10);
    hear_ping(s, 0, "b a");
    forget(s);
    for (int slot = 3; slot <= 5; slot++) {
        at(s, 10 + 10.4 * (slot - 2));
        hear_ping(s, 0, slot % 2 == 0 ? "b a" : "a b");
    }
}

// Told to be there not at all, once, and again after it had gone.
// A broker's record does not keep a member that answers no question.
static const struct {
    int hints;
    bool lingers, leaves;
} hinted_of[] = {
    {0, false, true}, {1, false, false}, {1, true, true}, {2, false, false}, {2, true, true}};

TEST(h4_who_was_expected_twice_in_vain_expires_unless_a_transport_knows_of_it,
     .loops = COUNT(hinted_of))
{
    script_config(s)->lingers = hinted_of[_i].lingers;
    let_z_be_silent(hinted_of[_i].hints);
    ck_assert(has_line(transcript(s), "leave z expired") == hinted_of[_i].leaves);
}

// Ignoring the message as in flight would make x take m for one-way (F6).
TEST(h4_a_member_that_a_lone_node_expired_returns_at_once)
{
    script_config(s)->has_roster = true;
    script_show_members(s);
    join(s, "x", hear_ping, 0, "x m");
    bool has_expired = false;
    for (int second = 8; second < 90 && !has_expired; second++) {
        at(s, second);
        has_expired = has_line(transcript(s), "leave x expired");
    }
    ck_assert(has_expired);
    hear_vers(s, "x", 5);
    expect_line(s, "join x returned");
}

TEST(h4_who_has_expired_returns_when_it_is_heard)
{
    let_z_be_silent(0);
    forget(s);
    hear_vers(s, "z", 5);
    expect_line(s, "join z returned");
}

static void hear_that_it_cannot_lead(void)
{
    hear_unready(s, "x"); // so that it is never expected
}

// Two are known: after 2 * (2 + 2) * 5 turns of up to 13.75.
static const struct {
    void (*know)(void);
    bool leaves;
} forgotten[] = {{hear_that_it_cannot_lead, true}, {be_hinted_of, false}};

TEST(h4_so_does_who_is_forgotten, .loops = COUNT(forgotten))
{
    alone_at(7);
    forgotten[_i].know();
    at(s, 7 + 40 * 13.75);
    ck_assert_ptr_null(strstr(transcript(s), "leave"));
    at(s, 7 + 41 * 13.75 + 10);
    ck_assert(has_line(transcript(s), "leave x expired") == forgotten[_i].leaves);
}

// --- H4: who is remembered ----------------------------------------------------------------------

CASE("H4: who is remembered");

// For as long as the transport knows of it.
TEST(h4_who_is_hinted_of_is_not_forgotten)
{
    alone_at(7);
    here(s, "x", 5);
    at(s, 2000);
    forget(s);
    gone(s, "x");
    expect(s, "2000.000 leave x lost\n");
    at(s, 4000);
    here(s, "x", 5);
    at(s, 4000.1);
    expect_line(s, "join x new"); // forgotten meanwhile
}

// --- J2: the good-bye --------------------------------------------------------------------------

CASE("J2: the good-bye");

TEST(j2_a_node_that_ends_says_so)
{
    alone_at(7);
    stop(s);
    expect(s, "7.000 untag stop\n"
              "7.000 > vers left\n");
    ck_assert(!sent_ready(s));
}

static void listen(void)
{
    at(s, 1);
    link_up(s);
}

static void listen_only(void)
{
    listen();
    at(s, 6);
    enable(s, false);
}

static void have_no_link(void)
{
    listen();
    at(s, 6);
    link_down(s);
}

static void have_no_name(void)
{
    listen();
    hear_vers(s, "m", 5);
}

static void be_stopped(void)
{
    listen();
    stop(s);
}

static void never_have_had_a_link(void)
{
}

static const struct {
    void (*be)(void);
    bool says;
} endings[] = {
    {listen, true},        {listen_only, true},
    {have_no_link, false}, {have_no_name, false}, // J5
    {be_stopped, false},   {never_have_had_a_link, false},
};

TEST(j2_whoever_has_a_link_and_a_name_does, .loops = COUNT(endings))
{
    endings[_i].be();
    forget(s);
    stop(s);
    ck_assert(has_line(transcript(s), "> vers left") == endings[_i].says);
    at(s, 100);
    expect(s, "");
}

// J5: its nonce tells it apart from my own.
TEST(j2_the_good_bye_of_a_rival_is_not_mine)
{
    alone_at(7);
    hear_left(s, "m", 2000);
    at(s, 8);
    expect(s, "7.000 ! from another node of this node's name\n"
              "7.000   J5: m\n"
              "7.000 > vers\n");
    ck_assert(is_tagged(s));
}

// --- Nodes of older rules ----------------------------------------------------------------------

CASE("O1: unsupported releases");

// Release 0.2.0 sends version 3, and earlier ones less or none.
TEST(o1_old_release_is_logged_once, .loops = 4)
{
    const uint32_t rules = (uint32_t)_i;
    alone_at(8);
    hear_older(s, "o", rules);
    expect(s, "8.000   O1: o\n"
              "8.000 join o new\n");
    hear_older(s, "o", rules);
    hear_vers(s, "n", 6);
    expect(s, "8.000 join n new\n");
    hear_vers(s, "o", 7); // upgraded, and then downgraded
    hear_older(s, "o", rules);
    expect(s, "8.000   O1: o\n");
}
