// SPDX-License-Identifier: MIT
// The current term, this member's vote and role in that term, the election deadline, and the
// refusal to vote shortly after hearing from a leader (leader stickiness).
#ifndef RAFT_TERM_H
#define RAFT_TERM_H

#include "raft_state.h"

void term_init(struct raft *r, const struct raft_saved *saved);

// Becomes a follower in a higher term that another member has started.
void term_begin(struct raft *r, uint64_t number);
// Votes for another member. No vote may have been cast in this term.
void term_vote(struct raft *r, uint64_t id);
// Records contact with the leader. This member then votes for no other for one election timeout
// (rule Q3).
void term_on_leader_contact(struct raft *r, uint64_t leader);
// Becomes a pre-candidate, which asks whether it could win before it starts an election (rule Q2).
void term_become_pre_candidate(struct raft *r);
// Becomes a candidate in the next term.
void term_become_candidate(struct raft *r);
void term_become_leader(struct raft *r);
// Becomes a follower in the same term; the vote is retained.
void term_step_down(struct raft *r, enum raft_lease_end reason);

// Schedules the next election attempt.
void term_reset_election_timer(struct raft *r);
// Sets or clears the election deadline if this member has become or ceased to be a voter.
void term_on_configuration(struct raft *r);
// Restarts the election timer once the term and vote have been written to disk (rule Q13).
void term_on_stored(struct raft *r);
// These functions mark the start and the end of a recovery ("catch-up"), in which a member that has
// lost log entries receives them again from the leader (rule Q12).
void term_begin_catch_up(struct raft *r);
void term_end_catch_up(struct raft *r);
// Records that this member has committed an entry as leader, which makes it the cluster's most
// recent leader (rule Q12).
void term_on_leader_commit(struct raft *r);
// Records that this member was removed from the cluster, so that it stops campaigning (rule Q10).
void term_on_removed(struct raft *r);
// Handles a report that the leader has terminated. Its followers campaign at staggered times once
// its lease has expired.
void term_on_leader_down(struct raft *r);

// Returns whether this member heard from a leader too recently to grant a vote (leader stickiness,
// rule Q3).
bool term_is_sticky(const struct raft *r);

// Returns when a member that cannot campaign, such as an observer, forgets a silent leader: after
// 2 T, by which time every voter has done so. Returns RAFT_NEVER for any other member.
int64_t term_leader_timeout_ns(const struct raft *r);
// Forgets the leader once that time has come.
void term_poll_leader(struct raft *r);

#endif
