// SPDX-License-Identifier: MIT
// Updates the ring and its head for each turn, whether this node's or another's (F1 to F6).
#ifndef CORE_TURN_H
#define CORE_TURN_H

#include "core/base/engine_state.h"

void turn_init(struct engine *e);

// Handles another node's beacon or hist. The ring must not be empty.
void turn_heard(struct engine *e, const struct message *m, struct effects *fx);

// J1: adopts the history of the first received beacon or hist as the ring.
void turn_take_ring(struct engine *e, const struct message *m, struct effects *fx);

// Starts this node's turn; call before sending the beacon.
void turn_own(struct engine *e, struct effects *fx);

// Call after the beacon has been sent and recorded in e->own.
void turn_own_sent(struct engine *e);

// J1: discards the ring when this node joins.
void turn_came(struct engine *e);

// F6: call for a known node's `init` and `vers`, respectively. Either may clear the node's
// send-only state.
void turn_begins_anew(struct engine *e, node_id id, struct effects *fx);
void turn_word_heard(struct engine *e, node_id id, struct effects *fx);

// W2: records the sender of a `vers` whose `follows` names the head.
void turn_followed(struct engine *e, const struct message *m);

// V1: truncates the ring if `nodes` has shrunk.
void turn_fit_ring(struct engine *e);

void turn_drop_timer(struct engine *e);

// Reports another node's turn once its pending gap is over.
void turn_stands(struct engine *e, struct effects *fx);

#endif
