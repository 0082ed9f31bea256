// SPDX-License-Identifier: MIT
// Tracks when each member of a group joined, and emits the `peer` events.
#ifndef LIB_ROLL_H
#define LIB_ROLL_H

#include "events.h"
#include "lib/link/peers.h"

// Zero-initialize before use.
struct roll {
    struct json_t *since; // join times by name, in ms since 1970; NULL: no member yet
};

void roll_free(struct roll *roll);

// Emits a `peer` event if the engine's event is a join or a leave. Call after delivering that
// event.
void roll_event(struct roll *roll, const struct listener *to, const struct peers *peers,
                const struct event *event);

// Emits a `peer` event for changed metadata, if the node is a member.
void roll_changed(const struct roll *roll, const struct listener *to, const struct peers *peers,
                  const char *node);

#endif
