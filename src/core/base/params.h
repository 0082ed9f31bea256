// SPDX-License-Identifier: MIT
// The parameters that a group shares: defaults, bounds and precedence between two sets.
#ifndef CORE_BASE_PARAMS_H
#define CORE_BASE_PARAMS_H

#include "limits.h"
#include "util/time_units.h"

#include <stdbool.h>
#include <stdint.h>

enum { RING_MAX = CORE_RING_MAX }; // upper bound of `nodes` and `splits`

struct params {
    int64_t version; // 0 to 2^53
    int64_t cycle_ns;
    int64_t gap_ns;
    int32_t nodes; // ring size; -1: RING_MAX
    int32_t splits;
    int32_t n_hosts;
    bool force_in;
};

extern const struct params params_default;

// Returns NULL if the parameters are valid, else a static message that states the allowed range.
const char *params_validate(const struct params *params);

// V1: returns <0 if b takes precedence, >0 if a does, and 0 if the sets are equal. The higher
// version wins; at equal versions, the set whose CBOR encoding sorts higher bytewise.
int params_compare(const struct params *a, const struct params *b);

// Size in bytes (2, 4 or 8) of the shortest CBOR float that represents `seconds` exactly.
int params_float_bytes(double seconds);

int params_ring_size(const struct params *params); // 2 to RING_MAX

// Margin for late timers and clock drift: a tag ends this long before its cycle does.
int64_t params_slack_ns(const struct params *params);

// L1: clamps `wanted_ns` to the range from 2 gap to 2 cycle + 2 gap. 0 selects the longest lease.
int64_t params_lease_ns(const struct params *params, int64_t wanted_ns);

// L3: the heartbeat interval of a leader with this lease.
int64_t params_heartbeat_ns(const struct params *params, int64_t lease_ns);

// Upper bounds on failover time, assuming latencies of at most one gap and no packet loss. The
// simulator checks its runs against the same bounds.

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
