// SPDX-License-Identifier: MIT
// Emits events about turns, without duplicates: each new turn (invariant I5), the nodes that are
// ready, and healed partitions.
#ifndef CORE_ELECTION_TURN_EVENTS_H
#define CORE_ELECTION_TURN_EVENTS_H

#include "core/base/engine_state.h"

void turn_events_init(struct engine *e);

// Emits the `slot` event when the current turn takes effect, unless it would repeat the last one.
void turn_events_slot(struct engine *e, bool is_led, struct effects *fx);

// When another node's turn takes effect, emits the events that name the leader (`ping`) and the
// turn (`slot`). A node without a value also reports which nodes are ready (`good-node`).
void turn_events_other_leader(struct engine *e, struct effects *fx);

// Emits the `recover` event for a healed partition. `local` is this side's turn order, and `m`
// carries the other side's. Returns false if the rate limit of 8 events per gap (the maximum
// latency) suppressed the event.
bool turn_events_recover(struct engine *e, const struct message *m, const struct ring *local,
                         bool is_replaced, struct effects *fx);

#endif
