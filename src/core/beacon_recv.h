// SPDX-License-Identifier: MIT
// Receiving beacons and `hist` messages: keeps the ring, and what this node knows about the head,
// up to date (rules F1 to F6).
#ifndef CORE_BEACON_RECV_H
#define CORE_BEACON_RECV_H

#include "core/base/engine_state.h"

void beacon_recv_init(struct engine *e);

// --- Beacons and `hist` messages -----------------------------------------------------------------

// Handles a beacon or `hist`. The ring must not be empty.
void beacon_recv_handle(struct engine *e, const struct message *message, struct effects *fx);

// Adopts the ring of the first beacon or `hist` that arrives after joining (rule J1).
void beacon_recv_adopt_ring(struct engine *e, const struct message *message, struct effects *fx);

// Emits the events for another node's turn when its pending gap has passed. Until then, its beacon
// could still lose a collision.
void beacon_recv_pending_due(struct engine *e, struct effects *fx);

// Drops the events that beacon_recv_pending_due() has yet to emit.
void beacon_recv_cancel_timer(struct engine *e);

// --- This node's own beacon ----------------------------------------------------------------------

// Makes this node the head. Call before building the beacon, whose history is the new ring.
void beacon_recv_begin_own_turn(struct engine *e, struct effects *fx);

// Records whether that beacon was lone. Call after storing it in e->beacons.
void beacon_recv_own_beacon_sent(struct engine *e);

// --- Other inputs --------------------------------------------------------------------------------

// These functions handle a known node's `init` and `vers`. Either may show that the node is no
// longer one-way (rule F6).
void beacon_recv_note_init(struct engine *e, node_id id, struct effects *fx);
void beacon_recv_note_vers(struct engine *e, node_id id, struct effects *fx);

// Records the sender of a `vers` that names the head in `follows`. That sender's early beacon is
// then no collision (rule W2).
void beacon_recv_note_follower(struct engine *e, const struct message *message);

// Empties the ring. Call when this node joins (rule J1).
void beacon_recv_reset(struct engine *e);

// Shortens the ring if new parameters have lowered its size (rule V1).
void beacon_recv_truncate_ring(struct engine *e);

#endif
