// SPDX-License-Identifier: MIT
// Reports a run of `actorctl run --no-wait` to the agent, which alerts if it has not succeeded
// (doc/protocol/failover.md, "Periodic jobs"). The arguments may be secret, and stay here.
#ifndef CTL_RUN_JOB_REPORT_H
#define CTL_RUN_JOB_REPORT_H

#include "ctl/client/http_request.h"

enum job_report_state {
    JOB_REPORT_SKIPPED, // this node has not had the role
    JOB_REPORT_STARTED,
    JOB_REPORT_SUCCEEDED,
    JOB_REPORT_FAILED,
    JOB_REPORT_STOPPED
};

// Set the first two members, and zero the rest.
struct job_report {
    const char *id; // of the runner's registration
    char *const *command;
    enum job_report_state state;
    char cause[64]; // "": the agent knows it better
};

// Reports once that this node has the role. `group` is that of the registration, without which the
// agent could not see the runner vanish. Waits up to a second for the response.
void job_report_start(struct job_report *report, const struct agent *agent, const char *group);

// Records the command's end. `status` is that of wait(), and `stop_signal` the one that has asked
// this process to stop, or 0.
void job_report_end(struct job_report *report, int status, bool was_stopped, int stop_signal);

// Records that the run was stopped, unless it has another outcome or has not begun.
void job_report_stop(struct job_report *report, const char *cause);

// Reports the outcome. Waits up to a second for the response.
void job_report_finish(struct job_report *report, const struct agent *agent, const char *group);

#endif
