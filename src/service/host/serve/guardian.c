// SPDX-License-Identifier: MIT
#include "guardian.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

// Whether no process is left that could stop the resource and dismiss its guardian.
static bool is_abandoned(const struct service *service)
{
    return kill(service->standby_pid, 0) != 0 && !service_is_locked_by_other(service, LOCK_KEEPER);
}

// The guardian takes its name only after the start. An unfinished start is thus killed with the
// keeper, and cannot complete after the standby process has found the resource stopped.
static _Noreturn void guard(struct service *service, struct resource *resource, int result_fd)
{
    sigset_t child;
    sigemptyset(&child);
    sigaddset(&child, SIGCHLD); // blocked by the executor
    prctl(PR_SET_NAME, "actorctl");
    prctl(PR_SET_CHILD_SUBREAPER, 1);
    cgroup_leave();
    resource->guardian = getpid();
    unsigned char result = (unsigned char)resource->kind->start(resource);
    service->action_group = 0;
    prctl(PR_SET_NAME, GUARDIAN_NAME);
    (void)!write(result_fd, &result, sizeof result);
    close(result_fd);
    while (resource->guardian == getpid() && !is_abandoned(service)) {
        sigtimedwait(&child, NULL, &(struct timespec){.tv_sec = 2});
        while (waitpid(-1, NULL, WNOHANG) > 0) {
        }
    }
    _exit(0);
}

enum resource_status guardian_start(struct service *service, struct resource *resource)
{
    int ends[2];
    unsigned char result = 0;
    pid_t pid = pipe2(ends, O_CLOEXEC) == 0 ? fork() : -1;
    if (pid < 0) {
        return resource_explain(resource, RESOURCE_FAILED, "%s", strerror(errno));
    }
    if (pid == 0) {
        close(ends[0]);
        guard(service, resource, ends[1]);
    }
    close(ends[1]);
    ssize_t len = read(ends[0], &result, sizeof result);
    close(ends[0]);
    if (len <= 0) {
        raise(SIGKILL); // the executor then ends the rest of the start
    }
    return (enum resource_status)result;
}

// SIGCHLD wakes the guardian, and is harmless if another process has got a killed guardian's pid.
void guardian_dismiss(struct resource *resource)
{
    pid_t pid = resource->guardian;
    if (pid != 0) {
        resource->guardian = 0;
        kill(pid, SIGCHLD);
    }
}
