// SPDX-License-Identifier: MIT
// Judges a fleet by its job alone. tests/sim/README.md defines the violations.
#ifndef SIM_JOB_JOB_REFEREE_H
#define SIM_JOB_JOB_REFEREE_H

#include "fleet.h"

enum job_violation {
    JOB_OVERLAP,
    JOB_LATE,
    JOB_UNPROVOKED,
    JOB_RESTLESS,
    // Found by prediction.h.
    JOB_FALSE_OK,
    JOB_FALSE_ALARM,
    // Found by order_referee.h.
    JOB_DISOBEYED,
    JOB_DIVERGED,
    JOB_STALE,
    // Found by episode_move().
    JOB_MISPLACED,
    // Found by tests/sim/commands/command_referee.h.
    JOB_UNTRUE,
    JOB_UNTOLD,
    JOB_UNSTORED,
    JOB_REFUSED,
    JOB_VIOLATIONS
};

const char *job_violation_name(enum job_violation violation);

struct job_rules {
    int hosts;
    int64_t gap_ns, cycle_ns, grace_ns, lease_ns;
    // The failover bounds that `actord --check` prints.
    int64_t silent_ns, orderly_ns;
    int64_t tolerated_ns; // the longest stall that must not stop the job; 0: none is promised
    int64_t confirm_ns;   // the time in which a runner must report its start
    bool is_strict;
    bool may_split;      // a host that is cut off can lead beside the others
    bool has_preemption; // host 0 takes the role from the others
    FILE *trace;         // may be NULL
};

// Returns the bound that applies to a single fault of the job's host.
int64_t job_bound_ns(const struct job_rules *rules, enum fault fault);

struct job_verdict {
    int counts[JOB_VIOLATIONS];
    char first[JOB_VIOLATIONS][160]; // describes the first violation of each kind
    // Since the job first started:
    int stops;
    bool was_ok;        // in a prediction: all verdicts were `ok`
    int restarts;       // stops after which the job started again at once on the same host
    int64_t overlap_ns; // also in partitions
    int64_t vacant_ns;
};

struct job_referee;

struct job_referee *job_referee_new(const struct job_rules *rules);
void job_referee_free(struct job_referee *referee);

// Takes a `struct job_referee`; suits fleet_config.watch.
void job_referee_observe(void *referee, const struct job_event *event);

// Returns the verdict on the time up to `now_ns`.
const struct job_verdict *job_referee_verdict(struct job_referee *referee, int64_t now_ns);

#endif
