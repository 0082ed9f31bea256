// SPDX-License-Identifier: MIT
// `actorctl unit`: validates the systemd unit's name, and runs the unit while this node is the
// leader.
#include "base/util/time_units.h"
#include "ctl/client/find_socket.h"
#include "ctl/cmd/handlers.h"
#include "ctl/cmd/rest.h"
#include "ctl/run/runner.h"
#include "keeper.h"
#include "standby_watch.h"

#include <errno.h>
#include <signal.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>

static const int64_t default_grace_ns = 90 * NS_PER_S; // systemd's default TimeoutStopSec=

// Returns a service whose only resource is the unit, or NULL after logging an error.
static struct service *service_of(const char *name, int64_t grace_ns)
{
    int lock_fd = memfd_create("locks", MFD_CLOEXEC);
    json_t *definition = json_pack("{s:f, s:[{s:s, s:s, s:b}]}", "grace", (double)grace_ns / 1e9,
                                   "resources", "kind", "unit", "name", name, "tied", true);
    struct service *service = NULL;
    if (lock_fd < 0 || definition == NULL) {
        fail(RUN_ERROR, "cannot watch %s: %s", name,
             lock_fd < 0 ? strerror(errno) : "the name is not UTF-8");
    } else if ((service = service_new(NULL, lock_fd)) != NULL) {
        service_define(service, definition);
    }
    json_decref(definition);
    return service;
}

int cmd_unit(const struct agent *agent, const struct args *args)
{
    const char *name = args->arguments[0];
    struct run_settings settings = {.kind = ROLE_STEADY,
                                    .command = "unit",
                                    .subject = name,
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
    struct service *service = service_of(name, settings.grace_ns);
    if (service == NULL) {
        return RUN_ERROR;
    }
    // Reset SIGCHLD: with an inherited SIG_IGN, waitpid() could not return systemctl's status.
    signal(SIGCHLD, SIG_DFL);
    pid_t standby = standby_watch_start(service, NULL, NULL);
    if (standby < 0) {
        return fail(RUN_ERROR, "cannot start a process: %s", strerror(errno));
    }
    settings.task = keeper_task(service);
    int status = run_task(agent, &settings);
    if (waitpid(standby, NULL, WNOHANG) == 0) {
        kill(standby, SIGKILL);
        waitpid(standby, NULL, 0);
    }
    return status;
}
