// SPDX-License-Identifier: MIT
// Decides from consecutive results of a health check whether the service is healthy. Reads no
// clock.
#ifndef DAEMON_HOOKS_HEALTH_H
#define DAEMON_HOOKS_HEALTH_H

#include <stdbool.h>

// Initialize to zero, except `rise` and `fall`: the numbers of consecutive passes and failures that
// change `is_healthy`. The first result sets `is_healthy` immediately.
struct health_state {
    int rise, fall;
    bool is_healthy, has_result;
    int streak; // consecutive results that disagree with `is_healthy`
};

// Records a result. Returns true if it is the first result or has changed `is_healthy`.
static inline bool health_state_update(struct health_state *state, bool has_passed)
{
    int needed = !state->has_result ? 1 : has_passed ? state->rise : state->fall;
    bool is_first = !state->has_result;
    state->has_result = true;
    state->streak = has_passed != state->is_healthy ? state->streak + 1 : 0;
    if (state->streak >= needed) {
        state->is_healthy = has_passed;
        state->streak = 0;
        return true;
    }
    return is_first;
}

#endif
