// SPDX-License-Identifier: MIT
// The delay table of D1, as pure functions. Each function returns how long a node waits before it
// sends its own beacon, in nanoseconds from the last beacon.
#ifndef CORE_ELECTION_DELAY_H
#define CORE_ELECTION_DELAY_H

#include "core/base/params.h"

struct delay_position {
    uint32_t position;    // position in the election order, from 0
    bool head_yields;     // the head is an actord node, whose tag ends before the cycle does
    bool python_in_order; // a Python node is on the ring or expected: avoid its send times
};

// Delay of a node that has a position in the election order.
int64_t delay_in_order(const struct params *params, const struct delay_position *order);

// Fallback delay of all other nodes. `spread` is a uniformly distributed number that supplies
// jitter. `ring_is_alive`, set while two or more ring members are believed alive, adds one cycle.
int64_t delay_fallback(const struct params *params, uint64_t spread, bool ring_is_alive);

// Delay of the last beacon's sender, for the case that no other node takes over.
int64_t delay_repeat_turn(const struct params *params);

// Delay of the last beacon's sender when it is alone: short enough that the new turn takes effect
// before the old tag ends (D2).
int64_t delay_renewal(const struct params *params);

// Extends `delay_ns` for a node that is not ready, so that all ready nodes send first.
int64_t delay_not_ready(const struct params *params, int64_t delay_ns);

// Delay after which the node at position 0 counts as having missed its turn (E1).
int64_t delay_missed_turn(const struct params *params, bool head_is_actord);

#endif
