// SPDX-License-Identifier: MIT
// Exponential backoff and jitter for retries.
#ifndef BASE_OS_BACKOFF_H
#define BASE_OS_BACKOFF_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/random.h>

struct backoff {
    uint64_t first_ms, max_ms;
    uint64_t next_ms; // the next result of backoff_take_ms()
};

// Requires 0 < first_ms < max_ms.
static inline struct backoff backoff_make(uint64_t first_ms, uint64_t max_ms)
{
    return (struct backoff){.first_ms = first_ms, .max_ms = max_ms, .next_ms = first_ms};
}

// Restores the initial delay. Call after a success.
static inline void backoff_reset(struct backoff *backoff)
{
    backoff->next_ms = backoff->first_ms;
}

// Returns the delay before the next attempt, and doubles the following delay up to the maximum.
// Call after a failure.
static inline uint64_t backoff_take_ms(struct backoff *backoff)
{
    uint64_t delay_ms = backoff->next_ms;
    backoff->next_ms = 2 * delay_ms < backoff->max_ms ? 2 * delay_ms : backoff->max_ms;
    return delay_ms;
}

// Whether an attempt has failed since the last reset.
static inline bool backoff_is_active(const struct backoff *backoff)
{
    return backoff->next_ms != backoff->first_ms;
}

// Returns a random time from 0 to `max_ms`, or the midpoint if the kernel's random number generator
// is not ready yet.
static inline uint64_t jitter_within_ms(uint64_t max_ms)
{
    uint16_t bits = 0;
    if (getrandom(&bits, sizeof bits, GRND_NONBLOCK) != sizeof bits) {
        bits = UINT16_MAX / 2;
    }
    return max_ms * bits / UINT16_MAX;
}

// Returns `delay_ms` with up to 25% of jitter either way, so that nodes do not retry all at once.
static inline uint64_t jitter_around_ms(uint64_t delay_ms)
{
    return delay_ms * 3 / 4 + jitter_within_ms(delay_ms / 2);
}

#endif
