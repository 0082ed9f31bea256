// SPDX-License-Identifier: MIT
// Executes the actions that a sequence (sequence.h) asks for, and logs its findings. An action that
// may block runs in a child process, so that the addresses are renewed meanwhile.
#ifndef SERVICE_HOST_SERVE_EXECUTOR_H
#define SERVICE_HOST_SERVE_EXECUTOR_H

#include "service.h"
#include "service/host/watchdog/watchdog.h"

#include <signal.h>

struct executor {
    struct service *service;
    struct resource *resources; // one for each item of the sequence
    struct sequence sequence;
    struct watchdog watchdog;
    double unmount_s;      // how long a former leader may need for its disks (rule L12)
    unsigned version;      // of the service's definition
    int64_t epoch;         // with which the command was defined
    bool defers_resources; // executor_update() applies all but the list of resources
    bool has_grace;        // the service sets `grace`
    struct worker {
        pid_t pid; // 0: none
        int64_t deadline_ns;
    } workers[SEQUENCE_ITEMS_MAX];
};

// Blocks SIGCHLD, SIGPIPE and the termination signals, which executor_wait() then receives.
void executor_init(struct executor *executor, struct service *service, enum sequence_mode mode);

// Applies a changed definition or epoch. The leader restarts from the first resource that differs.
void executor_update(struct executor *executor);

// Starts the actions that are due. Returns the time of the next call.
int64_t executor_run(struct executor *executor);

// Waits until `until_ns`, the end of an action or a signal, but at most a quarter second. Returns
// whether a termination signal has arrived. If the child `*child` has ended, sets `*child` to 0.
bool executor_wait(struct executor *executor, int64_t until_ns, pid_t *child);

// Aborts the monitors in progress, and returns whether any other action remains.
bool executor_cancel_monitors(struct executor *executor);

bool executor_is_busy(const struct executor *executor);

// Frees the definitions. On a standby, also releases the resources.
void executor_close(struct executor *executor);

#endif
