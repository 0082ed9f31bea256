// SPDX-License-Identifier: MIT
// The work that follows a role: a command, or a function of this program.
#ifndef CTL_TASK_H
#define CTL_TASK_H

struct task {
    // Runs in a child process for as long as the role lasts. Returns the exit status.
    int (*run)(const void *context);
    // Cleans up after a killed `run`. May be called repeatedly. NULL: no cleanup is needed.
    void (*clean_up)(const void *context);
    const void *context;
};

// Returns a task that executes `command`, a NULL-terminated argument vector.
struct task task_from_command(char *const *command);

void task_clean_up(const struct task *task);

enum { TASK_NOT_STARTED = 126, TASK_NOT_FOUND = 127 }; // exit statuses, as in shells

#endif
