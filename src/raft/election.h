// SPDX-License-Identifier: MIT
// Elections: Q1 to Q4.
#ifndef RAFT_VOTE_H
#define RAFT_VOTE_H

#include "raft_state.h"

// Starts a pre-vote if the election deadline has passed.
void vote_due(struct raft *r, struct raft_effects *fx);
void vote_asked(struct raft *r, const struct raft_message *m, struct raft_effects *fx);
void vote_heard(struct raft *r, const struct raft_message *m, struct raft_effects *fx);
// Counts the candidate's own vote once that vote is durable.
void vote_stored(struct raft *r);
// Q9: campaigns immediately, without a pre-vote, at the leader's request.
void vote_now(struct raft *r, struct raft_effects *fx);

#endif
