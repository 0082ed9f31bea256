// SPDX-License-Identifier: MIT
// The parameters that a group shares: defaults, bounds and precedence between two sets.
#ifndef CORE_BASE_PARAMS_H
#define CORE_BASE_PARAMS_H

#include "base/util/time_units.h"
#include "limits.h"

#include <stdbool.h>
#include <stdint.h>

enum { RING_MAX = CORE_RING_MAX }; // maximum number of nodes on the ring

// The parameters that all nodes of a group share. When adding one, also update the codec
// (core/wire/), lib/recorder/record_input.c, checkpoint.c, the setters in lib/config/actor_config.c
// and the table in daemon/config/options.c. Per-node settings belong in struct engine_config
// instead.
struct params {
    int64_t version; // 0 to 2^53
    int64_t cycle_ns;
    int64_t gap_ns;
    int32_t nodes; // the size of the ring; -1 means RING_MAX
    int32_t splits;
    int32_t n_hosts;
    bool force_in;
};

extern const struct params params_default;

// Returns NULL if the parameters are valid, else a static message that states the allowed range.
const char *params_validate(const struct params *params);

// Returns <0 if b takes precedence, >0 if a does, and 0 if the sets are equal (rule V1). The higher
// version wins; at equal versions, the set whose CBOR encoding sorts higher bytewise.
int params_compare(const struct params *a, const struct params *b);

// Size in bytes (2, 4 or 8) of the shortest CBOR float that represents `seconds` exactly.
int params_float_bytes(double seconds);

int params_ring_size(const struct params *params); // returns 2 to RING_MAX

// Returns the slack, which allows for late timers and clock drift. A turn holder stops this long
// before the end of its cycle.
int64_t params_slack_ns(const struct params *params);

// Returns how long a node pauses after a timer that is late by more than the slack (rule J4).
int64_t params_short_pause_ns(const struct params *params);

// Clamps a requested lease: at least 2 gaps, at most 2 cycles + 2 gaps (rule L1). 0 selects the
// longest lease.
int64_t params_lease_ns(const struct params *params, int64_t wanted_ns);

// The heartbeat interval of a leader with this lease (rule L3).
int64_t params_heartbeat_ns(const struct params *params, int64_t lease_ns);

// The leader's heartbeat interval under voting, which leaves it time to connect to the witness
// (rule U3).
int64_t params_voting_heartbeat_ns(const struct params *params, int64_t lease_ns);

// The following functions give upper bounds on the failover time, assuming that no packet is lost
// or takes longer than a gap. The simulator checks its runs against these bounds.

// The longest time from the start of one turn to the start of the next, with latencies of at most
// `latency_ns` (invariant I2).
int64_t failover_bound_turn_ns(const struct params *params, int64_t latency_ns);

// The longest time from the death of the turn holder until another node holds the turn, if the
// other nodes are notified of the death at once (invariant I15).
int64_t failover_bound_notified_turn_ns(const struct params *params);

// These functions return the longest failover time of the steady leader (invariant I19).
// failover_bound_killed_ns() applies if the leader steps down, and failover_bound_silent_ns() if it
// fails.
int64_t failover_bound_killed_ns(const struct params *params, int64_t latency_ns);
int64_t failover_bound_silent_ns(const struct params *params, int64_t lease_ns, int64_t latency_ns);

#endif
