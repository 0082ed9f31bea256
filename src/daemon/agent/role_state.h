// SPDX-License-Identifier: MIT
// Tracks this node's roles in a group from its events, so that the roles can be reasserted to
// hooks. Reads no clock.
#ifndef DAEMON_ROLES_H
#define DAEMON_ROLES_H

#include "asyncactor/actor.h"

// The subject of an event. A later event on the same subject supersedes an earlier event.
enum subject {
    ABOUT_TURN,   // tag, renew; untag, detag
    ABOUT_STEADY, // steady; unsteady
    ABOUT_PLACE,  // settled; settling
    ROLES,
    ABOUT_LINK = ROLES, // link-up; link-down
    ABOUT_OTHERS,       // ping, steady-ping, slot, ...: each type is its own subject
    ABOUT_NOTHING,      // join, leave, ...: never superseded
};
enum subject subject_of(enum actor_event_type type);

// Whether the event reports that a state holds, rather than that the state has ended.
bool event_begins(enum actor_event_type type);

// Whether the event only moves the `until` of a lock or of a turn. Such events are frequent.
bool event_is_renewal(const struct actor_event *event);

struct roles {
    struct json_t *last[ROLES]; // the last event of each role
    bool has[ROLES];
    uint64_t epoch; // of the last `steady` event
    bool has_begun, was_down;
};

// Starts without any role. Returns false if out of memory.
bool roles_init(struct roles *roles, const char *group, const char *node);
void roles_free(struct roles *roles);

// Records an event. Returns whether hooks should receive the event. A repeated start of a held role
// and the end of a role that was not held are suppressed. A new epoch of the steady role is not.
bool roles_event(struct roles *roles, const struct actor_event *event, const char *json);

// Whether all roles must be reasserted after this event: the first event, the end of a partition,
// or a reconnect. Call before roles_event().
bool roles_must_reassert(const struct roles *roles, const struct actor_event *event);

struct roles_now {
    const char *time; // RFC 3339
    int64_t mono_ns;
};

// Returns an event with the role's current state and the reason "reassert". The caller frees the
// text. NULL: out of memory.
char *roles_reassert(const struct roles *roles, enum subject role, struct roles_now now,
                     enum actor_event_type *type);

#endif
