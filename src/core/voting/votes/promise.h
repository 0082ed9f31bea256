// SPDX-License-Identifier: MIT
// This voter's promise: the one process that has its vote, and for how long (rule U2).
#ifndef CORE_VOTING_VOTES_PROMISE_H
#define CORE_VOTING_VOTES_PROMISE_H

#include "core/base/engine_state.h"

// Starts the wait for any promise of an earlier process. Call in the engine's first step.
void promise_start(struct engine *e);

// Returns from when this node may vote for the process; NEVER if this node is no voter.
int64_t promise_free_ns(const struct engine *e, uint64_t nonce);

// Whether the process has this node's promise now.
bool promise_is_to(const struct engine *e, uint64_t nonce);

// Promises this node's vote for a claim or heartbeat. Returns false if it may not.
bool promise_give(struct engine *e, uint64_t nonce, int64_t seq, uint32_t for_ms);

// Handles a `release` of the process.
void promise_released(struct engine *e, uint64_t nonce, int64_t seq);

#endif
