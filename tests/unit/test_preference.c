// SPDX-License-Identifier: MIT
// Tests which member gets index 1, the first position in the member list (rule S3 in
// doc/protocol/beacons.md). The first list gives it to the member with the highest `prefer`. That
// member keeps it unless one with `preempt` and a higher `prefer` takes it. A member with `never`
// cannot have it.
//
// Each test drives one engine, the node m, through script.h, which also explains the transcripts.
// Times are in seconds. A list is sent as a `view`, whose `wishes` has one number for each member:
// its `prefer`, plus 128 for `preempt`, or 255 for `never`.

#include "harness/test.h"
#include "script.h"

#include <stdio.h>
#include <string.h>

static struct script *s;

static void set_up(void)
{
    s = script_new();
    script_config(s)->has_roster = true;
}

static void tear_down(void)
{
    script_free(s);
}

static struct preference prefers(int prefer)
{
    return (struct preference){.prefer = (uint8_t)prefer};
}

static struct preference preempts(int prefer)
{
    return (struct preference){.prefer = (uint8_t)prefer, .preempt = true};
}

static const struct preference never = {.never = true};

// The nodes with these one-letter names have sent their preferences, but no beacon. m has held the
// turn since 6.25 s, and the time is 7 s.
static void given_own_turn_with(const char *names, const struct preference *preferences)
{
    at(s, 1);
    link_up(s);
    for (; *names != '\0'; names++) {
        hear_wish(s, (char[]){*names, '\0'}, *preferences++);
    }
    at(s, 7);
}

// m has received a's list 4, "z m a b", and then the preferences of z, a and b. The time is 6 s,
// just before m's turn begins.
static void given_list_with_z_first(const struct preference preferences[3])
{
    at(s, 1);
    link_up(s);
    hear_view(s, 4, "a", false, "z m a b");
    for (int i = 0; i < 3; i++) {
        hear_wish(s, (const char *[]){"z", "a", "b"}[i], preferences[i]);
    }
    at(s, 6);
}

// --- Which member is first -----------------------------------------------------------------------

FIXTURE(.set_up = set_up, .tear_down = tear_down);
CASE("S3: wishes");

// z comes first in a list that lacks its preference. Its `vers` arrives not at all, before that
// list with a higher `prefer` than a's, or after it with a lower one.
TEST(mass_start_preempts_only_by_known_preferences, .loops = 3)
{
    char names[256] = "z m a";
    at(s, 1);
    link_up(s);
    for (int i = 10; i < 45; i++) {
        char name[8];
        snprintf(name, sizeof name, "x%d", i);
        snprintf(names + strlen(names), sizeof names - strlen(names), " %s", name);
        hear_wish(s, name, prefers(0));
    }
    if (_i == 1) {
        hear_wish(s, "z", prefers(80));
    }
    hear_view(s, 4, "a", false, names);
    hear_wish(s, "a", preempts(50));
    if (_i == 2) {
        hear_wish(s, "z", prefers(20));
    }

    at(s, 9);
    const char *text = transcript(s);
    const char *view = _i == 2 ? "> view 5 by m: a z m " : "> view 4 by a: z m a ";
    ck_assert_msg(strstr(text, view) != NULL, "%.1500s", text);
}

static const struct {
    int of_m;
    struct preference of_a, of_b;
    const char *view;
} first_lists[] = {
    {0, {0}, {0}, "> view 1 by m: a b m"},
    {0, {0}, {.prefer = 1}, "> view 1 by m: b a m wishes 1 0 0"},
    {7, {.prefer = 7}, {.prefer = 6}, "> view 1 by m: a b m wishes 7 6 7"},
    {8, {.prefer = 7}, {.prefer = 100}, "> view 1 by m: b a m wishes 100 7 8"},
    {9, {.prefer = 7}, {.prefer = 6}, "> view 1 by m: m a b wishes 9 7 6"},
    {0, {.never = true}, {0}, "> view 1 by m: b a m wishes 0 255 0"},
    {0, {.never = true}, {.prefer = 9, .never = true}, "> view 1 by m: m a b wishes 0 255 255"},
    {0, {0}, {.prefer = 3, .preempt = true}, "> view 1 by m: b a m wishes 131 0 0"},
};

TEST(s3_first_list_begins_with_the_member_with_the_highest_preference,
     .loops = sizeof first_lists / sizeof *first_lists)
{
    script_config(s)->preference = prefers(first_lists[_i].of_m);
    given_own_turn_with("ab",
                        (const struct preference[]){first_lists[_i].of_a, first_lists[_i].of_b});
    expect_line(s, first_lists[_i].view);
}

static const struct {
    struct preference of_z, of_a, of_b;
    const char *view;
} later_lists[] = {
    {{0}, {0}, {.prefer = 100}, "> view 4 by a: z m a b wishes 0 0 0 100"},
    {{0}, {0}, {.prefer = 1, .preempt = true}, "> view 5 by m: b z m a wishes 129 0 0 0"},
    {{0},
     {.prefer = 9, .preempt = true},
     {.prefer = 9, .preempt = true},
     "> view 5 by m: a z m b wishes 137 0 0 137"},
    {{0}, {.prefer = 9}, {.prefer = 8, .preempt = true}, "> view 5 by m: b z m a wishes 136 0 0 9"},
    {{.prefer = 9}, {0}, {.prefer = 9, .preempt = true}, "> view 4 by a: z m a b wishes 9 0 0 137"},
    {{.never = true}, {0}, {0}, "> view 5 by m: m z a b wishes 0 255 0 0"},
    {{.never = true},
     {.prefer = 4},
     {.prefer = 3, .preempt = true},
     "> view 5 by m: a z m b wishes 4 255 0 131"},
};

TEST(s3_first_member_stays_first_unless_preempted_or_set_to_never,
     .loops = sizeof later_lists / sizeof *later_lists)
{
    given_list_with_z_first((const struct preference[]){later_lists[_i].of_z, later_lists[_i].of_a,
                                                        later_lists[_i].of_b});
    forget(s);
    at(s, 7);
    expect_line(s, later_lists[_i].view);
}

TEST(s3_highest_preference_succeeds_a_first_member_that_has_left)
{
    given_list_with_z_first((const struct preference[]){{0}, {0}, {.prefer = 1}});
    hear_left(s, "z", 5);
    at(s, 7);
    expect_line(s, "> view 5 by m: b m a wishes 1 0 0");
}

TEST(s3_newcomer_without_preempt_does_not_become_first)
{
    given_own_turn_with("a", (const struct preference[]){{0}});
    hear_wish(s, "Z", prefers(100));
    at(s, 9);
    expect_line(s, "> view 2 by m: a m Z wishes 0 0 100");
}

TEST(s3_newcomer_with_preempt_becomes_first)
{
    given_own_turn_with("a", (const struct preference[]){{0}});
    hear_wish(s, "Z", preempts(1));
    at(s, 9);
    expect_line(s, "> view 2 by m: Z a m wishes 129 0 0");
}

TEST(s3_turn_holder_applies_a_changed_preference_at_once)
{
    given_own_turn_with("ab", (const struct preference[]){{0}, {0}});
    at(s, 9);
    forget(s);
    hear_wish(s, "b", preempts(100));
    expect(s, "9.000 > view 2 by m: b a m wishes 228 0 0\n"
              "9.000 roster 2 by m: b a m\n");
}

TEST(s3_node_applies_a_changed_preference_only_in_its_own_turn)
{
    join(s, "ab", hear_ping, 0, "a b");
    hear_view(s, 7, "a", true, "a m b");
    forget(s);
    hear_wish(s, "b", preempts(100));
    at(s, 9);
    ck_assert(strstr(transcript(s), "settling") == NULL);
    at(s, 12); // m's turn begins
    expect_line(s, "> view 8 by m: b a m wishes 228 0 0");
}

// --- When no list can be published ---------------------------------------------------------------

TEST(s3_group_with_only_never_members_has_no_list_and_logs_that_once)
{
    script_config(s)->preference = never;
    given_own_turn_with("a", &never);
    expect_line(s, "S3");
    hear_wish(s, "b", never);
    at(s, 40);
    const char *text = transcript(s);
    ck_assert(strstr(text, "S3") == NULL && strstr(text, "> view") == NULL);
    ck_assert(strstr(text, "settled") == NULL);
}

TEST(s3_list_is_published_once_a_member_without_never_joins)
{
    script_config(s)->preference = never;
    given_own_turn_with("a", &never);
    at(s, 9);
    hear_wish(s, "b", prefers(0));
    expect_line(s, "> view 1 by m: b a m wishes 0 255 255");
}

TEST(s3_list_that_its_preferences_make_too_large_is_not_published)
{
    script_config(s)->packet_max = 113;
    given_own_turn_with("a", (const struct preference[]){{0}});
    expect_line(s, "> view 1 by m: a m");
    at(s, 9);
    hear_wish(s, "a", prefers(30));
    expect(s, "9.000   S1\n");
}

// --- How nodes learn the preferences -------------------------------------------------------------

TEST(s3_each_vers_carries_the_preference_of_its_sender)
{
    script_config(s)->preference = preempts(30);
    at(s, 1);
    link_up(s);
    expect_line(s, "> vers prefer 30 preempt");
    stop(s);
    expect_line(s, "> vers left prefer 30 preempt");
}

TEST(s3_never_overrides_prefer_and_preempt)
{
    script_config(s)->preference =
        (struct preference){.prefer = 30, .never = true, .preempt = true};
    at(s, 1);
    link_up(s);
    expect_line(s, "> vers never");
}

TEST(s3_newcomer_learns_preferences_from_the_list)
{
    at(s, 1);
    link_up(s);
    hear_view_of(s, 4, "z", false, "z m y",
                 &(struct members){.preferences = (const uint32_t[]){255, 0, 128 + 30}});
    at(s, 7);
    expect_line(s, "> view 5 by m: y z m wishes 158 255 0");
}

TEST(s3_preference_received_last_applies)
{
    at(s, 1);
    link_up(s);
    hear_view_of(s, 4, "z", false, "z m y",
                 &(struct members){.preferences = (const uint32_t[]){0, 0, 158}});
    hear_wish(s, "y", prefers(2));
    hear_wish(s, "z", prefers(2));
    hear_view_of(s, 4, "z", false, "z m y",
                 &(struct members){.preferences = (const uint32_t[]){0, 0, 1}});
    at(s, 7);
    expect_line(s, "> view 4 by z: z m y wishes 0 0 1");
}

// 127 and 254 would mean a `prefer` above 100, without and with `preempt`.
TEST(s3_preference_above_100_in_a_list_is_clamped)
{
    at(s, 1);
    link_up(s);
    hear_view_of(s, 4, "z", false, "z m y",
                 &(struct members){.preferences = (const uint32_t[]){127, 0, 254}});
    at(s, 7);
    expect_line(s, "> view 4 by z: z m y wishes 100 0 228");
}

TEST(s3_node_sends_vers_if_a_list_has_its_preference_wrong)
{
    script_config(s)->preference = prefers(5);
    join(s, "ab", hear_ping, 0, "a b");
    at(s, 5);
    forget(s);
    hear_view_of(s, 4, "a", false, "a m b",
                 &(struct members){.preferences = (const uint32_t[]){0, 5, 0}});
    at(s, 6.6);
    ck_assert(strstr(transcript(s), "> vers") == NULL);
    hear_view(s, 4, "a", false, "a m b");
    at(s, 8.2);
    expect_line(s, "> vers prefer 5");
}

// m is not on the ring, so it does not respond to `init` with a `hist`, which a `vers` would
// precede. Only its preference, in run 1, gives it a reason to send a `vers`.
TEST(s3_node_with_a_preference_introduces_itself_to_a_newcomer, .loops = 2)
{
    script_config(s)->preference = prefers(_i);
    join(s, "ab", hear_ping, 0, "a b");
    at(s, 5);
    forget(s);
    hear_init(s, "x");
    at(s, 6.5);
    ck_assert_int_eq(strstr(transcript(s), "> vers") != NULL, _i == 1);
}

CASE("S3: who may lead");

// m only listens, and has missed the `vers` of a, which may have `never` like b.
TEST(s3_member_is_a_candidate_only_once_its_preference_is_known)
{
    script_config(s)->enabled = false;
    link_up(s);
    hear_wish(s, "b", never);
    hear_ping(s, 0, "a b");
    ck_assert(!engine_has_candidate(script_engine(s)));

    hear_wish(s, "a", prefers(0));
    ck_assert(engine_has_candidate(script_engine(s)));
}
