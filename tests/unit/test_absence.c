// SPDX-License-Identifier: MIT
// Absence that was announced (S5): who has gone keeps its place, and the others theirs, until it is
// to be back.

#include "harness/test.h"
#include "script.h"

#include <string.h>

#define COUNT(list) (sizeof(list) / sizeof *(list))

static struct script *s;

static void set_up(void)
{
    s = script_new();
    script_config(s)->has_roster = true;
    script_show_members(s);
}

static void tear_down(void)
{
    script_free(s);
}

// a spoke at 17, b before it, and both are ours; since 18 this node has place 2 of 3. It is 19, and
// b may be away for a minute.
static void settled(void)
{
    join(s, "ab", hear_ping, 0, "a b");
    here(s, "a", 5); // without presence their silence would end their membership (H4)
    here(s, "b", 5);
    at(s, 10);
    hear_ping(s, 0, "b a");
    at(s, 17);
    hear_ping(s, 0, "a b");
    at(s, 18);
    hear_view(s, 7, "a", true, "a m b");
    at(s, 19);
    hear_away(s, "b", 60);
    forget(s);
}

static bool happened(const char *what)
{
    return strstr(transcript(s), what) != NULL;
}

static void b_says_good_bye(void)
{
    hear_left_for(s, "b", 60);
}

static void b_is_lost(void)
{
    gone(s, "b");
}

static void (*const ways_out[])(void) = {b_says_good_bye, b_is_lost};

FIXTURE(.set_up = set_up, .tear_down = tear_down);
CASE("S5: away");

TEST(s5_who_goes_meanwhile_is_told_of_to_nobody, .loops = COUNT(ways_out))
{
    settled();
    ways_out[_i]();
    expect(s, "");
}

TEST(s5_the_others_keep_their_index_and_it_is_named_in_its_place, .loops = COUNT(ways_out))
{
    settled();
    ways_out[_i]();
    at(s, 27); // it holds
    expect_line(s, "> view 7 by a settled: a m b away 0 0 52");
}

// The others have read the will first, and dropped b. Its last messages arrive after their list.
TEST(s5_absence_brings_no_unlisted_node_back_into_the_list, .loops = COUNT(ways_out))
{
    settled();
    hear_view(s, 8, "a", false, "a m");
    hear_away(s, "b", 60);
    ways_out[_i]();
    at(s, 27); // it holds
    ck_assert(happened("> view 8 by a"));
    ck_assert(!happened("> view 9"));
}

TEST(s5_it_has_no_turn_meanwhile, .loops = COUNT(ways_out))
{
    join(s, "ab", hear_ping, 0, "b a");
    hear_away(s, "b", 60);
    forget(s);
    ways_out[_i](); // b was the head
    at(s, 7);
    ck_assert(happened("> ping m b a"));
}

TEST(s5_it_expires_when_its_time_has_passed, .loops = COUNT(ways_out))
{
    settled();
    ways_out[_i]();
    at(s, 78.9);
    ck_assert(!happened("leave"));
    at(s, 79);
    expect_line(s, "leave b expired");
    at(s, 95);
    ck_assert(happened(" by m: a m\n"));
}

TEST(s5_then_the_index_is_given_up)
{
    settled();
    enable(s, false);
    at(s, 20);
    hear_left_for(s, "b", 3);
    forget(s);
    at(s, 22.9);
    expect(s, "");
    at(s, 23);
    expect(s, "23.000 leave b expired\n"
              "23.000 settling\n");
}

static void b_says_init(void)
{
    hear_init(s, "b");
}

static void b_says_vers(void)
{
    hear_vers(s, "b", 6);
}

static void b_takes_a_turn(void)
{
    hear_ping(s, 0, "b a m");
}

static void b_is_connected(void)
{
    here(s, "b", 6);
}

static void (*const ways_in[])(void) = {b_says_init, b_says_vers, b_takes_a_turn, b_is_connected};

TEST(s5_when_it_is_heard_again_nothing_is_told, .loops = COUNT(ways_in))
{
    settled();
    b_says_good_bye();
    at(s, 23);
    forget(s);
    ways_in[_i]();
    at(s, 24);
    const char *text = transcript(s);
    ck_assert_msg(strstr(text, "join") == NULL && strstr(text, "settling") == NULL, "%s", text);
    b_is_connected();
    at(s, 85);
    ck_assert(!happened("leave b"));
}

TEST(s5_and_it_is_over, .loops = COUNT(ways_in))
{
    settled();
    b_says_good_bye();
    at(s, 23);
    ways_in[_i]();
    b_says_vers();
    forget(s);
    gone(s, "b");
    expect_line(s, "leave b lost");
}

TEST(s5_what_was_in_flight_when_it_left_is_no_return)
{
    settled();
    b_says_good_bye();
    at(s, 20);
    hear_ping(s, 0, "b a m");
    at(s, 78.9);
    ck_assert(!happened("leave"));
    at(s, 85);
    expect_line(s, "leave b expired");
}

TEST(s5_who_takes_it_back_leaves_when_it_goes)
{
    settled();
    at(s, 24);
    hear_vers(s, "b", 5);
    forget(s);
    b_is_lost();
    expect_line(s, "leave b lost");
}

TEST(s5_who_does_not_go_is_not_away)
{
    settled();
    at(s, 85);
    forget(s);
    b_is_lost();
    expect_line(s, "leave b lost");
}

TEST(s5_the_last_word_counts)
{
    settled();
    hear_left_for(s, "b", 0);
    expect_line(s, "leave b left");
}

TEST(s5_of_several_each_expires_at_its_own_time)
{
    settled();
    hear_left_for(s, "b", 60);
    hear_left_for(s, "a", 60);
    hear_left_for(s, "a", 30);
    at(s, 48.9);
    ck_assert(!happened("leave"));
    at(s, 78.9);
    const char *text = transcript(s);
    ck_assert(strstr(text, "49.000 leave a expired") != NULL && strstr(text, "leave b") == NULL);
    at(s, 79);
    expect_line(s, "leave b expired");
}

TEST(s5_who_sleeps_reads_first_what_waits)
{
    settled();
    b_says_good_bye();
    sleep_until(s, 115);
    timer(s);
    hear_vers(s, "b", 6);
    at(s, 125);
    ck_assert(!happened("leave b"));
}

TEST(s5_without_a_link_nobody_expires)
{
    settled();
    b_says_good_bye();
    at(s, 20);
    link_down(s);
    at(s, 115);
    ck_assert(!happened("leave"));
    link_up(s);
    expect_line(s, "leave b expired");
}

// b enters, and from then on z is expected in every other slot, where there are no hints.
TEST(s5_who_is_silent_is_away_as_well)
{
    join(s, "abz", hear_ping, 0, "a");
    hear_away(s, "z", 60);
    at(s, 10);
    hear_ping(s, 0, "b a");
    forget(s);
    for (int slot = 3; slot <= 5; slot++) {
        at(s, 10 + 10.4 * (slot - 2));
        hear_ping(s, 0, slot % 2 == 0 ? "b a" : "a b");
    }
    at(s, 61.9);
    ck_assert(!happened("leave z"));
    at(s, 62);
    expect_line(s, "leave z expired");
}

// H4: whoever takes no turns expects nobody, and so misses nobody.
TEST(s5_who_is_unseen_for_long_is_away_as_well)
{
    at(s, 1);
    link_up(s);
    enable(s, false);
    hear_away(s, "b", 2000);
    for (int i = 1; i < 20; i++) {
        at(s, 100 * i);
        hear_vers(s, "c", 6);
    }
    at(s, 2000.9);
    ck_assert(!happened("leave b"));
    at(s, 2001);
    expect_line(s, "leave b expired");
}

// --- By a view -----------------------------------------------------------------------------------

static void hear_b_away(int64_t view, uint32_t away_s)
{
    hear_view_of(s, view, "a", true, "a m b",
                 &(struct members){.away_s = (const uint32_t[]){0, 0, away_s}});
}

TEST(s5_a_newcomer_takes_the_views_word)
{
    join(s, "a", hear_ping, 0, "a");
    at(s, 10);
    hear_ping(s, 0, "a");
    at(s, 18);
    forget(s);
    hear_b_away(7, 40);
    expect_line(s, "settled 2/3 7 by a: a m b");
    enable(s, false);
    at(s, 33);
    hear_b_away(7, 25);
    at(s, 45);
    hear_b_away(7, 13);
    forget(s);
    at(s, 57.9);
    ck_assert(!happened("settling"));
    at(s, 58);
    expect_line(s, "settling");
}

// Also when its host has run for less than 2 gap.
TEST(s5_who_has_seen_it_go_takes_it_too, .loops = 2)
{
    join(s, "ab", hear_ping, 0, "a b");
    hear_left(s, "b", 5);
    at(s, _i == 0 ? 2.5 : 4);
    hear_b_away(7, 40);
    hear_b_away(7, 40);
    at(s, 10);
    hear_ping(s, 0, "a b");
    at(s, 17);
    forget(s);
    hear_view(s, 7, "a", true, "a m b"); // true for who knows that b is only away
    expect_line(s, "settled 2/3 7 by a: a m b");
}

TEST(s5_but_not_of_one_that_is_there)
{
    settled();
    hear_b_away(7, 40);
    hear_vers(s, "b", 5);
    forget(s);
    hear_b_away(7, 40);
    gone(s, "b");
    expect_line(s, "leave b lost");
}

// Or no view would ever be without it: others count a little longer.
TEST(s5_what_is_over_for_one_is_over)
{
    settled();
    hear_left_for(s, "b", 3);
    at(s, 23);
    forget(s);
    hear_b_away(7, 1);
    ck_assert(!happened("settled"));
    at(s, 27);
    expect_line(s, "> view 8 by m: a m");
}

TEST(s5_a_view_changes_no_time_that_is_known, .loops = 2)
{
    settled();
    hear_left_for(s, "b", 10);
    hear_b_away(7, _i == 0 ? 40 : 4);
    at(s, 28.9);
    ck_assert(!happened("leave b"));
    at(s, 29);
    expect_line(s, "leave b expired");
}

// --- Oneself -------------------------------------------------------------------------------------

TEST(s5_every_vers_tells_what_is_left)
{
    settled();
    away(s, 90);
    expect_line(s, "> vers away 90");
    at(s, 35.5);
    forget(s);
    stop(s);
    expect_line(s, "> vers left away 74");
}

TEST(s5_until_it_is_taken_back_or_over)
{
    settled();
    away(s, 90);
    away(s, 0);
    expect_line(s, "> vers");
    away(s, 1);
    at(s, 21);
    forget(s);
    stop(s);
    expect_line(s, "> vers left");
}

TEST(s5_who_ends_gives_its_index_up)
{
    settled();
    away(s, 90);
    stop(s);
    expect_line(s, "settling");
}

TEST(what_is_known_of_the_others_can_be_asked)
{
    struct member_status a, b;
    settled();
    b_is_lost();
    at(s, 20);
    hear_unready(s, "a");
    ck_assert(knows(s, "a", &a) && knows(s, "b", &b) && !knows(s, "m", &a));
    ck_assert_int_eq(a.heard_ns, 20 * NS_PER_S);
    ck_assert(a.back_by_ns == 0 && a.is_unready);
    ck_assert_int_eq(b.back_by_ns, (19 + 60) * NS_PER_S);
    ck_assert(!b.is_unready);
    at(s, 80);
    ck_assert(!knows(s, "b", &b));
}
