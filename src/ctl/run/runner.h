// SPDX-License-Identifier: MIT
// The loop behind `run`, `lock` and `vip`: runs a task only while this node has a role.
#ifndef CTL_RUNNER_H
#define CTL_RUNNER_H

#include "ctl/client/http_request.h"
#include "role.h"
#include "task.h"

#include <stdbool.h>
#include <stdint.h>

struct run_settings {
    enum role_type kind;
    const char *group;  // NULL: the agent's first group
    const char *lock;   // ROLE_LOCK: the path of the lock's stream
    int64_t gap_ns;     // ROLE_LOCK: the group's gap, which that stream does not report
    int64_t grace_ns;   // negative: use the group's gap
    int64_t timeout_ns; // the longest wait for the role; 0: unlimited
    bool never_waits;   // run the task once if the node has the role now, else exit
    struct task task;
};

enum {
    RUN_NO_LOCK = 1,     // the lock was not granted, or was lost
    RUN_NO_AGENT = 3,    // the same status as in the other commands
    RUN_NOT_LEADER = 75, // EX_TEMPFAIL
    RUN_ERROR = 125      // the same status as in env(1) and timeout(1)
};

// The error message for an agent that fails role_shares_clock().
extern const char run_clock_error[];

// Returns the exit status, which is the task's if the task has exited by itself. If the agent has
// no endpoint yet, the runner searches until a socket appears.
int run_task(const struct agent *agent, const struct run_settings *settings);

#endif
