// SPDX-License-Identifier: MIT
#include "job_log.h"

#include "base/util/time_units.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define FOR_ENTRIES(entry, log) \
    for (struct job_entry * (entry) = (log)->list; (entry) < (log)->list + (log)->count; (entry)++)

bool job_name_equal(const struct job_name *a, const struct job_name *b)
{
    return a->line == b->line && strcmp(a->program, b->program) == 0;
}

static bool is_pending(const struct job_entry *entry)
{
    return entry->delivery == JOB_WAITING || entry->delivery == JOB_SENDING;
}

// --- Losses --------------------------------------------------------------------------------------

// Whether the entry's message stands for this loss too.
static bool covers(const struct job_entry *entry, const struct job_loss *loss,
                   const struct job_policy *policy, int64_t now_ms)
{
    if (!entry->is_open || !job_name_equal(&entry->loss.name, &loss->name)) {
        return false;
    }
    // The earlier failure sent no message, because the group had no receiver then.
    if (entry->delivery == JOB_UNSENT && policy->has_receiver) {
        return false;
    }
    // A clock that was set back must not prolong the silence without a limit.
    return policy->repeat_ns == 0 ||
           llabs(now_ms - entry->first_ms) < policy->repeat_ns / NS_PER_MS;
}

static struct job_entry *find_earlier(struct job_log *log, const struct job_loss *loss,
                                      const struct job_policy *policy, int64_t now_ms)
{
    FOR_ENTRIES (entry, log) {
        // No success on a standby would end the silence after a miss, and a miss says nothing about
        // the command.
        if (loss->outcome != JOB_MISSED && covers(entry, loss, policy, now_ms)) {
            return entry;
        }
    }
    FOR_ENTRIES (entry, log) {
        // A job that fails every other minute must not build a queue in front of the other jobs.
        const bool is_alike = entry->loss.outcome == loss->outcome &&
                              strcmp(entry->loss.name.program, loss->name.program) == 0;
        if (is_alike && entry->delivery == JOB_WAITING) {
            return entry;
        }
    }
    return NULL;
}

// A full log drops the oldest entry of the lowest worth.
static int worth_of(const struct job_entry *entry)
{
    if (is_pending(entry)) {
        return 2;
    }
    return entry->is_open ? 1 : 0;
}

static struct job_entry *append(struct job_log *log)
{
    if (log->count == JOB_LOG_MAX) {
        struct job_entry *surplus = log->list;
        FOR_ENTRIES (entry, log) {
            if (worth_of(entry) < worth_of(surplus)) {
                surplus = entry;
            }
        }
        log->count--;
        memmove(surplus, surplus + 1, (size_t)(log->list + log->count - surplus) * sizeof *surplus);
    }
    return &log->list[log->count++];
}

bool job_log_add(struct job_log *log, const struct job_loss *loss, const struct job_policy *policy,
                 int64_t now_ms)
{
    struct job_entry *entry = find_earlier(log, loss, policy, now_ms);
    const bool is_new = entry == NULL;
    if (loss->outcome != JOB_MISSED) {
        job_log_succeed(log, &loss->name); // only the line's latest entry stays open
    }
    if (is_new) {
        entry = append(log);
        *entry = (struct job_entry){.first_ms = now_ms,
                                    .delivery = policy->has_receiver ? JOB_WAITING : JOB_UNSENT};
    }

    entry->loss = *loss;
    entry->last_ms = now_ms;
    entry->count = MIN(entry->count + 1, JOB_REPEATS_MAX);
    entry->is_open = loss->outcome != JOB_MISSED;
    return is_new;
}

bool job_log_succeed(struct job_log *log, const struct job_name *name)
{
    bool has_changed = false;
    FOR_ENTRIES (entry, log) {
        if (entry->is_open && job_name_equal(&entry->loss.name, name)) {
            entry->is_open = false;
            has_changed = true;
        }
    }
    return has_changed;
}

// --- The queue -----------------------------------------------------------------------------------

int64_t job_log_release(struct job_log *log, const struct job_policy *policy, int64_t now_ns)
{
    // A reload may have shortened the interval.
    log->refilled_ns = MIN(log->refilled_ns, now_ns + JOB_BURST * policy->interval_ns);

    FOR_ENTRIES (entry, log) {
        if (is_pending(entry) && !policy->has_receiver) {
            entry->delivery = JOB_UNSENT;
        }
        if (entry->delivery != JOB_WAITING) {
            continue;
        }
        const int64_t allowed_ns = log->refilled_ns - (JOB_BURST - 1) * policy->interval_ns;
        if (now_ns < allowed_ns) {
            return allowed_ns;
        }

        log->refilled_ns = MAX(log->refilled_ns, now_ns) + policy->interval_ns;
        entry->delivery = JOB_SENDING;
        entry->ticket = ++log->tickets;
        entry->released_ns = now_ns;
    }
    return INT64_MAX;
}

struct job_entry *job_log_next(struct job_log *log, uint64_t ticket)
{
    // Entries are released in the order of the list.
    FOR_ENTRIES (entry, log) {
        if (entry->delivery == JOB_SENDING && entry->ticket > ticket) {
            return entry;
        }
    }
    return NULL;
}

bool job_log_settle(struct job_log *log, uint64_t ticket)
{
    bool has_changed = false;
    FOR_ENTRIES (entry, log) {
        if (entry->delivery == JOB_SENDING && entry->ticket <= ticket) {
            entry->delivery = entry->is_abandoned ? JOB_ABANDONED : JOB_SENT;
            has_changed = true;
        }
    }
    return has_changed;
}

bool job_log_is_pending(const struct job_log *log)
{
    for (int i = 0; i < log->count; i++) {
        if (is_pending(&log->list[i])) {
            return true;
        }
    }
    return false;
}
