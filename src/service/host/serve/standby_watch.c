// SPDX-License-Identifier: MIT
#include "standby_watch.h"

#include "base/os/clock.h"
#include "ctl/client/find_socket.h"
#include "ctl/run/runner_registration.h"
#include "executor.h"
#include "guardian.h"
#include "resource_report.h"
#include "service/host/shards/shard_runner.h"

#include <stdio.h>
#include <sys/prctl.h>
#include <unistd.h>

// A runner is replaced after this delay, in which the agent can hand a failed service over.
#define REPLACE_NS (2 * NS_PER_S)
// `actorctl unit` waits this long before its first probe, so that a leader adopts a running unit.
#define ADOPT_NS NS_PER_S
// An obstacle is reported repeatedly, because the agent may have restarted.
#define REPORT_NS (2 * NS_PER_S)
// Without a keeper, the agent is asked this often for the end of the lease.
#define RENEW_NS (NS_PER_S / 2)
// A request to a frozen agent blocks for a second, which would delay the stops that avert a reset.
#define BLOCKED_NS (9 * NS_PER_S / 10)
#define QUIET_NS (3 * NS_PER_S)

struct watch {
    struct executor executor;
    const struct agent *agent;
    const struct run_settings *settings;
    unsigned terms;    // the number of keepers that the sequence's knowledge accounts for
    int64_t probe;     // the agent's last request that the sequence has taken up
    pid_t runner;      // 0: none
    bool is_dismissed; // the runner has been sent SIGTERM; a second one would kill the service
    int64_t start_ns;  // the earliest start of the next runner
    int64_t report_ns; // when to repeat the report of an obstacle; 0: none was reported
    int64_t renew_ns, quiet_ns; // the earliest times to ask for the lease, and to send anything
    const char *watchdog_defect;
    struct resource_report resources;
    struct inspection inspection;
    bool has_confirmed; // the agent knows that the resources of the last keeper have stopped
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

// Whether the kill of a resource is unconfirmed, and no probe can tell: a command has none, and the
// manager of a unit or container may be down.
static bool has_survivor(const struct watch *watch)
{
    if (service_has_unfinished_action(watch->executor.service)) {
        return true;
    }
    bool is_blind = false;
    for (int i = 0; i < SEQUENCE_ITEMS_MAX; i++) {
        is_blind |= watch->executor.sequence.items[i].is_wanted &&
                    watch->executor.resources[i].is_unanswered;
    }
    if (is_blind && watch->terms == 0) {
        return true; // an earlier `serve` may have started it
    }
    for (int i = 0; i < SEQUENCE_ITEMS_MAX; i++) {
        struct resource *resource = &watch->executor.service->leading[i];
        if (!resource->may_run) {
            continue;
        }
        if (resource->kind == &exec_kind && watch->runner == 0) {
            resource->may_run = false; // nothing may be left to confirm it
        } else if (resource->kind == &exec_kind || (is_blind && resource->kind->fence != NULL)) {
            return true;
        }
    }
    return false;
}

// Releases what a killed keeper has left: its guardians, the watchdog and the role.
static void confirm_stop(struct watch *watch)
{
    struct service *service = watch->executor.service;
    struct watchdog *watchdog = &watch->executor.watchdog;
    service->is_stopped = !has_survivor(watch) && sequence_is_stopped(&watch->executor.sequence);
    if (!service->is_stopped || watch->has_confirmed) {
        return;
    }
    for (int i = 0; i < SEQUENCE_ITEMS_MAX; i++) {
        guardian_dismiss(&service->leading[i]);
    }
    watchdog_disarm(watchdog);
    watch->has_confirmed = resource_report_activity(&watch->executor, false);
}

// The operator may have started a resource since its last probe (rule G5).
static void follow_probe_request(struct watch *watch)
{
    struct service *service = watch->executor.service;
    struct sequence *sequence = &watch->executor.sequence;
    if (watch->probe != service->view.probe) {
        watch->probe = service->view.probe;
        executor_cancel_monitors(&watch->executor);
        sequence_probe_again(sequence);
    }
    // Neither a manager that does not respond nor a broken OCF agent may hold the start back,
    // unless this host has started the resource.
    bool has_started = watch->terms > 0 && !watch->has_confirmed;
    service->is_inconclusive = !has_started && sequence_is_inconclusive(sequence);
    bool has_ended =
        sequence_is_probed(sequence) && (sequence_is_idle(sequence) || service->is_inconclusive);
    if (has_ended || sequence_is_stopped(sequence)) {
        service->probed = watch->probe;
    }
}

// Probes and stops resources, unless a keeper has or wants them. Returns the time of the next call.
static int64_t watch_resources(struct watch *watch)
{
    struct executor *executor = &watch->executor;
    const struct service *service = executor->service;
    int64_t next_ns = INT64_MAX;
    // A resource that a reload has removed must stay known here until it has stopped.
    bool is_probed = watch->terms == service->terms && sequence_is_probed(&executor->sequence);
    executor->defers_resources =
        service->terms > 0 && !is_probed && service->applied != service->version;
    if (!watchdog_is_armed(&executor->watchdog) || service->applied == service->version) {
        executor_update(executor);
    }
    if (service_is_locked_by_other(service, LOCK_KEEPER)) {
        executor_cancel_monitors(executor);
    } else if (service_lock(service, LOCK_RESOURCES)) {
        if (watch->terms != service->terms) {
            watch->terms = service->terms;
            watch->has_confirmed = false;
            sequence_forget(&executor->sequence);
        }
        follow_probe_request(watch);
        // What a lost lease has left is stopped despite a pause.
        executor->service->is_paused = watch->runner != 0 && service->view.is_paused &&
                                       sequence_is_stopped(&executor->sequence);
        if (service->is_paused) {
            executor_cancel_monitors(executor);
        } else {
            next_ns = executor_run(executor);
        }
        confirm_stop(watch);
    }
    if (!executor_is_busy(executor)) {
        service_unlock(service, LOCK_RESOURCES);
    }
    return next_ns;
}

static void watch_runner(struct watch *watch)
{
    const struct sequence *sequence = &watch->executor.sequence;
    // A runner that leaves wakes a suspended keeper, and keeps the role until the service has
    // stopped.
    bool is_wanted = watch->settings != NULL && !watch->is_exiting &&
                     watch->watchdog_defect == NULL && sequence_find_absent(sequence) < 0 &&
                     !watch->resources.is_keeper_frozen;
    if (watch->runner != 0) {
        watch->start_ns = clock_boottime_ns() + REPLACE_NS;
        if (!is_wanted && !watch->is_dismissed) {
            watch->is_dismissed = true;
            kill(watch->runner, SIGTERM);
        }
    } else if (is_wanted && sequence_is_probed(sequence) && watch->inspection.is_tested &&
               clock_boottime_ns() >= watch->start_ns) {
        pid_t pid = fork_dependent();
        if (pid == 0) {
            prctl(PR_SET_NAME, "actorctl");
            struct run_settings settings = *watch->settings;
            settings.is_address = sequence_find_type(sequence, ITEM_ADDRESSES) != NULL;
            _exit(run_task(watch->agent, &settings));
        }
        watch->runner = pid > 0 ? pid : 0;
        watch->is_dismissed = false;
    }
}

// Tells the agent which resource keeps this host from running the service.
static void report_obstacle(struct watch *watch)
{
    const struct executor *executor = &watch->executor;
    int index = watch->is_exiting ? -1 : sequence_find_absent(&executor->sequence);
    bool has_obstacle = index >= 0 || (!watch->is_exiting && watch->watchdog_defect != NULL);
    // A probe in progress has cleared the resource's cause.
    if (watch->settings == NULL || (index >= 0 && executor->workers[index].pid != 0) ||
        (has_obstacle ? clock_boottime_ns() < watch->report_ns : watch->report_ns == 0)) {
        return;
    }
    char cause[RESOURCE_NAME_BYTES + RESOURCE_CAUSE_BYTES + 64], error_text[ERROR_MAX_BYTES];
    struct agent agent = *watch->agent;
    if (index >= 0) {
        const struct resource *resource = &executor->resources[index];
        snprintf(cause, sizeof cause, "%s %s cannot run (%s)", resource->kind->name, resource->name,
                 resource->cause);
    } else if (has_obstacle) {
        snprintf(cause, sizeof cause, "its watchdog cannot be used (%s)", watch->watchdog_defect);
    }
    if (agent.endpoint[0] != '\0' || find_socket(&agent, NULL, error_text)) {
        runner_registration_obstacle(&agent, has_obstacle ? cause : NULL);
    }
    watch->report_ns = has_obstacle ? clock_boottime_ns() + REPORT_NS : 0;
}

// The lease may outlast the keeper and the runner, and a keeper may be suspended.
static void follow_lease(struct watch *watch)
{
    const struct service *service = watch->executor.service;
    const struct watchdog *watchdog = &watch->executor.watchdog;
    if (service_is_locked_by_other(service, LOCK_RESOURCES)) {
        watchdog_renew(watchdog, service->is_admitted ? service->view.until_ns : 0);
    } else if (watchdog_is_armed(watchdog) && clock_boottime_ns() >= watch->renew_ns) {
        watch->renew_ns = clock_boottime_ns() + RENEW_NS;
        watch->has_confirmed = false;
        resource_report_activity(&watch->executor, true);
    }
}

static void report_to_agent(struct watch *watch)
{
    struct executor *executor = &watch->executor;
    int64_t begun_ns = clock_boottime_ns();
    if (begun_ns < watch->quiet_ns) {
        return;
    }
    follow_lease(watch);
    if (clock_boottime_ns() - begun_ns < BLOCKED_NS) {
        resource_report_update(&watch->resources, executor->service, &watch->inspection,
                               watchdog_timeout_s(&executor->watchdog));
    }
    if (watchdog_is_armed(&executor->watchdog) && clock_boottime_ns() - begun_ns >= BLOCKED_NS) {
        watch->quiet_ns = clock_boottime_ns() + QUIET_NS;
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

static bool lock_instance(const struct service *service)
{
    bool is_locked = service_lock(service, LOCK_INSTANCE);
    if (!is_locked) {
        service_log(service, "another `actorctl serve` runs this service; stop that one first");
    }
    return is_locked;
}

static int run_standby(struct watch *watch)
{
    struct executor *executor = &watch->executor;
    int64_t next_ns = 0, first_ns = watch->settings == NULL ? clock_boottime_ns() + ADOPT_NS : 0;
    if (!lock_instance(executor->service)) {
        return RUN_ERROR;
    }
    // systemd kills the feeder with this process, so the device must be disarmed first.
    while (watchdog_tend(&executor->watchdog) || !is_done(watch)) {
        watch->is_exiting |= executor_wait(executor, next_ns, &watch->runner);
        next_ns = clock_boottime_ns() >= first_ns ? watch_resources(watch) : first_ns;
        // The agent learns of a failed test before it gets a runner.
        if (watch->settings != NULL) {
            inspection_update(&watch->inspection, executor->service, watch->resources.is_up);
            watch->watchdog_defect = watchdog_defect(&executor->watchdog);
            report_to_agent(watch);
        }
        watch_runner(watch);
        report_obstacle(watch);
    }
    executor_cancel_monitors(executor);
    executor_close(executor);
    inspection_close(&watch->inspection);
    if (watch->settings != NULL) {
        resource_report_end(watch->agent);
    }
    return 0;
}

pid_t standby_watch_start_shards(const struct service *service, const struct agent *agent,
                                 json_t *command)
{
    pid_t pid = fork_dependent();
    if (pid != 0) {
        return pid;
    }
    const struct resource resource = {.definition = command};
    const struct run_settings settings = {
        .group = agent->group,
        .grace_ns = (int64_t)(json_number_value(json_object_get(command, "grace")) * 1e9),
        .task = {.run = resource_run_command, .context = &resource}};
    const char *text = resource_text(&resource, "shards");
    struct shard_layout layout;
    if (!lock_instance(service) || shard_layout_parse(&layout, text) != NULL) {
        _exit(RUN_ERROR);
    }
    if (run_shards(agent, &settings, &layout, text, resource_text(&resource, "name")) != 0) {
        sleep(REPLACE_NS / NS_PER_S);
    }
    _exit(0); // an error would end the other groups' services
}

pid_t standby_watch_start(struct service *service, const struct agent *agent,
                          const struct run_settings *settings)
{
    pid_t pid = fork_dependent();
    if (pid == 0) {
        struct watch watch = {.agent = agent, .settings = settings};
        prctl(PR_SET_NAME, "actorctl-probe");
        service->standby_pid = getpid();
        service->agent = agent;
        executor_init(&watch.executor, service, SEQUENCE_STANDBY);
        _exit(run_standby(&watch));
    }
    return pid;
}
