// SPDX-License-Identifier: MIT
// Decides when a member's absence begins and ends, and which absences a row takes from another
// agent's (rules R18 and R19). A member's absence begins with its leave, and has neither `absent`
// nor `cause`.
//
// An agent has "settled" at `settled_ns`, a timeout after its last interruption.
#include "member_parts.h"

#include "base/util/time_units.h"
#include "presence/row_absences.h"

static bool is_change_a_join(const struct register_entry *entry)
{
    return entry->member.reason == NAME_NEW || entry->member.reason == NAME_RETURNED;
}

// Rule R18: whether the member may have been back for long when this agent observed its join.
static bool may_have_missed_return(const struct member_register *m,
                                   const struct register_entry *entry)
{
    // An agent knows the time of its own return.
    if (is_self(m, entry)) {
        return false;
    }
    // This agent has made or received the leave since its interruption, so the return is later too.
    if (entry->absence_learned.ns > m->resumed_ns) {
        return false;
    }
    // The first message of a member that has returned during the interruption may take a timeout.
    return entry->member.changed_ns < m->settled_ns;
}

bool member_has_left_earlier(const struct register_entry *entry)
{
    // Rule R17: only a presence record shows that the member has ever been there.
    if (entry->row.state == NAME_UNKNOWN) {
        return !entry->member.has_joined;
    }
    return row_has_left_earlier(&entry->row);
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
        if (member_has_left_earlier(entry)) {
            entry->row.absences[0].began_earlier = true;
        }
    } else if (may_have_missed_return(m, entry)) {
        entry->row.absences[0].is_open = false; // the absence ends without a time or length
    } else {
        absence_end(entry, at);
    }
}

static bool lacks_return(const struct absence *absence)
{
    return absence->left_ms != 0 && !absence->is_open && absence->joined_ms == 0;
}

bool member_absence_date_join(const struct member_register *m, struct register_entry *entry)
{
    const struct register_time now = m->facts.now;
    if (!name_is_joined(entry->row.state) || !lacks_return(&entry->row.absences[0])) {
        return false;
    }
    // Rule R18: this agent may have missed the return too.
    if (now.ns < m->settled_ns) {
        return false;
    }
    // The other agent has observed the join long ago, so this one has been cut off from the member.
    const int64_t window_ms = REGISTER_STALL_GAPS * m->facts.gap_ns / NS_PER_MS;
    if (time_distance(now.ms, entry->row.since_ms) > window_ms) {
        return false;
    }

    entry->row.absences[0].is_open = true;
    absence_end(entry, now);
    return true;
}

// Rule R18: the join in `row` replaces this agent's queued one, whose time its author may lack.
static void date_by_queued_join(const struct member_register *m, const struct register_entry *entry,
                                struct register_row *row)
{
    if (!is_change_a_join(entry) || !lacks_return(&row->absences[0])) {
        return;
    }

    struct register_entry joined = *entry;
    member_absence_note(m, &joined);
    if (joined.row.absences[0].joined_ms != 0 && absences_end_alike(&joined.row, row)) {
        row->absences[0] = joined.row.absences[0];
    }
}

// Whether this agent would have noticed the absence. Until the first timeout after an interruption
// has passed, it takes a silent member for present.
static bool has_settled_before(const struct member_register *m, const struct absence *absence)
{
    const int64_t settled_ms = m->facts.now.ms + (m->settled_ns - m->facts.now.ns) / NS_PER_MS;
    // Rule R19: the absence has ended before this agent could notice it.
    if (absence->joined_ms != 0 && absence->joined_ms < settled_ms) {
        return false;
    }
    return m->facts.now.ns >= m->settled_ns;
}

// Whether this agent rejects the absences of another agent's row, whose state has not won.
static bool rejects_absences(const struct member_register *m, const struct register_entry *entry,
                             const struct register_row *other)
{
    const struct register_row *own = &entry->row;
    // This agent's queued change will write the absence itself.
    if (entry->member.changed_ns != 0) {
        return true;
    }
    // Only an agent that has had the member as joined, and could receive, can refute an absence.
    if (!name_is_joined(own->state) || !has_settled_before(m, other->absences)) {
        return false;
    }
    // Rule R19: an absence is false if it began while this agent was receiving the member.
    return other->absences[0].left_ms >= own->since_ms;
}

// Sets the absences of `row`, which has the state of `other`.
static void take_absences_of_winner(const struct register_row *own,
                                    const struct register_row *other, struct register_row *row)
{
    memcpy(row->absences, other->absences, sizeof row->absences);

    // A leave that directly follows this agent's own row has no other absence before it.
    const bool follows_own = row->expired_serial == own->serial && name_is_joined(own->state);
    if (follows_own && row->absences[0].is_open && !own->absences[0].is_open) {
        row->absences[1] = own->absences[0];
    }

    // Rule R19: the row that wins takes the absences that it lacks from the one that loses.
    absences_merge(row, own, false);
}

void member_absence_merge(const struct member_register *m, const struct register_entry *entry,
                          const struct register_row *other, struct register_row *row)
{
    const struct register_row *own = &entry->row;
    if (row->since_ms != own->since_ms || row->state != own->state) {
        take_absences_of_winner(own, other, row);
    } else if (!rejects_absences(m, entry, other)) {
        absences_merge(row, other, false);
    }
    date_by_queued_join(m, entry, row);

    // Rule T1: the merge of the states may have corrected the reason of the leave.
    if (row->state == NAME_OFFLINE && row->absences[0].is_open) {
        row->absences[0].reason = row->reason;
    }
}

bool member_absence_knows_more(const struct register_row *row, const struct register_row *other)
{
    struct register_row merged = *other;
    absences_merge(&merged, row, false);
    return absences_differ(&merged, other);
}
