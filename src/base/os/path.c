// SPDX-License-Identifier: MIT
#include "path.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

const char *path_from_variable(const char *name)
{
    const char *value = getenv(name);
    return value != NULL && value[0] != '\0' ? value : NULL;
}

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

// Looks at the `#!` line of a script, and at the program that it has `env` search for.
static bool lacks_interpreter(const char *path)
{
    char line[256] = "", program[256] = "", argument[256] = "";
    FILE *file = fopen(path, "re");
    if (file == NULL) {
        return false;
    }
    bool is_script = fgets(line, sizeof line, file) != NULL &&
                     sscanf(line, "#! %255[^ \t\n] %255[^ \t\n]", program, argument) >= 1;
    fclose(file);
    if (strcmp(program, "/usr/bin/env") == 0 && argument[0] != '-' && argument[0] != '\0') {
        return !path_has_program(argument);
    }
    return is_script && !path_may_exist(program);
}

const char *path_program_defect(const char *name)
{
    struct stat status;
    if (!path_has_program(name)) {
        return "there is no such program";
    }
    if (strchr(name, '/') == NULL || stat(name, &status) != 0) {
        return NULL;
    }
    if (!S_ISREG(status.st_mode) || (status.st_mode & (S_IXUSR | S_IXGRP | S_IXOTH)) == 0) {
        return "the program is not an executable file";
    }
    return lacks_interpreter(name) ? "the interpreter in its #! line is missing" : NULL;
}
