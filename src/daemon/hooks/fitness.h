// SPDX-License-Identifier: MIT
// Derives a verdict from the results of a health check. Reads no clock.
#ifndef DAEMON_HOOKS_FITNESS_H
#define DAEMON_HOOKS_FITNESS_H

#include <stdbool.h>

// Initialize to zero, except `rise` and `fall`: the numbers of consecutive passes and failures that
// change the verdict. The first result sets the verdict immediately.
struct health_state {
    int rise, fall;
    bool is_healthy, has_result;
    int against; // consecutive results that contradict the verdict
};

// Records a result. Returns whether the verdict is the first or has changed.
bool health_state_update(struct health_state *fitness, bool has_passed);

#endif
