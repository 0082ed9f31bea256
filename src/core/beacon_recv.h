// SPDX-License-Identifier: MIT
// Updates the current leader and the list of recent leaders whenever any node's turn as leader
// begins (rules F1 to F6).
#ifndef CORE_BEACON_RECV_H
#define CORE_BEACON_RECV_H

#include "core/base/engine_state.h"

void beacon_recv_init(struct engine *e);

// Handles a message that says who leads, from the leader itself or from a third node. The local
// list of recent leaders must not be empty.
void beacon_recv_handle(struct engine *e, const struct message *m, struct effects *fx);

// Initializes the list of recent leaders, after joining, from the first received message that says
// who leads (rule J1).
void beacon_recv_adopt_ring(struct engine *e, const struct message *m, struct effects *fx);

// Records this node as the new leader. Call before announcing that to the group.
void beacon_recv_begin_own_turn(struct engine *e, struct effects *fx);

// Records whether the leadership announcement that this node has just sent named no earlier
// leaders. Call after storing that announcement in e->beacons.
void beacon_recv_own_beacon_sent(struct engine *e);

// Clears the list of recent leaders. Called when this node joins the group (rule J1).
void beacon_recv_reset(struct engine *e);

// These functions handle a known node's join message and status message. Either may show that a
// node that was unable to receive has recovered (rule F6).
void beacon_recv_note_init(struct engine *e, node_id id, struct effects *fx);
void beacon_recv_note_vers(struct engine *e, node_id id, struct effects *fx);

// Records that the sender intends to replace the current leader before that leader's time is up
// (rule W2).
void beacon_recv_note_follower(struct engine *e, const struct message *m);

// Shortens the list of recent leaders after its configured size was lowered (rule V1).
void beacon_recv_truncate_ring(struct engine *e);

void beacon_recv_cancel_timer(struct engine *e);

// Tells the application that another node has become leader. This is delayed by one maximum latency
// after that node's announcement, in case a competing announcement arrives.
void beacon_recv_pending_due(struct engine *e, struct effects *fx);

#endif
