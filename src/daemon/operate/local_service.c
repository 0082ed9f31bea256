// SPDX-License-Identifier: MIT
#include "local_service.h"

#include "daemon/agent/agent.h"
#include "daemon/failover/runners.h"
#include "daemon/failover/service_state.h"
#include "daemon/shards/shard_holder.h"
#include "os/clock.h"
#include "util/hash.h"

static int64_t flag_if(bool holds, enum report_flag flag)
{
    return holds ? flag : 0;
}

static int64_t shard_flags(const struct agent_group *group)
{
    bool is_restarting = shard_holder_is_restarting(group);
    bool is_stopping = group->held_shards > 0 && !agent_group_is_enabled(group);
    return REPORT_SHARDS_ONLY | REPORT_SERVES | flag_if(group->held_shards > 0, REPORT_ACTIVE) |
           flag_if(!is_restarting && shard_holder_are_all_owned(group), REPORT_UP) |
           flag_if(is_restarting || is_stopping, REPORT_BUSY);
}

static int64_t progress_flags(const struct agent_group *group, const struct host_record *self,
                              const struct runner_summary *runners)
{
    const struct service_state *service = runners_service(group);
    bool is_leader = agent_group_is_steady(group);
    bool has_role = is_leader || group->is_stopping;
    bool is_reported = service_state_is_reported(service, clock_boottime_ns());
    bool is_whole = is_leader && runners->count > 0 && self->condition.lacks == 0;
    bool is_up = is_whole && runners->running == runners->count;
    if (runners->servers > 0) {
        is_up &= is_reported && service->is_up;
    } else if (!self->wants_service) {
        is_up = is_leader && group->retains_lease;
    }
    bool is_active = has_role || group->held_shards > 0 || (is_reported && !service->is_down);
    bool is_busy = runners_tested_successor(group) != NULL || group->is_stopping;
    is_busy |=
        is_leader ? is_whole && !is_up : is_active && agent_group_mode(group) == MODE_STOPPED;
    if (service->is_active && !is_reported) {
        is_busy = false; // nothing is left to finish the work
    }
    return flag_if(has_role, REPORT_LEADS) | flag_if(is_active, REPORT_ACTIVE) |
           flag_if(is_up, REPORT_UP) |
           flag_if(is_busy && self->condition.stuck[0] == '\0', REPORT_BUSY) |
           flag_if(is_reported && service->is_paused, REPORT_PAUSED);
}

int64_t local_service_flags(const struct agent_group *group, int64_t *digest)
{
    const struct host_record self = runners_record(group, actor_link_name(group->agent->link));
    const struct runner_summary runners = runners_context(group).runners;
    bool serves = (self.wants_service || group->retains_lease) && !agent_group_never_leads(group);
    bool is_able = host_hindrance(&self, 0, clock_boottime_ns()) < HINDRANCE_BACKOFF;
    bool is_pausable = runners.count == 1 && runners.servers == 1 && runners.outdated == 0;
    *digest = (uint32_t)fnv1a(0, self.condition.digests,
                              (size_t)self.condition.digest_count * sizeof(uint32_t));
    if (!serves && shard_holder_has_program(group)) {
        return shard_flags(group);
    }
    return progress_flags(group, &self, &runners) | flag_if(serves, REPORT_SERVES) |
           flag_if(serves && is_able && self.condition.lacks == 0, REPORT_ABLE) |
           flag_if(is_pausable, REPORT_PAUSABLE) |
           flag_if(group->settings->preempts, REPORT_PREEMPTS);
}

void local_service_set_paused(const struct agent_group *group, bool is_paused)
{
    for (struct runner_entry *item = NULL; (item = runners_next(group, item)) != NULL;) {
        if (item->takes_orders && item->is_paused != is_paused) {
            item->is_paused = is_paused;
            runners_send(item, json_pack("{s:s, s:s, s:b}", "event", "pause", "group", item->group,
                                         "paused", is_paused));
        }
    }
}

const char *local_service_restart(const struct agent_group *group)
{
    const struct runner_summary runners = runners_context(group).runners;
    if (runners.count == 0 && shard_holder_has_program(group)) {
        return shard_holder_restart(group);
    }
    if (!agent_group_is_steady(group)) {
        return "the steady role is moving; try again";
    }
    if (runners.count == 0) {
        return "no runner (actorctl serve, run, unit or vip) is connected there";
    }
    if (runners.outdated > 0) {
        return "a runner there is of an earlier release; restart that runner instead";
    }
    for (struct runner_entry *item = NULL; (item = runners_next(group, item)) != NULL;) {
        // The others need the address of `actorctl vip` to stop and to start.
        bool is_address = item->order == RUNNER_ADDRESS && !item->is_server;
        if (!item->is_once && !is_address) {
            item->is_restarting = true;
            runners_send(item, json_pack("{s:s, s:s}", "event", "restart", "group", item->group));
        }
    }
    return NULL;
}
