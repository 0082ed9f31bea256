// SPDX-License-Identifier: MIT
// A subscriber's copy of the register (doc/protocol/presence.md, "A follower"). This state machine
// turns state topics into changes, and judges by the summary whether it has them all.
#ifndef PRESENCE_FOLLOW_RULES_H
#define PRESENCE_FOLLOW_RULES_H

#include "register.h"

enum { FOLLOWER_BUCKETS = 16384, FOLLOWER_REASON_BYTES = 16 };

// What a state topic says. An empty one has NAME_FORGOTTEN.
struct followed_state {
    int64_t since_ms;
    char reason[FOLLOWER_REASON_BYTES]; // text, because a later agent may have more reasons
    enum name_state state;
    bool is_station;
};

struct followed_name {
    struct followed_state topic;
    int64_t reported_ms;      // `since_ms` of the last state that was accepted
    enum name_state reported; // to the application
    uint32_t next;            // the next entry of the bucket or of the unused ones, from 1
    bool is_read;             // on this connection
    bool is_held;             // `topic` is older than what was reported
    char name[REGISTER_NAME_BYTES];
};

struct followed_summary {
    uint32_t joined, offline; // sleepers count as joined
    int64_t until_ms;
    int64_t for_ms; // 0: the topic is empty
    bool has_stations;
    char writer[REGISTER_NAME_BYTES];
};

enum follower_status {
    FOLLOWER_PARTIAL,
    FOLLOWER_COMPLETE,
    FOLLOWER_UNVOUCHED,
    FOLLOWER_DISCONNECTED
};

enum follower_problem {
    FOLLOWER_FINE,
    FOLLOWER_NO_SUMMARY,
    FOLLOWER_EXPIRED,     // the summary was cleared, or not renewed
    FOLLOWER_NO_STATIONS, // its agent keeps no stations, but there are some
    FOLLOWER_NO_RETAINED, // the summary was retained, but no state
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
    int64_t up_ns;          // 0: the subscriptions are not answered yet
    int64_t valid_until_ns; // the end of the summary's validity; 0: none has arrived
    int64_t retained_ns;    // when the last retained state has arrived; 0: none has
    int64_t counted_ns;     // when `joined` or `offline` last changed
    int64_t lacking_ns;     // since when the summary counts more; 0: it does not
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
    uint32_t stations, held;
    int64_t release_ns;      // of the held states
    int64_t latest_until_ms; // of the last summary that was accepted
    int64_t reread_ns;       // the topics are not read again before this time
    int64_t reread_pause_ns;
    enum follower_status status;
    enum follower_problem problem;
    struct follower_session session;
    uint32_t buckets[FOLLOWER_BUCKETS];
};

enum follower_input_type {
    FOLLOWER_INPUT_TIMER,
    FOLLOWER_INPUT_UP, // the subscriptions are answered; messages may precede it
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
