// SPDX-License-Identifier: MIT
// An existing Docker or Podman container, controlled through the engine's command line.
#include "resource.h"

#include "ctl/run/cgroup.h"
#include "ctl/run/subprocess.h"
#include "util/time_units.h"

#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

// Running the engine's client is expensive, so most monitors only look at the container's process.
enum { SKIPS_MAX = 9, KILL_TIMEOUT_MS = 10000 };

// The container's ID in the cgroup's name shows that the pid has not been reused, and that the
// engine runs in this pid namespace.
static bool has_process(const struct container *container)
{
    char path[32], text[4096] = "";
    snprintf(path, sizeof path, "/proc/%d/cgroup", (int)container->pid);
    int fd = container->pid > 0 ? open(path, O_RDONLY | O_CLOEXEC) : -1;
    if (fd >= 0) {
        (void)!read(fd, text, sizeof text - 1);
        close(fd);
    }
    return container->id[0] != '\0' && strstr(text, container->id) != NULL;
}

static void append_line(void *file, char *line)
{
    fputs(line, file);
}

static enum resource_status status_of(const char *state)
{
    static const struct {
        const char *state;
        enum resource_status status;
    } known[] = {{"running", RESOURCE_RUNNING},
                 {"paused", RESOURCE_FAILED},
                 {"restarting", RESOURCE_CRASHED},
                 {"stopping", RESOURCE_CHANGING}};
    for (size_t i = 0; i < sizeof known / sizeof *known; i++) {
        if (strcmp(known[i].state, state) == 0) {
            return known[i].status;
        }
    }
    return RESOURCE_STOPPED;
}

static enum resource_status read_description(struct resource *resource, json_t *description)
{
    struct container *container = &resource->container;
    const char *id = NULL, *state = NULL;
    int pid = 0;
    if (json_unpack(description, "[{s:s, s?i, s:{s:s, s:i}}]", "Id", &id, "RestartCount",
                    &resource->restarts, "State", "Status", &state, "Pid", &pid) != 0) {
        return resource_explain(resource,
                                has_process(container) ? RESOURCE_RUNNING : RESOURCE_ABSENT,
                                "`%s container inspect` has failed; create the container, or "
                                "start the engine",
                                container->engine);
    }
    snprintf(container->id, sizeof container->id, "%s", id);
    container->pid = pid;
    enum resource_status status = status_of(state);
    return status == RESOURCE_RUNNING
               ? status
               : resource_explain(resource, status, "its state is %s", state);
}

static enum resource_status inspect(struct resource *resource)
{
    const char *words[] = {resource->container.engine, "container", "inspect", resource->name,
                           NULL};
    char *text = NULL;
    size_t len = 0;
    FILE *file = open_memstream(&text, &len);
    if (file == NULL) {
        return RESOURCE_UNKNOWN;
    }
    resource->container.skipped = 0;
    subprocess_run(&(struct subprocess){
        .words = words, .is_quiet = true, .on_line = append_line, .context = file});
    json_t *description = fclose(file) == 0 ? json_loads(text, 0, NULL) : NULL;
    enum resource_status status = read_description(resource, description);
    json_decref(description);
    free(text);
    return status;
}

static void init(struct resource *resource)
{
    resource->container = (struct container){0};
    snprintf(resource->container.engine, sizeof resource->container.engine, "%s",
             resource_text(resource, "engine"));
    resource->interval_ns = NS_PER_S / 2;
    resource->timeout_ns = 90 * NS_PER_S;
}

static enum resource_status start(struct resource *resource)
{
    const char *words[] = {resource->container.engine, "start", resource->name, NULL};
    // Podman's monitor must survive the kill of this service, to record the container's end. With
    // this variable, or with cgroups of version 1, Podman leaves it in the caller's cgroup.
    cgroup_leave();
    unsetenv("INVOCATION_ID");
    return subprocess_run(&(struct subprocess){.words = words}) == 0
               ? inspect(resource)
               : resource_explain(resource, RESOURCE_FAILED, "`%s start` has failed", words[0]);
}

static enum resource_status monitor(struct resource *resource)
{
    struct container *container = &resource->container;
    return container->skipped++ < SKIPS_MAX && has_process(container) ? RESOURCE_RUNNING
                                                                      : inspect(resource);
}

// Unlike `kill`, `stop` also suspends the container's restart policy.
static bool request_stop(const struct resource *resource, const char *seconds, int timeout_ms)
{
    const char *words[] = {resource->container.engine, "stop", "-t", seconds, resource->name, NULL};
    return subprocess_run(&(struct subprocess){.words = words, .timeout_ms = timeout_ms}) == 0;
}

static enum resource_status confirm_stop(struct resource *resource)
{
    enum resource_status status = inspect(resource);
    return status == RESOURCE_STOPPED || status == RESOURCE_ABSENT ? RESOURCE_STOPPED
                                                                   : RESOURCE_FAILED;
}

// The service's grace period limits the wait, not the engine's.
static enum resource_status stop(struct resource *resource)
{
    request_stop(resource, "86400", 0);
    return confirm_stop(resource);
}

static void halt(struct resource *resource)
{
    if (has_process(&resource->container)) {
        kill(resource->container.pid, SIGKILL);
    }
}

static bool fence(struct resource *resource)
{
    const char *words[] = {resource->container.engine, "kill", resource->name, NULL};
    subprocess_run(
        &(struct subprocess){.words = words, .is_quiet = true, .timeout_ms = KILL_TIMEOUT_MS});
    return request_stop(resource, "0", KILL_TIMEOUT_MS);
}

static enum resource_status kill_container(struct resource *resource)
{
    halt(resource);
    fence(resource);
    return confirm_stop(resource);
}

const struct resource_kind container_kind = {.name = "container",
                                             .type = ITEM_PROCESS,
                                             .init = init,
                                             .start = start,
                                             .monitor = monitor,
                                             .stop = stop,
                                             .kill = kill_container,
                                             .probe = inspect,
                                             .halt = halt,
                                             .fence = fence};
