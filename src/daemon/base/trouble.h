// SPDX-License-Identifier: MIT
// Logs a persistent external failure: a warning once a minute, and a notice on recovery.
#ifndef DAEMON_TROUBLE_H
#define DAEMON_TROUBLE_H

#include <stdbool.h>
#include <stdint.h>

// Zero-initialize before use. Not thread-safe.
struct trouble {
    bool is_there;
    int64_t said_ns;
};

// Logs a warning, at most once a minute.
__attribute__((format(printf, 2, 3))) void trouble_say(struct trouble *trouble, const char *format,
                                                       ...);

// Logs the recovery, if a failure was recorded.
__attribute__((format(printf, 2, 3))) void trouble_end(struct trouble *trouble, const char *format,
                                                       ...);

#endif
