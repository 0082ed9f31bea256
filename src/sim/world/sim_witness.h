// SPDX-License-Identifier: MIT
// The simulated witness: a broker that serves only the newest connection, reached over TCP. The
// functions only queue events; the event loop in world.c steps the nodes.
#ifndef SIM_WORLD_SIM_WITNESS_H
#define SIM_WORLD_SIM_WITNESS_H

#include "world_state.h"

// Forgets the connection of the node's previous process, and adds its voters to `config`.
void sim_witness_start_node(struct world *w, int node, struct engine_config *config);

// Carries out an effect of the node's engine.
void sim_witness_act(struct world *w, int node, enum witness_action action);

// Handles and frees an event with INCARNATION_WITNESS. Returns true if it yields `input` for its
// node.
bool sim_witness_handle(struct world *w, struct heap_entry entry, struct input *input);

#endif
