// SPDX-License-Identifier: MIT
// The commit index: no member will ever replace an entry at or below this index.
#ifndef RAFT_COMMIT_H
#define RAFT_COMMIT_H

#include "raft_state.h"

void raft_log_commit(struct raft *r, uint64_t index); // never lowers the commit index

#endif
