// SPDX-License-Identifier: MIT
#include "actions.h"

#include "agent.h"
#include "maintenance.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

struct action_result action_error(enum action_status status, const char *format, ...)
{
    struct action_result result = {.status = status};
    va_list args;
    va_start(args, format);
    vsnprintf(result.reason, sizeof result.reason, format, args);
    va_end(args);
    return result;
}

struct action_result action_may_end_role(const struct agent_group *group)
{
    if (group->departure.is_steady && agent_group_is_paused(group)) {
        return action_error(
            ACTION_REFUSED,
            "that would stop the paused service; run actorctl resume or stop first");
    }
    return (struct action_result){.status = ACTION_DONE};
}

// Whether this group assigns the shard indexes for the HTTP clients of --bloc. Only the first
// configured group does.
static bool serves_bloc(const struct agent_group *group)
{
    const struct settings *settings = group->agent->settings;
    return settings->bloc.endpoint != NULL && group->settings == &settings->groups[0];
}

struct action_result action_participate(struct agent_group *group, enum participation wanted)
{
    bool enables = wanted == PARTICIPATION_ENABLED;
    if (wanted == PARTICIPATION_DRAINED && serves_bloc(group)) {
        return action_error(ACTION_REFUSED, "cannot drain: this group serves the --bloc listener");
    }
    const struct action_result permission = action_may_end_role(group);
    if (!enables && permission.status != ACTION_DONE) {
        return permission;
    }
    if (enables && agent_group_participation(group) == PARTICIPATION_DISABLED) {
        CALL_MODULES(group->agent, enabling, group);
    }
    agent_group_set_disabled(group, DISABLED_BY_OPERATOR, !enables);
    CALL_MODULES(group->agent, fitness_changed, group);
    bool has_changed = group->agent->set_drained(group, wanted == PARTICIPATION_DRAINED);
    int error =
        maintenance_store(group->agent, group->settings->name, agent_group_participation(group));
    if (!has_changed) {
        return action_error(ACTION_FAILED,
                            "cannot rejoin the group; the agent's log has the cause");
    }
    if (error != 0) {
        return action_error(ACTION_REFUSED,
                            "the node is %s only until its agent restarts, because that cannot be "
                            "stored (%s); repair its state directory, and repeat the command",
                            enables ? "enabled" : "disabled", strerror(error));
    }
    return (struct action_result){.status = ACTION_DONE};
}

struct action_result action_of_hand_over(const struct agent_group *group, const char *node,
                                         int error)
{
    if (error == ACTOR_ESTATE) {
        const char *leader = agent_group_steady_leader(group);
        return action_error(ACTION_REFUSED,
                            "this node is not the steady leader: send the request to the steady "
                            "leader's agent (%s), or use actorctl move",
                            leader != NULL ? leader : "none leads");
    }
    if (error == ACTOR_EINVAL) {
        return action_error(
            ACTION_INVALID,
            "%.64s cannot take the steady role: the successor must be an enabled, healthy member "
            "that may lead (see actorctl members), and have a job if this node has one",
            node[0] != '\0' ? node : "another node");
    }
    if (error != ACTOR_OK) {
        return action_error(ACTION_INVALID, "%s", actor_strerror(error));
    }
    return (struct action_result){.status = ACTION_DONE};
}
