// SPDX-License-Identifier: MIT
// Rules R21 and R25: which names need an agent's probes. A report only makes a name's time later,
// and leaves the bound of its slice too early. A slice is searched when that bound is reached, so
// each entry is read about once between its expected report and the time at which it would be
// overdue.
#include "station_overdue.h"

#include "base/util/time_units.h"
#include "station_observation.h"

#include <sys/param.h>

// A publisher that has not made an event for so long has observed something else than this agent.
// A stuck one has yielded by then (rule R14).
enum { EVENT_WAIT_S = 3 * PACE_STUCK_S };

typedef int64_t name_time(const struct station_register *s, const struct register_entry *entry);

// Whether an event of the name is on its way to the topic. station_overdue_note() covers the time
// before the row has that event.
static bool awaits_event(const struct register_entry *entry)
{
    if (entry->row.is_event_pending) {
        return true;
    }
    // Rule R16: the report of a station that only a backup lists gives a new join.
    return entry->station.may_lack_join && station_is_reporting(entry);
}

// Returns from when the name is overdue. `wait_ns` is the `leave-after` that its deadline includes.
static int64_t overdue_after_ns(const struct register_entry *entry, int64_t wait_ns)
{
    const struct observation *observed = &entry->observed;
    if (awaits_event(entry)) {
        return 0;
    }
    if (observed->deadline_ns == REGISTER_NEVER) {
        return REGISTER_NEVER;
    }
    // The station has a pending will, which a report may cancel at any time.
    if (observed->reason != NAME_EXPIRED) {
        return 0;
    }
    // waking_ns() covers the time before a sleep's end.
    if (observation_has_due_time(observed)) {
        return observed->deadline_ns - wait_ns;
    }
    // A station that an earlier stall has cut off has this long to reconnect and to report.
    return observed->deadline_ns - wait_ns - station_reconnection_ns(observed);
}

// Returns from when the name may wake from a sleep. It may then try only once, so the agent must
// notice each stall.
static int64_t waking_after_ns(const struct register_entry *entry, int64_t wait_ns)
{
    const struct observation *observed = &entry->observed;
    if (observed->deadline_ns == REGISTER_NEVER) {
        return REGISTER_NEVER;
    }
    if (observation_has_due_time(observed)) {
        return station_earliest_waking_ns(observed, wait_ns);
    }
    if (observed->state != NAME_ASLEEP && observed->slept_s == 0) {
        return REGISTER_NEVER;
    }
    // Rule R7: a sleep may have begun during the last interruption, and so may end at any time. A
    // further stall matters only while the name has a grace period left.
    if (observed->missed_timeouts > 0 && observed->missed_timeouts < REGISTER_MISSED_TIMEOUTS_MAX) {
        return 0;
    }
    return REGISTER_NEVER;
}

static int64_t overdue_ns(const struct station_register *s, const struct register_entry *entry)
{
    return overdue_after_ns(entry, station_leave_after_ns(s, &entry->observed));
}

static int64_t waking_ns(const struct station_register *s, const struct register_entry *entry)
{
    return waking_after_ns(entry, station_leave_after_ns(s, &entry->observed));
}

// --- The search ----------------------------------------------------------------------------------

static void lower(struct station_bounds *bounds, size_t slice, int64_t at_ns)
{
    bounds->slices_ns[slice] = MIN(bounds->slices_ns[slice], at_ns);
    bounds->earliest_ns = MIN(bounds->earliest_ns, at_ns);
}

void station_overdue_note(struct station_register *s, const struct register_entry *entry)
{
    const size_t slice = (size_t)(entry - s->names.entries) % STATION_SLICES;
    lower(&s->overdue, slice, overdue_ns(s, entry));
    lower(&s->waking, slice, waking_ns(s, entry));

    if (station_needs_event(entry)) {
        s->awaited_ns = s->now.ns + EVENT_WAIT_S * NS_PER_S;
        s->overdue.earliest_ns = 0;
    }
}

static int64_t earliest_in_slice(const struct station_register *s, uint32_t slice,
                                 name_time *time_of)
{
    int64_t earliest_ns = REGISTER_NEVER;
    for (uint32_t at = slice; at < s->names.used; at += STATION_SLICES) {
        if (s->names.entries[at].key != 0) {
            const int64_t at_ns = time_of(s, &s->names.entries[at]);
            earliest_ns = MIN(earliest_ns, at_ns);
        }
    }
    return earliest_ns;
}

// Returns whether any name's time is not after `by_ns`. If none is, the bounds are after it too.
static bool is_reached(const struct station_register *s, struct station_bounds *bounds,
                       name_time *time_of, int64_t by_ns)
{
    if (by_ns < bounds->earliest_ns) {
        return false;
    }

    int64_t earliest_ns = REGISTER_NEVER;
    for (uint32_t slice = 0; slice < MIN(s->names.used, STATION_SLICES); slice++) {
        if (bounds->slices_ns[slice] <= by_ns) {
            bounds->slices_ns[slice] = earliest_in_slice(s, slice, time_of);
        }
        if (bounds->slices_ns[slice] <= by_ns) {
            return true;
        }
        earliest_ns = MIN(earliest_ns, bounds->slices_ns[slice]);
    }
    bounds->earliest_ns = earliest_ns;
    return false;
}

bool station_any_is_overdue(struct station_register *s)
{
    if (s->now.ns < s->awaited_ns) {
        return true;
    }
    return is_reached(s, &s->overdue, overdue_ns, s->now.ns);
}

bool station_any_may_wake(struct station_register *s, int64_t by_ns)
{
    return is_reached(s, &s->waking, waking_ns, by_ns);
}
