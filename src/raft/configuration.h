// SPDX-License-Identifier: MIT
// Q7: tracks the current configuration (the "roll"): the latest member list in the log, committed
// or not.
#ifndef RAFT_CONFIGURATION_H
#define RAFT_CONFIGURATION_H

#include "raft_state.h"

void configuration_reset(struct raft *r, const struct raft_snapshot *snapshot);
void configuration_on_append(struct raft *r);   // call after each append
void configuration_on_truncate(struct raft *r); // call after a truncation
// Returns the configuration in effect at `index`, ignoring later changes (Q8).
void configuration_at(const struct raft *r, uint64_t index, struct raft_members *members);
void configuration_on_compact(struct raft *r,
                              uint64_t index); // call before compacting the log up to `index`

#endif
