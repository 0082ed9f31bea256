// SPDX-License-Identifier: MIT
// What this node is in a group, as its events say, so that programs can be told of it again. Knows
// no clock.
#ifndef DAEMON_ROLES_H
#define DAEMON_ROLES_H

#include "asyncactor/actor.h"

// What an event is about: a later one says what has become of it.
enum subject {
    ABOUT_TURN,   // tag, renew; untag, detag
    ABOUT_STEADY, // steady; unsteady
    ABOUT_PLACE,  // settled; settling
    ROLES,
    ABOUT_LINK = ROLES, // link-up; link-down
    ABOUT_OTHERS,       // ping, steady-ping, slot, ...: each about itself
    ABOUT_NOTHING,      // join, leave, ...: a later one says nothing of it
};
enum subject subject_of(enum actor_event_type type);

// Whether it tells that something is so now, not that it has ended.
bool event_begins(enum actor_event_type type);

// Whether the event only moves the `until` of a lock or of a turn. Such events are frequent.
bool event_is_renewal(const struct actor_event *event);

struct roles {
    struct json_t *last[ROLES]; // the last event about each
    bool has[ROLES];
    uint64_t epoch; // of the last steady
    bool has_begun, was_down;
};

// This node has no role. False: there is no memory.
bool roles_init(struct roles *roles, const char *group, const char *node);
void roles_free(struct roles *roles);

// Takes an event. Returns whether it is news: a role that is confirmed by the event that began it,
// or given up without one, is none. A new epoch of the steady role is news.
bool roles_event(struct roles *roles, const struct actor_event *event, const char *json);

// Whether programs are to be told of all roles again after this event: it is the first one, or
// says that the group was in parts, or out of reach, and is so no longer. Before roles_event().
bool roles_must_reassert(const struct roles *roles, const struct actor_event *event);

struct roles_now {
    const char *time; // RFC 3339
    int64_t mono_ns;
};

// Makes the event that tells a role as it is now, with the reason "reassert". free(); NULL: there
// is no memory.
char *roles_reassert(const struct roles *roles, enum subject role, struct roles_now now,
                     enum actor_event_type *type);

#endif
