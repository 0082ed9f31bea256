// SPDX-License-Identifier: MIT
#include "api_state.h"

#include "api.h"
#include "base/os/clock.h"
#include "daemon/agent/agent.h"
#include "daemon/agent/epoch_file.h"
#include "daemon/agent/maintenance.h"
#include "daemon/config/raw_values.h"
#include "daemon/register/register_query.h"
#include "daemon/verdict/monitor.h"
#include "daemon/verdict/verdict_facts.h"

#include "asyncactor/voting.h"

#include <jansson.h>
#include <stdlib.h>
#include <string.h>

enum { ABOUT_MAX = 4200, VALUE_MAX = 2048, STATUS_MAX = 65536 };

bool api_state_init(struct api_state *state)
{
    state->members = json_object();
    return state->members != NULL;
}

void api_state_free(struct api_state *state)
{
    free(state->slot);
    free(state->setup);
    free(state->settled);
    json_decref(state->members);
    *state = (struct api_state){0};
}

static json_t *json_seconds(int64_t ns)
{
    return ns != 0 ? json_real((double)ns / 1e9) : json_null();
}

// --- Events --------------------------------------------------------------------------------------

static void store_json(char **text, const char *json)
{
    free(*text);
    *text = json != NULL ? strdup(json) : NULL;
}

void api_state_event(struct api_state *state, const struct actor_event *event, const char *json)
{
    enum actor_event_type type = event->type;
    if (type == ACTOR_EVENT_SLOT) {
        store_json(&state->slot, json);
    } else if (type == ACTOR_EVENT_SETUP) {
        store_json(&state->setup, json);
    } else if (type == ACTOR_EVENT_SETTLED || type == ACTOR_EVENT_SETTLING) {
        store_json(&state->settled, type == ACTOR_EVENT_SETTLED ? json : NULL);
    } else if (type == ACTOR_EVENT_STEADY) {
        state->own_epoch = event->epoch;
    } else if (type == ACTOR_EVENT_JOIN) {
        json_object_set_new(state->members, event->member, json_seconds(event->mono_ns));
    } else if (type == ACTOR_EVENT_LEAVE) {
        json_object_del(state->members, event->member);
    } else if (type == ACTOR_EVENT_NAME_TAKEN) {
        state->is_silent = true;
    }
}

// --- Queries -------------------------------------------------------------------------------------

const char *api_state_leader(const struct agent_group *group)
{
    return agent_group_has_turn(group) ? actor_link_name(group->agent->link)
                                       : group_state_leader(&group->state, clock_boottime_ns());
}

const char *api_state_steady(const struct agent_group *group)
{
    return agent_group_steady_leader(group);
}

// Copies `keys` from an event to `to`. A missing key or a NULL event yields null.
static void copy_keys(json_t *to, const char *event, const char *const *keys)
{
    json_t *from = event != NULL ? json_loads(event, JSON_ALLOW_NUL, NULL) : NULL;
    for (; *keys != NULL; keys++) {
        json_t *item = json_object_get(from, *keys);
        json_object_set(to, *keys, item != NULL ? item : json_null());
    }
    json_decref(from);
}

// Adds a member's liveness and readiness to `liveness`, under the member's name.
static void add_liveness(void *liveness, const struct actor_other *other)
{
    json_object_set_new(liveness, other->name,
                        json_pack("{s:o, s:o, s:b}", "heard", json_seconds(other->heard_ns),
                                  "back_by", json_seconds(other->back_by_ns), "ready",
                                  !other->is_unready));
}

// Returns the join time of each other node, by name. Members of a strict group send no beacons, so
// some transports cause no `join` event for them; they are taken from the Raft status, with a join
// time of null.
static json_t *join_times(const struct api_state *state, const struct agent_group *group)
{
    json_t *times = json_copy(state->members), *strict = api_state_strict_json(group), *member;
    size_t i;
    json_array_foreach(json_object_get(strict, "members"), i, member)
    {
        const char *name = json_string_value(json_object_get(member, "name"));
        if (json_is_true(json_object_get(member, "here")) && name != NULL &&
            strcmp(name, actor_link_name(group->agent->link)) != 0 &&
            json_object_get(times, name) == NULL) {
            json_object_set_new(times, name, json_null());
        }
    }
    json_decref(strict);
    return times;
}

static json_t *list_members(const struct api_state *state, const struct agent_group *group)
{
    json_t *list = json_array(), *liveness = json_object(), *since;
    json_t *times = join_times(state, group);
    const char *name;
    char text[ABOUT_MAX];
    if (group->actor != NULL) {
        actor_others(group->actor, add_liveness, liveness);
    }
    json_object_foreach(times, name, since)
    {
        bool is_known = actor_peer_about(group->agent->link, name, text, sizeof text) > 0;
        json_t *about = is_known ? json_loads(text, 0, NULL) : NULL;
        json_t *member =
            json_pack("{s:s, s:O, s:o*}", "name", name, "since", since, "about", about);
        json_object_update(member, json_object_get(liveness, name));
        json_array_append_new(list, member);
    }
    json_decref(times);
    json_decref(liveness);
    return list;
}

static json_t *list_unstored(const struct agent_group *group)
{
    static const char *const names[] = {[STORED_RECORD_ON_DISK] = NULL,
                                        [STORED_RECORD_WRITING] = "writing",
                                        [STORED_RECORD_FAILED] = "failed",
                                        [STORED_RECORD_NO_DIRECTORY] = "no-directory"};
    return json_pack("{s:s*, s:s*}", "enabled", names[maintenance_state()], "epoch",
                     names[epoch_file_state(group)]);
}

static json_t *list_drops(const struct actor *actor)
{
    json_t *drops = json_object();
    for (unsigned i = 0; actor != NULL && i < actor_drop_reasons(); i++) {
        json_int_t count = (json_int_t)actor_dropped(actor, i);
        if (count > 0) {
            json_object_set_new(drops, actor_drop_reason(i), json_integer(count));
        }
    }
    return drops;
}

static json_t *value_of(const struct actor *actor)
{
    char text[VALUE_MAX];
    bool has_value = actor != NULL && actor_value(actor, text, sizeof text) > 0;
    json_t *value = has_value ? json_loads(text, JSON_DECODE_ANY | JSON_ALLOW_NUL, NULL) : NULL;
    return value != NULL ? value : json_null();
}

// Returns the member names in index order, or JSON null while the member list is changing.
static json_t *list_ranks(const struct api_state *state)
{
    json_t *settled = state->settled != NULL ? json_loads(state->settled, 0, NULL) : NULL;
    json_t *ranks = json_incref(json_object_get(settled, "members"));
    json_decref(settled);
    return ranks != NULL ? ranks : json_null();
}

json_t *api_state_strict_json(const struct agent_group *group)
{
    char *text = group->strict != NULL ? malloc(STATUS_MAX) : NULL;
    bool is_known = text != NULL && actor_strict_status(group->strict, text, STATUS_MAX) > 0;
    json_t *strict = is_known ? json_loads(text, 0, NULL) : NULL;
    free(text);
    return strict != NULL ? strict : json_null();
}

static const char *role_of(const struct api_state *state, const struct agent_group *group)
{
    return state->is_silent                 ? "silent"
           : agent_group_has_turn(group)    ? "leader"
           : !agent_group_is_enabled(group) ? "disabled"
                                            : "follower";
}

static void add_weakness(void *list, const struct actor_weakness *weakness)
{
    json_array_append_new(list, json_pack("{s:s, s:s, s:s}", "code", weakness->code, "text",
                                          weakness->text, "remedy", weakness->remedy));
}

// Returns NULL if the group has no voters.
static json_t *describe_voting(const struct agent_group *group)
{
    json_t *causes = json_array();
    enum actor_redundancy redundancy = actor_redundancy(group->actor, add_weakness, causes);
    if (redundancy == ACTOR_REDUNDANCY_OFF) {
        json_decref(causes);
        return NULL;
    }
    for (size_t i = 0; i < json_array_size(causes); i++) {
        json_t *cause = json_array_get(causes, i);
        if (facts_mode_explains(group, json_string_value(json_object_get(cause, "code")))) {
            json_object_set_new(cause, "text",
                                json_string("no failover is prepared during a stop or a pause"));
            json_object_set_new(cause, "remedy",
                                json_string("run `actorctl start` or `resume` after the work"));
        }
    }
    const char *witness =
        actor_config_witness(group->settings->config, group->agent->settings->link);
    return json_pack("{s:s, s:o, s:o?}", "redundancy", actor_redundancy_name(redundancy), "causes",
                     causes, "witness", json_string(witness));
}

static bool has_hook(const struct group_settings *settings, enum actor_event_type type)
{
    bool has = false;
    for (int i = 0; i < settings->hook_count; i++) {
        has |= (settings->hooks[i].events >> type & 1) != 0;
    }
    return has;
}

// Any reader of events may follow the turn or the index, so only a group that has a service and no
// hook for a role is taken not to use that role.
static json_t *describe_uses(const struct agent_group *group, bool has_service)
{
    const struct group_settings *settings = group->settings;
    bool has_leader = !group->drained && agent_group_steady_leader(group) != NULL;
    return json_pack("{s:b, s:b, s:b}", "turn", !has_service || has_hook(settings, ACTOR_EVENT_TAG),
                     "index", !has_service || has_hook(settings, ACTOR_EVENT_SETTLED), "steady",
                     has_service || has_leader || !agent_group_has_never(group));
}

json_t *api_state_json(const struct api_state *state, const struct agent_group *group)
{
    static const char *const slot_keys[] = {"slot", "ring", NULL};
    static const char *const settled_keys[] = {"index", "total", "view", NULL};
    static const char *const setup_keys[] = {"version", "cycle",    "gap", "nodes", "splits",
                                             "n_hosts", "force_in", "by",  NULL};
    const struct actor *actor = group->actor;
    json_t *parameters = json_object();
    json_t *object =
        json_pack("{s:s, s:s, s:o, s:s, s:s?, s:o, s:s?, s:o, s:b, s:o, s:o, s:o, s:o}", "group",
                  group->settings->name, "node", actor_link_name(group->agent->link), "mono",
                  json_seconds(clock_boottime_ns()), "role", role_of(state, group), "leader",
                  api_state_leader(group), "until",
                  json_seconds(actor != NULL ? actor_tagged_until(actor) : 0), "steady",
                  api_state_steady(group), "steady_until",
                  json_seconds(actor != NULL ? actor_steady_until(actor) : 0), "enabled",
                  agent_group_is_enabled(group), "value", value_of(actor), "members",
                  list_members(state, group), "parameters", parameters, "drops", list_drops(actor));
    json_object_set_new(object, "ends",
                        json_seconds(group->state.has_turn ? group->state.turn_ends_ns : 0));
    json_object_set_new(object, "unstored", list_unstored(group));
    copy_keys(object, state->slot, slot_keys);
    copy_keys(object, state->settled, settled_keys);
    uint64_t epoch = agent_group_is_steady(group) ? state->own_epoch : actor_epoch(actor);
    json_object_set_new(object, "epoch", json_integer((json_int_t)epoch));
    if (group->agent->settings->is_station) {
        json_object_set_new(object, "station", json_true());
        json_object_set_new(object, "quiet", json_boolean(group->agent->settings->is_quiet));
    }
    json_object_set_new(object, "stopping", json_boolean(group->departure.is_stopping));
    json_object_set_new(object, "implied_never", json_boolean(agent_group_is_never_implied(group)));
    json_object_set_new(object, "stations", register_count_stations(group));
    json_object_set_new(object, "names", register_counts_json(group));
    json_object_set_new(object, "outdated", json_string(register_doubt(group)));
    json_object_set_new(object, "unconfirmed", register_unconfirmed_json(group));
    json_object_set_new(object, "places", list_ranks(state));
    json_object_set_new(object, "strict", api_state_strict_json(group));
    json_object_set_new(object, "voting", describe_voting(group));
    copy_keys(parameters, state->setup, setup_keys);
    monitor_describe(group, object);
    FOR_EXTENSIONS (entry, group->agent, describe) {
        entry->module->api->describe(group, object);
    }
    const json_t *service = json_object_get(object, "service");
    json_object_set_new(object, "uses", describe_uses(group, json_is_object(service)));
    return object;
}
