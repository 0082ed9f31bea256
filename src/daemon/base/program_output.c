// SPDX-License-Identifier: MIT
#include "program_output.h"

#include "base/os/clock.h"
#include "base/util/time_units.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#define RUN_MAX_NS (5 * NS_PER_S)

enum { OUTPUT_MAX_BYTES = 1 << 20 };

static _Noreturn void become_program(const char *const *words, int output)
{
    int nothing = open("/dev/null", O_RDWR | O_CLOEXEC);
    setpgid(0, 0);
    dup2(nothing, STDIN_FILENO);
    dup2(output, STDOUT_FILENO);
    dup2(nothing, STDERR_FILENO);
    execvp(words[0], (char *const *)words);
    _exit(1);
}

// Fills `text`, which is zeroed and has room for OUTPUT_MAX_BYTES and a terminator.
static void read_output(const char *const *words, char *text)
{
    int ends[2];
    if (pipe2(ends, O_CLOEXEC) != 0) {
        return;
    }
    pid_t pid = fork();
    if (pid == 0) {
        become_program(words, ends[1]);
    }
    close(ends[1]);
    struct pollfd output = {.fd = ends[0], .events = POLLIN};
    int64_t end_ns = clock_boottime_ns() + RUN_MAX_NS;
    size_t used = 0;
    for (;;) {
        int left_ms = (int)((end_ns - clock_boottime_ns()) / NS_PER_MS);
        if (left_ms <= 0 || poll(&output, 1, left_ms) <= 0) {
            break;
        }
        ssize_t len = read(ends[0], text + used, OUTPUT_MAX_BYTES - used);
        if (len <= 0) {
            break;
        }
        used += (size_t)len;
    }
    close(ends[0]);
    if (pid > 0) {
        kill(-pid, SIGKILL);
        kill(pid, SIGKILL);
        waitpid(pid, NULL, 0);
    }
}

char *program_output(const char *const *words)
{
    char *text = calloc(1, OUTPUT_MAX_BYTES + 1);
    if (text != NULL) {
        read_output(words, text);
    }
    return text;
}
