// SPDX-License-Identifier: MIT
// Q7: tracks the current configuration (the "roll"): the latest member list in the log, committed
// or not.
#ifndef RAFT_ROLL_H
#define RAFT_ROLL_H

#include "raft_state.h"

void roll_reset(struct raft *r, const struct raft_snapshot *snapshot);
void roll_appended(struct raft *r); // call after each append
void roll_cut(struct raft *r);      // call after a truncation
// Returns the configuration in effect at `index`, ignoring later changes (Q8).
void roll_at(const struct raft *r, uint64_t index, struct raft_members *members);
void roll_drop(struct raft *r, uint64_t index); // call before compacting the log up to `index`

#endif
