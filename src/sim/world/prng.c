// SPDX-License-Identifier: MIT
#include "prng.h"

#include "base/util/hash.h"
#include "core/base/name.h"

// SplitMix64: a counter that advances by the golden ratio, followed by a mixing function.
uint64_t prng_bits(struct prng *prng)
{
    prng->state += SPLITMIX_GAMMA;
    return hash_mix(prng->state);
}

uint64_t prng_below(struct prng *prng, uint64_t below)
{
    return prng_bits(prng) % below;
}

int64_t prng_between(struct prng *prng, int64_t low, int64_t high)
{
    return low + (int64_t)prng_below(prng, (uint64_t)(high - low) + 1);
}

bool prng_bernoulli(struct prng *prng, double share)
{
    return (double)(prng_bits(prng) >> 11) / 9007199254740992.0 < share;
}
