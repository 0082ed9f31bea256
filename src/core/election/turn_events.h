// SPDX-License-Identifier: MIT
// Emits events about turns, without duplicates: slots (I5), good nodes and healed partitions.
#ifndef CORE_ELECTION_TURN_EVENTS_H
#define CORE_ELECTION_TURN_EVENTS_H

#include "core/base/engine_state.h"

void turn_events_init(struct engine *e);

// Emits `slot` when the current turn takes effect, unless the last event had the same slot and
// ring.
void turn_events_slot(struct engine *e, bool is_led, struct effects *fx);

// Emits `ping` and `slot` when another node's turn takes effect, and `good-node` if this node has
// no value.
void turn_events_other_leader(struct engine *e, struct effects *fx);

// Emits `recover` for a healed partition whose rings were `local` and the history of `m`. Returns
// false if the rate limit of 8 events per gap suppressed the event.
bool turn_events_recover(struct engine *e, const struct message *m, const struct ring *local,
                         bool is_replaced, struct effects *fx);

#endif
