// SPDX-License-Identifier: MIT
#include "unit_files.h"

#include "base/os/subprocess.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

enum { TIMEOUT_MS = 1000, PATH_BYTES = 256 };

struct findings {
    char missing[PATH_BYTES]; // "": none
    bool has_own_mounts;      // the unit sees other files than this process
};

// Only the system's own directories count, because the unit's dependencies may mount or fill
// others.
static bool is_missing(const char *path)
{
    static const char *const directories[] = {"/bin/", "/etc/", "/sbin/", "/usr/"};
    struct stat status;
    for (size_t i = 0; i < sizeof directories / sizeof *directories; i++) {
        if (strncmp(path, directories[i], strlen(directories[i])) == 0) {
            return lstat(path, &status) != 0 && errno == ENOENT;
        }
    }
    return false;
}

static void on_property(void *context, char *line)
{
    struct findings *findings = context;
    char path[PATH_BYTES], next;
    // A path with blanks or wildcards matches neither form.
    bool has_path = sscanf(line, "ExecStart={ path=%255s ;%c", path, &next) == 2 ||
                    sscanf(line, "EnvironmentFiles=%255[^ *?[] (%c", path, &next) == 2;
    if (has_path && strstr(line, "ignore_errors=no") != NULL && is_missing(path)) {
        memcpy(findings->missing, path, sizeof path);
    }
    if (strncmp(line, "Root", strlen("Root")) == 0 || strncmp(line, "Bind", strlen("Bind")) == 0) {
        findings->has_own_mounts |= strchr(line, '/') != NULL;
    }
}

const char *unit_missing_file(const char *unit)
{
    static struct findings findings;
    const char *const words[] = {
        "systemctl",
        "show",
        "--property=ExecStart,EnvironmentFiles,RootDirectory,RootImage,BindPaths,BindReadOnlyPaths",
        "--",
        unit,
        NULL};
    const struct subprocess call = {.words = words,
                                    .is_quiet = true,
                                    .on_line = on_property,
                                    .context = &findings,
                                    .timeout_ms = TIMEOUT_MS};
    findings = (struct findings){0};
    if (subprocess_run(&call) != 0 || findings.has_own_mounts || findings.missing[0] == '\0') {
        return NULL;
    }
    return findings.missing;
}
