// SPDX-License-Identifier: MIT
// The time slots: how long after the head's beacon a node sends its own, unless it receives another
// one first (rule D1). schedule.c decides which of these delays applies to this node.
#ifndef CORE_ELECTION_SLOT_TIMES_H
#define CORE_ELECTION_SLOT_TIMES_H

#include "core/base/params.h"

// A message takes up to one gap to reach another node, and a message from there takes another.
enum { ROUND_TRIP_GAPS = 2 };

struct slot_position {
    uint32_t position; // in the schedule, from 0
    // Position 0 may be pending during the head's last gap. If false, it waits for the whole cycle.
    bool may_overlap_head;
    bool has_python_node; // a Python node is on the ring or about to enter it (rule X1)
};

// Returns the regular time from one beacon to the next, which is the length of a slot.
int64_t slot_times_regular_ns(const struct params *params);

// Returns the delay of a node that has a position in the schedule.
int64_t slot_times_scheduled_ns(const struct params *params, const struct slot_position *slot);

// Returns the delay of a node without a position, which sends only if all scheduled nodes fail.
// `spread` is any number that differs between nodes. If `ring_is_alive`, the ring can probably go
// on without this node, which then waits one more cycle.
int64_t slot_times_unscheduled_ns(const struct params *params, uint64_t spread, bool ring_is_alive);

// Returns the delay after which the head takes another turn, because no other node has sent.
int64_t slot_times_head_ns(const struct params *params);

// Returns the delay of a head that is alone. Its next turn takes effect before its hold ends
// (rule D2).
int64_t slot_times_renewal_ns(const struct params *params);

// Extends `delay_ns` for a node without a value, so that the ready nodes send first.
int64_t slot_times_not_ready_ns(const struct params *params, int64_t delay_ns);

// Returns the delay after which position 0 counts as having missed its turn (rule E1).
int64_t slot_times_missed_turn_ns(const struct params *params, bool head_is_actord);

#endif
