// SPDX-License-Identifier: MIT
// Recognizes systemd. Unless a unit sets KillMode=, systemd stops it by sending SIGTERM to every
// process in the unit's cgroup and below it.
#ifndef CTL_RUN_SERVICE_MANAGER_H
#define CTL_RUN_SERVICE_MANAGER_H

#include <stdbool.h>
#include <sys/types.h>

// Whether this process may be part of a unit of systemd.
bool service_manager_is_present(void);

// Whether `pid` is the systemd of the host, or that of this process's user.
bool service_manager_has_pid(pid_t pid);

#endif
