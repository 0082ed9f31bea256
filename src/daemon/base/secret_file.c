// SPDX-License-Identifier: MIT
#include "secret_file.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

enum { LINE_MAX_BYTES = 4096 + 8 };

const char *secret_file_read(const char *path, char *secret, size_t size)
{
    char text[LINE_MAX_BYTES] = "";
    int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    const char *error = fd < 0 || read(fd, text, sizeof text - 1) < 0 ? strerror(errno) : NULL;
    if (fd >= 0) {
        close(fd);
    }
    const char *line = strncmp(text, "\xef\xbb\xbf", 3) == 0 ? text + 3 : text;
    size_t len = strcspn(line, "\r\n");
    if (strncmp(text, "\xff\xfe", 2) == 0 || strncmp(text, "\xfe\xff", 2) == 0) {
        error = "the file is UTF-16; save it as UTF-8";
    } else if (error == NULL && (len == 0 || len >= size)) {
        error = len == 0 ? "the first line is empty" : "the first line is too long";
    }
    len = error == NULL ? len : 0;
    memcpy(secret, line, len);
    secret[len] = '\0';
    explicit_bzero(text, sizeof text);
    return error;
}
