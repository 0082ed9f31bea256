// SPDX-License-Identifier: MIT
// Logs a persistent external failure: a warning once a minute, and a notice on recovery.
#ifndef DAEMON_TROUBLE_H
#define DAEMON_TROUBLE_H

#include "os/ratelimit.h"

#include <stdbool.h>

// Zero-initialize before use. Not thread-safe.
struct log_failure {
    bool is_failing;
    struct ratelimit limit;
};

// Logs a warning, at most once a minute.
__attribute__((format(printf, 2, 3))) void log_failure_warn(struct log_failure *trouble,
                                                            const char *format, ...);

// Logs the recovery, if a failure was recorded.
__attribute__((format(printf, 2, 3))) void log_failure_end(struct log_failure *trouble,
                                                           const char *format, ...);

#endif
