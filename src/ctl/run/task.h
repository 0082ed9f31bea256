// SPDX-License-Identifier: MIT
// A task is the work that actorctl runs while this node is the leader or holds a lock: an external
// command, or a function of this program.
#ifndef CTL_TASK_H
#define CTL_TASK_H

struct task {
    // Runs in a child process, which gets SIGTERM when the leadership or lock ends. Returns the
    // exit status.
    int (*run)(const void *context);
    // Undoes the effects of `run`, in case its process was killed. May be called repeatedly. NULL
    // if no cleanup is needed.
    void (*clean_up)(const void *context);
    const void *context;
};

// Returns a task that executes `command`, a NULL-terminated argument vector.
struct task task_from_command(char *const *command);

void task_clean_up(const struct task *task);

enum { TASK_NOT_STARTED = 126, TASK_NOT_FOUND = 127 }; // exit statuses, as in shells

#endif
