// SPDX-License-Identifier: MIT
// Tests planned absences (rule S5 in doc/protocol/beacons.md). A node that has announced an absence
// and then disappears stays a member until the announced time has passed. It keeps its position in
// the member list (a `view`), so the others keep their indexes, which are their own positions.
//
// Each test drives one engine, the node m, through script.h, which also explains the transcripts.
// Times are in seconds. The event `settled` gives m an index, and `settling` ends it. In a list,
// "away 0 0 52" has the remaining seconds of each member's absence.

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

// a and b run actord, and a sent the last beacon at 17 s. At 18 s, m took index 2 from the settled
// list 7, "a m b". The time is 19 s, and b has just announced an absence of 60 s.
static void given_b_announced_60_s(void)
{
    join(s, "ab", hear_ping, 0, "a b");
    here(s, "a", 5); // without these notifications, a and b would expire by silence (H4)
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

// Returns whether the transcript contains the text, and begins a new transcript.
static bool transcript_contains(const char *what)
{
    return strstr(transcript(s), what) != NULL;
}

static void b_sends_left(void)
{
    hear_left_for(s, "b", 60);
}

static void b_is_lost(void)
{
    gone(s, "b");
}

static void (*const departures[])(void) = {b_sends_left, b_is_lost};

FIXTURE(.set_up = set_up, .tear_down = tear_down);
CASE("S5: away");

TEST(s5_announced_departure_causes_no_event, .loops = COUNT(departures))
{
    given_b_announced_60_s();
    departures[_i]();
    expect(s, "");
}

TEST(s5_absent_member_keeps_its_position_in_the_settled_list, .loops = COUNT(departures))
{
    given_b_announced_60_s();
    departures[_i]();
    at(s, 27); // m holds the turn
    expect_line(s, "> view 7 by a settled: a m b away 0 0 52");
}

// The broker has reported b's closed connection to the others first, and they have dropped b. b's
// last messages reach m after their list.
TEST(s5_absence_brings_no_unlisted_node_back_into_the_list, .loops = COUNT(departures))
{
    given_b_announced_60_s();
    hear_view(s, 8, "a", false, "a m");
    hear_away(s, "b", 60);
    departures[_i]();
    at(s, 27); // m holds the turn
    const char *text = transcript(s);
    ck_assert_ptr_nonnull(strstr(text, "> view 8 by a"));
    ck_assert_ptr_null(strstr(text, "> view 9"));
}

TEST(s5_turn_of_an_absent_member_passes_to_the_next_node, .loops = COUNT(departures))
{
    join(s, "ab", hear_ping, 0, "b a");
    hear_away(s, "b", 60);
    forget(s);
    departures[_i](); // b has the turn
    at(s, 7);
    ck_assert(transcript_contains("> ping m b a"));
}

TEST(s5_absent_member_expires_at_the_announced_time, .loops = COUNT(departures))
{
    given_b_announced_60_s();
    departures[_i]();
    at(s, 78.9);
    ck_assert(!transcript_contains("leave"));
    at(s, 79);
    expect_line(s, "leave b expired");
    at(s, 95);
    ck_assert(transcript_contains(" by m: a m\n"));
}

TEST(s5_expiry_of_an_absent_member_ends_the_index)
{
    given_b_announced_60_s();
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

static void b_sends_init(void)
{
    hear_init(s, "b");
}

static void b_sends_vers(void)
{
    hear_vers(s, "b", 6);
}

static void b_sends_beacon(void)
{
    hear_ping(s, 0, "b a m");
}

static void b_is_reported_present(void)
{
    here(s, "b", 6);
}

static void (*const returns[])(void) = {b_sends_init, b_sends_vers, b_sends_beacon,
                                        b_is_reported_present};

TEST(s5_return_in_time_causes_no_join_and_keeps_the_index, .loops = COUNT(returns))
{
    given_b_announced_60_s();
    b_sends_left();
    at(s, 23);
    forget(s);
    returns[_i]();
    at(s, 24);
    const char *text = transcript(s);
    ck_assert_msg(strstr(text, "join") == NULL && strstr(text, "settling") == NULL, "%s", text);
    b_is_reported_present();
    at(s, 85);
    ck_assert(!transcript_contains("leave b"));
}

TEST(s5_member_that_has_returned_leaves_when_it_is_lost_again, .loops = COUNT(returns))
{
    given_b_announced_60_s();
    b_sends_left();
    at(s, 23);
    returns[_i]();
    b_sends_vers();
    forget(s);
    gone(s, "b");
    expect_line(s, "leave b lost");
}

TEST(s5_beacon_in_flight_does_not_end_the_absence)
{
    given_b_announced_60_s();
    b_sends_left();
    at(s, 20);
    hear_ping(s, 0, "b a m");
    at(s, 78.9);
    ck_assert(!transcript_contains("leave"));
    at(s, 85);
    expect_line(s, "leave b expired");
}

TEST(s5_vers_without_away_cancels_the_announcement)
{
    given_b_announced_60_s();
    at(s, 24);
    hear_vers(s, "b", 5);
    forget(s);
    b_is_lost();
    expect_line(s, "leave b lost");
}

TEST(s5_unused_announcement_lapses_at_the_announced_time)
{
    given_b_announced_60_s();
    at(s, 85);
    forget(s);
    b_is_lost();
    expect_line(s, "leave b lost");
}

TEST(s5_left_without_away_cancels_the_announcement)
{
    given_b_announced_60_s();
    hear_left_for(s, "b", 0);
    expect_line(s, "leave b left");
}

TEST(s5_each_absent_member_expires_at_its_own_time)
{
    given_b_announced_60_s();
    hear_left_for(s, "b", 60);
    hear_left_for(s, "a", 60);
    hear_left_for(s, "a", 30);
    at(s, 48.9);
    ck_assert(!transcript_contains("leave"));
    at(s, 78.9);
    const char *text = transcript(s);
    ck_assert(strstr(text, "49.000 leave a expired") != NULL && strstr(text, "leave b") == NULL);
    at(s, 79);
    expect_line(s, "leave b expired");
}

TEST(s5_waking_node_reads_its_backlog_before_it_expires_an_absence)
{
    given_b_announced_60_s();
    b_sends_left();
    sleep_until(s, 115);
    timer(s);
    hear_vers(s, "b", 6);
    at(s, 125);
    ck_assert(!transcript_contains("leave b"));
}

TEST(s5_absence_does_not_expire_while_the_link_is_down)
{
    given_b_announced_60_s();
    b_sends_left();
    at(s, 20);
    link_down(s);
    at(s, 115);
    ck_assert(!transcript_contains("leave"));
    link_up(s);
    expect_line(s, "leave b expired");
}

// The transport reports no presence here. a and b take turns, while z misses the slots in which it
// is expected to enter the ring (E1). Without its announcement, z would expire for that (H4).
TEST(s5_member_that_misses_its_turns_stays_until_the_announced_time)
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
    ck_assert(!transcript_contains("leave z"));
    at(s, 62);
    expect_line(s, "leave z expired");
}

// m is disabled, and so counts no missed turns. Without its announcement, b would be forgotten
// because it is unseen for so long (H4).
TEST(s5_long_unseen_member_stays_until_the_announced_time)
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
    ck_assert(!transcript_contains("leave b"));
    at(s, 2001);
    expect_line(s, "leave b expired");
}

// --- Absences that a member list reports ---------------------------------------------------------

static void receive_list_with_b_away(int64_t view, uint32_t away_s)
{
    hear_view_of(s, view, "a", true, "a m b",
                 &(struct members){.away_s = (const uint32_t[]){0, 0, away_s}});
}

TEST(s5_newcomer_learns_an_absence_from_the_list)
{
    join(s, "a", hear_ping, 0, "a");
    at(s, 10);
    hear_ping(s, 0, "a");
    at(s, 18);
    forget(s);
    receive_list_with_b_away(7, 40);
    expect_line(s, "settled 2/3 7 by a: a m b");
    enable(s, false);
    at(s, 33);
    receive_list_with_b_away(7, 25);
    at(s, 45);
    receive_list_with_b_away(7, 13);
    forget(s);
    at(s, 57.9);
    ck_assert(!transcript_contains("settling"));
    at(s, 58);
    expect_line(s, "settling");
}

// Run 0 shows that this also works while the clock is still below 2 gaps, as just after a boot.
TEST(s5_list_turns_a_known_departure_into_an_absence, .loops = 2)
{
    join(s, "ab", hear_ping, 0, "a b");
    hear_left(s, "b", 5);
    at(s, _i == 0 ? 2.5 : 4);
    receive_list_with_b_away(7, 40);
    receive_list_with_b_away(7, 40);
    at(s, 10);
    hear_ping(s, 0, "a b");
    at(s, 17);
    forget(s);
    hear_view(s, 7, "a", true, "a m b"); // accurate only if b is absent and has not left
    expect_line(s, "settled 2/3 7 by a: a m b");
}

TEST(s5_list_cannot_mark_a_present_member_as_absent)
{
    given_b_announced_60_s();
    receive_list_with_b_away(7, 40);
    hear_vers(s, "b", 5);
    forget(s);
    receive_list_with_b_away(7, 40);
    gone(s, "b");
    expect_line(s, "leave b lost");
}

// The other nodes' timers for b end a little later than m's. If their lists renewed the absence, b
// would never be dropped.
TEST(s5_list_does_not_revive_an_absence_that_has_just_expired)
{
    given_b_announced_60_s();
    hear_left_for(s, "b", 3);
    at(s, 23);
    forget(s);
    receive_list_with_b_away(7, 1);
    ck_assert(!transcript_contains("settled"));
    at(s, 27);
    expect_line(s, "> view 8 by m: a m");
}

TEST(s5_list_does_not_change_the_end_of_a_known_absence, .loops = 2)
{
    given_b_announced_60_s();
    hear_left_for(s, "b", 10);
    receive_list_with_b_away(7, _i == 0 ? 40 : 4);
    at(s, 28.9);
    ck_assert(!transcript_contains("leave b"));
    at(s, 29);
    expect_line(s, "leave b expired");
}

// --- This node's own absence ---------------------------------------------------------------------

TEST(s5_each_vers_carries_the_remaining_seconds)
{
    given_b_announced_60_s();
    away(s, 90);
    expect_line(s, "> vers away 90");
    at(s, 35.5);
    forget(s);
    stop(s);
    expect_line(s, "> vers left away 74");
}

TEST(s5_vers_omits_a_cancelled_or_elapsed_absence)
{
    given_b_announced_60_s();
    away(s, 90);
    away(s, 0);
    expect_line(s, "> vers");
    away(s, 1);
    at(s, 21);
    forget(s);
    stop(s);
    expect_line(s, "> vers left");
}

TEST(s5_stopping_node_gives_up_its_index_despite_an_announcement)
{
    given_b_announced_60_s();
    away(s, 90);
    stop(s);
    expect_line(s, "settling");
}

TEST(member_status_has_the_last_message_the_readiness_and_the_absence)
{
    struct member_status a, b;
    given_b_announced_60_s();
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
