// SPDX-License-Identifier: MIT
// Upper bounds on failover time, assuming latencies of at most one gap and no packet loss. The
// simulator checks its runs against the same bounds.
#ifndef CORE_BASE_PROMISE_H
#define CORE_BASE_PROMISE_H

#include "params.h"

// I2: from one tag to the next, with latencies of at most `latency_ns`.
int64_t failover_bound_turn_ns(const struct params *params, int64_t latency_ns);

// I15: from the death of a turn leader to the next tag, if the other nodes are notified at once.
int64_t failover_bound_notified_turn_ns(const struct params *params);

// I19: from the end of a steady leader to the start of its successor. failover_bound_killed_ns()
// applies if the others are notified at once or the leader releases the role;
// failover_bound_silent_ns() applies if the leader only falls silent.
int64_t failover_bound_killed_ns(const struct params *params, int64_t latency_ns);
int64_t failover_bound_silent_ns(const struct params *params, int64_t lease_ns, int64_t latency_ns);

#endif
