// SPDX-License-Identifier: MIT
// The minimum waits: the times after other nodes' beacons, and after joining, in which this node
// sends no beacon, whatever its position in the schedule (rule W1).
#ifndef CORE_ELECTION_MINIMUM_WAITS_H
#define CORE_ELECTION_MINIMUM_WAITS_H

#include "collisions.h"

void minimum_waits_init(struct engine *e);

// Records that this node has joined, and begins to listen (rule J1).
void minimum_waits_start(struct engine *e);

// Records a received beacon, which causes a wait if it has a value. Do not call for a `hist`.
void minimum_waits_note_beacon(struct engine *e, const struct received_turn *received);

// Whether the head is uncontested: no third node can hold the turn beside it (rule H2).
bool minimum_waits_only_head_sent(const struct engine *e);

// Returns when the last of the waits ends.
int64_t minimum_waits_end_ns(const struct engine *e);

// Drops the name of a long-silent node from its last beacon, so that it can be forgotten (rule H4).
void minimum_waits_release(struct engine *e, node_id id);

#endif
