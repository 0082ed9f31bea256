// SPDX-License-Identifier: MIT
// Checks that a store file is usable, without opening it in SQLite.
#include "store.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

bool store_check(const char *file, char *errmsg, size_t errmsg_size)
{
    static const char magic[] = "SQLite format 3";
    char header[sizeof magic] = "", copy[PATH_MAX];
    snprintf(copy, sizeof copy, "%s", file);
    int fd = open(file, O_RDWR | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
    ssize_t len = fd >= 0 ? read(fd, header, sizeof header) : errno == ENOENT ? 0 : -1;
    // The directory must be writable too, because SQLite creates the file and its write-ahead log
    // there.
    int error = len < 0 || access(dirname(copy), W_OK | X_OK) != 0 ? errno : 0;
    if (fd >= 0) {
        close(fd);
    }
    bool is_foreign = len > 0 && memcmp(header, magic, sizeof magic) != 0;
    if (error != 0 || is_foreign) {
        snprintf(errmsg, errmsg_size, "cannot open %s: %s", file,
                 error != 0 ? strerror(error) : "the file is not a store");
    }
    return error == 0 && !is_foreign;
}
