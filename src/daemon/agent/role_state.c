// SPDX-License-Identifier: MIT
// Classifies events by the state that they report on, and stores the last event about each kind of
// leadership and about the member index.
#include "role_state.h"

#include "base/format/exact_json.h"
#include "daemon/config/hook_spec.h"

#include <jansson.h>
#include <string.h>

static const struct {
    enum actor_event_type begin, end;
} role_events[ROLE_COUNT] = {
    [SUBJECT_TURN] = {ACTOR_EVENT_TAG, ACTOR_EVENT_UNTAG},
    [SUBJECT_STEADY] = {ACTOR_EVENT_STEADY, ACTOR_EVENT_UNSTEADY},
    [SUBJECT_INDEX] = {ACTOR_EVENT_SETTLED, ACTOR_EVENT_SETTLING},
};

enum event_subject event_subject_of(enum actor_event_type type)
{
    if (type == HOOK_EVENT_VERDICT) {
        return SUBJECT_OTHER;
    }
    switch (type) {
    case ACTOR_EVENT_TAG:
    case ACTOR_EVENT_RENEW:
    case ACTOR_EVENT_UNTAG:
    case ACTOR_EVENT_DETAG:
        return SUBJECT_TURN;
    case ACTOR_EVENT_STEADY:
    case ACTOR_EVENT_UNSTEADY:
        return SUBJECT_STEADY;
    case ACTOR_EVENT_SETTLED:
    case ACTOR_EVENT_SETTLING:
        return SUBJECT_INDEX;
    case ACTOR_EVENT_LINK_UP:
    case ACTOR_EVENT_LINK_DOWN:
        return SUBJECT_LINK;
    case ACTOR_EVENT_SHARD:
    case ACTOR_EVENT_UNSHARD:
        return SUBJECT_SHARD;
    case ACTOR_EVENT_SHARDS:
    case ACTOR_EVENT_SETUP:
    case ACTOR_EVENT_PING:
    case ACTOR_EVENT_SLOT:
    case ACTOR_EVENT_GOOD_NODE:
    case ACTOR_EVENT_ROSTER:
    case ACTOR_EVENT_STEADY_PING:
        return SUBJECT_OTHER;
    case ACTOR_EVENT_RECOVER:
    case ACTOR_EVENT_JOIN:
    case ACTOR_EVENT_LEAVE:
    case ACTOR_EVENT_DEAF:
    case ACTOR_EVENT_NAME_TAKEN:
    case ACTOR_EVENT_PEER:
    case ACTOR_EVENT_RAW:
    case ACTOR_EVENT_STRICT_READY:
    case ACTOR_EVENT_STRICT_MEMBERS:
    case ACTOR_EVENT_STRICT_FOREIGN:
    case ACTOR_EVENT_STRICT_LOST:
    case ACTOR_EVENT_STRICT_FAILED:
    case ACTOR_EVENT_LOCK:
    case ACTOR_EVENT_UNLOCK:
    case ACTOR_EVENT_CHANGE:
    case ACTOR_EVENT_STOPPING:
    case ACTOR_EVENT_TRANSPORT_UP:
    case ACTOR_EVENT_TRANSPORT_DOWN:
    case ACTOR_EVENT_BEACONS_LOST:
    case ACTOR_EVENT_BEACONS_BACK:
        break;
    }
    return SUBJECT_NONE;
}

bool event_begins_state(enum actor_event_type type)
{
    return type != ACTOR_EVENT_UNTAG && type != ACTOR_EVENT_DETAG && type != ACTOR_EVENT_UNSTEADY &&
           type != ACTOR_EVENT_SETTLING && type != ACTOR_EVENT_UNSHARD &&
           type != ACTOR_EVENT_LINK_DOWN;
}

bool event_is_renewal(const struct actor_event *event)
{
    return event->type == ACTOR_EVENT_SHARDS ||
           (event->type == ACTOR_EVENT_LOCK && strcmp(event->reason, "renewed") == 0) ||
           (event->type == ACTOR_EVENT_RENEW && event->reason != NULL);
}

bool role_state_init(struct role_state *roles, const char *group, const char *node)
{
    bool has_memory = true;
    *roles = (struct role_state){0};
    for (int role = 0; role < ROLE_COUNT; role++) {
        roles->last[role] = json_pack("{s:s, s:s, s:s}", "event", "", "group", group, "node", node);
        has_memory &= roles->last[role] != NULL;
    }
    return has_memory;
}

void role_state_free(struct role_state *roles)
{
    for (int role = 0; role < ROLE_COUNT; role++) {
        json_decref(roles->last[role]);
    }
}

// Stores `json` as the latest event about `role` (a leadership or the member index). A renewal is
// merged into the stored event, so fields that it omits keep their values.
static void store_event(struct role_state *roles, enum event_subject role, bool is_renewal,
                        const char *json)
{
    json_t *event = json_loads(json, JSON_ALLOW_NUL, NULL);
    if (event != NULL && is_renewal) {
        json_object_update(roles->last[role], event);
        json_decref(event);
    } else if (event != NULL) {
        json_decref(roles->last[role]);
        roles->last[role] = event;
    }
}

bool role_state_event(struct role_state *roles, const struct actor_event *event, const char *json)
{
    enum event_subject subject = event_subject_of(event->type);
    roles->has_begun = true;
    roles->was_down = event->type == ACTOR_EVENT_LINK_DOWN ||
                      (roles->was_down && event->type != ACTOR_EVENT_LINK_UP);
    if (subject >= ROLE_COUNT) {
        return !event_is_renewal(event);
    }
    bool has = event_begins_state(event->type), is_same = has == roles->has[subject];
    if (event->type == ACTOR_EVENT_STEADY) {
        is_same &= event->epoch == roles->epoch;
        roles->epoch = event->epoch;
    }
    roles->has[subject] = has;
    store_event(roles, subject, has && is_same, json);
    return !is_same || (event->type == ACTOR_EVENT_RENEW && !event_is_renewal(event));
}

bool role_state_must_reassert(const struct role_state *roles, const struct actor_event *event)
{
    return !roles->has_begun || event->type == ACTOR_EVENT_RECOVER ||
           (event->type == ACTOR_EVENT_LINK_UP && roles->was_down);
}

char *role_state_reassert(const struct role_state *roles, enum event_subject role,
                          struct role_state_now now, enum actor_event_type *type)
{
    *type = roles->has[role] ? role_events[role].begin : role_events[role].end;
    json_t *event = json_copy(roles->last[role]);
    json_object_set_new(event, "event", json_string(actor_event_name(*type)));
    json_object_set_new(event, "time", json_string(now.time));
    json_object_set_new(event, "mono", json_real((double)now.mono_ns / 1e9));
    json_object_set_new(event, "reason", json_string("reassert"));
    char *text = exact_json_dumps(event, 0);
    json_decref(event);
    return text;
}
