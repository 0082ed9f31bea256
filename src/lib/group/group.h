// SPDX-License-Identifier: MIT
// Connects a group's engine to its link: feeds packets and requests to the engine, and carries out
// the effects. All protocol decisions are the engine's.
#ifndef LIB_SEAT_H
#define LIB_SEAT_H

#include "events.h"
#include "explain.h"
#include "lib/config/actor_config.h"
#include "lib/link/link.h"
#include "lib/link/send_window.h"
#include "peer_events.h"
#include "record/recorder.h"
#include "turn_report.h"

#include <stdatomic.h>

// Views use a separate channel, because a Python node exits on receiving a view. No valid group
// name has this suffix.
#define VIEWS_SUFFIX "/@"
enum { CHANNEL_MAX = NAME_MAX_BYTES + sizeof VIEWS_SUFFIX };

// Requests of the application. They run in call order, and never during an engine step.
enum request {
    REQUEST_BEGIN, // the first step
    REQUEST_VALUE,
    REQUEST_ENABLE,
    REQUEST_DISABLE,
    REQUEST_PARAMS,
    REQUEST_GIVE,
    REQUEST_AWAY,
    REQUEST_DRAINED,
    REQUEST_MOVE,
    REQUEST_EPOCH,
    REQUEST_RETAIN,
    REQUEST_RELEASE,
    REQUEST_LEAVE, // final: later requests do not run
    REQUESTS
};

// The arguments of pending requests. Allocated on first use, and freed when all requests have run.
struct orders {
    size_t value_len;
    uint8_t value_cbor[VALUE_MAX_BYTES];
    struct params params;
    char heir[NAME_MAX_BYTES + 1];
    int64_t away_ns;
    char successor[NAME_MAX_BYTES + 1];
    int64_t epoch;
};

struct drops {
    uint64_t counts[DROP_COUNT];
    int64_t logged_ns[DROP_COUNT];
};

// The number of time-limited roles: one for each bit of enum actor_roles.
enum { ROLES = 3 };

// An election method that replaces the engine's turns. Used by strict groups.
struct seat_rule {
    // Offers a message from another node. Returns true if the rule consumed the message.
    bool (*told)(void *context, const char *who, const void *bytes, size_t len);
    void (*link_changed)(void *context, bool up);
    int64_t (*until_ns)(const void *context); // end of this node's lease; 0: not the leader
    int (*hand_over)(void *context, const char *node);
    void (*enable)(void *context, bool enabled); // whether this node may lead
    void (*release)(void *context);              // L7: releases a retained lease
};

struct actor {
    struct link_seat seat;        // the link's view of the actor
    const struct seat_rule *rule; // NULL: the engine elects
    void *rule_context;
    struct actor_link *link;
    struct engine *engine;
    struct recorder *recorder; // NULL: nothing is recorded
    char group[NAME_MAX_BYTES + 1];
    char views[CHANNEL_MAX]; // the channel for views; "": none
    struct params wanted;    // as last requested by the application
    struct listener listener;
    struct turn_report turn;
    struct why why;
    actor_told_fn *on_told;
    void *told_context;
    bool silent;                          // permanently (J5)
    bool tells_raw;                       // the application wants raw events
    bool is_unproven;                     // J3: an unacknowledged turn has been logged
    bool retains_lease;                   // L7
    bool withholds_offers;                // L10: preemption is suspended
    int64_t clock_offset_us;              // L8: the wall clock, as the engine knows it
    uint64_t term;                        // of a strict group, as last reported
    uint32_t others;                      // number of other members
    int64_t proof_ns;                     // J3: send time last acknowledged to the engine
    int64_t said_ns;                      // the last send that needs an acknowledgement
    int64_t acknowledged_ns;              // the link's time behind `proof_ns`
    struct send_window beacon, renewal;   // of the last beacon, and the last claim or heartbeat
    uint8_t asked[REQUESTS], asked_count; // pending requests, oldest first
    struct orders *orders;                // NULL: no pending arguments
    // The expiry time of each role of enum actor_roles; 0: not held. Read by any thread. A role
    // that the application gives up ends here at once.
    _Atomic int64_t until_ns[ROLES];
    unsigned given_up;
    char leader[NAME_MAX_BYTES + 1], steady_leader[NAME_MAX_BYTES + 1]; // as last reported
    uint32_t index, total;                                              // as last reported
    struct roll roll;
    uint64_t beacons_sent, beacons_heard;
    struct drops *drops; // NULL: nothing was dropped
};

// Attaches a zeroed actor to a link: joins the channels, creates the engine and requests the first
// step. The configuration must be valid, and the link must not have the group yet. Returns
// ACTOR_OK, ACTOR_ENOMEM, or ACTOR_EINVAL with a message in the configuration; a failure undoes
// everything. Calls no callback: the first step runs in the next link_settle().
int seat_take(struct actor *actor, struct actor_link *link, struct actor_config *config);

// Delivers an event of a seat_rule to the application, and fills in the reporting node and the
// time. Must not be called during a step.
void seat_tell(struct actor *actor, struct actor_event *event);

// Runs the engine's last step and delivers its events, then leaves the channels and frees the
// actor. Must not be called from an application callback.
void seat_leave(struct actor *actor);

// Queues a request, which runs now or after the current step. A pending request of the same type
// moves to the end of the queue.
void seat_ask(struct actor *actor, enum request request);
// Returns the storage for the arguments of the next request, or NULL if out of memory.
struct orders *seat_orders(struct actor *actor);

#endif
