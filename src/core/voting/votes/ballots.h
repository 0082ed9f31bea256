// SPDX-License-Identifier: MIT
// Counts the votes for this node's latest claims and heartbeats (rules U3, U8).
#ifndef CORE_VOTING_VOTES_BALLOTS_H
#define CORE_VOTING_VOTES_BALLOTS_H

#include "core/base/engine_state.h"

// Discards all votes, so that no message sent until now can count.
void ballots_clear(struct engine *e);

// Adds this node's vote to a claim or heartbeat that it is sending. A message without that vote
// gets no ballot, and never counts.
void ballots_open(struct engine *e, const struct message *m);

// Counts a vote. Returns the send time of the message that it is for, or LONG_AGO_NS.
int64_t ballots_add_vote(struct engine *e, const struct message *vote);

// Returns the position of the newest message that counts, or -1.
int ballots_newest_counted(const struct engine *e);

// Returns when a message last reached exactly half of the votes, or LONG_AGO_NS.
int64_t ballots_half_ns(const struct engine *e);

// Decides whether the leader needs the witness (rule U5). `due_ns` is when its next heartbeat is or
// was due. Call only from a timer, when all votes have been read.
void ballots_review(struct engine *e, int64_t due_ns);

// Turns the operator's override on or off (rule U8).
void ballots_set_solo(struct engine *e, bool is_solo);

#endif
