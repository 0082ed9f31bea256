// SPDX-License-Identifier: MIT
#include "cron_driver.h"

#include "base/os/clock.h"
#include "daemon/agent/agent.h"
#include "daemon/base/log.h"
#include "runners.h"

#include <string.h>

// The library of a program takes this for a request for metadata that names no node (rule S7), and
// so passes it to no callback.
static const char claim[] = "about?steady";

static const char *other_leader(const struct agent_group *group)
{
    const char *leader = agent_group_steady_leader(group);
    if (leader == NULL || strcmp(leader, actor_link_name(group->agent->link)) == 0) {
        return "";
    }
    return leader;
}

static struct cron_facts facts_of(const struct agent_group *group, const struct cron *cron)
{
    const struct group_settings *settings = group->settings;
    const char *leader = other_leader(group);
    const char *last_leader = leader[0] != '\0' ? leader : cron->leader;
    return (struct cron_facts){
        .now_ns = clock_boottime_ns(),
        .leader = leader,
        // No member of a strict group asks for the role, so its leader may always have a job.
        .leader_has_job = settings->is_strict || agent_group_has_asked(group, last_leader),
        .is_steady = group->departure.is_steady,
        .is_connected = actor_link_is_up(group->agent->link) && !group->state.is_disconnected,
        .is_enabled = group->disable_reasons == 0,
        .is_barred = agent_group_is_barred(group) || group->agent->settings->is_station,
        .has_job = settings_has_job(group->agent->settings, settings),
        .is_preferred = settings->preempts || actor_config_prefer(settings->config) > 0};
}

static void skip_runs(const struct agent_group *group, const char *leader)
{
    for (struct runner_entry *item = NULL; (item = runners_next(group, item)) != NULL;) {
        if (item->is_once) {
            runners_send(item, json_pack("{s:s, s:s, s:s?}", "event", "skip", "group", item->group,
                                         "leader", leader[0] != '\0' ? leader : NULL));
        }
    }
}

static void hand_over(struct agent_group *group, const char *node)
{
    const struct role_end why = {.cause = INCIDENT_PREFERRED, .is_for_runner = true};
    if (runners_move(group, node, &why) == ACTOR_OK) {
        log_printf(ACTOR_LOG_NOTICE,
                   "group %s: another node has a cron job that this node lacks -> handing the "
                   "steady role to %s",
                   group->settings->name, node);
    }
}

static struct cron_effects step(struct agent_group *group, struct cron *cron,
                                struct cron_input input)
{
    const struct cron_facts facts = facts_of(group, cron);
    const struct cron_effects effects = cron_step(cron, &facts, input);
    if (effects.skips) {
        skip_runs(group, facts.leader);
    }

    bool defers_request = cron->first_run_ns != CRON_NEVER && !cron->asks;
    if (defers_request != group->defers_request) {
        group->defers_request = defers_request;
        agent_group_update_idleness(group);
    }

    if (effects.claims) {
        actor_tell(group->actor, claim, strlen(claim));
    }
    if (effects.hands_over) {
        hand_over(group, input.node);
    }
    if (effects.cancels) {
        actor_cancel_hand_over(group->actor);
    }
    return effects;
}

void cron_driver_add(struct agent_group *group, struct cron *cron,
                     const struct runner_entry *runner)
{
    const struct cron_input input = {.type = runner->is_once ? CRON_RUN : CRON_RUNNER};
    if (step(group, cron, input).waits) {
        runners_send(runner,
                     json_pack("{s:s, s:s}", "event", "wait", "group", group->settings->name));
    }
}

int64_t cron_driver_review(struct agent_group *group, struct cron *cron)
{
    return step(group, cron, (struct cron_input){.type = CRON_REVIEW}).deadline_ns;
}

void cron_driver_event(struct agent_group *group, struct cron *cron,
                       const struct actor_event *event)
{
    if (event->type == ACTOR_EVENT_LEAVE) {
        step(group, cron, (struct cron_input){CRON_LEAVE, .node = event->member});
    } else {
        cron_driver_review(group, cron);
    }
}

void cron_driver_message(struct agent_group *group, struct cron *cron, const char *sender,
                         const void *payload, size_t len)
{
    if (len == strlen(claim) && memcmp(payload, claim, len) == 0) {
        step(group, cron, (struct cron_input){CRON_CLAIM, .node = sender});
    }
}

void cron_driver_leave(struct agent_group *group)
{
    skip_runs(group, "");
}
