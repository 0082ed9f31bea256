// SPDX-License-Identifier: MIT
// Draining (S4): before a new view settles, the members that had a share of the work in the
// previous view get time to confirm that they have stopped. A `drained` message covers all views up
// to its number.
#ifndef CORE_MEMBERSHIP_DRAIN_H
#define CORE_MEMBERSHIP_DRAIN_H

#include "core/base/engine_state.h"

void drain_init(struct engine *e);

// --- Confirmations awaited from members ---
// Call when any node reports the current view as settled.
void drain_settled(struct engine *e);

// Call before the current view is replaced, or when a lower view is received.
void drain_new_view(struct engine *e);

// Call before the node is evicted from the node table.
void drain_forget(struct engine *e, node_id id);

// Handles a `drained` message. Returns true if the message confirms a newer view than before.
bool drain_received(struct engine *e, const struct message *m);

// Treats a leave message as a confirmation (J2). Returns the same as drain_received().
bool drain_left(struct engine *e, node_id id);

// Call when a node returns: the node may again have a share in the current view.
void drain_returned(struct engine *e, node_id id);

// Whether any confirmation is outstanding.
bool drain_is_awaited(const struct engine *e);

// Writes one flag for outstanding confirmations from nodes outside the current view, then one flag
// per rank. Returns `waits`, or NULL if no confirmation is outstanding.
const uint32_t *drain_waits(const struct engine *e, uint32_t waits[MEMBERS_MAX + 1]);

// --- This node's confirmation ---
// Whether the application has yet to stop work from another view, and the drain timeout is still
// running.
bool drain_has_stale_work(const struct engine *e);

// Call when this node gets an index, and with it work to drain later.
void drain_mark_undrained(struct engine *e);

// Call when the application has stopped its work. Returns true if that confirmation was
// outstanding.
bool drain_done(struct engine *e);

// Adopts the outstanding confirmations listed in the current view, and schedules this node's own if
// the view asks for it.
void drain_adopt(struct engine *e, const struct members *members);

// Cancels the scheduled `drained` message.
void drain_cancel(struct engine *e);

// Sends the scheduled `drained` message if it is due.
void drain_send_due(struct engine *e, struct effects *fx);

#endif
