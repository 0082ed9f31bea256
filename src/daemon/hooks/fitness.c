// SPDX-License-Identifier: MIT
// The rise and fall counters of a health check.
#include "fitness.h"

bool health_state_update(struct health_state *fitness, bool has_passed)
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
