// SPDX-License-Identifier: MIT
// The work that follows a role: a command, or a function of this program.
#ifndef CTL_TASK_H
#define CTL_TASK_H

struct task {
    // Runs in a child process for as long as the role lasts. Returns the exit status.
    int (*run)(const void *context);
    // Undoes what a killed `run` has left behind. May be called repeatedly; NULL: nothing to undo.
    void (*clean_up)(const void *context);
    const void *context;
};

// A task that executes a command, whose words end in NULL.
struct task task_of_command(char *const *command);

void task_clean_up(const struct task *task);

enum { TASK_NOT_STARTED = 126, TASK_NOT_FOUND = 127 }; // exit statuses, as in shells

#endif
