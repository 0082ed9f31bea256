// SPDX-License-Identifier: MIT
// Agreement on the group's parameters (rule V1).
#ifndef CORE_PARAMS_SYNC_H
#define CORE_PARAMS_SYNC_H

#include "core/base/engine_state.h"

void params_sync_init(struct engine *e);
void params_sync_report(struct engine *e, struct name by, struct effects *fx);

// Adopts the application's parameters. The caller must then call dispatch_new_params().
void params_sync_set(struct engine *e, const struct params *params, struct effects *fx);

// Call when this newcomer has adopted a ring. Sends its parameters again if no node has responded
// to them for a gap, because the first `vers` may have been lost.
void params_sync_joined(struct engine *e);

// Records that a beacon has been sent with the current parameters. Call when this node sends one.
void params_sync_beacon_sent(struct engine *e);

// Call for a received beacon or `hist`. Records that a beacon has been sent with the current
// parameters, if the first node of the history is known to have them.
void params_sync_turn_received(struct engine *e, const struct message *m);

// Handles the parameters in a `vers`. Returns true if they were adopted.
bool params_sync_received(struct engine *e, const struct message *m, struct effects *fx);

#endif
