// SPDX-License-Identifier: MIT
// Rule R16: an agent whose files are lost or restored may have published more than it knows. If no
// other agent publishes, it verifies each name before it passes on what it has read. This file also
// times the correction of a broker's outdated states (rule R6).
//
// To verify a row is to wait until the station's own report, or its silence, shows whether the row
// is still true. register.h explains `is_unverified` and `may_lack_join`.
#include "station_parts.h"

#include "base/util/time_units.h"
#include "station_observation.h"

#include <sys/param.h>

enum {
    WAIT_MAX_S = 480, // this exceeds a grace period at the defaults; that of a sleep may be days
    CHECKS_MAX = 500, // the most names that are verified in one step
};

void station_recovery_begin(struct station_publisher *p)
{
    struct name_register *names = &p->stations->names;
    const bool is_needed = p->is_restored && !p->follows;
    p->is_restored = false;
    if (!p->recovery.is_running) {
        p->recovery.is_running = true;
        p->recovery.waited_ns = 0;
        p->recovery.hold_ns = 0;
    }
    // A running hold of the state topics is not renewed, so that it also ends on a link that keeps
    // breaking.
    if (p->recovery.hold_ns <= 0) {
        p->recovery.hold_ns = state_topics_return_ns(p->stations->leave_after_ns);
    }
    p->recovery.checked_ns = now_of(p);
    p->recovery.is_waiting = true;
    if (!is_needed) {
        return;
    }
    FOR_ENTRIES (entry, names) {
        // A state topic that matches the row has cleared this pending work.
        if (register_is_pending(names, entry, PENDING_STATE_REPEAT) &&
            entry->row.state != NAME_FORGOTTEN) {
            entry->station.is_unverified = true;
            state_topics_hold(names, entry, true);
            entry->station.may_lack_join = name_is_joined(entry->row.state);
        }
    }
}

// Whether the name has had the time to contradict its row, by a report or by its timeout.
static bool has_waited(const struct station_publisher *p, const struct register_entry *entry)
{
    int64_t wait_ns = WAIT_MAX_S * NS_PER_S;
    const bool awaits_event =
        name_is_joined(entry->row.state) != name_is_joined(entry->observed.state);
    if (!awaits_event && entry->observed.deadline_ns == REGISTER_NEVER) {
        const int64_t reports_ns = 2 * NS_PER_S * entry->row.for_s;
        wait_ns = MIN(wait_ns, MAX(reports_ns, p->stations->leave_after_ns));
    }
    return p->recovery.waited_ns >= wait_ns;
}

// Ends the name's verification if it can, and returns whether it has done so.
static bool verify(struct station_publisher *p, struct register_entry *entry)
{
    struct name_register *names = &p->stations->names;
    const bool is_alive = name_is_joined(entry->row.state) && station_is_reporting(entry);
    // Only the publisher's rows count, and this agent has them by now.
    if (p->follows) {
        entry->station.may_lack_join = false;
    }
    if (is_alive && entry->station.may_lack_join) {
        station_rows_repeat(p, entry);
    } else if (entry->station.is_unverified && (is_alive || has_waited(p, entry))) {
        entry->station.is_unverified = false;
        state_topics_hold(names, entry, false);
    } else {
        return false;
    }
    if (entry->row.state != NAME_FORGOTTEN) {
        p->ops->emit(names->context, entry, true);
    }
    return true;
}

void station_recovery_run(struct station_publisher *p)
{
    int count = 0;
    if (!p->recovery.is_running || now_of(p) < p->recovery.checked_ns + p->gap_ns / 2) {
        return;
    }
    if (p->progress != STATIONS_CAUGHT_UP || (!p->publishes && !p->follows)) {
        return;
    }
    const int64_t elapsed_ns = now_of(p) - p->recovery.checked_ns;
    p->recovery.waited_ns += elapsed_ns;
    p->recovery.hold_ns -= elapsed_ns;
    p->recovery.checked_ns = now_of(p);
    p->recovery.is_running = p->recovery.is_waiting = false;
    FOR_ENTRIES (entry, &p->stations->names) {
        if (count < CHECKS_MAX && verify(p, entry)) {
            count++;
        }
        if (p->recovery.hold_ns <= 0 && !entry->station.is_unverified) {
            state_topics_hold(&p->stations->names, entry, false);
        }
        if (entry->is_state_held || entry->station.is_unverified) {
            p->recovery.is_running = p->recovery.is_waiting = true;
        }
        // A device without regular reports may stay silent for good.
        if (entry->station.may_lack_join) {
            p->recovery.is_running = true;
        }
    }
}
