// SPDX-License-Identifier: MIT
// The election order ("line"): which node may enter the ring next (E1, X1), and this node's delay
// before its beacon (D1).
#ifndef CORE_LINE_H
#define CORE_LINE_H

#include "core/base/engine_state.h"

void line_init(struct engine *e);

// --- Node activity ---
// Notes a message from a node. `is_new`: the node has just joined or restarted.
void line_heard(struct engine *e, node_id id, bool is_new);

// Notes a message from this node, as its receivers do.
void line_self_said(struct engine *e);

// Notes that this node joined in `slot`; it is not expected before the following slot.
void line_self_came(struct engine *e, uint64_t slot);

// --- Updates at each turn ---
// Records the new head as the latest entry to the ring, or counts a turn if the head was already on
// the ring.
void line_note_entry(struct engine *e, node_id id, bool was_on_ring);

// Assumes that `id` entered last, when a ring is adopted from another node.
void line_assume_entry(struct engine *e, node_id id);

// Saves the entry state before a new turn.
void line_keep_entry(struct engine *e);

// Restores the saved entry state, when the turn has lost a collision.
void line_take_back_entry(struct engine *e);

// Notes that turns were missed, in which the expected node may have sent its beacon.
void line_missed_turns(struct engine *e);

// E1: call when a turn begins. A late turn counts as a miss for the expected node; a punctual turn
// comes from a node that others expected. Returns the expected node at its second miss, else
// NODE_ABSENT.
node_id line_count_silence(struct engine *e);

// Computes the expected newcomer. The ring must already reflect the new turn.
void line_begin_turn(struct engine *e);

void line_expect_nobody(struct engine *e);

// --- Queries ---
// Whether the node can lead, as far as this node knows.
bool line_leads(const struct engine *e, node_id id);

// D1: this node's delay, measured from the head's beacon.
int64_t line_delay_ns(const struct engine *e, uint64_t spread);

// The node at position 0 after this node's turn, or NODE_ABSENT.
node_id line_first(const struct engine *e);

// H2: returns this node's position in a hand-over, or -1. Sets `*places` to the number of
// positions.
int line_handover_place(const struct engine *e, int *places);

#endif
