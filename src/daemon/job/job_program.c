// SPDX-License-Identifier: MIT
#include "job_program.h"

#include "base/os/background.h"
#include "base/os/clock.h"
#include "base/os/path.h"
#include "daemon/base/log.h"
#include "daemon/verdict/rules/verdict.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define LOOK_INTERVAL_NS (10 * NS_PER_S)

enum { NOT_EXECUTABLE = 126, NOT_FOUND = 127 };

struct finding {
    int error;          // of the search; 0: the program was found
    const char *defect; // of a program that was found; static, or NULL
};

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

// May block, because the program may be on a network file system.
static struct finding inspect_program(const char *name)
{
    char path[PATH_MAX];
    struct finding found = {.error = find_program(name, path)};
    if (found.error == 0) {
        found.defect = path_program_defect(path);
    }
    return found;
}

// Returns why the program cannot be started, or NULL.
static const char *cause_of(struct finding found)
{
    return found.error != 0 ? strerror(found.error) : found.defect;
}

int job_check_program(const struct settings *settings)
{
    if (settings->command == NULL) {
        return 0;
    }
    const struct finding found = inspect_program(settings->command[0]);
    const char *cause = cause_of(found);
    if (cause == NULL) {
        return 0;
    }
    log_printf(ACTOR_LOG_ERROR, "cannot run %s: %s; correct the command, or install the program",
               printable_text(settings->command[0]).text, cause);
    return found.error == 0 || found.error == ENOENT ? NOT_FOUND : NOT_EXECUTABLE;
}

// --- The verdict ---------------------------------------------------------------------------------
// Under --restart, a line stays although its program is missing. The verdict reports that. The line
// remains a candidate, so that the group notices and reports a program that is missing everywhere.

struct program_watch {
    struct background *look; // NULL: none is running
    int64_t due_ns;
    struct finding found;
};

struct look {
    struct program_watch *watch; // not for the thread
    struct finding found;
    char name[PATH_MAX];
};

static void run_look(void *data)
{
    struct look *look = data;
    look->found = inspect_program(look->name);
}

static void end_look(void *data)
{
    const struct look *look = data;
    look->watch->look = NULL;
    look->watch->found = look->found;
}

static void start_look(struct program_watch *watch, const struct agent *agent)
{
    static const struct background_ops ops = {.run = run_look, .done = end_look, .free = free};
    struct look *look = calloc(1, sizeof *look);
    watch->due_ns = clock_boottime_ns() + LOOK_INTERVAL_NS;
    if (look != NULL) {
        look->watch = watch;
        snprintf(look->name, sizeof look->name, "%s", agent->settings->command[0]);
        watch->look = background_start(actor_link_loop(agent->link), &ops, look);
    }
}

static void add_causes(void *self, const struct agent_group *group, struct causes *causes)
{
    struct program_watch *watch = self;
    if (watch->look == NULL && clock_boottime_ns() >= watch->due_ns) {
        start_look(watch, group->agent);
    }
    if (cause_of(watch->found) != NULL) {
        causes_add(causes, CAUSE_HOST_UNABLE, "this host cannot start %s: %s",
                   group->agent->settings->command[0], cause_of(watch->found));
    }
}

static enum status open_watch(struct agent *agent, void **self)
{
    static struct program_watch watch;
    if (agent->settings->restarts_job) {
        *self = &watch;
    }
    return STATUS_OK;
}

static void stop(void *self)
{
    struct program_watch *watch = self;
    background_cancel(watch->look);
    *watch = (struct program_watch){.due_ns = INT64_MAX};
}

const struct module job_program_module = {
    .open = open_watch, .add_causes = add_causes, .stop = stop};
