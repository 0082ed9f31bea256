// SPDX-License-Identifier: MIT
#include "path.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

bool path_may_exist(const char *path)
{
    return access(path, F_OK) == 0 || errno == EACCES;
}

bool path_is_in_directories(const char *directories, const char *name)
{
    char path[PATH_MAX];
    for (const char *at = directories; at != NULL && *at != '\0'; at += strspn(at, ":")) {
        int len = (int)strcspn(at, ":");
        snprintf(path, sizeof path, "%.*s/%s", len, at, name);
        if (access(path, F_OK) == 0) {
            return true;
        }
        at += len;
    }
    return false;
}

bool path_has_program(const char *name)
{
    return strchr(name, '/') != NULL
               ? path_may_exist(name)
               : path_is_in_directories(getenv("PATH"), name) ||
                     path_is_in_directories("/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin",
                                            name);
}
