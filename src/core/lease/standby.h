// SPDX-License-Identifier: MIT
// The duties of a follower: deciding when to claim the steady role (rule L2), responding to the
// leader (rules L3, L5), and relaying the leader's lease to newcomers (rule L1).
#ifndef CORE_LEASE_STANDBY_H
#define CORE_LEASE_STANDBY_H

#include "core/base/engine_state.h"

void standby_init(struct engine *e);
void standby_link_down(struct engine *e);

// If this node may not claim the role yet, restarts the delay that precedes its claim. Call before
// each input.
void standby_note_blocked(struct engine *e);

// Handles another node's lease message as a follower, and schedules any response.
void standby_received(struct engine *e, node_id sender, const struct message *m);
void standby_init_received(struct engine *e);

// Sends this follower's responses and claims that are due. Call only for a timer input, because the
// receive queue is empty then.
void standby_due(struct engine *e, struct effects *fx);

// While `hold` makes this node wait for a leader from which it has received nothing, returns the
// time by which that leader should have responded to its `init`; otherwise NEVER (rule L1).
int64_t standby_unanswered_ns(const struct engine *e);

int64_t standby_due_ns(const struct engine *e);

#endif
