// SPDX-License-Identifier: MIT
// Updates the ring and its head for each turn, whether this node's or another's (F1 to F6).
#ifndef CORE_BEACON_RECV_H
#define CORE_BEACON_RECV_H

#include "core/base/engine_state.h"

void beacon_recv_init(struct engine *e);

// Handles another node's beacon or hist. The ring must not be empty.
void beacon_recv_handle(struct engine *e, const struct message *m, struct effects *fx);

// J1: adopts the history of the first received beacon or hist as the ring.
void beacon_recv_adopt_ring(struct engine *e, const struct message *m, struct effects *fx);

// Starts this node's turn; call before sending the beacon.
void beacon_recv_begin_own_turn(struct engine *e, struct effects *fx);

// Call after the beacon has been sent and recorded in e->own.
void beacon_recv_own_beacon_sent(struct engine *e);

// J1: discards the ring when this node joins.
void beacon_recv_reset(struct engine *e);

// F6: call for a known node's `init` and `vers`, respectively. Either may clear the node's
// send-only state.
void beacon_recv_note_init(struct engine *e, node_id id, struct effects *fx);
void beacon_recv_note_vers(struct engine *e, node_id id, struct effects *fx);

// W2: records the sender of a `vers` whose `follows` names the head.
void beacon_recv_note_follower(struct engine *e, const struct message *m);

// V1: truncates the ring if `nodes` has shrunk.
void beacon_recv_truncate_ring(struct engine *e);

void beacon_recv_cancel_timer(struct engine *e);

// Reports another node's turn once its pending gap is over.
void beacon_recv_pending_due(struct engine *e, struct effects *fx);

#endif
