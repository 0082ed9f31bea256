// SPDX-License-Identifier: MIT
#include "lamport.h"

#include <string.h>

static void settle_first(struct serf_lamport *filter)
{
    filter->settled = filter->steps[0].highest;
    filter->settled_ms = filter->steps[0].end_ms;
    filter->count--;
    memmove(filter->steps, filter->steps + 1, (size_t)filter->count * sizeof *filter->steps);
}

static void settle(struct serf_lamport *filter, int64_t now_ms)
{
    while (filter->count > 0 && now_ms - filter->steps[0].end_ms >= SERF_LAMPORT_STALE_MS) {
        settle_first(filter);
    }
    if (now_ms - filter->settled_ms >= SERF_LAMPORT_EXPIRY_MS) {
        filter->settled = 0;
    }
}

// Records the highest Lamport time seen in each interval of SERF_LAMPORT_STEP_MS. The entry is
// dated by the end of its interval, so its age is never overestimated.
static void record(struct serf_lamport *filter, uint64_t number, int64_t now_ms)
{
    struct serf_lamport_step *last = filter->count > 0 ? &filter->steps[filter->count - 1] : NULL;
    if (last != NULL && now_ms < last->end_ms) {
        last->highest = number > last->highest ? number : last->highest;
    } else if (last == NULL || number > last->highest) {
        filter->steps[filter->count++] =
            (struct serf_lamport_step){now_ms + SERF_LAMPORT_STEP_MS, number};
    }
}

bool serf_lamport_is_stale(struct serf_lamport *filter, uint64_t number, int64_t now_ms)
{
    settle(filter, now_ms);
    if (number < filter->settled) {
        return true;
    }
    record(filter, number, now_ms);
    return false;
}
