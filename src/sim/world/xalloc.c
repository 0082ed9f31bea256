// SPDX-License-Identifier: MIT
#include "xalloc.h"

#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>

static void *check(void *block)
{
    if (block == NULL) {
        fprintf(stderr, "actor-sim: out of memory\n");
        exit(1);
    }
    return block;
}

void *xcalloc(size_t count, size_t size)
{
    return check(calloc(count > 0 ? count : 1, size));
}

void *xreallocarray(void *block, size_t count, size_t size)
{
    return check(reallocarray(block, count, size));
}

void xfree(void *block)
{
    free(block);
}
