// SPDX-License-Identifier: MIT
// The leader's side of log replication: appends, heartbeats, the commit index and the lease.
#ifndef RAFT_LEADER_H
#define RAFT_LEADER_H

#include "raft_state.h"

// Called when this member has won an election.
void leader_begin(struct raft *r);
// Appends an entry to the leader's log, which must have room for it (raft_log_has_capacity()).
void leader_append(struct raft *r, const struct raft_entry *entry);
// Updates the peer table after a configuration change.
void leader_on_configuration(struct raft *r);

void leader_receive_append_response(struct raft *r, const struct raft_message *m);
// Advances the commit index to the last entry of this term that a majority has stored (rule Q8).
void leader_advance_commit(struct raft *r, struct raft_effects *fx);
void leader_on_snapshot_sent(struct raft *r, uint64_t id);
// Called when the connection to the peer has broken. Schedules the unacknowledged entries for
// resending.
void leader_on_connection_lost(struct raft *r, uint64_t id);

// Makes the leader send heartbeats to all peers on the next timer input, without the usual wait.
void leader_request_round(struct raft *r);
// Starts a heartbeat round and returns true if a round is due.
bool leader_start_round(struct raft *r);
// Sends pending entries and heartbeats to the peers. `round` is true if a heartbeat round has just
// started.
void leader_send(struct raft *r, bool round, struct raft_effects *fx);
// Steps down if no majority has responded for one election timeout (rule Q5).
void leader_check_quorum(struct raft *r);
// Advances the recovery of peers that have lost stored data (rule Q12). The leader appends an empty
// log entry as a marker. When the marker is committed and such a peer has stored it, the peer
// counts towards majorities again.
void leader_poll_catch_ups(struct raft *r);
// Updates the detection of a stalled disk after a finished write (rule Q14). Call it before
// advancing the commit index.
void leader_on_stored(struct raft *r);
// Returns whether this member's disk is too slow for a leader (rule Q14).
bool leader_is_disk_stalled(const struct raft *r);

const struct progress *leader_progress(const struct raft *r, uint64_t id); // NULL: unknown peer
// Returns whether this member is the leader and has committed an entry of the current term.
bool leader_has_committed_in_term(const struct raft *r);
// Returns whether a majority of the current voters has promised to elect no other leader until this
// leader's lease ends. May be false just after the voters have changed.
bool leader_voters_back_lease(const struct raft *r);
// Returns whether a committed configuration excludes this member as a voter.
bool leader_is_removed(const struct raft *r);
// Returns the end of the lease, before which no other member can lead (rule Q5).
int64_t leader_lease_ns(const struct raft *r);
int64_t leader_due_ns(const struct raft *r);

#endif
