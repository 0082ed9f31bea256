// SPDX-License-Identifier: MIT
// Sending this node's beacons, each of which begins a turn (rules D1, D2, W1, W2, H2).
#ifndef CORE_BEACON_SEND_H
#define CORE_BEACON_SEND_H

#include "core/base/engine_state.h"

void beacon_send_init(struct engine *e);

// Computes when this node sends its next beacon. Call in every step, since any input may change it.
void beacon_send_schedule(struct engine *e);

// Sends the beacon if it is due.
void beacon_send_due(struct engine *e, struct effects *fx);

// Cancels the next beacon, until beacon_send_schedule() is called again.
void beacon_send_cancel(struct engine *e);

#endif
