// SPDX-License-Identifier: MIT
#include "station_sessions.h"

#include "base/util/time_units.h"

#include <sys/param.h>

enum {
    LATE_WILL_S = 5,       // a late report's will follows it within this time
    DUPLICATE_RETURNS = 3, // of replaced sessions; one late report explains two
};

bool station_is_duplicate(const struct register_entry *entry, int64_t now_ns)
{
    return now_ns < entry->station.duplicate_ns &&
           now_ns >= entry->station.suspected_ns + LATE_WILL_S * NS_PER_S;
}

// Rule R20: a session that reports again after another has replaced it may belong to a second
// device. One old session is enough to find any number of them, if it is kept until it would have
// expired.
void station_sessions_check(struct station_register *s, struct register_entry *entry,
                            const struct station_message *report, int64_t span_ns)
{
    const struct observation *observed = &entry->observed;
    if (report->session == 0 || report->session == observed->session) {
        return;
    }
    // A session that has ended is no rival.
    if (observed->reason != NAME_EXPIRED) {
        return;
    }
    if (report->session == entry->station.old_session ||
        report->session == entry->station.previous_session) {
        if (s->now.ns >= entry->station.duplicate_ns) {
            entry->station.suspected_ns = s->now.ns;
            entry->station.returns = 0;
        }
        if (entry->station.returns < DUPLICATE_RETURNS) {
            entry->station.returns++;
        }
        entry->station.duplicate_ns = s->now.ns + span_ns;
        s->duplicate_ns = MAX(s->duplicate_ns, entry->station.duplicate_ns);
    }
    entry->station.previous_session = observed->session;
    entry->station.displaced_ns = 0;
    if (observed->is_present && observed->state == NAME_ONLINE) {
        entry->station.displaced_ns = s->now.ns;
    }
    if (report->session == entry->station.old_session) {
        entry->station.old_session = 0;
    }
    if (entry->station.old_session == 0 || s->now.ns - entry->station.replaced_ns > span_ns) {
        entry->station.old_session = observed->session;
        entry->station.replaced_ns = s->now.ns;
    }
}

// Rule R20: a cluster may deliver the last report and the will of a connection after those of the
// next. The will then ends the suspicion, and the other session is the station's.
void station_sessions_end(const struct station_register *s, struct register_entry *entry,
                          const struct station_message *will)
{
    struct observation *observed = &entry->observed;
    const uint32_t session = will->session;
    const bool is_suspected =
        s->now.ns < entry->station.duplicate_ns && entry->station.returns < DUPLICATE_RETURNS;
    if (session == entry->station.old_session) {
        entry->station.old_session = 0;
    }
    if (entry->station.previous_session == 0) {
        return;
    }
    // This agent may never have heard the earlier connection before.
    const bool is_prompt = will->reason == NAME_LOST && entry->station.displaced_ns != 0 &&
                           s->now.ns < entry->station.displaced_ns + LATE_WILL_S * NS_PER_S;
    if (session == observed->session && (is_suspected || is_prompt)) {
        observed->session = entry->station.previous_session;
    } else if (session != entry->station.previous_session) {
        return;
    }
    entry->station.previous_session = 0;
    if (is_suspected) {
        entry->station.duplicate_ns = 0;
    }
}
