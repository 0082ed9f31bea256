// SPDX-License-Identifier: MIT
// Tracks when each member of a group joined, and emits the `peer` events.
#ifndef LIB_GROUP_PEER_EVENTS_H
#define LIB_GROUP_PEER_EVENTS_H

#include "events.h"
#include "lib/link/peers.h"

// Zero-initialize before use.
struct peer_events {
    struct json_t *since; // join times by name, in ms since 1970; NULL: no member yet
};

void peer_events_free(struct peer_events *peer_events);

// If `event` reports that a node has joined or left, emits a `peer` event with that node's
// metadata. Call after delivering `event` itself.
void peer_events_on_event(struct peer_events *peer_events, const struct event_listener *to,
                          const struct peers *peers, const struct event *event);

// Emits a `peer` event for changed metadata, if the node is a member.
void peer_events_on_change(const struct peer_events *peer_events, const struct event_listener *to,
                           const struct peers *peers, const char *node);

bool peer_events_is_member(const struct peer_events *peer_events, struct name node);

#endif
