// SPDX-License-Identifier: MIT
// The task that executes a command line.
#include "task.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

static int execute(const void *context)
{
    char *const *command = context;
    execvp(command[0], command);
    int error = errno;
    dprintf(STDERR_FILENO, "actorctl: cannot run %s: %s\n", command[0], strerror(error));
    return error == ENOENT ? TASK_NOT_FOUND : TASK_NOT_STARTED;
}

struct task task_from_command(char *const *command)
{
    return (struct task){.run = execute, .context = command};
}

void task_clean_up(const struct task *task)
{
    if (task->clean_up != NULL) {
        task->clean_up(task->context);
    }
}
