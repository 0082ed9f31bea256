// SPDX-License-Identifier: MIT
// Agreement on the group's parameters (rule V1).
#ifndef CORE_PARAMS_SYNC_H
#define CORE_PARAMS_SYNC_H

#include "core/base/engine_state.h"

void params_sync_init(struct engine *e);
void params_sync_report(struct engine *e, struct name by, struct effects *fx);

// Adopts the application's parameters. The caller must then call dispatch_new_params().
void params_sync_set(struct engine *e, const struct params *params, struct effects *fx);

// Sends this node's parameters again if, after joining, it has found a leader but has received
// nobody's parameters. Its first status message may have been lost.
void params_sync_joined(struct engine *e);

// Marks the parameters as in use, because this node starts a turn as leader with them.
void params_sync_beacon_sent(struct engine *e);

// Marks the parameters as in use if the leader named in the message has the same ones.
void params_sync_turn_received(struct engine *e, const struct message *m);

// Handles a `vers` status message. Returns true if its parameters were adopted.
bool params_sync_received(struct engine *e, const struct message *m, struct effects *fx);

#endif
