// SPDX-License-Identifier: MIT
#include "lamport.h"

#include <string.h>

static void settle_first(struct serf_lamport *late)
{
    late->settled = late->steps[0].highest;
    late->settled_ms = late->steps[0].end_ms;
    late->count--;
    memmove(late->steps, late->steps + 1, (size_t)late->count * sizeof *late->steps);
}

static void settle(struct serf_lamport *late, int64_t now_ms)
{
    while (late->count > 0 && now_ms - late->steps[0].end_ms >= SERF_LAMPORT_STALE_MS) {
        settle_first(late);
    }
    if (now_ms - late->settled_ms >= SERF_LAMPORT_EXPIRY_MS) {
        late->settled = 0;
    }
}

// A step is dated by the end of its interval, so the age of a Lamport time is never overestimated.
static void see(struct serf_lamport *late, uint64_t number, int64_t now_ms)
{
    struct serf_lamport_step *last = late->count > 0 ? &late->steps[late->count - 1] : NULL;
    if (last != NULL && now_ms < last->end_ms) {
        last->highest = number > last->highest ? number : last->highest;
    } else if (last == NULL || number > last->highest) {
        late->steps[late->count++] =
            (struct serf_lamport_step){now_ms + SERF_LAMPORT_STEP_MS, number};
    }
}

bool serf_lamport_is_stale(struct serf_lamport *late, uint64_t number, int64_t now_ms)
{
    settle(late, now_ms);
    if (number < late->settled) {
        return true;
    }
    see(late, number, now_ms);
    return false;
}
