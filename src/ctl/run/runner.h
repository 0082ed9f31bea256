// SPDX-License-Identifier: MIT
// The runner: the main loop of `actorctl run`, `lock`, `unit` and `vip`. It runs a task only while
// this node has a role (leadership or a lock).
#ifndef CTL_RUNNER_H
#define CTL_RUNNER_H

#include "ctl/client/http_request.h"
#include "ctl/role/role.h"
#include "task.h"

#include <stdbool.h>
#include <stdint.h>

struct run_settings {
    enum role_type kind;
    const char *group; // NULL: the agent's only group
    // The runner's name in the agent's messages is `command`, followed by `subject` if that is set.
    const char *command, *subject;
    const char *lock;     // ROLE_LOCK only: URL path of the lock's event stream
    int64_t gap_ns;       // ROLE_LOCK only: the gap, which lock events omit
    int64_t grace_ns;     // time from SIGTERM to SIGKILL; negative: the default
    int64_t timeout_ns;   // how long to wait for leadership or the lock; 0: indefinitely
    int64_t election_ns;  // replaces that if the agent lets a run with `never_waits` wait
    bool never_waits;     // run the task once if the node leads or has the lock now, else exit
    bool is_address;      // the task holds addresses, and has a `view`
    bool is_confined;     // the task has only processes and addresses, or reports its resources
    bool is_job;          // the agent is the parent, and has started this runner for its command
    bool restarts;        // when the task ends by itself, pause and then register again
    bool ends_by_signal;  // a signal that comes while no task runs ends the process
    bool forwards_hangup; // SIGHUP ends nothing, and goes to a command that handles it
    struct task task;
};

enum {
    RUN_NO_LOCK = 1,     // the lock was not granted, or was lost
    RUN_NO_AGENT = 3,    // the agent is unreachable; equals STATUS_NO_AGENT
    RUN_STOPPED = 69,    // the role has ended before the command (EX_UNAVAILABLE)
    RUN_INPUT_LOST = 69, // the command has succeeded, but may have lacked a part of its input
    RUN_NOT_LEADER = 75, // this node is not the leader (EX_TEMPFAIL)
    RUN_ERROR = 125      // actorctl itself failed, as in env(1) and timeout(1)
};

// The error message for when the agent's clock differs from this process's clock.
extern const char run_clock_error[];

// Runs the task whenever this node has the requested leadership or lock. Returns actorctl's exit
// status, which is the task's own if the task exited by itself. If `agent` has no endpoint yet,
// searches until a socket appears.
int run_task(const struct agent *agent, const struct run_settings *settings);

#endif
