// SPDX-License-Identifier: MIT
// Recognizes a service that starts well, but fails again and again. Each failover then looks sound
// by itself. Reads no clock.
#ifndef SERVICE_RULES_FAILURE_SERIES_H
#define SERVICE_RULES_FAILURE_SERIES_H

#include "util/time_units.h"

#include <stdbool.h>
#include <sys/param.h>

#define SERIES_MERGE_NS (5 * NS_PER_S)       // closer reports are of one failure
#define SERIES_PAUSE_NS (10 * NS_PER_MINUTE) // a longer pause ends any series

enum {
    SERIES_FAILURES = 3,       // so many make a series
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

static inline bool failure_series_lasts(const struct failure_series *series, int64_t now_ns)
{
    int64_t first_ns = series->times_ns[SERIES_FAILURES - 1], last_ns = series->times_ns[0];
    int64_t mean_ns = (last_ns - first_ns) / (SERIES_FAILURES - 1);
    return first_ns != 0 &&
           now_ns - last_ns < MIN(SERIES_QUIET_INTERVALS * mean_ns, SERIES_PAUSE_NS);
}

#endif
