// SPDX-License-Identifier: MIT
// The ring: a node's list of the latest senders of beacons, newest first. Its first entry, the
// head, has the current turn. A beacon carries the start of its sender's ring as the history.
//
// Rules such as F1, here and in election/, are in doc/protocol/beacons.md, with a table of terms.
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

// Makes the sender of a beacon the head of a ring of at most `size` nodes. If the sender was on the
// ring but not last, the last entry is dropped (rule F1).
void ring_move_to_front(struct ring *ring, node_id id, uint32_t size);

// Appends the nodes of `from` that are not yet in `ring`, in order, up to `size` nodes.
void ring_fill(struct ring *ring, const struct ring *from, uint32_t size);

// Drops the oldest entries, so that at most `size` remain.
void ring_truncate(struct ring *ring, uint32_t size);

#endif
