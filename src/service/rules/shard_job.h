// SPDX-License-Identifier: MIT
// The runner's decisions for one shard: when its command starts, stops and restarts, and when the
// agent may release the shard. Reads no clock.
#ifndef SERVICE_RULES_SHARD_JOB_H
#define SERVICE_RULES_SHARD_JOB_H

#include "ctl/role/role.h"

// Zero-initialize, then set `control.grace_ns`.
struct shard_job {
    struct role role;
    struct role_control control;
    int64_t ended_epoch; // the agent awaits a report that this epoch's command has stopped; or 0
    int64_t started_ns, retry_ns;
    int64_t sound_ns, failing_ns; // when it was last stopped without a failure, and began to fail
    int failures;                 // how often in a row the command has soon exited by itself
};

// Handle the agent's events `shard`, `shards` (sent at `sent_ns`) and `unshard`.
void shard_job_grant(struct shard_job *job, int64_t epoch, int64_t until_ns, int64_t gap_ns);
void shard_job_renew(struct shard_job *job, int64_t sent_ns, int64_t until_ns, int64_t gap_ns);
void shard_job_revoke(struct shard_job *job);

// Stops the command and starts it again, or ends its backoff.
void shard_job_restart(struct shard_job *job);

void shard_job_disconnect(struct shard_job *job, int64_t now_ns);

// As role_control_next(). No command starts unless `may_start`.
struct directive shard_job_next(struct shard_job *job, bool may_start, int64_t now_ns);

// Records that all processes of the command have ended. Returns whether that was a failure, after
// which the command restarts at `retry_ns`.
bool shard_job_ended(struct shard_job *job, bool was_terminated, int64_t now_ns);

// Tells a host that cannot run the command from shards that would fail anywhere.
struct shard_tally {
    int count, held, hopeless; // add every job to a zeroed tally
    int64_t sound_ns;   // the last time at which a shard left this host without having failed
    int64_t failing_ns; // the latest begin of a held shard's failures
};
void shard_tally_add(struct shard_tally *tally, const struct shard_job *job);
bool shard_tally_blames_host(const struct shard_tally *tally);

// Whether the command of an owned shard has failed that often, and has not run stably since.
bool shard_job_is_in_crash_loop(const struct shard_job *job, int64_t now_ns);

// Whether the agent must be told that the command of `ended_epoch` has stopped.
bool shard_job_owes_report(const struct shard_job *job);

#endif
