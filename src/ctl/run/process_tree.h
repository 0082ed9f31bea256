// SPDX-License-Identifier: MIT
// Signals all descendants of a process, including those in other process groups and sessions.
#ifndef CTL_RUN_PROCESS_TREE_H
#define CTL_RUN_PROCESS_TREE_H

#include <stdbool.h>
#include <sys/types.h>

// A process that still existed when it was signalled. If there are several, one for which kill()
// failed is reported in preference.
struct survivor {
    pid_t pid;       // 0: none
    int error;       // errno of kill(), or 0
    bool has_spared; // a process was spared, and does not count as a survivor
};

// Signals the process group `group` first, unless it is 0, and then the other descendants of
// `root`. `root` must be a subreaper (PR_SET_CHILD_SUBREAPER), so that orphans remain its
// descendants. Without /proc, only the process group is signalled.
struct survivor process_tree_signal(pid_t root, pid_t group, int signal);

// Signals the descendants of this process, except those for which `is_exempt` returns true.
void process_tree_signal_except(bool (*is_exempt)(pid_t pid), int signal);

// Whether the process catches or blocks the signal, so that the default action would not end it.
bool process_handles_signal(pid_t pid, int signal);

// Whether the process has this name, as ps(1) shows it. None has the name NULL.
bool process_has_name(pid_t pid, const char *wanted);

// From now on, this process and its children do not signal descendants with this name, but only
// their descendants. `name` must stay valid. A member of the signalled process group is not spared.
void process_tree_spare(const char *name);

// Likewise for a list of names that ends in NULL, but the descendants of such a process are spared
// too. All of them still get SIGCONT.
void process_tree_spare_subtrees(const char *const *names);

// Whether the walk has found nothing but spared processes.
bool process_tree_has_only_spared(struct survivor survivor);

// Warns on standard error that a process has survived SIGKILL, and tells the user what to do.
void process_tree_warn(struct survivor survivor);

#endif
