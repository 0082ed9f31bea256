// SPDX-License-Identifier: MIT
// This node's own claim and role: their begin, hand-over and end (rules L2, L4, L5, L7, L9).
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

// Handles a disconnection, and is also called before a connection. The lease may outlast the
// disconnection (rule L9).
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

#endif
