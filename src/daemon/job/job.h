// SPDX-License-Identifier: MIT
// The job is the command after `--`. The agent starts `actorctl run` for it (the runner), which
// decides when it runs. The agent and the runner end together. A process has at most one job.
#ifndef DAEMON_JOB_JOB_H
#define DAEMON_JOB_JOB_H

#include "daemon/agent/module.h"

#include <signal.h>

// Chooses the node's name, opens the socket and starts the runner, with the signal mask `mask`.
// Call before the agent changes its environment, limits or signal handlers, all of which the
// command inherits. Returns 0 or an exit status.
int job_start(const struct settings *settings, const sigset_t *mask);

// Returns the listening socket, which the caller then owns, and its path.
int job_take_socket(const char **path);

// Passes SIGHUP to the runner, for a command that handles it.
void job_forward_hangup(void);

// Tells the runner to exit. job_kill() also denies the command its grace. Without a runner, both
// do nothing.
void job_stop(void);
void job_kill(void);

// Returns the exit status of an agent that has left because its runner ended.
int job_exit_status(const struct agent *agent);

#endif
