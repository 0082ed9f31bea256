// SPDX-License-Identifier: MIT
// Exponential backoff and jitter for retries.
#ifndef TRANSPORTS_COMMON_RETRY_H
#define TRANSPORTS_COMMON_RETRY_H

#include <stdint.h>

struct retry {
    uint64_t first_ms, last_ms; // initial and maximum delay, set once by the caller
    uint64_t next_ms;           // maintained by the functions below
};

// Restores the initial delay. Call before first use and after a success.
void retry_reset(struct retry *retry);
// Returns the delay before the next attempt and doubles the following delay, up to `last_ms`. Call
// after a failure.
uint64_t retry_take_ms(struct retry *retry);

// Returns a random time from 0 to `most_ms`, or the midpoint if the kernel's random number
// generator is not ready yet.
uint64_t jitter_within_ms(uint64_t most_ms);
// Returns `delay_ms` with up to 25% of jitter either way, so that nodes do not retry all at once.
uint64_t jitter_around_ms(uint64_t delay_ms);

#endif
