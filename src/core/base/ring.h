// SPDX-License-Identifier: MIT
// The turn order ("ring"): the nodes that have led most recently, newest first. The first node (the
// "head") is the current leader.
#ifndef CORE_BASE_RING_H
#define CORE_BASE_RING_H

#include "nodes.h"
#include "params.h"

struct ring {
    uint32_t count;
    node_id ids[RING_MAX];
};

// Returns the id at a position, or NODE_ABSENT beyond the end.
node_id ring_at(const struct ring *ring, uint32_t position);

// Returns the position of a node, or -1.
int ring_find(const struct ring *ring, node_id id);

// Moves a new leader to the front of the list of recent leaders, which holds at most `size` nodes.
// If the leader was listed ahead of the last entry, that entry has missed its turn and is dropped,
// so that dead nodes age out (rule F1).
void ring_move_to_front(struct ring *ring, node_id id, uint32_t size);

// Appends the nodes of `from` that are not yet in `ring`, in order, up to `size` nodes.
void ring_fill(struct ring *ring, const struct ring *from, uint32_t size);

void ring_truncate(struct ring *ring, uint32_t size);

#endif
