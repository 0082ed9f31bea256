// SPDX-License-Identifier: MIT
#include "files.h"

#include <fcntl.h>
#include <libgen.h>
#include <stdio.h>
#include <unistd.h>

struct path path_of(const char *file, const char *suffix)
{
    struct path path;
    snprintf(path.text, sizeof path.text, "%.*s%s", PATH_MAX + 16, file, suffix);
    return path;
}

bool flush_directory(const char *file)
{
    struct path path = path_of(file, "");
    int fd = open(dirname(path.text), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    bool is_flushed = fd >= 0 && fsync(fd) == 0;
    if (fd >= 0) {
        close(fd);
    }
    return is_flushed;
}
