// SPDX-License-Identifier: MIT
// The follower's side of log replication.
#ifndef RAFT_FOLLOW_H
#define RAFT_FOLLOW_H

#include "raft_state.h"

void follow_init(struct raft *r);
// `m` must come from the leader of the current term.
void follow_append(struct raft *r, const struct raft_message *m, struct raft_effects *fx);
void follow_snapshot(struct raft *r, const struct raft_message *m,
                     const struct raft_snapshot *snapshot, struct raft_effects *fx);
// Sends the response that was waiting for entries to become durable.
void follow_stored(struct raft *r, struct raft_effects *fx);

#endif
