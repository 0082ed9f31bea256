// SPDX-License-Identifier: MIT
// The state of an actor, which is this node's membership in one group, and its requests.
#ifndef LIB_GROUP_GROUP_H
#define LIB_GROUP_GROUP_H

#include "events.h"
#include "explain.h"
#include "lib/config/actor_config.h"
#include "lib/link/link.h"
#include "lib/link/send_window.h"
#include "os/ratelimit.h"
#include "peer_events.h"
#include "record/recorder.h"
#include "turn_report.h"

#include <stdatomic.h>

// Views use a separate channel, because a Python node exits on receiving a view. No valid group
// name has this suffix.
#define VIEWS_SUFFIX "/@"
enum { CHANNEL_MAX = NAME_MAX_BYTES + sizeof VIEWS_SUFFIX };

// Requests of the application. They run in call order, and never during an engine step.
enum request_type {
    REQUEST_BEGIN, // the first step
    REQUEST_VALUE,
    REQUEST_ENABLE,
    REQUEST_DISABLE,
    REQUEST_PARAMS,
    REQUEST_HAND_OVER,
    REQUEST_AWAY,
    REQUEST_DRAINED,
    REQUEST_MOVE,
    REQUEST_EPOCH,
    REQUEST_RETAIN,
    REQUEST_RELEASE,
    REQUEST_LEAVE, // final: later requests do not run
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

// An election method that replaces the engine's turns. Used by strict groups.
struct election_ops {
    // Offers a message from another node. Returns true if the election has consumed the message.
    bool (*on_message)(void *context, const char *sender, const void *bytes, size_t len);
    void (*link_changed)(void *context, bool up);
    int64_t (*until_ns)(const void *context); // end of this node's lease; 0: not the leader
    int (*hand_over)(void *context, const char *node);
    void (*enable)(void *context, bool enabled); // whether this node may lead
    // Stop before start (PROTOCOL.md L7): releases a retained lease.
    void (*release)(void *context);
};

struct actor {
    struct link_group handle;                // the link's view of the actor
    const struct election_ops *election_ops; // NULL: the engine elects
    void *election_context;
    struct actor_link *link;
    struct engine *engine;
    struct recorder *recorder;        // NULL: nothing is recorded
    struct replay_guard *guard;       // NULL: the link has no keys
    int64_t handshake_ns, welcome_ns; // when the last handshake, and the last welcome, were sent
    // Replay challenges (PROTOCOL.md K3): derived from the delay of the last handshake's
    // acknowledgement.
    int64_t pace_ns;
    bool is_handshake_unacked;
    struct ratelimit unanswered_log, clock_log; // for the guard's log messages
    char group[NAME_MAX_BYTES + 1];
    char views[CHANNEL_MAX]; // the channel for views; "": none
    struct params wanted;    // as last requested by the application
    struct event_listener listener;
    struct turn_report turn;
    struct explain_log explain;
    actor_told_fn *on_told;
    void *told_context;
    bool silent;    // has stopped sending for good: duplicate node name
    bool emits_raw; // the application wants raw events
    // Acknowledgements (PROTOCOL.md J3): an unacknowledged turn has been logged.
    bool is_unacked;
    // The lease is kept after the role ends, until the work has stopped (PROTOCOL.md L7).
    bool retains_lease;
    bool withholds_offers; // Runners (PROTOCOL.md L10): preemption is suspended
    // Epochs (PROTOCOL.md L8): the wall clock, as the engine knows it.
    int64_t clock_offset_us;
    uint64_t term;   // of a strict group, as last reported
    uint32_t others; // number of other members
    // Acknowledgements (PROTOCOL.md J3): send time last acknowledged to the engine.
    int64_t engine_acked_ns;
    int64_t last_send_ns;    // the last send that needs an acknowledgement
    int64_t acknowledged_ns; // `engine_acked_ns` before send_window_correct()
    // Send times of the last beacon, and of the last claim or heartbeat.
    struct send_window beacon, renewal;
    uint8_t pending[REQUEST_COUNT], pending_count; // pending requests, oldest first
    struct request_args *args;                     // NULL: no pending arguments
    // The expiry time of each role of enum actor_roles; 0: not held. Read by any thread. A role
    // that the application gives up ends here at once.
    _Atomic int64_t until_ns[ROLE_COUNT];
    unsigned given_up;
    // B1: the transports that were down at link-up and have not connected since, one bit each.
    // Cleared when this node takes a role or learns of a leader.
    unsigned unjoined;
    char leader[NAME_MAX_BYTES + 1], steady_leader[NAME_MAX_BYTES + 1]; // as last reported
    uint32_t index, total;                                              // as last reported
    struct peer_events peer_events;
    uint64_t beacons_sent, beacons_received;
    struct drop_stats *drops; // NULL: nothing was dropped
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

// Delivers an event of a strict group to the application, and fills in the reporting node and the
// time. Must not be called during a step.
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
