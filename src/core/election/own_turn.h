// SPDX-License-Identifier: MIT
// The state machine of this node's turn as turn holder. The node announces itself as leader, waits
// for competing announcements ("pending"), and then leads. A leader can also announce its next turn
// while it still leads ("renewing").
#ifndef CORE_ELECTION_OWN_TURN_H
#define CORE_ELECTION_OWN_TURN_H

#include "core/base/engine_state.h"

void own_turn_init(struct engine *e);
void own_turn_link_up(struct engine *e);

// Records the send time of a message, to detect a late acknowledgement (rule J6).
void own_turn_await_ack(struct engine *e);

// Notes the acknowledgement of a packet sent at `sent_ns` (rule J3). Returns true if a slow link
// has recovered (rule J6).
bool own_turn_acked(struct engine *e, int64_t sent_ns);

// When to test whether a slow connection has recovered; NEVER if it is not slow (rule J6).
int64_t own_turn_probe_ns(const struct engine *e);

// Starts the wait for competing announcements after this node has announced itself as leader. Must
// not be called during such a wait. With `may_inherit`, a hand-over from the previous leader ends
// the wait early (rule H2).
void own_turn_start_pending(struct engine *e, bool may_inherit);

// Notes that the previous leader has named this node as successor (rule H2).
void own_turn_become_successor(struct engine *e);

bool own_turn_may_inherit(const struct engine *e);

// Makes this node lead without waiting for competing announcements, if the previous leader chose it
// as successor and the transport has acknowledged its own announcement.
void own_turn_inherit(struct engine *e, struct effects *fx);

// Ends this node's turn if its time is up or the keepalive has expired.
void own_turn_expire(struct engine *e, struct effects *fx);

// Decides whether this node becomes leader, once it has announced itself and waited for competing
// announcements. Returns true if it starts or continues to lead.
bool own_turn_resolve(struct engine *e, struct effects *fx);

// Requests an acknowledgement from the link if one is due (rule J3).
void own_turn_request_ack_due(struct engine *e, struct effects *fx);

// Records whether the timer that detects a suspended process fired on time (rule Y1). Call for each
// timer input. If it was late, another node may already lead, so this node steps down at the next
// leadership announcement that it receives.
void own_turn_note_awake(struct engine *e);
void own_turn_give_up(struct engine *e, enum untag_reason reason, struct effects *fx);

// Ends this node's current turn as leader. A next turn that it has already announced is not
// cancelled (rule D2).
void own_turn_end_hold(struct engine *e, enum untag_reason reason, struct effects *fx);

// Gives up this node's turn because the node `by` has won a leadership conflict.
void own_turn_lose(struct engine *e, struct name by, struct effects *fx);

// Steps down because another node has sent notice that it replaces this leader early (rule W2).
void own_turn_superseded(struct engine *e, struct effects *fx);

// Call after the process was suspended. Withdraws this node's pending leadership announcement, and
// steps down if its leadership has expired meanwhile (rule J4).
void own_turn_forget_pending(struct engine *e, struct effects *fx);

// Ends this node's turn as leader sooner if the configured turn length was reduced (rule V1).
void own_turn_shorten(struct engine *e);

// When this node must stop leading unless another acknowledgement arrives; NEVER if the transport
// has no keepalive or this node does not lead (rule J3).
int64_t own_turn_keepalive_end_ns(const struct engine *e);

#endif
