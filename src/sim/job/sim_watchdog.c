// SPDX-License-Identifier: MIT
// A simulated host's shared disk, which stays mounted until a stop succeeds, and its watchdog. The
// decisions are those of service/rules/feeding.c and service/rules/succession.c.
#include "job_host.h"

#include "base/util/watchdog_times.h"

#include <sys/param.h>

#define POLL_NS (NS_PER_S / 4)

static int timeout_s(const struct host *host)
{
    return host->fleet->config.watchdog_s[host->number];
}

// --- The agent -----------------------------------------------------------------------------------

// The report travels as PLACER_OTHER_EVENT, which agents never send otherwise.
void sim_watchdog_step(struct host *host, struct succession_input input)
{
    struct service_state *service = &host->agent.service;
    struct job_election *election = host->fleet->election;
    uint64_t heir =
        succession_step(&service->succession, input, service->is_active, host->fleet->now_ns);
    if (heir != 0) {
        host_trace(host, "reports a clean stop", "");
        election->tell(election, host->number,
                       &(struct placer_input){PLACER_OTHER_EVENT, .epoch = heir, .failures = 1});
    }
}

void sim_watchdog_follow(struct host *host, const struct placer_input *event)
{
    struct succession_input input = {.epoch = event->epoch,
                                     .until_ns = event->until_ns,
                                     .timeout_s = event->announcement.condition.watchdog_s};
    if (event->type == PLACER_STEADY) {
        input.type = SUCCESSION_STEADY;
    } else if (event->type == PLACER_UNSTEADY) {
        input.type = SUCCESSION_UNSTEADY;
    } else if (event->type == PLACER_OTHER_LEADER) {
        input.type = SUCCESSION_OTHER_LEADER;
    } else if (event->type == PLACER_ANNOUNCEMENT) {
        input.type = SUCCESSION_TIMEOUT;
    } else if (event->type == PLACER_OTHER_EVENT && event->failures == 1) {
        input.type = SUCCESSION_CLEAN_STOP;
    } else {
        return;
    }
    sim_watchdog_step(host, input);
}

// --- `actorctl serve` ----------------------------------------------------------------------------

static void renew(struct host *host, int64_t until_ns)
{
    host->watchdog.facts.until_ns = MAX(host->watchdog.facts.until_ns, until_ns);
}

// As resource_report_activity().
static bool report_activity(struct host *host, bool is_active)
{
    struct service_state *service = &host->agent.service;
    if (!host->agent.is_running || host->agent.is_frozen) {
        return false;
    }
    if (service->is_active != is_active) {
        service->is_active = is_active;
        service->watchdog_s = timeout_s(host);
        sim_watchdog_step(
            host, (struct succession_input){SUCCESSION_TIMEOUT, .timeout_s = timeout_s(host)});
        host_wake_at(host, host->fleet->now_ns);
    }
    renew(host, service->succession.until_ns);
    return !succession_must_wait(&service->succession, host->fleet->now_ns);
}

bool sim_watchdog_admit(struct part *part)
{
    struct host *host = part->host;
    struct sim_watchdog *watchdog = &host->watchdog;
    if (timeout_s(host) == 0) {
        return true;
    }
    watchdog->unmount_ns = 0;
    part->task.is_admitted = part->task.is_admitted || report_activity(host, true);
    host_wake_at(host, host->fleet->now_ns + POLL_NS);
    if (!part->task.is_admitted) {
        return part->task.sequence.mode != SEQUENCE_LEADING;
    }
    renew(host, part->runner.role.until_ns);
    watchdog->facts.is_stuck = sequence_find_stuck(&part->task.sequence, host->fleet->now_ns) >= 0;
    if (!watchdog->facts.is_active) {
        watchdog->facts.is_active = true;
        host_wake_at(host, host->fleet->now_ns);
    }
    return watchdog->reset_ns == JOB_NEVER || !sequence_is_idle(&part->task.sequence) ||
           part->task.sequence.mode != SEQUENCE_LEADING;
}

void sim_watchdog_mount(struct host *host)
{
    struct fleet *fleet = host->fleet;
    for (int i = 0; i < fleet->config.hosts; i++) {
        fleet->fencing.overlaps += i != host->number && fleet->hosts[i].watchdog.is_mounted;
    }
    host->watchdog.is_mounted = timeout_s(host) > 0;
}

// The standby process stops what a keeper has left, and confirms the stop.
static void clean_up(struct host *host)
{
    struct sim_watchdog *watchdog = &host->watchdog;
    int64_t now_ns = host->fleet->now_ns;
    if (watchdog->is_mounted && watchdog->unmount_ns == 0) {
        watchdog->unmount_ns = now_ns + MIN(watchdog->stop_ns, DISK_TIMEOUT_NS);
    }
    if (watchdog->is_mounted && host_is_due(host, watchdog->unmount_ns)) {
        watchdog->is_mounted = watchdog->stop_ns > DISK_TIMEOUT_NS;
        watchdog->facts.is_stuck = watchdog->is_mounted;
    }
    watchdog->facts.is_active = watchdog->is_mounted;
    report_activity(host, watchdog->is_mounted);
}

// --- The device ----------------------------------------------------------------------------------

bool sim_watchdog_run(struct host *host)
{
    struct sim_watchdog *watchdog = &host->watchdog;
    struct fleet *fleet = host->fleet;
    if (timeout_s(host) == 0 || host_has(host, FAULT_POWER)) {
        return false;
    }
    // Here a pause stands for a kernel that hangs, while the device and the disk keep working.
    bool is_awake = !host_has(host, FAULT_PAUSE) && host_is_due(host, watchdog->killed_until_ns);
    if (is_awake && !host->parts[PART_JOB].supervisor.is_busy) {
        clean_up(host);
    }
    enum feeding decision =
        is_awake ? feeding_decide(&watchdog->facts, fleet->now_ns) : FEEDING_EXPIRED;
    if (decision <= FEEDING_FEED) {
        watchdog->is_open = decision == FEEDING_FEED;
        watchdog->reset_ns = watchdog->is_open ? JOB_NEVER : 0;
        host_is_due(host, watchdog->facts.until_ns + WATCHDOG_ALLOWANCE_NS);
        return false;
    }
    watchdog->reset_ns = MIN(watchdog->reset_ns, fleet->now_ns + timeout_s(host) * NS_PER_S);
    if (watchdog->reset_ns == 0 || !host_is_due(host, watchdog->reset_ns)) {
        return false;
    }
    host_trace(host, "the watchdog resets the host", "");
    fleet->fencing.resets++;
    fleet->fencing.needless_resets += is_awake && !watchdog->is_mounted;
    return true;
}

void fleet_set_unmount(struct fleet *fleet, int host, int64_t span_ns)
{
    fleet->hosts[host].watchdog.stop_ns = span_ns;
}

// Linux restarts the timer when the device is closed.
void fleet_kill_feeder(struct fleet *fleet, int number, int64_t span_ns)
{
    struct host *host = &fleet->hosts[number];
    host_trace(host, "the feeder is killed", "");
    if (host->watchdog.is_open) {
        host->watchdog.reset_ns = fleet->now_ns + timeout_s(host) * NS_PER_S;
    }
    host->watchdog.is_open = false;
    host->watchdog.killed_until_ns = fleet->now_ns + span_ns;
    host_wake_at(host, fleet->now_ns);
}

struct fencing_tally fleet_fencing(const struct fleet *fleet)
{
    return fleet->fencing;
}
