// SPDX-License-Identifier: MIT
// The leader's side of log replication: appends, heartbeats, the commit index and the lease.
#ifndef RAFT_LEAD_H
#define RAFT_LEAD_H

#include "raft_state.h"

// Called when this member has won an election.
void lead_begin(struct raft *r);
// Requires entries_has_room().
void lead_append(struct raft *r, const struct raft_entry *entry);
// Updates the peer table after a configuration change.
void lead_fit_roll(struct raft *r);

void lead_answered(struct raft *r, const struct raft_message *m);
// Q8: advances the commit index.
void lead_count(struct raft *r, struct raft_effects *fx);
void lead_snapshot_sent(struct raft *r, uint64_t id);
// The connection to the peer broke: resends the entries that were in flight.
void lead_lost(struct raft *r, uint64_t id);

// Requests a heartbeat round at the next timer.
void lead_want_round(struct raft *r);
// Starts a heartbeat round and returns true if a round is due.
bool lead_start_round(struct raft *r);
// `round`: a heartbeat round has just started.
void lead_send(struct raft *r, bool round, struct raft_effects *fx);
// Q5: steps down if no majority has responded for T.
void lead_check(struct raft *r);

const struct peer *lead_peer(const struct raft *r, uint64_t id); // NULL: unknown peer
bool lead_is_sure(const struct raft *r); // leader, and an entry of the current term is committed
bool lead_is_out(const struct raft *r); // a committed configuration excludes this member as a voter
int64_t lead_lease_ns(const struct raft *r); // Q5: no other member can be leader before this time
int64_t lead_due_ns(const struct raft *r);

#endif
