// SPDX-License-Identifier: MIT
#include "lease_query.h"

#include "predicates.h"

bool holds_lease(const struct engine *e)
{
    return e->lease.state == LEASE_LEADING || e->lease.state == LEASE_STOPPING;
}

bool has_promised_heartbeat(const struct engine *e)
{
    return e->liveness.promised_ms > 0;
}

int64_t highest_epoch(const struct engine *e)
{
    return e->epoch.highest;
}

bool lease_refers_to(const struct engine *e, node_id id)
{
    const struct lease *lease = &e->lease;
    bool refers = id == e->lease_waits.leader || id == e->lease_waits.deputy ||
                  id == e->lease_waits.resumer || id == lease->successor ||
                  id == lease->confirmed_by || id == e->deputy.who || id == lease->counted.deputy ||
                  id == lease->oldest.deputy || id == lease->newest.deputy ||
                  id == e->liveness.suspect;
    for (int i = 0; i < LEASE_WAITS_MAX; i++) {
        const struct lease_wait *wait = &e->lease_waits.items[i];
        refers |= wait->who == id && (wait->is_leader || wait->end_ns > e->now_ns);
    }
    return refers;
}

int64_t lease_until_ns(const struct engine *e)
{
    int64_t keepalive_end_ns =
        e->config.lease_ns > 0 ? e->turn_lease.acked_ns + e->config.lease_ns : NEVER;
    return earlier(e->lease.counted.end_ns, keepalive_end_ns);
}

int64_t steady_until_ns(const struct engine *e)
{
    return e->lease.state == LEASE_LEADING ? lease_until_ns(e) : 0;
}

int64_t lease_length_ns(const struct engine *e)
{
    return params_lease_ns(&e->params, e->config.steady_lease_ns);
}
