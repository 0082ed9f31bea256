// SPDX-License-Identifier: MIT
// This node's own lease: claim, renewal, hand-over and release (rules L2 to L5, L7).
#ifndef CORE_LEASE_LEASE_H
#define CORE_LEASE_LEASE_H

#include "core/base/engine_state.h"

void lease_init(struct engine *e);

// Starts or restarts a claim for leadership. A named successor (`is_successor`) leads as soon as
// its claim takes effect (rule L5).
void lease_claim(struct engine *e, bool is_successor, struct effects *fx);

// Ends this node's claim or leadership at once, without naming a successor. Does nothing if there
// is neither.
void lease_abandon(struct engine *e, enum untag_reason reason, struct effects *fx);

// Steps down as leader gracefully. If the application asked to retain the lease, renewals continue
// until lease_retain() turns that off (rule L7).
void lease_step_down(struct engine *e, enum untag_reason reason, struct effects *fx);
void lease_retain(struct engine *e, bool retains, struct effects *fx);

// Hands the role to a candidate once it confirms (rule L5).
void lease_hand_over(struct engine *e, node_id successor);

// Emits a `release` message, which followers use to answer the leader. The caller may fill in more
// fields.
struct message *lease_send_release(struct engine *e, struct effects *fx);

// Reacts to a lease message of another process, and to an `init` join message (rule L4).
void lease_received(struct engine *e, node_id sender, const struct message *m, struct effects *fx);
void lease_schedule_heartbeat(struct engine *e);

// Call when the group's parameters have changed (rule V1).
void lease_params_changed(struct engine *e);

// Ends a lease that has run out, and a hand-over that the successor has not confirmed.
void lease_expire(struct engine *e, struct effects *fx);

// Sends due claims and heartbeats, applies renewals and reports them. Leadership begins only at a
// timer, when all queued messages have been read.
void lease_due(struct engine *e, bool is_timer, struct effects *fx);
int64_t lease_due_ns(const struct engine *e);

// When no other process can hold the lease any longer, including nodes of older releases.
int64_t lease_free_ns(const struct engine *e, bool is_forced);

#endif
