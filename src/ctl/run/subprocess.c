// SPDX-License-Identifier: MIT
#include "subprocess.h"

#include "task.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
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

static int await_exit(pid_t pid, int timeout_ms)
{
    int status = 0;
    pid_t ended = 0;
    for (int waited_ms = 0; (ended = waitpid(pid, &status, timeout_ms > 0 ? WNOHANG : 0)) == 0;
         waited_ms += POLL_MS) {
        if (waited_ms >= timeout_ms) {
            kill(pid, SIGKILL);
            timeout_ms = 0;
        }
        poll(NULL, 0, POLL_MS);
    }
    return ended == pid && WIFEXITED(status) ? WEXITSTATUS(status) : -1;
}

int subprocess_run(const struct subprocess *call)
{
    int ends[2] = {-1, -1};
    if (call->on_line != NULL && pipe2(ends, O_CLOEXEC) != 0) {
        return TASK_NOT_STARTED;
    }
    pid_t pid = fork();
    if (pid == 0) {
        become_program(call, ends[1]);
    }
    if (call->on_line != NULL) {
        close(ends[1]);
        read_lines(call, ends[0]);
    }
    return pid > 0 ? await_exit(pid, call->timeout_ms) : TASK_NOT_STARTED;
}
