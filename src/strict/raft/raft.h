// SPDX-License-Identifier: MIT
// The Raft state machine of one cluster member (Ongaro, "Consensus: Bridging Theory and Practice",
// 2014), with pre-vote, leader leases and single-server membership changes. The module is pure:
// time and randomness are passed in, effects are returned as data, and nothing is allocated.
// doc/protocol/strict.md defines the rules Q1 to Q27 that the comments cite. T is the election
// timeout.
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
    uint64_t id; // the member's id: random, chosen when its store is created; never 0
    bool votes;  // the member is a voter; false: a non-voting observer
};

struct raft_members {
    uint32_t count;
    struct raft_member list[RAFT_MEMBERS_MAX];
};

enum raft_entry_type {
    RAFT_COMMAND, // an application command
    RAFT_NOOP,    // an empty entry, such as the first of a leader's term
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
    struct raft_members members; // the member list as of log index `index`
};

struct raft_config {
    uint64_t id;
    // Election timeout T: a member grants no vote for this long after hearing from a leader (rule
    // Q3).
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
    // True if the store or the cluster was just created, so the member may vote at once. After a
    // restart it must first wait, because a leader may still rely on it not voting for others (rule
    // Q4).
    bool is_new;
    // How long this member must refuse to vote after starting: the value of raft_promise_ns() that
    // the previous run stored, or 0 if none was stored (rule Q11).
    int64_t promise_ns;
    // The member has lost stored data, and has not yet received it again from a leader (rule Q12).
    bool is_catching_up;
};

// --- Messages ------------------------------------------------------------------------------------

enum raft_message_type {
    // Raft's RequestVote. `index` and `index_term` name the sender's last log entry, and `round_ns`
    // is the time of the request.
    RAFT_REQUEST_VOTE,
    // The response to RequestVote. `ok` grants the vote; `round_ns` is copied from the request.
    RAFT_VOTE_RESPONSE,
    // Raft's AppendEntries request, which carries `count` entries, `commit` and `round_ns`. `index`
    // and `index_term` identify the entry that precedes the new entries.
    //
    // `index_hint` is the last index that the receiver has acknowledged to this leader. A receiver
    // that lacks that entry knows that it has lost data, and starts a recovery. The leader can
    // force this by sending an impossibly high value (rule Q12).
    RAFT_APPEND,
    // The response to AppendEntries. If `ok`, the follower has stored the log up to `index`. If
    // not, it rejected the request with that `index`, and suggests where to retry: `index_hint` and
    // `index_term` identify the last entry that the two logs might share.
    RAFT_APPEND_RESPONSE,
    RAFT_TIMEOUT_NOW,    // leadership transfer: the receiver must start an election at once
    RAFT_REMOVAL_NOTICE, // tells the receiver that the member list at log index `index` excludes it
    RAFT_MESSAGE_TYPES,
};

struct raft_message {
    uint64_t from, to;
    uint64_t term; // the sender's term; in a pre-vote request, the term that the sender would start
    uint64_t index, index_term, index_hint;
    uint64_t commit;
    // The sender's clock at the start of the heartbeat round or vote request; the response echoes
    // the value. An append with 0 requests no response.
    int64_t round_ns;
    enum raft_message_type type;
    bool ok;
    // The message belongs to a pre-vote: before starting a real election, a member asks whether the
    // others would vote for it. A pre-vote changes no term and no vote (rule Q2).
    bool is_pre_vote;
    bool by_transfer; // the election is part of a leadership transfer (rule Q9)
    // Set in a vote request if the cluster has only two voters and the candidate was the last
    // leader. The receiver may then vote even while it is recovering from data loss (rule Q12).
    bool is_pair;
    // In an append response: the sender's election timeout (rule Q11).
    int64_t election_ns;
    // A random id that a member picks when it starts to recover from data loss; 0: none (rule Q12).
    // The member sends the id in its append responses while it recovers. The leader sends the id
    // back in an append to tell the member that the recovery is complete.
    uint32_t catch_up;
    // Number of entries, starting at log index `index` + 1; the sender gets them from raft_entry().
    uint32_t count;
    const struct raft_entry *entries; // the log entries of an append; set only in received messages
};

// --- Inputs --------------------------------------------------------------------------------------

enum raft_input_type {
    RAFT_IN_TIMER,    // the time from raft_deadline_ns() has passed; an early timer is harmless
    RAFT_IN_MESSAGE,  // `message` has arrived from another member
    RAFT_IN_STORED,   // the changes in `save`, reported by raft_unsaved(), are now durable
    RAFT_IN_PROPOSE,  // propose the command in `entry`
    RAFT_IN_READ,     // confirm leadership for the read numbered `ticket`; tickets increase by one
    RAFT_IN_CHANGE,   // propose the membership change in `change`
    RAFT_IN_TRANSFER, // transfer leadership to voter `id`, or to the most up-to-date voter if 0
    // A snapshot has arrived from the leader, and `snapshot` holds its metadata. `message` gives
    // the sender and its term, as an AppendEntries message without entries.
    RAFT_IN_SNAPSHOT,
    RAFT_IN_SNAPSHOT_SENT,   // sending the snapshot to member `id` has finished or failed
    RAFT_IN_COMPACT,         // a snapshot that covers the log up to `index` is durable
    RAFT_IN_CONNECTED,       // a connection to member `id` has been established
    RAFT_IN_CONNECTION_LOST, // the connection to member `id` broke; messages in flight may be lost
    RAFT_IN_PEER_DOWN,       // the transport reports that member `id` has terminated
    RAFT_IN_STOP,            // this member is shutting down; a leader transfers leadership at once
    RAFT_IN_RETAIN,          // `is_retained`: the application's work relies on the lease (rule Q25)
};

// Describes what the caller must write to disk, in one transaction:
//  - the current term and vote, and the values of raft_promise_ns() and raft_is_catching_up();
//  - the log entries `from` to `last`, which replace all stored entries from index `from` on.
// The caller may write fewer entries, and must then lower `last` to match.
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
        bool is_retained;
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
    RAFT_ACCEPTED,   // accepted; raft_effects.index is the log index of the new entry
    RAFT_NOT_LEADER, // this member is not the leader; raft_leader() may know which is
    RAFT_BUSY,       // the log is full until the next snapshot, or a transfer is in progress
    RAFT_TOO_LONG,   // the entry exceeds RAFT_ENTRY_MAX
    // A membership change must wait, for one of these reasons: the previous change is uncommitted,
    // no entry of this term is committed (rule Q7), a leadership transfer is in progress, or the
    // new majority would need a voter that is silent (rule Q27) or catching up (rule Q12).
    RAFT_CHANGING,
    RAFT_NO_CHANGE,  // the member already has that role, or is not a valid transfer target
    RAFT_TOO_MANY,   // the limit of voters or members is reached
    RAFT_LAST_VOTER, // the change would leave no voter
    // Available to callers that refuse a membership change for reasons of their own; raft_step()
    // never returns this value.
    RAFT_REFUSED,
};

enum raft_lease_end {
    RAFT_END_NONE,
    RAFT_END_LEASE,    // no majority responded in time
    RAFT_END_TERM,     // another member has a higher term
    RAFT_END_TRANSFER, // this member is handing leadership to another (rule Q9)
    RAFT_END_REMOVED,  // this member is no longer a voter
    RAFT_END_DISK,     // this member's disk has stalled (rule Q14)
};

enum raft_effect_type {
    // Send `send.message` to another member. The term and vote that the message depends on must be
    // on disk first, so wait until a save whose `seq` is at least `send.after` has completed.
    RAFT_SEND,
    RAFT_SEND_SNAPSHOT,    // send a snapshot to member `id`, then report RAFT_IN_SNAPSHOT_SENT
    RAFT_INSTALL_SNAPSHOT, // replace the application state with the received snapshot
    // Lease acquired; this member is the only leader until `until_ns` (rule Q5).
    RAFT_LEASE_ACQUIRED,
    RAFT_LEASE_RENEWED, // the leader's lease is extended to `until_ns`
    RAFT_LEASE_ENDED,   // the leader's lease has ended, for the reason in `why`
    RAFT_LEADER,        // the known leader has changed to member `id`; 0: none
    RAFT_READS_READY,   // reads up to `ticket` may be served at the current commit index (rule Q6)
    RAFT_READS_FAILED,  // all pending reads fail because this member is not the leader
    RAFT_MEMBERS_CHANGED, // a new configuration is committed; see raft_members()
    RAFT_REMOVED,         // this member was removed from the cluster
    // The safety invariant named in `text` is violated; this member must stop.
    RAFT_SAFETY_VIOLATION,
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

// The capacity of the effect list. It exceeds the number of effects that a single step can produce;
// output_effect() checks the bound.
enum { RAFT_EFFECTS_MAX = 2 * RAFT_MEMBERS_MAX + 16 };

struct raft_effects {
    uint32_t count;
    enum raft_result result; // whether the proposal in the input was accepted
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
// Adds a stored entry to the log at start-up. Returns false if the entry's term exceeds the saved
// term or the log is full.
bool raft_restore(struct raft *raft, const struct raft_entry *entry);

// Processes one input and fills `effects`. `now_ns` must never decrease.
void raft_step(struct raft *raft, const struct raft_input *input, struct raft_effects *effects);

// Returns the time by which the caller must call raft_step() with RAFT_IN_TIMER. After a proposal
// that time is "now": the timer step sends all proposals of one event loop iteration together.
int64_t raft_deadline_ns(const struct raft *raft);

// Returns whether changes await persisting, and describes them in `save`. Only one transaction may
// be in progress: report RAFT_IN_STORED before starting the next.
bool raft_unsaved(const struct raft *raft, struct raft_save *save);

uint64_t raft_term(const struct raft *raft);
uint64_t raft_vote(const struct raft *raft);
uint64_t raft_leader(const struct raft *raft); // returns the leader's id; 0: unknown
// Returns whether this member is elected. Acting as leader also requires RAFT_LEASE_ACQUIRED.
bool raft_is_leader(const struct raft *raft);
uint64_t raft_committed(const struct raft *raft); // the commit index
uint64_t raft_first(const struct raft *raft);     // returns the first log index in memory
// Returns the last log index, which is below raft_first() if the log is empty.
uint64_t raft_last(const struct raft *raft);
uint64_t raft_bytes_used(const struct raft *raft); // payload bytes in the log
// Returns the log entry at `index`, which must lie between raft_first() and raft_last().
struct raft_entry raft_entry(const struct raft *raft, uint64_t index);

// Returns when this member's lease as leader expires, as of the last raft_step() (rule Q5), or 0
// without a lease. The caller must compare the result with the clock before acting as leader.
int64_t raft_lease_until_ns(const struct raft *raft);

// Returns whether a leadership transfer is in progress. The lease may then end at any moment.
bool raft_is_transferring(const struct raft *raft);

// Returns the voter `id`, or the most up-to-date voter if `id` is 0, provided that it can campaign
// and has acknowledged a heartbeat sent at `since_ns` or later (rule Q25). Otherwise returns 0.
uint64_t raft_successor(const struct raft *raft, uint64_t id, int64_t since_ns);

// Fills in the metadata for a snapshot taken after applying all entries up to `index`.
void raft_describe_snapshot(const struct raft *raft, uint64_t index,
                            struct raft_snapshot *snapshot);

// Returns the latest configuration in the log and reports whether that configuration is committed.
const struct raft_members *raft_members(const struct raft *raft, bool *committed);

// Returns a silent or recovering voter without which the leader could not commit the change of
// member `id` to `role`, or 0 if there is none (rule Q27).
uint64_t raft_missing_voter(const struct raft *raft, uint64_t id, enum raft_role role);

// Reports the highest log index that a peer is known to have stored (0 while it is catching up
// after data loss), and the time of its last response. Returns false if this member is not the
// leader or the peer is unknown.
bool raft_progress(const struct raft *raft, uint64_t id, uint64_t *match, int64_t *heard_ns);

// The leader's information about another member.
struct raft_peer {
    // The peer's election timeout; 0: no response yet.
    int64_t election_ns;
    bool is_catching_up; // the peer has lost stored data and is regaining it (rule Q12)
};

// Fills in `peer` for member `id`. Returns false if this member is not the leader or the peer is
// unknown.
bool raft_peer(const struct raft *raft, uint64_t id, struct raft_peer *peer);

// Returns how long this member must refuse to vote after its next restart. The caller must store
// the value, and pass it back in struct raft_saved (rule Q11).
int64_t raft_promise_ns(const struct raft *raft);
// Returns whether this member has lost acknowledged data and counts towards no majority (rule Q12).
bool raft_is_catching_up(const struct raft *raft);
// Returns whether a disk write has been pending for three election timeouts, and for at least 3 s
// (rule Q14).
bool raft_is_disk_stalled(const struct raft *raft, int64_t now_ns);

#endif
