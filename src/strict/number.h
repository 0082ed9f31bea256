// SPDX-License-Identifier: MIT
// Big-endian integer encoding.
#ifndef STRICT_NUMBER_H
#define STRICT_NUMBER_H

#include <stdint.h>

static inline void number_put(uint8_t *to, uint64_t number, int bytes)
{
    for (int i = bytes - 1; i >= 0; i--) {
        to[i] = (uint8_t)number;
        number >>= 8;
    }
}

static inline uint64_t number_get(const uint8_t *from, int bytes)
{
    uint64_t number = 0;
    for (int i = 0; i < bytes; i++) {
        number = number << 8 | from[i];
    }
    return number;
}

#endif
