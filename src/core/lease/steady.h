// SPDX-License-Identifier: MIT
// The steady leader's entry points: passes the engine's inputs to the lease (lease.h), the waits
// for other leases (lease_waits.h) and the duties of a node on standby (standby.h).
#ifndef CORE_LEASE_STEADY_H
#define CORE_LEASE_STEADY_H

#include "core/base/engine_state.h"

void steady_init(struct engine *e);
void steady_link_up(struct engine *e);

// Ends the claim or the role, after the engine's phase has changed.
void steady_link_down(struct engine *e, enum untag_reason reason, struct effects *fx);

// Ends the claim, or hands the role over: this node is disabled, has no value, or stops.
void steady_step_down(struct engine *e, enum untag_reason reason, struct effects *fx);

// Applies the steady leader's rules to a received message. Call after all other handlers.
void steady_received(struct engine *e, const struct message *m, struct effects *fx);

// Handles the inputs that concern only the steady leader, and INPUT_PEER_GONE.
void steady_input(struct engine *e, const struct input *input, struct effects *fx);

// Call when the group's parameters have changed (rule V1).
void steady_params_changed(struct engine *e);

// Called before each input: ends an expired lease or hand-over.
void steady_expire(struct engine *e, struct effects *fx);

// Runs the steady leader's due timers. Called after each input.
void steady_due(struct engine *e, bool is_timer, struct effects *fx);
int64_t steady_due_ns(const struct engine *e);

// Whether INPUT_HAND_OVER_STEADY would start a hand-over. NAME_NONE stands for any candidate.
bool steady_may_hand_over(const struct engine *e, struct name successor);

#endif
