// SPDX-License-Identifier: MIT
// Tests the log behind actor_why(), which explains why a node has its present role. The log turns
// the engine's effects into sentences of the form "fact -> decision". Frequent entries, such as
// turns, must not displace rare ones.
//
// No engine runs here. Each test passes effects to an empty log, with times in seconds, and reads
// the log back as text.
#include "harness/test.h"
#include "lib/group/explain.h"

#include <stdio.h>
#include <string.h>

static struct explain_log history;
static char log_text[16384]; // one line for each entry: "SECONDS: SENTENCE"

static void set_up(void)
{
    explain_free(&history);
    history = (struct explain_log){0};
}

static void add_reason(void *context, const struct actor_reason *reason)
{
    size_t used = strlen(context);
    ck_assert_int_eq(reason->time_ms, reason->mono_ns / 1000000 + 5000);
    snprintf((char *)context + used, sizeof log_text - used, "%.0f: %s\n",
             (double)reason->mono_ns / 1e9, reason->sentence);
}

static const char *read_log(void)
{
    log_text[0] = '\0';
    explain_each(&history, add_reason, log_text);
    return log_text;
}

static void record_effect(int seconds, const struct effect *effect)
{
    const struct explain_time at = {seconds * 1000 + 5000, seconds * NS_PER_S};
    explain_record(&history, at, effect, 3 * NS_PER_S / 2);
}

static void record_event(int seconds, struct event event)
{
    record_effect(seconds, &(struct effect){.type = EFFECT_EVENT, .event = event});
}

static void record_beacon_of(int seconds, const char *who)
{
    record_effect(seconds,
                  &(struct effect){.type = EFFECT_NOTE, .noted = {NOTE_NEXT_TURN, name_of(who)}});
}

static void record_turn_of(int seconds, const char *who)
{
    record_beacon_of(seconds, who);
    record_event(seconds, (struct event){.type = EVENT_PING, .who = name_of(who)});
}

static void record_leave(int seconds, const char *who, enum member_reason reason)
{
    record_event(seconds,
                 (struct event){.type = EVENT_LEAVE, .who = name_of(who), .member_reason = reason});
}

FIXTURE(.set_up = set_up);
CASE("reasons");

TEST(failover_is_explained_step_by_step)
{
    record_turn_of(1, "gw-01");
    record_leave(2, "gw-01", MEMBER_LOST);
    record_effect(2, &(struct effect){.type = EFFECT_SEND, .send = {.type = MESSAGE_PING}});
    record_event(4, (struct event){.type = EVENT_TAG, .until_ns = 12 * NS_PER_S});
    ck_assert_str_eq(read_log(),
                     "1: gw-01 has the turn -> this node follows\n"
                     "2: gw-01 lost its connection -> its turn is free\n"
                     "2: this node is next in the election order -> it sends a beacon, and "
                     "has the turn unless a node with priority sends one within 1.5 s\n"
                     "4: this node has the turn -> it holds it for the next 8.0 s\n");
}

// Node a has the turn, and `who` leaves. When a's turn becomes free depends on the reason and on
// the setting `takeover` (rule H2 in doc/protocol/beacons.md).
static const struct {
    enum takeover takeover;
    enum member_reason reason;
    const char *who, *sentence;
} departures[] = {
    {TAKEOVER_AT_ONCE, MEMBER_LOST, "a", "a lost its connection -> its turn is free\n"},
    {TAKEOVER_AFTER_LEASE, MEMBER_LOST, "a", "-> its turn is free one keepalive later\n"},
    {TAKEOVER_SLOT, MEMBER_LOST, "a", "-> its turn is free when it would have ended\n"},
    {TAKEOVER_SLOT, MEMBER_LEFT, "a", "a left the group -> its turn is free\n"},
    {TAKEOVER_AT_ONCE, MEMBER_EXPIRED, "a", "a timed out -> its turn is free\n"},
    {TAKEOVER_AT_ONCE, MEMBER_LOST, "b", "-> it is no longer a member\n"},
};

TEST(leave_of_the_turn_holder_explains_when_the_turn_is_free,
     .loops = sizeof departures / sizeof *departures)
{
    history.takeover = departures[_i].takeover;
    record_turn_of(1, "a");
    record_leave(2, departures[_i].who, departures[_i].reason);
    ck_assert_msg(strstr(read_log(), departures[_i].sentence) != NULL, "%s", log_text);
}

// The event `ping` reports a turn one gap after its beacon, and the sender may be lost in between.
TEST(loss_of_a_pending_sender_is_explained_as_a_free_turn)
{
    record_turn_of(1, "a");
    record_beacon_of(9, "b");
    record_leave(9, "b", MEMBER_LOST);
    ck_assert_msg(strstr(read_log(), "b lost its connection -> its turn is free") != NULL, "%s",
                  log_text);
}

TEST(entries_about_turns_displace_only_older_turns)
{
    record_leave(1, "gw-09", MEMBER_LEFT);
    for (int turn = 2; turn < 100; turn++) {
        record_turn_of(turn, "gw-01");
    }
    ck_assert_ptr_nonnull(strstr(read_log(), "1: gw-09 left the group"));
    ck_assert_ptr_nonnull(strstr(log_text, "\n99: gw-01 has the turn"));
    ck_assert_ptr_nonnull(strstr(log_text, "\n94: "));
    ck_assert_ptr_null(strstr(log_text, "\n93: "));
}

TEST(steady_leader_is_explained_once_for_each_term)
{
    record_event(1, (struct event){.type = EVENT_STEADY_PING, .who = name_of("a")});
    record_event(2, (struct event){.type = EVENT_STEADY_PING, .who = name_of("a")});
    record_event(3, (struct event){.type = EVENT_STEADY});
    record_event(4, (struct event){.type = EVENT_STEADY});
    record_event(5, (struct event){.type = EVENT_UNSTEADY, .reason = UNTAG_LINK});
    record_event(6, (struct event){.type = EVENT_STEADY});
    ck_assert_str_eq(read_log(), "1: a holds the lease -> it is the steady leader\n"
                                 "3: this node holds the lease -> it is the steady leader\n"
                                 "5: the link is down -> this node is no longer the steady leader\n"
                                 "6: this node holds the lease -> it is the steady leader\n");
}

// A note is the engine's record of a decision. This covers the notes up to NOTE_VIEW_NO_CANDIDATE.
TEST(note_yields_a_fact_and_a_decision_or_no_entry)
{
    for (int note = 0; note <= NOTE_VIEW_NO_CANDIDATE; note++) {
        set_up();
        record_effect(
            1, &(struct effect){.type = EFFECT_NOTE, .noted = {(enum note)note, name_of("gw-01")}});
        ck_assert_msg(*read_log() == '\0' || strstr(log_text, " -> ") != NULL, "%s", log_text);
        ck_assert_ptr_null(strchr(log_text, '?'));
    }
}

// To a user, "the leader" is the steady leader (rules L and U), and shards are another feature.
TEST(notes_call_the_turn_holder_and_the_index_by_their_names)
{
    for (int note = 0; note <= NOTE_VIEW_NO_CANDIDATE; note++) {
        const char *text = note_text((enum note)note);
        if (text[0] == 'L' || text[0] == 'U') {
            continue;
        }
        ck_assert_msg(strstr(text, "leader") == NULL && strstr(text, "shard") == NULL, "%s", text);

        set_up();
        record_effect(
            1, &(struct effect){.type = EFFECT_NOTE, .noted = {(enum note)note, name_of("gw-01")}});
        ck_assert_msg(strstr(read_log(), "the leader") == NULL, "%s", log_text);
        ck_assert_msg(strstr(log_text, "leads") == NULL, "%s", log_text);
    }
}
