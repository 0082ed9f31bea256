// SPDX-License-Identifier: MIT
// Events of the engine and of the link, as a program gets them: with the text of names and values,
// by callback.
#ifndef LIB_EVENTS_H
#define LIB_EVENTS_H

#include "asyncactor/actor.h"
#include "core/engine.h"

#include <stdatomic.h>

// Where the events of an actor go, and what stands in each of them. Set once.
struct listener {
    struct actor *actor; // for the callback
    const char *group, *node;
    actor_event_fn *on_event; // NULL: nobody listens
    void *context;
    const _Atomic int64_t *until_ns; // of the turn, the steady role and the index
};

// CLOCK_REALTIME, in milliseconds since 1970.
int64_t events_time_ms(void);

// Tells an event of the engine, from among the effects of a step. `members`: how many there are
// now, this node included; `was_steady`: it was the steady leader before.
void events_tell(const struct listener *to, const struct event *event, uint32_t members,
                 bool was_steady);

// The `until` of a turn that is planned to last until `ends_ns` (J3).
int64_t events_turn_until_ns(const struct listener *to, int64_t ends_ns);

// Tells an event of which all is known but who reports it, and when.
void events_tell_other(const struct listener *to, struct actor_event *event);

// Knowledge about another node. No text but `ip` is NULL.
struct events_peer {
    const char *node;
    bool here; // as a member, or else not any longer; ...
    const char *ip, *uuid;
    const char *addresses, *tags; // as JSON
    int64_t since_ms;             // ... since then
};

// Tells that what is known of a node has changed.
void events_tell_peer(const struct listener *to, const struct events_peer *peer);

// Tells that the link is up, or why it is down. Not while the effects of a step are carried out.
void events_tell_link(const struct listener *to, bool up, const char *url, const char *reason);

// Tells of a message that was heard, as CBOR. One that is too long as JSON is left out.
void events_tell_raw(const struct listener *to, const uint8_t *cbor, size_t len);

// The level at which a note of the engine is logged.
enum actor_log_level events_level(enum note note);

#endif
