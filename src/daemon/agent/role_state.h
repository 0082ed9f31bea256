// SPDX-License-Identifier: MIT
// Tracks this node's roles in a group from its events, so that the current state of each role can
// be sent to the hooks again ("reasserted"). Reads no clock.
#ifndef DAEMON_AGENT_ROLE_STATE_H
#define DAEMON_AGENT_ROLE_STATE_H

#include "asyncactor/actor.h"

// The piece of state that an event reports on. A later event on the same subject supersedes an
// earlier one.
enum event_subject {
    SUBJECT_TURN,   // tag, renew; untag, detag
    SUBJECT_STEADY, // steady; unsteady
    SUBJECT_INDEX,  // settled; settling
    ROLE_COUNT,
    SUBJECT_LINK = ROLE_COUNT, // link-up; link-down
    SUBJECT_OTHER,             // ping, steady-ping, slot, ...: each type is its own subject
    SUBJECT_NONE,              // join, leave, ...: never superseded
};
enum event_subject event_subject_of(enum actor_event_type type);

// Whether the event reports the start of a state (such as `steady`) and not its end (`unsteady`).
bool event_begins_state(enum actor_event_type type);

// Whether the event only extends the expiry time of a lock or of a turn. Such events are frequent.
bool event_is_renewal(const struct actor_event *event);

struct role_state {
    struct json_t *last[ROLE_COUNT]; // the last event of each role
    bool has[ROLE_COUNT];
    uint64_t epoch; // epoch of the last `steady` event
    bool has_begun, was_down;
};

// Starts without any role. Returns false if out of memory.
bool role_state_init(struct role_state *roles, const char *group, const char *node);
void role_state_free(struct role_state *roles);

// Records an event, and returns whether hooks should receive it. They do not receive the start of a
// role that is already held, unless the steady role has a new epoch, nor the end of a role that was
// not held.
bool role_state_event(struct role_state *roles, const struct actor_event *event, const char *json);

// Whether the state of all roles must be sent to the hooks again after this event. That is so for
// the first event, the end of a partition, and a reconnect. Call before role_state_event().
bool role_state_must_reassert(const struct role_state *roles, const struct actor_event *event);

struct role_state_now {
    const char *time; // RFC 3339
    int64_t mono_ns;
};

// Returns an event with the role's current state and the reason "reassert". The caller frees the
// text. NULL: out of memory.
char *role_state_reassert(const struct role_state *roles, enum event_subject role,
                          struct role_state_now now, enum actor_event_type *type);

#endif
