// SPDX-License-Identifier: MIT
// Raft elections: the pre-vote (a trial election), the vote itself, and the refusal to vote shortly
// after hearing from a leader (rules Q1 to Q4, Q13).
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
// Starts an election at once, without a pre-vote, because the leader is handing over to this member
// (rule Q9).
void election_campaign_now(struct raft *r, struct raft_effects *fx);
// Repeats a candidate's vote request to the voter `id`, which had no connection to receive it.
// After a leadership transfer, the next election would come only after an election timeout (rule
// Q9).
void election_on_connected(struct raft *r, uint64_t id, struct raft_effects *fx);

#endif
