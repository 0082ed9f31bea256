// SPDX-License-Identifier: MIT
// Decides how long the leave of a sleeping member waits if this agent's engine does not know of the
// sleep, because it began before the agent's start (rule T1). The agent then has the sleep from its
// own files or from another agent's row, or presumes it. A sleep begins at `seen_ms`, and lasts
// `for_s`.
#include "member_parts.h"

#include "base/util/time_units.h"
#include "presence/stations/station_register.h"

// Returns the rest of the sleep by the wall clock, or 0 if that clock is outside the sleep.
static int64_t rest_ns(const struct member_register *m, const struct observation *observed)
{
    const int64_t slept_ms = m->facts.now.ms - observed->seen_ms;
    if (slept_ms < 0) {
        return 0;
    }
    return MAX(observed->for_s * MS_PER_S - slept_ms, 0) * NS_PER_MS;
}

int64_t member_sleep_wait_ns(const struct member_register *m, const struct observation *observed)
{
    const int64_t wait_ns = rest_ns(m, observed);
    // Rule T1: the whole sleep counts again, because the clock has been set back, or the member may
    // have woken and begun another sleep.
    if (wait_ns == 0) {
        return observed->for_s * NS_PER_S;
    }
    return wait_ns;
}

// Sets the deadline of the pending leave. Rule R1: a grace period follows the sleep, as after a
// restart, and also allows for clocks that differ.
static void wait_for_waking(const struct member_register *m, struct register_entry *entry)
{
    const int64_t end_ns = m->facts.now.ns + member_sleep_wait_ns(m, &entry->observed);
    const int64_t deadline_ns = end_ns + m->facts.timeout_ns + leave_after_of(m, &entry->row);
    entry->observed.deadline_ns = MAX(deadline_ns, entry->member.grace_ns);
}

// Whether the sleep's time was over, by the wall clock, when the last interruption ended.
static bool has_ended_unseen(const struct member_register *m, const struct observation *observed)
{
    const int64_t resumed_ms = m->facts.now.ms - (m->facts.now.ns - m->resumed_ns) / NS_PER_MS;
    return observed->seen_ms + observed->for_s * MS_PER_S <= resumed_ms;
}

void member_sleep_review(const struct member_register *m, struct register_entry *entry)
{
    struct observation *observed = &entry->observed;
    // The engine has had a message of the member since the interruption, and so knows of any sleep.
    if (!entry->member.is_unheard) {
        return;
    }
    // Another agent has seen the member leave since, so the sleep must not hide that.
    if (observed->state == NAME_ASLEEP && entry->row.state == NAME_OFFLINE &&
        entry->row.seen_ms >= observed->seen_ms) {
        observed->deadline_ns = MIN(observed->deadline_ns, entry->member.grace_ns);
        return;
    }
    // Rule T1: a presumed sleep counts once, or an agent that runs only by day would report a death
    // days late.
    if (observed->is_sleep_presumed && has_ended_unseen(m, observed)) {
        observed->deadline_ns = MIN(observed->deadline_ns, entry->member.grace_ns);
        return;
    }

    // The clock was ahead when the deadline was set, as it can be just after a boot.
    if (observed->deadline_ns <= m->facts.now.ns && rest_ns(m, observed) > m->facts.timeout_ns) {
        wait_for_waking(m, entry);
    }
}

bool member_sleep_presume(struct member_register *m, struct register_entry *entry)
{
    struct observation *observed = &entry->observed;
    const struct register_time now = m->facts.now;
    // The member's grace period comes first, in which its message or presence record may arrive.
    if (!observed->may_sleep || observed->deadline_ns > now.ns) {
        return false;
    }
    // Rule T1: this process has met the member, and would have received its announcement.
    if (entry->member.has_joined || is_self(m, entry)) {
        return false;
    }
    // Some agent has witnessed the member's sleep or leave.
    if (observed->state != NAME_ONLINE || !name_is_joined(entry->row.state)) {
        return false;
    }
    // The member may have stopped just before this agent could hear again.
    const int64_t end_ns = m->resumed_ns + entry->row.away_s * NS_PER_S;
    if (end_ns <= now.ns) {
        return false;
    }

    // `seen_ms` stays the last contact, so an agent that has heard the member later does not adopt
    // this sleep.
    if (observed->seen_ms == 0 || observed->seen_ms > now.ms) {
        observed->seen_ms = now.ms;
    }
    const int64_t for_ms = now.ms - observed->seen_ms + (end_ns - now.ns) / NS_PER_MS;
    observed->for_s = (uint32_t)MIN(for_ms / MS_PER_S, STATION_FOR_MAX_S);
    observed->state = NAME_ASLEEP;
    observed->is_sleep_presumed = true;
    observed->deadline_ns = end_ns + m->facts.timeout_ns + leave_after_of(m, &entry->row);
    m->is_list_outdated = true;
    return true;
}

bool member_sleep_learn(struct member_register *m, struct register_entry *entry,
                        const struct register_row *old, const struct register_row *other)
{
    struct observation *observed = &entry->observed;
    // Rule T1: a sleep keeps the serial, so one with another serial belongs to an outdated state.
    if (other->state != NAME_ASLEEP || other->serial != entry->row.serial) {
        return false;
    }
    // What this agent has observed itself since the interruption overrides second-hand state.
    if (!is_leave_pending(entry) || !entry->member.is_unheard) {
        return false;
    }
    // An old sleep must not hide a death. After a crash, only the row records a later contact.
    if (other->seen_ms <= MAX(observed->seen_ms, old->seen_ms)) {
        return false;
    }
    // The sleep has ended, so it does not explain the member's silence.
    if (other->seen_ms + other->for_s * MS_PER_S <= m->facts.now.ms) {
        return false;
    }

    observed->state = NAME_ASLEEP;
    observed->seen_ms = other->seen_ms;
    observed->for_s = other->for_s;
    observed->is_sleep_presumed = false;
    wait_for_waking(m, entry);
    m->is_list_outdated = true;
    return true;
}
