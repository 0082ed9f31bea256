// SPDX-License-Identifier: MIT
// Non-cryptographic hashes. Nodes exchange and store the values, so the values must not change.
#ifndef BASE_UTIL_HASH_H
#define BASE_UTIL_HASH_H

#include <stddef.h>
#include <stdint.h>
#include <string.h>

#define FNV1A_BASIS UINT64_C(0xcbf29ce484222325)
// 2^64 divided by the golden ratio: the increment of SplitMix64 (Steele et al. 2014).
#define SPLITMIX_GAMMA UINT64_C(0x9e3779b97f4a7c15)

// 64-bit FNV-1a. `hash` is FNV1A_BASIS, a seed, or the hash of the preceding bytes.
static inline uint64_t fnv1a(uint64_t hash, const void *bytes, size_t len)
{
    for (size_t i = 0; i < len; i++) {
        hash = (hash ^ ((const uint8_t *)bytes)[i]) * UINT64_C(0x100000001b3);
    }
    return hash;
}

static inline uint64_t fnv1a_text(const char *text)
{
    return fnv1a(FNV1A_BASIS, text, strlen(text));
}

// 32-bit FNV-1a.
static inline uint32_t fnv1a32_text(const char *text)
{
    uint32_t hash = UINT32_C(0x811c9dc5);
    for (; *text != '\0'; text++) {
        hash = (hash ^ (uint8_t)*text) * UINT32_C(0x1000193);
    }
    return hash;
}

// The 64-bit finalizer of MurmurHash3.
static inline uint64_t murmur_mix(uint64_t bits)
{
    bits = (bits ^ bits >> 33) * UINT64_C(0xff51afd7ed558ccd);
    bits = (bits ^ bits >> 33) * UINT64_C(0xc4ceb9fe1a85ec53);
    return bits ^ bits >> 33;
}

// The output function of SplitMix64.
static inline uint64_t splitmix_mix(uint64_t bits)
{
    bits = (bits ^ bits >> 30) * UINT64_C(0xbf58476d1ce4e5b9);
    bits = (bits ^ bits >> 27) * UINT64_C(0x94d049bb133111eb);
    return bits ^ bits >> 31;
}

#endif
