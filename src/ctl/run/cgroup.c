// SPDX-License-Identifier: MIT
// Creates, kills and removes a cgroup through the cgroup2 file system.
#include "cgroup.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define NAME_PREFIX "/actorctl-"
#define VERSION_2 "" // the name of its hierarchy

enum { PATH_BYTES = 2048 };

// Finds the cgroup2 mount point in lines of the form "DEVICE MOUNT_POINT cgroup2 OPTIONS 0 0".
static bool find_mount(char mount_point[PATH_BYTES])
{
    FILE *mounts = fopen("/proc/self/mounts", "re");
    char line[2 * PATH_BYTES], type[32];
    bool is_found = false;
    while (mounts != NULL && !is_found && fgets(line, sizeof line, mounts) != NULL) {
        is_found =
            sscanf(line, "%*s %2047s %31s", mount_point, type) == 2 && strcmp(type, "cgroup2") == 0;
    }
    if (mounts != NULL) {
        fclose(mounts);
    }
    return is_found;
}

// Finds a process's cgroup in the line "NUMBER:HIERARCHY:PATH". `process` is a pid, or "self".
static bool find_path(const char *process, const char *hierarchy, char path[PATH_BYTES])
{
    char line[PATH_BYTES];
    snprintf(line, sizeof line, "/proc/%s/cgroup", process);
    FILE *groups = fopen(line, "re");
    if (groups == NULL) {
        return false;
    }

    bool is_found = false;
    size_t len = strlen(hierarchy);
    while (!is_found && fgets(line, sizeof line, groups) != NULL) {
        const char *name = strchr(line, ':');
        if (name != NULL && strncmp(name + 1, hierarchy, len) == 0) {
            is_found = sscanf(name + 1 + len, ":%2047[^\n]", path) == 1;
        }
    }
    fclose(groups);
    return is_found;
}

static bool find_current(char path[PATH_BYTES])
{
    return find_path("self", VERSION_2, path);
}

void cgroup_create(struct cgroup *cgroup)
{
    cgroup_create_numbered(cgroup, 0);
}

void cgroup_create_numbered(struct cgroup *cgroup, unsigned number)
{
    char mount_point[PATH_BYTES], current[PATH_BYTES], suffix[16] = "";
    cgroup->fd = -1;
    if (!find_mount(mount_point) || !find_current(current)) {
        return;
    }
    if (number > 0) {
        snprintf(suffix, sizeof suffix, ".%u", number);
    }
    int len = snprintf(cgroup->path, sizeof cgroup->path, "%s%s" NAME_PREFIX "%d%s", mount_point,
                       strcmp(current, "/") != 0 ? current : "", (int)getpid(), suffix);
    if (len < (int)sizeof cgroup->path && mkdir(cgroup->path, 0755) == 0) {
        cgroup->fd = open(cgroup->path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    }
}

static void write_file(const struct cgroup *cgroup, const char *name, const char *text)
{
    int fd = cgroup->fd >= 0 ? openat(cgroup->fd, name, O_WRONLY | O_CLOEXEC) : -1;
    if (fd >= 0) {
        // The result is ignored: if the write fails, the command is supervised without a cgroup.
        (void)!write(fd, text, strlen(text));
        close(fd);
    }
}

void cgroup_enter(const struct cgroup *cgroup)
{
    write_file(cgroup, "cgroup.procs", "0");
}

void cgroup_leave(void)
{
    char mount_point[PATH_BYTES], current[PATH_BYTES];
    char *name = find_mount(mount_point) && find_current(current) ? strrchr(current, '/') : NULL;
    if (name == NULL || strncmp(name, NAME_PREFIX, strlen(NAME_PREFIX)) != 0) {
        return;
    }
    struct cgroup parent;
    *name = '\0';
    snprintf(parent.path, sizeof parent.path, "%s%s", mount_point, current);
    parent.fd = open(parent.path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (parent.fd >= 0) {
        cgroup_enter(&parent);
        close(parent.fd);
    }
}

static bool is_in_subtree(const char *path, const char *root)
{
    // A path outside this process's cgroup namespace begins with "/..".
    if (strcmp(root, "/") == 0) {
        return strncmp(path, "/..", 3) != 0;
    }
    size_t len = strlen(root);
    return strncmp(path, root, len) == 0 && (path[len] == '\0' || path[len] == '/');
}

bool cgroup_subtree_has(pid_t pid)
{
    // On a host with cgroups of version 1, systemd keeps its units in a hierarchy of its own.
    static const char *const hierarchies[] = {"name=systemd", VERSION_2};
    char process[16], own[PATH_BYTES], other[PATH_BYTES];
    snprintf(process, sizeof process, "%d", (int)pid);

    bool is_known = false;
    for (size_t i = 0; i < sizeof hierarchies / sizeof *hierarchies; i++) {
        if (!find_path("self", hierarchies[i], own)) {
            continue;
        }
        if (!find_path(process, hierarchies[i], other) || !is_in_subtree(other, own)) {
            return false;
        }
        is_known = true;
    }
    return is_known;
}

void cgroup_kill(const struct cgroup *cgroup)
{
    write_file(cgroup, "cgroup.kill", "1");
}

void cgroup_remove(struct cgroup *cgroup)
{
    if (cgroup->fd >= 0) {
        close(cgroup->fd);
        rmdir(cgroup->path);
        cgroup->fd = -1;
    }
}
