// SPDX-License-Identifier: MIT
// Schedules and sends this node's beacons, the messages that announce its turns as leader
// (rules D1, D2, W1, H2).
#ifndef CORE_BEACON_SEND_H
#define CORE_BEACON_SEND_H

#include "core/base/engine_state.h"

void beacon_send_init(struct engine *e);

// Recomputes when this node will announce its next turn as leader. Called in every engine step.
void beacon_send_schedule(struct engine *e);

// Announces this node's turn as leader if the scheduled time has come.
void beacon_send_due(struct engine *e, struct effects *fx);

// Cancels the scheduled turn announcement, until beacon_send_schedule() is called again.
void beacon_send_cancel(struct engine *e);

#endif
