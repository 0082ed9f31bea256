// SPDX-License-Identifier: MIT
// The faults of a broker with presence records.
#ifndef SIM_WORLD_BROKER_H
#define SIM_WORLD_BROKER_H

#include "sim/world/world.h"

// Kills a node together with its site's bridged broker: no will is sent, and its record stays.
void world_kill_behind_bridge(struct world *world, int node);
// Ends the node's connection at the broker, which sends the will. To the node, this is world_cut().
void world_close_at_broker(struct world *world, int node);
// Ends all connections of a world with records. The caller reconnects each node with world_link();
// one that is frozen or cut off reconnects by itself when it resumes.
void world_restart_broker(struct world *world, bool sends_wills, bool keeps_records);

#endif
