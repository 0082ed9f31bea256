// SPDX-License-Identifier: MIT
// Which names need an agent's probes (rules R21 and R25).
#ifndef PRESENCE_STATIONS_STATION_OVERDUE_H
#define PRESENCE_STATIONS_STATION_OVERDUE_H

#include "station_register.h"

// Notes a change of the entry's observation or row; station_register_note() calls it.
void station_overdue_note(struct station_register *stations, const struct register_entry *entry);

// Whether a name waits for its event, has a pending will, or is near its deadline. After a false
// result, no name is overdue before `stations->overdue.earliest_ns`.
bool station_any_is_overdue(struct station_register *stations);

// Whether a name may wake from a sleep by that time.
bool station_any_may_wake(struct station_register *stations, int64_t by_ns);

#endif
