// SPDX-License-Identifier: MIT
// Finds the lost runs of `actorctl run --no-wait` that no runner reports: one whose runner has
// vanished, and one that this standby has left to a leader that was dead (doc/protocol/failover.md,
// "Periodic jobs"). Reads no clock.
#ifndef SERVICE_RULES_JOBS_JOB_WATCH_H
#define SERVICE_RULES_JOBS_JOB_WATCH_H

#include "base/util/time_units.h"
#include "job_log.h"

enum { JOB_ID_MAX = 32, JOB_RUNS_MAX = 128, JOB_SKIPS_MAX = 32 };

// A runner that lives has reconnected by then, or has reported the end.
#define JOB_ABSENCE_NS (5 * NS_PER_S)

struct job_run {
    char id[JOB_ID_MAX + 1]; // the runner's
    struct job_name name;
    bool is_connected; // the caller updates this before each step
    bool is_inherited; // it began under an earlier process of the agent
    int64_t lost_ns;   // when it counts as lost, unless the runner returns; 0: it is connected
};

// The steady leader as this node sees it.
struct job_leader {
    char name[65]; // "": none, or its lease has ended
    uint64_t epoch;
    int64_t until_ns; // the end of another node's lease, which each heartbeat moves; 0: unknown
};

struct job_skip {
    struct job_name name;
    struct job_leader leader; // at the skip
    int64_t missed_ns;        // when to report it; 0: the leader has not been replaced
};

// Zero-initialize.
struct job_watch {
    struct job_run runs[JOB_RUNS_MAX];
    struct job_skip skips[JOB_SKIPS_MAX];
    int run_count, skip_count;
    int64_t stepped_ns;
};

struct job_view {
    int64_t now_ns, gap_ns;
    struct job_leader leader;
    struct job_leader failed; // the last leader, if it has left by a failure and has no successor
    bool is_leader, is_link_up;
    uint8_t random; // spreads the reports of several standbys
};

enum job_input_type {
    JOB_INPUT_TIMER, // also for an event of the group
    JOB_INPUT_STARTED,
    JOB_INPUT_INHERITED, // the run was stored as started
    JOB_INPUT_ENDED,
    JOB_INPUT_SKIPPED,
    JOB_INPUT_LEFT,     // the member `text` has left gracefully
    JOB_INPUT_REPORTED, // another agent has reported a miss of the program `text`
};

struct job_input {
    enum job_input_type type;
    const char *text; // the runner's ID, unless the type says otherwise
    struct job_name name;
};

struct job_effects {
    bool has_loss; // step again at once, for there may be more
    struct job_loss loss;
    bool have_runs_changed;
    int64_t deadline_ns; // INT64_MAX: none
};

struct job_effects job_watch_step(struct job_watch *watch, const struct job_view *view,
                                  const struct job_input *input);

#endif
