// SPDX-License-Identifier: MIT
// A seeded pseudo-random number generator that gives the same sequence with every compiler.
#ifndef SIM_CHANCE_H
#define SIM_CHANCE_H

#include <stdbool.h>
#include <stdint.h>

struct chance {
    uint64_t state; // initialize with the seed
};

uint64_t chance_bits(struct chance *chance);
// Returns a uniform value from 0 to `below` - 1. `below` must be positive.
uint64_t chance_below(struct chance *chance, uint64_t below);
// Returns a uniform value from `low` to `high`, inclusive.
int64_t chance_between(struct chance *chance, int64_t low, int64_t high);
// Returns true with probability `share`.
bool chance_of(struct chance *chance, double share);

#endif
