// SPDX-License-Identifier: MIT
// Serializes events as JSON. link/event_fields.c lists the fields.
#include "asyncactor/actor.h"
#include "base/format/decimal.h"
#include "base/format/exact_json.h"
#include "base/os/clock.h"
#include "lib/link/event_fields.h"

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

static void put_names(struct out *out, const struct actor_names *names)
{
    put(out, "[");
    for (size_t i = 0; i < names->count; i++) {
        put(out, "%s", i > 0 ? ", " : "");
        put_string(out, names->names[i]);
    }
    put(out, "]");
}

static void put_member(struct out *out, enum event_field_type type, const void *member)
{
    const int64_t *number = member;
    const char *const *text = member;
    switch (type) {
    case FIELD_BOOL:
        put(out, "%s", *(const bool *)member ? "true" : "false");
        break;
    case FIELD_INT:
        put(out, "%d", *(const int *)member);
        break;
    case FIELD_UINT32:
        put(out, "%" PRIu32, *(const uint32_t *)member);
        break;
    case FIELD_INT64:
        put(out, "%" PRId64, *number);
        break;
    case FIELD_SECONDS: // formatted as integers, because a double would lose digits
        put(out, "%" PRId64 ".%09" PRId64, *number / NS_PER_S, *number % NS_PER_S);
        break;
    case FIELD_DURATION:
        put(out, "%s", decimal_short((double)*number / 1e9, 15).text);
        break;
    case FIELD_TIME:
        put(out, "\"%s\"", utc_text(*number).text);
        break;
    case FIELD_TEXT:
        put_string(out, *text);
        break;
    case FIELD_JSON:
        put(out, "%s", *text != NULL ? *text : "null");
        break;
    case FIELD_NAMES:
        put_names(out, member);
        break;
    }
}

static const char *const event_names[] = {
    [ACTOR_EVENT_LINK_UP] = "link-up",
    [ACTOR_EVENT_LINK_DOWN] = "link-down",
    [ACTOR_EVENT_SETUP] = "setup",
    [ACTOR_EVENT_TAG] = "tag",
    [ACTOR_EVENT_RENEW] = "renew",
    [ACTOR_EVENT_UNTAG] = "untag",
    [ACTOR_EVENT_DETAG] = "detag",
    [ACTOR_EVENT_PING] = "ping",
    [ACTOR_EVENT_SLOT] = "slot",
    [ACTOR_EVENT_GOOD_NODE] = "good-node",
    [ACTOR_EVENT_RECOVER] = "recover",
    [ACTOR_EVENT_JOIN] = "join",
    [ACTOR_EVENT_LEAVE] = "leave",
    [ACTOR_EVENT_DEAF] = "deaf",
    [ACTOR_EVENT_SETTLING] = "settling",
    [ACTOR_EVENT_SETTLED] = "settled",
    [ACTOR_EVENT_ROSTER] = "roster",
    [ACTOR_EVENT_STEADY] = "steady",
    [ACTOR_EVENT_UNSTEADY] = "unsteady",
    [ACTOR_EVENT_STEADY_PING] = "steady-ping",
    [ACTOR_EVENT_NAME_TAKEN] = "name-taken",
    [ACTOR_EVENT_PEER] = "peer",
    [ACTOR_EVENT_RAW] = "raw",
    [ACTOR_EVENT_STRICT_READY] = "strict-ready",
    [ACTOR_EVENT_STRICT_MEMBERS] = "strict-members",
    [ACTOR_EVENT_STRICT_FOREIGN] = "strict-foreign",
    [ACTOR_EVENT_STRICT_LOST] = "strict-lost",
    [ACTOR_EVENT_STRICT_FAILED] = "strict-failed",
    [ACTOR_EVENT_LOCK] = "lock",
    [ACTOR_EVENT_UNLOCK] = "unlock",
    [ACTOR_EVENT_CHANGE] = "change",
    [ACTOR_EVENT_STOPPING] = "stopping",
    [ACTOR_EVENT_TRANSPORT_UP] = "transport-up",
    [ACTOR_EVENT_TRANSPORT_DOWN] = "transport-down",
    [ACTOR_EVENT_SHARD] = "shard",
    [ACTOR_EVENT_UNSHARD] = "unshard",
    [ACTOR_EVENT_SHARDS] = "shards",
    [ACTOR_EVENT_BEACONS_LOST] = "beacons-lost",
    [ACTOR_EVENT_BEACONS_BACK] = "beacons-back",
};
_Static_assert(sizeof event_names / sizeof *event_names <= 64,
               "every event type must fit into the 64 bits of event_field.events");

static bool is_known(enum actor_event_type type)
{
    return (size_t)type < sizeof event_names / sizeof *event_names && event_names[type] != NULL;
}

const char *actor_event_name(enum actor_event_type type)
{
    return is_known(type) ? event_names[type] : "?";
}

static bool has_field(enum actor_event_type type, const struct event_field *field,
                      const void *member)
{
    if (is_known(type) ? (field->events >> type & 1) == 0 : field->events != FIELD_ALL_EVENTS) {
        return false;
    }
    if ((field->flags & FIELD_OPTIONAL) == 0) {
        return true;
    }
    return field->type == FIELD_TEXT ? *(const char *const *)member != NULL
                                     : *(const int64_t *)member != 0;
}

int actor_event_json(const struct actor_event *event, char *buffer, size_t size)
{
    struct out out = {buffer, size, 0};
    if (event == NULL || buffer == NULL) {
        return ACTOR_EINVAL;
    }
    put(&out, "{\"event\": \"%s\"", actor_event_name(event->type));
    for (const struct event_field *field = event_fields; field->name != NULL; field++) {
        const void *member = (const char *)event + field->offset;
        if (has_field(event->type, field, member)) {
            put(&out, ", \"%s\": ", field->name);
            put_member(&out, field->type, member);
        }
    }
    put(&out, "}");
    return out.used < size ? (int)out.used : ACTOR_EINVAL;
}
