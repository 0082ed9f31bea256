// SPDX-License-Identifier: MIT
// The members in the register (doc/protocol/presence.md, "The register" and "Members"). The
// engine's joins and leaves are prompt, because roles depend on them, and so may be caused by an
// outage of the broker or of this agent. This state machine passes on only those that a subscriber
// can trust, synchronizes the agents' rows, and publishes what the event topic lacks.
//
// Rules R1 to R3 and T1 to T9 apply, and the terms of that page. register.h explains the entries.
#ifndef PRESENCE_MEMBERS_MEMBER_REGISTER_H
#define PRESENCE_MEMBERS_MEMBER_REGISTER_H

#include "presence/register.h"

enum { OBSERVED_CHANGES_MAX = 1024, MEMBER_BATCH_MAX = 64, MEMBER_TELL_MAX_BYTES = 2048 };

// A join or leave, as it is emitted or published.
struct change {
    char member[REGISTER_NAME_BYTES];
    enum name_reason reason;
    bool is_join;
    struct register_time time;
    uint64_t id; // from member_register_new_id(); only publish() gets it
};

// What decides how soon a node of the Python package can be heard (rule X1). Zeros: at once.
struct python_facts {
    int64_t cycle_ns;
    uint32_t full_ring_size;     // 0: the ring has room
    bool is_present, is_on_ring; // each is true of some Python node
    bool awaits_first_turn;      // this agent is enabled, and has sent no beacon
};

// The agent's situation, which the caller brings up to date before each step.
struct member_facts {
    struct register_time now;
    int64_t gap_ns; // the parameter `gap`: the longest time from sending a message to reading it
    const char *self;
    int members;     // the number of members other than this agent
    size_t tell_max; // the size of the largest `tell`
    // The bits of enum agent_trait for stations, and for the retained topics that are writable now.
    unsigned traits;
    bool is_linked; // this agent is connected to the group
    // The group's transport is the broker of the event topic. It keeps each agent's `tell`s, events
    // and `left` in order, and loses none unnoticed.
    bool is_ordered;
    // The group's only transport is a broker, whose stop may send the wills of living members.
    bool has_only_broker;
    bool is_observer;  // this agent only listens; a message would make it a member
    bool is_stored;    // the rows outlast a restart
    bool has_topic;    // this agent publishes on an event topic, besides emitting local events
    bool is_connected; // this agent is connected to the broker of the event topic
    bool is_acked;     // the broker has acknowledged all published changes
    bool has_failed;   // the broker has refused or dropped a published change
    // Rule R2: when the last packet was sent that the broker has acknowledged, which shows that the
    // broker still ran after that time; now, if no acknowledgement is needed.
    int64_t acked_request_ns;
    int64_t timeout_ns;   // a living member reconnects and sends a message within this time
    int64_t discovery_ns; // see member_register_timeout_ns()
    // Rule R3: this node's setting, which is the default for members that announce none.
    int64_t leave_after_ns;
    bool is_leave_after_promised; // no leave comes sooner, whatever its member has announced
    int64_t forget_ns;
    struct python_facts python;
};

// The callbacks get the context of the register.
struct member_register_ops {
    // Reports a join or leave to this agent's own hooks and readers.
    void (*emit)(void *context, const struct change *change);
    // Sends a request: a packet whose only purpose is the broker's acknowledgement, which raises
    // `acked_request_ns`.
    void (*request_ack)(void *context);
    // An observer needs no tell(), and an agent without a topic no publish().
    void (*tell)(void *context, const uint8_t *message, size_t len);
    void (*publish)(void *context, const struct change *change);
};

// A join or leave that this agent has observed, and that the event topic lacks (rule T5).
struct observed_change {
    uint64_t key;
    struct register_time time;
    // For an expiry: the `made_ms` of the topic's last event, if the member was still alive after
    // it. That event then does not cover this change. Otherwise, and always under `is_ordered`, 0.
    int64_t outlived_ms;
    enum name_reason reason;
    bool is_join;
};

struct member_tell {
    size_t len;
    uint8_t bytes[MEMBER_TELL_MAX_BYTES];
};

// Initialize with zeros, `names`, `ops` and a random `seed`. Then restore the stored rows, set
// `is_restored` if they may be a backup, and call member_register_resume().
struct member_register {
    struct name_register names;
    const struct member_register_ops *ops;
    struct member_facts facts;
    uint64_t seed;
    bool is_list_outdated; // the topic `members` must be written again; the caller resets this
    bool has_overflowed;   // a change was dropped for lack of room; the caller resets this
    // Rule R16: the rows are from a backup, and no publishing agent with newer ones has been heard.
    bool is_restored;

    int64_t started_ns;     // the time of the first step with a link
    int64_t stepped_ns;     // the time of the last step with a link; 0: none
    int64_t requested_ns;   // when request_ack() was last called
    int64_t resumed_ns;     // the end of the last interruption
    int64_t stall_ended_ns; // the end of the last stall; 0: there was none
    int64_t settled_ns;     // the end of the first timeout after the last interruption
    int64_t caught_up_ns;   // until this time, other agents may have rows that this one has missed
    // When another agent's row last brought a change that this one has observed.
    int64_t peer_progress_ns;
    int agent_rank;   // the number of agents before this one (rule T4), as of the last timer
    bool is_hearing;  // the link is up, and its last interruption is handled
    bool is_complete; // the rows lack nothing from the last interruption
    bool is_starting; // no timeout has passed since the start

    struct {
        int64_t digest_ns, interval_ns; // when the next digest is due, and the interval of digests
        int64_t share_ns;         // when this agent sends its pending rows; 0: none is pending
        int64_t sent_ns;          // when this agent last sent such rows or its traits
        unsigned traits;          // this agent's traits as the other agents know them; 0: not known
        bool is_response_pending; // another agent's digest awaits this agent's digest as a response
    } exchange;

    struct {
        struct pace pace;
        int64_t pause_ns; // no batch begins before this time
        bool is_failing;  // the last batch has failed
        int count;        // the number of events in the open batch
        struct publication {
            uint64_t key;   // register_key() of the member
            uint32_t count; // the number of the member's events, including this one
            struct event_claim claim;
        } batch[MEMBER_BATCH_MAX];
    } events;

    int change_count;
    struct observed_change changes[OBSERVED_CHANGES_MAX]; // oldest first
};

enum member_input_type {
    MEMBER_INPUT_TIMER, // the deadline has passed; an early timer is harmless
    MEMBER_INPUT_JOIN,  // a join from the engine, or this agent's own; fields: name, reason
    // A leave from the engine; fields: name, reason. A second one with NAME_LEFT corrects the
    // reason, if the member's own `left` arrives late.
    MEMBER_INPUT_LEAVE,
    // The time of a member's last message; fields: name, heard_ns, back_by_ns, is_in_doubt.
    MEMBER_INPUT_STATUS,
    MEMBER_INPUT_PRESENCE_RECORD, // the broker has a presence record; field: name
    MEMBER_INPUT_GATEWAY,         // another name has this one in its label `via`; field: name
    MEMBER_INPUT_STATION, // the name is a station's, and has no events as a member; field: name
    MEMBER_INPUT_FORGET,  // all agents forget the name, if it is offline; field: name
    MEMBER_INPUT_TELL,    // any application message; fields: name, message, len
    MEMBER_INPUT_OUTAGE,  // a connection to the broker was lost, or has returned
    MEMBER_INPUT_STOP,    // this agent leaves the group; the last input; field: back_by_ns
};

struct member_input {
    enum member_input_type type;
    const char *name;
    enum name_reason reason;
    int64_t heard_ns;
    int64_t back_by_ns; // the end of a sleep that the member has begun; 0: none
    bool is_in_doubt;
    const uint8_t *message;
    size_t len;
};

// Returns `timeout_ns` of the facts. `retry_ns` is the longest delay between connection attempts,
// and `discovery_ns` the time within which the engine learns of a node once both are connected. A
// member either is connected already and needs only the latter, or reconnects and then sends.
// The two times therefore overlap, and half of the shorter one is the margin.
static inline int64_t member_register_timeout_ns(int64_t retry_ns, int64_t discovery_ns)
{
    return retry_ns > discovery_ns ? retry_ns + discovery_ns / 2 : discovery_ns + retry_ns / 2;
}

// Converts the restored rows that releases up to 0.7.0 have stored. Call it once, before the first
// step; it is unrelated to `resumed_ns`.
void member_register_resume(struct member_register *m);

// Handles one input. Only MEMBER_INPUT_TIMER and MEMBER_INPUT_STOP publish. Returns the time of the
// next MEMBER_INPUT_TIMER, which should follow a MEMBER_INPUT_STATUS for each member about once in
// a gap.
int64_t member_register_step(struct member_register *m, const struct member_input *input);

// Notes whether the member's announcement states that it is an agent.
void member_register_set_actord(struct member_register *m, struct register_entry *entry,
                                bool is_actord);

// Notes the longest delay between connection attempts that the member has announced; 0: none.
void member_register_set_retry(struct member_register *m, struct register_entry *entry,
                               int64_t retry_s);

// Notes the sleep that the member will announce when it stops, as its announcement states; 0: none.
void member_register_set_away(struct member_register *m, struct register_entry *entry,
                              int64_t away_s);

// Notes the member's own `leave-after`, as its announcement states; -1: none.
void member_register_set_leave_after(struct member_register *m, struct register_entry *entry,
                                     int64_t leave_after_ms);

// Rule R17: whether a member that leaves, or has left, was gone before the agents learned of it.
bool member_has_left_earlier(const struct register_entry *entry);

// Holds back the state topics that may be outdated (rule R6). Call it before writing any.
void member_register_hold_states(struct member_register *m);

// Rule X1: whether this agent must take its turns twice, so that a missing member can send a beacon
// if it is a Python node.
bool member_register_seeks_python(const struct member_register *m);

// Rule T9: whether this agent is the first of those that can write the topics of `trait`.
bool member_register_is_writer(const struct member_register *m, enum agent_trait trait);

// Returns a random identifier for an event. It is even, so that the caller can give the next number
// to the event `deaf` that accompanies a leave.
uint64_t member_register_new_id(struct member_register *m);

// Whether published changes wait for `is_acked` or `has_failed`.
static inline bool member_register_awaits_broker(const struct member_register *m)
{
    return m->events.count > 0;
}

// Whether the event topic lacks changes that this agent has observed.
static inline bool member_register_has_unpublished(const struct member_register *m)
{
    return m->change_count > 0;
}

// Whether the broker has accepted none of this agent's events for PACE_STUCK_S (rule R14).
static inline bool member_register_is_stuck(const struct member_register *m, int64_t now_ns)
{
    return pace_is_stuck(&m->events.pace, now_ns);
}

// Whether an event has waited that long for a broker that is unreachable or silent (rule R14).
static inline bool member_register_is_cut_off(const struct member_register *m, int64_t now_ns,
                                              int64_t wait_ns)
{
    if (m->change_count == 0 || now_ns - m->changes[0].time.ns < wait_ns) {
        return false;
    }
    // With a working broker, the event only waits for this agent's rank.
    return !m->facts.is_connected || member_register_is_stuck(m, now_ns);
}

#endif
