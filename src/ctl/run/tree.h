// SPDX-License-Identifier: MIT
// Signals the descendants of a process, whatever groups and sessions they have made.
#ifndef CTL_TREE_H
#define CTL_TREE_H

#include <sys/types.h>

// A process that was still there when it was signalled; one that refused the signal, if any did.
struct survivor {
    pid_t pid; // 0: none
    int error; // of kill(), or 0
};

// Signals the process group `group` first, unless it is 0, and then the other descendants of
// `root`, which must be a subreaper. Without /proc only the group is reached.
struct survivor tree_signal(pid_t root, pid_t group, int signal);

// Says on standard error that the process has survived SIGKILL, and what to do about it.
void tree_warn(struct survivor survivor);

#endif
