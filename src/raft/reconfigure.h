// SPDX-License-Identifier: MIT
// Q7: membership changes, one member at a time.
#ifndef RAFT_RECONFIGURE_H
#define RAFT_RECONFIGURE_H

#include "raft_state.h"

enum raft_result reconfigure_propose(struct raft *r, uint64_t id, enum raft_role role);

#endif
