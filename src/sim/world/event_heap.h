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
    void *packet; // the packet to deliver; NULL if the entry is a timer
    uint32_t node;
    // The node's restart count when the entry was queued, to discard entries from before a restart.
    uint32_t incarnation;
    // With redundant links: the link number, and that link's connection count when the entry was
    // queued.
    uint32_t link, connection;
};

struct event_heap {
    struct heap_entry *entries; // a binary heap
    size_t count, capacity;
    uint64_t order;
};

void event_heap_push(struct event_heap *queue, struct heap_entry entry);
struct heap_entry
event_heap_pop(struct event_heap *queue); // removes the earliest entry; the queue must not be empty
void event_heap_free(struct event_heap *queue);

#endif
