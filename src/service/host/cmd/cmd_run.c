// SPDX-License-Identifier: MIT
// Implements `actorctl run`.
#include "base/os/signals.h"
#include "ctl/cmd/handlers.h"
#include "ctl/cmd/rest.h"
#include "ctl/run/run_options.h"
#include "ctl/run/runner.h"
#include "service/host/shards/shard_runner.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

// How long `run --no-wait` waits for an election. That takes up to 25 s at the longest default
// lease.
enum { ELECTION_TIMEOUT_S = 30 };

static int run_for_shards(const struct agent *agent, const struct args *args,
                          const struct run_settings *settings)
{
    struct shard_layout layout;
    const char *problem = shard_layout_parse(&layout, args->shards);
    if (problem != NULL) {
        return fail(STATUS_USAGE, "--shards: %s", problem);
    }
    if (args->is_turn || args->never_waits || args->timeout_s > 0) {
        return fail(STATUS_USAGE,
                    "--shards cannot be combined with --turn, --no-wait or --timeout");
    }
    return run_shards(agent, settings, &layout, args->shards, NULL);
}

// `actord -- COMMAND` passes "FD" or "FD,restart" in ACTORD_JOB, where FD is its socket's inode
// (daemon/job/job.c). Returns that descriptor, or -1 if the variable is the user's own.
static int find_job_socket(const char *value)
{
    char *end = NULL;
    long fd = strtol(value, &end, 10);
    if (end == value || fd < 0 || fd > INT_MAX) {
        return -1;
    }
    if (*end != '\0' && strcmp(end, ",restart") != 0) {
        return -1;
    }

    struct stat status;
    if (fstat((int)fd, &status) != 0 || !S_ISSOCK(status.st_mode)) {
        return -1;
    }
    return (fcntl((int)fd, F_GETFL) & O_PATH) != 0 ? (int)fd : -1;
}

// The command does not get the descriptor, and gets ACTORD_JOB as the user has set it.
static int run_for_job(struct agent agent, struct run_settings settings, int inode, bool restarts)
{
    const char *user_value = getenv("ACTORD_JOB_SAVED");
    settings.is_job = true;
    settings.ends_by_signal = false; // the agent does that
    settings.restarts = restarts;
    unsetenv("ACTORD_JOB");
    if (user_value != NULL) {
        setenv("ACTORD_JOB", user_value, 1);
        unsetenv("ACTORD_JOB_SAVED");
    }
    fcntl(inode, F_SETFD, FD_CLOEXEC);
    snprintf(agent.endpoint, sizeof agent.endpoint, "/proc/self/fd/%d", inode);
    return run_task(&agent, &settings);
}

int cmd_run(const struct agent *agent, const struct args *args)
{
    double timeout_s = args->timeout_s == 0 && args->never_waits ? (double)RUN_RESPONSE_TIMEOUT_S
                                                                 : args->timeout_s;
    double election_s = args->timeout_s > 0 ? args->timeout_s : (double)ELECTION_TIMEOUT_S;
    const char *slash = strrchr(args->arguments[0], '/');
    struct run_settings settings = {.kind = args->is_turn ? ROLE_TURN : ROLE_STEADY,
                                    .command = "run",
                                    .subject = slash != NULL ? slash + 1 : args->arguments[0],
                                    .group = args->group,
                                    .grace_ns = args->grace_ns,
                                    .timeout_ns = run_ns_of(timeout_s),
                                    .election_ns = run_ns_of(election_s),
                                    .never_waits = args->never_waits,
                                    .is_confined = true,
                                    .ends_by_signal = true,
                                    .forwards_hangup = !signal_has_terminal(),
                                    .task = task_from_command(args->arguments)};
    if (!run_require_local(agent)) {
        return STATUS_USAGE;
    }
    if (settings.forwards_hangup) {
        signal_mask_one(SIG_BLOCK, SIGHUP); // it must not end the wait for an earlier run either
    }

    // Only a steady leader's command begins afresh. Turns and shards share their input.
    if (settings.kind == ROLE_STEADY && args->shards == NULL) {
        settings.task.input = task_share_memory(sizeof *settings.task.input);
        if (settings.task.input == NULL) {
            return RUN_ERROR;
        }
    }

    const char *job = getenv("ACTORD_JOB");
    int inode = job != NULL ? find_job_socket(job) : -1;
    if (inode >= 0) {
        return run_for_job(*agent, settings, inode, strchr(job, ',') != NULL);
    }
    return args->shards != NULL ? run_for_shards(agent, args, &settings)
                                : run_task(agent, &settings);
}
