// SPDX-License-Identifier: MIT
// A systemd unit, with the units that are tied to it.
#include "resource.h"

#include "base/os/clock.h"
#include "base/os/subprocess.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

// --- Preventing a start on a standby -------------------------------------------------------------

// A drop-in in /run makes systemd skip the unit's start while a marker file exists. The marker lies
// in the runtime directory of actord-serve.service, so it disappears however that service ends.
// Returns false for `actorctl unit`, and outside of a systemd service.
static bool find_marker(const struct resource *resource, const char *unit, char path[PATH_MAX])
{
    const char *directory = getenv("RUNTIME_DIRECTORY");
    if (!resource->units.is_declared || directory == NULL || getenv("INVOCATION_ID") == NULL) {
        return false;
    }
    snprintf(path, PATH_MAX, "%s/%s.standby", directory, unit);
    return true;
}

// Returns whether the drop-in is new.
static bool install_drop_in(const char *unit, const char *marker)
{
    char directory[UNIT_NAME_BYTES + 32], path[UNIT_NAME_BYTES + 64];
    snprintf(directory, sizeof directory, "/run/systemd/system/%.255s.d", unit);
    snprintf(path, sizeof path, "%s/actord-serve.conf", directory);
    mkdir(directory, 0755);
    int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0644);
    if (fd >= 0) {
        dprintf(fd,
                "# Written by actorctl serve: the unit starts only on the steady leader.\n"
                "[Unit]\nConditionPathExists=!%s\n",
                marker);
        close(fd);
    } else if (errno != EEXIST) {
        dprintf(STDERR_FILENO, "actorctl: cannot write %s: %s; %s can start on this standby\n",
                path, strerror(errno), unit);
    }
    return fd >= 0;
}

// systemd starts the units that a skipped unit wants, so each tied unit needs a marker too. That is
// a link to the declared unit's marker, and so ends with it even if the unit has been untied.
static void forbid_start(const struct resource *resource)
{
    static const char *const reload[] = {"systemctl", "daemon-reload", NULL};
    const struct unit_set *set = &resource->units;
    char declared[PATH_MAX], marker[PATH_MAX];
    bool needs_reload = false;
    if (!find_marker(resource, resource->name, declared)) {
        return;
    }
    for (size_t i = 0; i < set->count; i++) {
        if (!find_marker(resource, set->list[i].name, marker) || access(marker, F_OK) == 0) {
            continue;
        }
        needs_reload |= install_drop_in(set->list[i].name, marker);
        unlink(marker); // a dangling link
        (void)!(i == 0 ? mknod(marker, S_IFREG | 0644, 0) : symlink(declared, marker));
    }
    if (needs_reload) {
        subprocess_run(&(struct subprocess){.words = reload});
    }
}

static void allow_start(struct resource *resource)
{
    char marker[PATH_MAX];
    for (size_t i = 0; i < resource->units.count; i++) {
        if (find_marker(resource, resource->units.list[i].name, marker)) {
            unlink(marker);
        }
    }
}

// --- Actions -------------------------------------------------------------------------------------

static enum resource_status report(struct resource *resource, enum resource_status status)
{
    resource->restarts = resource->units.restarts;
    return resource_explain(resource, status, "%s", resource->units.cause);
}

static void init(struct resource *resource)
{
    unit_set_init(&resource->units, resource->name,
                  !json_is_true(json_object_get(resource->definition, "tied")));
    resource->interval_ns = NS_PER_S;
    resource->timeout_ns = 90 * NS_PER_S;
}

static enum resource_status start(struct resource *resource)
{
    if (resource->units.is_declared) {
        unit_set_probe(&resource->units); // finds the tied units
    }
    allow_start(resource);
    return report(resource, unit_set_start(&resource->units));
}

static enum resource_status monitor(struct resource *resource)
{
    struct unit_set *set = &resource->units;
    if (set->is_declared && !set->list[0].duty.is_declared) { // the role has begun during a pause
        unit_set_probe(set);
        allow_start(resource);
        set->list[0].duty =
            (struct unit_duty){.is_declared = true, .since_us = clock_monotonic_ns() / 1000};
    }
    return report(resource, unit_set_monitor(&resource->units));
}

static enum resource_status stop(struct resource *resource)
{
    return report(resource, unit_set_stop(&resource->units));
}

static enum resource_status probe(struct resource *resource)
{
    enum resource_status status = unit_set_probe(&resource->units);
    forbid_start(resource);
    resource->is_unanswered = status == RESOURCE_UNKNOWN;
    return report(resource, resource->is_unanswered ? RESOURCE_ABSENT : status);
}

static void halt(struct resource *resource)
{
    unit_set_kill_cgroups(&resource->units);
}

static bool fence(struct resource *resource)
{
    return unit_set_kill(&resource->units, false);
}

static enum resource_status kill_units(struct resource *resource)
{
    halt(resource);
    unit_set_kill(&resource->units, true);
    return stop(resource);
}

const struct resource_kind unit_kind = {.name = "unit",
                                        .type = ITEM_PROCESS,
                                        .init = init,
                                        .start = start,
                                        .monitor = monitor,
                                        .stop = stop,
                                        .kill = kill_units,
                                        .probe = probe,
                                        .halt = halt,
                                        .fence = fence,
                                        .release = allow_start};
