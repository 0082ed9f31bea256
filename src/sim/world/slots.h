// SPDX-License-Identifier: MIT
// Counts leadership turns as an outside observer would, using only the beacons (the broadcasts with
// which nodes claim a turn).
#ifndef SIM_WORLD_SLOTS_H
#define SIM_WORLD_SLOTS_H

#include "core/base/params.h"

#include <stdbool.h>
#include <stdint.h>

struct slots {
    uint64_t count, beacons, collided;
    int64_t begun_ns; // start of the current turn; valid if count > 0
    bool is_collided;
    bool is_over; // the current turn ended early
};

// Records that the leader has exited, so that the next claim of leadership counts as a new turn.
void slots_end(struct slots *slots);

// Records a beacon, the broadcast with which a node claims a leadership turn. Returns true if the
// beacon starts a new turn. A beacon long before the next turn is due counts as a competing claim
// of the current turn.
bool slots_beacon(struct slots *slots, const struct params *params, int64_t now_ns);

#endif
