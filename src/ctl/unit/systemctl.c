// SPDX-License-Identifier: MIT
// Starts systemctl as a child process, and reads its output line by line.
#include "systemctl.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

static _Noreturn void become_systemctl(const struct systemctl_call *call, int output)
{
    const char *words[SYSTEMCTL_UNITS_MAX + 6] = {"systemctl", "--no-ask-password", call->verb};
    size_t count = 3;
    if (call->option != NULL) {
        words[count++] = call->option;
    }
    words[count++] = "--";
    for (const char *const *unit = call->units; *unit != NULL; unit++) {
        words[count++] = *unit;
    }
    dup2(output, STDOUT_FILENO);
    if (call->is_quiet) {
        dup2(output, STDERR_FILENO);
    }
    // Ignore SIGTERM, which actorctl sends to all its descendants when the leadership ends. A
    // running `systemctl stop` must be allowed to finish.
    signal(SIGTERM, SIG_IGN);
    execvp(words[0], (char *const *)words);
    dprintf(STDERR_FILENO, "actorctl: cannot run systemctl: %s\n", strerror(errno));
    _exit(1);
}

// Passes each complete line read from `fd` to call->on_line, then closes `fd`.
static void read_lines(const struct systemctl_call *call, int fd)
{
    FILE *output = fdopen(fd, "r");
    char *line = NULL;
    size_t size = 0;
    if (output == NULL) {
        close(fd);
        return;
    }
    while (getline(&line, &size, output) > 0) {
        char *end = strchr(line, '\n'); // a killed systemctl may leave half a line
        if (end != NULL && call->on_line != NULL) {
            *end = '\0';
            call->on_line(call->context, line);
        }
    }
    free(line);
    fclose(output);
}

bool systemctl_run(const struct systemctl_call *call)
{
    int ends[2], status = -1;
    if (pipe2(ends, O_CLOEXEC) != 0) {
        return false;
    }
    pid_t pid = fork();
    if (pid == 0) {
        become_systemctl(call, ends[1]);
    }
    close(ends[1]);
    read_lines(call, ends[0]);
    return pid > 0 && waitpid(pid, &status, 0) == pid && status == 0;
}
