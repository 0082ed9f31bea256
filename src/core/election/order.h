// SPDX-License-Identifier: MIT
// The election order: which node may enter the turn order next (rules E1, X1), and this node's
// delay before its beacon (rule D1).
#ifndef CORE_ELECTION_ORDER_H
#define CORE_ELECTION_ORDER_H

#include "core/base/engine_state.h"

void order_init(struct engine *e);

// --- Node activity ---
// Notes a message from a node. `is_new`: the node has just joined or restarted.
void order_note_message(struct engine *e, node_id id, bool is_new);

// Resets this node's own count of missed turns after it has sent a message, as its peers do.
void order_self_sent(struct engine *e);

// Notes that this node joined during turn number `slot`. It may enter the turn order from the
// following turn on.
void order_self_joined(struct engine *e, uint64_t slot);

// --- Updates at each turn ---
// Records that the new turn holder has just entered the turn order. If it was already in it, counts
// one more turn since the last entry.
void order_note_entry(struct engine *e, node_id id, bool was_on_ring);

// Records `id` as a guess for the last node that joined the leader rotation. Used when the rotation
// is copied from another node.
void order_assume_entry(struct engine *e, node_id id);

// Backs up the record of the last node that joined the rotation, in case the new turn is undone.
void order_save_entry(struct engine *e);

// Restores the backup made by order_save_entry(), when a turn is undone after a collision.
void order_restore_entry(struct engine *e);

// Marks the prediction of the next newcomer as unreliable, because this node has missed some turns.
void order_missed_turns(struct engine *e);

// Checks, at the start of a turn, whether the node that was due to join the rotation stayed silent
// (rule E1). Only a turn that starts late counts as a miss. Returns that node at its second miss,
// else NODE_ABSENT.
node_id order_count_miss(struct engine *e);

// Computes which node may enter the turn order next. The order must already include the new turn.
void order_begin_turn(struct engine *e);

void order_expect_nobody(struct engine *e);

// --- Queries ---
// Whether the node can lead, as far as this node knows.
bool order_can_lead(const struct engine *e, node_id id);

// This node's delay, measured from the turn holder's beacon (rule D1).
int64_t order_delay_ns(const struct engine *e, uint64_t spread);

// The first candidate for the turn after this node's, or NODE_ABSENT.
node_id order_first(const struct engine *e);

// Returns this node's position among the candidates for an early takeover, or -1 (rule H2). Sets
// `*positions` to the number of positions.
int order_handover_position(const struct engine *e, int *positions);

#endif
