// SPDX-License-Identifier: MIT
// Delivers the events of the engine and the link to the application's callback, with names and
// values as text.
#ifndef LIB_GROUP_EVENTS_H
#define LIB_GROUP_EVENTS_H

#include "asyncactor/actor.h"
#include "core/engine.h"

#include <stdatomic.h>

// The destination of an actor's events, and the fields common to all of them. Set once.
struct event_listener {
    struct actor *actor; // passed to the callback
    const char *group, *node;
    actor_event_fn *on_event; // NULL: events are discarded
    void *context;
    // When this node's three roles expire: the turn, the steady role and the index.
    const _Atomic int64_t *until_ns;
};

// Delivers an event of the election engine to the application. `members` is the current number of
// members, including this node. `was_steady` is true if this node was the steady leader before the
// event.
void events_emit(const struct event_listener *to, const struct event *event, uint32_t members,
                 bool was_steady);

// Returns the time until which this node may act as turn holder. That is the turn's planned end
// `ends_ns`, or the keepalive limit if that is earlier. Each acknowledged packet moves that limit
// (rule J3).
int64_t events_turn_until_ns(const struct event_listener *to, int64_t ends_ns);

// Fills in the event's group, node and times, and delivers the event.
void events_emit_other(const struct event_listener *to, struct actor_event *event);

// Delivers the event `link-up`, or `link-down` with the reason. Must not be called while the output
// of the election engine is being processed.
void events_emit_link(const struct event_listener *to, bool up, const char *url,
                      const char *reason);

// Delivers `transport-up`, or `transport-down` with the reason. Same restriction as
// events_emit_link().
void events_emit_transport(const struct event_listener *to, bool up, const char *url,
                           const char *reason);

// Delivers a received CBOR message as a `raw` event, unless its JSON form is too long.
void events_emit_raw(const struct event_listener *to, const uint8_t *cbor, size_t len);

// Returns the log level for a diagnostic message of the election engine.
enum actor_log_level events_level(enum note note);

#endif
