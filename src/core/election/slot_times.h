// SPDX-License-Identifier: MIT
// Pure functions that compute how long a node waits before it announces its turn as leader, in
// nanoseconds from the last announcement (rule D1).
#ifndef CORE_ELECTION_SLOT_TIMES_H
#define CORE_ELECTION_SLOT_TIMES_H

#include "core/base/params.h"

struct slot_position {
    uint32_t position; // position among the candidates for the next turn, from 0
    // The current leader runs actord, which ends its turn earlier than the Python implementation
    // does.
    bool head_yields;
    // A Python peer is among the candidates, so use delays that cannot collide with its messages.
    bool python_in_order;
};

// Delay of a node that is a scheduled candidate for the next turn.
int64_t slot_times_scheduled_ns(const struct params *params, const struct slot_position *order);

// Returns how long a node waits before it announces itself as leader if it is not among the regular
// candidates, and so leads only if they all fail. `spread` is a random number for jitter. If
// `ring_is_alive` (at least two recent leaders seem alive), the wait is one turn longer.
int64_t slot_times_unscheduled_ns(const struct params *params, uint64_t spread, bool ring_is_alive);

// Delay after which the current leader announces another turn, if no other node has taken over.
int64_t slot_times_head_ns(const struct params *params);

// Returns the interval at which a node that is alone in the group renews its leadership: short
// enough that each renewal takes effect before the previous one ends (rule D2).
int64_t slot_times_renewal_ns(const struct params *params);

// Extends `delay_ns` for a node that cannot lead, so that all nodes that can lead get their chance
// first.
int64_t slot_times_not_ready_ns(const struct params *params, int64_t delay_ns);

// Time after which the first candidate for the next turn counts as having missed it (rule E1).
int64_t slot_times_missed_turn_ns(const struct params *params, bool head_is_actord);

#endif
