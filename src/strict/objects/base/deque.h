// SPDX-License-Identifier: MIT
// A double-ended queue of values, which backs lists and queues.
#ifndef OBJECTS_BASE_DEQUE_H
#define OBJECTS_BASE_DEQUE_H

#include "cell.h"

struct deque {
    union cell *cells; // ring buffer of `capacity` cells, a power of two
    uint32_t first, count, capacity;
};

union cell *deque_at(const struct deque *deque, uint32_t position);
// Insertion and removal shift the values between `position` and the nearer end.
void deque_insert(const struct allocator *allocator, struct deque *deque, uint32_t position,
                  struct span value);
void deque_remove(const struct allocator *allocator, struct deque *deque, uint32_t position);
void deque_clear(const struct allocator *allocator, struct deque *deque);
// Sorts by canonical_compare(), with a stable merge sort.
void deque_sort(const struct allocator *allocator, struct deque *deque, bool is_descending);

#endif
