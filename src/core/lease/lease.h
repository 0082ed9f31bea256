// SPDX-License-Identifier: MIT
// This node's own claim and role: their begin, hand-over and end (rules L2, L4 to L7, L9).
#ifndef CORE_LEASE_LEASE_H
#define CORE_LEASE_LEASE_H

#include "core/base/engine_state.h"

void lease_init(struct engine *e);

// Starts or restarts this node's claim to the steady role. If the old leader chose it as successor
// (`is_successor`), it does not wait for competing claims (rule L5).
void lease_claim(struct engine *e, bool is_successor, struct effects *fx);

// Ends this node's claim or role at once, without naming a successor. Does nothing if there is
// neither.
void lease_abandon(struct engine *e, enum untag_reason reason, struct effects *fx);

// Handles a disconnection, and is also called before a connection. A lease that no other node can
// cut short runs on (rule L9).
void lease_link_down(struct engine *e, enum untag_reason reason, struct effects *fx);

// Steps down as leader gracefully. If the application asked to retain the lease, renewals continue
// until lease_retain() turns that off (rule L7).
void lease_step_down(struct engine *e, enum untag_reason reason, struct effects *fx);

// Sets whether the application's work depends on the lease. After the role has ended, false means
// that the work has stopped.
void lease_retain(struct engine *e, bool retains, struct effects *fx);

// Starts handing the role to `successor`. This node steps down once the successor has confirmed
// (rule L5).
void lease_hand_over(struct engine *e, node_id successor);

// Withdraws a hand-over that the successor has not confirmed yet.
void lease_cancel_hand_over(struct engine *e);

// Whether this node must not claim, because it may be unable to receive (rule U6).
bool lease_awaits_input(const struct engine *e);

// Handles another process's lease message while this node leads or claims the role (rule L4).
void lease_received(struct engine *e, node_id sender, const struct message *m, struct effects *fx);

// Call before recording the epoch of a `vers` or member list (rule L8).
void lease_epoch_reported(struct engine *e, int64_t epoch);

// Gives up this node's lease if it has expired, and cancels a hand-over that the successor has not
// confirmed in time.
void lease_expire(struct engine *e, struct effects *fx);

// Sends the claims and heartbeats that are due, extends the lease for those that were acknowledged,
// and emits the events. The role begins only if `is_timer` is set, because all queued messages have
// been read then.
void lease_due(struct engine *e, bool is_timer, struct effects *fx);
int64_t lease_due_ns(const struct engine *e);

void renewal_init(struct engine *e);

// Forgets all renewals and confirmations, because a claim or role has ended.
void renewal_reset(struct engine *e);

// Sends the first claim of an attempt to lead.
void renewal_start_claim(struct engine *e, struct effects *fx);

// Sends a `release` message, which gives up a lease or carries a follower's response to the leader.
// The caller may fill in more fields.
struct message *lease_send_release(struct engine *e, struct effects *fx);

// Sends a `release` that only shows that this node is alive (rule H5). The node must be idle. The
// caller may add a vote.
struct message *lease_send_member_heartbeat(struct engine *e, struct effects *fx);

// Returns the length of this node's lease as its messages carry it.
uint32_t renewal_length_ms(const struct engine *e);

// Returns the time between regular heartbeats.
int64_t renewal_interval_ns(const struct engine *e);

// Makes the next claim or heartbeat due now. Rule J6 may still delay it.
void renewal_send_now(struct engine *e);

// Makes this node send a heartbeat soon if it is the leader, for example in response to a claim.
void lease_schedule_heartbeat(struct engine *e);

// Returns when a heartbeat that is scheduled now will be sent, at the latest.
int64_t lease_next_heartbeat_ns(const struct engine *e);

// Responds to a newcomer's `init` with a heartbeat or a claim (rules L1, L2).
void renewal_init_received(struct engine *e);

// Brings the next heartbeat forward if the interval has become shorter.
void renewal_interval_changed(struct engine *e);

// Whether this claimant has missed a repeat of its claim, as a suspended process does (rule L2).
bool renewal_claim_is_overdue(const struct engine *e);

// Handles a member's confirmation of one of this leader's heartbeats.
void renewal_confirmed(struct engine *e, node_id sender, const struct message *confirmation);

// Makes this leader's backing count as recent, if it has any (rule L4).
void renewal_refresh_backing(struct engine *e);

// Ends the lease at its present `until` or at `limit_ns`, whichever is earlier. An acknowledgement
// alone then no longer moves `until` (rule J3).
void renewal_cut_lease(struct engine *e, int64_t limit_ns);

// Handles a disconnection that this node's lease outlasts (rule L9).
void renewal_link_down(struct engine *e);

// Call when the group's parameters have changed (rule V1).
void lease_params_changed(struct engine *e);

// Extends the lease by the newest renewal that counts.
void renewal_count(struct engine *e);

// These send a claimant's next claim and a leader's next heartbeat, if that is due.
void renewal_claim_due(struct engine *e, struct effects *fx);
void renewal_heartbeat_due(struct engine *e, struct effects *fx);

// Returns when the next claim or heartbeat is due.
int64_t renewal_due_ns(const struct engine *e);

#endif
