// SPDX-License-Identifier: MIT
// Decides which node joins the leader rotation next (rules E1, X1), and how long this node waits
// before it announces its own turn as leader (rule D1).
#ifndef CORE_ELECTION_ORDER_H
#define CORE_ELECTION_ORDER_H

#include "core/base/engine_state.h"

void order_init(struct engine *e);

// --- Node activity ---
// Records that a node has sent a message. `is_new` means that the node has just joined or
// restarted.
void order_note_message(struct engine *e, node_id id, bool is_new);

// Resets this node's count of missed turns. Call after sending a message, because the receivers
// reset their count for this node too.
void order_self_sent(struct engine *e);

// Records that this node joined the group during turn number `slot`. From the next turn on, it may
// join the leader rotation.
void order_self_joined(struct engine *e, uint64_t slot);

// --- Updates at each turn ---
// Records that the new leader has just joined the leader rotation. If it was already in the
// rotation, increments the count of turns since a node last joined.
void order_note_entry(struct engine *e, node_id id, bool was_on_ring);

// Records `id` as a guess for the last node that joined the leader rotation. Used when the rotation
// is copied from another node.
void order_assume_entry(struct engine *e, node_id id);

// Backs up the record of the last node that joined the rotation, in case the new turn is undone.
void order_save_entry(struct engine *e);

// Restores the backup made by order_save_entry(). Call when a turn is undone because a simultaneous
// one has won.
void order_restore_entry(struct engine *e);

// Marks this node's prediction of who joins the leader rotation next as unreliable, because it has
// missed some turn announcements.
void order_missed_turns(struct engine *e);

// Checks, at the start of a turn, whether the node that was due to join the leader rotation failed
// to take its turn (rule E1). That is assumed only if another node started the turn late. Returns
// the absent node on its second miss, otherwise NODE_ABSENT.
node_id order_count_miss(struct engine *e);

// Computes which node joins the leader rotation next. Call after the turn order has been updated
// for the new turn.
void order_begin_turn(struct engine *e);

void order_expect_nobody(struct engine *e);

// --- Queries ---
// Whether the node can lead, as far as this node knows.
bool order_can_lead(const struct engine *e, node_id id);

// How long this node waits, after the current leader's announcement, before it announces its own
// turn (rule D1).
int64_t order_delay_ns(const struct engine *e, uint64_t spread);

// The node that is scheduled to lead after this one, or NODE_ABSENT.
node_id order_first(const struct engine *e);

// Returns this node's position in the queue of nodes that may take over early from the leader, or
// -1 if it is not in the queue (rule H2). Sets `*positions` to the length of the queue.
int order_handover_position(const struct engine *e, int *positions);

#endif
