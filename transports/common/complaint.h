// SPDX-License-Identifier: MIT
// Rate limit for a recurring log message: at most one line a minute (PROTOCOL.md M2).
#ifndef TRANSPORTS_COMMON_COMPLAINT_H
#define TRANSPORTS_COMMON_COMPLAINT_H

#include <stdbool.h>
#include <stdint.h>

// Zero-initialize before use.
struct complaint {
    uint64_t count;  // occurrences; the caller may reset the count after logging it
    int64_t next_ns; // earliest time of the next log line
};

// Counts one occurrence. Returns true if the caller should log now, and then starts the next
// minute.
bool complaint_is_due(struct complaint *complaint);

#endif
