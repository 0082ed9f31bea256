// SPDX-License-Identifier: MIT
// The module that reports the lost runs of `actorctl run --no-wait`: in the log, in this host's
// history, and to the receivers of `alert`. It drives service/rules/jobs for each group.
#ifndef SERVICE_AGENT_JOBS_JOBS_H
#define SERVICE_AGENT_JOBS_JOBS_H

#include "daemon/agent/module.h"
#include "service/rules/jobs/job_log.h"

#include <jansson.h>

enum job_state {
    JOB_STATE_STARTED,
    JOB_STATE_SUCCEEDED,
    JOB_STATE_FAILED,
    JOB_STATE_STOPPED,
    JOB_STATE_SKIPPED
};

// A runner's report. Its texts may be empty.
struct job_message {
    enum job_state state;
    struct job_name name;
    const char *id, *cause;
};

// Accepts a drained group.
void jobs_report(struct agent_group *group, const struct job_message *message);

// Inserts the lost runs into a list of incidents, whose newest comes first.
void jobs_add_history(const struct agent_group *group, json_t *incidents);

#endif
