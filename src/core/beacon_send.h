// SPDX-License-Identifier: MIT
// Schedules and sends this node's beacons (D1, D2, W1, H2).
#ifndef CORE_SPEAK_H
#define CORE_SPEAK_H

#include "core/base/engine_state.h"

void speak_init(struct engine *e);

// Recomputes the time of the next beacon; called in every step.
void speak_plan(struct engine *e);

// Sends the beacon if it is due.
void speak_due(struct engine *e, struct effects *fx);

// Cancels the beacon until the next speak_plan().
void speak_not(struct engine *e);

#endif
