// SPDX-License-Identifier: MIT
// The engine's state. Each part is written only by the file named in its PART() marker; all other
// files only read it. tests/parts checks this by compiling each file with the other parts const.
#ifndef CORE_BASE_ENGINE_STATE_H
#define CORE_BASE_ENGINE_STATE_H

#include "core/engine.h"
#include "ring.h"

#define SELF ((node_id)0) // this node's id: the first in the table, and never evicted

// A timestamp earlier than any real time. Subtracting it from the current time cannot overflow.
#define LONG_AGO_NS (INT64_MIN / 4)

enum phase {
    PHASE_DOWN, // the transport is not connected
    // The node has just joined and only listens, until it learns who leads or a timeout passes
    // (rule J1).
    PHASE_LISTENING,
    PHASE_RUNNING,
    PHASE_SILENT, // sends nothing ever again: it has stopped, or its name is taken (rule J5)
};

enum turn_lease_state {
    TURN_LEASE_NONE,
    // Has sent its beacon, and waits one gap (the maximum latency) for a competing beacon.
    TURN_LEASE_PENDING,
    TURN_LEASE_TAGGED, // this node holds the turn
    // This node is the current leader and has already announced its next turn (rule D2).
    TURN_LEASE_RENEWING,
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

// State for detecting that the process was suspended, which shows as a late timer (rule J4).
struct suspend_state {
    int64_t armed_ns;         // the deadline set by the last step
    int64_t quiet_until_ns;   // no scheduled message is sent before this time (rules J4, J5)
    int64_t backlog_until_ns; // until this time, received messages may be old ones from the queue
};

// Joining (rule J1) and duplicate names (rule J5).
struct join {
    enum phase phase;
    bool sent_init;         // this node has sent or scheduled its join message
    bool sent_beacon;       // this node has sent a beacon since it last joined
    bool waits_for_pythons; // the wait after joining was extended for slower Python peers
    bool rival_starts;      // another node with the same name has started since this node joined
    int init_echoes;        // how many of this node's `init` messages the transport may still echo
    int64_t listen_start_ns;
    int64_t listen_end_ns;
    // When to send this node's delayed join message. Another newcomer's message cancels it (rule
    // M5).
    int64_t init_ns;
    int64_t probe_ns; // when to send the message that discovers Python peers
    int64_t rival_ns; // when another node with the same name last sent a beacon
};

// A copy of a beacon (the message that starts a turn as leader) that this node has sent.
struct sent_beacon {
    int64_t at_ns;
    bool lone; // the beacon's list of recent leaders contained only this node
    struct stored_value value;
};

// The send schedule and recent history of this node's beacons, the messages that start its turns.
struct own_beacons {
    int64_t due_ns; // when the next beacon is due
    struct sent_beacon last, previous;
    uint64_t contents; // hash of the last beacon, to recognize its echo (rule J5)
    uint64_t slot;     // number of the turn that the last beacon started
    bool alone;        // this node knew of no other possible leader at its last beacon (rule D2)
};

// Tracks how widely the current parameter set is used, which decides between conflicting sets (rule
// V1).
struct params_sync {
    uint32_t number;    // generation of the set: starts at 1, grows with each change
    bool is_running;    // this node, or a node that shares the set, has taken a turn with it
    bool is_shared;     // another node uses the same set
    bool logged_locked; // a conflict with the locked set has been logged
};

// Timers for the `vers` status messages, which announce this node and its parameters.
struct vers_schedule {
    int64_t vers_ns;      // when to send this node's parameters (rule V1)
    int64_t introduce_ns; // when to announce this node to newcomers (rule M1)
    bool introduce;       // announce this node before its next beacon or history message (rule M1)
    bool resigns; // the next status message reports that this node resigned as leader (rule O2)
    int64_t last_vers_ns;
    // When this node last announced that it is not ready or hands its turn over.
    int64_t last_end_ns;
};

struct reported_events {
    uint64_t slot;       // hash of the last `slot` event, to suppress a duplicate
    uint64_t good_nodes; // hash of the last `good-node` event, to suppress a duplicate
    int64_t recover_ns;  // start of the current window for rate-limiting `recover` events
    int recovers;        // number of `recover` events in the current rate limit window
};

// --- Turns ---------------------------------------------------------------------------------------

// What this node knows about the current turn. The turn holder's id is the first entry of the turn
// order.
struct head {
    int64_t heard_ns;
    bool by_beacon;    // learned from the holder's own beacon, not from a history message
    bool lone;         // the beacon named only its sender (rule P1)
    bool in_time;      // the beacon was read promptly, not after a suspend
    bool again;        // the same node also held the previous turn
    node_id follower;  // the node that has announced that it will cut this turn short (rule W2)
    uint64_t contents; // hash of the beacon, to recognize a duplicate (rule F4)
    struct stored_value value;
};

struct turn {
    struct ring ring;
    // The turn order before this turn, restored if the turn loses a collision (rule F2).
    struct ring before;
    struct head head;
    uint64_t slot; // number of turns that this node has seen begin
    // When another node's turn takes effect, one gap (the maximum latency) after its beacon.
    int64_t pending_end_ns;
};

// Records the last node that joined the leader rotation, and how many turns ago (rule E1).
struct ring_entry {
    node_id who;
    uint64_t turns_since;
    bool seen; // observed directly; if false, `who` is a guess that other nodes may not share
};

// State for choosing the next node that joins the leader rotation (rules E1, X1).
struct election_order {
    // The last node that joined the rotation. `entry_before` is a backup, restored if the current
    // turn is undone (rule F2).
    struct ring_entry entry, entry_before;
    node_id expected; // the node that joins the leader rotation next, or NODE_ABSENT
    bool is_certain;  // `expected` is based on observation, not on a guess
    int64_t expected_by_ns;
    // This node skips its chance to join the rotation. Groups with Python peers decide that at
    // random (rule X1).
    bool lost_draw;
};

struct turn_lease {
    enum turn_lease_state state;
    uint64_t tag_slot;
    int64_t tag_end_ns, pending_end_ns;
    int64_t acked_ns; // send time of the last acknowledged packet (rule J3)
    int64_t sent_ns;  // time of the last send that needs an acknowledgement (rule J6)
    bool is_late; // the last acknowledgement took longer than a gap (the maximum latency; rule J6)
    int64_t request_ack_ns; // when to request an acknowledgement (rule J3)
    int64_t awake_ns;       // when a timer checks that this process is not suspended (rule Y1)
    bool is_awake;          // the suspend check passed, so this node may finish its turn (rule Y1)
    // This node may take over the rest of the previous turn without waiting (rule H2).
    bool may_inherit;
    bool is_successor; // the previous leader has named this node as successor (rule H2)
};

// The latest beacons of the two most recent other senders, which delay this node's next beacon
// (rule W1).
struct holdoff {
    int64_t joined_ns; // when this node began to listen
    struct {
        node_id who;
        int64_t heard_ns;
    } last, before;
};

// State for taking over early from a turn holder that has stopped or is gone (rule H2).
struct handover {
    int64_t since_ns;  // when the hand-over may start; NEVER: no hand-over
    node_id successor; // the successor named by the current turn holder, or NODE_ABSENT
};

// A scheduled history message, which tells other nodes the turn order (rules J1, F3).
struct hist_schedule {
    int64_t at_ns;
    // Send the saved `ring`, which dates from before a network partition healed, instead of the
    // current turn order (rule F3).
    bool old;
    struct ring ring;
    struct stored_value value;
    int64_t sent_ns; // when this node last sent a history message about its own turn
};

// --- Member lists ---------

// The current member list: a numbered list of the group's members (rule S1).
struct view {
    int64_t number; // 0: no member list yet
    char publisher[NAME_MAX_BYTES];
    size_t publisher_len;
    // Whether this list has been sent or received, and whether that message marked it as stable.
    bool announced, announced_settled;
    int64_t settled_ns;  // when another node last reported the member list as stable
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

// This node's shard index: its position in the member list, by which applications divide work (rule
// S2).
struct index {
    int64_t end_ns;         // when the shard index expires; NEVER if this node has none
    int64_t usable_ns;      // when all shard indexes of the previous member list have expired
    int64_t changed_ns;     // last change of the member list or the observed membership
    int64_t gave_up_ns;     // when this node gave up its last shard index
    int64_t heard_ns;       // last message from any node
    int64_t stale_until_ns; // messages read before this time may be a stale backlog
    int64_t view_due_ns;    // deadline for the current turn's member list
    node_id view_of;        // the node that should publish the current turn's member list
    bool reported_settling;
};

// Timers for sending member lists (rule S1).
struct view_timer {
    int64_t sent_ns; // when this node last sent a member list
    int64_t due_ns; // when to publish the member list next; set only while this node holds the turn
    int64_t response_ns; // when to answer an outdated member list with the current one
};

// Draining: members confirm that their old work has stopped before shard indexes are reassigned
// (rule S4).
struct drain {
    bool was_settled;     // the current member list has been reported as settled
    int64_t settled_view; // the last member list reported as settled
    // A node outside the member list has yet to confirm that its work has stopped.
    bool awaits_unlisted;
    bool undrained;      // the application has not yet stopped the work for its last shard index
    bool has_stale_work; // the unfinished work was assigned under an earlier member list
    int64_t due_ns;      // when to confirm that the old work has stopped, or NEVER
    int64_t sent_ns;     // when that confirmation (`drained`) was last sent
};

// State for members that have announced a planned absence (rule S5).
struct absence {
    int64_t next_ns; // earliest time at which an absence may expire
};

// --- The steady leader ---------------------------------------------------------------------------

enum lease_state {
    LEASE_IDLE,
    LEASE_CLAIMING, // this node has announced that it wants to lead, and waits (rule L2)
    LEASE_LEADING,
    LEASE_STOPPING, // stepped down, but renews the lease until its service has stopped (rule L7)
};

// A claim or heartbeat that this node sent to extend its lease (rule L3).
struct renewal {
    int64_t sent_ns; // NEVER if this entry is unused
    int64_t end_ns;  // the new end of the lease, if this renewal takes effect
    int64_t seq, epoch;
    node_id deputy;
    bool is_late; // sent late, so it counts only once the backup leader confirms it
};

struct lease {
    enum lease_state state;
    int64_t seq;                // sequence number of the last lease message sent
    int64_t epoch, first_epoch; // current epoch, and epoch at the start of the claim
    int64_t claimed_ns;         // when the first claim was sent
    // Whether the claim is forced because the leader is reported gone (rule L6), and whether the
    // leader named this node as its successor (rule L5).
    bool is_forced, is_successor;
    int64_t sent_ns, send_ns; // when the last lease message was sent, and when the next is due
    struct renewal counted;   // the renewal that determines the current end of the lease
    // The oldest and newest renewals that await acknowledgement. `newest` stays set afterwards.
    struct renewal oldest, newest;
    node_id confirmed_by;  // the backup leader that last confirmed a heartbeat
    int64_t confirmed_seq; // sequence number of the newest confirmed heartbeat
    int64_t reported_ns, reported_epoch;
    // The node that gets the role in a planned hand-over, or NODE_ABSENT (rule L5).
    node_id successor;
    int64_t confirm_by_ns; // deadline for the successor's confirmation; NEVER if none is awaited
    bool retains; // keep renewing the lease after stepping down, until the service stops (rule L7)
};

// Another process may hold a lease until `end_ns`, so this node must not begin to lead before then
// (rule L1).
struct lease_wait {
    node_id who;
    uint64_t nonce; // identifies the process; 0 matches any process of a named successor (rule L5)
    int64_t seq, epoch; // sequence number and epoch of the last message about this lease
    int64_t end_ns;
    int64_t gone_ns; // when the process was reported as gone, or NEVER (rule L6)
    bool is_leader;  // the process is a leader whose lease timeout is still to be handled
};

// Number of other processes' leases that are tracked: enough for one leader and many simultaneous
// claimants.
enum { LEASE_WAITS_MAX = 8 };

struct lease_waits {
    struct lease_wait items[LEASE_WAITS_MAX];
    int64_t overflow_ns; // latest expiry among the entries that were evicted from the full array
    int64_t resumed_ns;  // when the link last came up or the receive queue last overflowed
    int64_t missed_length_ns; // assumed length of a lease that began while messages were missed
    int64_t length_ns;        // length of the last lease that this node saw or held
    node_id leader;           // sender of the last heartbeat; NODE_ABSENT: none, or this node
    uint64_t leader_nonce;
    int64_t leader_epoch;
    node_id deputy;  // the node that the leader has named to take over first
    node_id resumer; // the leader before a link outage, which gets priority afterwards (rule L9)
};

struct standby {
    int64_t blocked_ns;    // the last time at which this node was not allowed to claim leadership
    int64_t spread_ns;     // random part of the delay before claiming; NEVER until chosen (rule M5)
    int64_t timer_ns;      // when a timer last fired, which shows that the receive queue was empty
    int64_t inherit_by_ns; // deadline for claiming as the named successor (rule L5)
    int64_t wake_ns, offer_ns, relay_ns;
    int64_t response_seq, response_epoch; // sequence number and epoch of the message being answered
    bool owes_response;
};

// The fencing token (rule L8).
struct epoch {
    int64_t highest; // highest epoch of any leader, whether seen directly or reported by others
    int64_t of_heartbeats; // highest epoch in the heartbeats that this node received or sent
    int64_t claimed;       // highest epoch in any lease message, including claims that lost
    int64_t clock_offset_us;
};

// State for groups with nodes of older releases, in which the turn holder nominates the steady
// leader in its member list (rules O1 to O3).
struct legacy_steady {
    bool all_use_lease; // all members run a release that supports leases
    int64_t vers_ns;    // when a node of an older release last sent its status
    node_id named;      // the leader that the turn holder last nominated, or NODE_ABSENT
    bool is_sure; // this node is the nominated leader, and reordered messages cannot change that
    int64_t since_ns;      // when the current nomination was first received
    int64_t last_named_ns; // when the current nomination was last received
    int64_t other_ns;      // when a nomination of a different node was last received
    int64_t report_ns;     // when to report a node of an older release as the leader
    int64_t limit_ns;      // this node's lease must not extend beyond this time (rule O2)
    int64_t waits_end_ns;  // no node of an older release leads after this time (rule O3)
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
