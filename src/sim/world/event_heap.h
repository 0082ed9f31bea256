// SPDX-License-Identifier: MIT
// A priority queue of future events, ordered by time. Simultaneous events keep their insertion
// order.
#ifndef SIM_WORLD_EVENT_HEAP_H
#define SIM_WORLD_EVENT_HEAP_H

#include <stddef.h>
#include <stdint.h>

struct heap_entry {
    int64_t at_ns;
    uint64_t order;
    void *packet; // NULL for a timer
    uint32_t node;
    uint32_t incarnation; // the node's incarnation; entries of an earlier incarnation are stale
    uint32_t link, connection; // with several links: the link, and its connection at the node
};

struct event_heap {
    struct heap_entry *entries; // a binary heap
    size_t count, capacity;
    uint64_t order;
};

void event_heap_push(struct event_heap *queue, struct heap_entry entry);
struct heap_entry
event_heap_pop(struct event_heap *queue); // the earliest; the queue must not be empty
void event_heap_free(struct event_heap *queue);

#endif
