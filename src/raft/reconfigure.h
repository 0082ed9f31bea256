// SPDX-License-Identifier: MIT
// Q7: membership changes, one member at a time.
#ifndef RAFT_CHANGE_H
#define RAFT_CHANGE_H

#include "raft_state.h"

enum raft_refusal change_members(struct raft *r, uint64_t id, enum raft_role role);

#endif
