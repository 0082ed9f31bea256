// SPDX-License-Identifier: MIT
// Membership changes, one member at a time (rule Q7).
#ifndef RAFT_RECONFIGURE_H
#define RAFT_RECONFIGURE_H

#include "raft_state.h"

enum raft_result reconfigure_propose(struct raft *r, uint64_t id, enum raft_role role);

#endif
