// SPDX-License-Identifier: MIT
// Converts JSON events to the form that hooks receive.
#ifndef DAEMON_HOOKS_HOOK_EVENT_H
#define DAEMON_HOOKS_HOOK_EVENT_H

#include "asyncactor/actor.h"

// Returns a new event of the agent's own, with the common fields.
struct json_t *hook_event_new(enum actor_event_type type, const char *group, const char *node);

// Whether a hook that subscribes to `events`, a bit mask of types, receives an event of `type`.
bool hook_event_matches(uint64_t events, enum actor_event_type type);

// Returns the event's JSON text for a hook that subscribes to `events`. A hook that subscribes only
// to `untag` (this node's turn has ended) receives `detag` (another node has taken it over) as
// `untag` with the reason "detag". The caller frees the text. NULL: out of memory.
char *hook_event_json(uint64_t events, enum actor_event_type type, const char *json);

// Returns the environment of a hook program: the agent's variables except ACTOR_*, plus ACTOR_KEY
// for each key of the event. Strings are passed unchanged, other values as JSON. Free the result
// with hook_event_free_environment(). NULL: out of memory.
char **hook_event_environment(const char *json);
void hook_event_free_environment(char **environment);

#endif
