// SPDX-License-Identifier: MIT
// Derives a verdict from the results of a health check. Reads no clock.
#ifndef DAEMON_FITNESS_H
#define DAEMON_FITNESS_H

#include <stdbool.h>

// Initialize to zero, except `rise` and `fall`: the numbers of consecutive passes and failures that
// change the verdict. The first result sets the verdict immediately.
struct fitness {
    int rise, fall;
    bool is_fit, has_result;
    int against; // consecutive results that contradict the verdict
};

// Records a result. Returns whether the verdict is the first or has changed.
bool fitness_result(struct fitness *fitness, bool has_passed);

#endif
