// SPDX-License-Identifier: MIT
// A private cgroup (version 2) for a command, if this process may create one. The kernel kills all
// processes of a cgroup at once, even those that have changed their user or session.
#ifndef CTL_RUN_CGROUP_H
#define CTL_RUN_CGROUP_H

#include <stdbool.h>
#include <sys/types.h>

struct cgroup {
    int fd; // the cgroup's directory; -1: no cgroup
    char path[4096];
};

// Creates a child of this process's cgroup. `fd` is -1 if cgroups are unavailable or the user lacks
// permission.
void cgroup_create(struct cgroup *cgroup);
// For a process with several cgroups, each with another `number` above 0.
void cgroup_create_numbered(struct cgroup *cgroup, unsigned number);

// Moves this process into the cgroup. Does nothing without a cgroup.
void cgroup_enter(const struct cgroup *cgroup);

// Moves this process out of a cgroup that cgroup_create() has made, if it is in one.
void cgroup_leave(void);

// Whether `pid` is known to be in this process's cgroup, or below it.
bool cgroup_subtree_has(pid_t pid);

// Kills all processes in the cgroup. Does nothing without a cgroup, or before Linux 5.14.
void cgroup_kill(const struct cgroup *cgroup);

// Removes the cgroup, which must be empty.
void cgroup_remove(struct cgroup *cgroup);

#endif
