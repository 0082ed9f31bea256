// SPDX-License-Identifier: MIT
// Joins, drains, resets and leaves groups, and dispatches their events.
#include "groups.h"

#include "daemon/agent/agent.h"
#include "daemon/agent/maintenance.h"
#include "daemon/base/log.h"
#include "modules.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static void dispatch_event(struct agent_group *agent_group, const struct actor_event *event)
{
    char json[ACTOR_EVENT_JSON_MAX];
    if (actor_event_json(event, json, sizeof json) < 0) {
        log_printf(ACTOR_LOG_ERROR, "%s: an event is too long: %s", event->group,
                   actor_event_name(event->type));
        return;
    }
    group_state_event(&agent_group->state, event);
    modules_event(agent_group, event, json);
    if (event->type == ACTOR_EVENT_NAME_TAKEN) {
        log_printf(ACTOR_LOG_ERROR,
                   "group %s: another process is node %s already -> this one ends (allowed: one "
                   "process for each name; see --name)",
                   event->group, event->node);
        agent_group->agent->end(agent_group->agent, STATUS_ERROR);
    } else if (event->type == ACTOR_EVENT_STRICT_FAILED) {
        // The library has logged the cause.
        agent_group->agent->end(agent_group->agent, STATUS_ERROR);
    }
}

// A departing node is disabled until its work has stopped. The event reports the real reason,
// "stop".
static void tell_role_end(struct agent_group *agent_group, const struct actor_event *event)
{
    struct actor_event told = *event;
    const char *reason_of_disabling = agent_group->settings->is_strict ? "handover" : "disabled";
    if ((agent_group->disable_reasons & DISABLED_BY_DEPARTURE) != 0 &&
        strcmp(event->reason, reason_of_disabling) == 0) {
        told.reason = "stop";
    }
    dispatch_event(agent_group, &told);
}

static void on_event(void *context, struct actor *actor, const struct actor_event *event)
{
    struct agent_group *agent_group = context;
    bool is_unsteady = event->type == ACTOR_EVENT_UNSTEADY;
    agent_group->actor = actor;
    agent_group->is_steady =
        event->type == ACTOR_EVENT_STEADY || (agent_group->is_steady && !is_unsteady);
    if (event->type == ACTOR_EVENT_STOPPING) {
        agent_group->is_stopping = event->until_ns != 0;
        if (agent_group->is_stopping) {
            modules_retained(agent_group, event->until_ns);
        }
    } else if (is_unsteady || event->type == ACTOR_EVENT_UNTAG) {
        tell_role_end(agent_group, event);
    } else {
        dispatch_event(agent_group, event);
    }
    if (agent_group->retains_lease && (is_unsteady || event->type == ACTOR_EVENT_STOPPING)) {
        agent_group->agent->await_stop(agent_group->agent);
    }
}

static void on_told(void *context, struct actor *actor, const char *who, const void *payload,
                    size_t len)
{
    (void)actor;
    modules_message(context, who, payload, len);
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

// A new strict member is enabled by default.
static int open_strict(struct agent_group *agent_group)
{
    int error =
        actor_strict_new(&agent_group->strict, agent_group->actor, agent_group->settings->strict);
    if (error == ACTOR_OK && !agent_group_is_enabled(agent_group)) {
        actor_disable(agent_group->actor);
    }
    return error;
}

// A module may disable the node from the start. If the library refuses the join, the modules
// release their state for the group.
static int join_group(struct agent_group *agent_group)
{
    struct actor_config *config = agent_group->settings->config;
    agent_group->state = (struct group_state){.vacant_ns = GROUP_STATE_NEVER};
    if (!modules_join(agent_group)) {
        return ACTOR_ENOMEM;
    }
    actor_config_set_told(config, on_told, agent_group);
    actor_config_set_recorded(config, true);
    actor_config_set_enabled(config, agent_group_is_enabled(agent_group) &&
                                         !agent_group->settings->is_strict);
    int error =
        actor_new(&agent_group->actor, agent_group->agent->link, config, on_event, agent_group);
    if (error == ACTOR_OK && agent_group->settings->is_strict &&
        open_strict(agent_group) != ACTOR_OK) {
        actor_free(agent_group->actor);
        agent_group->actor = NULL;
        error = ACTOR_EIO;
    }
    if (error != ACTOR_OK) {
        modules_left(agent_group);
        agent_group->state = (struct group_state){0};
    } else if (agent_group->retains_lease) {
        actor_retain_lease(agent_group->actor, true);
    }
    return error;
}

static const char *join_error_text(const struct group_settings *settings, int error)
{
    if (error == ACTOR_EIO && settings->is_strict) {
        return actor_strict_config_why(settings->strict);
    }
    return error == ACTOR_EINVAL ? actor_config_why(settings->config) : actor_strerror(error);
}

// The group of bloc is never drained, because the bloc clients need the group.
static void restore_participation(struct agent_group *agent_group)
{
    const struct settings *all = agent_group->agent->settings;
    const struct group_settings *group = agent_group->settings;
    enum participation stored = group->participation == PARTICIPATION_UNSET
                                    ? maintenance_load(agent_group->agent, group->name)
                                    : PARTICIPATION_UNSET;
    bool is_drained =
        stored == PARTICIPATION_DRAINED || group->participation == PARTICIPATION_DRAINED;
    agent_group->disable_reasons =
        stored != PARTICIPATION_UNSET || settings_is_disabled(group) ? DISABLED_BY_OPERATOR : 0;
    agent_group->drained = is_drained && (all->bloc.place == NULL || group != &all->groups[0]);
}

enum status groups_join(struct agent *agent, const struct group_settings *settings,
                        struct diagnostics *errors)
{
    struct agent_group *agent_group = find_free(agent);
    agent_group->settings = settings;
    restore_participation(agent_group);
    int error = agent_group->drained ? ACTOR_OK : join_group(agent_group);
    if (error != ACTOR_OK) {
        char where[80];
        snprintf(where, sizeof where, "group %s", settings->name);
        diagnostics_add(errors, where, "%s", join_error_text(settings, error));
        return error == ACTOR_EINVAL ? STATUS_USAGE : STATUS_ERROR;
    }
    return STATUS_OK;
}

void groups_announce_leave(struct agent_group *agent_group)
{
    if (agent_group->settings->away_ns > 0) {
        actor_away(agent_group->actor, agent_group->settings->away_ns);
    }
    modules_leave(agent_group);
}

static void on_member_closed(void *context)
{
    struct agent *agent = context;
    agent->closing_members--;
    if (agent->joins_later) {
        agent->await_stop(agent);
    }
}

void groups_leave(struct agent_group *agent_group)
{
    struct actor_strict *strict = agent_group->strict;
    agent_group->strict = NULL;
    if (strict != NULL) {
        agent_group->agent->closing_members++;
        actor_strict_on_closed(strict, on_member_closed, agent_group->agent);
    }
    actor_strict_free(strict);
    actor_free(agent_group->actor);
    modules_left(agent_group);
    agent_group->state = (struct group_state){0};
    agent_group->actor = NULL;
}

bool groups_set_drained(struct agent_group *agent_group, bool drained)
{
    agent_group->wants_drain = drained && agent_group_must_stop_first(agent_group);
    if (drained == agent_group->drained || agent_group->wants_drain) {
        return true;
    }
    if (drained) {
        actor_away(agent_group->actor, 0); // otherwise the group would reserve this node's index
        modules_leave(agent_group);
        groups_leave(agent_group);
    } else {
        int error = join_group(agent_group);
        if (error != ACTOR_OK) {
            log_printf(ACTOR_LOG_ERROR, "group %s: %s", agent_group->settings->name,
                       join_error_text(agent_group->settings, error));
            return false;
        }
    }
    agent_group->drained = drained;
    return true;
}

bool groups_release_stopped(struct agent *agent)
{
    bool is_waiting = false;
    for (struct agent_group *agent_group = agent_next_group(agent, NULL); agent_group != NULL;
         agent_group = agent_next_group(agent, agent_group)) {
        if (agent_group->is_stopping && !modules_are_stopping(agent_group)) {
            actor_release_lease(agent_group->actor);
        }
        is_waiting |= agent_group->is_stopping;
        if (agent_group->wants_drain) {
            groups_set_drained(agent_group, true);
        }
    }
    return is_waiting;
}

// --- Reset and restore ---------------------------------------------------------------------------

// A strict member that is closing and will be reopened.
struct anew {
    struct agent_group *agent_group;
    struct actor *actor; // the group's actor at the time of the request
    char *backup;        // NULL: none
    actor_answer_fn *on_over;
    void *context;
};

// After an unusable backup the node starts as a new, empty member.
static int open_anew(const struct anew *anew)
{
    struct actor_strict_config *config = anew->agent_group->settings->strict;
    int error = actor_strict_config_reset(config, anew->backup);
    if (error == ACTOR_OK) {
        error = open_strict(anew->agent_group);
    }
    if (error != ACTOR_OK && anew->backup != NULL) {
        log_printf(ACTOR_LOG_ERROR, "group %s: %s", anew->agent_group->settings->name,
                   actor_strict_config_why(config));
        actor_strict_config_reset(config, NULL);
        open_strict(anew->agent_group);
    }
    return error;
}

static void on_closed(void *context)
{
    struct anew *anew = context;
    const struct agent_group *agent_group = anew->agent_group;
    bool is_there = agent_group->actor == anew->actor && agent_group->strict == NULL;
    int error = is_there ? open_anew(anew) : ACTOR_ESTATE;
    anew->on_over(anew->context, error == ACTOR_OK ? ACTOR_DONE : ACTOR_BAD, NULL, 0, 0);
    if (is_there && agent_group->strict == NULL) {
        log_printf(ACTOR_LOG_ERROR, "group %s: %s", agent_group->settings->name,
                   actor_strict_config_why(agent_group->settings->strict));
        agent_group->agent->end(agent_group->agent, STATUS_ERROR);
    }
    free(anew->backup);
    free(anew);
}

bool groups_reset_member(struct agent_group *agent_group, const char *backup,
                         actor_answer_fn *on_over, void *context)
{
    struct anew *anew = calloc(1, sizeof *anew);
    char *copy = backup != NULL ? strdup(backup) : NULL;
    struct actor_strict *strict = agent_group->strict;
    if (anew == NULL || (backup != NULL && copy == NULL)) {
        free(copy);
        free(anew);
        return false;
    }
    *anew = (struct anew){agent_group, agent_group->actor, copy, on_over, context};
    agent_group->strict = NULL;
    actor_strict_on_closed(strict, on_closed, anew);
    actor_strict_free(strict);
    return true;
}
