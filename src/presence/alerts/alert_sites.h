// SPDX-License-Identifier: MIT
// Decides which alarms wait for a silent site, whom to ask, and which names are behind a gateway:
// the rules AL15 and AL16 of doc/protocol/alerts.md, which also defines the terms. The caller owns
// the array of nodes, and all times are monotonic.
#ifndef PRESENCE_ALERT_SITES_H
#define PRESENCE_ALERT_SITES_H

#include "alert_question.h"
#include "alert_sender.h"

#define ALERT_NO_NODE UINT32_MAX

enum { ALERT_LABELS_MAX = 32 };

enum alert_node_state {
    ALERT_NODE_ONLINE,
    ALERT_NODE_LEAVING, // the leave is pending
    ALERT_NODE_ASLEEP,
    ALERT_NODE_OFFLINE, // missing, or muted and offline
    ALERT_NODE_ENDED,   // a program that has ended, or a forgotten name; it counts for nothing
};

// What the rules remember of a name from one step to the next. It is not stored.
struct alert_site_memory {
    // The results of the last step:
    bool is_needed;   // otherwise the caller may drop this memory
    bool has_gateway; // the label `via` has an effect
    bool is_behind;   // AL16: the name is offline, but its status is ALERT_BEHIND
    bool is_counted;  // the name is behind a gateway that is missing, and so in a message
    bool waits;       // AL15: the name's alarm gathers for the whole gather time
    uint32_t behind;  // the number of names whose chain of gateways has this one

    bool is_absent;      // the name is leaving, asleep or offline
    bool is_exposed;     // no gateway can explain the present absence any longer
    uint8_t questions;   // the number of questions since the name was last heard
    int64_t absent_ns;   // when the last absence began
    int64_t left_ns;     // when the name became offline; ALERT_NEVER: it is not
    int64_t returned_ns; // when the name, which is a gateway, last returned
    int64_t release_ns;  // when the name stops being behind its gateway; ALERT_NEVER: unknown
    int64_t first_asked_ns, asked_ns; // the first and the last of those questions
    int64_t responded_ns;             // when the name's last response arrived
};

// One name of the register.
struct alert_node {
    // The caller brings these up to date before each step.
    uint64_t key;     // register_key() of the name
    uint32_t gateway; // the index of the node that the label `via` names, or ALERT_NO_NODE
    enum alert_node_state state;
    int64_t heard_ns; // the name's last own message, which is not its will; or ALERT_LONG_AGO
    int64_t began_ns; // the will, last report or start of the sleep; read when an absence is new
    int64_t left_ns;  // the leave; read when the name is newly offline
    // A return that this agent may have missed during an interruption, or ALERT_LONG_AGO.
    int64_t returned_ns;
    int64_t keepalive_ns; // 0: unknown
    bool is_self;
    bool can_respond; // the name is an agent that announces a `leave-after`
    bool is_muted;
    bool is_reported; // some receiver misses the name (AL12)

    bool is_wanted; // each step sets this: a name behind this one wants it to be asked

    // The caller keeps this in the name's `site` (alert_news.h), and copies it in both directions.
    struct alert_site_memory memory;

    int64_t dependant_heard_ns; // each step sets this: the last message of a name behind this one
};

// Writes a hash of each of the node's labels, with `via`, and returns their number.
typedef uint32_t alert_labels_fn(void *context, uint32_t index, uint64_t labels[ALERT_LABELS_MAX]);

struct alert_sites {
    struct alert_node *nodes; // all names of the register, in any order
    uint32_t count;
    alert_labels_fn *read_labels; // is called only while a leave is recent
    void *context;
    uint64_t seed; // random, and the same in each step
    // The names that other agents have asked since the last step, and when the first question came.
    struct alert_question overheard;
    int64_t overheard_ns;
};

struct alert_site_effects {
    struct alert_question question; // the caller broadcasts it, unless its count is 0
    bool has_reconnecting; // a name behind a gateway will be missing unless it returns soon (AL14)
    int64_t deadline_ns;   // the next step, unless a state changes or a message arrives earlier
};

void alert_site_memory_init(struct alert_site_memory *memory);

// Call this only while the agent has caught up, and before the names' statuses are noted. The
// caller sets `responded_ns` in a name's memory when its response arrives.
struct alert_site_effects alert_sites_step(struct alert_sites *sites,
                                           const struct alert_times *times);

#endif
