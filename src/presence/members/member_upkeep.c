// SPDX-License-Identifier: MIT
// Decides the changes of the register that are no event: a sleep or waking, a better reason for a
// leave (rule T1), the removal of an offline name (rule R9), and the conversion of old stored rows.
// It also decides which state topics are held back (rule R6).
#include "member_parts.h"

#include "base/util/time_units.h"
#include "presence/state_topics.h"

void upkeep_copy_sleep(struct member_register *m, struct register_entry *entry)
{
    // Any other difference is a join or a leave, which member_register.c decides.
    if (!entry->observed.is_present || !name_is_joined(entry->row.state)) {
        return;
    }
    if (entry->row.state != entry->observed.state) {
        rows_copy_sleep(m, entry);
    }
}

void upkeep_correct_reason(struct member_register *m, struct register_entry *entry)
{
    const struct observation *observed = &entry->observed;
    struct register_row row = entry->row;
    if (observed->state != NAME_OFFLINE || observed->reason != NAME_LEFT) {
        return;
    }
    if (row.state != NAME_OFFLINE || row.reason == NAME_LEFT) {
        return;
    }

    // This agent has never met the member, and so has the `left` only from an older row.
    if (!entry->member.has_joined) {
        return;
    }
    // A queued change will replace the row's state anyway.
    if (entry->member.changed_ns != 0) {
        return;
    }
    // The member has joined or sent a message since its `left`, so the row has a later absence.
    const int64_t left_ms = observed->seen_ms + m->facts.gap_ns / NS_PER_MS;
    if (MAX(row.expired_serial, row.seen_ms) > left_ms) {
        return;
    }

    row.reason = row.absences[0].reason = NAME_LEFT;
    row.serial++;
    rows_set(m, entry, row);
    rows_share(m, entry, agents_response_ns(m));
}

void upkeep_drop_old(struct member_register *m)
{
    struct name_register *names = &m->names;
    FOR_ENTRIES (entry, names) {
        if (!register_is_outdated(names, entry, m->facts.now.ns, m->facts.forget_ns)) {
            continue;
        }
        // A caller that keeps no missing names needs no tombstone either.
        if (m->facts.forget_ns == 0) {
            register_remove(names, entry);
            continue;
        }

        // Rule T1: the tombstone keeps the serial, because another agent may keep the name longer.
        struct register_row row = entry->row;
        row.state = NAME_FORGOTTEN;
        register_note_dropped(names, entry);
        rows_set(m, entry, row);
    }
}

void upkeep_forget(struct member_register *m, struct register_entry *entry)
{
    if (!rows_forget(m, entry)) {
        return;
    }

    register_mark_pending(&m->names, entry, PENDING_ROW);
    member_exchange_flush(m);
    // Rule T6: the row may get lost, so a digest follows soon.
    member_exchange_reset_interval(m);
}

void member_register_hold_states(struct member_register *m)
{
    int64_t linked_for_ns = 0;
    if (m->is_hearing) {
        linked_for_ns = MAX(m->facts.now.ns - m->resumed_ns, 0);
    }

    // Rule R6: a member that is offline here may have returned during the interruption.
    const bool may_return = linked_for_ns < state_topics_return_ns(m->facts.leave_after_ns);
    state_topics_hold_members(&m->names, may_return, m->facts.has_topic);
}

void member_register_resume(struct member_register *m)
{
    FOR_ENTRIES (entry, &m->names) {
        struct register_row *row = &entry->row;
        // Rule T1: serials are times, but up to release 0.7.0 each agent has counted its own.
        row->serial = MAX(row->serial, row->since_ms);

        // Rule T2: a row of release 0.7.0 has no end of the topic, and its state is its last event.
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
        // Rule R16: this agent may have seen the member fail after the stop that its backup shows.
        if (m->is_restored) {
            entry->observed.may_sleep = false;
        }
    }
}
