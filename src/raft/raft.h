// SPDX-License-Identifier: MIT
// The Raft state machine of one cluster member (Ongaro, "Consensus: Bridging Theory and Practice",
// 2014), with pre-vote, leader leases and single-server membership changes. The module is pure:
// time and randomness are passed in, effects are returned as data, and nothing is allocated.
// doc/strict.md defines the rules Q1 to Q15 that the comments cite. T is the election timeout.
#ifndef RAFT_RAFT_H
#define RAFT_RAFT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define RAFT_NEVER INT64_MAX // no deadline is set

enum {
    RAFT_VOTERS_MAX = 7,
    RAFT_MEMBERS_MAX = RAFT_VOTERS_MAX + 64, // voters and observers
    RAFT_ENTRY_MAX = 128 * 1024,             // maximum payload of a log entry, in bytes
};

// Exclusive upper bound of terms and log indexes. Messages with larger values are dropped.
#define RAFT_NUMBER_MAX (UINT64_C(1) << 53)

struct raft;

struct raft_member {
    uint64_t id; // random, chosen when the member's store is created; never 0
    bool votes;  // false: an observer (non-voting member)
};

struct raft_members {
    uint32_t count;
    struct raft_member list[RAFT_MEMBERS_MAX];
};

enum raft_entry_type {
    RAFT_COMMAND, // an application command
    RAFT_NOOP,    // the first entry of a leader's term
    RAFT_MEMBERS, // a new configuration (member list)
};

struct raft_entry {
    uint64_t term;
    enum raft_entry_type type;
    uint32_t len;
    const uint8_t *data;
};

// Metadata of an application snapshot, which covers all log entries up to `index`.
struct raft_snapshot {
    uint64_t index, term;
    struct raft_members members; // the configuration at `index`
};

struct raft_config {
    uint64_t id;
    // Election timeout T: a member grants no vote for this long after hearing from a leader (Q3).
    int64_t election_ns;
    // Caller-owned memory for the log: `headers_max` entry headers of raft_header_bytes() each, and
    // a payload buffer of `bytes_max` bytes.
    void *headers;
    uint32_t headers_max;
    uint8_t *bytes;
    uint32_t bytes_max;
    // Size limit of a batch of entries in one append, counting 16 bytes of overhead per entry. A
    // single entry may exceed the limit.
    uint32_t append_max;
    uint32_t (*random_u32)(void *context); // returns a uniform random number in [0, 2^32 - 1]
    void *random_context;
};

// The persistent state loaded from the store. Term, vote and snapshot are zero for a new member.
struct raft_saved {
    uint64_t term, vote;
    struct raft_snapshot snapshot;
    // The store was just created, so this member cannot have backed a leader's lease (Q4).
    bool is_new;
    int64_t promise_ns;  // Q11: the stored raft_promise_ns(); 0: none
    bool is_catching_up; // Q12: the stored raft_is_catching_up(), or the store has lost data
};

// --- Messages ------------------------------------------------------------------------------------

enum raft_message_type {
    RAFT_REQUEST_VOTE,  // RequestVote. index, index_term: the sender's last entry; round_ns
    RAFT_VOTE_RESPONSE, // RequestVote response. ok; round_ns is copied from the request
    // AppendEntries. index, index_term: the preceding entry; commit, round_ns, count, entries.
    // index_hint: the last entry that the receiver has acknowledged to this leader, or an entry
    // beyond every log, which restarts a catch-up (Q12).
    RAFT_APPEND,
    // AppendEntries response. If ok, the log is stored up to `index`. Otherwise the append at
    // `index` was rejected, and index_hint and index_term name the last entry at which the logs may
    // match.
    RAFT_APPEND_RESPONSE,
    RAFT_TIMEOUT_NOW,    // leadership transfer: the receiver must start an election at once
    RAFT_REMOVAL_NOTICE, // the receiver is not a member of the configuration at entry `index`
    RAFT_MESSAGE_TYPES,
};

struct raft_message {
    enum raft_message_type type;
    uint64_t from, to;
    uint64_t term; // the sender's term; in a pre-vote request, the term that the sender would start
    uint64_t index, index_term, index_hint;
    uint64_t commit;
    // The sender's clock at the start of the heartbeat round or vote request; the response echoes
    // the value. An append with 0 requests no response.
    int64_t round_ns;
    bool ok;
    bool is_pre_vote;    // Q2: a pre-vote, which does not change the receiver's state
    bool by_transfer;    // Q9: the election is part of a leadership transfer
    bool is_pair;        // Q12: the candidate led last, and the receiver is the only other voter
    bool is_legacy;      // the sender is of release 0.2.0, which knows neither Q11 nor Q12
    int64_t election_ns; // Q11: the sender's T, in an append response; 0: unknown
    // Q12: in an append response, the random id of the sender's catch-up. In an append, the id of a
    // catch-up that is complete. 0: none.
    uint32_t catch_up;
    uint32_t count; // number of entries from index + 1; the sender gets them from raft_entry()
    const struct raft_entry *entries; // set only in received messages
};

// --- Inputs --------------------------------------------------------------------------------------

enum raft_input_type {
    RAFT_IN_TIMER,    // the deadline has passed; an early timer is harmless
    RAFT_IN_MESSAGE,  // message: received from another member
    RAFT_IN_STORED,   // save: the changes reported by raft_unsaved() are durable
    RAFT_IN_PROPOSE,  // entry: propose a command
    RAFT_IN_READ,     // ticket: confirm leadership for a read; tickets increase by one
    RAFT_IN_CHANGE,   // change: propose a membership change
    RAFT_IN_TRANSFER, // id: transfer leadership to this voter; 0: to the most up-to-date voter
    // The leader's `snapshot` has arrived; `message` is an append without entries.
    RAFT_IN_SNAPSHOT,
    RAFT_IN_SNAPSHOT_SENT,   // id: sending the snapshot to this member has finished or failed
    RAFT_IN_COMPACT,         // index: a snapshot that covers the log up to this index is durable
    RAFT_IN_CONNECTION_LOST, // id: the connection to this member broke; messages in flight may be
                             // lost
    RAFT_IN_PEER_DOWN,       // id: a presence notification reports that this member has terminated
    RAFT_IN_STOP,            // this member is shutting down; a leader transfers leadership at once
};

// Changes that the caller must persist in one transaction: the current term and vote,
// raft_promise_ns(), raft_is_catching_up(), and the entries `from` to `last`, which replace all
// stored entries from `from` on. The caller may write fewer entries and report that by lowering
// `last`.
struct raft_save {
    uint64_t seq;
    uint64_t from, last;
};

enum raft_role { RAFT_VOTER, RAFT_OBSERVER, RAFT_NO_MEMBER };

struct raft_input {
    enum raft_input_type type;
    int64_t now_ns; // monotonic clock that keeps running while the host is suspended
    union {
        const struct raft_message *message;
        struct raft_save save;
        struct raft_entry entry;
        uint64_t ticket, id, index;
        struct {
            uint64_t id;
            enum raft_role role;
        } change;
    };
    const struct raft_snapshot *snapshot;
};

// --- Effects -------------------------------------------------------------------------------------

// Result of proposing a command, a membership change or a leadership transfer.
enum raft_result {
    RAFT_ACCEPTED,   // accepted; raft_effects.index is the index of a new entry
    RAFT_NOT_LEADER, // raft_leader() may know the leader
    RAFT_BUSY,       // the log is full until the next snapshot, or a transfer is in progress
    RAFT_TOO_LONG,   // the entry exceeds RAFT_ENTRY_MAX
    // Q7: the previous change is uncommitted, no entry of this term is committed, a leadership
    // transfer is in progress, or the new majority would need a voter that is catching up (Q12).
    RAFT_CHANGING,
    RAFT_NO_CHANGE,  // the member already has that role, or is not a valid transfer target
    RAFT_TOO_MANY,   // the limit of voters or members is reached
    RAFT_LAST_VOTER, // the change would leave no voter
    RAFT_REFUSED,    // for the caller's own checks of a change; raft_step() never returns it
};

enum raft_lease_end {
    RAFT_END_NONE,
    RAFT_END_LEASE,    // no majority responded in time
    RAFT_END_TERM,     // another member has a higher term
    RAFT_END_TRANSFER, // Q9: leadership transfer
    RAFT_END_REMOVED,  // this member is no longer a voter
    RAFT_END_DISK,     // Q14: this member's disk has stalled
};

enum raft_effect_type {
    // Transmit `send.message` once a save with a `seq` of at least `send.after` is durable.
    RAFT_SEND,
    RAFT_SEND_SNAPSHOT,    // id: send this member a snapshot, then report RAFT_IN_SNAPSHOT_SENT
    RAFT_INSTALL_SNAPSHOT, // replace the application state with the snapshot of this input
    RAFT_LEASE_ACQUIRED,   // Q5: lease acquired; this member is the only leader until `until_ns`
    RAFT_LEASE_RENEWED,    // the lease is extended to `until_ns`
    RAFT_LEASE_ENDED,      // why: the lease has ended
    RAFT_LEADER,           // id: the known leader has changed; 0: none
    RAFT_READS_READY,      // Q6: reads up to `ticket` may be served at the current commit index
    RAFT_READS_FAILED,     // all pending reads fail because this member is not the leader
    RAFT_MEMBERS_CHANGED,  // a new configuration is committed; see raft_members()
    RAFT_REMOVED,          // this member was removed from the cluster
    RAFT_SAFETY_VIOLATION, // text: a safety invariant is violated; this member must stop
};

struct raft_effect {
    enum raft_effect_type type;
    union {
        struct {
            struct raft_message message;
            uint64_t after;
        } send;
        int64_t until_ns;
        enum raft_lease_end why;
        uint64_t id, ticket;
        const char *text;
    };
};

// Exceeds the number of effects that a single step can produce; output_effect() checks the bound.
enum { RAFT_EFFECTS_MAX = 2 * RAFT_MEMBERS_MAX + 16 };

struct raft_effects {
    uint32_t count;
    enum raft_result result; // result of a proposal
    uint64_t index;          // log index of an accepted entry, which may still be overwritten
    struct raft_effect items[RAFT_EFFECTS_MAX];
};

// --- Interface -----------------------------------------------------------------------------------

size_t raft_bytes(void);        // size of struct raft
size_t raft_header_bytes(void); // size of one entry header

// Initializes a member in `memory`, which must have raft_bytes() bytes and maximum alignment.
// Before the first step, pass the stored entries that follow the snapshot to raft_restore(), in
// order.
struct raft *raft_init(void *memory, const struct raft_config *config,
                       const struct raft_saved *saved, int64_t now_ns);
// Returns false if the entry's term exceeds the saved term or the log is full.
bool raft_restore(struct raft *raft, const struct raft_entry *entry);

// Processes one input and fills `effects`. `now_ns` must never decrease.
void raft_step(struct raft *raft, const struct raft_input *input, struct raft_effects *effects);

// Returns the latest time for the next RAFT_IN_TIMER. A proposal makes the deadline immediate, so
// proposals from one event loop iteration are sent as a batch.
int64_t raft_deadline_ns(const struct raft *raft);

// Returns whether changes await persisting, and describes them in `save`. Only one transaction may
// be in progress: report RAFT_IN_STORED before starting the next.
bool raft_unsaved(const struct raft *raft, struct raft_save *save);

uint64_t raft_term(const struct raft *raft);
uint64_t raft_vote(const struct raft *raft);
uint64_t raft_leader(const struct raft *raft); // 0: unknown
// Returns whether this member is elected. Acting as leader also requires RAFT_LEASE_ACQUIRED.
bool raft_is_leader(const struct raft *raft);
uint64_t raft_committed(const struct raft *raft);  // the commit index
uint64_t raft_first(const struct raft *raft);      // index of the first entry in the log
uint64_t raft_last(const struct raft *raft);       // below raft_first() if the log is empty
uint64_t raft_bytes_used(const struct raft *raft); // payload bytes in the log
// `index` must lie between raft_first() and raft_last().
struct raft_entry raft_entry(const struct raft *raft, uint64_t index);

// Returns the expiry of this member's leader lease as of the last step (Q5), or 0 without a lease.
// The caller must compare the result with the clock before acting as leader.
int64_t raft_lease_until_ns(const struct raft *raft);

// Fills in the metadata for a snapshot taken after applying all entries up to `index`.
void raft_describe_snapshot(const struct raft *raft, uint64_t index,
                            struct raft_snapshot *snapshot);

// Returns the latest configuration in the log and reports whether that configuration is committed.
const struct raft_members *raft_members(const struct raft *raft, bool *committed);

// Reports a peer's match index (0 while it is catching up) and the time of its last response.
// Returns false if this member is not the leader or the peer is unknown.
bool raft_progress(const struct raft *raft, uint64_t id, uint64_t *match, int64_t *heard_ns);

// What the leader knows of another member's condition.
struct raft_peer {
    int64_t election_ns; // the peer's T; 0: no response yet, or a peer of release 0.2.0
    bool is_catching_up; // Q12
};

// Returns false if this member is not the leader or the peer is unknown.
bool raft_peer(const struct raft *raft, uint64_t id, struct raft_peer *peer);

// Q11: returns how long this member must withhold its vote after its next start.
int64_t raft_promise_ns(const struct raft *raft);
// Q12: returns whether this member has lost acknowledged data and counts towards no majority.
bool raft_is_catching_up(const struct raft *raft);
// Returns since when changes have awaited a transaction's end, or RAFT_NEVER if all are durable.
int64_t raft_unsaved_since_ns(const struct raft *raft);
// Q14: returns whether a transaction has been overdue for 3 T, and for at least 3 s.
bool raft_is_disk_stalled(const struct raft *raft, int64_t now_ns);

#endif
