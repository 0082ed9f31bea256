// SPDX-License-Identifier: MIT
#include "cell.h"

#include <string.h>

union cell cell_new(const struct allocator *allocator, struct span value)
{
    union cell cell = {.len = (uint32_t)value.len};
    uint8_t *to = cell.inline_bytes;
    if (value.len > CELL_INLINE_MAX) {
        to = cell.heap_bytes = allocator->resize(allocator->context, NULL, value.len);
    }
    if (value.len > 0) {
        memcpy(to, value.at, value.len);
    }
    return cell;
}

void cell_free(const struct allocator *allocator, union cell *cell)
{
    if (cell->len > CELL_INLINE_MAX) {
        allocator_free(allocator, cell->heap_bytes);
    }
    cell->len = 0;
}
