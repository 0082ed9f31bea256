// SPDX-License-Identifier: MIT
// Derives a verdict from the results of a health check. Reads no clock.
#ifndef DAEMON_HOOKS_HEALTH_H
#define DAEMON_HOOKS_HEALTH_H

#include <stdbool.h>

// Initialize to zero, except `rise` and `fall`: the numbers of consecutive passes and failures that
// change the verdict. The first result sets the verdict immediately.
struct health_state {
    int rise, fall;
    bool is_healthy, has_result;
    int against; // consecutive results that contradict the verdict
};

// Records a result. Returns whether the verdict is the first or has changed.
static inline bool health_state_update(struct health_state *fitness, bool has_passed)
{
    int needed = !fitness->has_result ? 1 : has_passed ? fitness->rise : fitness->fall;
    bool is_first = !fitness->has_result;
    fitness->has_result = true;
    fitness->against = has_passed != fitness->is_healthy ? fitness->against + 1 : 0;
    if (fitness->against >= needed) {
        fitness->is_healthy = has_passed;
        fitness->against = 0;
        return true;
    }
    return is_first;
}

#endif
