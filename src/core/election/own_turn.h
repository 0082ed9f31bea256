// SPDX-License-Identifier: MIT
// This node's own turn, from its beacon to the end of its hold (rules W2, D2, H2), and the
// acknowledgements on which a hold depends (rules J3, J6).
#ifndef CORE_ELECTION_OWN_TURN_H
#define CORE_ELECTION_OWN_TURN_H

#include "core/base/engine_state.h"

void own_turn_init(struct engine *e);

// --- Acknowledgements ----------------------------------------------------------------------------

// Records a new connection, which counts as an acknowledgement.
void own_turn_link_up(struct engine *e);

// Records that a packet has been sent, so that a late acknowledgement is noticed (rule J6).
void own_turn_await_ack(struct engine *e);

// Records the acknowledgement of the packet that was sent at `sent_ns` (rule J3). A link is slow
// while acknowledgements take longer than a gap (rule J6). Returns true if this one ends that.
bool own_turn_acked(struct engine *e, int64_t sent_ns);

// Returns when to test whether a slow link has recovered, or NEVER if it is not slow (rule J6).
int64_t own_turn_probe_ns(const struct engine *e);

// Requests an acknowledgement if the turn, the steady leader's lease or a slow link needs one now.
void own_turn_request_ack_due(struct engine *e, struct effects *fx);

// Returns when this node's roles end unless another acknowledgement arrives, or NEVER if none
// depends on that (rule J3).
int64_t own_turn_keepalive_end_ns(const struct engine *e);

// --- From the beacon to the hold -----------------------------------------------------------------

// Begins the pending gap. Call after sending a beacon, which a pending node must not do.
// `may_inherit` is the result of handover_may_inherit() from before that beacon.
void own_turn_start_pending(struct engine *e, bool may_inherit);

// Records that the previous head has named this node as its successor (rule H2).
void own_turn_become_successor(struct engine *e);

// Whether this node is a pending successor that may inherit the rest of the previous turn now.
bool own_turn_may_inherit(const struct engine *e);

// Begins the inherited hold, if own_turn_may_inherit() allows it and this node does not pause.
void own_turn_inherit(struct engine *e, struct effects *fx);

// Decides about a pending turn whose gap has passed. Returns true if a hold begins or is renewed.
bool own_turn_resolve(struct engine *e, struct effects *fx);

// Records whether this process is running, and not stalled, shortly before the next beacon is due.
// Only then may its hold outlast that beacon (rule Y1). Call for each timer input.
void own_turn_note_awake(struct engine *e);

// --- The end of the turn -------------------------------------------------------------------------

// Ends both the hold, with `untag`, and a pending turn.
void own_turn_give_up(struct engine *e, enum untag_reason reason, struct effects *fx);

// Ends both the hold, with `detag`, and a pending turn, because the node `by` has won.
void own_turn_lose(struct engine *e, struct name by, struct effects *fx);

// Ends only the hold. A pending turn goes on, and then begins with `tag` instead of `renew`.
void own_turn_end_hold(struct engine *e, enum untag_reason reason, struct effects *fx);

// Ends the hold if its time or the keepalive has run out.
void own_turn_expire(struct engine *e, struct effects *fx);

// Ends the hold because another node has named this one in `follows` (rule W2).
void own_turn_superseded(struct engine *e, struct effects *fx);

// Drops a pending turn, and a hold that has run out. Call after a stall of the process (rule J4).
void own_turn_forget_pending(struct engine *e, struct effects *fx);

// Shortens the hold if new parameters have shortened the cycle (rule V1).
void own_turn_shorten(struct engine *e);

#endif
