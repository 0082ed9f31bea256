// SPDX-License-Identifier: MIT
// Notifies the application of changes to the lease, the leader and the membership, by comparing the
// current state with the state last reported.
#ifndef RAFT_NOTIFY_H
#define RAFT_NOTIFY_H

#include "raft_state.h"

// Q5: reports an expired lease. Must run first in a step.
void notify_lease_expiry(struct raft *r, struct raft_effects *fx);
// Reports all other changes. Must run last in a step.
void notify_changes(struct raft *r, struct raft_effects *fx);

#endif
