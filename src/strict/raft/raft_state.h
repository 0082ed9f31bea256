// SPDX-License-Identifier: MIT
// The internal state of one Raft member. In struct raft, each field is marked PART(name): only
// name.c may modify that field, while any file may read it. The script tests/lint/parts checks
// this.
#ifndef RAFT_RAFT_STATE_H
#define RAFT_RAFT_STATE_H

#include "raft.h"
#include "raft_log.h"

#ifndef PART
#define PART(file)
#endif

// A timestamp earlier than any real one. Subtracting it from the current time does not overflow.
#define LONG_AGO_NS (INT64_MIN / 4)

// The Raft role: follower, pre-candidate (rule Q2), candidate or leader.
enum raft_state { STATE_FOLLOWER, STATE_PRE_CANDIDATE, STATE_CANDIDATE, STATE_LEADER };

// The log and its persistence state (rule Q1). Every change to persistent state gets a sequence
// number.
struct durable_log {
    struct raft_log log;
    uint64_t seq;           // sequence number of the latest change
    uint64_t term_vote_seq; // sequence number of the latest change of the term or vote
    uint64_t truncate_seq;  // sequence number of the latest log truncation
    uint64_t stored_seq;    // changes up to this sequence number are durable
    uint64_t stored;        // log entries up to this index are durable
    // The time since which changes have been waiting for a disk write; RAFT_NEVER if all changes
    // are on disk (rule Q14).
    int64_t unsaved_since_ns;
};

// The latest configuration (member list) in the log, committed or not (rule Q7).
struct configuration {
    uint64_t index; // log index of the entry or snapshot that holds `members`
    struct raft_members members;
    bool was_voter;             // this member was a voter in the previous member list
    struct raft_members before; // the member list of the snapshot that precedes the log
};

struct term {
    uint64_t number, vote;
    uint64_t leader; // id of this term's leader; 0: unknown
    enum raft_state state;
    enum raft_lease_end end_reason; // why this member last lost leadership
    // Until this time, recent contact with a leader forbids voting for another member (rules Q3,
    // Q4).
    int64_t sticky_until_ns;
    // When to start an election; RAFT_NEVER for a non-voter or the leader.
    int64_t election_deadline_ns;
    bool is_removed;       // this member was notified of its removal (rule Q10)
    bool is_campaign_open; // votes that arrive for this term can still elect this member (rule Q13)
    // How long this member must refuse to vote after a restart; stored on disk. Normally this is
    // the election timeout. If that was shortened, the old value stays here for as long as a
    // leader's lease may depend on it (rule Q11).
    int64_t promise_ns;
    // Until this time, a leader may still count on this member not voting for anyone else, because
    // of a heartbeat that the member acknowledged before it restarted.
    int64_t promise_end_ns;
    // Random id of this member's running recovery from data loss; 0: none (rule Q12).
    uint32_t catch_up;
    // True if this member was the cluster's most recent leader (rule Q12). Set when it commits an
    // entry as leader; cleared when it restarts, follows another leader or votes for another
    // member.
    bool has_led_last;
};

// The votes collected in an election or a pre-vote.
struct tally {
    int64_t round_ns; // when the votes were requested
    // The sequence number of the pending disk write that stores the candidate's vote for itself; 0
    // once the write has finished. That vote counts only when it is on disk.
    uint64_t self_vote_seq;
    bool by_transfer; // the election is part of a leadership transfer (rule Q9)
    uint32_t count;
    uint64_t from[RAFT_VOTERS_MAX];
};

// The votes that this member has received in its election and in its pre-vote (trial election).
// They are counted separately, because a late vote can still win the election after the next
// pre-vote has begun (rule Q13).
struct election {
    struct tally votes, pre_votes;
};

enum progress_mode {
    PROGRESS_PROBE,    // send one append at a time, until the point where the logs match is found
    PROGRESS_PIPELINE, // send appends without waiting for responses
    // The peer needs a snapshot, because its next entries are no longer in the log.
    PROGRESS_SNAPSHOT,
};

// The leader's replication state for another member.
struct progress {
    uint64_t id;
    enum progress_mode mode;
    uint64_t next;     // log index of the next entry to send
    uint64_t match;    // the peer has stored the leader's log up to this index
    uint64_t reported; // the commit index last sent to the peer
    int64_t round_ns, heard_ns;
    // The time from which the leader measures the timeout for resending entries. Reset when the
    // peer acknowledges new entries, and when entries are sent while none are in flight.
    int64_t progress_ns;
    int64_t election_ns; // the peer's election timeout; 0: unknown (rule Q11)
    // Until this time, the leader can rely on the peer not voting for another member (rule Q11).
    int64_t promised_ns;
    // The random id that the peer chose for its latest recovery from data loss (rule Q12).
    uint32_t catch_up;
    // Nonzero while the peer is recovering from data loss and is left out of majorities: the index
    // of the log entry that the other members must commit before the peer counts again.
    uint64_t barrier;
    // For a peer that has lost its data: until when it had promised to elect no other leader. The
    // peer has forgotten that promise, so the leader does not end its recovery before this time.
    int64_t forgotten_ns;
    // True if the peer's last response said that it is recovering from data loss. The peer keeps
    // saying so until the leader tells it that the recovery is complete.
    bool awaits_release;
    bool is_disconnected; // the connection has broken since the peer's last response (rule Q27)
};

struct follower_state {
    uint64_t matched;      // this member's log matches the leader's up to this log index
    uint64_t acknowledged; // the highest log index acknowledged to this leader
    int64_t round_ns;      // start time of the latest heartbeat round received from this leader
};

struct leader_state {
    uint64_t first;     // log index of this term's first entry
    int64_t elected_ns; // when this member was elected
    // Start time of the latest heartbeat round that a majority has acknowledged.
    int64_t quorum_round_ns;
    int64_t lease_ns;    // until when a majority has promised to elect no other member (rule Q5)
    int64_t shortest_ns; // the shortest election timeout among this member and its peers (rule Q11)
    // Since when the leader's own disk has been lagging, that is, lacking entries that the other
    // members have already committed; RAFT_NEVER if it is not lagging (rule Q14).
    int64_t outpaced_ns;
    int64_t round_ns; // start time of the latest heartbeat round
    int64_t due_ns;   // when the next heartbeat round is due
    bool has_unsent;  // messages are waiting to be sent at the next timer step
    uint32_t count;
    struct progress peers[RAFT_MEMBERS_MAX];
    uint64_t leaving; // id of a removed member that has not been notified yet (rule Q10)
};

// The linearizable reads that wait for a majority to confirm that this member still leads. Only a
// heartbeat sent after a read arrived can confirm that (rule Q6). Reads are numbered consecutively:
// those up to `ticket` wait for the heartbeat sent at `round_ns`, and those up to `next_ticket`
// wait for the next heartbeat.
struct read_index {
    uint64_t ticket, next_ticket;
    int64_t round_ns;
};

// A leadership transfer in progress (rule Q9).
struct transfer {
    uint64_t to; // id of the member that is to become leader; 0: no transfer
    // The chosen successor has been told to start an election. It may win at any moment, so this
    // member must not act as leader again in this term.
    bool is_timeout_now_sent;
    int64_t end_ns; // when the transfer times out
};

// The state last reported to the application.
struct reported {
    int64_t until_ns; // when the leader's lease expires; 0: no lease
    uint64_t leader, members;
    bool is_removed;
};

struct raft {
    PART(raft) struct raft_config config;
    PART(raft) int64_t now_ns;
    PART(raft_log) struct durable_log durable;
    PART(configuration) struct configuration configuration;
    PART(term) struct term term;
    PART(raft_log) uint64_t committed;
    PART(election) struct election election;
    PART(leader) struct leader_state leader;
    PART(transfer) struct transfer transfer;
    PART(transfer) bool is_retained; // the application's work relies on the lease (rule Q25)
    PART(read_index) struct read_index reads;
    PART(follower) struct follower_state follower;
    PART(notify) struct reported reported;
};

#endif
