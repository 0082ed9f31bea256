// SPDX-License-Identifier: MIT
// A subscriber's copy of the register (doc/protocol/presence.md, "A follower"). This state machine
// turns state topics into changes, and judges by the summary whether it has them all.
#ifndef PRESENCE_FOLLOW_RULES_H
#define PRESENCE_FOLLOW_RULES_H

#include "register.h"

enum { FOLLOWER_BUCKETS = 16384, FOLLOWER_REASON_BYTES = 16 };

// What a state topic says. An empty topic has NAME_FORGOTTEN.
struct followed_state {
    int64_t since_ms;
    char reason[FOLLOWER_REASON_BYTES]; // text, because a later agent may have more reasons
    enum name_state state;
    bool is_station;
    bool is_earlier; // the state began before `since_ms`
};

struct followed_name {
    struct followed_state topic;
    int64_t reported_ms;      // the `since_ms` of the last state that was accepted
    enum name_state reported; // the last state that the application was given
    uint32_t next; // the number, from 1, of the next entry in the bucket or in the unused list
    bool is_read;  // the state topic has arrived on this connection
    bool is_held;  // `topic` is older than `reported`, and so is held back
    char name[REGISTER_NAME_BYTES];
};

// What the summary topic says.
struct followed_summary {
    uint32_t joined, offline; // sleeping names count as joined
    int64_t until_ms;
    int64_t for_ms; // how long a live summary is valid; 0: the topic is empty
    bool has_stations;
    char writer[REGISTER_NAME_BYTES];
};

enum follower_status {
    FOLLOWER_PARTIAL,
    FOLLOWER_COMPLETE,
    FOLLOWER_UNVOUCHED, // no valid summary shows that an agent updates the states
    FOLLOWER_DISCONNECTED
};

enum follower_problem {
    FOLLOWER_FINE,
    FOLLOWER_NO_SUMMARY,
    FOLLOWER_EXPIRED,     // the summary was cleared, or not renewed
    FOLLOWER_NO_STATIONS, // there are stations, but the summary's writer is no station agent
    FOLLOWER_NO_RETAINED, // a retained summary has arrived, but no retained state
    FOLLOWER_LACKS_STATES
};

struct follower_ops {
    void (*change)(void *context, const char *name, const struct followed_state *state);
    void (*status)(void *context, enum follower_status status);
    void (*warn)(void *context, enum follower_problem problem);
    // Replaces the connection, without FOLLOWER_INPUT_DOWN for the old one.
    void (*reconnect)(void *context);
};

// What has arrived on one connection.
struct follower_session {
    struct followed_summary summary;
    int64_t up_ns;          // when the broker acknowledged the subscriptions; 0: it has not
    int64_t valid_until_ns; // the end of the summary's validity; 0: no summary has arrived
    int64_t retained_ns;    // when the last retained state has arrived; 0: none has
    int64_t counted_ns;     // when `joined` or `offline` last changed
    int64_t lacking_ns;     // since when the summary counts more names; 0: it does not
    uint32_t joined, offline;
    bool has_retained_summary;
    bool has_overrun, is_complete;
};

// Initialize with zeros, `ops`, `context` and a random `seed`. The caller owns `names`, and may
// replace it by a larger copy between steps.
struct follower {
    const struct follower_ops *ops;
    void *context;
    uint64_t seed;
    struct followed_name *names;
    uint32_t capacity, used, first_unused;
    uint32_t stations, held; // the numbers of stations and of held states
    int64_t release_ns;      // when the held states are passed on
    int64_t latest_until_ms; // the `until_ms` of the last summary that was accepted
    int64_t reread_ns;       // the topics are not read again before this time
    int64_t reread_pause_ns;
    enum follower_status status;
    enum follower_problem problem;
    struct follower_session session;
    uint32_t buckets[FOLLOWER_BUCKETS];
};

enum follower_input_type {
    FOLLOWER_INPUT_TIMER,
    FOLLOWER_INPUT_UP, // the subscriptions are acknowledged; messages may precede this
    FOLLOWER_INPUT_DOWN,
    FOLLOWER_INPUT_OVERRUN, // messages were dropped
    FOLLOWER_INPUT_STATE,   // fields: name, state, is_retained
    FOLLOWER_INPUT_SUMMARY, // fields: summary, is_retained
};

struct follower_input {
    enum follower_input_type type;
    struct register_time now;
    const char *name; // 1 to 64 bytes
    struct followed_state state;
    struct followed_summary summary;
    bool is_retained;
};

// Whether a new name would be ignored.
bool follower_is_full(const struct follower *follower);

// Handles one input, and returns the time of the next FOLLOWER_INPUT_TIMER.
int64_t follower_step(struct follower *follower, const struct follower_input *input);

#endif
