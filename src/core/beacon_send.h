// SPDX-License-Identifier: MIT
// Schedules and sends this node's beacons (rules D1, D2, W1, H2).
#ifndef CORE_BEACON_SEND_H
#define CORE_BEACON_SEND_H

#include "core/base/engine_state.h"

void beacon_send_init(struct engine *e);

// Recomputes the time of the next beacon; called in every step.
void beacon_send_schedule(struct engine *e);

// Sends the beacon if it is due.
void beacon_send_due(struct engine *e, struct effects *fx);

// Cancels the beacon until the next beacon_send_schedule().
void beacon_send_cancel(struct engine *e);

#endif
