// SPDX-License-Identifier: MIT
// The times on which the feeder of a watchdog and the host's successor agree (rule L12).
#ifndef BASE_UTIL_WATCHDOG_TIMES_H
#define BASE_UTIL_WATCHDOG_TIMES_H

#include "time_units.h"

enum { WATCHDOG_TIMEOUT_MIN_S = 2, WATCHDOG_TIMEOUT_MAX_S = 300 };

// After a lost lease, the device is fed this long, so that the resources can stop.
#define WATCHDOG_ALLOWANCE_NS (3 * NS_PER_S)

// Returns the time from the end of a lease until its host has stopped or is reset. The timeout
// counts twice, because Linux restarts the timer when the feeder dies.
static inline int64_t watchdog_wait_ns(int timeout_s)
{
    int64_t timeout_ns = timeout_s * NS_PER_S;
    int64_t margin_ns = NS_PER_S / 2 + timeout_ns / 10; // for a coarse or slow timer
    return WATCHDOG_ALLOWANCE_NS + 2 * timeout_ns + margin_ns;
}

#endif
