// SPDX-License-Identifier: MIT
// The system clocks and RFC 3339 timestamps. All functions are thread-safe.
#ifndef BASE_OS_CLOCK_H
#define BASE_OS_CLOCK_H

#include "base/util/time_units.h"

#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

static inline int64_t clock_read_ns(clockid_t id)
{
    struct timespec now;
    clock_gettime(id, &now);
    return now.tv_sec * NS_PER_S + now.tv_nsec;
}

// The clock of the engine, of leases and of events. It keeps running while the host is suspended.
static inline int64_t clock_boottime_ns(void)
{
    return clock_read_ns(CLOCK_BOOTTIME);
}

// The clock of libuv's timers. It stops while the host is suspended.
static inline int64_t clock_monotonic_ns(void)
{
    return clock_read_ns(CLOCK_MONOTONIC);
}

// Milliseconds since 1970. The value can jump in either direction.
static inline int64_t clock_realtime_ms(void)
{
    return clock_read_ns(CLOCK_REALTIME) / NS_PER_MS;
}

// `ns` must not be negative.
static inline struct timespec clock_timespec(int64_t ns)
{
    return (struct timespec){.tv_sec = (time_t)(ns / NS_PER_S), .tv_nsec = (long)(ns % NS_PER_S)};
}

struct utc_text {
    char text[40];
};

// Formats milliseconds since 1970 as 2001-09-09T01:46:40.007Z.
static inline struct utc_text utc_text(int64_t time_ms)
{
    struct utc_text utc;
    time_t seconds = (time_t)(time_ms / MS_PER_S);
    struct tm parts;
    gmtime_r(&seconds, &parts);
    size_t len = strftime(utc.text, sizeof utc.text, "%Y-%m-%dT%H:%M:%S", &parts);
    snprintf(utc.text + len, sizeof utc.text - len, ".%03dZ", (int)(time_ms % MS_PER_S));
    return utc;
}

// The inverse of utc_text(). Returns 0 for NULL or invalid text.
static inline int64_t utc_parse(const char *text)
{
    struct tm parts = {0};
    const char *rest = text != NULL ? strptime(text, "%Y-%m-%dT%H:%M:%S", &parts) : NULL;
    int64_t part_ms = rest != NULL && *rest == '.' ? strtol(rest + 1, NULL, 10) % MS_PER_S : 0;
    int64_t time_ms = rest != NULL ? timegm(&parts) * MS_PER_S + part_ms : 0;
    return time_ms > 0 ? time_ms : 0;
}

#endif
