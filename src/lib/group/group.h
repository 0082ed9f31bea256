// SPDX-License-Identifier: MIT
// The state of an actor, which is this node's membership in one group, and its requests.
#ifndef LIB_GROUP_GROUP_H
#define LIB_GROUP_GROUP_H

#include "base/os/ratelimit.h"
#include "events.h"
#include "explain.h"
#include "group_voting.h"
#include "leader_watch.h"
#include "lease_comparison.h"
#include "lib/config/actor_config.h"
#include "lib/link/link.h"
#include "lib/link/send_window.h"
#include "lib/recorder/recorder.h"
#include "overtaken.h"
#include "peer_events.h"
#include "role_requests.h"
#include "turn_report.h"
#include "turn_use.h"

#include <stdatomic.h>

// Appended to a group's name to form the channel for member lists. The lists need their own channel
// because a Python node exits if it receives one. No valid group name has this suffix.
#define VIEWS_SUFFIX "/@"
enum { CHANNEL_MAX = NAME_MAX_BYTES + sizeof VIEWS_SUFFIX };

// Requests of the application. They run in call order, and never during an engine step.
enum request_type {
    REQUEST_BEGIN, // runs the first engine step after joining
    REQUEST_VALUE,
    REQUEST_ENABLE,
    REQUEST_DISABLE,
    REQUEST_PARAMS,
    REQUEST_HAND_OVER,
    REQUEST_SHARDS,
    REQUEST_SHARD_RELEASE,
    REQUEST_AWAY,
    REQUEST_DRAINED,
    REQUEST_MOVE,
    REQUEST_EPOCH,
    REQUEST_RETAIN,
    REQUEST_RELEASE,
    REQUEST_HEALTHY,
    REQUEST_UNHEALTHY,
    REQUEST_TURN_NEED,
    REQUEST_SOLO,
    REQUEST_SERVING,
    REQUEST_SEEK_PYTHON,
    REQUEST_LEAVE, // leaves the group; requests queued after it are discarded
    REQUEST_COUNT
};

// The arguments of pending requests. Allocated on first use, and freed when all requests have run.
struct request_args {
    size_t value_len;
    uint8_t value_cbor[VALUE_MAX_BYTES];
    struct params params;
    char hand_over_to[NAME_MAX_BYTES + 1];
    int64_t away_ns;
    char move_to[NAME_MAX_BYTES + 1];
    int64_t epoch;
};

struct drop_stats {
    uint64_t counts[DROP_COUNT];
    // Limits the log lines about dropped packets, for each reason.
    struct ratelimit log_limits[DROP_COUNT];
};

// The number of time-limited roles: one for each bit of enum actor_roles.
enum { ROLE_COUNT = 3 };

// Callbacks of an alternative election, which replaces the built-in one. Strict groups use them to
// elect a Raft leader.
struct election_ops {
    // Passes on a message from another node. Returns true if the message belonged to this election.
    bool (*on_message)(void *context, const char *sender, const void *bytes, size_t len);
    void (*link_changed)(void *context, bool up);
    int64_t (*until_ns)(const void *context); // end of this node's lease; 0: not the leader
    int (*hand_over)(void *context, const char *node);
    void (*enable)(void *context, bool enabled); // allows or forbids this node to lead
    // Releases the lease that actor_retain_lease() has kept after the role ended (rule L7).
    void (*release)(void *context);
};

struct actor {
    struct link_group handle;                // this group's entry in the link; must come first
    const struct election_ops *election_ops; // NULL: the built-in election is used
    void *election_context;
    struct actor_link *link;
    struct engine *engine;
    struct recorder *recorder;  // the flight recorder; NULL if recording is off
    struct replay_guard *guard; // replay protection; NULL if the link is not encrypted
    struct voting *voting;      // NULL if the group has no voters
    struct station *station;    // NULL unless this node is a station
    // When this node last sent a handshake, and when it last sent its metadata to a new node.
    int64_t handshake_ns, welcome_ns;
    // Four times the delay with which the server acknowledged the last handshake. Used as the
    // interval between handshake retries if the connection is slow (rule K3).
    int64_t pace_ns;
    struct ratelimit unanswered_log; // limits the warnings about unanswered challenges
    struct ratelimit late_timer_log; // limits the warnings about late timers (rule J4)
    char group[NAME_MAX_BYTES + 1];
    char views[CHANNEL_MAX]; // the name of the channel for member lists; "": none
    struct params wanted;    // the parameters that the application last requested
    struct event_listener listener;
    struct turn_report turn;
    struct turn_use turn_use;
    struct leader_watch leader_watch;
    struct lease_comparison lease_comparison;
    struct overtaken overtaken;
    struct explain_log explain;
    actor_told_fn *on_told;
    void *told_context;
    actor_event_fn *on_final_leave;
    void *final_leave_context;
    actor_late_left_fn *on_late_left;
    void *late_left_context;
    bool silent;      // this node has stopped sending, because another node has its name
    bool is_stand_in; // this is the membership with which a station has stepped in
    bool has_failed;  // see actor_set_failed()
    bool emits_raw;   // the application wants raw events
    bool is_handshake_unacked;
    // True once the warning about missing acknowledgements (rule J3) has been logged. Reset when
    // this node begins to hold a turn.
    bool is_unacked;
    bool awaits_silent_leader; // as of the last step; the log has said so
    bool has_blamed_callback;  // the warning about a blocking callback has been logged
    bool has_blamed_names;     // likewise NOTE_VIEW_TOO_LONG, since the last member list
    // Set by actor_retain_lease(): after stepping down as steady leader, this node keeps its lease
    // until the application has stopped its work (rule L7).
    bool retains_lease;
    bool retains_shards; // set by actor_retain_shards(): the same rule for each shard
    // Set by actor_suspend_preempt(): this node does not ask to take over (rule L10).
    bool withholds_offers;
    // The wall clock minus CLOCK_BOOTTIME, as last passed to the engine (rule L8).
    int64_t clock_offset_us;
    uint64_t term;   // the highest Raft term reported in an event, if the group uses Raft
    uint32_t others; // number of other members
    // The send time of the latest acknowledged packet, as adjusted by send_window_correct() and
    // passed to the election engine (rule J3).
    int64_t engine_acked_ns;
    int64_t engine_lost_ns; // as last passed in INPUT_LOST
    int64_t last_send_ns;   // when the last packet that needs an acknowledgement was sent
    // The send time of the latest acknowledged packet, exactly as the transport reported it.
    int64_t acknowledged_ns;
    // When this node last sent a beacon, and a claim or heartbeat for the steady role (`renewal`).
    struct send_window beacon, renewal;
    int64_t
        accepted_ns; // send time of a renewal whose acceptance the engine has yet to learn, or 0
    uint8_t pending[REQUEST_COUNT], pending_count; // pending requests, oldest first
    struct request_args *args;                     // their arguments; NULL if there are none
    // When each of this node's roles (enum actor_roles) expires; 0: not held. Any thread may read
    // these times. An entry becomes 0 as soon as the application asks to give the role up, even
    // before that request is processed.
    _Atomic int64_t until_ns[ROLE_COUNT];
    unsigned given_up;
    // The redundant transports, one bit each, that have missed this node's `init` and `vers`
    // because they were not connected yet. When one connects, the messages are sent again
    // (rule B1). Cleared when this node takes a role, or learns of a turn holder or steady leader.
    unsigned unjoined;
    uint32_t other_groups; // the number in the last INPUT_GROUPS
    bool has_volunteered;  // the engine has had INPUT_VOLUNTEER
    bool seeks_python;     // as set by group_seek_python()
    struct role_requests requests;
    // The names of the turn holder and of the steady leader, as last reported in events.
    char leader[NAME_MAX_BYTES + 1], steady_leader[NAME_MAX_BYTES + 1];
    // This node's index and the number of members, as last reported in events.
    uint32_t index, total;
    struct peer_events peer_events;
    struct confirmed_events *confirmed;    // NULL: the application gets prompt joins and leaves
    _Atomic(struct group_shards *) shards; // NULL until actor_set_shards()
    uint64_t beacons_sent, beacons_received;
    struct drop_stats *drops; // counters of dropped packets; NULL until the first drop
};

static inline struct actor *actor_of(struct link_group *handle)
{
    return (struct actor *)handle;
}

// Attaches a zeroed actor to a link: joins the channels, creates the engine and requests the first
// step. The configuration must be valid, and the link must not have the group yet. Returns
// ACTOR_OK, ACTOR_ENOMEM, or ACTOR_EINVAL with a message in the configuration; a failure undoes
// everything. Calls no callback: the first step runs in the next link_run_deferred().
int group_open(struct actor *actor, struct actor_link *link, struct actor_config *config);

// Delivers an event of the Raft layer to the application, after filling in this node's name and the
// time. Must not be called while the election engine is processing an input.
void group_emit(struct actor *actor, struct actor_event *event);

// Runs the engine's last step and delivers its events, then leaves the channels and frees the
// actor. Must not be called from an application callback.
void group_close(struct actor *actor);

// Queues a request, which runs now or after the current step. A pending request of the same type
// moves to the end of the queue.
void group_request(struct actor *actor, enum request_type request);
// Returns the storage for the arguments of the next request, or NULL if out of memory.
struct request_args *group_request_args(struct actor *actor);

#endif
