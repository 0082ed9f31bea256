// SPDX-License-Identifier: MIT
#include "cron_driver.h"

#include "base/os/clock.h"
#include "base/util/time_units.h"
#include "daemon/agent/agent.h"
#include "daemon/base/log.h"
#include "runners.h"
#include "service/rules/cron.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <uv.h>

// The library of a program takes this for a request for metadata that names no node (rule S7), and
// so passes it to no callback.
static const char claim[] = "about?steady";

struct cron_driver {
    struct agent *agent;
    struct cron groups[GROUPS_MAX];
    uv_timer_t timer;
};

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
        .has_job = agent_group_has_job(group) || settings_has_job(group->agent->settings, settings),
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

static struct cron_effects step(struct agent_group *group, struct cron_input input)
{
    struct cron *cron = &group->agent->cron_driver->groups[group->number];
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

static void review(uv_timer_t *timer)
{
    struct cron_driver *driver = timer->data;
    int64_t next_ns = CRON_NEVER;
    for (struct agent_group *group = NULL;
         (group = agent_next_group(driver->agent, group)) != NULL;) {
        int64_t due_ns = step(group, (struct cron_input){.type = CRON_REVIEW}).deadline_ns;
        next_ns = MIN(next_ns, due_ns);
    }

    if (next_ns != CRON_NEVER) {
        int64_t wait_ns = MAX(next_ns - clock_boottime_ns(), 0);
        uv_timer_start(timer, review, (uint64_t)(wait_ns / NS_PER_MS + 1), 0);
    }
}

void cron_driver_add(struct agent_group *group, const struct runner_entry *runner)
{
    uv_timer_t *timer = &group->agent->cron_driver->timer;
    if (group->actor == NULL || group->drained) {
        return;
    }

    const struct cron_input input = {.type = runner->is_once ? CRON_RUN : CRON_RUNNER};
    const struct cron_effects effects = step(group, input);
    if (effects.waits) {
        runners_send(runner,
                     json_pack("{s:s, s:s}", "event", "wait", "group", group->settings->name));
    }
    // No other input makes a deadline earlier.
    if (effects.deadline_ns != CRON_NEVER && !uv_is_closing((uv_handle_t *)timer)) {
        uv_timer_start(timer, review, 0, 0);
    }
}

// --- Module callbacks ----------------------------------------------------------------------------

static void on_join(void *self, struct agent_group *group, bool *has_memory)
{
    struct cron_driver *driver = self;
    (void)has_memory;
    cron_init(&driver->groups[group->number]);
    group->defers_request = false;
}

static void on_event(void *self, struct agent_group *group, const struct actor_event *event,
                     const char *json)
{
    (void)self;
    (void)json;
    if (event->type == ACTOR_EVENT_LEAVE) {
        step(group, (struct cron_input){CRON_LEAVE, .node = event->member});
    } else {
        step(group, (struct cron_input){.type = CRON_REVIEW});
    }
}

static void on_message(void *self, struct agent_group *group, const char *sender,
                       const void *payload, size_t len)
{
    (void)self;
    if (len == strlen(claim) && memcmp(payload, claim, len) == 0) {
        step(group, (struct cron_input){CRON_CLAIM, .node = sender});
    }
}

// This node would not see what the others run before it has joined again.
static void on_leave(void *self, struct agent_group *group)
{
    (void)self;
    skip_runs(group, "");
}

static enum status open_driver(struct agent *agent, void **self)
{
    struct cron_driver *driver = calloc(1, sizeof *driver);
    if (driver == NULL) {
        return STATUS_ERROR;
    }

    driver->agent = agent;
    uv_timer_init(actor_link_loop(agent->link), &driver->timer);
    driver->timer.data = driver;
    *self = agent->cron_driver = driver;
    return STATUS_OK;
}

static void stop(void *self)
{
    struct cron_driver *driver = self;
    uv_close((uv_handle_t *)&driver->timer, NULL);
}

const struct module cron_module = {.open = open_driver,
                                   .join = on_join,
                                   .event = on_event,
                                   .message = on_message,
                                   .leave = on_leave,
                                   .stop = stop,
                                   .free = free};
