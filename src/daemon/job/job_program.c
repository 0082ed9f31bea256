// SPDX-License-Identifier: MIT
#include "job_program.h"

#include "base/os/path.h"
#include "daemon/base/log.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum { NOT_EXECUTABLE = 126, NOT_FOUND = 127 };

int job_probe_file(const char *path)
{
    struct stat status;
    if (stat(path, &status) != 0 || access(path, X_OK) != 0) {
        return errno == ENOTDIR ? ENOENT : errno;
    }
    return S_ISREG(status.st_mode) ? 0 : EACCES;
}

// Searches as execvp(3) does, for which an empty entry is the working directory.
static int find_program(const char *name, char path[PATH_MAX])
{
    if (strchr(name, '/') != NULL || name[0] == '\0') {
        snprintf(path, PATH_MAX, "%s", name);
        return job_probe_file(name);
    }

    const char *at = getenv("PATH");
    int error = ENOENT;
    for (at = at != NULL ? at : "/bin:/usr/bin";; at++) {
        int len = (int)strcspn(at, ":");
        snprintf(path, PATH_MAX, "%.*s%s/%s", len, at, len == 0 ? "." : "", name);
        if (job_probe_file(path) == 0) {
            return 0;
        }
        if (access(path, F_OK) == 0) {
            error = EACCES;
        }
        at += len;
        if (*at == '\0') {
            return error;
        }
    }
}

int job_check_program(const struct settings *settings)
{
    char path[PATH_MAX];
    if (settings->command == NULL) {
        return 0;
    }
    int error = find_program(settings->command[0], path);
    const char *cause = error != 0 ? strerror(error) : path_program_defect(path);
    if (cause == NULL) {
        return 0;
    }
    log_printf(ACTOR_LOG_ERROR, "cannot run %s: %s; correct the command, or install the program",
               printable_text(settings->command[0]).text, cause);
    return error == 0 || error == ENOENT ? NOT_FOUND : NOT_EXECUTABLE;
}
