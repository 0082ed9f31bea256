// SPDX-License-Identifier: MIT
// Reports each change of actor_steady_leader() to a program of actor_join(). The group's events do
// not suffice: none is emitted when another node's lease ends, or when a late heartbeat renews it.
#ifndef LIB_GROUP_LEADER_WATCH_H
#define LIB_GROUP_LEADER_WATCH_H

#include "asyncactor/actor.h"
#include "core/engine.h"

struct leader_watch {
    void (*on_change)(void *context, const char *name, bool is_self); // NULL: nobody watches
    void *context;
    char name[NAME_MAX_BYTES + 1]; // as last reported
};

// Returns the steady leader's name, or "" if none is known or its lease has ended. The caller holds
// the link's lock, and the result is valid until the engine's next step.
const char *leader_watch_current(const struct actor *actor);

// Calls `on_change` if the steady leader differs from the one that was last reported. Call it from
// an event's callback, or when the deadline has passed.
void leader_watch_run(struct actor *actor);

// Returns when leader_watch_run() is due, or NEVER. Each step of the engine may change that time.
int64_t leader_watch_deadline_ns(const struct actor *actor);

#endif
