// SPDX-License-Identifier: MIT
// Updates the turn order and the current holder whenever a turn begins, whether this node's or
// another's (rules F1 to F6).
#ifndef CORE_BEACON_RECV_H
#define CORE_BEACON_RECV_H

#include "core/base/engine_state.h"

void beacon_recv_init(struct engine *e);

// Handles a message that says who leads: a leader's own announcement (beacon), or another node's
// report (history). The local turn order must not be empty.
void beacon_recv_handle(struct engine *e, const struct message *m, struct effects *fx);

// Initializes the turn order, after joining, from the first received message that says who leads
// (rule J1).
void beacon_recv_adopt_ring(struct engine *e, const struct message *m, struct effects *fx);

// Records this node as the holder of a new turn. Call before sending the turn announcement
// (beacon).
void beacon_recv_begin_own_turn(struct engine *e, struct effects *fx);

// Records whether the turn announcement that this node has just sent listed no earlier leaders.
// Call after storing the announcement in e->beacons.
void beacon_recv_own_beacon_sent(struct engine *e);

// Discards the turn order when this node joins (rule J1).
void beacon_recv_reset(struct engine *e);

// These functions handle a known node's join message and status message. Either may show that a
// node that was unable to receive has recovered (rule F6).
void beacon_recv_note_init(struct engine *e, node_id id, struct effects *fx);
void beacon_recv_note_vers(struct engine *e, node_id id, struct effects *fx);

// Records that the sender has announced an early takeover from the current turn holder (rule W2).
void beacon_recv_note_follower(struct engine *e, const struct message *m);

// Shortens the list of rotating leaders after its configured size was lowered (rule V1).
void beacon_recv_truncate_ring(struct engine *e);

void beacon_recv_cancel_timer(struct engine *e);

// Emits the events for another node's turn as leader, once the wait for competing announcements is
// over.
void beacon_recv_pending_due(struct engine *e, struct effects *fx);

#endif
