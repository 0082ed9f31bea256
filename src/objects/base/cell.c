// SPDX-License-Identifier: MIT
#include "cell.h"

#include <string.h>

union cell cell_new(const struct memory *memory, struct span value)
{
    union cell cell = {.len = (uint32_t)value.len};
    uint8_t *to = cell.near;
    if (value.len > CELL_NEAR) {
        to = cell.far = memory->resize(memory->context, NULL, value.len);
    }
    if (value.len > 0) {
        memcpy(to, value.at, value.len);
    }
    return cell;
}

void cell_free(const struct memory *memory, union cell *cell)
{
    if (cell->len > CELL_NEAR) {
        memory_free(memory, cell->far);
    }
    cell->len = 0;
}
