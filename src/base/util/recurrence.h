// SPDX-License-Identifier: MIT
// Distinguishes something that keeps happening from a single burst. Reads no clock.
#ifndef BASE_UTIL_RECURRENCE_H
#define BASE_UTIL_RECURRENCE_H

#include "time_units.h"

#include <stdbool.h>
#include <stdint.h>

// Occurrences without a pause of `pause_ns` between them. Zero-initialize before use.
struct recurrence {
    int64_t first_ns, last_ns;
    int count; // up to 3
};

static inline void recurrence_note(struct recurrence *recurrence, int64_t now_ns, int64_t pause_ns)
{
    if (recurrence->count == 0 || now_ns - recurrence->last_ns >= pause_ns) {
        *recurrence = (struct recurrence){.first_ns = now_ns};
    }
    recurrence->last_ns = now_ns;
    recurrence->count += recurrence->count < 3;
}

// Whether there have been three occurrences over at least three seconds, and no pause since.
static inline bool recurrence_persists(const struct recurrence *recurrence, int64_t now_ns,
                                       int64_t pause_ns)
{
    return recurrence->count == 3 && recurrence->last_ns - recurrence->first_ns >= 3 * NS_PER_S &&
           now_ns - recurrence->last_ns < pause_ns;
}

#endif
