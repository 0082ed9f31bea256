// SPDX-License-Identifier: MIT
// `actorctl unit`: validates the systemd unit's name, and runs the unit while this node is the
// leader.
#include "ctl/client/find_socket.h"
#include "ctl/cmd/handlers.h"
#include "ctl/cmd/rest.h"
#include "ctl/run/runner.h"
#include "ctl/unit/unit_task.h"
#include "util/time_units.h"

#include <errno.h>
#include <signal.h>
#include <string.h>

static const int64_t default_grace_ns = 90 * NS_PER_S; // systemd's default TimeoutStopSec=

int cmd_unit(const struct agent *agent, const struct args *args)
{
    const char *name = args->arguments[0];
    struct run_settings settings = {.kind = ROLE_STEADY,
                                    .group = args->group,
                                    .grace_ns =
                                        args->grace_ns >= 0 ? args->grace_ns : default_grace_ns,
                                    .timeout_ns = (int64_t)(args->timeout_s * 1e9)};
    // Reject wildcards, which systemctl would expand to any number of units.
    if (name[0] == '\0' || strlen(name) >= UNIT_NAME_BYTES || strpbrk(name, "*?[") != NULL) {
        return fail(STATUS_USAGE, "give the name of one unit, such as nginx.service");
    }
    if (agent->endpoint[0] != '\0' && !agent_is_local(agent)) {
        return fail(STATUS_USAGE, "this command needs an agent on this host");
    }
    if (!unit_task_create(&settings.task, name)) {
        fprintf(stderr, "actorctl: cannot allocate shared memory: %s\n", strerror(errno));
        return RUN_ERROR;
    }
    // Reset SIGCHLD: with an inherited SIG_IGN, waitpid() could not return systemctl's status.
    signal(SIGCHLD, SIG_DFL);
    return run_task(agent, &settings);
}
