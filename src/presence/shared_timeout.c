// SPDX-License-Identifier: MIT
#include "shared_timeout.h"

#include "base/util/time_units.h"

#include <sys/param.h>

enum { STALE_PROMISES = 4 }; // longer than a full timeout

static int64_t span_ms(int64_t span_ns)
{
    return MIN(MAX(span_ns, 0) / NS_PER_MS + 1, MEMO_SPAN_MAX_MS);
}

struct register_memo memo_of(const struct name_register *names, const struct register_entry *entry,
                             struct register_time now)
{
    if (!name_is_joined(entry->row.state)) {
        return (struct register_memo){.age_ms = span_ms(now.ns - entry->ended_ns)};
    }
    struct register_memo memo = {.observed = entry->observed};
    // A leave that is not on the topic yet counts as pending.
    if (!name_is_joined(memo.observed.state)) {
        memo.observed.state = entry->row.state;
        memo.observed.deadline_ns = names->heard_ns;
    }
    if (memo.observed.deadline_ns != REGISTER_NEVER) {
        memo.heard_ms = MAX(now.ms - (now.ns - names->heard_ns) / NS_PER_MS, 0);
        memo.left_ms = span_ms(memo.observed.deadline_ns - names->heard_ns);
    }
    if (memo.left_ms != 0 && memo.observed.began_ns != 0) {
        memo.silent_ms = span_ms(names->heard_ns - memo.observed.began_ns);
    }
    memo.observed.deadline_ns = memo.observed.began_ns = memo.observed.returned_ns = 0;
    memo.observed.ages = (struct station_ages){0};
    memo.observed.follows_report = false;
    memo.observed.is_present = false;
    return memo;
}

struct observation memo_resume(const struct register_memo *memo, int64_t now_ns)
{
    struct observation observed = memo->observed;
    observed.deadline_ns = memo->left_ms != 0 ? now_ns + memo->left_ms * NS_PER_MS : REGISTER_NEVER;
    observed.began_ns = memo->silent_ms != 0 ? now_ns - memo->silent_ms * NS_PER_MS : 0;
    return observed;
}

static bool has_observation(const struct register_entry *entry, const struct register_memo *memo)
{
    return name_is_joined(entry->row.state) && name_is_joined(memo->observed.state);
}

// A name that is online shows itself without a change that would be stored.
static void forget_sighting(struct observation *observed)
{
    if (observed->state == NAME_ONLINE) {
        observed->seen_ms = 0;
    }
    observed->session = 0;
}

void memo_restore_member(struct register_entry *entry, const struct register_memo *memo,
                         bool was_orderly, struct register_time now)
{
    entry->ended_ns = now.ns - memo->age_ms * NS_PER_MS;
    if (was_orderly && has_observation(entry, memo)) {
        entry->observed = memo_resume(memo, now.ns);
        entry->observed.reason = NAME_EXPIRED;
    } else {
        forget_sighting(&entry->observed);
    }
}

// Lets the timeout run through the time in which the agent was down. Returns false if it has ended
// meanwhile, or the clock has gone back. A wrong clock thus causes a grace, and no leave.
static bool keep_due_time(struct observation *observed, const struct register_memo *memo,
                          struct register_time now)
{
    const int64_t down_ms = now.ms - memo->heard_ms;
    if (down_ms < 0 || down_ms >= memo->left_ms) {
        return false;
    }
    observed->deadline_ns -= down_ms * NS_PER_MS;
    return true;
}

static void restore_after_crash(struct observation *observed, const struct register_memo *memo,
                                struct register_time now)
{
    forget_sighting(observed);
    // The name may have returned after a pending will.
    if (observed->reason != NAME_EXPIRED) {
        observed->reason = NAME_EXPIRED;
        observed->word = NAME_UNKNOWN;
        observed->graces = 0;
    }
    // Only a name without a further grace would have been stored at its next report.
    if (observed->graces < REGISTER_GRACES_MAX) {
        observed->deadline_ns = REGISTER_NEVER;
    } else {
        keep_due_time(observed, memo, now);
    }
}

void memo_restore_station(struct register_entry *entry, const struct register_memo *memo,
                          bool was_orderly, struct register_time now)
{
    struct observation *observed = &entry->observed;
    entry->ended_ns = now.ns - memo->age_ms * NS_PER_MS;
    if (!has_observation(entry, memo)) {
        forget_sighting(observed);
        return;
    }
    *observed = memo_resume(memo, now.ns);
    // Rule R17: a crash may have lost a later report, and a long stop may hide a step of the clock.
    const int64_t down_ms = now.ms - memo->heard_ms;
    if (!was_orderly || down_ms < 0 || down_ms >= memo->left_ms) {
        observed->began_ns = 0;
    } else if (observed->began_ns != 0) {
        observed->began_ns -= down_ms * NS_PER_MS;
    }
    // After a long absence, or from a backup, the name's earlier silence says nothing.
    if (down_ms > STALE_PROMISES * MS_PER_S * MAX(observed->for_s, observed->slept_s)) {
        observed->graces = MIN(observed->graces, REGISTER_GRACES_MAX - 1);
    }
    if (!was_orderly) {
        restore_after_crash(observed, memo, now);
    } else if (observation_has_due_time(observed) && !keep_due_time(observed, memo, now)) {
        observed->deadline_ns = REGISTER_NEVER; // until the grace at the first connection
    }
}
