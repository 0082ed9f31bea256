// SPDX-License-Identifier: MIT
#include "unit_cgroup.h"

#include "base/util/hash.h"

#include <fcntl.h>
#include <ftw.h>
#include <limits.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { PASSES_MAX = 32, OPEN_DIRECTORIES = 8 };

// nftw() passes no context.
static pid_t spared_session;
static uint64_t killed; // a hash of the processes that this pass has killed

static int kill_listed(const char *path, const struct stat *status, int type, struct FTW *place)
{
    (void)status;
    if (type != FTW_F || strcmp(path + place->base, "cgroup.procs") != 0) {
        return 0;
    }
    FILE *list = fopen(path, "re");
    if (list == NULL) {
        return -1;
    }
    for (char line[24]; fgets(line, sizeof line, list) != NULL;) {
        pid_t pid = (pid_t)strtol(line, NULL, 10);
        if (pid > 0 && getsid(pid) != spared_session) {
            kill(pid, SIGKILL);
            killed += murmur_mix((uint64_t)pid);
        }
    }
    return fclose(list);
}

// A killed process cannot fork, so none has escaped once two passes find the same processes.
static bool kill_other_sessions(const char *directory, pid_t session)
{
    spared_session = session;
    killed = 0;
    for (int pass = 0; pass < PASSES_MAX; pass++) {
        uint64_t previous = killed;
        killed = 0;
        if (nftw(directory, kill_listed, OPEN_DIRECTORIES, FTW_PHYS) != 0) {
            return false;
        }
        if (killed == previous) {
            return true;
        }
    }
    return false;
}

void unit_cgroup_kill(const char *directory, pid_t stop_pid)
{
    char path[PATH_MAX];
    if (stop_pid != 0 && kill_other_sessions(directory, stop_pid)) {
        return;
    }
    snprintf(path, sizeof path, "%s/cgroup.kill", directory);
    int fd = open(path, O_WRONLY | O_CLOEXEC);
    if (fd >= 0) {
        (void)!write(fd, "1", 1);
        close(fd);
    }
}
