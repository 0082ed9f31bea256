// SPDX-License-Identifier: MIT
// Kills the workload of a systemd unit without systemd, which may be busy.
#ifndef SERVICE_HOST_UNIT_UNIT_CGROUP_H
#define SERVICE_HOST_UNIT_UNIT_CGROUP_H

#include <sys/types.h>

// Kills all processes in the cgroup at `directory` and below. Unless `stop_pid` is 0, spares that
// stop command and the session that systemd has given it.
void unit_cgroup_kill(const char *directory, pid_t stop_pid);

#endif
