// SPDX-License-Identifier: MIT
// A task is the work that actorctl runs while this node is the leader or holds a lock: an external
// command, or a function of this program.
#ifndef CTL_TASK_H
#define CTL_TASK_H

#include "command_input.h"

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

// Why a task has ended by itself, for the history.
struct task_failure {
    int64_t time_ns; // 0: the task has not described a failure
    char resource[160], cause[200];
    bool is_external; // a SIGKILL or a lost network, which says nothing about the service
};

// What a running task can see of the role, in memory that it shares with the runner.
struct role_view {
    _Atomic int64_t until_ns; // the task must be dead by this time, on CLOCK_BOOTTIME
    _Atomic int64_t slot, view, fence, epoch; // as in struct role
    atomic_uint test_requests;                // how often the agent has asked to test this host
    _Atomic int64_t probe;                    // the agent's last request to probe all resources
    atomic_bool is_paused;                    // the operator works on the service by hand
    atomic_bool has_addresses;                // set by the task once its addresses are added
    atomic_bool keeps_addresses; // they must stay after SIGTERM, because a service still stops
    struct task_failure failure; // written by the task
};

struct task {
    // Runs in a child process, which gets SIGTERM when the leadership or lock ends. Returns the
    // exit status.
    int (*run)(const void *context);
    // Undoes the effects of `run`, in case its process was killed. May be called repeatedly. NULL
    // if no cleanup is needed.
    void (*clean_up)(const void *context);
    const void *context;
    char *const *command; // the words that `run` executes; NULL for a function
    // Runs in the supervisor right after it is forked, to undo what it has inherited. May be NULL.
    void (*detach)(const void *detach_context);
    const void *detach_context;
    struct role_view *view;      // kept up to date by the runner; NULL: none
    struct command_input *input; // NULL: each run reads on where the last has stopped
    // Only the task's own process gets SIGTERM, and stops its descendants in an order of its own.
    bool stops_descendants;
    bool follows_epoch; // the task takes a new epoch from `view`, and is not restarted for it
};

// Returns a task that executes `command`, a NULL-terminated argument vector.
struct task task_from_command(char *const *command);

// Returns the task's own description of its failure, or else one of the status from wait().
struct task_failure task_failure_of(const struct task *task, int status);

void task_clean_up(const struct task *task);

// Returns zeroed memory that is shared with the children that are forked later, or NULL after
// logging the error.
void *task_share_memory(size_t size);

#endif
