// SPDX-License-Identifier: MIT
// Rule R20: distinguishes two devices with one name from the late messages of an earlier
// connection.
#ifndef PRESENCE_STATIONS_STATION_SESSIONS_H
#define PRESENCE_STATIONS_STATION_SESSIONS_H

#include "station_register.h"

// Tracks the report's session. Call it before the report changes the observation. A silent session
// expires after `span_ns`.
void station_sessions_check(struct station_register *s, struct register_entry *entry,
                            const struct station_message *report, int64_t span_ns);

// Ends the will's session, which may change the observed session. Call it before the will is
// applied.
void station_sessions_end(const struct station_register *s, struct register_entry *entry,
                          const struct station_message *will);

#endif
