// SPDX-License-Identifier: MIT
// `actorctl vip`: checks the address and the network device, and holds the floating IP address
// while this node is the leader.
#include "address_set.h"
#include "base/os/clock.h"
#include "ctl/client/find_socket.h"
#include "ctl/cmd/handlers.h"
#include "ctl/cmd/rest.h"
#include "ctl/run/runner.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <sys/param.h>
#include <sys/wait.h>
#include <time.h>

static const struct timespec device_poll = {.tv_nsec = 300000000}, retry_delay = {.tv_sec = 1};

// The task's exit status when the device is down or refuses the address (EX_UNAVAILABLE).
enum { VIP_UNAVAILABLE = 69 };

enum { STOP_POLL_NS = 5000000 }; // while the address waits for a service to stop

// Shared by the runner, the supervisor and the task, because each may have to remove the address.
struct vip {
    struct role_view view;
    struct address_set addresses;
};

static void remove_address(const void *context)
{
    address_set_remove(&((struct vip *)context)->addresses);
}

static void describe_failure(struct vip *vip)
{
    char problem[ADDRESS_PROBLEM_BYTES] = "the kernel has refused the address";
    struct task_failure failure = {.time_ns = clock_boottime_ns(), .resource = "vip"};
    failure.is_external = address_set_check(&vip->addresses, problem) != 0;
    snprintf(failure.cause, sizeof failure.cause, "%.199s", problem);
    vip->view.failure = failure;
}

static int hold_address(const void *context)
{
    struct vip *vip = (struct vip *)context;
    struct timespec pause = {0};
    int64_t next_ns = 1;
    vip->view.failure.time_ns = 0;
    sigset_t stop;
    sigemptyset(&stop);
    sigaddset(&stop, SIGTERM);
    sigprocmask(SIG_BLOCK, &stop, NULL);
    for (bool is_stopping = false; next_ns != 0;) {
        is_stopping |= sigtimedwait(&stop, NULL, &pause) == SIGTERM;
        if (is_stopping && !(vip->view.keeps_addresses && vip->view.has_addresses)) {
            break;
        }
        if (clock_boottime_ns() >= next_ns) {
            next_ns = address_set_hold(&vip->addresses, vip->view.until_ns);
            vip->view.has_addresses = next_ns != 0;
        }
        int64_t left_ns = next_ns - clock_boottime_ns();
        pause = clock_timespec(is_stopping ? STOP_POLL_NS : MAX(left_ns, 0));
    }
    remove_address(vip);
    if (next_ns != 0) {
        return 0;
    }
    describe_failure(vip);
    return VIP_UNAVAILABLE;
}

// Checks at start-up for errors that would otherwise appear only at a failover.
static bool prepare(struct vip *vip)
{
    char problem[ADDRESS_PROBLEM_BYTES];
    int error = address_set_check(&vip->addresses, problem);
    if (error == 0 || error == -ENETDOWN) {
        error = address_set_prepare(&vip->addresses, problem);
    }
    if (error != 0) {
        fail(STATUS_REFUSED, "%s", problem);
    }
    return error == 0;
}

// Waits until the network device exists and is up. Returns false if a termination signal arrives
// first.
static bool await_device(struct vip *vip, const sigset_t *exits)
{
    char problem[ADDRESS_PROBLEM_BYTES];
    for (bool has_logged = false; address_set_check(&vip->addresses, problem) != 0;
         has_logged = true) {
        if (!has_logged) {
            fail(STATUS_REFUSED, "%s", problem);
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
                           struct vip *vip)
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
    struct vip *vip = task_share_memory(sizeof *vip);
    if (vip == NULL) {
        return RUN_ERROR;
    }
    const char *problem = address_set_add(&vip->addresses, args->arguments[0], args->arguments[1]);
    if (problem != NULL) {
        return fail(STATUS_USAGE, "%s on %s: %s", args->arguments[0], args->arguments[1], problem);
    }
    if (agent->endpoint[0] != '\0' && !agent_is_local(agent)) {
        return fail(STATUS_USAGE, "this command needs an agent on this host");
    }
    const struct run_settings settings = {
        .kind = ROLE_STEADY,
        .command = "vip",
        .subject = args->arguments[0],
        .group = args->group,
        .grace_ns = -1,
        .is_address = true,
        .is_confined = true,
        .timeout_ns = (int64_t)(args->timeout_s * 1e9),
        .task = {
            .run = hold_address, .clean_up = remove_address, .context = vip, .view = &vip->view}};
    return prepare(vip) ? follow_while_up(agent, &settings, vip) : RUN_ERROR;
}
