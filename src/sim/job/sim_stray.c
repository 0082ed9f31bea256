// SPDX-License-Identifier: MIT
// A disk that the operator mounts by hand, the probes with which a simulated `actorctl serve` finds
// it, and the keeper's wait for those of other hosts (rule G5).
#include "job_host.h"

#include "base/util/time_units.h"

#define INTERVAL_NS (10 * NS_PER_S)
#define PROBE_MAX_NS NS_PER_S

void fleet_mount_by_hand(struct fleet *fleet, int number, int64_t unmount_ns)
{
    struct host *host = &fleet->hosts[number];
    host_trace(host, "the operator mounts the disk", "");
    host->stray.is_mounted = true;
    host->stray.unmount_ns = unmount_ns;
}

void sim_stray_run(struct host *host)
{
    const struct fleet *fleet = host->fleet;
    const struct orders *orders = &host->agent.orders.state;
    struct sim_stray *stray = &host->stray;
    if (!fleet->config.has_operator) {
        return;
    }
    if (stray->found_ns != 0 && host_is_due(host, stray->found_ns + stray->unmount_ns)) {
        host_trace(host, "the disk is unmounted", "");
        stray->is_mounted = false;
        stray->found_ns = stray->probe_ns = 0;
    }
    if (host->parts[PART_JOB].supervisor.is_busy) {
        stray->probe_ns = 0; // the end of a keeper is followed by a probe
        return;
    }
    if (orders->is_paused || stray->found_ns != 0) {
        return;
    }
    if (orders->probes.pending != 0 && orders->probes.pending != stray->request) {
        stray->request = orders->probes.pending;
        stray->probe_ns = fleet->now_ns + prng_between(fleet->config.prng, 1, PROBE_MAX_NS);
    }
    if (!host_is_due(host, stray->probe_ns)) {
        return;
    }
    stray->probe_ns = fleet->now_ns + INTERVAL_NS;
    if (stray->is_mounted) {
        host_trace(host, "a probe finds the disk", "");
        stray->found_ns = fleet->now_ns;
        host_wake_at(host, fleet->now_ns);
    } else if (stray->probed != stray->request) {
        stray->probed = stray->request;
        host->server.report_ns = 0;
    }
}

// A keeper that begins during a pause starts nothing. It adopts a disk that is mounted on its host.
bool sim_stray_admit(struct part *part)
{
    struct host *host = part->host;
    const struct orders *orders = &host->agent.orders.state;
    if (!host->fleet->config.has_operator || part->task.is_admitted) {
        return true;
    }
    if (part->task.sequence.mode != SEQUENCE_LEADING) {
        return true;
    }
    if (!host->agent.is_running || host->stray.found_ns != 0) {
        return false;
    }
    if (orders->probes.holds_start || orders->is_paused) {
        return false;
    }
    host->stray.is_mounted = false;
    part->task.is_admitted = true;
    return true;
}
