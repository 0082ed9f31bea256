// SPDX-License-Identifier: MIT
#include "deque.h"

#include "canonical.h"

#include <string.h>

enum { ROOM_MIN = 4 };

union cell *row_at(const struct row *row, uint32_t place)
{
    return &row->cells[(row->first + place) & (row->room - 1)];
}

// Reallocates the ring buffer with capacity `room`, moving the first value to index 0.
static void change_room(const struct memory *memory, struct row *row, uint32_t room)
{
    union cell *cells = memory->resize(memory->context, NULL, room * sizeof *cells);
    for (uint32_t i = 0; i < row->count; i++) {
        cells[i] = *row_at(row, i);
    }
    memory_free(memory, row->cells);
    *row = (struct row){.cells = cells, .count = row->count, .room = room};
}

void row_insert(const struct memory *memory, struct row *row, uint32_t place, struct span value)
{
    if (row->count == row->room) {
        change_room(memory, row, row->room == 0 ? ROOM_MIN : 2 * row->room);
    }
    row->count++;
    if (place < row->count / 2) {
        row->first--;
        for (uint32_t i = 0; i < place; i++) {
            *row_at(row, i) = *row_at(row, i + 1);
        }
    } else {
        for (uint32_t i = row->count - 1; i > place; i--) {
            *row_at(row, i) = *row_at(row, i - 1);
        }
    }
    *row_at(row, place) = cell_new(memory, value);
}

void row_remove(const struct memory *memory, struct row *row, uint32_t place)
{
    cell_free(memory, row_at(row, place));
    if (place < row->count / 2) {
        for (uint32_t i = place; i > 0; i--) {
            *row_at(row, i) = *row_at(row, i - 1);
        }
        row->first++;
    } else {
        for (uint32_t i = place; i + 1 < row->count; i++) {
            *row_at(row, i) = *row_at(row, i + 1);
        }
    }
    row->count--;
    if (row->room > ROOM_MIN && row->count < row->room / 4) {
        change_room(memory, row, row->room / 2);
    }
}

void row_clear(const struct memory *memory, struct row *row)
{
    for (uint32_t i = 0; i < row->count; i++) {
        cell_free(memory, row_at(row, i));
    }
    memory_free(memory, row->cells);
    *row = (struct row){0};
}

// Merges from[start, middle) and from[middle, end) into `to`.
static void merge(const union cell *from, union cell *to, uint32_t start, uint32_t middle,
                  uint32_t end, int direction)
{
    uint32_t a = start, b = middle;
    for (uint32_t i = start; i < end; i++) {
        bool is_first =
            b == end ||
            (a < middle &&
             direction * value_compare_order(cell_value(&from[a]), cell_value(&from[b])) <= 0);
        to[i] = is_first ? from[a++] : from[b++];
    }
}

static uint32_t smaller(uint64_t a, uint32_t b)
{
    return a < b ? (uint32_t)a : b;
}

void row_sort(const struct memory *memory, struct row *row, bool is_descending)
{
    uint32_t count = row->count;
    if (count < 2) {
        return;
    }
    change_room(memory, row, row->room);
    union cell *other = memory->resize(memory->context, NULL, row->room * sizeof *other);
    for (uint64_t width = 1; width < count; width *= 2) {
        for (uint64_t start = 0; start < count; start += 2 * width) {
            merge(row->cells, other, (uint32_t)start, smaller(start + width, count),
                  smaller(start + 2 * width, count), is_descending ? -1 : 1);
        }
        union cell *merged = other;
        other = row->cells;
        row->cells = merged;
    }
    memory_free(memory, other);
}
