// SPDX-License-Identifier: MIT
// Rules R6, R12 and R13. A state topic is pending as a change (PENDING_STATE), or as a repeat of
// what the broker should have already (PENDING_STATE_REPEAT). pace.h explains the batches.
#include "state_topics.h"

#include "base/util/time_units.h"

#include <sys/param.h>

enum {
    RETURN_MAX_S = 30, // the limit of state_topics_return_ns()
    BATCH_MAX = 100,   // the slower paces of rule R12 derive from this size
    // The most in PACE_PAUSE_MS. By default, EMQX stores only 1,000 retained messages a second, but
    // acknowledges all.
    WRITES_MAX = 16,
    CLEARED_DAYS = 7, // for this long, a broker's old database may bring a cleared topic back
};

void state_topics_repeat_all(struct name_register *names, int64_t now_ns)
{
    FOR_ENTRIES (entry, names) {
        bool is_recent = now_ns - entry->ended_ns < NS_PER_S * 86400 * CLEARED_DAYS;
        if (entry->row.state != NAME_FORGOTTEN || is_recent) {
            register_mark_pending(names, entry, PENDING_STATE_REPEAT);
        }
    }
}

void state_topics_hold(struct name_register *names, struct register_entry *entry, bool holds)
{
    if (entry->is_state_held && !holds) {
        register_mark_pending(names, entry, PENDING_STATE_REPEAT);
    }
    entry->is_state_held = holds;
}

// Whether another agent may have written a later state of the member.
static bool may_be_outdated(const struct register_entry *member)
{
    if (member->row.state == NAME_OFFLINE) {
        return name_is_joined(member->observed.state);
    }
    if (member->row.state != NAME_ONLINE) {
        return false;
    }
    const bool is_presumed = !member->observed.is_present && !member->member.is_confirmed;
    return is_presumed || member->observed.state == NAME_OFFLINE;
}

// Rule R13: a state topic follows its event, whose acknowledgement marks it as pending again.
static bool awaits_event(const struct register_entry *member)
{
    const struct register_row *row = &member->row;
    return row->state != NAME_FORGOTTEN && name_is_joined(row->state) != row->topic.is_join;
}

int64_t state_topics_return_ns(int64_t leave_after_ns)
{
    return MIN(leave_after_ns, RETURN_MAX_S * NS_PER_S);
}

void state_topics_hold_members(struct name_register *members, bool may_return, bool has_topic)
{
    FOR_ENTRIES (entry, members) {
        const bool lacks_event = has_topic && awaits_event(entry);
        const bool is_doubted = may_be_outdated(entry);
        const bool is_awaited = may_return && entry->row.state == NAME_OFFLINE;
        state_topics_hold(members, entry, is_doubted || is_awaited || lacks_event);
        // A change that has stayed pending through an interruption may be as outdated as a repeat.
        if (lacks_event || (is_doubted && !entry->member.is_confirmed)) {
            register_clear_pending(members, entry, PENDING_STATE);
        }
    }
}

static bool has_pending_states(const struct name_register *names)
{
    return names->pending[PENDING_STATE] > 0 || names->pending[PENDING_STATE_REPEAT] > 0;
}

void state_topics_refuse(struct name_register *names, struct register_entry *entry, int64_t now_ns)
{
    pace_refuse(&names->states.pace);
    register_mark_pending(names, entry, PENDING_STATE_REPEAT);
    if (names->states.refused == NULL) {
        names->states.refused = entry;
        names->states.refused_ns = now_ns;
        names->states.is_refused_again = false;
    } else if (now_ns - names->states.refused_ns >= PACE_STUCK_S * NS_PER_S / 2) {
        names->states.is_refused_again = true; // earlier refusals may belong to the same burst
    }
}

void state_topics_settle(struct name_register *names, int64_t now_ns)
{
    const struct register_entry *refused = names->states.refused;
    pace_settle(&names->states.pace, BATCH_MAX, now_ns);
    if (refused != NULL && !register_is_pending(names, refused, PENDING_STATE_REPEAT)) {
        names->states.refused = NULL;
    }
    if (!has_pending_states(names)) {
        names->states.pace.waiting_ns = 0;
    }
}

static void write_some(struct name_register *names, enum pending_work work, int limit,
                       int64_t now_ns)
{
    struct pace *pace = &names->states.pace;
    for (uint32_t left = names->pending[work]; left > 0 && pace->sent < limit; left--) {
        struct register_entry *entry = register_next_pending(names, work);
        const bool is_held =
            entry->is_state_held && !register_is_pending(names, entry, PENDING_STATE);
        register_clear_pending(names, entry, PENDING_STATE);
        register_clear_pending(names, entry, PENDING_STATE_REPEAT);
        // A state topic follows its event, whose acknowledgement marks it as pending again.
        if (is_held || register_awaits_event(names, entry)) {
            continue;
        }
        entry->state_written_ns = now_ns;
        pace_send(pace, true, now_ns);
        if (!names->ops->write_state(names->context, entry)) {
            state_topics_refuse(names, entry, now_ns);
        }
    }
}

void state_topics_write(struct name_register *names, int64_t now_ns)
{
    const struct pace *pace = &names->states.pace;
    const int size = MIN(pace_size(pace, BATCH_MAX), WRITES_MAX);
    if (now_ns >= state_topics_deadline(names)) {
        write_some(names, PENDING_STATE, size, now_ns);
        write_some(names, PENDING_STATE_REPEAT, size, now_ns);
        names->states.pause_ns = now_ns + PACE_PAUSE_MS * NS_PER_MS * pace->sent / WRITES_MAX;
    }
}

void state_topics_write_last(struct name_register *names, int64_t now_ns)
{
    const struct pace *pace = &names->states.pace;
    const int size = pace_size(pace, BATCH_MAX);
    if (names->is_writer && now_ns >= pace->next_ns) {
        write_some(names, PENDING_STATE, size, now_ns);
        write_some(names, PENDING_STATE_REPEAT, MIN(size, WRITES_MAX), now_ns);
    }
}

int64_t state_topics_deadline(const struct name_register *names)
{
    if (!names->is_writer || !has_pending_states(names)) {
        return REGISTER_NEVER;
    }
    return MAX(names->states.pace.next_ns, names->states.pause_ns);
}

void state_topics_hand_over(struct name_register *names)
{
    names->states.pace.waiting_ns = 0;
    names->states.refused = NULL;
}

bool state_topics_are_stuck(const struct name_register *names, int64_t now_ns)
{
    // The broker may refuse one name's topic, and accept all others. One burst of refusals does not
    // show that, because the repeat may wait long behind the changes of a large fleet.
    if (names->states.refused != NULL && names->states.is_refused_again &&
        now_ns - names->states.refused_ns >= PACE_STUCK_S * NS_PER_S) {
        return true;
    }
    return pace_is_stuck(&names->states.pace, now_ns);
}
