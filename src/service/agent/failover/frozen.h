// SPDX-License-Identifier: MIT
// Finds out whether the processes of a runner can act.
#ifndef SERVICE_AGENT_FAILOVER_FROZEN_H
#define SERVICE_AGENT_FAILOVER_FROZEN_H

#include <stdbool.h>
#include <sys/types.h>

// Whether the process and all its descendants are stopped by a signal or in a frozen cgroup. False
// if /proc does not show that, or if they have more than 1,024 threads.
bool frozen_is_tree(pid_t root);

#endif
