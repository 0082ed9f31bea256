// SPDX-License-Identifier: MIT
// Collects samples of a metric and summarizes their distribution.
#ifndef SIM_OBSERVE_SAMPLES_H
#define SIM_OBSERVE_SAMPLES_H

#include <stdint.h>

struct samples { // zero-initialize before use
    double *items;
    uint64_t count, capacity;
};

struct distribution { // the statistics are valid only if count > 0
    uint64_t count;
    double min, median, p99, max;
};

void samples_add(struct samples *samples, double sample);
struct distribution samples_distribution(const struct samples *samples);
void samples_free(struct samples *samples);

#endif
