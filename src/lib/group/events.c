// SPDX-License-Identifier: MIT
// Converts the engine's events to struct actor_event, and assigns log levels to its diagnostic
// notes.
#include "events.h"
#include "base/format/cbor_json.h"
#include "base/os/clock.h"

#include <string.h>

enum { VALUE_JSON_MAX = 4096 };

// --- Events of the engine ------------------------------------------------------------------------

// Scratch space for an event's strings, because the engine's names are not NUL-terminated.
struct strings {
    size_t used;
    char text[(2 * HISTORY_MAX + 2) * (NAME_MAX_BYTES + 1)];
    const char *ring[HISTORY_MAX], *remote[HISTORY_MAX], *roster[MEMBERS_MAX];
    char value[VALUE_JSON_MAX];
};

static const char *copy_name(struct strings *strings, struct name name)
{
    if (name_is_none(name)) {
        return NULL;
    }
    char *text = strings->text + strings->used;
    memcpy(text, name.text, name.len);
    text[name.len] = '\0';
    strings->used += name.len + 1;
    return text;
}

static struct actor_names copy_history(struct strings *strings, const char **names,
                                       const struct history *history)
{
    for (size_t i = 0; i < history->count; i++) {
        names[i] = copy_name(strings, history->names[i]);
    }
    return (struct actor_names){history->count, names};
}

// Copies a member list. The list fits into one packet, so its names cannot overflow `strings`.
static struct actor_names copy_members(struct strings *strings, const struct members *members)
{
    for (size_t i = 0; i < members->count; i++) {
        strings->roster[i] = copy_name(strings, members->names[i]);
    }
    return (struct actor_names){members->count, strings->roster};
}

static const char *value_text(struct strings *strings, struct value value)
{
    if (value_is_null(value) || cbor_json_decode(value.cbor, value.len, CBOR_JSON_VALUE,
                                                 strings->value, sizeof strings->value) < 0) {
        return "null";
    }
    return strings->value;
}

static struct actor_event new_event(const struct event_listener *to, enum actor_event_type type)
{
    return (struct actor_event){
        .type = type,
        .group = to->group,
        .node = to->node,
        .time_ms = clock_realtime_ms(),
        .mono_ns = clock_boottime_ns(),
        .until_ns = atomic_load_explicit(&to->until_ns[0], memory_order_relaxed),
    };
}

static void deliver_event(const struct event_listener *to, const struct actor_event *event)
{
    if (to->on_event != NULL) {
        to->on_event(to->context, to->actor, event);
    }
}

static void set_params_of(struct actor_event *event, const struct params *params)
{
    event->version = params->version;
    event->cycle_ns = params->cycle_ns;
    event->gap_ns = params->gap_ns;
    event->nodes = params->nodes;
    event->splits = params->splits;
    event->n_hosts = params->n_hosts;
    event->force_in = params->force_in;
}

static enum actor_event_type public_type(enum event_type type)
{
    switch (type) {
    case EVENT_SETUP:
        return ACTOR_EVENT_SETUP;
    case EVENT_TAG:
        return ACTOR_EVENT_TAG;
    case EVENT_RENEW:
        return ACTOR_EVENT_RENEW;
    case EVENT_UNTAG:
    case EVENT_DETAG:
        return ACTOR_EVENT_UNTAG;
    case EVENT_PING:
        return ACTOR_EVENT_PING;
    case EVENT_SLOT:
        return ACTOR_EVENT_SLOT;
    case EVENT_GOOD_NODE:
        return ACTOR_EVENT_GOOD_NODE;
    case EVENT_RECOVER:
        return ACTOR_EVENT_RECOVER;
    case EVENT_JOIN:
        return ACTOR_EVENT_JOIN;
    case EVENT_LEAVE:
    case EVENT_LEAVE_CONFIRMED:
        return ACTOR_EVENT_LEAVE;
    case EVENT_SEND_ONLY:
        return ACTOR_EVENT_DEAF;
    case EVENT_SETTLING:
        return ACTOR_EVENT_SETTLING;
    case EVENT_SETTLED:
        return ACTOR_EVENT_SETTLED;
    case EVENT_ROSTER:
        return ACTOR_EVENT_ROSTER;
    case EVENT_SHARDS:
        return ACTOR_EVENT_SHARDS;
    case EVENT_STEADY:
        return ACTOR_EVENT_STEADY;
    case EVENT_UNSTEADY:
        return ACTOR_EVENT_UNSTEADY;
    case EVENT_STEADY_PING:
        return ACTOR_EVENT_STEADY_PING;
    case EVENT_STOPPING:
        return ACTOR_EVENT_STOPPING;
    case EVENT_NAME_TAKEN:
        break;
    }
    return ACTOR_EVENT_NAME_TAKEN;
}

static void set_roster_of(struct actor_event *event, const struct event *from)
{
    event->view = from->view;
    event->total = (uint32_t)from->roster.count;
    if (from->type == EVENT_SETTLED) {
        event->index = from->index;
    } else {
        event->settled = from->settled;
    }
}

int64_t events_turn_until_ns(const struct event_listener *to, int64_t ends_ns)
{
    int64_t until_ns = atomic_load_explicit(&to->until_ns[0], memory_order_relaxed);
    return until_ns != 0 && until_ns < ends_ns ? until_ns : ends_ns;
}

void events_emit(const struct event_listener *to, const struct event *from, uint32_t members,
                 bool was_steady)
{
    struct strings strings;
    strings.used = 0;
    struct actor_event event = new_event(to, public_type(from->type));
    event.slot = from->slot;
    event.epoch = (uint64_t)from->epoch;
    event.value = value_text(&strings, from->value);
    event.ring = copy_history(&strings, strings.ring, &from->ring);
    event.remote = copy_history(&strings, strings.remote, &from->remote);
    event.roster = copy_members(&strings, &from->roster);
    event.by = event.leader = event.member = copy_name(&strings, from->who);
    if (from->type == EVENT_TAG || from->type == EVENT_RENEW) {
        event.until_ns = events_turn_until_ns(to, from->until_ns);
        event.ends_ns = from->until_ns;
        event.again = from->type == EVENT_RENEW;
    } else if (from->type == EVENT_STEADY || from->type == EVENT_STOPPING) {
        event.until_ns = from->until_ns;
        event.again = from->type == EVENT_STEADY && was_steady;
        event.notice_ns = from->notice_ns;
    } else if (from->type == EVENT_UNTAG || from->type == EVENT_UNSTEADY) {
        event.reason = untag_text(from->reason);
    } else if (from->type == EVENT_DETAG) {
        event.reason = "detag";
    } else if (from->type == EVENT_SLOT) {
        event.full = from->full;
        event.members = members;
    } else if (from->type == EVENT_RECOVER) {
        event.prio = from->prio;
        event.replace = from->replace;
    } else if (event.type == ACTOR_EVENT_JOIN || event.type == ACTOR_EVENT_LEAVE) {
        event.reason = member_text(from->member_reason);
        event.is_tentative = from->is_tentative;
    } else if (from->type == EVENT_SETUP) {
        set_params_of(&event, from->params);
    } else if (from->type == EVENT_SETTLED || from->type == EVENT_ROSTER) {
        set_roster_of(&event, from);
    }
    if (from->type == EVENT_SETTLED) {
        event.until_ns = atomic_load_explicit(&to->until_ns[2], memory_order_relaxed);
    }
    deliver_event(to, &event);
}

void events_emit_other(const struct event_listener *to, struct actor_event *event)
{
    struct actor_event common = new_event(to, event->type);
    event->group = common.group;
    event->node = common.node;
    event->time_ms = common.time_ms;
    event->mono_ns = common.mono_ns;
    deliver_event(to, event);
}

// --- Events of the link --------------------------------------------------------------------------

void events_emit_raw(const struct event_listener *to, const uint8_t *cbor, size_t len)
{
    char json[ACTOR_EVENT_JSON_MAX - 1024];
    struct actor_event event = new_event(to, ACTOR_EVENT_RAW);
    if (cbor_json_decode(cbor, len, CBOR_JSON_PACKET, json, sizeof json) >= 0) {
        event.value = json;
        deliver_event(to, &event);
    }
}

static void emit_state(const struct event_listener *to, enum actor_event_type type, const char *url,
                       const char *reason)
{
    struct actor_event event = new_event(to, type);
    event.url = url;
    event.reason = reason;
    deliver_event(to, &event);
}

void events_emit_link(const struct event_listener *to, bool up, const char *url, const char *reason)
{
    emit_state(to, up ? ACTOR_EVENT_LINK_UP : ACTOR_EVENT_LINK_DOWN, url, up ? NULL : reason);
}

void events_emit_transport(const struct event_listener *to, bool up, const char *url,
                           const char *reason)
{
    emit_state(to, up ? ACTOR_EVENT_TRANSPORT_UP : ACTOR_EVENT_TRANSPORT_DOWN, url,
               up ? NULL : reason);
}

// --- Log levels ----------------------------------------------------------------------------------

enum actor_log_level events_level(enum note note)
{
    switch (note) {
    case NOTE_SHARD_LAYOUT:
    case NOTE_SHARD_TABLE_FULL:
    case NOTE_WITNESS_SHARED:
        return ACTOR_LOG_ERROR;
    case NOTE_SHARD_CONFLICT:
    case NOTE_SUSPENDED:
    case NOTE_NO_ACK:
    case NOTE_VIEW_TOO_LONG:
    case NOTE_VIEW_NO_CANDIDATE:
    case NOTE_SEND_ONLY:
    case NOTE_VIEW_MISSED:
    case NOTE_PARAMS_LOCKED:
    case NOTE_NO_SUCCESSOR:
    case NOTE_OTHER_VOTERS:
    case NOTE_SOLO:
        return ACTOR_LOG_WARNING;
    case NOTE_LEASE_EXPIRED:
    case NOTE_OTHER_LEADER:
    case NOTE_INCUMBENT:
    case NOTE_SILENT_DEPUTY:
        return ACTOR_LOG_NOTICE;
    case NOTE_MERGE:
        return ACTOR_LOG_INFO;
    case NOTE_DUPLICATE_NAME: // debug only: the dropped packet is already logged
    case NOTE_JOIN_LISTEN:
    case NOTE_JOIN_FIRST:
    case NOTE_JOIN_RING:
    case NOTE_DUPLICATE:
    case NOTE_REPEAT_TURN:
    case NOTE_NEXT_TURN:
    case NOTE_ON_SCHEDULE:
    case NOTE_COLLISION_WON:
    case NOTE_COLLISION_LOST:
    case NOTE_NO_VALUE:
    case NOTE_STILL_SEND_ONLY:
    case NOTE_HIST_ADOPTED:
    case NOTE_PARAMS_OLD:
    case NOTE_VIEW_SEND_ONLY:
    case NOTE_VIEW_NEW:
    case NOTE_VIEW_LOWER:
    case NOTE_CLAIM:
    case NOTE_INHERIT:
        break;
    }
    return ACTOR_LOG_DEBUG;
}
