// SPDX-License-Identifier: MIT
// An existing Docker or Podman container, controlled through the engine's command line.
#include "resource.h"

#include "base/os/subprocess.h"
#include "base/util/time_units.h"
#include "ctl/run/cgroup.h"

#include <dirent.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum {
    // Running the engine's client is expensive, so most monitors only look at the process.
    SKIPS_MAX = 9,
    // The limits of an engine call when the kernel can answer instead, and when it cannot.
    SHORT_TIMEOUT_MS = 5000,
    LONG_TIMEOUT_MS = 15000,
    // The limit of a stop once the container has ended. Podman may wait 5 s for its monitor.
    STOP_TIMEOUT_MS = 8000,
    UNKNOWN_EXIT_STATUS = 255,
    PROC_BYTES = 4096
};

// --- What the kernel knows -----------------------------------------------------------------------

// The text is empty if there is no such process. Returns its length.
static size_t read_proc(long pid, const char *name, char text[PROC_BYTES])
{
    char path[48];
    snprintf(path, sizeof path, "/proc/%ld/%s", pid, name);
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    ssize_t len = fd >= 0 ? read(fd, text, PROC_BYTES - 1) : 0;
    text[len > 0 ? len : 0] = '\0';
    if (fd >= 0) {
        close(fd);
    }
    return len > 0 ? (size_t)len : 0;
}

// The container's ID in the cgroup's name shows that the pid has not been reused, and that the
// engine runs in this pid namespace. The engine's own cgroups for it have other prefixes.
static void find_cgroup(struct container *container)
{
    char text[PROC_BYTES];
    read_proc(container->pid, "cgroup", text);
    const char *id = container->id[0] != '\0' ? strstr(text, container->id) : NULL;
    const char *name = id != NULL ? memrchr(text, '/', (size_t)(id - text)) : NULL;
    if (name != NULL) {
        snprintf(container->cgroup, sizeof container->cgroup, "%.*s%s", (int)(id - name), name,
                 container->id);
    }
}

static bool is_visible(const struct container *container)
{
    return container->cgroup[0] != '\0';
}

// A zombie stays for as long as the engine, which has to reap it, hangs.
static bool is_alive(long pid)
{
    char text[PROC_BYTES];
    read_proc(pid, "status", text);
    bool is_zombie = strstr(text, "\nState:\tZ") != NULL && strstr(text, "\nThreads:\t1\n") != NULL;
    return text[0] != '\0' && !is_zombie;
}

static bool is_member(const struct container *container, long pid)
{
    char text[PROC_BYTES];
    read_proc(pid, "cgroup", text);
    return is_visible(container) && strstr(text, container->cgroup) != NULL && is_alive(pid);
}

// Returns whether it is certain that none of the container's processes is left.
static bool is_gone(const struct container *container)
{
    DIR *all =
        is_visible(container) && !is_member(container, container->pid) ? opendir("/proc") : NULL;
    if (all == NULL) {
        return false;
    }
    bool is_found = false;
    for (const struct dirent *entry; !is_found && (entry = readdir(all)) != NULL;) {
        is_found = is_member(container, strtol(entry->d_name, NULL, 10));
    }
    closedir(all);
    return !is_found;
}

// See --exit-dir in conmon(8).
static void find_exit_file(struct container *container)
{
    static const char option[] = "--exit-dir";
    char words[PROC_BYTES];
    size_t len = read_proc(container->conmon, "cmdline", words);
    const char *found = memmem(words, len, option, sizeof option);
    if (found != NULL && memmem(words, len, container->id, strlen(container->id)) != NULL) {
        snprintf(container->exit_file, sizeof container->exit_file, "%s/%s", found + sizeof option,
                 container->id);
    }
}

// --- What the engine knows -----------------------------------------------------------------------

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

static void warn_of_restart_policy(struct resource *resource, json_t *description)
{
    const char *policy = "";
    json_unpack(description, "[{s:{s:{s:s}}}]", "HostConfig", "RestartPolicy", "Name", &policy);
    bool has_policy = policy[0] != '\0' && strcmp(policy, "no") != 0;
    if (has_policy && !resource->container.has_policy) {
        dprintf(STDERR_FILENO,
                "actorctl: container %s has the restart policy %s, so its engine can start it on a "
                "standby; create it with --restart=no\n",
                resource->name, policy);
    }
    resource->container.has_policy = has_policy;
}

// Returns RESOURCE_ABSENT if there is no description.
static enum resource_status read_description(struct resource *resource, json_t *description)
{
    struct container *container = &resource->container;
    const char *id = NULL, *state = NULL;
    int pid = 0;
    if (json_unpack(description, "[{s:s, s?i, s:{s:s, s:i, s?i}}]", "Id", &id, "RestartCount",
                    &resource->restarts, "State", "Status", &state, "Pid", &pid, "ConmonPid",
                    &container->conmon) != 0) {
        return resource_explain(resource, RESOURCE_ABSENT,
                                "`%s container inspect` has failed; create the container, or "
                                "start the engine",
                                container->engine);
    }
    if (strcmp(container->id, id) != 0) {
        container->cgroup[0] = container->exit_file[0] = '\0';
        snprintf(container->id, sizeof container->id, "%s", id);
    }
    container->pid = pid;
    find_cgroup(container);
    find_exit_file(container);
    warn_of_restart_policy(resource, description);
    enum resource_status status = status_of(state);
    return status == RESOURCE_RUNNING
               ? status
               : resource_explain(resource, status, "its state is %s", state);
}

// Returns RESOURCE_UNKNOWN if the engine does not respond.
static enum resource_status query_engine(struct resource *resource)
{
    const struct container *container = &resource->container;
    const char *words[] = {container->engine, "container", "inspect", resource->name, NULL};
    char *text = NULL;
    size_t len = 0;
    FILE *file = open_memstream(&text, &len);
    if (file == NULL) {
        return RESOURCE_UNKNOWN;
    }
    int result = subprocess_run(&(struct subprocess){
        .words = words,
        .is_quiet = true,
        .on_line = append_line,
        .context = file,
        .timeout_ms = is_visible(container) ? SHORT_TIMEOUT_MS : LONG_TIMEOUT_MS});
    json_t *description = fclose(file) == 0 ? json_loads(text, 0, NULL) : NULL;
    enum resource_status status =
        result >= 0 ? read_description(resource, description)
                    : resource_explain(resource, RESOURCE_UNKNOWN,
                                       "%s does not respond; restart it", container->engine);
    json_decref(description);
    free(text);
    return status;
}

// The kernel overrules an engine that is down, hangs, or has missed the container's end.
static enum resource_status inspect(struct resource *resource)
{
    struct container *container = &resource->container;
    container->skipped = 0;
    enum resource_status status = query_engine(resource);
    if (!is_visible(container) || status == RESOURCE_STOPPED || status == RESOURCE_CRASHED) {
        return status;
    }
    if (is_gone(container)) {
        return status == RESOURCE_ABSENT
                   ? status
                   : resource_explain(resource, RESOURCE_STOPPED, "its processes are gone");
    }
    return status == RESOURCE_UNKNOWN || status == RESOURCE_ABSENT ? RESOURCE_RUNNING : status;
}

static bool call_quietly(const char *const *words)
{
    return subprocess_run(&(struct subprocess){
               .words = words, .is_quiet = true, .timeout_ms = SHORT_TIMEOUT_MS}) == 0;
}

// --- Actions -------------------------------------------------------------------------------------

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
    resource->container.cgroup[0] = '\0';
    return subprocess_run(&(struct subprocess){.words = words}) == 0
               ? inspect(resource)
               : resource_explain(resource, RESOURCE_FAILED, "`%s start` has failed", words[0]);
}

// An updater removes the container, and creates and starts another of the same name. That counts as
// a restart, because the new one would run beside the successor's if the role moved meanwhile.
static enum resource_status monitor(struct resource *resource)
{
    struct container *container = &resource->container;
    if (container->skipped++ < SKIPS_MAX && is_member(container, container->pid)) {
        return RESOURCE_RUNNING;
    }
    char id[sizeof container->id];
    memcpy(id, container->id, sizeof id);
    enum resource_status status = inspect(resource);
    const char *list[] = {container->engine, "ps", "--quiet", NULL};
    if (status == RESOURCE_ABSENT && call_quietly(list)) {
        container->is_replaced = true;
        return resource_explain(resource, RESOURCE_CRASHED, "it was removed");
    }
    container->is_replaced |= strcmp(id, container->id) != 0;
    container->is_replaced &= status != RESOURCE_RUNNING;
    return container->is_replaced && status == RESOURCE_STOPPED ? RESOURCE_CRASHED : status;
}

static enum resource_status probe(struct resource *resource)
{
    enum resource_status status = query_engine(resource);
    bool has_process = is_member(&resource->container, resource->container.pid);
    const char *list[] = {resource->container.engine, "ps", "--quiet", NULL};
    resource->is_unanswered =
        status == RESOURCE_UNKNOWN || (status == RESOURCE_ABSENT && !call_quietly(list));
    if (status == RESOURCE_UNKNOWN || status == RESOURCE_ABSENT) {
        return has_process ? RESOURCE_RUNNING : RESOURCE_ABSENT;
    }
    // Podman 4.3 never leaves this state if the container's monitor has died.
    if (status == RESOURCE_CHANGING && !has_process) {
        return resource_explain(
            resource, RESOURCE_ABSENT,
            "its state is stopping; if that lasts, remove it and create it again");
    }
    return status;
}

// Does the last work of a monitor that was killed. Podman 4.3 has no command for that, and would
// never start the container again.
static void record_exit(const struct resource *resource)
{
    const struct container *container = &resource->container;
    if (container->pid == 0 || is_alive(container->conmon) || !is_gone(container)) {
        return;
    }
    int fd = open(container->exit_file, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0644);
    if (fd >= 0) {
        dprintf(fd, "%d", UNKNOWN_EXIT_STATUS);
        close(fd);
        call_quietly(
            (const char *[]){container->engine, "container", "cleanup", resource->name, NULL});
    }
}

static enum resource_status confirm_stop(struct resource *resource)
{
    enum resource_status status = inspect(resource);
    record_exit(resource);
    return status == RESOURCE_STOPPED || status == RESOURCE_ABSENT ? RESOURCE_STOPPED
                                                                   : RESOURCE_FAILED;
}

static bool may_be_running(const void *context)
{
    const struct container *container = context;
    return !is_visible(container) || is_member(container, container->pid);
}

static void halt(struct resource *resource)
{
    pid_t pid = resource->container.pid;
    if (is_member(&resource->container, pid)) {
        kill(pid, SIGKILL);
    }
}

// The service's grace period limits the wait, and for a hung container also its own stop timeout.
static enum resource_status stop(struct resource *resource)
{
    const char *engine = resource->container.engine;
    const char *patient[] = {engine, "stop", "-t", "86400", resource->name, NULL};
    const char *plain[] = {engine, "stop", resource->name, NULL};
    subprocess_run(&(struct subprocess){.words = resource->is_hung ? plain : patient,
                                        .timeout_ms = STOP_TIMEOUT_MS,
                                        .may_wait = may_be_running,
                                        .context = &resource->container});
    return confirm_stop(resource);
}

// Unlike `kill`, `stop` also suspends the container's restart policy.
static bool fence(struct resource *resource)
{
    const char *engine = resource->container.engine;
    call_quietly((const char *[]){engine, "kill", resource->name, NULL});
    return call_quietly((const char *[]){engine, "stop", "-t", "0", resource->name, NULL}) ||
           is_gone(&resource->container);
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
                                             .probe = probe,
                                             .halt = halt,
                                             .fence = fence};
