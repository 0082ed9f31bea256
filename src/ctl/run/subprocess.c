// SPDX-License-Identifier: MIT
#include "subprocess.h"

#include "base/os/clock.h"
#include "task.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

enum { POLL_MS = 2 };

void subprocess_unblock_signals(void)
{
    sigset_t none;
    sigemptyset(&none);
    sigprocmask(SIG_SETMASK, &none, NULL);
}

static _Noreturn void become_program(const struct subprocess *call, int output)
{
    int nothing = open("/dev/null", O_RDWR | O_CLOEXEC);
    dup2(nothing, STDIN_FILENO);
    dup2(output >= 0 ? output : nothing, STDOUT_FILENO);
    if (call->is_quiet) {
        dup2(nothing, STDERR_FILENO);
    }
    if (call->ignores_term) {
        signal(SIGTERM, SIG_IGN);
    }
    subprocess_unblock_signals();
    const struct task task = task_from_command((char *const *)call->words);
    _exit(task.run(task.context));
}

// Passes each complete line read from `fd` to call->on_line, then closes `fd`.
static void read_lines(const struct subprocess *call, int fd)
{
    FILE *output = fdopen(fd, "r");
    char *line = NULL;
    size_t size = 0;
    if (output == NULL) {
        close(fd);
        return;
    }
    rewind(output);
    while (getline(&line, &size, output) > 0) {
        char *end = strchr(line, '\n'); // a killed program may leave half a line
        if (end != NULL) {
            *end = '\0';
            call->on_line(call->context, line);
        }
    }
    free(line);
    fclose(output);
}

static int await_exit(const struct subprocess *call, pid_t pid)
{
    int status = 0, options = call->timeout_ms > 0 ? WNOHANG : 0;
    int64_t since_ns = clock_monotonic_ns();
    pid_t ended = 0;
    bool is_overdue = false;
    while ((ended = waitpid(pid, &status, options)) == 0) {
        if (call->may_wait != NULL && call->may_wait(call->context)) {
            since_ns = clock_monotonic_ns();
        } else if (clock_monotonic_ns() - since_ns >= call->timeout_ms * NS_PER_MS) {
            kill(pid, SIGKILL);
            options = 0;
            is_overdue = true;
        }
        poll(NULL, 0, POLL_MS);
    }
    if (call->is_interrupted != NULL && WIFSIGNALED(status) && !is_overdue) {
        *call->is_interrupted = true;
    }
    return ended == pid && WIFEXITED(status) ? WEXITSTATUS(status) : -1;
}

// The output goes to a file, because a child of a killed program could keep a pipe open.
int subprocess_run(const struct subprocess *call)
{
    int output = call->on_line != NULL ? memfd_create("output", MFD_CLOEXEC) : -1;
    if (call->on_line != NULL && output < 0) {
        return TASK_NOT_STARTED;
    }
    pid_t pid = fork();
    if (pid == 0) {
        become_program(call, output);
    }
    int status = pid > 0 ? await_exit(call, pid) : TASK_NOT_STARTED;
    if (call->on_line != NULL) {
        read_lines(call, output);
    }
    return status;
}
