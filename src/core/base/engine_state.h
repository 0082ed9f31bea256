// SPDX-License-Identifier: MIT
// The engine's state. Each part is written only by the file named in its PART() marker; all other
// files only read it. tests/lint/parts checks this by compiling each file with the other parts
// const.
#ifndef CORE_BASE_ENGINE_STATE_H
#define CORE_BASE_ENGINE_STATE_H

#include "core/engine.h"
#include "ring.h"

// The local node's id. Its entry is the first in the node table and is never evicted.
#define SELF ((node_id)0)

// A timestamp earlier than any real time. Subtracting it from the current time cannot overflow.
#define LONG_AGO_NS (INT64_MIN / 4)

enum phase {
    PHASE_DOWN, // the transport is not connected
    // The node has just joined and only listens, until a beacon or `hist` brings a ring or a
    // timeout passes (rule J1).
    PHASE_LISTENING,
    PHASE_RUNNING,
    PHASE_SILENT, // sends nothing ever again: it has stopped, or its name is taken (rule J5)
};

enum own_turn_state {
    OWN_TURN_IDLE,
    // This node has sent its beacon, and waits one gap in case a competing beacon is on its way
    // (rule W2).
    OWN_TURN_PENDING,
    OWN_TURN_HOLDING, // this node is the turn holder
    // This node holds the turn, and is pending through the beacon of its next one (rule D2).
    OWN_TURN_RENEWING,
};

struct stored_value {
    size_t len;
    uint8_t cbor[VALUE_MAX_BYTES];
};

// --- This node -----------------------------------------------------------------------------------

struct self {
    bool enabled;
    bool is_unhealthy; // the node withholds its value, and so is not ready (rule J2)
    struct stored_value value;
};

// State for detecting that the process was suspended, which shows as a late timer (rule J4).
struct suspend_state {
    int64_t armed_ns;       // when the engine's timer is supposed to fire next
    int64_t quiet_until_ns; // no scheduled message is sent before this time (rules J4, J5)
    // Messages read before this time may be outdated, because they queued up during a suspend.
    int64_t backlog_until_ns;
};

// State for joining the group (rule J1) and for detecting another node with the same name
// (rule J5).
struct join {
    enum phase phase;
    bool sent_init;   // this node has sent or scheduled its `init`
    bool has_joined;  // this node has joined at some time, although it may be disabled now
    bool sent_beacon; // this node has sent a beacon since it last joined
    // The listening has been extended until a Python node's next beacon is due (rule X1).
    bool waits_for_pythons;
    bool repeats_probe; // the query at `probe_ns` is the second one (rule X1)
    bool rival_starts;  // another node with the same name has started since this node joined
    int init_echoes;    // how many of this node's `init` messages the transport may still echo
    int64_t listen_start_ns;
    int64_t listen_end_ns;
    // When to send this node's delayed `init`. It is cancelled if another node sends one first
    // (rule M5).
    int64_t init_ns;
    int64_t probe_ns; // when to send the query that discovers Python nodes (rule X1)
    int64_t rival_ns; // when another process with the same name last sent a beacon
};

// A copy of a beacon that this node has sent.
struct sent_beacon {
    int64_t at_ns;
    bool is_lone; // the beacon named no predecessor
    struct stored_value value;
};

// This node's beacons: the next one's send time, and copies of the last two.
struct own_beacons {
    int64_t due_ns; // when this node will send its next beacon
    struct sent_beacon last, previous;
    // Hash of this node's last beacon, to recognize an echo or a duplicate of it (rule J5).
    uint64_t contents;
    uint64_t slot; // the slot of this node's last beacon
    // This node was alone at its last beacon: it knew no other node that might take a turn
    // (rule D2).
    bool was_alone;
};

// Tracks how widely the current group parameters are used. Of two sets with the same version, the
// more widely used one wins (rule V1).
struct params_sync {
    uint32_t number; // counts parameter changes, starting at 1
    bool is_running; // some node has sent a beacon with these parameters
    bool is_shared;  // another node uses the same parameters
    // The warning that another node's parameters differ from the locked local ones has been logged.
    bool logged_locked;
};

// Timers for `vers`, with which this node introduces itself and spreads its parameters.
struct vers_schedule {
    int64_t vers_ns;      // when to send this node's parameters (rule V1)
    int64_t introduce_ns; // when to introduce this node (rule M1)
    // Send `vers` just before this node's next beacon or `hist` (rule M1).
    bool introduce;
    // The only reason for introduce_ns is an `init` that this node received while it was listening.
    bool is_greeting;
    int64_t last_vers_ns;
    // When this node last announced that it is not ready, or named a successor (rule W1).
    int64_t last_end_ns;
};

struct reported_events {
    uint64_t slot;       // hash of the last `slot` event, to suppress a duplicate
    uint64_t good_nodes; // hash of the last `good-node` event, to suppress a duplicate
    int64_t recover_ns;  // start of the current window for rate-limiting `recover` events
    int recovers;        // number of `recover` events in the current rate limit window
};

// --- Turns ---------------------------------------------------------------------------------------

// What this node knows about the head, the first node of its ring, which has the current turn.
struct head {
    int64_t learned_ns;
    bool by_beacon; // this node knows of the turn from the head's own beacon, not from a `hist`
    bool is_lone;   // the beacon named no predecessor (rule P1)
    bool was_read_promptly; // the beacon was not read late (rule J4)
    bool is_repeat;         // the same node also held the previous turn
    // The node that has announced, with `follows`, that it replaces the head early (rule W2).
    node_id follower;
    uint64_t contents; // hash of the beacon, to recognize a duplicate (rule F4)
    struct stored_value value;
};

struct turn {
    struct ring ring;
    // The ring as it was before the head's turn began. It is restored if the head's beacon loses a
    // collision (rule F2).
    struct ring previous_ring;
    struct head head;
    uint64_t slot; // number of turns that this node has seen begin
    // When another node begins to hold the turn: one gap after its beacon.
    int64_t pending_end_ns;
};

// The last node that entered the ring, and how many turns ago (rule E1).
struct ring_entry {
    node_id who;
    uint64_t turns_since;
    // This node saw `who` enter the ring. If false, `who` is a guess, and other nodes may guess
    // differently.
    bool is_observed;
};

// State for choosing the outsider that enters the ring next (rules E1, X1).
struct schedule {
    // The last entry into the ring. `previous_entry` is its value from before the head's turn, and
    // is restored if the head's beacon loses a collision (rule F2).
    struct ring_entry entry, previous_entry;
    node_id expected; // the outsider that enters the ring next, or NODE_ABSENT
    bool is_certain;  // `expected` is based on observation, not on a guess
    int64_t expected_by_ns;
    // This node was due to enter the ring, but has randomly decided to wait. It does that only on a
    // ring with Python nodes, which enter at random (rule X1).
    bool lost_random_entry;
    bool seeks_python; // this node takes each turn twice (rule X1)
};

struct own_turn {
    enum own_turn_state state;
    uint64_t hold_slot;
    int64_t hold_end_ns, pending_end_ns;
    int64_t acked_ns;       // send time of the last acknowledged packet (rule J3)
    int64_t sent_ns;        // time of the last send that needs an acknowledgement (rule J6)
    bool is_late;           // the last acknowledgement took longer than a gap (rule J6)
    int64_t request_ack_ns; // when to request an acknowledgement (rule J3)
    int64_t awake_ns;       // when a timer checks that this process is not suspended (rule Y1)
    // The timer at `awake_ns` fired on time, so the process was not suspended and may finish its
    // turn (rule Y1).
    bool is_awake;
    // If the previous turn holder names this node as its successor, this node may hold the turn at
    // once, without the pending gap (rule H2).
    bool may_inherit;
    bool is_successor; // the previous turn holder has named this node as successor (rule H2)
};

// The last two other nodes that sent a beacon with a value, and when. This node must wait a minimum
// time after them before it sends its own (rule W1).
struct minimum_waits {
    int64_t joined_ns; // when this node joined the group and began to listen
    struct {
        node_id who;
        int64_t received_ns;
    } last, previous;
};

// State for replacing a turn holder early, because it has stopped or is gone (rule H2).
struct handover {
    int64_t since_ns;  // when the hand-over may start; NEVER: no hand-over
    node_id successor; // the successor that the head has named, or NODE_ABSENT
};

// A scheduled `hist`, which sends a ring to the other nodes (rules J1, F3).
struct hist_schedule {
    int64_t at_ns;
    // Set after two partitions have met. The `hist` then carries `ring`, this side's ring from
    // before the merge, instead of the current one (rule F3).
    bool is_after_merge;
    struct ring ring;
    struct stored_value value;
    int64_t sent_ns; // when this node, as head, last sent a `hist`
};

// --- Member lists --------------------------------------------------------------------------------

// The current member list: a numbered list of the group's members (rule S1).
struct view {
    int64_t number; // 0: no member list yet
    char publisher[NAME_MAX_BYTES];
    size_t publisher_len;
    // Whether this member list has been sent or received, and whether it was settled in that
    // message.
    bool announced, announced_settled;
    int64_t settled_ns;  // when the member list was last received as settled
    bool logged_no_view; // this node has logged why no member list can be built (rules S1, S3)
    bool is_wrong;       // the member list names a departed node and must be replaced (rule S1)
};

// The members' positions (ranks) in the current member list, and member counts (rule S1).
struct ranks {
    uint32_t count;
    // Node ids in list order; NODE_ABSENT for a node evicted from the table.
    PART(ranks) node_id *ids;
    uint32_t seen;  // number of members that this node knows to be present, including itself
    uint32_t named; // how many of the present members are also in the member list
};

// This node's index: its position in the member list, by which applications divide work (rule S2).
struct index {
    int64_t end_ns; // when the index expires; NEVER if this node has none
    // No new index is taken before this time, because other nodes may still use the indexes from
    // the previous member list.
    int64_t usable_ns;
    int64_t changed_ns;     // last change of the member list or the observed membership
    int64_t gave_up_ns;     // when this node gave up its last index
    int64_t heard_ns;       // when the last message from any node arrived
    int64_t stale_until_ns; // messages read before this time may have been queued for long
    int64_t view_due_ns;    // by when the head must have published its member list
    int64_t missed_ns;      // when a member list last failed to arrive
    node_id view_of;        // the node that should publish the current turn's member list
    bool reported_settling;
};

// Timers for sending member lists (rule S1).
struct view_timer {
    int64_t sent_ns;     // when this node last sent a member list
    int64_t due_ns;      // when to publish the member list next; set only for the turn holder
    int64_t response_ns; // when to respond to an outdated member list with the current one
};

// State for the safe reassignment of work: when the member list changes, each member confirms that
// it has stopped its old work before the new list settles (rule S4).
struct drain {
    bool was_settled;     // the current member list has been sent or received as settled
    int64_t settled_view; // number of the last member list that settled
    // A node that is not in the current member list may still be doing its old work.
    bool awaits_unlisted;
    bool undrained;      // the application has not yet reported that its work has stopped
    bool has_stale_work; // the application's work belongs to an earlier member list
    // When to send `drained`, or NEVER.
    int64_t due_ns;
    int64_t sent_ns; // when this node last sent `drained`
};

// State for members that have announced a planned absence (rule S5).
struct absence {
    int64_t next_ns; // earliest time at which an absence may expire
};

// The questions to members whose presence is in doubt (rule H4).
struct doubts {
    int64_t connected_ns;
    int64_t check_ns; // when to look for silent members and overdue responses
    int64_t ask_ns;   // when to send the questions that are due, or NEVER
    int64_t sent_ns;  // when this node last sent questions
    int64_t list_ns;  // by when a member list should follow the last `init`, or NEVER
    bool awaits_ack;
    bool has_list; // a member list has come on this connection
};

// --- The steady leader ---------------------------------------------------------------------------

enum lease_state {
    LEASE_IDLE,
    LEASE_CLAIMING, // this node has sent a claim, and waits for objections (rule L2)
    LEASE_LEADING,
    LEASE_STOPPING, // stepped down, but renews the lease until its service has stopped (rule L7)
    // Lost the role and no longer renews the lease, but releases it only when its service has
    // stopped (rule L7).
    LEASE_LAPSING,
};

// A claim or heartbeat that this node has sent to obtain or extend its lease (rule L3).
struct renewal {
    int64_t sent_ns; // NEVER if this entry is unused
    int64_t end_ns;  // the new end of the lease, if this renewal takes effect
    int64_t gap_ns;  // the group's gap at `sent_ns`
    int64_t seq, epoch;
    node_id deputy;
    // This heartbeat was sent so close to the lease's expiry that the deputy may already be taking
    // over. It extends the lease only if the deputy confirms it.
    bool is_late;
};

// This node's own lease. A "term" lasts from the first claim to the release.
struct lease {
    PART(lease) struct {
        enum lease_state state;
        int64_t epoch, first_epoch; // the current fencing token, and that of the term's first claim
        int64_t claimed_ns;         // when this node sent its first claim
        bool is_successor;          // the old leader has handed over to this node (L5)
        int64_t reported_ns, reported_epoch; // `until` and the epoch of the last event
        // The node to which this leader is handing over its role, or NODE_ABSENT (rule L5).
        node_id successor;
        int64_t confirm_by_ns; // deadline for the successor's confirmation, or NEVER
        // A node has asked to preempt this one. The application's `until` stays at this time, and
        // the role passes then; otherwise NEVER (rule L5).
        int64_t allowed_ns;
        // The work has stopped, and the release waits until this time for the deputy to confirm
        // that it can take over; otherwise NEVER (rule L11).
        int64_t release_ns;
        // The last time at which this node led without having known a member (rule L4).
        int64_t alone_ns;
        // A higher epoch that was only reported is exceeded at this time; otherwise NEVER (L8).
        int64_t overtake_ns;
        // The release has been sent, and is reported at this time at the latest; otherwise NEVER
        // (rule U9).
        int64_t linger_ns;
        // When this node last gave up a claim or role for lack of input, or LONG_AGO_NS (rule U6).
        int64_t unheard_ns;
        bool is_extended; // `confirm_by_ns` was extended for a successor that cannot lead yet
        bool has_met;     // this process has known another member
        bool retains;     // keep the lease after the role has ended, until the work stops (rule L7)
    };
    PART(renewal) struct {
        int64_t seq;              // sequence number of the last lease message sent
        int64_t sent_ns, send_ns; // when the last lease message was sent, and when the next is due
        struct renewal counted;   // the renewal that determines the current end of the lease
        // The oldest and the newest renewal that do not count yet. `newest` is not cleared when it
        // counts.
        struct renewal oldest, newest;
        int64_t lost_ns;       // send time of the last packet that the broker has not sent back
        node_id confirmed_by;  // the deputy that last confirmed a heartbeat
        int64_t confirmed_seq; // sequence number of the newest confirmed heartbeat
        int64_t confirmed_ns;  // when the last confirmation arrived; LONG_AGO_NS: no backing (L4)
    };
};

// What decides whether an idle node is passive (rule L2).
struct idleness {
    bool is_idle;         // the application has ROLE_USE_IDLE
    bool has_met_program; // some node has sent `work`
};

// The deputy that this leader's last heartbeat named (rule L11).
struct deputy {
    node_id who;
    int64_t asked_ns;     // since when a confirmation is outstanding, or NEVER
    int64_t confirmed_ns; // when the last confirmation arrived
    bool is_ready;        // the deputy could lead within gap/2, according to that confirmation
};

// Another process may hold a lease until `end_ns`, so this node must not begin to lead before then
// (rule L1).
struct lease_wait {
    node_id who;
    // Random id of the process that holds the lease. 0 if the entry is for the leader's chosen
    // successor, whose process id is unknown (rule L5).
    uint64_t nonce;
    int64_t seq, epoch; // sequence number and epoch of the last message about this lease
    int64_t end_ns;
    bool is_leader; // the process is a leader, and is to be marked as failed at `end_ns`
};

// How many leases of other processes are tracked: enough for one leader and many nodes that claim
// the role at the same time.
enum { LEASE_WAITS_MAX = 8 };

struct lease_waits {
    struct lease_wait items[LEASE_WAITS_MAX];
    int64_t overflow_ns; // latest expiry among the entries that were evicted from the full array
    int64_t resumed_ns;  // when the transport last connected or the receive queue overflowed
    // How long to wait after a reconnect, in case another node obtained a lease while this node
    // could not receive messages.
    int64_t missed_length_ns;
    int64_t length_ns; // length of the last lease that this node saw or held
    node_id leader;    // sender of the last heartbeat; NODE_ABSENT: none, or this node
    uint64_t leader_nonce;
    int64_t leader_epoch;
    node_id deputy; // the node that takes over first if the leader fails
    // The node that led before the connection was lost. It may claim the role first after the
    // reconnection (rule L9).
    node_id resumer;
};

struct standby {
    int64_t blocked_ns; // the last time at which this node was not allowed to claim the role
    // Random part of the delay before a claim; NEVER until it is chosen (rule M5).
    int64_t spread_ns;
    // When a timer last fired. Timers fire only while the receive queue is empty, so every unread
    // message arrived after this time.
    int64_t timer_ns;
    // The old leader has chosen this node as its successor. Until this time, this node may start to
    // lead without the usual wait (rule L5).
    int64_t inherit_by_ns;
    int64_t wake_ns, offer_ns, relay_ns;
    int64_t response_seq, response_epoch; // of the message that this node is responding to
    bool owes_response;
};

// Member heartbeats, on a transport without presence notifications (rule H5).
struct liveness {
    int64_t sent_ns;      // when this node last sent a lease message
    uint32_t promised_ms; // the time to its next one, as last promised, or 0
    int64_t check_ns;     // when to look for overdue members
    int64_t ask_ns;       // when to ask `suspect` to respond, or NEVER
    node_id suspect;
    uint32_t other_groups; // of this node, on the same transport
    bool is_asked;         // another member has asked this node to respond
    bool has_expired;      // some member has been overdue for too long
    bool is_volunteer;     // this node sends heartbeats although it is disabled
};

// The questions to silent members, and the roll call (rule H6).
struct silence {
    int64_t since_ns;    // silence counts from this time on
    int64_t check_ns;    // when to look for silent members
    int64_t called_ns;   // when another node's `init` last arrived
    int64_t response_ns; // when to respond to a roll call, or NEVER
    node_id target;      // the node that the next lease message asks, or NODE_ABSENT
    uint32_t suspicions; // the engine's count at the last check
};

// State for choosing epochs: fencing tokens that increase with each new leader (rule L8).
struct epoch {
    int64_t highest; // highest epoch of any leader, whether seen directly or reported by others
    int64_t of_heartbeats; // highest epoch in the heartbeats that this node received or sent
    int64_t claimed;       // highest epoch in any lease message, including failed claims
    int64_t clock_offset_us;
};

// --- Voting --------------------------------------------------------------------------------------

// The process that has this node's vote (rule U2).
struct promise {
    int64_t first_ns; // until then, a promise of this node's previous process may still run
    uint64_t nonce;
    int64_t seq; // the highest that this node has voted for
    int64_t end_ns;
};

enum { BALLOTS_MAX = 16 };

// The votes for this node's latest claims and heartbeats, oldest first (rule U3).
struct ballots {
    uint32_t count;
    int64_t seqs[BALLOTS_MAX], sent_ns[BALLOTS_MAX];
    int64_t voted_ns[BALLOTS_MAX]; // when the last vote arrived
    uint8_t votes[BALLOTS_MAX];    // a bit for each voter
    bool needs_witness;            // rule U5
    bool is_solo;                  // rule U8
};

enum witness_state { WITNESS_CLOSED, WITNESS_OPENING, WITNESS_OPEN };

// This node's connection to the witness (rule U4).
struct witness {
    enum witness_state state;
    int64_t opened_ns, accepted_ns;
    int64_t requested_ns;  // send time of the newest request
    int64_t answered_ns;   // send time of the newest request that has a response
    int64_t unanswered_ns; // since when a response is outstanding, or NEVER
    int64_t evicted_ns;    // when this node last lost a connection while it competed (rule U5)
    int64_t suspected_ns;  // since when another voter is known to hold the witness, or NEVER
    int64_t failed_ns;     // when `has_failed` was set
    bool is_shared;        // the witness has served two connections at once (rule U7)
    bool is_unreachable;   // the last probe has failed
    bool has_failed;       // the last attempt has failed, or its connection got no response
    bool gives_way;        // this node cannot serve (rule U5)
    uint32_t attempts;     // so far, which numbers the connections
};

enum { PROOF_DOUBLINGS_MAX = 4 };

enum proof_phase {
    PROOF_IDLE,
    PROOF_TAKING,    // the leader connects, and the deputy must lose its connection
    PROOF_HOLDING,   // the leader's connection must have outlasted the deputy's
    PROOF_RETURNING, // the deputy connects, and the leader must lose its connection
};

// The take-over test (rule U7).
struct proof {
    enum proof_phase phase;
    int64_t phase_ns;   // when the phase began
    int64_t retry_ns;   // no test begins earlier
    uint32_t taken;     // the connection that the deputy had when the test began
    uint32_t doublings; // of the time between tests that do not pass
    bool has_passed;    // on a follower: according to the leader
    // The deputy's newest vote: its process, its connection, and the send time of its heartbeat.
    uint64_t nonce;
    uint32_t connection;
    int64_t sent_ns;
};

// A claim or heartbeat of another process that awaits this node's vote.
struct vote_request {
    uint64_t nonce; // 0: none
    int64_t seq, epoch, read_ns;
    uint32_t for_ms;
    bool is_claim;
};

struct voter {
    bool has_started;
    struct vote_request request;
    int64_t answered_ns;          // when the witness last responded (rule U6)
    int64_t voted_ns[VOTERS_MAX]; // when each voter was last seen to vote
    int64_t standby_ns;           // when a vote last had `witness`
    uint32_t standby;             // the voter that sent it
    uint32_t cut_off;             // a bit for each voter whose last message had PROOF_UNREACHABLE
    uint32_t leader_unsafe;       // the UNSAFE_* flags of the last heartbeat
};

// --- The engine ----------------------------------------------------------------------------------

struct engine {
    PART(engine) struct engine_config config; // `value` and `params` are the initial ones
    PART(engine) int64_t now_ns;
    PART(engine) struct self self;
    // The table of known nodes. node_cache.c owns the table; other modules update per-node fields.
    PART(node_cache) struct nodes nodes;
    PART(params_sync) struct params params;
    PART(params_sync) struct params_sync params_sync;
    PART(suspend) struct suspend_state suspend;
    PART(join) struct join join;
    PART(beacon_send) struct own_beacons beacons;
    PART(vers) struct vers_schedule vers;
    PART(turn_events) struct reported_events reported;

    PART(beacon_recv) struct turn turn;
    PART(minimum_waits) struct minimum_waits minimum_waits;
    PART(schedule) struct schedule schedule;
    PART(own_turn) struct own_turn own_turn;
    PART(handover) struct handover handover;
    PART(hist_send) struct hist_schedule hist;

    PART(roster) struct view view;
    PART(ranks) struct ranks ranks;
    PART(index) struct index index;
    PART(view_timer) struct view_timer view_timer;
    PART(drain) struct drain drain;
    PART(absence) struct absence absence;

#if CORE_HAS_LEASE
    PART(shards) struct shards *shards; // NULL: this engine has no shards
    PART(doubt) struct doubts doubts;
    struct lease lease;
    PART(candidates) struct idleness idleness;
    PART(deputy) struct deputy deputy;
    PART(lease_waits) struct lease_waits lease_waits;
    PART(standby) struct standby standby;
    PART(liveness) struct liveness liveness;
    PART(silence) struct silence silence;
    PART(failure_detector) uint32_t suspicions; // grows whenever a node is to be asked (rule H6)
    PART(epoch) struct epoch epoch;
    PART(promise) struct promise promise;
    PART(ballots) struct ballots ballots;
    PART(witness) struct witness witness;
    PART(proof) struct proof proof;
    PART(voter) struct voter voter;
#endif
};

#endif
