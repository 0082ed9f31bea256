// SPDX-License-Identifier: MIT
// Entry points for electing the steady leader. steady.c lists the modules behind them.
#ifndef CORE_LEASE_STEADY_H
#define CORE_LEASE_STEADY_H

#include "core/base/engine_state.h"

void steady_init(struct engine *e);
void steady_link_up(struct engine *e);

// Handles a disconnection. Call after updating `e->join.phase`.
void steady_link_down(struct engine *e, enum untag_reason reason, struct effects *fx);

// Withdraws this node's claim, or hands its role over. Call when the node is disabled, loses its
// value or shuts down.
void steady_step_down(struct engine *e, enum untag_reason reason, struct effects *fx);

// Handles a `vers` that has a nonce and no `left`. Call before all other handlers.
void steady_before_vers(struct engine *e, const struct message *vers);

// Passes a received message to the election of the steady leader. Call after all other handlers.
void steady_received(struct engine *e, const struct message *m, struct effects *fx);

// Handles INPUT_PEER_GONE and the inputs that concern only the steady leader.
void steady_input(struct engine *e, const struct input *input, struct effects *fx);

// Call when the group's parameters have changed (rule V1).
void steady_params_changed(struct engine *e);

// Gives up this node's lease if it has expired, and cancels a hand-over that has timed out. Call
// before each input.
void steady_expire(struct engine *e, struct effects *fx);

// Runs the due timers of the steady leader's election and lease. Called after each input.
void steady_due(struct engine *e, bool is_timer, struct effects *fx);
int64_t steady_due_ns(const struct engine *e);

// Call with all effects of a step. After the leader has left, its next heartbeat is reported again.
void steady_note_effects(struct engine *e, const struct effects *fx);

// Whether this node could hand the steady role over to `successor` now. NAME_NONE stands for any
// candidate.
bool steady_may_hand_over(const struct engine *e, struct name successor);

#endif
