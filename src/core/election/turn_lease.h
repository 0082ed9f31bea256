// SPDX-License-Identifier: MIT
// The state machine of the tag (turn leadership): pending, tagged, renewing, and all transitions
// out of these states.
#ifndef CORE_ELECTION_TURN_LEASE_H
#define CORE_ELECTION_TURN_LEASE_H

#include "core/base/engine_state.h"

void turn_lease_init(struct engine *e);
void turn_lease_link_up(struct engine *e);

// J6: notes that a message was sent that the link must acknowledge.
void turn_lease_await_ack(struct engine *e);

// J3: notes the acknowledgement of a packet sent at `sent_ns`. Returns true if a slow link has
// recovered (J6).
bool turn_lease_acked(struct engine *e, int64_t sent_ns);

// J6: when to probe a slow link; NEVER if the link is not slow.
int64_t turn_lease_probe_ns(const struct engine *e);

// Starts the pending gap after this node's beacon; the node must not be pending already. With
// `may_inherit`, the previous leader may pass on the rest of its turn (H2).
void turn_lease_start_pending(struct engine *e, bool may_inherit);

// H2: notes that the previous leader has named this node as successor.
void turn_lease_become_successor(struct engine *e);

bool turn_lease_may_inherit(const struct engine *e);

// Takes the tag for the inherited turn, once the link has acknowledged this node's beacon.
void turn_lease_inherit(struct engine *e, struct effects *fx);

// Ends the tag if its turn or the keepalive has expired.
void turn_lease_expire(struct engine *e, struct effects *fx);

// Ends the pending gap if it is over. Returns true if a tag begins or is renewed.
bool turn_lease_resolve(struct engine *e, struct effects *fx);

// J3: requests an acknowledgement from the link if one is due.
void turn_lease_request_ack_due(struct engine *e, struct effects *fx);

// Y1 (b): call at each timer to record whether this node was awake shortly before the next turn. A
// timer so late that the next turn may have begun indicates a suspend, during which the others may
// have given up on this leader. After an earlier timer, queued beacons are read too early to pass
// for the regular next turn.
void turn_lease_note_awake(struct engine *e);
void turn_lease_give_up(struct engine *e, enum untag_reason reason, struct effects *fx);

// Ends the tag but keeps a pending renewal (D2).
void turn_lease_end_tag(struct engine *e, enum untag_reason reason, struct effects *fx);

// Gives up the turn because the beacon of `by` has won.
void turn_lease_lose(struct engine *e, struct name by, struct effects *fx);

// W2: ends the tag because another node considers this node's turn over.
void turn_lease_superseded(struct engine *e, struct effects *fx);

// J4: after a suspend, drops the pending turn and any tag that is no longer valid.
void turn_lease_forget_pending(struct engine *e, struct effects *fx);

// V1: shortens the tag if the cycle has become shorter.
void turn_lease_shorten(struct engine *e);

// J3: when the keepalive expires; NEVER if there is none or this node does not lead.
int64_t turn_lease_keepalive_end_ns(const struct engine *e);

#endif
