// SPDX-License-Identifier: MIT
// Why a node has its present role: what a step does becomes a sentence, and routine pushes out
// nothing of importance.
#include "harness/test.h"
#include "lib/group/explain.h"

#include <stdio.h>
#include <string.h>

static struct explain_log why;
static char told[16384]; // each as "SECONDS: SENTENCE\n"

static void set_up(void)
{
    explain_free(&why);
    why = (struct explain_log){0};
}

static void add_reason(void *context, const struct actor_reason *reason)
{
    size_t used = strlen(context);
    ck_assert_int_eq(reason->time_ms, reason->mono_ns / 1000000 + 5000);
    snprintf((char *)context + used, sizeof told - used, "%.0f: %s\n",
             (double)reason->mono_ns / 1e9, reason->sentence);
}

static const char *tell(void)
{
    told[0] = '\0';
    explain_each(&why, add_reason, told);
    return told;
}

static void take(int seconds, const struct effect *effect)
{
    const struct explain_time at = {seconds * 1000 + 5000, seconds * NS_PER_S};
    explain_record(&why, at, effect, 3 * NS_PER_S / 2);
}

static void take_event(int seconds, struct event event)
{
    take(seconds, &(struct effect){.type = EFFECT_EVENT, .event = event});
}

static void begin_turn_of(int seconds, const char *who)
{
    take(seconds, &(struct effect){.type = EFFECT_NOTE, .noted = {NOTE_NEXT_TURN, name_of(who)}});
}

static void take_turn_of(int seconds, const char *who)
{
    begin_turn_of(seconds, who);
    take_event(seconds, (struct event){.type = EVENT_PING, .who = name_of(who)});
}

static void lose(int seconds, const char *who, enum member_reason reason)
{
    take_event(seconds,
               (struct event){.type = EVENT_LEAVE, .who = name_of(who), .member_reason = reason});
}

FIXTURE(.set_up = set_up);
CASE("reasons");

TEST(a_take_over_is_told_in_its_order)
{
    take_turn_of(1, "gw-01");
    lose(2, "gw-01", MEMBER_LOST);
    take(2, &(struct effect){.type = EFFECT_SEND, .send = {.type = MESSAGE_PING}});
    take_event(4, (struct event){.type = EVENT_TAG, .until_ns = 12 * NS_PER_S});
    ck_assert_str_eq(tell(), "1: gw-01 has the turn -> this node follows\n"
                             "2: gw-01 lost its connection -> its turn is free\n"
                             "2: this node is next in the election order -> it sends a beacon, and "
                             "leads unless a node with priority sends one within 1.5 s\n"
                             "4: this node has the turn -> it leads for the next 8.0 s\n");
}

// H2: when the turn of one that has gone is free.
static const struct {
    enum takeover takeover;
    enum member_reason reason;
    const char *who, *sentence;
} gone[] = {
    {TAKEOVER_AT_ONCE, MEMBER_LOST, "a", "a lost its connection -> its turn is free\n"},
    {TAKEOVER_AFTER_LEASE, MEMBER_LOST, "a", "-> its turn is free one keepalive later\n"},
    {TAKEOVER_SLOT, MEMBER_LOST, "a", "-> its turn is free when it would have ended\n"},
    {TAKEOVER_SLOT, MEMBER_LEFT, "a", "a left the group -> its turn is free\n"},
    {TAKEOVER_AT_ONCE, MEMBER_EXPIRED, "a", "a timed out -> its turn is free\n"},
    {TAKEOVER_AT_ONCE, MEMBER_LOST, "b", "-> it is no longer a member\n"},
};

TEST(the_turn_of_one_that_has_gone_is_free, .loops = sizeof gone / sizeof *gone)
{
    why.takeover = gone[_i].takeover;
    take_turn_of(1, "a");
    lose(2, gone[_i].who, gone[_i].reason);
    ck_assert_msg(strstr(tell(), gone[_i].sentence) != NULL, "%s", told);
}

// A turn begins with a beacon, and is told a gap later; its node may be lost in between.
TEST(the_turn_of_one_that_has_just_spoken_is_free_too)
{
    take_turn_of(1, "a");
    begin_turn_of(9, "b");
    lose(9, "b", MEMBER_LOST);
    ck_assert_msg(strstr(tell(), "b lost its connection -> its turn is free") != NULL, "%s", told);
}

TEST(turns_push_out_nothing_but_turns)
{
    lose(1, "gw-09", MEMBER_LEFT);
    for (int turn = 2; turn < 100; turn++) {
        take_turn_of(turn, "gw-01");
    }
    ck_assert_ptr_nonnull(strstr(tell(), "1: gw-09 left the group"));
    ck_assert_ptr_nonnull(strstr(told, "\n99: gw-01 has the turn"));
    ck_assert_ptr_nonnull(strstr(told, "\n94: "));
    ck_assert_ptr_null(strstr(told, "\n93: "));
}

TEST(a_steady_leader_is_told_once)
{
    take_event(1, (struct event){.type = EVENT_STEADY_PING, .who = name_of("a")});
    take_event(2, (struct event){.type = EVENT_STEADY_PING, .who = name_of("a")});
    take_event(3, (struct event){.type = EVENT_STEADY});
    take_event(4, (struct event){.type = EVENT_STEADY});
    take_event(5, (struct event){.type = EVENT_UNSTEADY, .reason = UNTAG_LINK});
    take_event(6, (struct event){.type = EVENT_STEADY});
    ck_assert_str_eq(tell(), "1: a holds the lease -> it is the steady leader\n"
                             "3: this node holds the lease -> it is the steady leader\n"
                             "5: the link is down -> this node is no longer the steady leader\n"
                             "6: this node holds the lease -> it is the steady leader\n");
}

// Whatever happens there is a sentence for it, or nothing.
TEST(each_note_is_a_fact_and_a_decision)
{
    for (int note = 0; note <= NOTE_VIEW_NO_CANDIDATE; note++) {
        set_up();
        take(1,
             &(struct effect){.type = EFFECT_NOTE, .noted = {(enum note)note, name_of("gw-01")}});
        ck_assert_msg(*tell() == '\0' || strstr(told, " -> ") != NULL, "%s", told);
        ck_assert_ptr_null(strchr(told, '?'));
    }
}
