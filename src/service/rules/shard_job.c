// SPDX-License-Identifier: MIT
#include "shard_job.h"

#include "base/util/time_units.h"

#include <sys/param.h>

// The delay of a restart doubles from 0.5 s to 32 s. A run of STABLE_NS resets it.
#define RETRY_MIN_NS (NS_PER_S / 2)
#define STABLE_NS (10 * NS_PER_S)
enum { DOUBLINGS_MAX = 6, FAILURES_TO_GIVE_UP = 3 };

void shard_job_grant(struct shard_job *job, int64_t epoch, int64_t until_ns, int64_t gap_ns)
{
    job->role = (struct role){.kind = ROLE_SHARD,
                              .is_held = true,
                              .epoch = epoch,
                              .until_ns = until_ns,
                              .gap_ns = gap_ns};
    job->failures = 0;
    job->retry_ns = job->ended_epoch = 0;
}

// A deadline that has passed is never extended, because the agent then no longer lists the shard
// (rule N3).
void shard_job_renew(struct shard_job *job, int64_t sent_ns, int64_t until_ns, int64_t gap_ns)
{
    if (until_ns != 0 && sent_ns < job->role.until_ns) {
        job->role.until_ns = until_ns;
        job->role.gap_ns = gap_ns;
    }
}

void shard_job_revoke(struct shard_job *job)
{
    job->role.is_held = false;
    job->ended_epoch = job->role.epoch;
}

void shard_job_restart(struct shard_job *job)
{
    job->control.is_restarting = job->control.is_running;
    job->retry_ns = 0;
}

void shard_job_disconnect(struct shard_job *job, int64_t now_ns)
{
    role_disconnect(&job->role, now_ns);
    job->role.is_held = false;
    job->ended_epoch = 0;
}

struct directive shard_job_next(struct shard_job *job, bool may_start, int64_t now_ns)
{
    struct role role = job->role;
    // The command of an earlier epoch keeps its deadline, and is stopped for being stale.
    if (job->control.is_running && role.epoch != job->control.epoch) {
        role.until_ns = job->control.deadline.until_ns;
    }
    role.is_held &= job->control.is_running || (may_start && now_ns >= job->retry_ns);
    struct directive directive = role_control_next(&job->control, &role, now_ns);
    job->started_ns = directive.kind == DIRECTIVE_START ? now_ns : job->started_ns;
    return directive;
}

bool shard_job_ended(struct shard_job *job, bool was_terminated, int64_t now_ns)
{
    bool has_failed = !was_terminated && !job->control.is_ending;
    role_control_ended(&job->control);
    job->control.is_restarting = false;
    if (has_failed) {
        job->failures = now_ns - job->started_ns < STABLE_NS ? job->failures + 1 : 1;
        job->retry_ns = now_ns + (RETRY_MIN_NS << MIN(job->failures - 1, DOUBLINGS_MAX));
        job->failing_ns = job->failures == 1 ? now_ns : job->failing_ns;
    } else if (job->failures == 0 || now_ns - job->started_ns >= STABLE_NS) {
        job->sound_ns = now_ns;
    }
    return has_failed;
}

void shard_tally_add(struct shard_tally *tally, const struct shard_job *job)
{
    tally->count++;
    tally->sound_ns = MAX(tally->sound_ns, job->sound_ns);
    if (job->role.is_held) {
        tally->held++;
        tally->hopeless += job->failures >= FAILURES_TO_GIVE_UP && !job->control.is_running;
        tally->failing_ns = MAX(tally->failing_ns, job->failing_ns);
    }
}

// One shard among several says nothing about its host. Nor do shards beside which another has run.
bool shard_tally_blames_host(const struct shard_tally *tally)
{
    if (tally->held < MIN(tally->count, 2) || tally->sound_ns > tally->failing_ns) {
        return false;
    }
    return tally->hopeless == tally->held;
}

bool shard_job_is_in_crash_loop(const struct shard_job *job, int64_t now_ns)
{
    bool is_stable = job->control.is_running && now_ns - job->started_ns >= STABLE_NS;
    return job->role.is_held && job->failures >= FAILURES_TO_GIVE_UP && !is_stable;
}

bool shard_job_owes_report(const struct shard_job *job)
{
    return job->ended_epoch != 0 && !job->control.is_running;
}
