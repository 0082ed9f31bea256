// SPDX-License-Identifier: MIT
// Tracks this node's roles in a group (turn holder, steady leader, holder of a member index) from
// its events, so that the current state of each role can be sent to the hooks again. Reads no
// clock.
#ifndef DAEMON_AGENT_ROLE_STATE_H
#define DAEMON_AGENT_ROLE_STATE_H

#include "asyncactor/actor.h"

// The piece of state that an event reports on. A later event on the same subject supersedes an
// earlier one.
enum event_subject {
    SUBJECT_TURN,   // whether this node is the turn holder: tag, renew, untag and detag events
    SUBJECT_STEADY, // whether this node is the steady leader: steady and unsteady events
    SUBJECT_INDEX,  // this node's index among the members: settled and settling events
    ROLE_COUNT,
    SUBJECT_LINK = ROLE_COUNT, // whether this node is connected: link-up and link-down events
    SUBJECT_SHARD,             // whether this node owns one shard: its shard and unshard events
    SUBJECT_OTHER,             // an event such as `ping`, superseded only by one of its type
    SUBJECT_NONE,              // an event such as `join`, which is never superseded
};
enum event_subject event_subject_of(enum actor_event_type type);

// Whether the event reports the start of a state, such as leadership, and not its end.
bool event_begins_state(enum actor_event_type type);

// Whether the event only extends the expiry time of a lock, of shards or of the turn. Such events
// are frequent.
bool event_is_renewal(const struct actor_event *event);

struct role_state {
    struct json_t *last[ROLE_COUNT]; // the last event about each kind of leadership, and the index
    bool has[ROLE_COUNT];
    uint64_t epoch; // fencing token of this node's last steady role
    bool has_begun, was_down;
};

// Initializes the state to that of a node with no leadership and no member index. Returns false if
// out of memory.
bool role_state_init(struct role_state *roles, const char *group, const char *node);
void role_state_free(struct role_state *roles);

// Records an event, and returns whether hooks should receive it. Hooks are not sent an event that
// leaves this node's leadership or member index as it was. A new epoch (fencing token) of the
// steady leader counts as a change.
bool role_state_event(struct role_state *roles, const struct actor_event *event, const char *json);

// Whether this node's leadership state and member index must be sent to the hooks again after this
// event. That is so for the first event, the end of a partition, and a reconnect. Call before
// role_state_event().
bool role_state_must_reassert(const struct role_state *roles, const struct actor_event *event);

struct role_state_now {
    const char *time; // RFC 3339
    int64_t mono_ns;
};

// Returns a JSON event that repeats the current state of one kind of leadership, or of the member
// index, with the reason "reassert". The caller frees the text. NULL: out of memory.
char *role_state_reassert(const struct role_state *roles, enum event_subject role,
                          struct role_state_now now, enum actor_event_type *type);

#endif
