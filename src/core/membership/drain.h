// SPDX-License-Identifier: MIT
// Draining (rule S4): before work is reassigned under a new member list, the members get time to
// confirm that they have stopped their old work. A confirmation (`drained` message) carries a list
// number, and covers all lists up to that number.
#ifndef CORE_MEMBERSHIP_DRAIN_H
#define CORE_MEMBERSHIP_DRAIN_H

#include "core/base/engine_state.h"

void drain_init(struct engine *e);

// --- Confirmations awaited from members ---
// Call when any node reports the current member list as stable.
void drain_settled(struct engine *e);

// Call before the current member list is replaced, or when an outdated list is received.
void drain_new_view(struct engine *e);

// Call before the node is evicted from the node table.
void drain_forget(struct engine *e, node_id id);

// Handles a `drained` message. Returns true if the message confirms a newer member list than
// before.
bool drain_received(struct engine *e, const struct message *m);

// Treats a leave message as confirmation that the sender's work has stopped (rule J2). Returns the
// same as drain_received().
bool drain_left(struct engine *e, node_id id);

// Call when a node returns, because it may again have work under the current member list.
void drain_returned(struct engine *e, node_id id);

// Whether any node has yet to confirm that its old work has stopped.
bool drain_is_awaited(const struct engine *e);

// Writes flags for the nodes that have yet to confirm that their old work has stopped: one flag for
// all nodes outside the member list, then one per member. Returns `waits`, or NULL if all have
// confirmed.
const uint32_t *drain_waits(const struct engine *e, uint32_t waits[MEMBERS_MAX + 1]);

// --- This node's confirmation ---
// Whether the application has yet to stop work from an earlier member list, and still has time to
// do so.
bool drain_has_stale_work(const struct engine *e);

// Call when this node gets a shard index, and with it work that must be stopped later.
void drain_mark_undrained(struct engine *e);

// Call when the application has stopped its work. Returns true if that confirmation was
// outstanding.
bool drain_done(struct engine *e);

// Reads from a received member list which members have yet to confirm that their old work has
// stopped. Schedules this node's confirmation if it is one of them.
void drain_adopt(struct engine *e, const struct members *members);

// Cancels the scheduled `drained` message.
void drain_cancel(struct engine *e);

// Sends the scheduled `drained` message if it is due.
void drain_send_due(struct engine *e, struct effects *fx);

#endif
