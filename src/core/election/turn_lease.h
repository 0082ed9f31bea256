// SPDX-License-Identifier: MIT
// The state machine of this node's turn as rotating leader. The node announces a turn with a
// beacon, waits for competing beacons (pending), and then leads (holding). A renewing node leads
// while its next turn is pending.
#ifndef CORE_ELECTION_TURN_LEASE_H
#define CORE_ELECTION_TURN_LEASE_H

#include "core/base/engine_state.h"

void turn_lease_init(struct engine *e);
void turn_lease_link_up(struct engine *e);

// Records the send time of a message, to detect a late acknowledgement (rule J6).
void turn_lease_await_ack(struct engine *e);

// Notes the acknowledgement of a packet sent at `sent_ns` (rule J3). Returns true if a slow link
// has recovered (rule J6).
bool turn_lease_acked(struct engine *e, int64_t sent_ns);

// When to probe a slow link; NEVER if the link is not slow (rule J6).
int64_t turn_lease_probe_ns(const struct engine *e);

// Starts the wait for competing leaders after this node has announced its turn. Must not be called
// during such a wait. `may_inherit` allows a hand-over to skip the wait (rule H2).
void turn_lease_start_pending(struct engine *e, bool may_inherit);

// Notes that the previous leader has named this node as successor (rule H2).
void turn_lease_become_successor(struct engine *e);

bool turn_lease_may_inherit(const struct engine *e);

// Starts leading early after a hand-over, once the transport has acknowledged this node's beacon.
void turn_lease_inherit(struct engine *e, struct effects *fx);

// Ends this node's turn if its time is up or the keepalive has expired.
void turn_lease_expire(struct engine *e, struct effects *fx);

// Decides this node's pending turn once the wait for competing leaders is over. Returns true if the
// node starts or continues to lead.
bool turn_lease_resolve(struct engine *e, struct effects *fx);

// Requests an acknowledgement from the link if one is due (rule J3).
void turn_lease_request_ack_due(struct engine *e, struct effects *fx);

// Records whether the suspend-check timer fired on time; call at each timer (rule Y1). If it was
// late, the process may have been suspended and replaced as leader, so it must step down as soon as
// another node announces a turn.
void turn_lease_note_awake(struct engine *e);
void turn_lease_give_up(struct engine *e, enum untag_reason reason, struct effects *fx);

// Ends this node's current turn as leader, without cancelling a pending renewal (rule D2).
void turn_lease_end_tag(struct engine *e, enum untag_reason reason, struct effects *fx);

// Gives up this node's turn because the node `by` has won a leadership conflict.
void turn_lease_lose(struct engine *e, struct name by, struct effects *fx);

// Ends this node's turn because another node has announced an early takeover (rule W2).
void turn_lease_superseded(struct engine *e, struct effects *fx);

// After a suspend, abandons a turn that has not started yet, and ends a running turn that is no
// longer valid (rule J4).
void turn_lease_forget_pending(struct engine *e, struct effects *fx);

// Shortens the turn if the cycle has become shorter (rule V1).
void turn_lease_shorten(struct engine *e);

// When the keepalive expires; NEVER if there is none or this node does not lead (rule J3).
int64_t turn_lease_keepalive_end_ns(const struct engine *e);

#endif
