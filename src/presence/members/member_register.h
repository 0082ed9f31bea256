// SPDX-License-Identifier: MIT
// The members in the register (doc/protocol/presence.md, "The register" and "Members"). The
// engine's joins and leaves are prompt, because roles depend on them, and so may rest on an outage
// of the broker or of this agent. This state machine passes on only those that a subscriber can
// trust, keeps the agents' rows alike, and publishes what the topic lacks.
#ifndef PRESENCE_MEMBERS_MEMBER_REGISTER_H
#define PRESENCE_MEMBERS_MEMBER_REGISTER_H

#include "presence/register.h"

enum { OBSERVED_CHANGES_MAX = 1024, MEMBER_BATCH_MAX = 64, MEMBER_TELL_MAX_BYTES = 2048 };

struct change {
    char member[REGISTER_NAME_BYTES];
    enum name_reason reason;
    bool is_join;
    struct register_time time;
    uint64_t id; // even; only for publish()
};

// The agent's situation, which the caller brings up to date before each step.
struct member_facts {
    struct register_time now;
    int64_t gap_ns;
    const char *self;
    int members;       // other than this agent
    size_t tell_max;   // the largest application message
    unsigned traits;   // of enum agent_trait: the stations, and the topics that it can write now
    bool is_linked;    // to the group
    bool is_ordered;   // the group's transport is the broker, which loses no `tell` unnoticed
    bool is_observer;  // a message would make this agent a member, so it sends none
    bool is_stored;    // the rows outlast a restart
    bool has_topic;    // false: only local events are wanted
    bool is_connected; // to the topic's broker
    bool is_acked;     // the broker has acknowledged all published changes
    bool has_failed;   // it has refused or dropped one of them
    int64_t acked_request_ns; // the send time of the last answered request; now, if none is needed
    int64_t timeout_ns;       // in which a living member reconnects and shows itself
    int64_t leave_after_ns, forget_ns;
};

// They get the context of the register.
struct member_register_ops {
    // Reports a join or leave to this agent's own hooks and readers.
    void (*emit)(void *context, const struct change *change);
    // Sends a request whose answer raises `acked_request_ns`.
    void (*request_ack)(void *context);
    // An observer needs no tell(), and an agent without a topic no publish().
    void (*tell)(void *context, const uint8_t *message, size_t len);
    void (*publish)(void *context, const struct change *change);
};

// A change that this agent has seen, and that the topic lacks.
struct observed_change {
    uint64_t key;
    struct register_time time;
    int64_t outlived_ms; // the time of a leave after which the member was still heard; or 0
    enum name_reason reason;
    bool is_join;
};

struct member_tell {
    size_t len;
    uint8_t bytes[MEMBER_TELL_MAX_BYTES];
};

// Initialize with zeros, `names`, `ops` and a random `seed`. Then restore the stored rows, and call
// member_register_resume().
struct member_register {
    struct name_register names;
    const struct member_register_ops *ops;
    struct member_facts facts;
    uint64_t seed;
    bool is_list_outdated; // the members have changed; the caller resets it
    bool has_overflowed;   // a change was dropped; the caller resets it

    int64_t stepped_ns;   // the last step with a link; 0: none
    int64_t requested_ns; // when prove() was last called
    int64_t resumed_ns;   // the end of the last interruption
    int64_t settled_ns;   // the end of the timeout after that
    int64_t caught_up_ns; // until then, other agents may have rows that this one has missed
    int64_t
        peer_progress_ns; // when another agent's row last brought a change that this one has seen
    int agent_rank;       // at the last timer
    bool is_hearing;
    bool is_complete; // the rows lack nothing from the last interruption
    bool is_starting; // no timeout has passed since the start

    struct {
        int64_t digest_ns, interval_ns;
        int64_t share_ns;         // when this agent sends the rows that it owes; 0: it owes none
        int64_t sent_ns;          // its last such message
        unsigned traits;          // that the other agents have; 0: not known
        bool is_response_pending; // to a digest
    } exchange;

    struct {
        struct pace pace;
        int64_t pause_ns; // no batch begins before this time
        bool is_failing;  // the last batch has failed
        int count;        // of the open batch
        struct publication {
            uint64_t key;
            uint32_t count;
            struct event_claim claim;
        } batch[MEMBER_BATCH_MAX];
    } events;

    int change_count;
    struct observed_change changes[OBSERVED_CHANGES_MAX]; // oldest first
};

enum member_input_type {
    MEMBER_INPUT_TIMER,           // the deadline has passed; an early timer is harmless
    MEMBER_INPUT_JOIN,            // of the engine, or of this agent; fields: name, reason
    MEMBER_INPUT_LEAVE,           // fields: name, reason; NAME_LEFT may follow another reason
    MEMBER_INPUT_STATUS,          // of a member of the engine; fields: name, heard_ns, back_by_ns
    MEMBER_INPUT_PRESENCE_RECORD, // the broker has a presence record; field: name
    MEMBER_INPUT_STATION, // the name is a station's, and has no events as a member; field: name
    MEMBER_INPUT_FORGET,  // on all agents; ignored unless the name is offline; field: name
    MEMBER_INPUT_TELL,    // any application message; fields: name, message, len
    MEMBER_INPUT_OUTAGE,  // a connection to the broker was lost, or has returned
    MEMBER_INPUT_STOP,    // this agent leaves the group; the last input; field: back_by_ns
};

struct member_input {
    enum member_input_type type;
    const char *name;
    enum name_reason reason;
    int64_t heard_ns;
    int64_t back_by_ns; // the end of an announced absence that has begun; 0: none
    const uint8_t *message;
    size_t len;
};

// Returns `timeout_ns` of the facts. A member either is connected already and must be found, or
// reconnects and then shows itself. The two times therefore overlap, and half of the shorter one is
// the margin.
static inline int64_t member_register_timeout_ns(int64_t retry_ns, int64_t discovery_ns)
{
    return retry_ns > discovery_ns ? retry_ns + discovery_ns / 2 : discovery_ns + retry_ns / 2;
}

// Completes the rows that releases up to 0.7.0 have stored.
void member_register_resume(struct member_register *m);

// Handles one input. Only MEMBER_INPUT_TIMER and MEMBER_INPUT_STOP publish. Returns the time of the
// next MEMBER_INPUT_TIMER, which should follow a MEMBER_INPUT_STATUS for each member about once in
// a gap.
int64_t member_register_step(struct member_register *m, const struct member_input *input);

// Notes what a member's announcement says.
void member_register_set_actord(struct member_register *m, struct register_entry *entry,
                                bool is_actord);

// Holds back the state topics that may be outdated (rule R6). Call it before writing any.
void member_register_hold_states(struct member_register *m);

// Rule T9: whether this agent is the first of those that can write the topics of `trait`.
bool member_register_is_writer(const struct member_register *m, enum agent_trait trait);

// Returns an even identifier that no other event has.
uint64_t member_register_new_id(struct member_register *m);

// Whether published changes wait for `is_acked` or `has_failed`.
static inline bool member_register_awaits_broker(const struct member_register *m)
{
    return m->events.count > 0;
}

// Whether the topic lacks changes that this agent has seen.
static inline bool member_register_has_unpublished(const struct member_register *m)
{
    return m->change_count > 0;
}

// Whether the broker has accepted none of this agent's events for PACE_STUCK_S (rule R14).
static inline bool member_register_is_stuck(const struct member_register *m, int64_t now_ns)
{
    return pace_is_stuck(&m->events.pace, now_ns);
}

#endif
