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

// Emits the events for the start of another node's turn: `ping`, which names the leader, and
// `slot`, which describes the turn. If this node has no tie-breaking value yet, also emits
// `good-node`, which lists the nodes that can lead.
void turn_events_other_leader(struct engine *e, struct effects *fx);

// Emits the `recover` event for a healed partition. `local` is this side's turn order, and `m`
// carries the other side's. Returns false if the rate limit of 8 events per gap (the maximum
// latency) suppressed the event.
bool turn_events_recover(struct engine *e, const struct message *m, const struct ring *local,
                         bool is_replaced, struct effects *fx);

#endif
