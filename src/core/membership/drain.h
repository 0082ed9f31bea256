// SPDX-License-Identifier: MIT
// Safe reassignment of work (rule S4). Each member does the work that belongs to its index. When
// the member list changes, the members get time to confirm with a `drained` message that they have
// stopped their old work. A confirmation carries a list number, and covers all lists up to that
// number.
#ifndef CORE_MEMBERSHIP_DRAIN_H
#define CORE_MEMBERSHIP_DRAIN_H

#include "core/base/engine_state.h"

void drain_init(struct engine *e);

// --- Confirmations awaited from members ---
// Records that the current member list now gives the indexes. Call when that list is sent or
// received as settled.
void drain_settled(struct engine *e);

// Records that the members may still be working under their indexes. Call before the current member
// list is replaced, or when an outdated list is received.
void drain_new_view(struct engine *e);

// Remembers whether the node may still be doing its old work. Call before the node is evicted from
// the node table.
void drain_forget(struct engine *e, node_id id);

// Handles a `drained` message, which confirms that its sender has stopped its old work. Returns
// true if the confirmation is new.
bool drain_received(struct engine *e, const struct message *m);

// Treats `left` as confirmation that the node has stopped its work (rule J2). Returns true if the
// confirmation is new.
bool drain_left(struct engine *e, node_id id);

// Call when a node that was gone returns. It may work under its index again, so its confirmation of
// the current list no longer counts.
void drain_returned(struct engine *e, node_id id);

// Whether any node has yet to confirm that it has stopped its old work.
bool drain_is_awaited(const struct engine *e);

// Sets a flag in `waits` for each node that may still be doing its old work. Element 0 covers all
// nodes outside the member list; one element per member follows. Returns `waits`, or NULL if no
// flag is set.
const uint32_t *drain_waits(const struct engine *e, uint32_t waits[MEMBERS_MAX + 1]);

// --- This node's confirmation ---
// Whether the application is still working under the index of an earlier member list, and its
// timeout for stopping has not expired.
bool drain_has_stale_work(const struct engine *e);

// Call when this node takes an index. It must later confirm that it has stopped that work.
void drain_mark_undrained(struct engine *e);

// Call when the application has stopped its old work. Returns true if this node was waiting for
// that.
bool drain_done(struct engine *e);

// Reads from a received member list which members may still be doing their old work. If the list
// awaits this node although it has stopped, schedules a `drained` message.
void drain_adopt(struct engine *e, const struct members *members);

// Cancels the scheduled `drained` message.
void drain_cancel(struct engine *e);

// Sends the scheduled `drained` message if it is due.
void drain_send_due(struct engine *e, struct effects *fx);

#endif
