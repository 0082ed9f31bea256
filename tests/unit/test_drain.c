// SPDX-License-Identifier: MIT
// Tests draining (rule S4 in doc/protocol/beacons.md). Members divide work by their index, which is
// their position in a settled member list (a `view`). After a change, the new list settles only
// when the members have confirmed with `drained` that their old work has stopped, or when the drain
// time has passed. A confirmation for list 8 carries the number 7.
//
// Each test drives one engine, the node m, through script.h, which also explains the transcripts.
// Times are in seconds, and the drain time is 30 s. In "> view 8 by m: a m c waits 0 1 1 1", the
// first flag shows whether an unlisted node is awaited, and one flag follows for each member.

#include "harness/test.h"
#include "script.h"

#include <string.h>

#define COUNT(list) (sizeof(list) / sizeof *(list))

static struct script *s;

static void set_up(void)
{
    s = script_new();
    script_config(s)->has_roster = true;
    script_config(s)->drain_ns = 30 * NS_PER_S;
}

static void tear_down(void)
{
    script_free(s);
}

// Returns whether the transcript contains the text, and begins a new transcript.
static bool transcript_contains(const char *what)
{
    return strstr(transcript(s), what) != NULL;
}

// Only m takes turns; they begin at 6.25 s, 20.3 s, 34.35 s, and so on. At 17 s, m takes index 2
// from the settled list 7, "a m", so it has work to stop. The time is 21 s.
static void given_holder_with_an_index(void)
{
    at(s, 1);
    link_up(s);
    hear_vers(s, "a", 5);
    here(s, "a", 5);
    hear_view(s, 7, "a", false, "a m");
    at(s, 17);
    hear_view(s, 7, "a", true, "a m");
    at(s, 21);
    forget(s);
}

// As above, and c has just joined at 22 s, so m has published list 8, "a m c".
static void given_list_8_is_draining(void)
{
    given_holder_with_an_index();
    at(s, 22);
    hear_vers(s, "c", 5);
    here(s, "c", 5);
    forget(s);
}

static const double changed_at = 22, settle = 16.92, drain = 30;

// --- When a new list settles ---------------------------------------------------------------------

FIXTURE(.set_up = set_up, .tear_down = tear_down);
CASE("S4: drain");

TEST(s4_new_list_marks_the_awaited_members)
{
    given_holder_with_an_index();
    at(s, 22);
    hear_vers(s, "c", 5);
    expect_line(s, "> view 8 by m: a m c waits 0 1 1 1");
}

TEST(s4_list_awaits_no_member_without_a_drain_time)
{
    script_config(s)->drain_ns = 0;
    given_list_8_is_draining();
    at(s, changed_at + settle + 0.1);
    expect_line(s, "> view 8 by m settled: a m c");
}

TEST(s4_first_list_awaits_no_member)
{
    at(s, 1);
    link_up(s);
    at(s, 32);
    const char *text = transcript(s);
    ck_assert_msg(has_line(text, "> view 1 by m: m") && has_line(text, "> view 1 by m settled: m"),
                  "%s", text);
}

static void a_confirms(void)
{
    hear_drained(s, "a", 7);
}

static void c_confirms(void)
{
    hear_drained(s, "c", 7);
}

static void m_confirms(void)
{
    drained(s);
}

static void (*const confirmations[])(void) = {a_confirms, c_confirms, m_confirms};

TEST(s4_list_settles_after_the_settle_time_if_all_have_confirmed)
{
    given_list_8_is_draining();
    for (size_t i = 0; i < COUNT(confirmations); i++) {
        confirmations[i]();
    }
    at(s, changed_at + settle - 0.1);
    ck_assert(!transcript_contains("> view 8 by m settled"));
    at(s, changed_at + settle + 0.1);
    expect_line(s, "> view 8 by m settled: a m c");
}

TEST(s4_missing_confirmation_delays_the_list_by_the_drain_time, .loops = COUNT(confirmations))
{
    given_list_8_is_draining();
    for (size_t i = 0; i < COUNT(confirmations); i++) {
        if ((int)i != _i) {
            confirmations[i]();
        }
    }
    at(s, changed_at + settle + drain - 0.1);
    ck_assert(!transcript_contains("settled"));
    at(s, changed_at + settle + drain + 0.1);
    expect_line(s, "> view 8 by m settled: a m c");
}

TEST(s4_last_confirmation_settles_an_overdue_list_at_once)
{
    given_list_8_is_draining();
    drained(s);
    a_confirms();
    at(s, 40);
    ck_assert(!transcript_contains("settled"));
    c_confirms();
    expect_line(s, "> view 8 by m settled: a m c");
}

TEST(s4_confirmation_of_an_earlier_list_does_not_count)
{
    given_list_8_is_draining();
    drained(s);
    a_confirms();
    hear_drained(s, "c", 6);
    at(s, changed_at + settle + 0.1);
    ck_assert(!transcript_contains("settled"));
}

TEST(s4_confirmation_under_another_name_does_not_count)
{
    given_list_8_is_draining();
    drained(s);
    a_confirms();
    hear_drained(s, "x", 7);
    hear_drained(s, "m", 7);
    at(s, changed_at + settle + 0.1);
    ck_assert(!transcript_contains("settled"));
}

// --- Members that have left ----------------------------------------------------------------------

TEST(s4_lost_member_delays_the_list_by_the_drain_time)
{
    given_holder_with_an_index();
    at(s, 22);
    gone(s, "a");
    drained(s);
    expect_line(s, "> view 8 by m: m waits 1 1");
    at(s, changed_at + settle + drain - 0.1);
    ck_assert(!transcript_contains("settled"));
    at(s, changed_at + settle + drain + 0.1);
    expect_line(s, "> view 8 by m settled: m");
}

TEST(s4_left_counts_as_a_confirmation)
{
    given_holder_with_an_index();
    at(s, 22);
    hear_left(s, "a", 5);
    drained(s);
    at(s, changed_at + settle + 0.1);
    expect_line(s, "> view 8 by m settled: m");
}

// a returns before a list without it has been published, and so may take its old index again.
TEST(s4_member_that_returns_after_left_must_confirm_again)
{
    given_holder_with_an_index();
    at(s, 21.1);
    hear_left(s, "a", 5);
    at(s, 21.2);
    hear_vers(s, "a", 6);
    at(s, 60);
    forget(s);
    hear_vers(s, "c", 5);
    at(s, 63); // a has expired by now, and is awaited as an unlisted node
    expect_line(s, "> view 9 by m: m c waits 1 1 1");
}

TEST(s4_member_that_confirmed_before_it_was_lost_is_not_awaited)
{
    given_list_8_is_draining();
    a_confirms();
    at(s, 24);
    gone(s, "a");
    drained(s);
    hear_drained(s, "c", 8);
    at(s, 24 + settle + 0.1);
    expect_line(s, "> view 9 by m settled: m c");
}

TEST(s4_lost_member_that_was_in_no_settled_list_is_not_awaited)
{
    given_list_8_is_draining();
    at(s, 24);
    gone(s, "c");
    drained(s);
    hear_drained(s, "a", 8);
    at(s, 24 + settle + 0.1);
    expect_line(s, "> view 9 by m settled: a m");
}

// Receives an unsettled list from a, with these flags for the awaited nodes.
static void receive_list_with_waits(int64_t view, const char *members, const uint32_t *waits)
{
    hear_view_of(s, view, "a", false, members, &(struct members){.waits = waits});
}

TEST(s4_newcomer_learns_from_the_list_that_an_unlisted_node_is_awaited)
{
    at(s, 1);
    link_up(s);
    hear_vers(s, "a", 5);
    here(s, "a", 5);
    receive_list_with_waits(7, "a m", (const uint32_t[]){1, 0, 0});
    at(s, 7);
    expect_line(s, "> view 7 by a: a m waits 1 1 0");
    hear_drained(s, "a", 6);
    at(s, 1 + settle + 0.1);
    ck_assert(!transcript_contains("settled"));
    at(s, 1 + settle + drain + 0.1);
    expect_line(s, "> view 7 by a settled: a m");
}

TEST(s4_absent_member_that_has_confirmed_is_not_awaited_again)
{
    given_list_8_is_draining();
    drained(s);
    a_confirms();
    c_confirms();
    hear_left_for(s, "a", 300);
    at(s, 23);
    hear_vers(s, "d", 5);
    hear_drained(s, "c", 8);
    hear_drained(s, "d", 8);
    at(s, 23.5 + settle + 0.1);
    expect_line(s, "> view 9 by m settled: a m c d away 281 0 0 0");
}

// --- Sending the confirmation --------------------------------------------------------------------

// a and b run actord, and a sent the last beacon at 17 s. At 18 s, m took index 2 from the settled
// list 7, "a m b". The time is 19 s.
static void given_index_2_of_3(void)
{
    join(s, "ab", hear_ping, 0, "a b");
    at(s, 10);
    hear_ping(s, 0, "b a");
    at(s, 17);
    hear_ping(s, 0, "a b");
    at(s, 18);
    hear_view(s, 7, "a", true, "a m b");
    at(s, 19);
    forget(s);
}

TEST(s4_node_confirms_once_when_its_program_has_stopped)
{
    given_index_2_of_3();
    hear_vers(s, "c", 5);
    hear_view(s, 8, "a", false, "a m b c");
    forget(s);
    drained(s);
    expect(s, "19.000 > drained 7\n");
    drained(s);
    expect(s, "");
}

TEST(s4_program_cannot_confirm_while_it_still_has_its_index)
{
    given_index_2_of_3();
    drained(s);
    expect(s, "");
    receive_list_with_waits(8, "a m b", (const uint32_t[]){0, 0, 1, 0});
    at(s, 23);
    ck_assert(!transcript_contains("> drained"));
}

TEST(s4_node_that_never_had_an_index_confirms_when_it_is_awaited)
{
    join(s, "ab", hear_ping, 0, "a b");
    drained(s);
    at(s, 4);
    receive_list_with_waits(8, "a m b", (const uint32_t[]){0, 0, 0, 0});
    at(s, 7);
    ck_assert(!transcript_contains("> drained"));
    receive_list_with_waits(8, "a m b", (const uint32_t[]){0, 0, 1, 0});
    at(s, 8.6);
    expect_line(s, "> drained 7");
}

TEST(s4_node_without_a_drain_time_confirms_when_it_is_awaited)
{
    script_config(s)->drain_ns = 0;
    given_index_2_of_3();
    receive_list_with_waits(8, "a m b", (const uint32_t[]){0, 0, 1, 0});
    at(s, 20.6);
    expect_line(s, "> drained 7");
}

TEST(s4_node_that_is_still_awaited_confirms_again_after_two_gaps)
{
    given_index_2_of_3();
    receive_list_with_waits(8, "a m b", (const uint32_t[]){0, 0, 1, 0});
    drained(s);
    expect_line(s, "> drained 7");
    at(s, 19.5);
    receive_list_with_waits(8, "a m b", (const uint32_t[]){0, 0, 1, 0});
    at(s, 21.9);
    ck_assert(!transcript_contains("> drained"));
    at(s, 22.1);
    expect_line(s, "> drained 7");
    at(s, 23);
    ck_assert(!transcript_contains("> drained"));
}

TEST(s4_disconnected_node_sends_no_confirmation)
{
    given_index_2_of_3();
    link_down(s);
    forget(s);
    drained(s);
    at(s, 24);
    expect(s, "");
}

TEST(s4_disabled_node_confirms_too)
{
    given_index_2_of_3();
    enable(s, false);
    receive_list_with_waits(8, "a m b", (const uint32_t[]){0, 0, 1, 0});
    drained(s);
    expect_line(s, "> drained 7");
}

// --- A list that settles for a second time -------------------------------------------------------

// Ends the indexes, but leaves the list accurate.
static void a_is_lost_and_returns(void)
{
    gone(s, "a");
    here(s, "a", 5);
}

TEST(s4_list_that_settles_again_awaits_no_member)
{
    given_holder_with_an_index();
    a_is_lost_and_returns();
    at(s, 21 + settle + 0.1);
    expect_line(s, "> view 7 by a settled: a m");
}

TEST(s4_list_that_was_settled_before_is_marked_as_shared)
{
    given_holder_with_an_index();
    a_is_lost_and_returns();
    at(s, 23);
    expect_line(s, "> view 7 by a: a m shared");
}

// Some members may be working by their indexes in the lower list.
TEST(s4_lower_list_makes_a_settled_list_await_its_members_again)
{
    given_holder_with_an_index();
    hear_view(s, 5, "a", true, "a");
    at(s, 23);
    expect_line(s, "> view 7 by a: a m waits 0 1 1");
    at(s, 21 + settle + drain - 0.1);
    ck_assert(!transcript_contains("settled"));
    at(s, 21 + settle + drain + 0.1);
    expect_line(s, "> view 7 by a settled: a m");
}

// a settles list 8 while m is still working by its index in list 7. In run 0, m's drain time ends
// at 49 s. In run 1, m's program stops the work before that.
TEST(s4_working_node_takes_no_new_index_until_it_stops_or_times_out, .loops = 2)
{
    given_index_2_of_3();
    hear_view(s, 8, "a", false, "m a b");
    at(s, 40);
    hear_view(s, 8, "a", true, "m a b");
    if (_i == 0) {
        at(s, 48.9);
        hear_view(s, 8, "a", true, "m a b");
        ck_assert(!transcript_contains("settled 1"));
        at(s, 49);
    } else {
        drained(s);
    }
    hear_view(s, 8, "a", true, "m a b");
    expect_line(s, "settled 1/3 8 by a: m a b");
}

// The newcomer m receives list 7, which is marked as having been settled before. Its member x is
// then lost. m takes the turn, and its next list must await x.
TEST(s4_newcomer_awaits_a_lost_member_of_a_shared_list)
{
    at(s, 1);
    link_up(s);
    hear_vers(s, "a", 5);
    hear_shared_view(s, 7, "a", "a x m");
    gone(s, "x");
    hear_drained(s, "a", 7);
    at(s, 7);
    expect_line(s, "> view 8 by m: a m waits 1 0 0");
}
