// SPDX-License-Identifier: MIT
// The leader's side of log replication: appends, heartbeats, the commit index and the lease.
#ifndef RAFT_LEADER_H
#define RAFT_LEADER_H

#include "raft_state.h"

// Called when this member has won an election.
void leader_begin(struct raft *r);
// Requires raft_log_has_capacity().
void leader_append(struct raft *r, const struct raft_entry *entry);
// Updates the peer table after a configuration change.
void leader_on_configuration(struct raft *r);

void leader_receive_append_response(struct raft *r, const struct raft_message *m);
// Q8: advances the commit index.
void leader_advance_commit(struct raft *r, struct raft_effects *fx);
void leader_on_snapshot_sent(struct raft *r, uint64_t id);
// The connection to the peer broke: resends the entries that were in flight.
void leader_on_connection_lost(struct raft *r, uint64_t id);

// Requests a heartbeat round at the next timer.
void leader_request_round(struct raft *r);
// Starts a heartbeat round and returns true if a round is due.
bool leader_start_round(struct raft *r);
// `round`: a heartbeat round has just started.
void leader_send(struct raft *r, bool round, struct raft_effects *fx);
// Q5: steps down if no majority has responded for T.
void leader_check_quorum(struct raft *r);
// Q12: appends the barrier for a peer that is catching up, and ends each complete catch-up.
void leader_poll_catch_ups(struct raft *r);
// Q14: called before the commit index is advanced for a finished transaction.
void leader_on_stored(struct raft *r);
// Q14: returns whether this member's disk is too slow for a leader.
bool leader_is_disk_stalled(const struct raft *r);

const struct progress *leader_progress(const struct raft *r, uint64_t id); // NULL: unknown peer
// Returns whether this member is the leader and has committed an entry of the current term.
bool leader_has_committed_in_term(const struct raft *r);
// Returns whether a committed configuration excludes this member as a voter.
bool leader_is_removed(const struct raft *r);
int64_t leader_lease_ns(const struct raft *r); // Q5: no other member can be leader before this time
int64_t leader_due_ns(const struct raft *r);

#endif
