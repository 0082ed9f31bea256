// SPDX-License-Identifier: MIT
#include "slots.h"

void slots_end(struct slots *slots)
{
    slots->is_over = true;
}

// Returns the shortest possible time between the starts of two turns. A turn may start two gaps
// before the previous one is over, and sometimes earlier still if a node that is alone in its group
// renews its own turn (rule D2).
static int64_t min_ns(const struct params *params)
{
    int64_t gap_ns = params->gap_ns, lone_ns = gap_ns + 3 * params_slack_ns(params);
    return params->cycle_ns - (lone_ns > 2 * gap_ns ? lone_ns : 2 * gap_ns);
}

bool slots_beacon(struct slots *slots, const struct params *params, int64_t now_ns)
{
    bool begins = slots->count == 0 || slots->is_over || now_ns - slots->begun_ns >= min_ns(params);
    slots->beacons++;
    if (begins) {
        slots->count++;
        slots->begun_ns = now_ns;
        slots->is_collided = slots->is_over = false;
    } else if (!slots->is_collided) {
        slots->collided++;
        slots->is_collided = true;
    }
    return begins;
}
