// SPDX-License-Identifier: MIT
// Serializes events as JSON.
#include "asyncactor/actor.h"
#include "format/decimal.h"
#include "format/exact_json.h"
#include "os/clock.h"

#include <inttypes.h>
#include <jansson.h>
#include <stdarg.h>
#include <stdio.h>

struct out {
    char *buffer;
    size_t size, used; // `used` >= `size`: the output was truncated
};

__attribute__((format(printf, 2, 3))) static void put(struct out *out, const char *format, ...)
{
    size_t left = out->used < out->size ? out->size - out->used : 0;
    va_list args;
    va_start(args, format);
    int len = vsnprintf(left > 0 ? out->buffer + out->used : NULL, left, format, args);
    va_end(args);
    out->used += len > 0 ? (size_t)len : 0;
}

static void put_string(struct out *out, const char *text)
{
    char quoted[8 * 512];
    json_t *string = json_string(text);
    bool is_valid =
        text != NULL && exact_json_write(string, JSON_COMPACT, quoted, sizeof quoted) >= 0;
    put(out, "%s", is_valid ? quoted : "null");
    json_decref(string);
}

static void put_text(struct out *out, const char *key, const char *text)
{
    put(out, ", \"%s\": ", key);
    put_string(out, text);
}

static void put_bool(struct out *out, const char *key, bool truth)
{
    put(out, ", \"%s\": %s", key, truth ? "true" : "false");
}

static void put_int(struct out *out, const char *key, int64_t number)
{
    put(out, ", \"%s\": %" PRId64, key, number);
}

// Formats from integers, because a double would lose digits.
static void put_seconds(struct out *out, const char *key, int64_t ns)
{
    put(out, ", \"%s\": %" PRId64 ".%09" PRId64, key, ns / NS_PER_S, ns % NS_PER_S);
}

// Writes seconds without trailing zeros.
static void put_parameter(struct out *out, const char *key, int64_t ns)
{
    put(out, ", \"%s\": %s", key, decimal_short((double)ns / 1e9, 15).text);
}

static void put_names(struct out *out, const char *key, const struct actor_names *names)
{
    put(out, ", \"%s\": [", key);
    for (size_t i = 0; i < names->count; i++) {
        put(out, "%s", i > 0 ? ", " : "");
        put_string(out, names->names[i]);
    }
    put(out, "]");
}

// Writes an ISO 8601 timestamp in UTC.
static void put_time(struct out *out, const char *key, int64_t time_ms)
{
    put(out, ", \"%s\": \"%s\"", key, utc_text(time_ms).text);
}

static void put_setup(struct out *out, const struct actor_event *event)
{
    put_int(out, "version", event->version);
    put_parameter(out, "cycle", event->cycle_ns);
    put_parameter(out, "gap", event->gap_ns);
    put_int(out, "nodes", event->nodes);
    put_int(out, "splits", event->splits);
    put_int(out, "n_hosts", event->n_hosts);
    put_bool(out, "force_in", event->force_in);
    put_text(out, "by", event->by);
}

static void put_json(struct out *out, const char *key, const char *json)
{
    put(out, ", \"%s\": %s", key, json != NULL ? json : "null");
}

static void put_value(struct out *out, const char *json)
{
    put_json(out, "value", json);
}

static void put_slot(struct out *out, const struct actor_event *event)
{
    put_int(out, "slot", (int64_t)event->slot);
    put_text(out, "leader", event->leader);
    put_names(out, "ring", &event->ring);
    put_bool(out, "full", event->full);
    put_int(out, "members", event->members);
}

static void put_recover(struct out *out, const struct actor_event *event)
{
    put_int(out, "prio", event->prio);
    put_bool(out, "replace", event->replace);
    put_names(out, "local", &event->ring);
    put_names(out, "remote", &event->remote);
}

static void put_settled(struct out *out, const struct actor_event *event)
{
    put_int(out, "index", event->index);
    put_int(out, "total", event->total);
    put_int(out, "view", event->view);
    put_names(out, "members", &event->roster);
}

static void put_roster(struct out *out, const struct actor_event *event)
{
    put_int(out, "view", event->view);
    put_bool(out, "settled", event->settled);
    put_names(out, "members", &event->roster);
}

static void put_peer(struct out *out, const struct actor_event *event)
{
    put_text(out, "member", event->member);
    put_bool(out, "here", event->here);
    put_text(out, "ip", event->ip);
    put_text(out, "uuid", event->uuid);
    put_json(out, "addresses", event->addresses);
    put_json(out, "tags", event->tags);
    put_time(out, "since", event->since_ms);
}

// Writes the fields of an event about this node's turn.
static void put_turn(struct out *out, const struct actor_event *event)
{
    if (event->type == ACTOR_EVENT_TAG) {
        put_value(out, event->value);
    }
    put_int(out, "slot", (int64_t)event->slot);
    if (event->type == ACTOR_EVENT_UNTAG) {
        put_text(out, "reason", event->reason);
    } else if (event->type == ACTOR_EVENT_DETAG) {
        put_text(out, "by", event->by);
    } else {
        put_seconds(out, "until", event->until_ns);
    }
    if (event->ends_ns != 0) {
        put_seconds(out, "ends", event->ends_ns);
    }
    if (event->type == ACTOR_EVENT_RENEW && event->reason != NULL) {
        put_text(out, "reason", event->reason);
    }
}

// Writes the fields of an event about a strict group's lock or object.
static void put_shared(struct out *out, const struct actor_event *event)
{
    put_text(out, event->type == ACTOR_EVENT_CHANGE ? "object" : "lock", event->object);
    if (event->type == ACTOR_EVENT_CHANGE) {
        put_text(out, "key", event->key);
        put_int(out, "index", (int64_t)event->entry);
        return;
    }
    put_int(out, "token", (int64_t)event->entry);
    if (event->type == ACTOR_EVENT_LOCK) {
        put_seconds(out, "until", event->until_ns);
    }
    put_text(out, "reason", event->reason);
}

static void put_link(struct out *out, const struct actor_event *event)
{
    put_text(out, "url", event->url);
    put_text(out, "reason", event->reason);
}

static void put_ping(struct out *out, const struct actor_event *event)
{
    put_text(out, "leader", event->leader);
    put_value(out, event->value);
}

static void put_good_nodes(struct out *out, const struct actor_event *event)
{
    put_names(out, "nodes", &event->ring);
}

static void put_membership(struct out *out, const struct actor_event *event)
{
    put_text(out, "member", event->member);
    put_text(out, "reason", event->reason);
}

static void put_member(struct out *out, const struct actor_event *event)
{
    put_text(out, "member", event->member);
}

static void put_until(struct out *out, const struct actor_event *event)
{
    put_seconds(out, "until", event->until_ns);
}

static void put_reason(struct out *out, const struct actor_event *event)
{
    put_text(out, "reason", event->reason);
}

static void put_leader(struct out *out, const struct actor_event *event)
{
    put_text(out, "leader", event->leader);
}

static void put_raw(struct out *out, const struct actor_event *event)
{
    put(out, ", \"message\": %s", event->value);
}

static void put_strict_members(struct out *out, const struct actor_event *event)
{
    put_names(out, "voters", &event->voters);
    put_names(out, "observers", &event->roster);
}

// For each event type: its name, and the function that writes its specific fields.
static const struct {
    const char *name;
    void (*put)(struct out *out, const struct actor_event *event);
} kinds[] = {
    [ACTOR_EVENT_LINK_UP] = {"link-up", put_link},
    [ACTOR_EVENT_LINK_DOWN] = {"link-down", put_link},
    [ACTOR_EVENT_SETUP] = {"setup", put_setup},
    [ACTOR_EVENT_TAG] = {"tag", put_turn},
    [ACTOR_EVENT_RENEW] = {"renew", put_turn},
    [ACTOR_EVENT_UNTAG] = {"untag", put_turn},
    [ACTOR_EVENT_DETAG] = {"detag", put_turn},
    [ACTOR_EVENT_PING] = {"ping", put_ping},
    [ACTOR_EVENT_SLOT] = {"slot", put_slot},
    [ACTOR_EVENT_GOOD_NODE] = {"good-node", put_good_nodes},
    [ACTOR_EVENT_RECOVER] = {"recover", put_recover},
    [ACTOR_EVENT_JOIN] = {"join", put_membership},
    [ACTOR_EVENT_LEAVE] = {"leave", put_membership},
    [ACTOR_EVENT_DEAF] = {"deaf", put_member},
    [ACTOR_EVENT_SETTLING] = {"settling", NULL},
    [ACTOR_EVENT_SETTLED] = {"settled", put_settled},
    [ACTOR_EVENT_ROSTER] = {"roster", put_roster},
    [ACTOR_EVENT_STEADY] = {"steady", put_until},
    [ACTOR_EVENT_UNSTEADY] = {"unsteady", put_reason},
    [ACTOR_EVENT_STEADY_PING] = {"steady-ping", put_leader},
    [ACTOR_EVENT_NAME_TAKEN] = {"name-taken", NULL},
    [ACTOR_EVENT_PEER] = {"peer", put_peer},
    [ACTOR_EVENT_RAW] = {"raw", put_raw},
    [ACTOR_EVENT_STRICT_READY] = {"strict-ready", NULL},
    [ACTOR_EVENT_STRICT_MEMBERS] = {"strict-members", put_strict_members},
    [ACTOR_EVENT_STRICT_FOREIGN] = {"strict-foreign", put_member},
    [ACTOR_EVENT_STRICT_LOST] = {"strict-lost", NULL},
    [ACTOR_EVENT_STRICT_FAILED] = {"strict-failed", put_reason},
    [ACTOR_EVENT_LOCK] = {"lock", put_shared},
    [ACTOR_EVENT_UNLOCK] = {"unlock", put_shared},
    [ACTOR_EVENT_CHANGE] = {"change", put_shared},
    [ACTOR_EVENT_STOPPING] = {"stopping", put_until},
};

static bool is_known(enum actor_event_type type)
{
    return (size_t)type < sizeof kinds / sizeof *kinds && kinds[type].name != NULL;
}

const char *actor_event_name(enum actor_event_type type)
{
    return is_known(type) ? kinds[type].name : "?";
}

static void put_details(struct out *out, const struct actor_event *event)
{
    if (is_known(event->type) && kinds[event->type].put != NULL) {
        kinds[event->type].put(out, event);
    }
    if (event->epoch != 0) {
        put_int(out, "epoch", (int64_t)event->epoch);
    }
    if (event->term != 0) {
        put_int(out, "term", (int64_t)event->term);
    }
}

int actor_event_json(const struct actor_event *event, char *buffer, size_t size)
{
    struct out out = {buffer, size, 0};
    if (event == NULL || buffer == NULL) {
        return ACTOR_EINVAL;
    }
    put(&out, "{\"event\": \"%s\"", actor_event_name(event->type));
    put_text(&out, "group", event->group);
    put_text(&out, "node", event->node);
    put_time(&out, "time", event->time_ms);
    put_seconds(&out, "mono", event->mono_ns);
    put_details(&out, event);
    put(&out, "}");
    return out.used < size ? (int)out.used : ACTOR_EINVAL;
}
