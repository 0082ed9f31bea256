// SPDX-License-Identifier: MIT
// What follows from one station's observation and row alone.
#ifndef PRESENCE_STATIONS_STATION_OBSERVATION_H
#define PRESENCE_STATIONS_STATION_OBSERVATION_H

#include "presence/register.h"

// Whether a will or the station's own `gone` has arrived since its last report.
static inline bool has_will(const struct observation *observed)
{
    return observed->reason != NAME_EXPIRED;
}

// Returns the longest delay between a station's connection attempts, as in station_retry_max_ns().
int64_t station_reconnection_ns(const struct observation *observed);

// Returns the earliest end of a sleep that has its due time. `wait_ns` is the name's `leave-after`.
int64_t station_earliest_waking_ns(const struct observation *observed, int64_t wait_ns);

// Whether the station has reported since the last interruption, and no will has followed.
bool station_is_reporting(const struct register_entry *entry);

// Whether the observation is a join or leave that the row lacks.
bool station_needs_event(const struct register_entry *entry);

#endif
