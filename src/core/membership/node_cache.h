// SPDX-License-Identifier: MIT
// The engine's insertion and eviction policy for the node table (H4).
#ifndef CORE_KNOWN_H
#define CORE_KNOWN_H

#include "core/base/engine_state.h"

// `memory` holds `room` nodes and must stay valid until known_move().
void known_init(struct engine *e, void *memory, uint32_t room, struct name self);
void known_move(struct engine *e, void *memory, uint32_t room);

// Whether the state refers to the node, which must then not be evicted.
bool known_is_needed(const struct engine *e, node_id id);

// Finds or adds a node and marks it as seen. Evicts another node if the table is full.
node_id known_intern(struct engine *e, struct name name);

// Notes that a known node was seen now.
void known_see(struct engine *e, node_id id);

// Returns the least recently seen node if it is old enough to evict, else NODE_ABSENT. One eviction
// per step keeps up, because a step adds few nodes.
node_id known_unseen(const struct engine *e);

// Evicts the node unless it is referenced, present or in an announced absence.
void known_drop_unseen(struct engine *e, node_id id);

#endif
