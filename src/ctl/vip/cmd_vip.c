// SPDX-License-Identifier: MIT
// `actorctl vip`: checks the address and the network device, and holds the floating IP address
// while this node is the leader.
#include "ctl/client/find_socket.h"
#include "ctl/cmd/handlers.h"
#include "ctl/cmd/rest.h"
#include "ctl/run/runner.h"
#include "neighbors.h"
#include "vip_task.h"

#include <errno.h>
#include <net/if.h>
#include <signal.h>
#include <string.h>
#include <sys/wait.h>
#include <time.h>

static const struct timespec device_poll = {.tv_nsec = 300000000}, retry_delay = {.tv_sec = 1};

static bool parse_arguments(struct vip *vip, char *const *arguments)
{
    *vip = (struct vip){.text = arguments[0], .device = arguments[1]};
    const char *problem = ip_prefix_parse(&vip->address, vip->text);
    if (problem == NULL && (vip->device[0] == '\0' || strlen(vip->device) >= IF_NAMESIZE)) {
        problem = "a device name must have 1 to 15 bytes";
    }
    if (problem != NULL) {
        vip_log(vip, problem, 0);
    }
    return problem == NULL;
}

static bool report_error(const struct vip *vip, const char *what, int error)
{
    vip_log(vip, what, error);
    if (error == -EPERM) {
        fail(STATUS_REFUSED, "run this command as root, or with CAP_NET_ADMIN and CAP_NET_RAW");
    }
    return false;
}

// Checks at start-up for errors that would otherwise appear only at a failover. Removing the
// address both tests for the needed privileges and clears an address left behind by a killed
// actorctl.
static bool prepare(struct vip *vip)
{
    struct netdev device;
    int error = netdev_find(&device, vip->device);
    if (error != 0) {
        return report_error(vip, "cannot find the device (see `ip link`)", error);
    }
    error = netdev_check_unused(&vip->address);
    if (error == -EEXIST) {
        return report_error(
            vip,
            "this host is configured with that address; choose an unused address, or "
            "remove it with `ip address delete`",
            0);
    }
    if (error == 0) {
        error = netdev_remove_address(&device, &vip->address);
    }
    if (error == 0 && vip->address.family == AF_INET && !ip_prefix_is_host(&vip->address)) {
        error = netdev_keep_secondaries(&device);
    }
    if (error != 0) {
        return report_error(vip, "cannot change the addresses of the device", error);
    }
    vip->announcer = neighbors_open(&vip->address);
    return vip->announcer >= 0 ||
           report_error(vip, "cannot open a socket for ARP or IPv6 neighbor announcements",
                        vip->announcer);
}

// Waits until the network device exists and is up. Returns false if a termination signal arrives
// first.
static bool await_device(const struct vip *vip, const sigset_t *exits)
{
    struct netdev device;
    for (bool has_logged = false; netdev_find(&device, vip->device) != 0 || !device.is_up;
         has_logged = true) {
        if (!has_logged) {
            vip_log(vip, "waiting for the device to come up", 0);
        }
        if (sigtimedwait(exits, NULL, &device_poll) > 0) {
            return false;
        }
    }
    return true;
}

// Runs the task that holds the address, but only while the device is up. While the device is down,
// this process is not registered with the agent, so the group prefers other nodes as leader.
static int follow_while_up(const struct agent *agent, const struct run_settings *settings,
                           const struct vip *vip)
{
    sigset_t exits;
    sigemptyset(&exits);
    sigaddset(&exits, SIGTERM);
    sigaddset(&exits, SIGINT);
    sigaddset(&exits, SIGHUP);
    sigaddset(&exits, SIGQUIT);
    sigprocmask(SIG_BLOCK, &exits, NULL);
    while (await_device(vip, &exits)) {
        int status = run_task(agent, settings);
        if (status != VIP_UNAVAILABLE) {
            return status;
        }
        if (sigtimedwait(&exits, NULL, &retry_delay) > 0) {
            break;
        }
        while (waitpid(-1, NULL, WNOHANG) > 0) { // reap the child process that run_task() forked
        }
    }
    return STATUS_OK;
}

int cmd_vip(const struct agent *agent, const struct args *args)
{
    struct vip vip;
    if (!parse_arguments(&vip, args->arguments)) {
        return STATUS_USAGE;
    }
    if (agent->endpoint[0] != '\0' && !agent_is_local(agent)) {
        return fail(STATUS_USAGE, "this command needs an agent on this host");
    }
    const struct run_settings settings = {.kind = ROLE_STEADY,
                                          .group = args->group,
                                          .grace_ns = -1,
                                          .timeout_ns = (int64_t)(args->timeout_s * 1e9),
                                          .task = vip_task(&vip)};
    return prepare(&vip) ? follow_while_up(agent, &settings, &vip) : RUN_ERROR;
}
