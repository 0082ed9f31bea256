// SPDX-License-Identifier: MIT
#include "station_absence.h"

#include "util/time_units.h"

#include <string.h>
#include <sys/param.h>

enum {
    TRANSIT_MAX_MS = 5000, // a report may have been on its way for this long
    TRANSIT_PARTS = 4,     // or for this part of its sender's age, which includes the handshakes
    DRIFT_PARTS = 1000,    // a device's clock may be slow by this part
    ROUNDED_AGE_S = 2,     // such an age is mostly rounding
};

static const char *const words[] = {"", "rebooted", "restarted", "network"};

const char *absence_cause_text(enum absence_cause cause)
{
    return words[cause];
}

int absence_cause_parse(const char *text)
{
    for (size_t i = 0; i < sizeof words / sizeof *words; i++) {
        if (strcmp(text, words[i]) == 0) {
            return (int)i;
        }
    }
    return ABSENCE_UNKNOWN;
}

// Neither of these two holds for an age that is unknown, or close to the length of the silence.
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

// Returns how long the station had been absent at its leave. A will dates that better than the last
// report, which may be a whole `for` older.
static int64_t before_leave_ms(const struct register_row *row, int64_t leave_after_ns)
{
    if (row->reason == NAME_EXPIRED && row->seen_ms != 0) {
        return MAX(row->since_ms - row->seen_ms, 0);
    }
    return leave_after_ns / NS_PER_MS;
}

struct station_absence absence_explain(const struct register_entry *entry, struct station_ages ages,
                                       struct register_time now, int64_t leave_after_ns)
{
    const struct register_row *row = &entry->row;
    // The time since the leave, by both clocks. The wall clock may have jumped, and the other may
    // lack the time for which this agent was stopped.
    const int64_t wall_ms = now.ms - row->since_ms;
    const int64_t counted_ms = (now.ns - entry->ended_ns) / NS_PER_MS;
    const int64_t absent_ms = MAX(wall_ms, counted_ms) + before_leave_ms(row, leave_after_ns);
    const int64_t absent_s = MAX((absent_ms + MS_PER_S / 2) / MS_PER_S, 1);
    struct station_absence absence = {.seconds = (uint32_t)MIN(absent_s, UINT32_MAX)};
    if (row->seen_ms == 0 || row->seen_ms > row->since_ms) {
        return absence;
    }
    const int64_t unseen_ms = row->since_ms - row->seen_ms;
    const enum absence_cause cause = find_cause(ages, row->reason, unseen_ms + wall_ms);
    if (cause == find_cause(ages, row->reason, unseen_ms + counted_ms)) {
        absence.cause = cause;
    }
    return absence;
}
