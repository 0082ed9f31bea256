// SPDX-License-Identifier: MIT
#include "secret.h"

#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>
#include <string.h>
#include <unistd.h>

int secret_read(const char *path, char secret[SECRET_MAX])
{
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (fd < 0) {
        return -errno;
    }
    ssize_t len = read(fd, secret, SECRET_MAX - 1);
    int error = len < 0 ? -errno : 0;
    close(fd);
    secret[len > 0 ? len : 0] = '\0';
    bool is_cut = strcspn(secret, "\r\n") == SECRET_MAX - 1;
    if (strncmp(secret, "\xef\xbb\xbf", 3) == 0) { // skip a UTF-8 byte order mark
        memmove(secret, secret + 3, strlen(secret + 3) + 1);
    }
    size_t line = strcspn(secret, "\r\n");
    if (strncmp(secret, "\xff\xfe", 2) == 0 || strncmp(secret, "\xfe\xff", 2) == 0) {
        error = -EILSEQ;
    } else if (error == 0 && (line == 0 || is_cut)) {
        error = -EINVAL;
    }
    explicit_bzero(secret + line, SECRET_MAX - line);
    return error;
}
