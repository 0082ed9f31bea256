// SPDX-License-Identifier: MIT
#include "trouble.h"

#include "log.h"
#include "os/clock.h"

#include <stdarg.h>
#include <stdio.h>

enum { LINE_BYTES = 1024 };

void log_failure_warn(struct log_failure *trouble, const char *format, ...)
{
    char line[LINE_BYTES];
    va_list args;
    trouble->is_failing = true;
    if (!ratelimit_allow(&trouble->limit, clock_boottime_ns())) {
        return;
    }
    va_start(args, format);
    vsnprintf(line, sizeof line, format, args);
    va_end(args);
    log_line(NULL, ACTOR_LOG_WARNING, line);
}

void log_failure_end(struct log_failure *trouble, const char *format, ...)
{
    char line[LINE_BYTES];
    va_list args;
    if (!trouble->is_failing) {
        return;
    }
    *trouble = (struct log_failure){0};
    va_start(args, format);
    vsnprintf(line, sizeof line, format, args);
    va_end(args);
    log_line(NULL, ACTOR_LOG_NOTICE, line);
}
