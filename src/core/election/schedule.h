// SPDX-License-Identifier: MIT
// Decides which node joins the leader rotation next (rules E1, X1), and how long this node waits
// before it announces its own turn as leader (rule D1).
#ifndef CORE_ELECTION_SCHEDULE_H
#define CORE_ELECTION_SCHEDULE_H

#include "core/base/engine_state.h"

void schedule_init(struct engine *e);

// --- Node activity ---
// Records that a node has sent a message. `is_new` means that the node has just joined or
// restarted.
void schedule_note_message(struct engine *e, node_id id, bool is_new);

// Resets the count of how often this node has failed to take its turn as leader. Call after sending
// a message: every receiver resets its copy of the count too.
void schedule_self_sent(struct engine *e);

// Records that this node joined the group during turn number `slot`. From the next turn on, it may
// join the leader rotation.
void schedule_self_joined(struct engine *e, uint64_t slot);

// --- Updates at each turn ---
// Records which node most recently joined the ring. Call for each new leader `id`. If
// `was_on_ring`, it was already one of them, and only the count of turns since the last join grows.
void schedule_note_entry(struct engine *e, node_id id, bool was_on_ring);

// Records `id` as a guess for the last node that joined the leader rotation. Used when the rotation
// is copied from another node.
void schedule_assume_entry(struct engine *e, node_id id);

// Saves which node most recently joined the ring, so that this can be restored if the new leader
// loses a conflict.
void schedule_save_entry(struct engine *e);

// Restores the state saved by schedule_save_entry(). Call when the new leader has lost against a
// node that claimed leadership at the same time.
void schedule_restore_entry(struct engine *e);

// Marks this node's prediction of the next node to join the ring as unreliable, because this node
// has missed some changes of leader.
void schedule_missed_turns(struct engine *e);

// Call when a new leader starts. If it started late, the node that was expected to lead instead is
// counted as having missed its turn (rule E1). Returns that node on its second miss, otherwise
// NODE_ABSENT.
node_id schedule_count_miss(struct engine *e);

// Computes which node joins the ring next. Call after adding a new leader to the list of recent
// leaders.
void schedule_begin_turn(struct engine *e);

void schedule_expect_nobody(struct engine *e);

// --- Queries ---
// Whether the node can lead, as far as this node knows.
bool schedule_is_eligible(const struct engine *e, node_id id);

// How long this node waits, after the current leader's announcement, before it announces its own
// turn (rule D1).
int64_t schedule_delay_ns(const struct engine *e, uint64_t spread);

// The node that is scheduled to lead after this one, or NODE_ABSENT.
node_id schedule_first(const struct engine *e);

// Returns this node's position in the queue of nodes that may take over early from the leader, or
// -1 if it is not in the queue (rule H2). Sets `*positions` to the length of the queue.
int schedule_handover_position(const struct engine *e, int *positions);

#endif
