// SPDX-License-Identifier: MIT
// Limits how often the same log line is repeated. Pure: the time is an argument.
#ifndef DAEMON_LOG_LIMIT_H
#define DAEMON_LOG_LIMIT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { LOG_LIMIT_LINES = 64 };

// Zero-initialize before use.
struct log_limit {
    struct log_repeat {
        uint64_t hash;
        int64_t seen_ns, logged_ns;
        unsigned logged, suppressed;
    } lines[LOG_LIMIT_LINES];
};

// Returns whether to log a line. The same line is logged three times, and then once a minute; the
// count restarts when the line has not occurred for a minute. May append a remark to `line`, a
// buffer of `size` bytes.
bool log_limit_admit(struct log_limit *limit, char *line, size_t size, int64_t now_ns);

#endif
