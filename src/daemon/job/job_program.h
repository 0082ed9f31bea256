// SPDX-License-Identifier: MIT
// Finds out whether this host can start the job's program.
#ifndef DAEMON_JOB_JOB_PROGRAM_H
#define DAEMON_JOB_JOB_PROGRAM_H

#include "daemon/agent/module.h"

// Returns 0, or the error with which an exec of this file would fail.
int job_probe_file(const char *path);

// Returns 0 if the job's program can be run or there is no job. Otherwise logs the cause, and
// returns the exit status that a shell would.
int job_check_program(const struct settings *settings);

#endif
