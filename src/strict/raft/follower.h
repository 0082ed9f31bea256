// SPDX-License-Identifier: MIT
// The follower's side of log replication.
#ifndef RAFT_FOLLOWER_H
#define RAFT_FOLLOWER_H

#include "raft_state.h"

void follower_init(struct raft *r);
// Handles an AppendEntries message, which must come from the leader of the current term.
void follower_receive_append(struct raft *r, const struct raft_message *m, struct raft_effects *fx);
void follower_receive_snapshot(struct raft *r, const struct raft_message *m,
                               const struct raft_snapshot *snapshot, struct raft_effects *fx);
// Acknowledges the entries that have become durable.
void follower_on_stored(struct raft *r, struct raft_effects *fx);

#endif
