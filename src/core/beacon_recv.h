// SPDX-License-Identifier: MIT
// Updates the turn order and the current holder whenever a turn begins, whether this node's or
// another's (rules F1 to F6).
#ifndef CORE_BEACON_RECV_H
#define CORE_BEACON_RECV_H

#include "core/base/engine_state.h"

void beacon_recv_init(struct engine *e);

// Handles another node's beacon or history message. The turn order must not be empty.
void beacon_recv_handle(struct engine *e, const struct message *m, struct effects *fx);

// After joining, takes the turn order from the first beacon or history message that arrives (rule
// J1).
void beacon_recv_adopt_ring(struct engine *e, const struct message *m, struct effects *fx);

// Starts this node's turn; call before sending the beacon.
void beacon_recv_begin_own_turn(struct engine *e, struct effects *fx);

// Updates the current turn from this node's own beacon. Call after storing it in e->beacons.
void beacon_recv_own_beacon_sent(struct engine *e);

// Discards the turn order when this node joins (rule J1).
void beacon_recv_reset(struct engine *e);

// Handle a known node's join or status message. Either message may show that a node that could only
// send is able to receive again (rule F6).
void beacon_recv_note_init(struct engine *e, node_id id, struct effects *fx);
void beacon_recv_note_vers(struct engine *e, node_id id, struct effects *fx);

// Records that the sender has announced an early takeover from the current turn holder (rule W2).
void beacon_recv_note_follower(struct engine *e, const struct message *m);

// Shortens the list of rotating leaders after its configured size was lowered (rule V1).
void beacon_recv_truncate_ring(struct engine *e);

void beacon_recv_cancel_timer(struct engine *e);

// Reports another node's turn once the wait for competing beacons is over.
void beacon_recv_pending_due(struct engine *e, struct effects *fx);

#endif
