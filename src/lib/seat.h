// SPDX-License-Identifier: MIT
// An actor's seat on its link: packets and requests in, the engine's effects out. The engine
// decides; this carries.
#ifndef LIB_SEAT_H
#define LIB_SEAT_H

#include "actor_config.h"
#include "events.h"
#include "link.h"
#include "record/recorder.h"
#include "roll.h"
#include "send_window.h"
#include "turn_report.h"
#include "why.h"

#include <stdatomic.h>

// Views travel beside the group's own channel, where a Python node would end when it hears one. No
// group can be of that name.
#define VIEWS_SUFFIX "/@"
enum { CHANNEL_MAX = NAME_MAX_BYTES + sizeof VIEWS_SUFFIX };

// Requests of the program. They are carried out in the order of the calls, when no step is running.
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
    REQUEST_LEAVE, // for good: nothing comes after it
    REQUESTS
};

// What goes with those of them that say more. Made when the first of them is asked, and freed when
// all have been carried out.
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

// What this node has for a time, as bits of enum actor_roles have it.
enum { ROLES = 3 };

// Another way to agree on a leader, in place of the engine's turns: that of strict groups.
struct seat_rule {
    // Another node has told something. Returns whether that was for the rule.
    bool (*told)(void *context, const char *who, const void *bytes, size_t len);
    void (*link_changed)(void *context, bool up);
    int64_t (*until_ns)(const void *context); // this node leads until then; 0: it does not
    int (*hand_over)(void *context, const char *node);
    void (*enable)(void *context, bool enabled); // it may lead, or not
    void (*release)(void *context);              // L7: a retained lease may go
};

struct actor {
    struct link_seat seat;        // as the link sees the actor
    const struct seat_rule *rule; // NULL: the engine's
    void *rule_context;
    struct actor_link *link;
    struct engine *engine;
    struct recorder *recorder; // NULL: nothing is recorded
    char group[NAME_MAX_BYTES + 1];
    char views[CHANNEL_MAX]; // the channel of its views; "": it has none
    struct params wanted;    // as the program asked for them last
    struct listener listener;
    struct turn_report turn;
    struct why why;
    actor_told_fn *on_told;
    void *told_context;
    bool silent;                          // for good (J5)
    bool tells_raw;                       // the program wants each message
    bool is_unproven;                     // J3: the last turn did not stand, and the log knows
    bool retains_lease;                   // L7
    bool withholds_offers;                // L10: preemption is suspended
    int64_t clock_offset_us;              // L8: the wall clock, as the engine knows it
    uint64_t term;                        // of a strict group, as last reported
    uint32_t others;                      // that are members
    int64_t proof_ns;                     // J3: the last proof that the engine was told of,
    int64_t said_ns;                      // and when it last did something that has one
    int64_t acknowledged_ns;              // the link's time behind `proof_ns`
    struct send_window beacon, renewal;   // of the last beacon, and the last claim or heartbeat
    uint8_t asked[REQUESTS], asked_count; // the first one first
    struct orders *orders;                // NULL: there are none
    // By enum actor_roles, until when; 0: not. Read by any thread. What the program has given up
    // counts as over at once.
    _Atomic int64_t until_ns[ROLES];
    unsigned given_up;
    char leader[NAME_MAX_BYTES + 1], steady_leader[NAME_MAX_BYTES + 1]; // as was told last
    uint32_t index, total;                                              // the same
    struct roll roll;
    uint64_t beacons_sent, beacons_heard;
    struct drops *drops; // NULL: nothing was dropped
};

// Takes a seat on a link, for an actor that is all zero: joins its channels, makes its engine and
// asks for its first step. The configuration is faultless, and no actor of the link has its group.
// Returns ACTOR_OK, ACTOR_ENOMEM, or ACTOR_EINVAL with a sentence in the configuration; then
// nothing is left of it. Calls no callback: the first step comes with the next link_settle().
int seat_take(struct actor *actor, struct actor_link *link, struct actor_config *config);

// Tells the program of an event by another rule; who reports it, and when, is filled in here. Not
// within a step.
void seat_tell(struct actor *actor, struct actor_event *event);

// Leaves the seat, and frees the actor: the engine's last step, whose events are told, and then its
// channels and its memory. Not while the program is called.
void seat_leave(struct actor *actor);

// Asks for something, which is carried out now or after the present step. What was asked before,
// and was not carried out yet, moves behind all others.
void seat_ask(struct actor *actor, enum request request);
// The room for what goes with the next request; NULL: there is no memory.
struct orders *seat_orders(struct actor *actor);

#endif
