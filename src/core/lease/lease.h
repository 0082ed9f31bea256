// SPDX-License-Identifier: MIT
// This node's own lease: claim, renewal, hand-over and release (L2 to L5, L7).
#ifndef CORE_LEASE_LEASE_H
#define CORE_LEASE_LEASE_H

#include "core/base/engine_state.h"

void lease_init(struct engine *e);

// Starts or restarts a claim. A named successor (`is_successor`) leads as soon as its claim counts
// (L5).
void lease_claim(struct engine *e, bool is_successor, struct effects *fx);

// Ends the claim or the role at once and names no successor. Does nothing without either.
void lease_abandon(struct engine *e, enum untag_reason reason, struct effects *fx);

// Ends the role gracefully. A retained lease is renewed until lease_retain() releases it (L7).
void lease_step_down(struct engine *e, enum untag_reason reason, struct effects *fx);
void lease_retain(struct engine *e, bool retains, struct effects *fx);

// L5: hands the role to a candidate once it confirms.
void lease_hand_over(struct engine *e, node_id successor);

// Sends a release while this node neither leads nor claims; the caller may add to it.
struct message *lease_send_release(struct engine *e, struct effects *fx);

// L4: reacts to a lease message of another process, and to an `init`.
void lease_received(struct engine *e, node_id sender, const struct message *m, struct effects *fx);
void lease_schedule_heartbeat(struct engine *e);

// V1: the parameters have changed.
void lease_params_changed(struct engine *e);

// Ends a lease that has run out, and a hand-over that the successor has not confirmed.
void lease_expire(struct engine *e, struct effects *fx);

// Sends, counts and reports what is due. The role begins only at a timer, which acts after all
// queued messages have been read.
void lease_due(struct engine *e, bool is_timer, struct effects *fx);
int64_t lease_due_ns(const struct engine *e);

// When all waits for other processes end, those for older nodes included.
int64_t lease_free_ns(const struct engine *e, bool is_forced);

#endif
