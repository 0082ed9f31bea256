// SPDX-License-Identifier: MIT
// A seeded pseudo-random number generator that gives the same sequence with every compiler.
#ifndef SIM_WORLD_PRNG_H
#define SIM_WORLD_PRNG_H

#include <stdbool.h>
#include <stdint.h>

struct prng {
    uint64_t state; // initialize with the seed
};

uint64_t prng_bits(struct prng *prng);
// Returns a uniform value from 0 to `below` - 1. `below` must be positive.
uint64_t prng_below(struct prng *prng, uint64_t below);
// Returns a uniform value from `low` to `high`, inclusive.
int64_t prng_between(struct prng *prng, int64_t low, int64_t high);
// Returns true with probability `share`.
bool prng_bernoulli(struct prng *prng, double share);

#endif
