// SPDX-License-Identifier: MIT
// The current term, this member's vote and role in that term, the election deadline and leader
// stickiness.
#ifndef RAFT_TERM_H
#define RAFT_TERM_H

#include "raft_state.h"

void term_init(struct raft *r, const struct raft_saved *saved);

// Becomes a follower in a higher term that another member has started.
void term_begin(struct raft *r, uint64_t number);
// Votes for another member. No vote may have been cast in this term.
void term_vote(struct raft *r, uint64_t id);
// Q3: records contact with the leader, which renews leader stickiness for T, or for
// `at_least_ns` if that is longer.
void term_on_leader_contact(struct raft *r, uint64_t leader, int64_t at_least_ns);
// Q2: becomes a pre-candidate.
void term_become_pre_candidate(struct raft *r);
// Becomes a candidate in the next term.
void term_become_candidate(struct raft *r);
// Becomes the leader.
void term_become_leader(struct raft *r);
// Becomes a follower in the same term; the vote is retained.
void term_step_down(struct raft *r, enum raft_lease_end reason);

// Schedules the next election attempt.
void term_reset_election_timer(struct raft *r);
// Sets or clears the election deadline if this member has become or ceased to be a voter.
void term_on_configuration(struct raft *r);
// Q13: the term and vote have become durable, so the election timer starts again.
void term_on_stored(struct raft *r);
// Q12: this member has lost acknowledged data, or has regained it.
void term_begin_catch_up(struct raft *r);
void term_end_catch_up(struct raft *r);
// Q10: this member was removed and stops campaigning.
void term_on_removed(struct raft *r);
// The leader is reported down: its followers campaign at staggered times once its lease has
// expired.
void term_on_leader_down(struct raft *r);

// Q3: returns whether leader stickiness forbids granting a vote now.
bool term_is_sticky(const struct raft *r);

#endif
