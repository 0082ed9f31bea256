// SPDX-License-Identifier: MIT
// Iteration over the agent's groups, and the state of this node in each group.
#include "agent.h"

#include "asyncactor/client.h"
#include "base/os/clock.h"
#include "lib/private/agent_calls.h"

#include "asyncactor/voting.h"

#include <string.h>

struct agent_group *agent_next_group_or_drained(struct agent *agent,
                                                const struct agent_group *group)
{
    for (int i = group != NULL ? group->number + 1 : 0; i < GROUPS_MAX; i++) {
        if (agent->groups[i].actor != NULL || agent->groups[i].drained) {
            return &agent->groups[i];
        }
    }
    return NULL;
}

struct agent_group *agent_next_group(struct agent *agent, const struct agent_group *group)
{
    struct agent_group *next = agent_next_group_or_drained(agent, group);
    while (next != NULL && next->drained) {
        next = agent_next_group_or_drained(agent, next);
    }
    return next;
}

struct agent_group *agent_find_group(struct agent *agent, const char *group_name)
{
    struct agent_group *group = agent_next_group_or_drained(agent, NULL);
    while (group != NULL && strcmp(group->settings->name, group_name) != 0) {
        group = agent_next_group_or_drained(agent, group);
    }
    return group;
}

bool agent_group_is_enabled(const struct agent_group *group)
{
    return (group->disable_reasons & ~(unsigned)DISABLED_BY_ORDER) == 0;
}

int agent_group_away(struct agent_group *group, int64_t away_ns)
{
    group->back_by_ns = clock_boottime_ns() + away_ns;
    return actor_away(group->actor, away_ns);
}

bool agent_group_is_barred(const struct agent_group *group)
{
    return group->settings->never_leads ||
           actor_config_non_voter(group->settings->config, group->agent->settings->link) != NULL;
}

static bool has_job_of_runner(const struct agent_group *group)
{
    return group->departure.has_had_runner && !group->defers_request;
}

bool agent_group_is_never_implied(const struct agent_group *group)
{
    return group->settings->awaits_job && !has_job_of_runner(group) &&
           !settings_has_job(group->agent->settings, group->settings);
}

bool agent_group_has_never(const struct agent_group *group)
{
    return group->settings->never_leads || agent_group_is_never_implied(group);
}

bool agent_group_never_leads(const struct agent_group *group)
{
    return agent_group_is_barred(group) || agent_group_is_never_implied(group);
}

const struct health_check *agent_group_failing_check(const struct agent_group *group)
{
    bool is_valid =
        group->failing_check > 0 && group->failing_check <= group->settings->check_count;
    return is_valid ? &group->settings->checks[group->failing_check - 1] : NULL;
}

enum participation agent_group_participation(const struct agent_group *group)
{
    if (group->drained || group->departure.wants_drain) {
        return PARTICIPATION_DRAINED;
    }
    return (group->disable_reasons & DISABLED_BY_OPERATOR) != 0 ? PARTICIPATION_DISABLED
                                                                : PARTICIPATION_ENABLED;
}

const char *agent_group_steady_leader(const struct agent_group *group)
{
    char name[sizeof group->state.steady.name];
    bool has_lease = actor_steady_leader(group->actor, name, sizeof name) > 0;
    return has_lease && group->state.steady.name[0] != '\0' ? group->state.steady.name : NULL;
}

int64_t agent_group_followed_until_ns(const struct agent_group *group)
{
    return group_followed_until_ns(group->actor);
}

bool agent_group_is_paused(const struct agent_group *group)
{
    for (const struct module_entry *entry = group->agent->modules; entry->module != NULL; entry++) {
        if (entry->module->is_paused != NULL && entry->module->is_paused(group)) {
            return true;
        }
    }
    return false;
}

bool agent_group_only_listens(const struct agent_group *group)
{
    unsigned ignored = group->settings->is_strict ? 0 : UNFIT_REASONS;
    return (group->disable_reasons & ~ignored) != 0;
}

void agent_group_set_disabled(struct agent_group *group, enum disable_reason reason, bool is_set)
{
    unsigned before = group->disable_reasons;
    bool was_disabled = agent_group_only_listens(group);
    group->disable_reasons =
        is_set ? group->disable_reasons | reason : group->disable_reasons & ~(unsigned)reason;
    if (group->actor == NULL || group->drained || group->disable_reasons == before) {
        return;
    }
    if (is_set) {
        CALL_MODULES(group->agent, disabling, group, reason);
    }
    if ((reason & UNFIT_REASONS) != 0 && !group->settings->is_strict) {
        actor_set_healthy(group->actor, (group->disable_reasons & UNFIT_REASONS) == 0);
    } else if (!agent_group_only_listens(group)) {
        actor_enable(group->actor);
    } else if (!was_disabled) {
        actor_disable(group->actor);
    }
}

static bool asks_for_role(const struct agent_group *group)
{
    if (agent_group_is_barred(group)) {
        return false;
    }
    return has_job_of_runner(group) || settings_has_job(group->agent->settings, group->settings);
}

bool agent_group_has_job(const struct agent_group *group)
{
    if (agent_group_is_barred(group)) {
        return false;
    }
    return has_job_of_runner(group) ||
           settings_has_explicit_job(group->agent->settings, group->settings);
}

bool agent_group_has_asked(const struct agent_group *group, const char *node)
{
    return group_has_asked(group->actor, node);
}

static enum turn_need turn_need_of(const struct agent_group *group)
{
    const struct settings *settings = group->agent->settings;
    if (group->is_asked_for_turn || settings_has_turn_hook(group->settings)) {
        return TURNS_USED;
    }
    // The turn holder publishes the other topics, and the lists that give indexes.
    if (!settings->is_minimal) {
        return TURNS_KEPT;
    }
    if (settings->topics != TOPICS_MEMBERS && settings->topics != TOPICS_NONE) {
        return TURNS_KEPT;
    }
    // A node that withholds its value is no candidate for the steady role.
    if (!agent_group_never_leads(group)) {
        return TURNS_KEPT;
    }
    return TURNS_SPARE;
}

void agent_group_ask_for_turn(struct agent_group *group)
{
    group->is_asked_for_turn = true;
    agent_group_update_idleness(group);
}

void agent_group_update_idleness(struct agent_group *group)
{
    if (group->actor == NULL || group->settings->is_strict || group->agent->settings->is_station) {
        return;
    }
    actor_set_idle(group->actor, settings_is_idle(group->agent->settings, group->settings));
    if (asks_for_role(group)) {
        actor_may_act(group->actor, ACTOR_ROLE_STEADY, 0); // asks for the role
    } else {
        actor_withdraw_request(group->actor);
    }
    group_set_turn_need(group->actor, turn_need_of(group));
}

struct departure_effects agent_group_step(struct agent_group *group, enum departure_input input,
                                          struct departure_facts facts)
{
    bool has_retained = group->departure.retains_lease;
    facts.holds_shards = group->held_shards > 0;
    facts.is_strict = group->strict != NULL;
    const struct departure_effects effects = departure_step(&group->departure, input, facts);
    if (group->departure.retains_lease != has_retained && group->actor != NULL) {
        actor_retain_lease(group->actor, group->departure.retains_lease);
    }
    if (effects.disables) {
        agent_group_set_disabled(group, DISABLED_BY_DEPARTURE, true);
    }
    if (effects.releases) {
        actor_release_lease(group->actor);
    }
    return effects;
}

void agent_group_retain_lease(struct agent_group *group, enum departure_input work)
{
    agent_group_step(group, work, (struct departure_facts){0});
    agent_group_update_idleness(group);
    actor_link_set_urgent(group->agent->link, true);
}

bool agent_group_has_turn(const struct agent_group *group)
{
    return !group->drained && actor_tagged_until(group->actor) != 0;
}

bool agent_group_is_steady(const struct agent_group *group)
{
    return !group->drained && actor_steady_until(group->actor) != 0;
}
