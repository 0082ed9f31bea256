// SPDX-License-Identifier: MIT
// Emits events about turns, without duplicates: each new turn (invariant I5), the nodes that are
// ready, and healed partitions.
#ifndef CORE_ELECTION_TURN_EVENTS_H
#define CORE_ELECTION_TURN_EVENTS_H

#include "core/base/engine_state.h"

void turn_events_init(struct engine *e);

// Emits the "new turn" (`slot`) event when the current turn starts, unless it would duplicate the
// previous event.
void turn_events_slot(struct engine *e, bool is_led, struct effects *fx);

// Tells the application that another node has become leader, with the events `ping` (who leads) and
// `slot` (a new turn has begun). If this node has no tie-breaking value yet, also emits `good-node`
// (the nodes that can lead).
void turn_events_other_holder(struct engine *e, struct effects *fx);

// Tells the application that a network partition has healed (`recover` event). `local` lists this
// side's recent leaders, and `m` the other side's. Returns false if the rate limit of 8 events per
// maximum latency suppressed the event.
bool turn_events_recover(struct engine *e, const struct message *m, const struct ring *local,
                         bool is_replaced, struct effects *fx);

#endif
