// SPDX-License-Identifier: MIT
#include "files.h"

#include <fcntl.h>
#include <libgen.h>
#include <stdio.h>
#include <sys/stat.h>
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

bool create_private(const char *file)
{
    int fd = open(file, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, S_IRUSR | S_IWUSR);
    return fd >= 0 && close(fd) == 0;
}

void make_private(const char *file)
{
    struct stat status;
    if (stat(file, &status) == 0 && (status.st_mode & (S_IRWXG | S_IRWXO)) != 0) {
        chmod(file, status.st_mode & S_IRWXU);
    }
}
