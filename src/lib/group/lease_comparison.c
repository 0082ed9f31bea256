// SPDX-License-Identifier: MIT
#include "lease_comparison.h"

#include "base/os/clock.h"
#include "group.h"

#include <stdlib.h>

// Whether the leader and this node are hosts of one job.
static bool shares_job(const struct actor *actor, const struct message *heartbeat)
{
    if (actor->requests.engine_use != ROLE_USE_REQUESTED || actor->voting != NULL) {
        return false;
    }
    return heartbeat->lease.work;
}

void lease_comparison_heartbeat(struct actor *actor, const struct message *heartbeat)
{
    struct lease_comparison *state = &actor->lease_comparison;
    if (!name_equal(heartbeat->node, name_of(actor->steady_leader))) {
        return;
    }

    // A heartbeat rounds the lease up to milliseconds.
    int64_t own_ns = engine_lease_ns(actor->engine),
            leader_ns = heartbeat->lease.for_ms * NS_PER_MS;
    if (!shares_job(actor, heartbeat) || llabs(leader_ns - own_ns) < NS_PER_MS) {
        state->first_ns = state->leader_ns = 0;
        return;
    }

    // New parameters reach the hosts at different times, so only a difference that lasts is a
    // mistake. The time without heartbeats is no evidence.
    int64_t now_ns = clock_boottime_ns();
    if (state->first_ns == 0 || now_ns - state->last_ns > leader_ns) {
        state->first_ns = now_ns;
        state->leader_ns = 0;
    }
    state->last_ns = now_ns;
    if (now_ns - state->first_ns < own_ns + leader_ns) {
        return;
    }

    state->leader_ns = leader_ns;

    // An agent reports this in its verdict instead.
    if (state->has_warned || actor->link->config.is_agent) {
        return;
    }
    state->has_warned = true;
    link_log(actor->link, ACTOR_LOG_WARNING,
             "%s: the steady leader %s has a lease of %g s, and this node one of %g s; a job can "
             "then run twice, so give all hosts the same lease",
             actor->group, actor->steady_leader, (double)leader_ns / NS_PER_S,
             (double)own_ns / NS_PER_S);
}

int64_t lease_comparison_unequal_ns(const struct actor *actor)
{
    const struct lease_comparison *state = &actor->lease_comparison;
    return clock_boottime_ns() - state->last_ns <= state->leader_ns ? state->leader_ns : 0;
}
