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

// When to test whether a slow connection has recovered; NEVER if it is not slow (rule J6).
int64_t turn_lease_probe_ns(const struct engine *e);

// Starts the wait for competing leaders after this node has announced its turn. Must not be called
// during such a wait. `may_inherit` allows a hand-over to skip the wait (rule H2).
void turn_lease_start_pending(struct engine *e, bool may_inherit);

// Notes that the previous leader has named this node as successor (rule H2).
void turn_lease_become_successor(struct engine *e);

bool turn_lease_may_inherit(const struct engine *e);

// Lets the named successor start leading without the usual wait, once the transport has
// acknowledged its turn announcement.
void turn_lease_inherit(struct engine *e, struct effects *fx);

// Ends this node's turn if its time is up or the keepalive has expired.
void turn_lease_expire(struct engine *e, struct effects *fx);

// Starts or abandons the turn that this node has announced, once the wait for competing
// announcements is over. Returns true if the node starts or continues to lead.
bool turn_lease_resolve(struct engine *e, struct effects *fx);

// Requests an acknowledgement from the link if one is due (rule J3).
void turn_lease_request_ack_due(struct engine *e, struct effects *fx);

// Records whether the timer that checks for a suspended process fired on time. Call for each timer
// input (rule Y1). After a late timer another node may already lead, so this node must step down as
// soon as any other node announces a turn.
void turn_lease_note_awake(struct engine *e);
void turn_lease_give_up(struct engine *e, enum untag_reason reason, struct effects *fx);

// Ends this node's current turn as leader. A next turn that it has already announced is not
// cancelled (rule D2).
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

// When this node must stop leading unless another acknowledgement arrives; NEVER if the transport
// has no keepalive or this node does not lead (rule J3).
int64_t turn_lease_keepalive_end_ns(const struct engine *e);

#endif
