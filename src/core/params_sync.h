// SPDX-License-Identifier: MIT
// Agreement on the group's parameters (V1).
#ifndef CORE_SETUP_H
#define CORE_SETUP_H

#include "core/base/engine_state.h"

void setup_init(struct engine *e);
void setup_report(struct engine *e, struct name by, struct effects *fx);

// Adopts the application's parameters. The caller must then adapt the ring, the tag and the index.
void setup_set(struct engine *e, const struct params *params, struct effects *fx);

// Makes a newcomer resend its parameters if it has seen a turn but no other node's parameters. Its
// first `vers` may have been missed.
void setup_joined(struct engine *e);

// Marks the parameters as in use, because this node sends a beacon.
void setup_spoke(struct engine *e);

// Marks the parameters as in use if the head of this turn shares them.
void setup_turn_heard(struct engine *e, const struct message *m);

// Handles a `vers`. Returns true if its parameters were adopted.
bool setup_heard(struct engine *e, const struct message *m, struct effects *fx);

#endif
