// SPDX-License-Identifier: MIT
// The clocks that timestamp events.
#ifndef DAEMON_NOW_H
#define DAEMON_NOW_H

#include <stdint.h>
#include <time.h>

// CLOCK_BOOTTIME, in nanoseconds.
static inline int64_t now_ns(void)
{
    struct timespec now;
    clock_gettime(CLOCK_BOOTTIME, &now);
    return now.tv_sec * INT64_C(1000000000) + now.tv_nsec;
}

// Milliseconds since 1970.
static inline int64_t now_utc_ms(void)
{
    struct timespec now;
    clock_gettime(CLOCK_REALTIME, &now);
    return now.tv_sec * INT64_C(1000) + now.tv_nsec / 1000000;
}

#endif
