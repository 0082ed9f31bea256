// SPDX-License-Identifier: MIT
// Simulates nodes that have several redundant network links (rules B1 to B3). Each link of each
// node can fail on its own. These functions only queue events and apply the rules of
// lib/bond/rules/bond_rules.h; world.c passes the events to the nodes.
#ifndef SIM_WORLD_SIM_BOND_H
#define SIM_WORLD_SIM_BOND_H

#include "world_state.h"

// Initializes the multi-link state of a newly started node, and connects those of its links that
// are not down.
void sim_bond_start(struct world *w, int node);

// Connects or disconnects one link. Returns whether that changes the node's overall connectivity.
bool sim_bond_set_up(struct world *w, int node, int link, bool up);

// Sends a message on each working link of the node, by queueing its deliveries and
// acknowledgements. With a NULL message, only the acknowledgements are queued.
void sim_bond_send(struct world *w, int from, const struct message *message);

// Returns whether a queued packet can be delivered: false if its link has failed or reconnected
// since the packet was sent.
bool sim_bond_arrives(const struct world *w, const struct heap_entry *entry);

#endif
