// SPDX-License-Identifier: MIT
// Distinguishes something that keeps happening from a single burst. Reads no clock.
#ifndef UTIL_EPISODE_H
#define UTIL_EPISODE_H

#include "time_units.h"

#include <stdbool.h>
#include <stdint.h>

// Occurrences without a pause of `pause_ns` between them. Zero-initialize before use.
struct episode {
    int64_t first_ns, last_ns;
    int count; // up to 3
};

static inline void episode_note(struct episode *episode, int64_t now_ns, int64_t pause_ns)
{
    if (episode->count == 0 || now_ns - episode->last_ns >= pause_ns) {
        *episode = (struct episode){.first_ns = now_ns};
    }
    episode->last_ns = now_ns;
    episode->count += episode->count < 3;
}

// Whether there have been three occurrences over at least three seconds, and no pause since.
static inline bool episode_persists(const struct episode *episode, int64_t now_ns, int64_t pause_ns)
{
    return episode->count == 3 && episode->last_ns - episode->first_ns >= 3 * NS_PER_S &&
           now_ns - episode->last_ns < pause_ns;
}

#endif
