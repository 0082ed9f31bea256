// SPDX-License-Identifier: MIT
#include "trouble.h"

#include "log.h"
#include "os/clock.h"

#include <stdarg.h>
#include <stdio.h>

#define SAID_AGAIN_NS INT64_C(60000000000)

enum { LINE_BYTES = 1024 };

void log_failure_warn(struct log_failure *trouble, const char *format, ...)
{
    char line[LINE_BYTES];
    va_list args;
    int64_t at_ns = clock_boottime_ns();
    bool is_known = trouble->logged_ns != 0 && at_ns - trouble->logged_ns < SAID_AGAIN_NS;
    trouble->is_failing = true;
    if (is_known) {
        return;
    }
    trouble->logged_ns = at_ns;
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
