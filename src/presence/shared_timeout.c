// SPDX-License-Identifier: MIT
// Makes and restores shared timeouts (rules R1, R7 and R17). The fields of `observed` are explained
// at struct observation in register.h. A joined name that is restored with the deadline
// REGISTER_NEVER has no running timeout, until the first connection gives it a grace period.
#include "shared_timeout.h"

#include "base/util/time_units.h"

#include <sys/param.h>

// A stop of the agent for so many report intervals or sleeps counts as long. Apart from
// `leave-after`, a grace period is shorter: 12/11 of an interval to reconnect, and 2.2 of silence.
enum { STALE_INTERVALS = 4 };

static int64_t span_ms(int64_t span_ns)
{
    return MIN(MAX(span_ns, 0) / NS_PER_MS + 1, SHARED_TIMEOUT_MAX_MS);
}

// The result omits what holds only in this process: its monotonic times, the facts that belong to
// them (`ages` and `follows_report`), and `is_present`, since the reader has not heard the name.
struct shared_timeout shared_timeout_of(const struct name_register *names,
                                        const struct register_entry *entry,
                                        struct register_time now)
{
    if (!name_is_joined(entry->row.state)) {
        return (struct shared_timeout){.age_ms = span_ms(now.ns - entry->ended_ns)};
    }
    struct shared_timeout timeout = {.observed = entry->observed};
    // A leave that is not on the event topic yet becomes a pending leave that is due at once.
    if (!name_is_joined(timeout.observed.state)) {
        timeout.observed.state = entry->row.state;
        timeout.observed.deadline_ns = names->heard_ns;
    }
    if (timeout.observed.deadline_ns != REGISTER_NEVER) {
        timeout.heard_ms = MAX(now.ms - (now.ns - names->heard_ns) / NS_PER_MS, 0);
        timeout.left_ms = span_ms(timeout.observed.deadline_ns - names->heard_ns);
    }
    if (timeout.left_ms != 0 && timeout.observed.began_ns != 0) {
        timeout.silent_ms = span_ms(names->heard_ns - timeout.observed.began_ns);
    }
    timeout.observed.deadline_ns = timeout.observed.began_ns = timeout.observed.returned_ns = 0;
    timeout.observed.ages = (struct station_ages){0};
    timeout.observed.follows_report = false;
    timeout.observed.is_present = false;
    return timeout;
}

struct observation shared_timeout_resume(const struct shared_timeout *timeout, int64_t now_ns)
{
    struct observation observed = timeout->observed;
    observed.deadline_ns =
        timeout->left_ms != 0 ? now_ns + timeout->left_ms * NS_PER_MS : REGISTER_NEVER;
    observed.began_ns = timeout->silent_ms != 0 ? now_ns - timeout->silent_ms * NS_PER_MS : 0;
    return observed;
}

static bool has_observation(const struct register_entry *entry,
                            const struct shared_timeout *timeout)
{
    return name_is_joined(entry->row.state) && name_is_joined(timeout->observed.state);
}

// The stored `seen` and session may be outdated, because the reports of an online name are not
// stored.
static void forget_last_seen(struct observation *observed)
{
    if (observed->state == NAME_ONLINE) {
        observed->seen_ms = 0;
    }
    observed->session = 0;
}

void shared_timeout_restore_member(struct register_entry *entry,
                                   const struct shared_timeout *timeout, bool was_orderly,
                                   struct register_time now)
{
    entry->ended_ns = now.ns - timeout->age_ms * NS_PER_MS;
    if (was_orderly && has_observation(entry, timeout)) {
        entry->observed = shared_timeout_resume(timeout, now.ns);
        entry->observed.reason = NAME_EXPIRED;
    } else {
        forget_last_seen(&entry->observed);
    }
}

// Lets the timeout run through the time in which the agent was down. Returns false if it has ended
// meanwhile, or the clock has gone back. A wrong clock thus causes a grace period, and no leave.
static bool keep_due_time(struct observation *observed, const struct shared_timeout *timeout,
                          struct register_time now)
{
    const int64_t down_ms = now.ms - timeout->heard_ms;
    if (down_ms < 0 || down_ms >= timeout->left_ms) {
        return false;
    }
    observed->deadline_ns -= down_ms * NS_PER_MS;
    return true;
}

static void restore_after_crash(struct observation *observed, const struct shared_timeout *timeout,
                                struct register_time now)
{
    forget_last_seen(observed);
    // The name may have returned after a pending will.
    if (observed->reason != NAME_EXPIRED) {
        observed->reason = NAME_EXPIRED;
        observed->reported_state = NAME_UNKNOWN;
        observed->missed_timeouts = 0;
    }
    // A name that has a grace period left may have reported without being stored, so its timeout
    // starts again. A report of a name that has none left is flushed (see flush_is_due()), so its
    // stored timeout still holds.
    if (observed->missed_timeouts < REGISTER_MISSED_TIMEOUTS_MAX) {
        observed->deadline_ns = REGISTER_NEVER;
    } else {
        keep_due_time(observed, timeout, now);
    }
}

void shared_timeout_restore_station(struct register_entry *entry,
                                    const struct shared_timeout *timeout, bool was_orderly,
                                    struct register_time now)
{
    struct observation *observed = &entry->observed;
    entry->ended_ns = now.ns - timeout->age_ms * NS_PER_MS;
    if (!has_observation(entry, timeout)) {
        observation_take_leave_after(observed, &entry->row);
        forget_last_seen(observed);
        return;
    }
    *observed = shared_timeout_resume(timeout, now.ns);
    // Rule R17: a crash may have lost a later report, and a long stop may hide a step of the clock.
    const int64_t down_ms = now.ms - timeout->heard_ms;
    if (!was_orderly || down_ms < 0 || down_ms >= timeout->left_ms) {
        observed->began_ns = 0;
    } else if (observed->began_ns != 0) {
        observed->began_ns -= down_ms * NS_PER_MS;
    }
    // After a long stop of the agent, or in a backup, the name's earlier silence says nothing.
    if (down_ms > STALE_INTERVALS * MS_PER_S * MAX(observed->for_s, observed->slept_s)) {
        observed->missed_timeouts =
            MIN(observed->missed_timeouts, REGISTER_MISSED_TIMEOUTS_MAX - 1);
    }
    if (!was_orderly) {
        restore_after_crash(observed, timeout, now);
    } else if (observation_has_due_time(observed) && !keep_due_time(observed, timeout, now)) {
        observed->deadline_ns = REGISTER_NEVER; // the first connection sets a grace period
    }
}
