// SPDX-License-Identifier: MIT
// The task that executes a command line.
#include "task.h"

#include "base/os/signals.h"
#include "base/os/subprocess.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

static int execute(const void *context)
{
    signal_mask_one(SIG_UNBLOCK, SIGHUP); // a runner that forwards it has blocked it from the start
    return subprocess_execute(context);
}

struct task task_from_command(char *const *command)
{
    return (struct task){.run = execute, .context = command, .command = command};
}

struct task_failure task_failure_of(const struct task *task, int status)
{
    struct task_failure failure = {0};
    if (task->view != NULL && task->view->failure.time_ns != 0) {
        return task->view->failure;
    }
    if (WIFEXITED(status)) {
        snprintf(failure.cause, sizeof failure.cause, "exit status %d", WEXITSTATUS(status));
    } else {
        snprintf(failure.cause, sizeof failure.cause, "signal %d", WTERMSIG(status));
        failure.is_external = WTERMSIG(status) == SIGKILL;
    }
    return failure;
}

void task_clean_up(const struct task *task)
{
    if (task->clean_up != NULL) {
        task->clean_up(task->context);
    }
}

void *task_share_memory(size_t size)
{
    void *memory = mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (memory == MAP_FAILED) {
        dprintf(STDERR_FILENO, "actorctl: cannot allocate shared memory: %s\n", strerror(errno));
        return NULL;
    }
    return memory;
}
