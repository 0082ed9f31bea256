// SPDX-License-Identifier: MIT
#include "station_observation.h"

#include "base/util/time_units.h"
#include "station_register.h"

#include <sys/param.h>

enum { EARLY_PARTS = 4 }; // a station may wake early by 1/4 of its sleep

int64_t station_reconnection_ns(const struct observation *observed)
{
    uint32_t for_s = observed->for_s != 0 ? observed->for_s : STATION_FOR_DEFAULT_S;
    if (observed->state == NAME_ASLEEP) {
        for_s = MIN(for_s, STATION_FOR_DEFAULT_S);
    }
    return for_s * NS_PER_S * 12 / 11;
}

int64_t station_earliest_waking_ns(const struct observation *observed, int64_t wait_ns)
{
    return observed->deadline_ns - wait_ns - observed->for_s * NS_PER_S / EARLY_PARTS;
}

bool station_is_reporting(const struct register_entry *entry)
{
    const struct observation *observed = &entry->observed;
    return observed->is_present && name_is_joined(observed->state) && !has_will(observed);
}

bool station_needs_event(const struct register_entry *entry)
{
    const struct observation *observed = &entry->observed;
    const struct register_row *row = &entry->row;
    if (entry->station.is_relisted && observed->state == NAME_OFFLINE) {
        return true;
    }
    if (!name_is_joined(observed->state)) {
        return row->is_doubted || (row->state != NAME_OFFLINE && row->state != NAME_FORGOTTEN);
    }
    // Retained telemetry starts a timeout, but is too weak for a join.
    if (!name_is_joined(row->state)) {
        return observed->seen_ms != 0 || name_is_joined(observed->reported_state);
    }
    // A row in doubt gets its event once the station has reported. A station that stays silent gets
    // its leave instead, unless it has no timeout.
    return row->is_doubted && !has_will(observed) &&
           (observed->is_present || observed->deadline_ns == REGISTER_NEVER);
}
