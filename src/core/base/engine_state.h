// SPDX-License-Identifier: MIT
// The engine's state. Each part is written only by the file named in its PART() marker; all other
// files only read it. tests/parts checks this by compiling each file with the other parts const.
#ifndef CORE_BASE_ENGINE_STATE_H
#define CORE_BASE_ENGINE_STATE_H

#include "core/engine.h"
#include "ring.h"

#define SELF ((node_id)0) // this node's id: the first in the table, and never evicted

// Earlier than any real time, yet safe to subtract without overflow.
#define LONG_AGO_NS (INT64_MIN / 4)

enum phase {
    PHASE_DOWN,      // no link
    PHASE_LISTENING, // J1: no beacons until a ring is received or listening times out
    PHASE_RUNNING,
    PHASE_SILENT, // permanent: stopped, or duplicate name (J5)
};

enum turn_lease_state {
    TURN_LEASE_NONE,
    TURN_LEASE_PENDING,  // for one gap after this node's beacon
    TURN_LEASE_TAGGED,   // this node is the turn leader
    TURN_LEASE_RENEWING, // turn leader, and pending for the next turn (D2)
};

struct stored_value {
    size_t len;
    uint8_t cbor[VALUE_MAX_BYTES];
};

// --- This node -----------------------------------------------------------------------------------

struct self {
    bool enabled;
    struct stored_value value;
};

// J4: late timers.
struct suspend_state {
    int64_t armed_ns;         // the deadline set by the last step
    int64_t quiet_until_ns;   // no scheduled message is sent before this time (also J5)
    int64_t backlog_until_ns; // messages read before this time may have been queued
};

// Joining (J1) and duplicate names (J5).
struct join {
    enum phase phase;
    bool sent_init;         // an `init` was sent or scheduled at the last join
    bool sent_beacon;       // a beacon has been sent since the last join
    bool waits_for_pythons; // listening has been extended for Python nodes
    bool rival_starts;      // another node with this name has sent `init` since the join
    int init_echoes;        // own `init` messages that may still be echoed
    int64_t listen_start_ns;
    int64_t listen_end_ns;
    int64_t init_ns;  // M5: when to send `init`, unless another node does
    int64_t probe_ns; // when to probe for Python nodes
    int64_t rival_ns; // last beacon from another node with this name
};

// A beacon of this node, as it was sent.
struct sent_beacon {
    int64_t at_ns;
    bool lone; // the beacon named no other node
    struct stored_value value;
};

// This node's beacons.
struct own_beacons {
    int64_t due_ns; // when the next beacon is due
    struct sent_beacon last, previous;
    uint64_t contents; // hash of the last beacon, to recognize its echo (J5)
    uint64_t slot;     // slot of the last beacon
    bool alone;        // D2: this node was alone at its last beacon
};

// V1: usage of the current parameter set.
struct params_sync {
    uint32_t number;    // generation of the set: starts at 1, grows with each change
    bool is_running;    // this node, or a node that shares the set, has taken a turn with it
    bool is_shared;     // another node uses the same set
    bool logged_locked; // a conflict with the locked set has been logged
};

// Scheduled `vers` messages.
struct vers_schedule {
    int64_t vers_ns;      // V1: when to send this node's parameters
    int64_t introduce_ns; // M1: when to send an introduction
    bool introduce;       // M1: introduce this node with its next beacon or hist
    bool resigns;         // O2: resign in the next introduction
    int64_t last_vers_ns;
    int64_t last_end_ns; // last `vers` that reported not ready or handed the turn over
};

struct reported_events {
    uint64_t slot;       // hash of the last `slot` event
    uint64_t good_nodes; // hash of the last `good-node` event
    int64_t recover_ns;  // start of the rate limit window for `recover` events
    int recovers;        // `recover` events in that window
};

// --- Turns ---------------------------------------------------------------------------------------

// The current turn, as known here. The head's id is the first entry of the ring.
struct head {
    int64_t heard_ns;
    bool by_beacon;    // learned from the beacon, not from a hist
    bool lone;         // the beacon named only its sender (P1)
    bool in_time;      // the beacon was read promptly, not after a suspend
    bool again;        // the head also had the previous turn
    node_id follower;  // W2: the node that has announced an early takeover
    uint64_t contents; // hash of the beacon (F4)
    struct stored_value value;
};

struct turn {
    struct ring ring;
    struct ring before; // the ring before the head's beacon (F2)
    struct head head;
    uint64_t slot;          // number of turns that this node has seen begin
    int64_t pending_end_ns; // end of the pending gap of another node's turn
};

// E1: the node that entered the ring last, and how many turns ago.
struct ring_entry {
    node_id who;
    uint64_t turns_since;
    bool seen; // observed, not assumed; after an assumption other nodes may disagree
};

// The election order (E1, X1).
struct election_order {
    struct ring_entry entry, entry_before; // `entry_before`: before the head's beacon (F2)
    node_id expected;                      // the node that may enter in this slot, or NODE_ABSENT
    bool is_certain;                       // `expected` is based on an observed entry
    int64_t expected_by_ns;
    bool lost_draw; // X1: this node is expected, but lost the random draw
};

struct turn_lease {
    enum turn_lease_state state;
    uint64_t tag_slot;
    int64_t tag_end_ns, pending_end_ns;
    int64_t acked_ns;       // J3: send time of the last acknowledged packet
    int64_t sent_ns;        // J6: time of the last send that needs an acknowledgement
    bool is_late;           // J6: the last acknowledgement took longer than a gap
    int64_t request_ack_ns; // J3: when to request an acknowledgement
    int64_t awake_ns;       // Y1: when to check that this node is awake
    bool is_awake;          // Y1: the check passed, so the tag may outlast the next beacon
    bool may_inherit;       // H2: while pending, this node may inherit the previous turn
    bool is_successor;      // H2: the previous leader has named this node as successor
};

// W1: the latest beacons from the two most recent other senders.
struct holdoff {
    int64_t joined_ns; // when this node began to listen
    struct {
        node_id who;
        int64_t heard_ns;
    } last, before;
};

// Early hand-over (H2).
struct handover {
    int64_t since_ns;  // when the hand-over may start; NEVER: no hand-over
    node_id successor; // the successor named by the head, or NODE_ABSENT
};

// A scheduled hist (J1, F3).
struct hist_schedule {
    int64_t at_ns;
    bool old; // F3: send `ring`, from before a partition healed, not the current ring
    struct ring ring;
    struct stored_value value;
    int64_t sent_ns; // the last hist sent with this node as head
};

// --- Membership views ----------------------------------------------------------------------------

// The current view (S1).
struct view {
    int64_t number; // 0: no view yet
    char publisher[NAME_MAX_BYTES];
    size_t publisher_len;
    bool announced, announced_settled; // the view was sent or received; its last `settled` flag
    int64_t settled_ns;                // when another node last reported the view as settled
    bool logged_no_view;               // S1, S3: the reason for having no view has been logged
    bool is_wrong;                     // S1: the view lists a departed node and must be replaced
};

// The ranks of the current view, and member counts (S1).
struct ranks {
    uint32_t count;
    PART(ranks) node_id *ids; // in rank order; NODE_ABSENT: evicted
    uint32_t seen;            // members that this node sees, including itself
    uint32_t named;           // how many of those members the view lists
};

// S2: this node's index.
struct index {
    int64_t end_ns;         // expiry; NEVER: no index
    int64_t usable_ns;      // when all indexes of the previous view have expired
    int64_t changed_ns;     // last change of the view or the observed membership
    int64_t gave_up_ns;     // when this node gave up its last index
    int64_t heard_ns;       // last message from any node
    int64_t stale_until_ns; // messages read before this time may have been queued in the link
    int64_t view_due_ns;    // deadline for the current turn's view
    node_id view_of;        // the node that should send that view
    bool reported_settling;
};

// Timers for sending views (S1).
struct view_timer {
    int64_t sent_ns;     // when this node last sent a view
    int64_t due_ns;      // next publication; only while tagged
    int64_t response_ns; // when to answer a lower view with the current one
};

// Draining (S4).
struct drain {
    bool was_settled;     // the current view has been reported as settled
    int64_t settled_view; // the last view reported as settled
    bool awaits_unlisted; // an unknown node outside the view has yet to confirm
    bool undrained;       // the application has not yet stopped the work of an index
    bool has_stale_work;  // that work belongs to a view other than the current one
    int64_t due_ns;       // when to send `drained`; NEVER: not scheduled
    int64_t sent_ns;      // when `drained` was last sent
};

// Announced absence (S5).
struct absence {
    int64_t next_ns; // earliest time at which an absence may expire
};

// --- The steady leader ---------------------------------------------------------------------------

enum lease_state {
    LEASE_IDLE,
    LEASE_CLAIMING, // L2
    LEASE_LEADING,
    LEASE_STOPPING, // L7: the role has ended, and the lease is renewed while the service stops
};

// A claim or heartbeat sent by this node (L3).
struct renewal {
    int64_t sent_ns; // NEVER: no renewal
    int64_t end_ns;  // the resulting `until`, once the renewal counts
    int64_t seq, epoch;
    node_id deputy;
    bool is_late; // counts only when the deputy confirms it
};

struct lease {
    enum lease_state state;
    int64_t seq;                   // of the last lease message
    int64_t epoch, first_epoch;    // current epoch, and epoch at the start of the claim
    int64_t claimed_ns;            // when the first claim was sent
    bool is_forced, is_successor;  // forced claim (L6); claim as named successor (L5)
    int64_t sent_ns, send_ns;      // last lease message; next claim or heartbeat
    struct renewal counted;        // the renewal on which `until` is based
    struct renewal oldest, newest; // renewals not yet counted; `newest` is kept afterwards
    node_id confirmed_by;          // the last deputy that answered
    int64_t confirmed_seq;         // the newest heartbeat that this deputy has confirmed
    int64_t reported_ns, reported_epoch;
    node_id successor;     // L5: gets the role; NODE_ABSENT: no hand-over is planned
    int64_t confirm_by_ns; // NEVER: the successor has confirmed, or there is none
    bool retains;          // L7: keep the lease after the role ends
};

// L1: this node must not begin to lead before `end_ns`, because of one other process.
struct lease_wait {
    node_id who;
    uint64_t nonce;     // 0: any process of a named successor (L5)
    int64_t seq, epoch; // of the last message, or of the release that named the successor
    int64_t end_ns;
    int64_t gone_ns; // L6: when the process was reported as gone, or NEVER
    bool is_leader;  // the last message was a heartbeat whose timeout is not yet handled
};

// Enough for one leader and the claimants of a large collision.
enum { LEASE_WAITS_MAX = 8 };

struct lease_waits {
    struct lease_wait items[LEASE_WAITS_MAX];
    int64_t overflow_ns;      // latest end of the waits evicted from `items`
    int64_t resumed_ns;       // the last link-up or queue overrun
    int64_t missed_length_ns; // length of a lease that may have begun before `resumed_ns`
    int64_t length_ns;        // length of the last lease that this node saw or held
    node_id leader;           // sender of the last heartbeat; NODE_ABSENT: none, or this node
    uint64_t leader_nonce;
    int64_t leader_epoch;
    node_id deputy;  // the leader's deputy or named successor
    node_id resumer; // L9: the leader when the link went down
};

struct standby {
    int64_t blocked_ns;    // when this node last could not claim
    int64_t spread_ns;     // M5: random part of the claim delay; NEVER: not chosen yet
    int64_t timer_ns;      // the last timer at which no message was queued
    int64_t inherit_by_ns; // L5: deadline for claiming as the named successor
    int64_t wake_ns, offer_ns, relay_ns;
    int64_t response_seq, response_epoch; // of the message that an answer refers to
    bool owes_response;
};

// The fencing token (L8).
struct epoch {
    int64_t highest;       // highest of any heartbeat, received or reported
    int64_t of_heartbeats; // highest of the heartbeats that this node received or sent
    int64_t claimed;       // highest of all lease messages
    int64_t clock_offset_us;
};

// Compatibility with older nodes (O1 to O3).
struct legacy_steady {
    bool all_use_lease;    // the group is not mixed
    int64_t vers_ns;       // the last `vers` of older rules
    node_id named;         // leader named by the last view with `turn`, or NODE_ABSENT
    bool is_sure;          // this node is named, and no later view can have named another
    int64_t since_ns;      // when that name was first received
    int64_t last_named_ns; // when that name was last received
    int64_t other_ns;      // when a different name was last received
    int64_t report_ns;     // when to report an older node as the leader
    int64_t limit_ns;      // O2: upper bound on this node's `until`
    int64_t waits_end_ns;  // O3: no older node leads after this time
};

// --- The engine ----------------------------------------------------------------------------------

struct engine {
    PART(engine) struct engine_config config; // `value` and `params` are the initial ones
    PART(engine) int64_t now_ns;
    PART(engine) struct self self;
    PART(node_cache) struct nodes nodes; // other files own some fields of each node
    PART(params_sync) struct params params;
    PART(params_sync) struct params_sync params_sync;
    PART(suspend) struct suspend_state suspend;
    PART(join) struct join join;
    PART(beacon_send) struct own_beacons beacons;
    PART(vers) struct vers_schedule vers;
    PART(turn_events) struct reported_events reported;

    PART(beacon_recv) struct turn turn;
    PART(holdoff) struct holdoff holdoff;
    PART(order) struct election_order order;
    PART(turn_lease) struct turn_lease turn_lease;
    PART(handover) struct handover handover;
    PART(history) struct hist_schedule hist;

    PART(roster) struct view view;
    PART(ranks) struct ranks ranks;
    PART(index) struct index index;
    PART(view_timer) struct view_timer view_timer;
    PART(drain) struct drain drain;
    PART(absence) struct absence absence;

#if CORE_HAS_LEASE
    PART(lease) struct lease lease;
    PART(lease_waits) struct lease_waits lease_waits;
    PART(standby) struct standby standby;
    PART(epoch) struct epoch epoch;
    PART(legacy_steady) struct legacy_steady legacy;
#endif
};

#endif
