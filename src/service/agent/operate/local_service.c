// SPDX-License-Identifier: MIT
#include "local_service.h"

#include "base/util/hash.h"
#include "daemon/agent/agent.h"
#include "service/agent/failover/runners.h"
#include "service/agent/failover/shard_holder.h"
#include "service/rules/service_state.h"

static int64_t shard_flags(const struct agent_group *group)
{
    bool is_restarting = shard_holder_is_restarting(group);
    bool is_stopping = group->held_shards > 0 && !agent_group_is_enabled(group);
    return REPORT_SHARDS_ONLY | REPORT_SERVES | flag_if(group->held_shards > 0, REPORT_ACTIVE) |
           flag_if(!is_restarting && shard_holder_are_all_owned(group), REPORT_UP) |
           flag_if(is_restarting || is_stopping, REPORT_BUSY);
}

int64_t local_service_flags(const struct agent_group *group, int64_t *digest)
{
    const struct host_record self = runners_record(group, actor_link_name(group->agent->link));
    struct service_context context = runners_context(group);
    context.is_leader = agent_group_is_steady(group); // the lease may end before its event
    int64_t flags = service_state_flags(runners_service(group), &context, &self);
    *digest = (uint32_t)fnv1a(0, self.condition.digests,
                              (size_t)self.condition.digest_count * sizeof(uint32_t));
    if ((flags & REPORT_SERVES) == 0 && shard_holder_has_program(group)) {
        return shard_flags(group);
    }
    return flags | flag_if(group->settings->preempts, REPORT_PREEMPTS);
}

void local_service_instruct(const struct agent_group *group, const struct orders *orders)
{
    bool is_paused = orders->is_paused;
    for (struct runner_entry *item = NULL; (item = runners_next(group, item)) != NULL;) {
        if (item->takes_orders && item->is_paused != is_paused) {
            item->is_paused = is_paused;
            runners_send(item, json_pack("{s:s, s:s, s:b}", "event", "pause", "group", item->group,
                                         "paused", is_paused));
        }
        if (item->is_server && orders->probes.pending != 0 &&
            item->probe != orders->probes.pending) {
            item->probe = orders->probes.pending;
            runners_send(item, json_pack("{s:s, s:s, s:I}", "event", "probe", "group", item->group,
                                         "number", (json_int_t)item->probe));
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
        return "a runner there takes no orders; restart that runner instead";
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
