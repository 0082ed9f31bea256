// SPDX-License-Identifier: MIT
// Implements `actorctl run`.
#include "ctl/cmd/handlers.h"
#include "ctl/cmd/rest.h"
#include "ctl/run/run_options.h"
#include "ctl/run/runner.h"
#include "service/host/shards/shard_runner.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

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

// `actord -- COMMAND` passes "FD" or "FD,restart" in `value`, where FD is its socket's inode
// (daemon/job/job.c). The command gets neither that descriptor nor the variable.
static int run_for_job(struct agent agent, struct run_settings settings, const char *value)
{
    int inode = (int)strtol(value, NULL, 10);
    settings.is_job = true;
    settings.restarts = strstr(value, ",restart") != NULL;
    unsetenv("ACTORD_JOB");
    fcntl(inode, F_SETFD, FD_CLOEXEC);
    snprintf(agent.endpoint, sizeof agent.endpoint, "/proc/self/fd/%d", inode);
    return run_task(&agent, &settings);
}

int cmd_run(const struct agent *agent, const struct args *args)
{
    double timeout_s =
        args->timeout_s == 0 && args->never_waits ? RUN_RESPONSE_TIMEOUT_S : args->timeout_s;
    const char *slash = strrchr(args->arguments[0], '/');
    const struct run_settings settings = {.kind = args->is_turn ? ROLE_TURN : ROLE_STEADY,
                                          .command = "run",
                                          .subject = slash != NULL ? slash + 1 : args->arguments[0],
                                          .group = args->group,
                                          .grace_ns = args->grace_ns,
                                          .timeout_ns = run_ns_of(timeout_s),
                                          .never_waits = args->never_waits,
                                          .is_confined = true,
                                          .task = task_from_command(args->arguments)};
    if (!run_require_local(agent)) {
        return STATUS_USAGE;
    }
    const char *job = getenv("ACTORD_JOB");
    if (job != NULL) {
        return run_for_job(*agent, settings, job);
    }
    return args->shards != NULL ? run_for_shards(agent, args, &settings)
                                : run_task(agent, &settings);
}
