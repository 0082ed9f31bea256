// SPDX-License-Identifier: MIT
// Models an MQTT broker's presence records and wills, and the library's table of them (rule H1).
#ifndef SIM_WORLD_SIM_RECORDS_H
#define SIM_WORLD_SIM_RECORDS_H

#include "world_state.h"

// Passes an input to a node's engine.
typedef void sim_records_step_fn(struct world *w, int index, struct input input);

// Delivers the retained records to a node that is connecting.
void sim_records_subscribe(struct world *w, int index, sim_records_step_fn *step);
// Sends a question to all nodes, including its sender.
void sim_records_ask(struct world *w, int index, const struct question *question);
// Does the library's part for a received input. Returns whether the engine gets that input.
bool sim_records_receive(struct world *w, int index, struct input *input,
                         sim_records_step_fn *step);

#endif
