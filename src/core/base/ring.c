// SPDX-License-Identifier: MIT
// Decides how a beacon changes the ring (rule F1). On the ring [a c b], b has waited longest:
//
//   b sends, as scheduled      [b a c]
//   c sends, as b is silent    [c a]       b drops out
//   the outsider x sends       [x a c b]   on a full ring, b would drop out
#include "ring.h"

#include <string.h>

node_id ring_at(const struct ring *ring, uint32_t position)
{
    return position < ring->count ? ring->ids[position] : NODE_ABSENT;
}

int ring_find(const struct ring *ring, node_id id)
{
    for (uint32_t i = 0; i < ring->count; i++) {
        if (ring->ids[i] == id) {
            return (int)i;
        }
    }
    return -1;
}

void ring_move_to_front(struct ring *ring, node_id id, uint32_t size)
{
    int found = ring_find(ring, id);
    uint32_t position = (uint32_t)found;
    if (found < 0) {
        // A new node starts from the end. If the array is full, it replaces the oldest entry.
        if (ring->count < RING_MAX) {
            ring->count++;
        }
        position = ring->count - 1;
    }

    memmove(ring->ids + 1, ring->ids, position * sizeof *ring->ids);
    ring->ids[0] = id;

    // The last node was due before the sender, and stayed silent. This is how dead nodes drop out.
    bool has_overtaken_last = position + 1 < ring->count;
    if (has_overtaken_last) {
        ring->count--;
    }
    ring_truncate(ring, size);
}

void ring_fill(struct ring *ring, const struct ring *from, uint32_t size)
{
    for (uint32_t i = 0; i < from->count && ring->count < size; i++) {
        if (ring_find(ring, from->ids[i]) < 0) {
            ring->ids[ring->count++] = from->ids[i];
        }
    }
}

void ring_truncate(struct ring *ring, uint32_t size)
{
    if (ring->count > size) {
        ring->count = size;
    }
}
