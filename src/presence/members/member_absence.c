// SPDX-License-Identifier: MIT
// The absences of members. A member's absence begins with its leave, and has neither `absent` nor
// `cause`.
//
// Rules R18 and R19 apply. An agent has settled at `settled_ns`, a timeout after its last
// interruption.
#include "member_parts.h"

#include "base/util/time_units.h"
#include "presence/row_absences.h"

static bool is_change_a_join(const struct register_entry *entry)
{
    return entry->member.reason == NAME_NEW || entry->member.reason == NAME_RETURNED;
}

// Rule R18: a member that is first heard just after an interruption may have been back for long.
static bool may_have_missed_return(const struct member_register *m,
                                   const struct register_entry *entry)
{
    if (is_self(m, entry) || entry->absence_learned.ns > m->resumed_ns) {
        return false;
    }
    return entry->member.changed_ns < m->settled_ns;
}

void member_absence_note(const struct member_register *m, struct register_entry *entry)
{
    const int64_t changed_ns = entry->member.changed_ns;
    if (changed_ns == 0) {
        return;
    }
    const int64_t age_ms = (m->facts.now.ns - changed_ns) / NS_PER_MS;
    const struct register_time at = {changed_ns, m->facts.now.ms - age_ms};
    if (!is_change_a_join(entry)) {
        absence_begin(entry, entry->member.reason, at);
    } else if (may_have_missed_return(m, entry)) {
        entry->row.absences[0].is_open = false;
    } else {
        absence_end(entry, at);
    }
}

// Whether this agent would have noticed the absence. Until the first timeout after an interruption
// has passed, it takes a silent member for present.
static bool has_settled_before(const struct member_register *m, const struct absence *absence)
{
    const int64_t settled_ms = m->facts.now.ms + (m->settled_ns - m->facts.now.ns) / NS_PER_MS;
    if (absence->joined_ms != 0 && absence->joined_ms < settled_ms) {
        return false;
    }
    return m->facts.now.ns >= m->settled_ns;
}

void member_absence_merge(const struct member_register *m, const struct register_entry *entry,
                          const struct register_row *other, struct register_row *row)
{
    const struct register_row *own = &entry->row;
    if (row->since_ms == own->since_ms && row->state == own->state) {
        // Rule T1: an absence is false if this agent has heard the member throughout.
        const bool has_heard = name_is_joined(own->state) && has_settled_before(m, other->absences);
        const bool is_false = has_heard && other->absences[0].left_ms >= own->since_ms;
        if (!is_false && entry->member.changed_ns == 0) {
            absences_merge(row, other, false);
        }
    } else {
        memcpy(row->absences, other->absences, sizeof row->absences);
        // A leave that follows this agent's own row has no other absence before it.
        const bool is_successor = row->expired_serial == own->serial && name_is_joined(own->state);
        if (is_successor && row->absences[0].is_open && !own->absences[0].is_open) {
            row->absences[1] = own->absences[0];
        }
        absences_merge(row, own, false);
    }
    if (row->state == NAME_OFFLINE && row->absences[0].is_open) {
        row->absences[0].reason = row->reason;
    }
}

bool member_absence_knows_more(const struct register_row *row, const struct register_row *other)
{
    struct register_row taught = *other;
    absences_merge(&taught, row, false);
    return absences_differ(&taught, other);
}
