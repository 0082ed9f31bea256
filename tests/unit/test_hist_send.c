// SPDX-License-Identifier: MIT
// The hists that a node sends: who answers a newcomer (J1) or the other side of a healed split
// (F3), when, and when not; and how often it defends its own turn (F2).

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

// --- Situations to begin with ------------------------------------------------------------------

// The time is 4. h spoke at 2, with value 5, after k. Both are Python nodes, and m would speak at
// 15. The tests look at nothing that m says but its hists.
static void follows_h(void)
{
    join(s, "", hear_ping, 5, "h k m n");
    at(s, 4);
    forget(s);
}

// m spoke at 10.5, and is tagged until 20.415.
static void tagged(void)
{
    join(s, "hk", hear_ping, 0, "h k m");
    at(s, 13);
    forget(s);
}

// A stranger that is better than anybody here: two islands have met, and it is the head (F3).
static void meet(void)
{
    hear_ping(s, 9, "a y");
}

static void newcomer(void)
{
    hear_init(s, "z");
}

// The hists sent until then.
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

// The reasons for a hist.
static const struct {
    void (*happens)(void);
} either[] = {{meet}, {newcomer}};

// --- Staggering --------------------------------------------------------------------------------

// gap * (1 - 1/2^p)
static const struct place {
    const char *ring;
    double seconds;
} places[] = {
    {"h m k n", 0.75},
    {"h k m n", 1.125},
    {"h k n m", 1.3125},
    {"h k n o m", 1.40625},
};

static void ck_answers_by_place(void (*happens)(void), const struct place *place)
{
    join(s, "", hear_ping, 0, place->ring);
    at(s, 4);
    happens();
    char expected[64];
    snprintf(expected, sizeof expected, "%.3f > hist %s\n", 4 + place->seconds, place->ring);
    ck_hists(6, expected);
}

FIXTURE(.set_up = set_up, .tear_down = tear_down);
CASE("Staggering");

TEST(f3_the_ring_answers_one_after_the_other, .loops = COUNT(places))
{
    ck_answers_by_place(meet, &places[_i]);
}

TEST(j1_the_ring_answers_one_after_the_other, .loops = COUNT(places))
{
    ck_answers_by_place(newcomer, &places[_i]);
}

TEST(the_head_answers_at_once, .loops = COUNT(either))
{
    tagged();
    either[_i].happens();
    ck_hists(13, "13.000 > hist m h k\n");
}

TEST(a_hist_names_the_whole_ring_however_small_splits_is, .loops = COUNT(either))
{
    script_config(s)->params.nodes = 8;
    script_config(s)->params.splits = 1;
    join(s, "", hear_ping, 0, "h m k n o p q");
    at(s, 4);
    either[_i].happens();
    ck_hists(5, "4.750 > hist h m k n o p q\n");
}

// A frame of 36, the value, and three bytes a name: what does not fit is left out from its end, but
// never the head.
TEST(a_hist_leaves_out_what_does_not_fit, .loops = 3)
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
    newcomer();
    ck_hists(5, rows[_i].hist);
}

// The hist of another may be older than the newcomer, so the head answers all the same. The head
// answers no more than once in a gap.
TEST(j1_the_head_answers_whatever_others_say)
{
    tagged();
    hear_hist(s, 0, "m h k");
    newcomer();
    at(s, 13.5);
    hear_hist(s, 0, "m h k");
    newcomer();
    at(s, 16);
    expect(s, "13.000 > vers\n"
              "13.000 > hist m h k\n"
              "14.500 > vers\n"
              "14.500 > hist m h k\n");
}

TEST(j1_the_answer_has_the_value_of_the_head)
{
    follows_h();
    newcomer();
    ck_hists(6, "5.125 > hist h k m n\n");
    ck_assert_int_eq(sent_value(s), 5);
}

TEST(f3_the_side_that_lost_tells_of_its_old_head_and_of_its_value)
{
    follows_h();
    meet();
    ck_hists(6, "5.125 > hist h k m n\n");
    ck_assert_int_eq(sent_value(s), 5);
}

TEST(f3_not_when_a_hist_tells_of_the_other_side)
{
    follows_h();
    hear_hist(s, 9, "a y");
    ck_hists(6, "");
}

TEST(f3_after_which_newcomers_are_told_of_the_new_ring)
{
    follows_h();
    hear_ping(s, 9, "a m");
    ck_hists(6, "5.125 > hist h k m n\n");
    newcomer();
    ck_hists(8, "6.750 > hist a m k n\n");
    ck_assert_int_eq(sent_value(s), 9);
}

TEST(an_answer_that_waits_is_not_put_off_by_a_newcomer, .loops = COUNT(either))
{
    follows_h();
    either[_i].happens();
    at(s, 4.5);
    newcomer();
    ck_hists(8, "5.125 > hist h k m n\n");
}

TEST(f3_nor_replaced_by_the_answer_to_one)
{
    follows_h();
    hear_ping(s, 9, "a m");
    newcomer();
    ck_hists(8, "5.125 > hist h k m n\n");
}

// --- An answer that is dropped -----------------------------------------------------------------

CASE("An answer that is dropped");

static void hear_a_turn(void)
{
    hear_ping(s, 9, "A h y");
}

static void hear_h_again(void)
{
    hear_ping(s, 6, "h k m n");
}

static void hear_a_again(void)
{
    hear_ping(s, 6, "a y");
}

static void hear_the_answer(void)
{
    hear_hist(s, 5, "h k m n");
}

static void become_disabled(void)
{
    enable(s, false);
    enable(s, true);
}

static void lose_the_link(void)
{
    link_down(s);
    link_up(s);
}

// After a newcomer, where h leads, or two islands, where a does.
static const struct {
    void (*to_newcomer)(void), (*of_islands)(void);
} drops[] = {
    {hear_a_turn, hear_a_turn},         {hear_h_again, hear_a_again},
    {hear_the_answer, hear_the_answer}, {become_disabled, become_disabled},
    {lose_the_link, lose_the_link},
};

// m's answer is due at 9.625. The next turn may be heard from 9 on.
static void ck_drops(void (*reason)(void), void (*happens)(void))
{
    follows_h();
    at(s, 8.5);
    reason();
    at(s, 9.5);
    happens();
    ck_hists(13, "");
}

TEST(j1_an_answer_is_not_needed_any_more, .loops = COUNT(drops))
{
    ck_drops(newcomer, drops[_i].to_newcomer);
}

TEST(f3_an_answer_is_not_needed_any_more, .loops = COUNT(drops))
{
    ck_drops(meet, drops[_i].of_islands);
}

TEST(an_own_turn_is_an_answer)
{
    follows_h();
    at(s, 14.5);
    newcomer();
    ck_hists(18, "");
}

TEST(j4_a_node_that_woke_late_drops_its_answer, .loops = COUNT(either))
{
    follows_h();
    either[_i].happens();
    sleep_until(s, 5.125 + 0.751);
    ck_hists(10, "");
}

TEST(f3_somebody_of_the_old_ring_has_answered)
{
    follows_h();
    hear_ping(s, 9, "a y");
    hear_hist(s, 5, "h k m n");
    ck_hists(8, "");
}

TEST(f3_a_hist_about_the_new_head_is_no_answer_for_the_old_one)
{
    follows_h();
    hear_ping(s, 9, "a y");
    hear_hist(s, 9, "a y");
    ck_hists(8, "5.125 > hist h k m n\n");
}

TEST(a_hist_about_another_head_is_no_answer, .loops = COUNT(either))
{
    follows_h();
    either[_i].happens();
    hear_hist(s, 0, "k m");
    ck_hists(8, "5.125 > hist h k m n\n");
}

TEST(a_copy_of_the_heads_beacon_is_no_answer, .loops = COUNT(either))
{
    join(s, "", hear_ping, 5, "h k m n");
    either[_i].happens();
    at(s, 3);
    hear_ping(s, 5, "h k m n");
    ck_hists(8, "3.125 > hist h k m n\n");
}

// --- How often ---------------------------------------------------------------------------------

CASE("How often");

// Whether m tells two islands of h, if it met one then; a hist about h was heard at 4.
static const struct {
    double met;
    const char *hists;
} met[] = {
    {4, ""},
    {6.999, ""},
    {7, "8.125 > hist h k m n\n"},
};

TEST(f3_once_in_two_gap_about_a_head_whoever_told, .loops = COUNT(met))
{
    follows_h();
    hear_the_answer();
    at(s, met[_i].met);
    meet();
    ck_hists(14, met[_i].hists);
}

// h, of which m has told at 5.125, has come back by a better beacon, and is beaten once more.
static const struct {
    double beaten_at;
    const char *hists;
} myself[] = {
    {8.124, ""},
    {8.125, "9.250 > hist h k m n y\n"},
};

TEST(f3_once_in_two_gap_myself, .loops = COUNT(myself))
{
    follows_h();
    meet();
    at(s, 5.2);
    hear_ping(s, 10, "h k m n");
    at(s, myself[_i].beaten_at);
    forget(s);
    hear_ping(s, 11, "b z");
    ck_hists(12, myself[_i].hists);
}

TEST(f3_is_not_put_off_by_copies)
{
    follows_h();
    for (int half = 8; half <= 10; half++) {
        at(s, half / 2.0);
        meet();
    }
    ck_hists(9, "5.125 > hist h k m n\n");
}

TEST(f3_one_that_is_not_ready_any_longer_says_nothing, .loops = COUNT(either))
{
    follows_h();
    either[_i].happens();
    set_value(s, -1);
    ck_hists(9, "");
}

TEST(f3_each_head_counts_by_itself)
{
    follows_h();
    at(s, 9);
    hear_the_answer();
    hear_ping(s, 0, "n h k m");
    meet();
    ck_hists(14, "10.312 > hist n h k m\n");
}

// When m answers one who started then; a hist about h was heard at 4.
static const struct {
    double started;
    const char *hists;
} started[] = {
    {4, "5.500 > hist h k m n\n"}, // one gap later
    {4.25, "5.500 > hist h k m n\n"},
    {4.5, "5.625 > hist h k m n\n"},
};

TEST(j1_once_in_a_gap_since_the_newcomer_listens_from_now_on, .loops = COUNT(started))
{
    follows_h();
    hear_the_answer();
    at(s, started[_i].started);
    newcomer();
    ck_hists(8, started[_i].hists);
}

// m is the head since 10.5.
static void spoke(void)
{
    join(s, "hk", hear_ping, 0, "h k m");
    at(s, 10.6);
    forget(s);
}

static void collide(void)
{
    hear_ping(s, 0, "x h k"); // F2
}

static void collide_with_an_island(void)
{
    hear_ping(s, 0, "x y");
}

static void hear_of_me(void)
{
    hear_hist(s, 0, "m h k");
}

static const struct {
    void (*happens)(void);
    const char *hists;
} told[] = {
    {collide, "10.600 > hist m h k\n"},
    {collide_with_an_island, "10.600 > hist m h k\n"},
    {newcomer, "10.600 > hist m h k\n"},
    {hear_of_me, ""},
};

TEST(f2_the_head_defends_its_turn_once_in_two_gap, .loops = COUNT(told))
{
    spoke();
    told[_i].happens();
    at(s, 13.599);
    collide();
    ck_hists(13.599, told[_i].hists);
    at(s, 13.6);
    collide();
    ck_hists(13.6, "13.600 > hist m h k\n");
}

// --- Quiet -------------------------------------------------------------------------------------

CASE("Quiet");

// J5: another of my name, so that m is quiet for 2 gap.
static void fall_quiet(void)
{
    hear_ping(s, 0, "m y");
}

TEST(an_answer_waits_until_i_may_speak, .loops = COUNT(either))
{
    follows_h();
    fall_quiet();
    either[_i].happens();
    ck_hists(10, "7.000 > hist h k m n\n");
}

TEST(f2_a_head_that_must_not_speak_defends_nothing)
{
    spoke();
    fall_quiet();
    at(s, 13.599);
    collide();
    ck_hists(13.599, "");
    at(s, 13.6);
    collide();
    ck_hists(13.6, "13.600 > hist m h k\n");
}
