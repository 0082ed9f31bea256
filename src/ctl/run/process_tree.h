// SPDX-License-Identifier: MIT
// Signals all descendants of a process, including those in other process groups and sessions.
#ifndef CTL_RUN_PROCESS_TREE_H
#define CTL_RUN_PROCESS_TREE_H

#include <sys/types.h>

// A process that still existed when it was signalled. A process for which kill() failed has
// priority.
struct survivor {
    pid_t pid; // 0: none
    int error; // errno of kill(), or 0
};

// Signals the process group `group` first, unless it is 0, and then the other descendants of
// `root`, which must be a subreaper. Without /proc only the group is reached.
struct survivor process_tree_signal(pid_t root, pid_t group, int signal);

// Warns on standard error that the process has survived SIGKILL, and names the remedy.
void process_tree_warn(struct survivor survivor);

#endif
