// SPDX-License-Identifier: MIT
// The take-over test (rule U7): the leader takes the witness from its deputy, and the deputy takes
// it back. Call only if uses_witness().
#ifndef CORE_VOTING_PROOF_H
#define CORE_VOTING_PROOF_H

#include "core/base/engine_state.h"

// Discards the result and any test in progress. The next test may begin at once.
void proof_reset(struct engine *e);

// Handles a vote for this node's message of `sent_ns`.
void proof_vote_received(struct engine *e, const struct message *vote, int64_t sent_ns);

// Adopts the leader's result.
void proof_heartbeat_received(struct engine *e, const struct message *heartbeat);

// Call after each input, before witness_due(). The leader's heartbeats serve as its timer.
void proof_due(struct engine *e, struct effects *fx);

#endif
