// SPDX-License-Identifier: MIT
// RFC 3339 timestamps.
#ifndef DAEMON_UTC_H
#define DAEMON_UTC_H

#include <stdint.h>

struct utc_text {
    char text[40];
};

// Formats milliseconds since 1970, with millisecond precision.
struct utc_text utc_text(int64_t time_ms);

#endif
