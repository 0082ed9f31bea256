// SPDX-License-Identifier: MIT
// A private cgroup (version 2) for a command, if this process may create one. The kernel kills all
// processes of a cgroup at once, even those that have changed their user or session.
#ifndef CTL_CAGE_H
#define CTL_CAGE_H

#include <stdbool.h>

struct cage {
    int fd; // the cgroup's directory; -1: no cgroup
    char path[4096];
};

// Creates a child of this process's cgroup. `fd` is -1 if cgroups are unavailable or the user lacks
// permission.
void cage_make(struct cage *cage);

// Moves this process into the cgroup. Does nothing without a cgroup.
void cage_enter(const struct cage *cage);

// Kills all processes in the cgroup. Does nothing without a cgroup, or before Linux 5.14.
void cage_kill(const struct cage *cage);

// Removes the cgroup, which must be empty.
void cage_remove(struct cage *cage);

#endif
