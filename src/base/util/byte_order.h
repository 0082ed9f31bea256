// SPDX-License-Identifier: MIT
// Big-endian integers of 0 to 8 bytes, at any alignment.
#ifndef BASE_UTIL_BYTE_ORDER_H
#define BASE_UTIL_BYTE_ORDER_H

#include <stddef.h>
#include <stdint.h>

static inline uint64_t be_load(const uint8_t *from, size_t len)
{
    uint64_t number = 0;
    for (size_t i = 0; i < len; i++) {
        number = number << 8 | from[i];
    }
    return number;
}

// Stores the `len` least significant bytes of `number`.
static inline void be_store(uint8_t *to, uint64_t number, size_t len)
{
    while (len > 0) {
        to[--len] = (uint8_t)number;
        number >>= 8;
    }
}

#endif
