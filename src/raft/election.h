// SPDX-License-Identifier: MIT
// Elections: Q1 to Q4, and Q13.
#ifndef RAFT_ELECTION_H
#define RAFT_ELECTION_H

#include "raft_state.h"

// Starts a pre-vote if the election deadline has passed.
void election_poll(struct raft *r, struct raft_effects *fx);
void election_receive_request(struct raft *r, const struct raft_message *m,
                              struct raft_effects *fx);
void election_receive_response(struct raft *r, const struct raft_message *m,
                               struct raft_effects *fx);
// Counts the candidate's own vote once that vote is durable.
void election_on_stored(struct raft *r);
// Q9: campaigns immediately, without a pre-vote, at the leader's request.
void election_campaign_now(struct raft *r, struct raft_effects *fx);

#endif
