// SPDX-License-Identifier: MIT
// Allocation functions that exit the process when out of memory.
#ifndef SIM_WORLD_XALLOC_H
#define SIM_WORLD_XALLOC_H

#include <stddef.h>

void *xcalloc(size_t count, size_t size); // the memory is zeroed
void *xreallocarray(void *block, size_t count, size_t size);
void xfree(void *block); // NULL is allowed

#endif
