// SPDX-License-Identifier: MIT
#include "samples.h"

#include "sim/world/xalloc.h"

#include <math.h>
#include <stdlib.h>

void samples_add(struct samples *samples, double sample)
{
    if (samples->count == samples->capacity) {
        samples->capacity = samples->capacity * 2 + 16;
        samples->items = xreallocarray(samples->items, (size_t)samples->capacity, sizeof sample);
    }
    samples->items[samples->count++] = sample;
}

static int by_size(const void *a, const void *b)
{
    double x = *(const double *)a, y = *(const double *)b;
    return (x > y) - (x < y);
}

static double rank(const double *sorted, uint64_t count, double share)
{
    uint64_t index = (uint64_t)ceil(share * (double)count);
    return sorted[index > 0 ? index - 1 : 0];
}

struct distribution samples_distribution(const struct samples *samples)
{
    double *items = samples->items;
    uint64_t count = samples->count;
    if (count == 0) {
        return (struct distribution){0};
    }
    qsort(items, (size_t)count, sizeof *items, by_size);
    return (struct distribution){count, items[0], rank(items, count, 0.5), rank(items, count, 0.99),
                                 items[count - 1]};
}

void samples_free(struct samples *samples)
{
    xfree(samples->items);
    *samples = (struct samples){0};
}
