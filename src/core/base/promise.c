// SPDX-License-Identifier: MIT
#include "promise.h"

int64_t failover_bound_turn_ns(const struct params *params, int64_t latency_ns)
{
    return params->cycle_ns + params->gap_ns / 10 * 37 + latency_ns + 2 * params_slack_ns(params);
}

// The successor sends its beacon at most two latencies after the leader's, and leads a gap later.
int64_t failover_bound_notified_turn_ns(const struct params *params)
{
    return 3 * params->gap_ns + params_slack_ns(params);
}

// The next candidate in order claims when the notification arrives. A rival that claimed before it
// read that claim costs one round trip more.
int64_t failover_bound_killed_ns(const struct params *params, int64_t latency_ns)
{
    int64_t claim_ns = latency_ns + params->gap_ns / 4;
    int64_t settle_ns = 3 * latency_ns > params->gap_ns ? 3 * latency_ns : params->gap_ns;
    return claim_ns + settle_ns + latency_ns + params_slack_ns(params);
}

// Without a deputy the candidates claim one lease after they read the last heartbeat.
int64_t failover_bound_silent_ns(const struct params *params, int64_t lease_ns, int64_t latency_ns)
{
    return lease_ns + failover_bound_killed_ns(params, latency_ns);
}
