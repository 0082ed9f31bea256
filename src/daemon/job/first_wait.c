// SPDX-License-Identifier: MIT
// A node that has heard no leader waits only 3 gap before it leads (rule L1), and a job's lease is
// longer. If the leader has just frozen or been cut off, and no other member can report its lease,
// the command would run twice. So a silent node that the transport lists costs one whole lease.
#include "daemon/agent/agent.h"

#include "asyncactor/presence.h"
#include "asyncactor/voting.h"
#include "base/util/time_units.h"
#include "daemon/base/log.h"
#include "daemon/config/job_settings.h"

#include <stdio.h>
#include <string.h>
#include <uv.h>

// A member list has no more names. Any further sender counts as silent, which is safe.
enum { SENDERS_MAX = 512 };

struct first_wait {
    uv_timer_t timer;
    struct agent_group *group;
    // The nodes from which a `tell` has arrived during the wait. That is the only response of a
    // disabled or unhealthy agent, and `heard_ns` omits it.
    char senders[SENDERS_MAX][JOB_NAME_BYTES];
    int sender_count, silent_count;
};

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

static bool has_told(const struct first_wait *self, const char *name)
{
    for (int i = 0; i < self->sender_count; i++) {
        if (strcmp(self->senders[i], name) == 0) {
            return true;
        }
    }
    return false;
}

// A candidate that only another node's list has named may have been cut off just after its claim,
// and no member reports the lease of a claim (rule L1).
static void count_silent_candidate(void *context, const struct actor_other *other)
{
    struct first_wait *self = context;
    if (other->is_observer || other->is_unready || other->back_by_ns != 0) {
        return;
    }
    if (other->heard_ns == 0 && !has_told(self, other->name)) {
        self->silent_count++;
    }
}

static int count_responsive_members(struct first_wait *self)
{
    self->silent_count = 0;
    actor_others(self->group->actor, count_silent_candidate, self);
    return self->group->state.others - self->silent_count;
}

static void end_wait(uv_timer_t *timer)
{
    const struct first_wait *self = timer->data;
    uv_timer_stop(timer);
    agent_group_set_disabled(self->group, DISABLED_BY_FIRST_WAIT, false);
}

static void look_for_silent_node(uv_timer_t *timer)
{
    struct first_wait *self = timer->data;
    struct agent_group *group = self->group;
    int presences = 0;
    actor_presences(group->actor, count_presence, &presences);
    if (presences <= count_responsive_members(self)) {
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

static void on_event(void *state, struct agent_group *group, const struct actor_event *event,
                     const char *json)
{
    struct first_wait *self = state;
    (void)json;
    if (group->settings->is_strict || actor_config_voters(group->settings->config) > 0) {
        return; // a majority excludes a second leader
    }

    self->group = group;
    if (has_heard_leader(group)) {
        end_wait(&self->timer);
    } else if (event->type == ACTOR_EVENT_LINK_UP) {
        self->sender_count = 0;
        // Living nodes have responded by then, and this node claims only after 2 gap.
        uv_timer_start(&self->timer, look_for_silent_node,
                       (uint64_t)(group->state.gap_ns * 3 / 2 / NS_PER_MS), 0);
    }
}

static void on_message(void *state, struct agent_group *group, const char *sender,
                       const void *payload, size_t len)
{
    struct first_wait *self = state;
    (void)group;
    (void)payload;
    (void)len;
    if (uv_is_active((uv_handle_t *)&self->timer) && self->sender_count < SENDERS_MAX &&
        !has_told(self, sender)) {
        snprintf(self->senders[self->sender_count++], sizeof *self->senders, "%s", sender);
    }
}

static void on_part(void *state, struct agent_group *group)
{
    struct first_wait *self = state;
    uv_timer_stop(&self->timer);
    group->disable_reasons &= ~(unsigned)DISABLED_BY_FIRST_WAIT;
}

static enum status open_wait(struct agent *agent, void **state)
{
    static struct first_wait self;
    // With `hold`, the engine itself waits a whole lease.
    if (agent->settings->command != NULL && !actor_link_config_hold(agent->settings->link)) {
        uv_timer_init(actor_link_loop(agent->link), &self.timer);
        self.timer.data = &self;
        *state = &self;
    }
    return STATUS_OK;
}

static void stop(void *state)
{
    struct first_wait *self = state;
    uv_close((uv_handle_t *)&self->timer, NULL);
}

const struct module first_wait_module = {
    .open = open_wait, .event = on_event, .message = on_message, .part = on_part, .stop = stop};
