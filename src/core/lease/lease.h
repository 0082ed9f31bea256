// SPDX-License-Identifier: MIT
// This node's own lease: claim, renewal, hand-over and release (rules L2 to L5, L7).
#ifndef CORE_LEASE_LEASE_H
#define CORE_LEASE_LEASE_H

#include "core/base/engine_state.h"

void lease_init(struct engine *e);

// Starts or restarts this node's claim to the steady role. If the old leader chose it as successor
// (`is_successor`), it does not wait for competing claims (rule L5).
void lease_claim(struct engine *e, bool is_successor, struct effects *fx);

// Call at a newcomer's `init`. A claimant then repeats its claim in this step (rule L2).
void lease_repeat_claim(struct engine *e);

// Ends this node's claim or role at once, without naming a successor. Does nothing if there is
// neither.
void lease_abandon(struct engine *e, enum untag_reason reason, struct effects *fx);

// Handles a disconnection, and is also called before a connection. A lease that no other node can
// cut short runs on (rule L9).
void lease_link_down(struct engine *e, enum untag_reason reason, struct effects *fx);

// Steps down as leader gracefully. If the application asked to retain the lease, renewals continue
// until lease_retain() turns that off (rule L7).
void lease_step_down(struct engine *e, enum untag_reason reason, struct effects *fx);
void lease_retain(struct engine *e, bool retains, struct effects *fx);

// Starts handing the role to `successor`. This node steps down once the successor has confirmed
// (rule L5).
void lease_hand_over(struct engine *e, node_id successor);

// Withdraws a hand-over that the successor has not confirmed yet.
void lease_cancel_hand_over(struct engine *e);

// Sends a `release` message, which gives up a lease or carries a follower's response to the leader.
// The caller may fill in more fields.
struct message *lease_send_release(struct engine *e, struct effects *fx);

// Sends a `release` that only shows that this node is alive (rule H5). The node must be idle. The
// caller may add a vote.
struct message *lease_send_member_heartbeat(struct engine *e, struct effects *fx);

// Whether this node must not claim, because it may be unable to receive (rule U6).
bool lease_awaits_input(const struct engine *e);

// Handles another process's lease message while this node leads or claims the role (rule L4).
void lease_received(struct engine *e, node_id sender, const struct message *m, struct effects *fx);
// Makes this node send a heartbeat soon if it is the leader, for example in response to an `init`.
void lease_schedule_heartbeat(struct engine *e);
// Returns when a heartbeat that is scheduled now will be sent, at the latest.
int64_t lease_next_heartbeat_ns(const struct engine *e);

// Call before recording the epoch of a `vers` or member list (rule L8).
void lease_epoch_reported(struct engine *e, int64_t epoch);

// Call when the group's parameters have changed (rule V1).
void lease_params_changed(struct engine *e);

// Gives up this node's lease if it has expired, and cancels a hand-over that the successor has not
// confirmed in time.
void lease_expire(struct engine *e, struct effects *fx);

// Sends the claims and heartbeats that are due, extends the lease for those that were acknowledged,
// and emits the events. The role begins only if `is_timer` is set, because all queued messages have
// been read then.
void lease_due(struct engine *e, bool is_timer, struct effects *fx);
int64_t lease_due_ns(const struct engine *e);

#endif
