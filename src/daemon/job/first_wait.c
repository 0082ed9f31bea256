// SPDX-License-Identifier: MIT
// A node that has heard no leader waits only 3 gap before it leads (rule L1), and a job's lease is
// longer. If the leader has just frozen or been cut off, and no other member can report its lease,
// the command would run twice. So a silent node that the transport lists costs one whole lease.
#include "daemon/agent/agent.h"

#include "asyncactor/presence.h"
#include "asyncactor/voting.h"
#include "base/util/time_units.h"
#include "daemon/base/log.h"

#include <uv.h>

static bool has_heard_leader(const struct agent_group *group)
{
    return group->state.steady.name[0] != '\0' || group->state.steady.previous[0] != '\0';
}

static void count_presence(void *count, const char *name, uint32_t index)
{
    (void)name;
    (void)index;
    ++*(int *)count;
}

struct candidates {
    int heard, unheard;
};

static void count_candidate(void *context, const struct actor_other *other)
{
    struct candidates *candidates = context;
    if (other->is_observer || other->is_unready || other->back_by_ns != 0) {
        return;
    }
    if (other->heard_ns != 0) {
        candidates->heard++;
    } else {
        candidates->unheard++;
    }
}

// A member that only another node's list has named may have been cut off just after its claim, and
// no member reports the lease of a claim (rule L1). But a disabled member sends nothing either. So
// such members count as silent only beside a living candidate, which will lead when that is safe.
static int count_responsive_members(const struct agent_group *group)
{
    struct candidates candidates = {0};
    actor_others(group->actor, count_candidate, &candidates);
    return group->state.others - (candidates.heard > 0 ? candidates.unheard : 0);
}

static void end_wait(uv_timer_t *timer)
{
    uv_timer_stop(timer);
    agent_group_set_disabled(timer->data, DISABLED_BY_FIRST_WAIT, false);
}

static void look_for_silent_node(uv_timer_t *timer)
{
    struct agent_group *group = timer->data;
    int presences = 0;
    actor_presences(group->actor, count_presence, &presences);
    if (presences <= count_responsive_members(group)) {
        end_wait(timer);
        return;
    }

    // The wait so far and the claim, which takes a gap, cover the margin of rule L1.
    int64_t wait_ns =
        actor_config_steady_time(group->settings->config, ACTOR_TIME_LEASE) - group->state.gap_ns;
    if (group->agent->settings->log_level >= ACTOR_LOG_NOTICE) {
        log_printf(ACTOR_LOG_NOTICE,
                   "group %s: a silent node may still run the command -> waiting for its lease",
                   group->settings->name);
    }
    agent_group_set_disabled(group, DISABLED_BY_FIRST_WAIT, true);
    uv_timer_start(timer, end_wait, (uint64_t)(wait_ns / NS_PER_MS), 0);
}

static void on_event(void *self, struct agent_group *group, const struct actor_event *event,
                     const char *json)
{
    uv_timer_t *timer = self;
    (void)json;
    if (group->settings->is_strict || actor_config_voters(group->settings->config) > 0) {
        return; // a majority excludes a second leader
    }

    timer->data = group;
    if (has_heard_leader(group)) {
        end_wait(timer);
    } else if (event->type == ACTOR_EVENT_LINK_UP) {
        // Living nodes have responded by then, and this node claims only after 2 gap.
        uv_timer_start(timer, look_for_silent_node,
                       (uint64_t)(group->state.gap_ns * 3 / 2 / NS_PER_MS), 0);
    }
}

static void on_part(void *self, struct agent_group *group)
{
    uv_timer_stop(self);
    group->disable_reasons &= ~(unsigned)DISABLED_BY_FIRST_WAIT;
}

static enum status open_wait(struct agent *agent, void **self)
{
    static uv_timer_t timer;
    // With `hold`, the engine itself waits a whole lease.
    if (agent->settings->command != NULL && !actor_link_config_hold(agent->settings->link)) {
        uv_timer_init(actor_link_loop(agent->link), &timer);
        *self = &timer;
    }
    return STATUS_OK;
}

static void stop(void *self)
{
    uv_close(self, NULL);
}

const struct module first_wait_module = {
    .open = open_wait, .event = on_event, .part = on_part, .stop = stop};
