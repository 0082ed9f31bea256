// SPDX-License-Identifier: MIT
// Recognizes a service that starts well, but fails again and again. Each failover then looks sound
// by itself. Reads no clock.
#ifndef SERVICE_RULES_FAILURE_SERIES_H
#define SERVICE_RULES_FAILURE_SERIES_H

#include "base/util/time_units.h"

#include <stdbool.h>
#include <sys/param.h>

#define SERIES_MERGE_NS (5 * NS_PER_S)       // closer reports are of one failure
#define SERIES_PAUSE_NS (10 * NS_PER_MINUTE) // a longer pause ends any series

enum {
    SERIES_FAILURES = 5,       // so many make a series
    SERIES_QUICK_FAILURES = 3, // so do this many within a minute
    SERIES_QUIET_INTERVALS = 3 // it has ceased after this multiple of its mean interval
};

// Zero-initialize before use.
struct failure_series {
    int64_t times_ns[SERIES_FAILURES]; // the newest first; 0: none
};

static inline void failure_series_note(struct failure_series *series, int64_t now_ns)
{
    int64_t pause_ns = now_ns - series->times_ns[0];
    if (pause_ns < SERIES_MERGE_NS) {
        return;
    }
    for (int i = SERIES_FAILURES - 1; i > 0; i--) {
        series->times_ns[i] = pause_ns < SERIES_PAUSE_NS ? series->times_ns[i - 1] : 0;
    }
    series->times_ns[0] = now_ns;
}

// Whether the last `count` failures lie within `span_ns`, and have not ceased.
static inline bool failures_continue(const struct failure_series *series, int count,
                                     int64_t span_ns, int64_t now_ns)
{
    int64_t first_ns = series->times_ns[count - 1], last_ns = series->times_ns[0];
    if (first_ns == 0 || last_ns - first_ns > span_ns) {
        return false;
    }
    int64_t mean_ns = (last_ns - first_ns) / (count - 1);
    return now_ns - last_ns < MIN(SERIES_QUIET_INTERVALS * mean_ns, SERIES_PAUSE_NS);
}

// A few failures that lie minutes apart are no series, because a test of failover causes those too.
static inline bool failure_series_lasts(const struct failure_series *series, int64_t now_ns)
{
    return failures_continue(series, SERIES_QUICK_FAILURES, NS_PER_MINUTE, now_ns) ||
           failures_continue(series, SERIES_FAILURES, INT64_MAX, now_ns);
}

#endif
