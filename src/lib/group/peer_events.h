// SPDX-License-Identifier: MIT
// Tracks when each member of a group joined, and emits the `peer` events.
//
// A stopping broker sends the wills of living members before it closes this node's connection. The
// event of a member that a broker has lost is therefore "held" for a moment. If the link goes down
// meanwhile, it is held until the member has had the time to reconnect. A return drops it.
#ifndef LIB_GROUP_PEER_EVENTS_H
#define LIB_GROUP_PEER_EVENTS_H

#include "events.h"

struct actor;

// Zero-initialize before use.
struct peer_events {
    struct json_t *since;   // join times by name, in ms since 1970; NULL: no member yet
    struct held_peer *held; // oldest first
    size_t held_count, held_capacity;
    int64_t due_ns; // no held event is due earlier
};

void peer_events_free(struct peer_events *peer_events);

// If `event` reports that a node has joined or left, emits or holds a `peer` event with that node's
// metadata. Call after delivering `event` itself.
void peer_events_on_event(struct actor *actor, const struct event *event);

// Emits a `peer` event for changed metadata, if the node is a member.
void peer_events_on_change(const struct actor *actor, const char *node);

void peer_events_link_changed(struct actor *actor, bool is_up);

// Returns when to call peer_events_run(), which emits the held events that are due.
int64_t peer_events_deadline_ns(const struct peer_events *peer_events);
void peer_events_run(struct actor *actor, int64_t now_ns);

bool peer_events_is_member(const struct peer_events *peer_events, struct name node);

#endif
