// SPDX-License-Identifier: MIT
// Limits a recurring log message to one line a minute (rule M2).
#ifndef BASE_OS_RATELIMIT_H
#define BASE_OS_RATELIMIT_H

#include "base/util/time_units.h"

#include <stdbool.h>
#include <stdint.h>

// Zero-initialize before use.
struct ratelimit {
    uint64_t count;  // occurrences; the caller may reset the count after logging it
    int64_t next_ns; // earliest time of the next log line
};

// Counts one occurrence. Returns true if the caller should log now, and then starts the next
// minute. `now_ns` must not be negative.
static inline bool ratelimit_allow(struct ratelimit *limit, int64_t now_ns)
{
    limit->count++;
    if (now_ns < limit->next_ns) {
        return false;
    }
    limit->next_ns = now_ns + NS_PER_MINUTE;
    return true;
}

#endif
