// SPDX-License-Identifier: MIT
// Decides the changes of the register that are no event: a sleep or waking, a better reason for a
// leave (rule T1), the removal of an offline name (rule R9), and the conversion of old stored rows.
// It also decides which state topics are held back (rule R6).
#include "member_parts.h"

#include "base/util/time_units.h"
#include "presence/state_topics.h"

// Sleeping and waking change the row without an event.
void upkeep_copy_sleep(struct member_register *m, struct register_entry *entry)
{
    if (!entry->observed.is_present || !name_is_joined(entry->row.state)) {
        return;
    }
    if (entry->row.state != entry->observed.state) {
        rows_copy_sleep(m, entry);
    }
}

// Rule T1: a member's own `left` corrects the reason of an agent that has missed it.
void upkeep_correct_reason(struct member_register *m, struct register_entry *entry)
{
    const struct observation *observed = &entry->observed;
    struct register_row row = entry->row;
    if (observed->state != NAME_OFFLINE || observed->reason != NAME_LEFT) {
        return;
    }
    if (row.state != NAME_OFFLINE || row.reason == NAME_LEFT || !entry->member.has_joined) {
        return;
    }
    // The row is about a later absence.
    const int64_t left_ms = observed->seen_ms + m->facts.gap_ns / NS_PER_MS;
    if (entry->member.changed_ns != 0 || MAX(row.expired_serial, row.seen_ms) > left_ms) {
        return;
    }
    row.reason = row.absences[0].reason = NAME_LEFT;
    row.serial++;
    rows_set(m, entry, row);
    rows_share(m, entry, agents_response_ns(m));
}

// Rule R9: drops the names that have been offline for the time `forget`. A caller that keeps no
// missing names needs no tombstone either. The serial stays, because another agent may keep the
// name for longer.
void upkeep_drop_old(struct member_register *m)
{
    struct name_register *names = &m->names;
    FOR_ENTRIES (entry, names) {
        if (!register_is_outdated(names, entry, m->facts.now.ns, m->facts.forget_ns)) {
            continue;
        }
        if (m->facts.forget_ns == 0) {
            register_remove(names, entry);
        } else {
            struct register_row row = entry->row;
            row.state = NAME_FORGOTTEN;
            register_note_dropped(names, entry);
            rows_set(m, entry, row);
        }
    }
}

void upkeep_forget(struct member_register *m, struct register_entry *entry)
{
    if (rows_forget(m, entry)) {
        register_mark_pending(&m->names, entry, PENDING_ROW);
        member_exchange_flush(m);
        member_exchange_reset_interval(m); // the row may get lost
    }
}

void member_register_hold_states(struct member_register *m)
{
    const int64_t hearing_ns = m->is_hearing ? MAX(m->facts.now.ns - m->resumed_ns, 0) : 0;
    const bool may_return = hearing_ns < state_topics_return_ns(m->facts.leave_after_ns);
    state_topics_hold_members(&m->names, may_return, m->facts.has_topic);
}

// A row of a release up to 0.7.0 has a serial that only its own agent has counted, and only the
// time of the last event.
void member_register_resume(struct member_register *m)
{
    FOR_ENTRIES (entry, &m->names) {
        struct register_row *row = &entry->row;
        row->serial = MAX(row->serial, row->since_ms);
        if (row->topic.count == 0 && row->event_ms != 0 && row->state != NAME_UNKNOWN) {
            row->topic.made_ms = row->event_ms;
            row->topic.count = 1;
            row->topic.is_join = name_is_joined(row->state);
            row->topic.is_doubted = row->is_doubted;
        }
        row->event_ms = 0;
        row->is_doubted = false;
        topic_normalize(&row->topic);
        entry->member.has_stored_events = row->topic.made_ms != 0;
    }
}
