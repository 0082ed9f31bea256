// SPDX-License-Identifier: MIT
#include "standby_watch.h"

#include "executor.h"
#include "os/clock.h"

#include <sys/prctl.h>
#include <unistd.h>

// A runner is replaced after this delay, in which the agent can hand a failed service over.
#define REPLACE_NS (2 * NS_PER_S)
// `actorctl unit` waits this long before its first probe, so that a leader adopts a running unit.
#define ADOPT_NS NS_PER_S

struct watch {
    struct executor executor;
    const struct agent *agent;
    const struct run_settings *settings;
    unsigned terms;    // the number of keepers that the sequence's knowledge accounts for
    pid_t runner;      // 0: none
    bool is_dismissed; // the runner has been sent SIGTERM; a second one would kill the service
    int64_t start_ns;  // the earliest start of the next runner
    bool is_exiting;
};

// Forks a child that gets SIGTERM when this process ends, and no signals from a terminal.
static pid_t fork_dependent(void)
{
    pid_t parent = getpid(), pid = fork();
    if (pid == 0) {
        setsid();
        prctl(PR_SET_PDEATHSIG, SIGTERM);
        if (getppid() != parent) {
            _exit(0);
        }
    }
    return pid;
}

// Probes and stops resources, unless a keeper has or wants them. Returns the time of the next call.
static int64_t watch_resources(struct watch *watch)
{
    struct executor *executor = &watch->executor;
    const struct service *service = executor->service;
    int64_t next_ns = INT64_MAX;
    executor_update(executor);
    if (service_is_locked_by_other(service, LOCK_KEEPER)) {
        executor_cancel_monitors(executor);
    } else if (service_lock(service, LOCK_RESOURCES)) {
        if (watch->terms != service->terms) {
            watch->terms = service->terms;
            sequence_forget(&executor->sequence);
        }
        next_ns = executor_run(executor);
    }
    if (!executor_is_busy(executor)) {
        service_unlock(service, LOCK_RESOURCES);
    }
    return next_ns;
}

static void watch_runner(struct watch *watch)
{
    const struct sequence *sequence = &watch->executor.sequence;
    bool is_wanted = watch->settings != NULL && !watch->is_exiting && sequence_may_lead(sequence);
    if (watch->runner != 0) {
        watch->start_ns = clock_boottime_ns() + REPLACE_NS;
        if (!is_wanted && !watch->is_dismissed) {
            watch->is_dismissed = true;
            kill(watch->runner, SIGTERM);
        }
    } else if (is_wanted && sequence_is_probed(sequence) &&
               clock_boottime_ns() >= watch->start_ns) {
        pid_t pid = fork_dependent();
        if (pid == 0) {
            prctl(PR_SET_NAME, "actorctl");
            struct run_settings settings = *watch->settings;
            settings.is_address = sequence_addresses(sequence) != NULL;
            _exit(run_task(watch->agent, &settings));
        }
        watch->runner = pid > 0 ? pid : 0;
        watch->is_dismissed = false;
    }
}

// Before the exit, the resources are probed once more, because the keeper may have been killed.
static bool is_done(const struct watch *watch)
{
    const struct sequence *sequence = &watch->executor.sequence;
    return watch->is_exiting &&
           (watch->settings == NULL ||
            (watch->runner == 0 && watch->terms == watch->executor.service->terms &&
             sequence_is_probed(sequence) && sequence_is_idle(sequence)));
}

static int run_standby(struct watch *watch)
{
    struct executor *executor = &watch->executor;
    int64_t next_ns = 0, first_ns = watch->settings == NULL ? clock_boottime_ns() + ADOPT_NS : 0;
    if (!service_lock(executor->service, LOCK_INSTANCE)) {
        service_log(executor->service,
                    "another `actorctl serve` runs this service; stop that one first");
        return RUN_ERROR;
    }
    while (!is_done(watch)) {
        watch->is_exiting |= executor_wait(executor, next_ns, &watch->runner);
        next_ns = clock_boottime_ns() >= first_ns ? watch_resources(watch) : first_ns;
        watch_runner(watch);
    }
    executor_cancel_monitors(executor);
    executor_close(executor);
    return 0;
}

pid_t standby_watch_start(struct service *service, const struct agent *agent,
                          const struct run_settings *settings)
{
    pid_t pid = fork_dependent();
    if (pid == 0) {
        struct watch watch = {.agent = agent, .settings = settings};
        prctl(PR_SET_NAME, "actorctl-probe");
        executor_init(&watch.executor, service, SEQUENCE_STANDBY);
        _exit(run_standby(&watch));
    }
    return pid;
}
