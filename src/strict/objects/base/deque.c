// SPDX-License-Identifier: MIT
#include "deque.h"

#include "canonical.h"

#include <string.h>

enum { CAPACITY_MIN = 4 };

union cell *deque_at(const struct deque *deque, uint32_t position)
{
    return &deque->cells[(deque->first + position) & (deque->capacity - 1)];
}

// Reallocates the ring buffer to hold `capacity` values, moving the first value to index 0.
static void set_capacity(const struct allocator *allocator, struct deque *deque, uint32_t capacity)
{
    union cell *cells = allocator->resize(allocator->context, NULL, capacity * sizeof *cells);
    for (uint32_t i = 0; i < deque->count; i++) {
        cells[i] = *deque_at(deque, i);
    }
    allocator_free(allocator, deque->cells);
    *deque = (struct deque){.cells = cells, .count = deque->count, .capacity = capacity};
}

void deque_insert(const struct allocator *allocator, struct deque *deque, uint32_t position,
                  struct span value)
{
    if (deque->count == deque->capacity) {
        set_capacity(allocator, deque, deque->capacity == 0 ? CAPACITY_MIN : 2 * deque->capacity);
    }
    deque->count++;
    if (position < deque->count / 2) {
        deque->first--;
        for (uint32_t i = 0; i < position; i++) {
            *deque_at(deque, i) = *deque_at(deque, i + 1);
        }
    } else {
        for (uint32_t i = deque->count - 1; i > position; i--) {
            *deque_at(deque, i) = *deque_at(deque, i - 1);
        }
    }
    *deque_at(deque, position) = cell_new(allocator, value);
}

void deque_remove(const struct allocator *allocator, struct deque *deque, uint32_t position)
{
    cell_free(allocator, deque_at(deque, position));
    if (position < deque->count / 2) {
        for (uint32_t i = position; i > 0; i--) {
            *deque_at(deque, i) = *deque_at(deque, i - 1);
        }
        deque->first++;
    } else {
        for (uint32_t i = position; i + 1 < deque->count; i++) {
            *deque_at(deque, i) = *deque_at(deque, i + 1);
        }
    }
    deque->count--;
    if (deque->capacity > CAPACITY_MIN && deque->count < deque->capacity / 4) {
        set_capacity(allocator, deque, deque->capacity / 2);
    }
}

void deque_clear(const struct allocator *allocator, struct deque *deque)
{
    for (uint32_t i = 0; i < deque->count; i++) {
        cell_free(allocator, deque_at(deque, i));
    }
    allocator_free(allocator, deque->cells);
    *deque = (struct deque){0};
}

// Merges the sorted ranges from[start, middle) and from[middle, end) into `to`.
static void merge(const union cell *from, union cell *to, uint32_t start, uint32_t middle,
                  uint32_t end, int direction)
{
    uint32_t a = start, b = middle;
    for (uint32_t i = start; i < end; i++) {
        bool is_first =
            b == end ||
            (a < middle &&
             direction * canonical_compare(cell_value(&from[a]), cell_value(&from[b])) <= 0);
        to[i] = is_first ? from[a++] : from[b++];
    }
}

static uint32_t smaller(uint64_t a, uint32_t b)
{
    return a < b ? (uint32_t)a : b;
}

void deque_sort(const struct allocator *allocator, struct deque *deque, bool is_descending)
{
    uint32_t count = deque->count;
    if (count < 2) {
        return;
    }
    set_capacity(allocator, deque, deque->capacity);
    union cell *other =
        allocator->resize(allocator->context, NULL, deque->capacity * sizeof *other);
    for (uint64_t width = 1; width < count; width *= 2) {
        for (uint64_t start = 0; start < count; start += 2 * width) {
            merge(deque->cells, other, (uint32_t)start, smaller(start + width, count),
                  smaller(start + 2 * width, count), is_descending ? -1 : 1);
        }
        union cell *merged = other;
        other = deque->cells;
        deque->cells = merged;
    }
    allocator_free(allocator, other);
}
