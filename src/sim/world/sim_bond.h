// SPDX-License-Identifier: MIT
// The network of a world with several links (rules B1 to B3). Each link has its own faults at each
// node. The functions only queue events and apply bond/bond_rules.h; world.c steps the engines.
#ifndef SIM_WORLD_SIM_BOND_H
#define SIM_WORLD_SIM_BOND_H

#include "world_state.h"

// Initializes the multi-link state of a newly started node, and connects those of its links that
// are not down.
void sim_bond_start(struct world *w, int node);

// Connects or disconnects one link. Returns whether that changes the node's overall connectivity.
bool sim_bond_set_up(struct world *w, int node, int link, bool up);

// Queues the deliveries and acknowledgements of a message on each link that works at the node. A
// NULL message is a request for an acknowledgement.
void sim_bond_send(struct world *w, int from, const struct message *message);

// Whether a queued packet can be delivered: false if its link has failed or reconnected since it
// was sent.
bool sim_bond_arrives(const struct world *w, const struct heap_entry *entry);

#endif
