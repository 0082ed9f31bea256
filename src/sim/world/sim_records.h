// SPDX-License-Identifier: MIT
// Models an MQTT broker's presence records and wills, and the library's table of them (rule H1).
#ifndef SIM_WORLD_SIM_RECORDS_H
#define SIM_WORLD_SIM_RECORDS_H

#include "world_state.h"

// Publishes the node's record or its will, if its connection has begun or ended.
void sim_records_update(struct world *w, int index);
// Delivers the retained records to a node that is connecting.
void sim_records_subscribe(struct world *w, int index);
// Does the library's part for a received input. Returns whether the engine gets that input.
bool sim_records_receive(struct world *w, int index, const struct input *input);

#endif
