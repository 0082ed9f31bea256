// SPDX-License-Identifier: MIT
// The election order: which node may enter the ring next (E1, X1), and this node's delay
// before its beacon (D1).
#ifndef CORE_ELECTION_ORDER_H
#define CORE_ELECTION_ORDER_H

#include "core/base/engine_state.h"

void order_init(struct engine *e);

// --- Node activity ---
// Notes a message from a node. `is_new`: the node has just joined or restarted.
void order_note_message(struct engine *e, node_id id, bool is_new);

// Notes a message from this node, as its receivers do.
void order_self_sent(struct engine *e);

// Notes that this node joined in `slot`; it is not expected before the following slot.
void order_self_joined(struct engine *e, uint64_t slot);

// --- Updates at each turn ---
// Records the new head as the latest entry to the ring, or counts a turn if the head was already on
// the ring.
void order_note_entry(struct engine *e, node_id id, bool was_on_ring);

// Assumes that `id` entered last, when a ring is adopted from another node.
void order_assume_entry(struct engine *e, node_id id);

// Saves the entry state before a new turn.
void order_save_entry(struct engine *e);

// Restores the saved entry state, when the turn has lost a collision.
void order_restore_entry(struct engine *e);

// Notes that turns were missed, in which the expected node may have sent its beacon.
void order_missed_turns(struct engine *e);

// E1: call when a turn begins. A late turn counts as a miss for the expected node; a punctual turn
// comes from a node that others expected. Returns the expected node at its second miss, else
// NODE_ABSENT.
node_id order_count_miss(struct engine *e);

// Computes the expected newcomer. The ring must already reflect the new turn.
void order_begin_turn(struct engine *e);

void order_expect_nobody(struct engine *e);

// --- Queries ---
// Whether the node can lead, as far as this node knows.
bool order_can_lead(const struct engine *e, node_id id);

// D1: this node's delay, measured from the head's beacon.
int64_t order_delay_ns(const struct engine *e, uint64_t spread);

// The node at position 0 after this node's turn, or NODE_ABSENT.
node_id order_first(const struct engine *e);

// H2: returns this node's position in a hand-over, or -1. Sets `*places` to the number of
// positions.
int order_handover_position(const struct engine *e, int *positions);

#endif
