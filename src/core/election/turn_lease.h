// SPDX-License-Identifier: MIT
// The state machine of this node's turn: pending (beacon sent), holding, and renewing (both at
// once).
#ifndef CORE_ELECTION_TURN_LEASE_H
#define CORE_ELECTION_TURN_LEASE_H

#include "core/base/engine_state.h"

void turn_lease_init(struct engine *e);
void turn_lease_link_up(struct engine *e);

// Notes that a message was sent that the link must acknowledge (rule J6).
void turn_lease_await_ack(struct engine *e);

// Notes the acknowledgement of a packet sent at `sent_ns` (rule J3). Returns true if a slow link
// has recovered (rule J6).
bool turn_lease_acked(struct engine *e, int64_t sent_ns);

// When to probe a slow link; NEVER if the link is not slow (rule J6).
int64_t turn_lease_probe_ns(const struct engine *e);

// Starts the wait for competing beacons after this node's own; no such wait may be running. With
// `may_inherit`, the previous leader may pass on the rest of its turn (rule H2).
void turn_lease_start_pending(struct engine *e, bool may_inherit);

// Notes that the previous leader has named this node as successor (rule H2).
void turn_lease_become_successor(struct engine *e);

bool turn_lease_may_inherit(const struct engine *e);

// Takes over the rest of the previous holder's turn, once the link has acknowledged this node's
// beacon.
void turn_lease_inherit(struct engine *e, struct effects *fx);

// Ends this node's turn if its time is up or the keepalive has expired.
void turn_lease_expire(struct engine *e, struct effects *fx);

// Ends the wait for competing beacons if it is over. Returns true if this node's turn begins or is
// renewed.
bool turn_lease_resolve(struct engine *e, struct effects *fx);

// Requests an acknowledgement from the link if one is due (rule J3).
void turn_lease_request_ack_due(struct engine *e, struct effects *fx);

// Call at each timer. Records whether this process was running shortly before the next turn was due
// (rule Y1). A process that was suspended then must not finish its turn, because the other nodes
// may have given up on it. A running process has already read any old queued beacon, and cannot
// mistake one for the regular next turn.
void turn_lease_note_awake(struct engine *e);
void turn_lease_give_up(struct engine *e, enum untag_reason reason, struct effects *fx);

// Ends the running turn, but keeps a renewal that is under way (rule D2).
void turn_lease_end_tag(struct engine *e, enum untag_reason reason, struct effects *fx);

// Gives up the turn because the beacon of `by` has won.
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
