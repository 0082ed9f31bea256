// SPDX-License-Identifier: MIT
// What a station's messages say about its absence: when it began, and why.
#ifndef PRESENCE_STATIONS_STATION_ABSENCE_H
#define PRESENCE_STATIONS_STATION_ABSENCE_H

#include "presence/row_absences.h"

// These begin or end the absence in the entry's row, for the leave or join in its observation.
void station_absence_begin(struct register_entry *entry, struct register_time now);
void station_absence_end(struct register_entry *entry, struct register_time now);

// These convert a cause to and from the text of events and rows. ABSENCE_UNKNOWN is "", and the
// parser returns it for any other text.
const char *absence_cause_text(enum absence_cause cause);
int absence_cause_parse(const char *text);

#endif
