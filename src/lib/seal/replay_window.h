// SPDX-License-Identifier: MIT
// A sliding window over one sender's packet counters, as in IPsec: each counter is accepted once.
#ifndef LIB_SEAL_REPLAY_WINDOW_H
#define LIB_SEAL_REPLAY_WINDOW_H

#include <stdbool.h>
#include <stdint.h>

// The window's size. A reordered packet is accepted if its counter is less than this far behind the
// newest one.
enum { REPLAY_WINDOW_BITS = 256 };

// Zero-initialize before use.
struct replay_window {
    uint64_t newest;
    uint8_t seen[REPLAY_WINDOW_BITS / 8]; // a ring of bits, indexed by counter
};

// Records a counter. Returns false for a repeated counter, or one that is older than the window.
static inline bool replay_window_add(struct replay_window *window, uint64_t counter)
{
    for (uint64_t i = 0;
         counter > window->newest && i < counter - window->newest && i < REPLAY_WINDOW_BITS; i++) {
        window->seen[(counter - i) % REPLAY_WINDOW_BITS / 8] &=
            (uint8_t) ~(1U << (counter - i) % 8);
    }
    window->newest = counter > window->newest ? counter : window->newest;
    uint8_t *byte = &window->seen[counter % REPLAY_WINDOW_BITS / 8];
    uint8_t bit = (uint8_t)(1U << counter % 8);
    if (window->newest - counter >= REPLAY_WINDOW_BITS || (*byte & bit) != 0) {
        return false;
    }
    *byte |= bit;
    return true;
}

#endif
