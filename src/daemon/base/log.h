// SPDX-License-Identifier: MIT
// Logging to standard error or the journal. A slow reader never blocks the caller.
#ifndef DAEMON_LOG_H
#define DAEMON_LOG_H

#include "asyncactor/actor.h"
#include "base/os/ratelimit.h"

// Call before logging anything.
void log_open(void);

// Logs one line. Has the type actor_log_fn, so the library can call it; `context` is unused.
void log_line(void *context, enum actor_log_level level, const char *line);

// Waits up to a second for queued lines to be written.
void log_flush(void);

// Formats and logs a message. Repeated warnings are rate-limited.
__attribute__((format(printf, 2, 3))) void log_printf(enum actor_log_level level,
                                                      const char *format, ...);

// Logging state for a lasting failure, such as an unreachable server: a warning is logged once a
// minute, and a notice on recovery. Zero-initialize before use. Not thread-safe.
struct log_failure {
    bool is_failing;
    struct ratelimit limit;
};

// Logs a warning, at most once a minute.
__attribute__((format(printf, 2, 3))) void log_failure_warn(struct log_failure *failure,
                                                            const char *format, ...);

// Logs the recovery, if a failure was recorded.
__attribute__((format(printf, 2, 3))) void log_failure_end(struct log_failure *failure,
                                                           const char *format, ...);

// Logs the outcome of a file's replacement. Has the type atomic_file_report_fn.
void log_file_outcome(const char *path, int error);

#endif
