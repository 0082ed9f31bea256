// SPDX-License-Identifier: MIT
// The events that show the group's turns to the application: `slot`, `ping`, `good-node` and
// `recover`. The events of this node's own hold come from own_turn.c.
#ifndef CORE_ELECTION_TURN_EVENTS_H
#define CORE_ELECTION_TURN_EVENTS_H

#include "core/base/engine_state.h"

void turn_events_init(struct engine *e);

// Emits `slot` for the current turn, unless that would repeat the last such event. `has_holder`
// means that the head holds the turn.
void turn_events_slot(struct engine *e, bool has_holder, struct effects *fx);

// Emits the events for a turn that this node has received, once its pending gap has passed: `ping`
// if it has a holder, `slot`, and `good-node` if this node has no value.
void turn_events_other_holder(struct engine *e, struct effects *fx);

// Emits `recover` for a partition that has healed. `local` is this side's ring from before the
// merge, and `message` has the other side's history. `is_replaced` means that this side's head has
// been replaced. Returns false if the rate limit has suppressed the event.
bool turn_events_recover(struct engine *e, const struct message *message, const struct ring *local,
                         bool is_replaced, struct effects *fx);

#endif
