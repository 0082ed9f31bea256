// SPDX-License-Identifier: MIT
#include "prng.h"

#include "core/base/name.h"
#include "util/hash.h"

// SplitMix64: a counter that advances by the golden ratio, followed by a mixing function.
uint64_t prng_bits(struct prng *chance)
{
    chance->state += SPLITMIX_GAMMA;
    return hash_mix(chance->state);
}

uint64_t prng_below(struct prng *chance, uint64_t below)
{
    return prng_bits(chance) % below;
}

int64_t prng_between(struct prng *chance, int64_t low, int64_t high)
{
    return low + (int64_t)prng_below(chance, (uint64_t)(high - low) + 1);
}

bool prng_bernoulli(struct prng *chance, double share)
{
    return (double)(prng_bits(chance) >> 11) / 9007199254740992.0 < share;
}
