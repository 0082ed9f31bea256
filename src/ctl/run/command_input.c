// SPDX-License-Identifier: MIT
#include "command_input.h"

#include <fcntl.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

enum { PIPE_MIN_BYTES = 4096 }; // the smallest capacity of a pipe

// The inherited descriptor shares its offset with the caller, which may be reading the file too.
static bool reopen_at(off_t offset)
{
    int fd = open("/proc/self/fd/0", fcntl(STDIN_FILENO, F_GETFL) & (O_ACCMODE | O_APPEND));
    if (fd < 0) {
        return false;
    }
    bool is_open = lseek(fd, offset, SEEK_SET) == offset && dup2(fd, STDIN_FILENO) >= 0;
    close(fd);
    return is_open;
}

static void prepare_file(struct command_input *input)
{
    off_t offset = lseek(STDIN_FILENO, 0, SEEK_CUR);
    if (!input->has_started) {
        input->offset = offset;
        return;
    }

    // The caller may have opened the file with privileges that this process lacks.
    bool is_whole = reopen_at(input->offset) || offset == input->offset;
    input->is_incomplete = !is_whole;
}

static void prepare_pipe(struct command_input *input)
{
    int waiting = 0;
    ioctl(STDIN_FILENO, FIONREAD, &waiting);

    // An unchanged count means a command that reads nothing, as under a supervisor or in a piped
    // script. It proves nothing for a pipe that may be full, because the writer refills that.
    if (input->has_started && (waiting != input->waiting || waiting >= PIPE_MIN_BYTES)) {
        input->is_incomplete = true;
    }
    input->waiting = waiting;
}

void command_input_prepare(struct command_input *input)
{
    // If the caller has closed its input, one of actorctl's own descriptors has that number.
    struct stat status;
    if (fcntl(STDIN_FILENO, F_GETFD) != 0 || fstat(STDIN_FILENO, &status) != 0) {
        return;
    }

    if (S_ISREG(status.st_mode) || S_ISBLK(status.st_mode)) {
        prepare_file(input);
    } else if (S_ISFIFO(status.st_mode) || S_ISSOCK(status.st_mode)) {
        prepare_pipe(input);
    }
    input->has_started = true;
}
