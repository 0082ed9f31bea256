// SPDX-License-Identifier: MIT
// Notifies the application of changes to the lease, the leader and the membership, by comparing the
// current state with the state last reported.
#ifndef RAFT_NOTIFY_H
#define RAFT_NOTIFY_H

#include "raft_state.h"

// Reports that the leader's lease has expired, if so (rule Q5). Must run first in raft_step().
void notify_lease_expiry(struct raft *r, struct raft_effects *fx);
// Reports all changes other than a lease expiry. Must run last in raft_step().
void notify_changes(struct raft *r, struct raft_effects *fx);

#endif
