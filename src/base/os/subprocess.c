// SPDX-License-Identifier: MIT
#include "subprocess.h"

#include "base/os/clock.h"
#include "escape.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

enum { POLL_MS = 2, OUTPUT_TIMEOUT_MS = 5000, OUTPUT_MAX_BYTES = 1 << 20 };

void subprocess_unblock_signals(void)
{
    sigset_t none;
    sigemptyset(&none);
    sigprocmask(SIG_SETMASK, &none, NULL);
}

int subprocess_execute(const char *const *words)
{
    execvp(words[0], (char *const *)words);
    int error = errno;
    char *name = escape_copy(words[0]);
    dprintf(STDERR_FILENO, "actorctl: cannot run %s: %s\n", name != NULL ? name : "the command",
            strerror(error));
    free(name);
    return error == ENOENT ? SUBPROCESS_NOT_FOUND : SUBPROCESS_NOT_STARTED;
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
    _exit(subprocess_execute(call->words));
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

static bool is_full(int output)
{
    struct stat status;
    return output >= 0 && fstat(output, &status) == 0 && status.st_size > OUTPUT_MAX_BYTES;
}

// The program is killed at its timeout, or when it has filled the file `limited`, unless that is
// -1.
static int await_exit(const struct subprocess *call, pid_t pid, int limited)
{
    int status = 0, options = call->timeout_ms > 0 ? WNOHANG : 0;
    int64_t since_ns = clock_monotonic_ns();
    pid_t ended = 0;
    bool is_overdue = false;
    while ((ended = waitpid(pid, &status, options)) == 0) {
        if (call->may_wait != NULL && call->may_wait(call->context)) {
            since_ns = clock_monotonic_ns();
        } else if (clock_monotonic_ns() - since_ns >= call->timeout_ms * NS_PER_MS ||
                   is_full(limited)) {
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
        return SUBPROCESS_NOT_STARTED;
    }
    pid_t pid = fork();
    if (pid == 0) {
        become_program(call, output);
    }
    int status = pid > 0 ? await_exit(call, pid, -1) : SUBPROCESS_NOT_STARTED;
    if (call->on_line != NULL) {
        read_lines(call, output);
    }
    return status;
}

char *subprocess_output(const char *const *words)
{
    const struct subprocess call = {
        .words = words, .is_quiet = true, .timeout_ms = OUTPUT_TIMEOUT_MS};
    int output = memfd_create("output", MFD_CLOEXEC);
    if (output < 0) {
        return NULL;
    }

    pid_t pid = fork();
    if (pid == 0) {
        setpgid(0, 0);
        become_program(&call, output);
    }
    if (pid > 0) {
        await_exit(&call, pid, output);
        kill(-pid, SIGKILL);
    }

    char *text = calloc(1, OUTPUT_MAX_BYTES + 1);
    if (text != NULL && pread(output, text, OUTPUT_MAX_BYTES, 0) < 0) {
        text[0] = '\0';
    }
    close(output);
    return text;
}
