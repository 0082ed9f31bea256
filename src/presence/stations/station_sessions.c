// SPDX-License-Identifier: MIT
// Rule R20, with the fields of struct station_fields in register.h. The observed session is that of
// the last report. A return is a report of a session that another has replaced, and raises the
// suspicion that two devices use the name. A late report is the last one of an earlier connection,
// which arrives after a report of the next.
#include "station_sessions.h"

#include "base/util/time_units.h"

#include <sys/param.h>

enum {
    LATE_WILL_S = 5,       // the will of an earlier connection follows its late report this soon
    DUPLICATE_RETURNS = 3, // one late report explains two returns of replaced sessions, not three
};

bool station_is_duplicate(const struct register_entry *entry, int64_t now_ns)
{
    // The suspicion ends when the sessions no longer alternate.
    if (now_ns >= entry->station.duplicate_ns) {
        return false;
    }
    // The suspicion is shown only once a late will has had the time to refute it.
    return now_ns >= entry->station.suspected_ns + LATE_WILL_S * NS_PER_S;
}

// --- Reports -------------------------------------------------------------------------------------

static bool was_replaced(const struct station_fields *station, uint32_t session)
{
    return session == station->old_session || session == station->previous_session;
}

// Begins or prolongs the suspicion that two devices use the name.
static void suspect_duplicate(struct station_register *s, struct station_fields *station,
                              int64_t span_ns)
{
    // A return after the end of the last suspicion begins a new one.
    if (s->now.ns >= station->duplicate_ns) {
        station->suspected_ns = s->now.ns;
        station->returns = 0;
    }
    if (station->returns < DUPLICATE_RETURNS) {
        station->returns++;
    }
    station->duplicate_ns = s->now.ns + span_ns;
    s->duplicate_ns = MAX(s->duplicate_ns, station->duplicate_ns);
}

// Remembers the observed session, which `new_session` is about to replace.
static void remember_session(const struct station_register *s, struct register_entry *entry,
                             uint32_t new_session, int64_t span_ns)
{
    const struct observation *observed = &entry->observed;
    struct station_fields *station = &entry->station;
    station->previous_session = observed->session;
    station->displaced_ns = 0;
    // Only a session that was online can have been replaced by a late report.
    if (observed->is_present && observed->state == NAME_ONLINE) {
        station->displaced_ns = s->now.ns;
    }
    // An old session that reports again is the current one from now on.
    if (new_session == station->old_session) {
        station->old_session = 0;
    }
    // One old session reveals any number of devices, if it is kept until it would have expired.
    const bool has_expired = s->now.ns - station->replaced_ns > span_ns;
    if (station->old_session == 0 || has_expired) {
        station->old_session = observed->session;
        station->replaced_ns = s->now.ns;
    }
}

// Rule R20: a session that reports again after another has replaced it belongs to a second device,
// unless one of the two has ended.
void station_sessions_check(struct station_register *s, struct register_entry *entry,
                            const struct station_message *report, int64_t span_ns)
{
    const struct observation *observed = &entry->observed;
    // A report without a session does not identify its device.
    if (report->session == 0) {
        return;
    }
    // A report of the observed session replaces nothing.
    if (report->session == observed->session) {
        return;
    }
    // A session that has ended with a will or `gone` belongs to no second device.
    if (observed->reason != NAME_EXPIRED) {
        return;
    }
    if (was_replaced(&entry->station, report->session)) {
        suspect_duplicate(s, &entry->station, span_ns);
    }
    remember_session(s, entry, report->session, span_ns);
}

// --- Wills ---------------------------------------------------------------------------------------

// Whether two devices are suspected, but one late report could still explain the evidence.
static bool is_suspicion_refutable(const struct station_fields *station, int64_t now_ns)
{
    return now_ns < station->duplicate_ns && station->returns < DUPLICATE_RETURNS;
}

// Whether the will shows that the observed session is an earlier connection, whose last report has
// arrived late.
static bool follows_late_report(const struct register_entry *entry,
                                const struct station_message *will, int64_t now_ns)
{
    const struct station_fields *station = &entry->station;
    // The will of another session says nothing about the observed one.
    if (will->session != entry->observed.session) {
        return false;
    }
    // A late report is the simpler explanation of a suspicion.
    if (is_suspicion_refutable(station, now_ns)) {
        return true;
    }
    // The remaining case is an earlier connection that this agent has never heard, and so has not
    // suspected. Such a connection ends with the broker's will, and not with the station's `gone`.
    if (will->reason != NAME_LOST) {
        return false;
    }
    // The late report has replaced a session that was online.
    if (station->displaced_ns == 0) {
        return false;
    }
    return now_ns < station->displaced_ns + LATE_WILL_S * NS_PER_S;
}

// Only one of the last two sessions is left, which refutes a suspicion that is still refutable.
static void forget_previous_session(struct station_fields *station, int64_t now_ns)
{
    station->previous_session = 0;
    if (is_suspicion_refutable(station, now_ns)) {
        station->duplicate_ns = 0;
    }
}

// Rule R20: a broker cluster may deliver the last report and the will of a connection after the
// report of the next. The will then ends the suspicion, and the other session is the station's.
void station_sessions_end(const struct station_register *s, struct register_entry *entry,
                          const struct station_message *will)
{
    struct station_fields *station = &entry->station;
    // An old session that has ended cannot report again.
    if (will->session == station->old_session) {
        station->old_session = 0;
    }
    // A station with only one session needs no choice between two.
    if (station->previous_session == 0) {
        return;
    }
    // The observed session was the earlier connection, so the one that it replaced is current.
    if (follows_late_report(entry, will, s->now.ns)) {
        entry->observed.session = station->previous_session;
        forget_previous_session(station, s->now.ns);
        return;
    }
    // The replaced session has ended, so the observed one stays current.
    if (will->session == station->previous_session) {
        forget_previous_session(station, s->now.ns);
    }
}
