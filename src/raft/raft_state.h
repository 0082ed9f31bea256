// SPDX-License-Identifier: MIT
// The internal state of a member. Each part is written only by the file named in its PART(); other
// files only read the part. tests/parts enforces this.
#ifndef RAFT_RAFT_STATE_H
#define RAFT_RAFT_STATE_H

#include "raft.h"
#include "raft_log.h"

#ifndef PART
#define PART(file)
#endif

// A time earlier than any real timestamp that can be subtracted without overflow.
#define LONG_AGO_NS (INT64_MIN / 4)

// The Raft role: follower, pre-candidate (Q2), candidate or leader.
enum raft_state { STATE_FOLLOWER, STATE_PRE_CANDIDATE, STATE_CANDIDATE, STATE_LEADER };

// Q1: the log and its persistence state. Every change to persistent state gets a sequence number.
struct durable_log {
    struct raft_log log;
    uint64_t seq;             // latest change
    uint64_t term_vote_seq;   // latest change of the term or vote
    uint64_t truncate_seq;    // latest log truncation
    uint64_t stored_seq;      // changes up to this number are durable
    uint64_t stored;          // log entries up to this index are durable
    int64_t unsaved_since_ns; // Q14: start of the wait for the next transaction; RAFT_NEVER: none
};

// The latest configuration (member list) in the log, committed or not (Q7).
struct configuration {
    uint64_t index; // index of the entry or snapshot that holds `members`
    struct raft_members members;
    bool was_voter;             // this member was a voter in the previous configuration
    struct raft_members before; // the configuration of the snapshot
};

struct term {
    uint64_t number, vote;
    uint64_t leader; // 0: unknown
    enum raft_state state;
    enum raft_lease_end end_reason; // why this member last lost leadership
    int64_t sticky_until_ns;        // end of leader stickiness (Q3, Q4)
    int64_t election_deadline_ns;   // election deadline; RAFT_NEVER for a non-voter or the leader
    bool is_removed;                // Q10: this member was notified of its removal
    bool is_campaign_open;          // Q13: votes for this member in this term can still elect it
    int64_t promise_ns;             // Q11: the longest T that a lease may rely on; persistent
    int64_t promise_end_ns;         // when the promises of the previous process have expired
    uint32_t catch_up;              // Q12: random id of the catch-up in progress; 0: none
    // Q12: this process has committed as leader, and has neither followed nor voted for another
    // member since.
    bool has_led_last;
};

// The votes collected in an election or a pre-vote.
struct tally {
    int64_t round_ns;       // when the votes were requested
    uint64_t self_vote_seq; // the self-vote counts once this change is durable; 0: counts already
    uint32_t count;
    uint64_t from[RAFT_VOTERS_MAX];
};

// Q13: an election stays open during the pre-vote for the next term, so each has a tally.
struct election {
    struct tally votes, pre_votes;
};

enum progress_mode {
    PROGRESS_PROBE,    // one append at a time, until the match index is found
    PROGRESS_PIPELINE, // appends are pipelined
    PROGRESS_SNAPSHOT, // the peer needs a snapshot
};

// The leader's replication state for another member.
struct progress {
    uint64_t id;
    enum progress_mode mode;
    uint64_t next;     // index of the next entry to send
    uint64_t match;    // the peer has stored the leader's log up to this index
    uint64_t reported; // the commit index last sent to the peer
    int64_t round_ns, heard_ns;
    int64_t progress_ns; // when `match` last advanced, or entries were sent with none in flight
    int64_t election_ns; // Q11: the peer's T; 0: unknown
    int64_t promised_ns; // Q11: a lease may rely on the peer until this time
    // Q12: the peer's latest catch-up, and the entry that must be committed without the peer.
    uint32_t catch_up;
    uint64_t barrier;     // 0: the peer counts towards majorities
    int64_t forgotten_ns; // the end of the promise that the peer made before the loss
    bool awaits_release;  // the peer has not yet learnt that its catch-up is complete
};

struct follower_state {
    uint64_t matched;      // the log matches the leader's up to this index
    uint64_t acknowledged; // the highest index acknowledged to this leader
    int64_t round_ns;      // the latest round received from this leader
    // Q11: the last interval between the rounds of a leader of release 0.2.0, and the T that the
    // intervals imply; 0: unknown.
    int64_t interval_ns, leader_election_ns;
};

struct leader_state {
    uint64_t first;          // index of this term's first entry
    int64_t elected_ns;      // when this member was elected
    int64_t quorum_round_ns; // latest heartbeat round acknowledged by a majority
    int64_t lease_ns;        // Q5: until when a majority has promised to elect no other member
    int64_t shortest_ns;     // Q11: the shortest T among this member and its peers
    int64_t outpaced_ns;     // Q14: since when the commit index is ahead of this member's disk
    int64_t round_ns;        // latest heartbeat round started
    int64_t due_ns;          // when the next round is due
    bool has_unsent;         // the next timer has messages to send
    uint32_t count;
    struct progress peers[RAFT_MEMBERS_MAX];
    uint64_t leaving; // Q10: id of a removed member that has not been notified yet
};

// Q6: a read waits for a heartbeat round that starts after the request. Reads are batched by round.
// `ticket` is the last read waiting for round `round_ns`, and `next_ticket` the last read waiting
// for the following round.
struct read_index {
    uint64_t ticket, next_ticket;
    int64_t round_ns;
};

// Q9: a leadership transfer in progress.
struct transfer {
    uint64_t to;              // the target; 0: no transfer
    bool is_timeout_now_sent; // RAFT_TIMEOUT_NOW was sent, which ends the lease for the rest of the
                              // term
    int64_t end_ns;           // when the transfer times out
};

// The state last reported to the application.
struct reported {
    int64_t until_ns; // lease expiry; 0: no lease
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
    PART(read_index) struct read_index reads;
    PART(follower) struct follower_state follower;
    PART(notify) struct reported reported;
};

#endif
