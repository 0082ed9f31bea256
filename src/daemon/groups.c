// SPDX-License-Identifier: MIT
// Joins and leaves groups, resets their Raft members, and dispatches their events.
#include "groups.h"

#include "asyncactor/presence.h"
#include "base/format/wait_field.h"
#include "daemon/agent/agent.h"
#include "daemon/agent/maintenance.h"
#include "daemon/base/log.h"
#include "daemon/modules/modules.h"
#include "lib/private/agent_calls.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

static void dispatch_event(struct agent_group *group, const struct actor_event *event)
{
    char json[ACTOR_EVENT_JSON_MAX];
    if (actor_event_json(event, json, sizeof json) < 0) {
        log_printf(ACTOR_LOG_ERROR, "group %s: cannot encode the event %s: too long", event->group,
                   actor_event_name(event->type));
        return;
    }
    group_state_event(&group->state, event);
    CALL_MODULES(group->agent, event, group, event, json);
    if (event->type == ACTOR_EVENT_NAME_TAKEN) {
        log_printf(ACTOR_LOG_ERROR,
                   "group %s: the name %s is taken -> exiting (set another --name)", event->group,
                   event->node);
        group->agent->end(group->agent, STATUS_ERROR);
    } else if (event->type == ACTOR_EVENT_STRICT_FAILED) {
        // Raft has failed on this node, so the agent exits. The library has logged the cause.
        group->agent->end(group->agent, STATUS_ERROR);
    }
}

// Dispatches an event that ends this node's leadership. If the agent has disabled the node or
// handed over only to stop its services before leaving the group, the event's reason is corrected
// to "stop". The agent's outputs have an event of its own for a lost turn.
static void dispatch_role_end(struct agent_group *group, const struct actor_event *event)
{
    struct actor_event copy = *event;
    if ((group->disable_reasons & DISABLED_BY_DEPARTURE) != 0 &&
        (strcmp(event->reason, "handover") == 0 || strcmp(event->reason, "disabled") == 0)) {
        copy.reason = "stop";
    }
    if (strcmp(event->reason, "detag") == 0) {
        copy.type = ACTOR_EVENT_DETAG;
    }
    dispatch_event(group, &copy);
}

static void on_event(void *context, struct actor *actor, const struct actor_event *event)
{
    struct agent_group *group = context;
    const struct departure_facts none = {0};
    struct departure_effects effects = {0};
    group->actor = actor;
    if (event->type == ACTOR_EVENT_STOPPING) {
        bool is_retained = event->until_ns != 0;
        effects =
            agent_group_step(group, is_retained ? DEPARTURE_RETAINED : DEPARTURE_RELEASED, none);
        // A runner must also learn if a disconnection has ended the lease (rule L9).
        if (is_retained || !actor_link_is_up(group->agent->link)) {
            CALL_MODULES(group->agent, retained, group, event->until_ns);
        }
    } else if (event->type == ACTOR_EVENT_STEADY) {
        effects = agent_group_step(group, DEPARTURE_STEADY, none);
        dispatch_event(group, event);
    } else if (event->type == ACTOR_EVENT_UNSTEADY) {
        effects = agent_group_step(group, DEPARTURE_UNSTEADY, none);
        dispatch_role_end(group, event);
    } else if (event->type == ACTOR_EVENT_UNTAG) {
        dispatch_role_end(group, event);
    } else {
        dispatch_event(group, event);
    }
    if (effects.wakes_now) {
        group->agent->await_stop(group->agent);
    }
}

static void on_message(void *context, struct actor *actor, const char *sender, const void *payload,
                       size_t len)
{
    (void)actor;
    struct agent_group *group = context;
    CALL_MODULES(group->agent, message, group, sender, payload, len);
}

static struct agent_group *find_free(struct agent *agent)
{
    int i = 0;
    while (agent->groups[i].actor != NULL || agent->groups[i].drained) {
        i++;
    }
    agent->groups[i] = (struct agent_group){.agent = agent, .number = i};
    return &agent->groups[i];
}

// Starts this node's Raft member. A new member is always eligible to lead, so it is disabled again
// if this node is disabled in the group.
static int open_strict(struct agent_group *group)
{
    int error = actor_strict_new(&group->strict, group->actor, group->settings->strict);
    if (error == ACTOR_OK && agent_group_only_listens(group)) {
        actor_disable(group->actor);
    }
    return error;
}

// Joins the group. The modules are called first, because they may disable this node before it
// joins. If the join fails, they are told to free their state for the group.
static int join_group(struct agent_group *group)
{
    struct actor_config *config = group->settings->config;
    group->state = (struct group_state){.vacant_ns = GROUP_STATE_NEVER};
    if (!modules_join(group)) {
        return ACTOR_ENOMEM;
    }
    actor_config_set_told(config, on_message, group);
    actor_config_set_confirmed(config, false); // the agent's register confirms them
    actor_config_set_recorded(config, true);
    actor_config_set_enabled(config,
                             !agent_group_only_listens(group) && !group->settings->is_strict);
    int error = actor_new(&group->actor, group->agent->link, config, on_event, group);
    if (error == ACTOR_OK && !group->settings->is_strict &&
        (group->disable_reasons & UNFIT_REASONS) != 0) {
        actor_set_healthy(group->actor, false);
    }
    if (error == ACTOR_OK && group->settings->is_strict && open_strict(group) != ACTOR_OK) {
        actor_free(group->actor);
        group->actor = NULL;
        error = ACTOR_EIO;
    }
    if (error != ACTOR_OK) {
        CALL_MODULES(group->agent, part, group);
        group->state = (struct group_state){0};
    } else if (group->departure.retains_lease) {
        actor_retain_lease(group->actor, true);
    }
    agent_group_update_idleness(group);
    return error;
}

static const char *join_error_text(const struct group_settings *settings, int error)
{
    if (error == ACTOR_EIO && settings->is_strict) {
        return actor_strict_config_why(settings->strict);
    }
    return error == ACTOR_EINVAL ? actor_config_why(settings->config) : actor_strerror(error);
}

// Sets whether this node starts disabled (unable to lead) or drained (not joined at all), from the
// settings or from the stored result of `actorctl disable`. The group that serves the clients of
// --bloc is always joined, because they depend on it.
static void restore_participation(struct agent_group *group)
{
    const struct settings *all = group->agent->settings;
    const struct group_settings *settings = group->settings;
    enum participation stored = settings->participation == PARTICIPATION_UNSET
                                    ? maintenance_load(group->agent, settings->name)
                                    : PARTICIPATION_UNSET;
    bool is_drained =
        stored == PARTICIPATION_DRAINED || settings->participation == PARTICIPATION_DRAINED;
    group->disable_reasons =
        stored != PARTICIPATION_UNSET || settings_is_disabled(settings) ? DISABLED_BY_OPERATOR : 0;
    group->drained = is_drained && (all->bloc.endpoint == NULL || settings != &all->groups[0]);
}

enum status groups_join(struct agent *agent, const struct group_settings *settings,
                        struct diagnostics *errors)
{
    struct agent_group *group = find_free(agent);
    group->settings = settings;
    group->is_asked_for_turn = settings->is_asked_for_turn;
    restore_participation(group);
    int error = group->drained ? ACTOR_OK : join_group(group);
    if (error != ACTOR_OK) {
        char where[80];
        snprintf(where, sizeof where, "group %s", settings->name);
        diagnostics_add(errors, where, "%s", join_error_text(settings, error));
        return error == ACTOR_EINVAL ? STATUS_USAGE : STATUS_ERROR;
    }
    return STATUS_OK;
}

// A host has one presence record for all groups, and a longer time would hide its death in some.
static void state_away(const struct agent *agent)
{
    const struct settings *settings = agent->settings;
    int64_t away_ns = 0;
    for (int i = 0; i < settings->group_count; i++) {
        if (i == 0 || settings->groups[i].away_ns < away_ns) {
            away_ns = settings->groups[i].away_ns;
        }
    }
    link_set_away(agent->link, away_ns);
}

// An agent without the setting announces 0, so that no observer's value delays its leave.
static void state_leave_after(const struct agent *agent)
{
    const struct settings *settings = agent->settings;
    struct group_wait waits[GROUPS_MAX];
    for (int i = 0; i < settings->group_count; i++) {
        const struct group_settings *group = &settings->groups[i];
        waits[i] = (struct group_wait){group->name, MAX(group->leave_after_ns, 0) / NS_PER_MS};
    }

    // A station without the setting gets the agents' value, whose default is not 0. So does a
    // command, because it reads no file that could have the host's value.
    const bool is_agent = !settings->is_station && settings->command == NULL;
    const bool lacks_value = !is_agent && settings->groups[0].leave_after_ns < 0;
    char *json = lacks_value ? NULL : wait_field_write(waits, settings->group_count);
    link_set_wait(agent->link, json);
    free(json);
}

void groups_state_absences(const struct agent *agent)
{
    state_away(agent);
    state_leave_after(agent);
}

void groups_announce_leave(struct agent_group *group)
{
    if (group->settings->away_ns > 0) {
        agent_group_away(group, group->settings->away_ns);
    }
    CALL_MODULES(group->agent, leave, group);
}

static void on_member_closed(void *context)
{
    struct agent *agent = context;
    agent->closing_members--;
    if (agent->joins_later) {
        agent->await_stop(agent);
    }
}

void groups_leave(struct agent_group *group)
{
    struct actor_strict *strict = group->strict;
    group->strict = NULL;
    if (strict != NULL) {
        group->agent->closing_members++;
        actor_strict_on_closed(strict, on_member_closed, group->agent);
    }
    actor_strict_free(strict);
    actor_free(group->actor);
    CALL_MODULES(group->agent, part, group);
    group->state = (struct group_state){0};
    group->actor = NULL;
}

bool groups_set_drained(struct agent_group *group, bool drained)
{
    const struct departure_effects effects = agent_group_step(
        group, drained ? DEPARTURE_DRAIN : DEPARTURE_STAY, (struct departure_facts){0});
    if (drained == group->drained || (drained && !effects.leaves)) {
        return true;
    }
    if (drained) {
        agent_group_away(group, 0); // do not let the group reserve this node's member index
        CALL_MODULES(group->agent, leave, group);
        groups_leave(group);
    } else {
        int error = join_group(group);
        if (error != ACTOR_OK) {
            log_printf(ACTOR_LOG_ERROR, "group %s: %s", group->settings->name,
                       join_error_text(group->settings, error));
            return false;
        }
    }
    group->drained = drained;
    return true;
}

bool groups_release_stopped(struct agent *agent)
{
    bool is_waiting = false;
    for (struct agent_group *group = agent_next_group(agent, NULL); group != NULL;
         group = agent_next_group(agent, group)) {
        const struct departure_facts facts = {.work_runs = modules_are_stopping(group)};
        const struct departure_effects effects = agent_group_step(group, DEPARTURE_WAKE, facts);
        is_waiting |= effects.wakes_soon && group->departure.is_stopping; // unless released at once
        if (group->departure.wants_drain) {
            groups_set_drained(group, true);
        }
    }
    return is_waiting;
}

// --- Reset and restore ---------------------------------------------------------------------------

// A request to reset or restore a Raft member, kept while the member closes and is reopened.
struct reset {
    struct agent_group *group;
    struct actor *actor; // detects if the group was left or rejoined since the request
    char *backup;        // NULL: none
    actor_answer_fn *on_done;
    void *context;
};

// Reopens this node's Raft member with an empty database, or from a backup. If the backup is
// unusable, the member is reopened unchanged, and the error message is written to `answer` as a
// CBOR string of `*len` bytes.
static int reopen_member(const struct reset *reset, uint8_t *answer, size_t size, size_t *len)
{
    struct actor_strict_config *config = reset->group->settings->strict;
    int error = actor_strict_config_reset(config, reset->backup);
    if (error == ACTOR_OK) {
        error = open_strict(reset->group);
    }
    if (error != ACTOR_OK && reset->backup != NULL) {
        json_t *cause = json_string(actor_strict_config_why(config));
        char *text = json_dumps(cause, JSON_ENCODE_ANY);
        int used = text != NULL ? actor_json_to_cbor(text, answer, size) : 0;
        *len = used > 0 ? (size_t)used : 0;
        free(text);
        json_decref(cause);
        log_printf(ACTOR_LOG_ERROR, "group %s: %s", reset->group->settings->name,
                   actor_strict_config_why(config));
        open_strict(reset->group);
    }
    return error;
}

static void on_closed(void *context)
{
    struct reset *reset = context;
    const struct agent_group *group = reset->group;
    uint8_t answer[1024];
    size_t len = 0;
    bool is_present = group->actor == reset->actor && group->strict == NULL;
    int error = is_present ? reopen_member(reset, answer, sizeof answer, &len) : ACTOR_ESTATE;
    reset->on_done(reset->context, error == ACTOR_OK ? ACTOR_DONE : ACTOR_BAD,
                   len > 0 ? answer : NULL, len, 0);
    if (is_present && group->strict == NULL) {
        log_printf(ACTOR_LOG_ERROR, "group %s: %s", group->settings->name,
                   actor_strict_config_why(group->settings->strict));
        group->agent->end(group->agent, STATUS_ERROR);
    }
    free(reset->backup);
    free(reset);
}

bool groups_reset_member(struct agent_group *group, const char *backup, actor_answer_fn *on_done,
                         void *context)
{
    struct reset *reset = calloc(1, sizeof *reset);
    char *copy = backup != NULL ? strdup(backup) : NULL;
    struct actor_strict *strict = group->strict;
    if (reset == NULL || (backup != NULL && copy == NULL)) {
        free(copy);
        free(reset);
        return false;
    }
    *reset = (struct reset){group, group->actor, copy, on_done, context};
    group->strict = NULL;
    actor_strict_on_closed(strict, on_closed, reset);
    actor_strict_free(strict);
    return true;
}
