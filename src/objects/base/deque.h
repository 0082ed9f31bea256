// SPDX-License-Identifier: MIT
// A double-ended queue of values ("row"), which backs lists and queues.
#ifndef OBJECTS_ROW_H
#define OBJECTS_ROW_H

#include "cell.h"

struct row {
    union cell *cells; // ring buffer; its capacity `room` is a power of two
    uint32_t first, count, room;
};

union cell *row_at(const struct row *row, uint32_t place);
// Insertion and removal shift the values between `place` and the nearer end.
void row_insert(const struct memory *memory, struct row *row, uint32_t place, struct span value);
void row_remove(const struct memory *memory, struct row *row, uint32_t place);
void row_clear(const struct memory *memory, struct row *row);
// Sorts by value_compare_order(), with a stable merge sort.
void row_sort(const struct memory *memory, struct row *row, bool is_descending);

#endif
