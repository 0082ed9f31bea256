// SPDX-License-Identifier: MIT
// The schedule: the order in which the nodes may send the next beacon (rule D1). It also decides
// which outsider, a ready node that is not on the ring, is expected to enter the ring with that
// beacon (rules E1, X1). An expected outsider that does not send has "missed" its turn.
#ifndef CORE_ELECTION_SCHEDULE_H
#define CORE_ELECTION_SCHEDULE_H

#include "core/base/engine_state.h"

void schedule_init(struct engine *e);

// --- Messages ------------------------------------------------------------------------------------

// Records a message from the node, which cancels its missed turns. `is_new` means that the node has
// just joined or restarted.
void schedule_note_message(struct engine *e, node_id id, bool is_new);

// Cancels this node's own missed turns, as each receiver does. Call after sending a message.
void schedule_self_sent(struct engine *e);

// Records that this node has joined during `slot`. It may be expected from the next slot on.
void schedule_self_joined(struct engine *e, uint64_t slot);

// --- Turns ---------------------------------------------------------------------------------------

// Records a turn of the node. Unless it `was_on_ring`, the turn is an entry into the ring.
void schedule_note_entry(struct engine *e, node_id id, bool was_on_ring);

// Assumes that the node was the last to enter the ring. Call after adopting another node's ring,
// which does not show the last entry.
void schedule_assume_entry(struct engine *e, node_id id);

// These functions save the last entry before a turn is recorded, and restore it if that turn's
// beacon loses a collision (rule F2).
void schedule_save_entry(struct engine *e);
void schedule_restore_entry(struct engine *e);

// Records that some beacons have not arrived here, so that this node may have expected the wrong
// outsider. No miss is counted for the slot that ends.
void schedule_missed_turns(struct engine *e);

// Counts a miss of the expected outsider, if another node's turn has begun late instead (rule E1).
// Call when the ring has its new head. Returns the outsider at its second miss, else NODE_ABSENT.
node_id schedule_count_miss(struct engine *e);

// Chooses the expected outsider of the new slot. Call after schedule_count_miss().
void schedule_begin_turn(struct engine *e);

// Expects no outsider for the rest of this slot.
void schedule_expect_nobody(struct engine *e);

// Ceases to count the circle of outsiders from this node, so that it can be forgotten (rule H4).
void schedule_release(struct engine *e, node_id id);

// Sets whether this node takes each of its turns twice, so that an unknown Python node sends a
// beacon (rule X1).
void schedule_seek_python(struct engine *e, bool seeks);

// --- Queries -------------------------------------------------------------------------------------

// Whether the node is ready as far as this node knows, and neither gone nor one-way.
bool schedule_is_eligible(const struct engine *e, node_id id);

// Returns how long after the head's beacon this node sends its own (rule D1). `spread` is any
// number that differs between nodes. The ring must not be empty.
int64_t schedule_delay_ns(const struct engine *e, uint64_t spread);

// Returns the first eligible node of the schedule, or NODE_ABSENT.
node_id schedule_first(const struct engine *e);

// Returns this node's position for taking over from a head whose turn has ended early, or -1 if it
// has none (rule H2). Sets `*positions` to the number of such positions.
int schedule_handover_position(const struct engine *e, int *positions);

#endif
