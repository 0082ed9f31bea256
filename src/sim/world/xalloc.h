// SPDX-License-Identifier: MIT
// Allocation functions that exit the process when out of memory.
#ifndef SIM_MEMORY_H
#define SIM_MEMORY_H

#include <stddef.h>

void *make(size_t count, size_t size); // zeroed
void *grow(void *block, size_t count, size_t size);
void release(void *block); // NULL is allowed

#endif
