// SPDX-License-Identifier: MIT
// Rules R17 and R18, for struct absence in register.h. The ages in a station's first report after
// an absence say how long ago it has booted, and how long ago its program has started. Comparing
// them with the length of its silence gives the cause.
#include "station_absence.h"

#include "base/util/time_units.h"

#include <string.h>
#include <sys/param.h>

enum {
    TRANSIT_MAX_MS = 5000, // a report may have been on its way for this long
    TRANSIT_PARTS = 4,  // the transit, with its handshakes, is also at most 1/4 of the reported age
    DRIFT_PARTS = 1000, // a device's clock may be slow by 1/1000
    ROUNDED_AGE_S = 2,  // an age up to this is mostly rounding
};

static const char *const texts[] = {"", "rebooted", "restarted", "network"};

const char *absence_cause_text(enum absence_cause cause)
{
    return texts[cause];
}

int absence_cause_parse(const char *text)
{
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
        if (strcmp(text, texts[i]) == 0) {
            return (int)i;
        }
    }
    return ABSENCE_UNKNOWN;
}

// These two functions say whether a boot or start, `age_s` ago, came during the station's silence
// or before it. Neither holds for an age that is unknown, or close to the length of the silence.
static bool began_in_silence(uint32_t age_s, int64_t silence_ms)
{
    const int64_t age_ms = (int64_t)age_s * MS_PER_S;
    const int64_t margin_ms = MIN(age_ms / TRANSIT_PARTS, TRANSIT_MAX_MS) + age_ms / DRIFT_PARTS;
    return age_s != 0 && age_ms + margin_ms < silence_ms;
}

static bool began_before_silence(uint32_t age_s, int64_t silence_ms)
{
    return age_s > ROUNDED_AGE_S && (int64_t)age_s * MS_PER_S >= silence_ms;
}

static enum absence_cause find_cause(struct station_ages ages, enum name_reason reason,
                                     int64_t silence_ms)
{
    if (began_before_silence(ages.running_s, silence_ms)) {
        // A station that has reported its own end had a network.
        bool has_vanished = reason == NAME_LOST || reason == NAME_EXPIRED;
        return has_vanished ? ABSENCE_NETWORK : ABSENCE_UNKNOWN;
    }
    if (began_in_silence(ages.uptime_s, silence_ms)) {
        return ABSENCE_REBOOTED;
    }
    if (began_before_silence(ages.uptime_s, silence_ms) &&
        began_in_silence(ages.running_s, silence_ms)) {
        return ABSENCE_RESTARTED;
    }
    return ABSENCE_UNKNOWN;
}

void station_absence_begin(struct register_entry *entry, struct register_time now)
{
    const struct observation *observed = &entry->observed;
    struct absence *absence = &entry->row.absences[0];
    const int64_t lead_ms = (now.ns - observed->began_ns) / NS_PER_MS;
    if (absence->is_open) {
        return;
    }
    absence_begin(entry, observed->reason, now);
    // Rule R17: only a retained message shows that the name has ever been there.
    if (entry->row.state == NAME_UNKNOWN && observed->seen_ms == 0 && observed->began_ns == 0) {
        absence->began_earlier = true;
    }
    if (observed->began_ns != 0 && lead_ms <= UINT32_MAX) {
        absence->lead_ms = (uint32_t)MAX(lead_ms, 1);
        absence->follows_report = observed->reason != NAME_LOST || observed->follows_report;
    }
}

void station_absence_end(struct register_entry *entry, struct register_time now)
{
    const struct observation *observed = &entry->observed;
    const struct register_row *row = &entry->row;
    struct absence *absence = &entry->row.absences[0];
    // Rule R18: a return whose time is unknown ends the absence without a join.
    if (!absence->is_open || observed->returned_ns == 0) {
        absence->is_open = false;
        return;
    }
    absence_end(entry, now);
    if (absence->lead_ms == 0 || absence->missing_ms == 0) {
        return;
    }
    // The join may have waited for a publisher.
    const int64_t wait_ns = now.ns - observed->returned_ns;
    const int64_t away_ms = absence->missing_ms - wait_ns / NS_PER_MS;
    const int64_t absent_ms = absence->lead_ms + away_ms;
    absence->absent_s = (uint32_t)MIN(MAX((absent_ms + MS_PER_S / 2) / MS_PER_S, 1), UINT32_MAX);
    if (row->seen_ms == 0 || row->seen_ms > absence->left_ms) {
        return;
    }
    // The silence began between the last report that was heard and the will, so both bounds must
    // give the same cause.
    const int64_t longest_ms = absence->left_ms - row->seen_ms + away_ms;
    const int64_t shortest_ms = absence->follows_report ? longest_ms : absent_ms;
    const enum absence_cause cause = find_cause(observed->ages, absence->reason, longest_ms);
    if (cause == find_cause(observed->ages, absence->reason, shortest_ms)) {
        absence->cause = cause;
    }
}
