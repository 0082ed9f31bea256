// SPDX-License-Identifier: MIT
// A stored value: up to 12 bytes are held inline, longer values in a heap block.
#ifndef OBJECTS_BASE_CELL_H
#define OBJECTS_BASE_CELL_H

#include "bytes.h"

enum { CELL_INLINE_MAX = 12 };

union cell {
    uint32_t len; // length of the value in bytes; 0: the cell is empty
    struct {
        uint32_t inline_len;
        uint8_t inline_bytes[CELL_INLINE_MAX];
    };
    struct {
        uint32_t heap_len, unused;
        uint8_t *heap_bytes;
    };
};

union cell cell_new(const struct allocator *allocator, struct span value);
void cell_free(const struct allocator *allocator, union cell *cell); // leaves the cell empty

static inline struct span cell_value(const union cell *cell)
{
    return (struct span){cell->len <= CELL_INLINE_MAX ? cell->inline_bytes : cell->heap_bytes,
                         cell->len};
}

#endif
