// SPDX-License-Identifier: MIT
// Sends this node's lease messages, and counts those that extend its lease (rule L3).
#ifndef CORE_LEASE_RENEWAL_H
#define CORE_LEASE_RENEWAL_H

#include "core/base/engine_state.h"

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

// Brings the next heartbeat forward if the interval has become shorter.
void renewal_interval_changed(struct engine *e);

// Whether this claimant has missed a repeat of its claim, as a suspended process does (rule L2).
bool renewal_claim_is_overdue(const struct engine *e);

// Whether a claim that was sent at `sent_ns` is too early to begin the role, because on a broker
// that takes one that was sent after this node's waits (rule L2).
bool renewal_needs_final_claim(const struct engine *e, int64_t sent_ns);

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

// Records that the broker has not sent a packet back. A renewal up to that one then counts only by
// the deputy's confirmation.
void renewal_lost(struct engine *e, int64_t sent_ns);

// Extends the lease by the newest renewal that counts.
void renewal_count(struct engine *e);

// These send a claimant's next claim and a leader's next heartbeat, if that is due.
void renewal_claim_due(struct engine *e, struct effects *fx);
void renewal_heartbeat_due(struct engine *e, struct effects *fx);

// Returns when the next claim or heartbeat is due.
int64_t renewal_due_ns(const struct engine *e);

#endif
