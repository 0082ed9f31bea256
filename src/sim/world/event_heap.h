// SPDX-License-Identifier: MIT
// A priority queue of future events, ordered by time. Simultaneous events keep their insertion
// order.
#ifndef SIM_QUEUE_H
#define SIM_QUEUE_H

#include <stddef.h>
#include <stdint.h>

struct entry {
    int64_t at_ns;
    uint64_t order;
    void *packet; // NULL for a timer
    uint32_t node;
    uint32_t life; // the node's incarnation; entries of an earlier incarnation are stale
};

struct queue {
    struct entry *entries; // a binary heap
    size_t count, room;
    uint64_t order;
};

void queue_put(struct queue *queue, struct entry entry);
struct entry queue_take(struct queue *queue); // the earliest; the queue must not be empty
void queue_free(struct queue *queue);

#endif
