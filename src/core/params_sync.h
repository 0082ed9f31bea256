// SPDX-License-Identifier: MIT
// Agreement on the group's parameters (rule V1).
#ifndef CORE_PARAMS_SYNC_H
#define CORE_PARAMS_SYNC_H

#include "core/base/engine_state.h"

void params_sync_init(struct engine *e);
void params_sync_report(struct engine *e, struct name by, struct effects *fx);

// Adopts the application's parameters. The caller must then call dispatch_new_params().
void params_sync_set(struct engine *e, const struct params *params, struct effects *fx);

// Broadcasts this node's parameters again if it has joined and found a leader, but no peer has sent
// its parameters. The first broadcast may have been lost.
void params_sync_joined(struct engine *e);

// Records that a leader has used the current parameters. Call when this node announces itself as
// leader.
void params_sync_beacon_sent(struct engine *e);

// Records that a leader has used the current parameters, if the leader named in the message is
// known to have the same ones.
void params_sync_turn_received(struct engine *e, const struct message *m);

// Handles a `vers` status message. Returns true if its parameters were adopted.
bool params_sync_received(struct engine *e, const struct message *m, struct effects *fx);

#endif
