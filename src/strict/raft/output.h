// SPDX-License-Identifier: MIT
// Helpers that append effects (Raft's outputs, such as messages to send) to `fx`, which has room
// for those of any single step.
#ifndef RAFT_OUTPUT_H
#define RAFT_OUTPUT_H

#include "raft_state.h"

struct raft_effect *output_effect(struct raft_effects *fx, enum raft_effect_type type);
// Appends a RAFT_SEND with sender, receiver and current term filled in. The message is held back
// until the current term and vote are durable (rule Q1).
struct raft_message *output_message(const struct raft *r, struct raft_effects *fx,
                                    enum raft_message_type type, uint64_t to);

// Returns a uniform random duration between 0 and `span_ns`.
int64_t random_duration_ns(const struct raft *r, int64_t span_ns);

#endif
