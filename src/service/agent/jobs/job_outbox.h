// SPDX-License-Identifier: MIT
// Delivers the queue of a job log to each of the group's hooks on `alert`.
#ifndef SERVICE_AGENT_JOBS_JOB_OUTBOX_H
#define SERVICE_AGENT_JOBS_JOB_OUTBOX_H

#include "daemon/agent/module.h"
#include "service/rules/jobs/job_log.h"

struct job_outbox {
    // The owner sets these, and zeroes the rest.
    struct job_log *log;
    // Returns the message, which the outbox frees, or NULL if out of memory.
    char *(*compose)(void *context, const struct job_entry *entry);
    void (*wake)(void *context); // requests job_outbox_run()
    void *context;

    struct job_receiver *receivers;
};

bool job_outbox_has_receiver(const struct group_settings *settings);

// Opens the group's receivers, and keeps the unchanged ones. Returns false if out of memory.
bool job_outbox_configure(struct job_outbox *outbox, const struct agent_group *group);

// Begins the attempts that are due. Returns when to call again, or INT64_MAX.
int64_t job_outbox_run(struct job_outbox *outbox);

// Returns the ticket up to which all receivers are done.
uint64_t job_outbox_done(const struct job_outbox *outbox);

void job_outbox_add_causes(const struct job_outbox *outbox, struct causes *causes);

// Ends the attempts. The outbox may be configured again.
void job_outbox_close(struct job_outbox *outbox);

#endif
