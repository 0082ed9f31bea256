// SPDX-License-Identifier: MIT
// Converts the election engine's events and diagnostics into the sentences that actor_why()
// returns. Also formats protocol parameters for the log.
#include "explain.h"
#include "base/format/decimal.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

// Expands to the arguments for "%.*s".
#define NAME(name) (int)(name).len, (name).text

// The log to which entries are added, and the timestamp that they get.
struct recording {
    struct explain_log *history;
    struct explain_time at;
};

void explain_free(struct explain_log *history)
{
    for (int i = 0; i < EXPLAIN_TOPIC_COUNT * EXPLAIN_ENTRIES_PER_TOPIC; i++) {
        free(history->entries[i / EXPLAIN_ENTRIES_PER_TOPIC][i % EXPLAIN_ENTRIES_PER_TOPIC]);
    }
}

__attribute__((format(printf, 3, 4))) static void
add_entry(const struct recording *recording, enum explain_topic topic, const char *format, ...)
{
    struct explain_log *history = recording->history;
    struct explain_entry **entries =
        &history->entries[topic][history->counts[topic]++ % EXPLAIN_ENTRIES_PER_TOPIC];
    char sentence[EXPLAIN_TEXT_MAX];
    va_list args;
    va_start(args, format);
    vsnprintf(sentence, sizeof sentence, format, args);
    va_end(args);
    size_t size = strlen(sentence) + 1;
    free(*entries);
    *entries = malloc(sizeof **entries + size);
    if (*entries != NULL) {
        **entries = (struct explain_entry){++history->count, recording->at.time_ms,
                                           recording->at.mono_ns, topic == EXPLAIN_STEADY};
        memcpy((*entries)->sentence, sentence, size);
    }
}

static void copy_name(char to[NAME_MAX_BYTES + 1], struct name name)
{
    snprintf(to, NAME_MAX_BYTES + 1, "%.*s", NAME(name));
}

// --- Events --------------------------------------------------------------------------------------

static const char *untag_cause(enum untag_reason reason)
{
    switch (reason) {
    case UNTAG_END:
        return "the role has reached its scheduled end";
    case UNTAG_HANDOVER:
        return "another node has taken over";
    case UNTAG_DISABLED:
        return "this node was disabled, or is no longer ready";
    case UNTAG_LEASE:
        return "the link sent no acknowledgement in time";
    case UNTAG_SUSPEND:
        return "this node was suspended or stalled past the end of the role";
    case UNTAG_LINK:
        return "the link is down";
    case UNTAG_STOP:
        return "this node is leaving the group";
    }
    return "?";
}

static const char *leave_cause(enum member_reason reason)
{
    switch (reason) {
    case MEMBER_LEFT:
        return "left the group";
    case MEMBER_FAILED:
        return "left the group after a failure";
    case MEMBER_LOST:
        return "lost its connection";
    case MEMBER_EXPIRED:
        return "timed out";
    case MEMBER_SEND_ONLY:
        return "does not receive from this node";
    case MEMBER_NEW:
    case MEMBER_RETURNED:
        break;
    }
    return "?";
}

// Returns a phrase that says when another node may replace a lost turn holder (rule H2).
static const char *takeover_text(enum takeover takeover)
{
    switch (takeover) {
    case TAKEOVER_AT_ONCE:
        return "its turn is free";
    case TAKEOVER_AFTER_LEASE:
        return "its turn is free one keepalive later";
    case TAKEOVER_SLOT:
        return "its turn is free when it would have ended";
    }
    return "?";
}

static void record_leave(const struct recording *recording, const struct event *event)
{
    struct explain_log *history = recording->history;
    enum takeover takeover =
        event->member_reason == MEMBER_LOST ? history->takeover : TAKEOVER_AT_ONCE;
    bool had_turn = name_equal(event->who, name_of(history->leader));
    add_entry(recording, EXPLAIN_MEMBERS, "%.*s %s -> %s", NAME(event->who),
              leave_cause(event->member_reason),
              had_turn ? takeover_text(takeover) : "it is no longer a member");
}

// Records which node is the steady leader, but only if that has changed: the event repeats with
// each heartbeat.
static void record_steady(const struct recording *recording, struct name node, bool is_self)
{
    char *steady = recording->history->steady;
    struct name current = is_self ? name_of(".") : node;
    if (!name_equal(current, name_of(steady))) {
        copy_name(steady, current);
        node = is_self ? name_of("this node") : node;
        add_entry(recording, EXPLAIN_STEADY, "%.*s holds the lease -> it is the steady leader",
                  NAME(node));
    }
}

static struct decimal seconds_until(const struct recording *recording, int64_t until_ns)
{
    return decimal_fixed((double)(until_ns - recording->at.mono_ns) / 1e9, 1);
}

static void record_event(const struct recording *recording, const struct event *event)
{
    switch (event->type) {
    case EVENT_TAG:
        add_entry(recording, EXPLAIN_TURN,
                  "this node has the turn -> it holds it for the next %s s",
                  seconds_until(recording, event->until_ns).text);
        break;
    case EVENT_RENEW:
        add_entry(recording, EXPLAIN_TURN,
                  "this node also has the next turn -> it holds it for another %s s",
                  seconds_until(recording, event->until_ns).text);
        break;
    case EVENT_UNTAG:
        add_entry(recording, EXPLAIN_TURN, "%s -> this node no longer has the turn",
                  untag_cause(event->reason));
        break;
    case EVENT_DETAG:
        add_entry(
            recording, EXPLAIN_TURN,
            "%.*s sent a beacon at the same time and has priority -> this node loses the turn",
            NAME(event->who));
        break;
    case EVENT_PING:
        add_entry(recording, EXPLAIN_TURN, "%.*s has the turn -> this node follows",
                  NAME(event->who));
        break;
    case EVENT_JOIN:
        add_entry(recording, EXPLAIN_MEMBERS, "%.*s %s -> it is a member", NAME(event->who),
                  event->member_reason == MEMBER_NEW ? "joined" : "returned");
        break;
    case EVENT_LEAVE:
        record_leave(recording, event);
        break;
    case EVENT_SETTLING:
        add_entry(recording, EXPLAIN_INDEX,
                  "the membership is not settled -> this node has no index");
        break;
    case EVENT_SETTLED:
        add_entry(recording, EXPLAIN_INDEX, "the membership has settled -> this node is %u of %zu",
                  event->index, event->roster.count);
        break;
    case EVENT_STEADY:
        record_steady(recording, NAME_NONE, true);
        break;
    case EVENT_STEADY_PING:
        record_steady(recording, event->who, false);
        break;
    case EVENT_UNSTEADY:
        recording->history->steady[0] = '\0';
        add_entry(recording, EXPLAIN_STEADY, "%s -> this node is no longer the steady leader",
                  untag_cause(event->reason));
        break;
    case EVENT_NAME_TAKEN:
        add_entry(recording, EXPLAIN_LINK,
                  "another process has this node's name -> this node stops sending permanently");
        break;
    case EVENT_SETUP:
    case EVENT_SLOT:
    case EVENT_GOOD_NODE:
    case EVENT_RECOVER:
    case EVENT_LEAVE_CONFIRMED:
    case EVENT_SEND_ONLY: // skipped: NOTE_SEND_ONLY records the same fact in more detail
    case EVENT_SHARDS:
    case EVENT_ROSTER:
    case EVENT_STOPPING:
        break;
    }
}

// --- Notes ---------------------------------------------------------------------------------------

// The text for each diagnostic of the election engine that explains an unexpected or missing turn
// holder or steady leader. Diagnostics without an entry here are not recorded.
static const struct {
    enum explain_topic topic;
    bool has_name; // `phrase` is printed after the node's name
    const char *phrase;
} note_texts[] = {
    [NOTE_JOIN_LISTEN] = {EXPLAIN_LINK, false,
                          "the link is up -> this node listens before it sends"},
    [NOTE_JOIN_FIRST] = {EXPLAIN_LINK, false,
                         "no beacon was received -> this node starts the first turn"},
    [NOTE_JOIN_RING] = {EXPLAIN_LINK, true,
                        "already has the turn -> this node joins the election order"},
    [NOTE_MERGE] = {EXPLAIN_TURN, true,
                    "had the turn in a partition that is now reachable -> this node follows"},
    [NOTE_COLLISION_WON] =
        {EXPLAIN_TURN, true,
         "sent a beacon at the same time as the turn holder, which has priority -> the turn "
         "stays there"},
    [NOTE_COLLISION_LOST] =
        {EXPLAIN_TURN, true,
         "sent a beacon at the same time as the turn holder and has priority -> it takes the turn"},
    [NOTE_HIST_ADOPTED] = {EXPLAIN_TURN, false,
                           "this node learned of a turn whose beacon it missed -> it follows"},
    [NOTE_SUSPENDED] = {EXPLAIN_TURN, false,
                        "this node was suspended or stalled -> it sends nothing for one gap"},
    [NOTE_NO_ACK] = {EXPLAIN_TURN, false,
                     "the link sends no acknowledgements -> this node skips its turn"},
    [NOTE_SEND_ONLY] = {EXPLAIN_MEMBERS, true,
                        "does not react to this node's packets -> it is send-only (deaf)"},
    [NOTE_PARAMS_LOCKED] = {EXPLAIN_TURN, false,
                            "the group uses other parameters, and this node keeps its own (locked) "
                            "-> two nodes may lead"},
    [NOTE_VIEW_MISSED] = {EXPLAIN_INDEX, true,
                          "has the turn, but its member list does not arrive -> no index"},
    [NOTE_VIEW_TOO_LONG] = {EXPLAIN_INDEX, false,
                            "the member list does not fit into a packet -> no index"},
    [NOTE_VIEW_NO_CANDIDATE] =
        {EXPLAIN_INDEX, false, "no node is eligible for index 1 -> no index, and no steady leader"},
    [NOTE_CLAIM] = {EXPLAIN_STEADY, false,
                    "no heartbeat from a steady leader -> this node claims the role"},
    [NOTE_INHERIT] = {EXPLAIN_STEADY, false,
                      "the steady leader hands over -> this node takes the role"},
    [NOTE_LEASE_EXPIRED] = {EXPLAIN_STEADY, true,
                            "sent no heartbeat for a whole lease -> it is considered failed"},
    [NOTE_OTHER_LEADER] = {EXPLAIN_STEADY, true,
                           "leads too, with a higher epoch -> this node yields"},
    [NOTE_NO_SUCCESSOR] =
        {EXPLAIN_STEADY, true,
         "did not answer the hand-over or cannot lead yet -> this node keeps the role"},
    [NOTE_INCUMBENT] = {EXPLAIN_STEADY, true,
                        "leads too, but was isolated -> this node keeps the role"},
    [NOTE_SILENT_DEPUTY] = {EXPLAIN_STEADY, true,
                            "does not confirm heartbeats -> it is no longer the deputy"},
    [NOTE_SOLO] = {EXPLAIN_STEADY, false,
                   "the operator has overridden the quorum -> this node may lead on its own vote"},
};

// Whether this diagnostic means that the node it names is about to hold the turn. The event that
// reports the new turn holder comes later, after the wait for colliding beacons.
static bool begins_turn(enum note note)
{
    return note == NOTE_JOIN_RING || note == NOTE_NEXT_TURN || note == NOTE_REPEAT_TURN ||
           note == NOTE_ON_SCHEDULE || note == NOTE_MERGE || note == NOTE_COLLISION_LOST ||
           note == NOTE_HIST_ADOPTED;
}

static void record_note(const struct recording *recording, enum note note, struct name node)
{
    if (begins_turn(note)) {
        copy_name(recording->history->leader, node);
    }
    bool has_entry = (size_t)note < sizeof note_texts / sizeof *note_texts;
    const char *phrase = has_entry ? note_texts[note].phrase : NULL;
    if (phrase != NULL && note_texts[note].has_name) {
        add_entry(recording, note_texts[note].topic, "%.*s %s", NAME(node), phrase);
    } else if (phrase != NULL) {
        add_entry(recording, note_texts[note].topic, "%s", phrase);
    }
}

// --- Recording and reading -----------------------------------------------------------------------

void explain_record(struct explain_log *history, struct explain_time at,
                    const struct effect *effect, int64_t gap_ns)
{
    const struct recording recording = {history, at};
    if (effect->type == EFFECT_EVENT) {
        record_event(&recording, &effect->event);
    } else if (effect->type == EFFECT_NOTE) {
        record_note(&recording, effect->noted.note, effect->noted.who);
    } else if (effect->type == EFFECT_SEND && effect->send.type == MESSAGE_PING) {
        history->leader[0] = '\0';
        add_entry(
            &recording, EXPLAIN_TURN,
            "this node is next in the election order -> it sends a beacon, and has the turn unless "
            "a node with priority sends one within %s s",
            decimal_short((double)gap_ns / 1e9, 3).text);
    }
}

void explain_record_link_down(struct explain_log *history, struct explain_time at,
                              const char *reason)
{
    const struct recording recording = {history, at};
    add_entry(&recording, EXPLAIN_LINK, "the link is down (%.180s) -> this node holds no role",
              reason);
    history->steady[0] = '\0';
}

// Returns the first entry after `number`, or NULL.
static const struct explain_entry *next_entry(const struct explain_log *history, uint64_t number)
{
    const struct explain_entry *next = NULL;
    for (int i = 0; i < EXPLAIN_TOPIC_COUNT * EXPLAIN_ENTRIES_PER_TOPIC; i++) {
        const struct explain_entry *reason =
            history->entries[i / EXPLAIN_ENTRIES_PER_TOPIC][i % EXPLAIN_ENTRIES_PER_TOPIC];
        bool is_later = reason != NULL && reason->number > number;
        if (is_later && (next == NULL || reason->number < next->number)) {
            next = reason;
        }
    }
    return next;
}

void explain_each(const struct explain_log *history, actor_reason_fn *callback, void *context)
{
    const struct explain_entry *reason = next_entry(history, 0);
    for (; reason != NULL; reason = next_entry(history, reason->number)) {
        callback(context, &(struct actor_reason){reason->time_ms, reason->mono_ns, reason->sentence,
                                                 reason->is_steady});
    }
}

// --- Differences between parameters --------------------------------------------------------------

struct phrase {
    char *text;
    size_t len;
};

__attribute__((format(printf, 2, 3))) static void add(struct phrase *phrase, const char *format,
                                                      ...)
{
    va_list args;
    va_start(args, format);
    int len = vsnprintf(phrase->text + phrase->len, EXPLAIN_PARAMS_MAX - phrase->len, format, args);
    va_end(args);
    phrase->len += (size_t)len;
}

static void add_seconds(struct phrase *phrase, const char *name, int64_t ns, int64_t other_ns)
{
    if (ns != other_ns) {
        add(phrase, "%s%s %s s", phrase->len > 0 ? ", " : "", name,
            decimal_short((double)ns / 1e9, 9).text);
    }
}

static void add_number(struct phrase *phrase, const char *name, int number, int other)
{
    if (number != other) {
        add(phrase, "%s%s %d", phrase->len > 0 ? ", " : "", name, number);
    }
}

void explain_params(const struct params *p, const struct params *other,
                    char text[EXPLAIN_PARAMS_MAX])
{
    struct phrase phrase = {text, 0};
    text[0] = '\0';
    add_seconds(&phrase, "cycle", p->cycle_ns, other->cycle_ns);
    add_seconds(&phrase, "gap", p->gap_ns, other->gap_ns);
    add_number(&phrase, "nodes", p->nodes, other->nodes);
    add_number(&phrase, "splits", p->splits, other->splits);
    add_number(&phrase, "n_hosts", p->n_hosts, other->n_hosts);
    if (p->force_in != other->force_in) {
        add(&phrase, "%sforce_in %s", phrase.len > 0 ? ", " : "", p->force_in ? "true" : "false");
    }
}
