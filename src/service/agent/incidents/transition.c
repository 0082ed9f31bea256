// SPDX-License-Identifier: MIT
#include "transition.h"

#include "base/os/clock.h"
#include "service/agent/failover/runners.h"

// A stop or start that takes longer is reported after all. This exceeds the default `grace`.
#define TRANSITION_NS (3 * NS_PER_MINUTE)
// The verdict keeps a cause for some seconds after its end.
#define LINGER_NS (10 * NS_PER_S)

static bool explains_service(struct transition *transition, const struct tenures *tenures,
                             int64_t now_ns)
{
    const struct agent_group *group = tenures->group;
    const struct host_record self = runners_record(group, actor_link_name(group->agent->link));
    const struct service_context context = runners_context(group);
    const struct service_state *service = runners_service(group);
    if (self.condition.is_failing || (self.troubles & TROUBLE_UNRESPONSIVE) != 0) {
        return false;
    }
    // The wait for a watchdog has a limit of its own.
    if (transition->begun_ns == 0 || self.condition.awaits_watchdog) {
        transition->begun_ns = transition->seen_ns = now_ns;
    }
    switch (service_state_phase(service, &context, &self)) {
    case SERVICE_STARTING: // also while a leader stops its resources for a restart
        transition->seen_ns = now_ns;
        return now_ns - transition->begun_ns < TRANSITION_NS;
    case SERVICE_UP:
        return now_ns - transition->seen_ns < LINGER_NS;
    case SERVICE_STOPPED: // after an orderly end of the runner, the role is about to move
        return tenures->exit.cause == INCIDENT_RUNNER_STOPPED &&
               now_ns - tenures->reported_ns < LINGER_NS;
    case SERVICE_STOPPING:
    case SERVICE_STUCK:
    case SERVICE_PAUSED:
    case SERVICE_UNKNOWN:
        break;
    }
    return false;
}

// Shards stop on any host, of which the leader knows only through the history.
static bool explains_shards(const struct incident_table *table, int64_t now_ns)
{
    FOR_INCIDENTS (item, table) {
        if (item->learned_ns == 0 || now_ns - item->learned_ns >= TRANSITION_NS) {
            return false;
        }
        // Tests and the verdict's own entries stop nothing.
        if (item->cause < INCIDENT_FAILED || item->cause > INCIDENT_TEST) {
            return incident_is_planned(item->cause);
        }
    }
    return false;
}

bool transition_explains(struct transition *transition, const struct tenures *tenures,
                         enum cause cause)
{
    if (!tenures->group->departure.is_steady) {
        return false;
    }
    if (cause == CAUSE_SERVICE_DOWN) {
        return explains_service(transition, tenures, clock_boottime_ns());
    }
    if (cause == CAUSE_SHARDS_VACANT) {
        return explains_shards(&tenures->exchange->table, clock_boottime_ns());
    }
    return cause == CAUSE_NO_LEADER; // it has just ended
}
