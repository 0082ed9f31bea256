// SPDX-License-Identifier: MIT
#include "service_manager.h"

#include <stdlib.h>
#include <unistd.h>

bool service_manager_is_present(void)
{
    // The variable is missing in a login session, and the directory in a unit with its own root.
    return getenv("INVOCATION_ID") != NULL || access("/run/systemd/system", F_OK) == 0;
}

bool service_manager_has_pid(pid_t pid)
{
    // In a container, process 1 may be a script that signals only some processes.
    if (pid == 1 && service_manager_is_present()) {
        return true;
    }

    const char *manager = getenv("MANAGERPID");
    return manager != NULL && pid > 0 && strtol(manager, NULL, 10) == pid;
}
