// SPDX-License-Identifier: MIT
#include "trace_text.h"
#include "base/format/decimal.h"
#include "core/shards/shards.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

// An output buffer. The common cases append to it without printf(), for speed: simulations write
// millions of lines.
struct out {
    char *text;
    size_t used;
};

static void put_bytes(struct out *out, const char *bytes, size_t len)
{
    if (len > 0 && len < TRACE_TEXT_MAX - out->used) {
        memcpy(out->text + out->used, bytes, len);
        out->used += len;
    }
}

static void put(struct out *out, const char *word)
{
    put_bytes(out, word, strlen(word));
}

static void put_name(struct out *out, const char *before, struct name name)
{
    put(out, before);
    put_bytes(out, name.text, name.len);
}

__attribute__((format(printf, 2, 3))) static void put_format(struct out *out, const char *format,
                                                             ...)
{
    char word[64];
    va_list args;
    va_start(args, format);
    int len = vsnprintf(word, sizeof word, format, args);
    va_end(args);
    put_bytes(out, word, (size_t)len);
}

static void put_history(struct out *out, const struct history *history)
{
    for (size_t i = 0; i < history->count; i++) {
        put_name(out, " ", history->names[i]);
    }
}

static void put_view(struct out *out, int64_t view, struct name publisher, bool settled,
                     const struct members *members)
{
    put_format(out, " %" PRId64, view);
    put_name(out, " by ", publisher);
    put(out, settled ? " settled:" : ":");
    for (size_t i = 0; i < members->count; i++) {
        put_name(out, " ", members->names[i]);
    }
}

// Appends `label` and one number per member. Appends nothing if `numbers` is NULL.
static void put_numbers(struct out *out, const char *label, const uint32_t *numbers, size_t count)
{
    put(out, numbers != NULL ? label : "");
    for (size_t i = 0; i < count && numbers != NULL; i++) {
        put_format(out, " %" PRIu32, numbers[i]);
    }
}

static void put_number(struct out *out, const char *label, uint32_t number)
{
    if (number > 0) {
        put(out, label);
        put_format(out, " %" PRIu32, number);
    }
}

static void put_preference(struct out *out, const struct preference *preference)
{
    put_number(out, " prefer", preference->prefer);
    put(out, preference->never ? " never" : "");
    put(out, preference->preempt ? " preempt" : "");
}

// Formats a lease message. Epochs and sequence numbers are derived from the clocks, and are left
// out because they would only clutter a trace.
static void put_lease(struct out *out, const struct message *m)
{
    if (message_is_vote(m)) {
        put(out, m->lease.witness ? " vote witness" : " vote");
        return;
    }
    put(out, m->lease.witness ? " witness" : "");
    put(out, m->lease.unsafe != 0 ? " unsafe" : "");
    put_name(out, m->type == MESSAGE_WAIT ? " for " : "",
             m->type == MESSAGE_WAIT ? m->node : NAME_NONE);
    put_name(out, m->lease.deputy.len > 0 ? " deputy " : "", m->lease.deputy);
    put_name(out, m->successor.len > 0 ? " heir " : "", m->successor);
    put(out, m->lease.confirm ? " late" : "");
    put(out, m->lease.offer ? " offer" : m->lease.heard > 0 ? " heard" : "");
    put(out, m->lease.heard > 0 && m->lease.for_ms > 0 ? " not yet" : "");
    put(out, m->type == MESSAGE_RELEASE && m->epoch == 0 ? " alive" : "");
    put_name(out, m->lease.asked.len > 0 ? " ask " : "", m->lease.asked);
}

// Appends `label` and the shards as ranges, unless there are none.
static void put_shards(struct out *out, const char *label, struct shard_set set)
{
    put(out, shard_set_is_empty(&set) ? "" : label);
    for (uint32_t first = 0, last = 0; (first = shard_set_next(&set, first)) < SHARDS_MAX;
         first = last + 1) {
        for (last = first; last + 1 < SHARDS_MAX && shard_set_has(&set, last + 1);) {
            last++;
        }
        put_format(out, " %" PRIu32, first);
        if (last > first) {
            put_format(out, "-%" PRIu32, last);
        }
    }
}

static void put_shard_report(struct out *out, const struct shard_report *report)
{
    uint32_t first = shard_set_next(&report->stopped, 0);
    put(out, "shards");
    put_shards(out, " start", report->started);
    put_shards(out, " stop", report->stopped);
    if (first < SHARDS_MAX) {
        put_format(out, " %s", shard_reason_text((enum shard_reason)report->reasons[first]));
    }
    put_format(out, " until=%s", decimal_fixed((double)report->until_ns / 1e9, 3).text);
}

static void put_message(struct out *out, const struct message *m)
{
    static const char *const types[] = {"init", "vers",   "ping",  "hist", "view",    "drained",
                                        "tell", "shards", "claim", "beat", "release", "wait"};
    put(out, types[m->type]);
    put_history(out, &m->history);
    if (m->type == MESSAGE_VIEW) {
        put_view(out, m->view, m->node, m->settled, &m->members);
        put_numbers(out, " wishes", m->members.preferences, m->members.count);
        put_numbers(out, " waits", m->members.waits, m->members.count + 1);
        put_numbers(out, " away", m->members.away_s, m->members.count);
        put(out, m->shared ? " shared" : "");
    } else if (message_is_lease_type(m->type)) {
        put_lease(out, m);
    } else if (m->type == MESSAGE_SHARDS) {
        put(out, m->unready ? " unready" : "");
        put_shards(out, " owns", shard_set_decode(m->shards.owns));
        put_shards(out, " wants", shard_set_decode(m->shards.wants));
    } else if (m->type == MESSAGE_DRAINED) {
        put_format(out, " %" PRId64, m->view);
    } else if (m->type == MESSAGE_VERS && m->asks) {
        put(out, " asks");
    } else if (m->type == MESSAGE_VERS && m->left) {
        put(out, m->failed ? " left failed" : " left");
        put_name(out, m->successor.len > 0 ? " heir " : "", m->successor);
    } else if (m->type == MESSAGE_VERS && m->successor.len > 0) {
        put_name(out, " heir ", m->successor);
    } else if (m->type == MESSAGE_VERS && m->follows.len > 0) {
        put_name(out, " follows ", m->follows);
    } else if (m->type == MESSAGE_VERS && m->params.version != 0) {
        put_format(out, " %" PRId64, m->params.version);
    }
    if (m->type == MESSAGE_VERS) {
        put_preference(out, &m->preference);
        put_number(out, " away", m->away_s);
    }
}

static void put_tag(struct out *out, const char *word, const struct event *event)
{
    put_format(out, "%s slot=%" PRIu64 " until=%s", word, event->slot,
               decimal_fixed((double)event->until_ns / 1e9, 3).text);
}

static void put_slot(struct out *out, const struct event *event)
{
    put_name(out, "slot ", event->who.len > 0 ? event->who : (struct name){"-", 1});
    put(out, ":");
    put_history(out, &event->ring);
    put(out, event->full ? " full" : "");
}

static void put_recover(struct out *out, const struct event *event)
{
    put_format(out, "recover prio=%d replace=%d local:", event->prio, event->replace);
    put_history(out, &event->ring);
    put(out, " remote:");
    put_history(out, &event->remote);
}

static void put_member(struct out *out, const char *label, const struct event *event)
{
    put_name(out, label, event->who);
    put(out, " ");
    put(out, member_text(event->member_reason));
}

static void put_change(struct out *out, const struct event *event)
{
    if (event->type == EVENT_LEAVE_CONFIRMED) {
        put(out, "confirmed ");
    }
    put_member(out, event->type == EVENT_JOIN ? "join " : "leave ", event);
}

static void put_event(struct out *out, const struct event *event)
{
    switch (event->type) {
    case EVENT_SETUP:
        put_format(out, "setup %" PRId64, event->params->version);
        put_name(out, " by ", event->who);
        break;
    case EVENT_TAG:
    case EVENT_RENEW:
        put_tag(out, event->type == EVENT_TAG ? "tag" : "renew", event);
        break;
    case EVENT_UNTAG:
        put(out, "untag ");
        put(out, untag_text(event->reason));
        break;
    case EVENT_DETAG:
        put_name(out, "detag by ", event->who);
        break;
    case EVENT_PING:
        put_name(out, "ping ", event->who);
        break;
    case EVENT_SLOT:
        put_slot(out, event);
        break;
    case EVENT_GOOD_NODE:
        put(out, "good-node");
        put_history(out, &event->ring);
        break;
    case EVENT_RECOVER:
        put_recover(out, event);
        break;
    case EVENT_JOIN:
    case EVENT_LEAVE:
    case EVENT_LEAVE_CONFIRMED:
        put_change(out, event);
        break;
    case EVENT_SEND_ONLY:
        put_name(out, "deaf ", event->who);
        break;
    case EVENT_SETTLING:
        put(out, "settling");
        break;
    case EVENT_SETTLED:
        put_format(out, "settled %u/%zu", event->index, event->roster.count);
        put_view(out, event->view, event->who, false, &event->roster);
        break;
    case EVENT_ROSTER:
        put(out, "roster");
        put_view(out, event->view, event->who, event->settled, &event->roster);
        break;
    case EVENT_SHARDS:
        put_shard_report(out, event->shards);
        break;
    case EVENT_STEADY:
        put(out, "steady");
        break;
    case EVENT_UNSTEADY:
        put(out, "unsteady ");
        put(out, untag_text(event->reason));
        break;
    case EVENT_STEADY_PING:
        put_name(out, "steady-ping ", event->who);
        break;
    case EVENT_STOPPING:
        put(out, event->until_ns > 0 ? "stopping" : "stopped");
        break;
    case EVENT_NAME_TAKEN:
        put(out, "name-taken");
        break;
    }
}

size_t trace_text_effect(char text[TRACE_TEXT_MAX], const struct effect *effect)
{
    struct out out = {text, 0};
    switch (effect->type) {
    case EFFECT_SEND:
        put(&out, "> ");
        put_message(&out, &effect->send);
        break;
    case EFFECT_EVENT:
        put_event(&out, &effect->event);
        break;
    // A log note is traced by its rule number only, because its wording may change.
    case EFFECT_NOTE:
        put(&out, "  ");
        put_bytes(&out, note_text(effect->noted.note), 2);
        if (effect->noted.who.len > 0) {
            put_name(&out, ": ", effect->noted.who);
        }
        break;
    case EFFECT_DROP:
        put(&out, "! ");
        put(&out, drop_text(effect->drop));
        break;
    case EFFECT_REQUEST_ACK:
        put(&out, "prove");
        break;
    case EFFECT_QUESTION:
        put(&out, "ask");
        for (uint32_t i = 0; i < effect->question.count; i++) {
            put_name(&out, " ", effect->question.names[i]);
        }
        break;
    case EFFECT_WITNESS:
        put(&out, effect->witness == WITNESS_CONNECT   ? "witness connect"
                  : effect->witness == WITNESS_REQUEST ? "witness request"
                                                       : "witness disconnect");
        break;
    }
    text[out.used] = '\0';
    return out.used;
}

// Truncates a line longer than TRACE_TEXT_STORED and appends a hash of the whole line.
static size_t shorten(char text[TRACE_TEXT_MAX], size_t len)
{
    if (len > TRACE_TEXT_STORED) {
        uint64_t hash = name_hash((struct name){text, len});
        len =
            TRACE_TEXT_STORED + (size_t)sprintf(text + TRACE_TEXT_STORED, "... %016" PRIx64, hash);
    }
    return len;
}

size_t trace_text_received(char text[TRACE_TEXT_MAX], const struct message *message)
{
    struct out out = {text, 0};
    put_name(&out, "", message->node);
    put(&out, name_is_none(message->node) ? "" : " ");
    put_message(&out, message);
    text[out.used] = '\0';
    return shorten(text, out.used);
}

size_t trace_text_effects(char text[TRACE_TEXT_EFFECTS_MAX], const struct effects *effects)
{
    char line[TRACE_TEXT_MAX];
    size_t used = 0;
    for (uint32_t i = 0; i < effects->count; i++) {
        size_t len = shorten(line, trace_text_effect(line, &effects->items[i]));
        memcpy(text + used, line, len);
        used += len;
        text[used++] = '\n';
    }
    text[used] = '\0';
    return used;
}
