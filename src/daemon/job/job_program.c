// SPDX-License-Identifier: MIT
#include "job_program.h"

#include "base/os/background.h"
#include "base/os/path.h"
#include "daemon/agent/agent.h"
#include "daemon/base/log.h"
#include "daemon/verdict/monitor.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <uv.h>

enum { LOOK_INTERVAL_MS = 10000, LOOK_AGAIN_MS = 1000 };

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
// Under --restart, a line stays although its program is missing. The verdict reports that, and the
// line announces that it is not ready. It remains the last resort, so that the group notices and
// reports a program that is missing everywhere.

struct program_watch {
    struct agent *agent;
    struct background *look; // NULL: none is running
    uv_timer_t timer;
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

static void start_look(uv_timer_t *timer);

static void end_look(void *data)
{
    const struct look *look = data;
    struct program_watch *watch = look->watch;
    const char *cause = cause_of(look->found);
    watch->look = NULL;
    watch->found = look->found;
    if (cause != NULL) {
        uv_timer_start(&watch->timer, start_look, LOOK_AGAIN_MS, LOOK_INTERVAL_MS);
    }

    struct agent_group *group = agent_next_group(watch->agent, NULL);
    if (group == NULL) {
        watch->agent->program_defect = NULL; // the verdict of the next group decides again
        return;
    }

    // A deployment may remove the program for a moment, so the announcement waits for the verdict.
    const char *defect = monitor_has_cause(group, CAUSE_HOST_UNABLE) ? cause : NULL;
    if (defect != watch->agent->program_defect) {
        watch->agent->program_defect = defect;
        CALL_MODULES(watch->agent, fitness_changed, group);
    }
}

static void start_look(uv_timer_t *timer)
{
    static const struct background_ops ops = {.run = run_look, .done = end_look, .free = free};
    struct program_watch *watch = timer->data;
    struct look *look = watch->look == NULL ? calloc(1, sizeof *look) : NULL;
    if (look != NULL) {
        look->watch = watch;
        snprintf(look->name, sizeof look->name, "%s", watch->agent->settings->command[0]);
        watch->look = background_start(timer->loop, &ops, look);
    }
}

static void add_causes(void *self, const struct agent_group *group, struct causes *causes)
{
    const struct program_watch *watch = self;
    if (cause_of(watch->found) != NULL) {
        causes_add(causes, CAUSE_HOST_UNABLE, "this host cannot start %s: %s",
                   group->agent->settings->command[0], cause_of(watch->found));
    }
}

static enum status open_watch(struct agent *agent, void **self)
{
    static struct program_watch watch;
    if (agent->settings->restarts_job) {
        watch.agent = agent;
        uv_timer_init(actor_link_loop(agent->link), &watch.timer);
        *self = watch.timer.data = &watch;
        uv_timer_start(&watch.timer, start_look, 0, LOOK_INTERVAL_MS);
    }
    return STATUS_OK;
}

static void stop(void *self)
{
    struct program_watch *watch = self;
    background_cancel(watch->look);
    uv_close((uv_handle_t *)&watch->timer, NULL);
}

const struct module job_program_module = {
    .open = open_watch, .add_causes = add_causes, .stop = stop};
