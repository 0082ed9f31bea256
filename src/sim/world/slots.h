// SPDX-License-Identifier: MIT
// Counts turns as an outside observer would, from beacons alone.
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

// Records that the leader has exited, so the next beacon starts a new turn.
void slots_end(struct slots *slots);

// Records a beacon. Returns true if the beacon starts a new turn. Colliding beacons of one turn
// arrive long before the next turn is due.
bool slots_beacon(struct slots *slots, const struct params *params, int64_t now_ns);

#endif
