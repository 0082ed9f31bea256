// SPDX-License-Identifier: MIT
// Creates, kills and removes a cgroup through the cgroup2 file system.
#include "cgroup.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum { PATH_BYTES = 2048 };

// Finds the cgroup2 mount point in lines of the form "DEVICE MOUNT_POINT cgroup2 OPTIONS 0 0".
static bool find_mount(char place[PATH_BYTES])
{
    FILE *mounts = fopen("/proc/self/mounts", "re");
    char line[2 * PATH_BYTES], type[32];
    bool is_found = false;
    while (mounts != NULL && !is_found && fgets(line, sizeof line, mounts) != NULL) {
        is_found =
            sscanf(line, "%*s %2047s %31s", place, type) == 2 && strcmp(type, "cgroup2") == 0;
    }
    if (mounts != NULL) {
        fclose(mounts);
    }
    return is_found;
}

// Finds this process's cgroup in the line "0::PATH".
static bool find_own(char path[PATH_BYTES])
{
    FILE *groups = fopen("/proc/self/cgroup", "re");
    char line[PATH_BYTES];
    bool is_found = false;
    while (groups != NULL && !is_found && fgets(line, sizeof line, groups) != NULL) {
        is_found = sscanf(line, "0::%2047[^\n]", path) == 1;
    }
    if (groups != NULL) {
        fclose(groups);
    }
    return is_found;
}

void cage_make(struct cage *cage)
{
    char place[PATH_BYTES], own[PATH_BYTES];
    cage->fd = -1;
    if (!find_mount(place) || !find_own(own)) {
        return;
    }
    int len = snprintf(cage->path, sizeof cage->path, "%s%s/actorctl-%d", place,
                       strcmp(own, "/") != 0 ? own : "", (int)getpid());
    if (len < (int)sizeof cage->path && mkdir(cage->path, 0755) == 0) {
        cage->fd = open(cage->path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    }
}

static void write_file(const struct cage *cage, const char *name, const char *text)
{
    int fd = cage->fd >= 0 ? openat(cage->fd, name, O_WRONLY | O_CLOEXEC) : -1;
    if (fd >= 0) {
        // After a failed write, the command is supervised as if no cgroup existed.
        (void)!write(fd, text, strlen(text));
        close(fd);
    }
}

void cage_enter(const struct cage *cage)
{
    write_file(cage, "cgroup.procs", "0");
}

void cage_kill(const struct cage *cage)
{
    write_file(cage, "cgroup.kill", "1");
}

void cage_remove(struct cage *cage)
{
    if (cage->fd >= 0) {
        close(cage->fd);
        rmdir(cage->path);
        cage->fd = -1;
    }
}
