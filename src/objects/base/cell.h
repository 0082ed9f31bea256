// SPDX-License-Identifier: MIT
// A stored value: up to 12 bytes are held inline ("near"), longer values in a heap block ("far").
#ifndef OBJECTS_CELL_H
#define OBJECTS_CELL_H

#include "bytes.h"

enum { CELL_NEAR = 12 };

union cell {
    uint32_t len; // 0: no value
    struct {
        uint32_t near_len;
        uint8_t near[CELL_NEAR];
    };
    struct {
        uint32_t far_len, unused;
        uint8_t *far;
    };
};

union cell cell_new(const struct memory *memory, struct span value);
void cell_free(const struct memory *memory, union cell *cell); // leaves the cell empty

static inline struct span cell_value(const union cell *cell)
{
    return (struct span){cell->len <= CELL_NEAR ? cell->near : cell->far, cell->len};
}

#endif
