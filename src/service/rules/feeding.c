// SPDX-License-Identifier: MIT
#include "feeding.h"

#include "base/util/watchdog_times.h"

enum feeding feeding_decide(const struct feeding_facts *facts, int64_t now_ns)
{
    if (!facts->is_active) {
        return FEEDING_DISARM;
    }
    if (now_ns >= facts->until_ns + WATCHDOG_ALLOWANCE_NS) {
        return FEEDING_EXPIRED;
    }
    if (facts->is_stuck) {
        return FEEDING_STUCK;
    }
    return FEEDING_FEED;
}
