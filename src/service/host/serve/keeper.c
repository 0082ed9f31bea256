// SPDX-License-Identifier: MIT
#include "keeper.h"

#include "base/os/clock.h"
#include "executor.h"
#include "resource_report.h"

#include <sys/prctl.h>

enum { LOCK_POLL_NS = 5000000, WAIT_POLL_DIVISOR = 64 };

// The standby process starts and wakes the feeder.
static void wake_standby(const struct executor *executor)
{
    if (executor->watchdog.slot != NULL) {
        kill(executor->service->standby_pid, SIGCHLD);
    }
}

static void log_armed(const struct executor *executor)
{
    const struct watchdog *watchdog = &executor->watchdog;
    int granted_s = watchdog_granted_s(watchdog);
    service_log(executor->service,
                "/dev/watchdog%d is armed: a stop that fails beyond `grace` resets this host",
                watchdog->table->device);
    if (granted_s < watchdog->timeout_s) {
        service_log(executor->service,
                    "/dev/watchdog%d grants only %d s instead of %d s, so a slower stop after a "
                    "lost lease resets this host; lower `timeout`, or use another device",
                    watchdog->table->device, granted_s, watchdog->timeout_s);
    }
}

// Returns whether the watchdog is armed, or not needed. A reload may add or remove it at any time.
static bool arm(struct executor *executor)
{
    char error[FEEDER_TEXT_BYTES] = "";
    bool was_confirmed = executor->watchdog.is_confirmed;
    watchdog_renew(&executor->watchdog, executor->service->view.until_ns);
    if (executor->sequence.mode != SEQUENCE_LEADING || watchdog_arm(&executor->watchdog, error)) {
        if (executor->watchdog.is_confirmed && !was_confirmed) {
            log_armed(executor);
        }
        return true;
    }
    if (error[0] != '\0') {
        service_log(executor->service, "/dev/watchdog%d cannot be armed (%s): giving up the role",
                    executor->watchdog.device, error);
        executor->sequence.mode = SEQUENCE_STOPPING;
        executor->sequence.has_failed = true;
    }
    wake_standby(executor);
    return false;
}

static int keep(const void *context)
{
    struct service *service = (struct service *)context;
    struct executor executor;
    pid_t none = 0;
    bool has_resources = false, was_stopped = false;
    int64_t begun_ns = clock_boottime_ns();
    service->is_admitted = false;
    prctl(PR_SET_NAME, "actorctl-keep");
    service->view.failure.time_ns = 0;
    executor_init(&executor, service, SEQUENCE_LEADING);
    while (executor.sequence.mode == SEQUENCE_LEADING || !sequence_is_idle(&executor.sequence)) {
        service->unanswered = 0;
        // The standby process may still be stopping a resource.
        if (!has_resources && service_lock(service, LOCK_KEEPER) &&
            service_lock(service, LOCK_RESOURCES)) {
            has_resources = true;
            service->terms++;
            was_stopped = atomic_exchange(&service->is_stopped, false);
        }
        if (has_resources) {
            executor_update(&executor);
        }
        if (executor.version != 0 && !service->is_admitted) {
            service->is_admitted = resource_report_activity(&executor, true);
            begun_ns = service->is_admitted ? clock_boottime_ns() : begun_ns; // poll fast again
        }
        int64_t now_ns = clock_boottime_ns();
        int64_t next_ns = now_ns + LOCK_POLL_NS + (now_ns - begun_ns) / WAIT_POLL_DIVISOR;
        if (service->is_admitted && arm(&executor)) {
            sequence_pause(&executor.sequence, service->view.is_paused);
            executor_update(&executor); // applies a reload that the pause has deferred
            executor.sequence.keeps_addresses = service->view.keeps_addresses;
            next_ns = executor_run(&executor);
            service->is_paused = !sequence_is_managed(&executor.sequence);
            const struct item *addresses = sequence_find_type(&executor.sequence, ITEM_ADDRESSES);
            service->view.has_addresses = addresses == NULL || addresses->phase == PHASE_ACTIVE;
        }
        bool is_done =
            executor.sequence.mode != SEQUENCE_LEADING && sequence_is_idle(&executor.sequence);
        if (!is_done && executor_wait(&executor, next_ns, &none)) {
            executor.sequence.mode = SEQUENCE_STOPPING;
        }
    }
    // Resources that were active before this keeper are left to the standby process.
    if (was_stopped) {
        service->is_stopped = true;
        watchdog_disarm(&executor.watchdog);
        wake_standby(&executor);
        resource_report_activity(&executor, false);
    }
    executor_close(&executor);
    return executor.sequence.has_failed ? 1 : 0;
}

// Kills what a killed keeper has left. The standby process then stops the remaining resources.
static void kill_resources(const void *context)
{
    struct resource *resources = ((struct service *)context)->leading;
    for (int i = SEQUENCE_ITEMS_MAX - 1; i >= 0; i--) {
        if (resources[i].may_run && resources[i].kind->halt != NULL) {
            resources[i].kind->halt(&resources[i]);
        }
    }
    for (int i = SEQUENCE_ITEMS_MAX - 1; i >= 0; i--) {
        if (resources[i].may_run &&
            (resources[i].kind->fence == NULL || resources[i].kind->fence(&resources[i]))) {
            resources[i].may_run = false;
        }
    }
}

struct task keeper_task(struct service *service)
{
    return (struct task){.run = keep,
                         .clean_up = kill_resources,
                         .context = service,
                         .view = &service->view,
                         .stops_descendants = true};
}
