// SPDX-License-Identifier: MIT
// Rule R20: tells two devices with one name from the late messages of an earlier connection.
#ifndef PRESENCE_STATIONS_STATION_SESSIONS_H
#define PRESENCE_STATIONS_STATION_SESSIONS_H

#include "station_register.h"

// Call this before a report changes the observation. A silent session expires after `span_ns`.
void station_sessions_check(struct station_register *s, struct register_entry *entry,
                            const struct station_message *report, int64_t span_ns);

// Call this before a will is weighed. It may change the observed session.
void station_sessions_end(const struct station_register *s, struct register_entry *entry,
                          const struct station_message *will);

#endif
