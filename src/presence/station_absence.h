// SPDX-License-Identifier: MIT
// What a station's return says about its absence: how long it was, and why.
#ifndef PRESENCE_STATION_ABSENCE_H
#define PRESENCE_STATION_ABSENCE_H

#include "register.h"

// The seconds since a station's boot, and since the start of its program. 0: not reported.
struct station_ages {
    uint32_t uptime_s, running_s;
};

// Explains a report of a name whose row is offline.
struct station_absence absence_explain(const struct register_entry *entry, struct station_ages ages,
                                       struct register_time now, int64_t leave_after_ns);

// The words of events and rows. ABSENCE_UNKNOWN is "", and the parser returns it for another word.
const char *absence_cause_text(enum absence_cause cause);
int absence_cause_parse(const char *text);

#endif
