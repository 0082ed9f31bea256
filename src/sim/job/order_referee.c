// SPDX-License-Identifier: MIT
#include "order_referee.h"

#include "base/util/time_units.h"

#include <string.h>

#define RECORDED_NS NS_PER_S // a shorter run may end before its epoch is on disk

void order_referee_report(struct order_referee *r, enum job_violation violation, int host,
                          const char *text)
{
    if (r->verdict.counts[violation]++ == 0) {
        snprintf(r->verdict.first[violation], sizeof *r->verdict.first, "%s: %.3f %s %s",
                 job_violation_name(violation), (double)fleet_now_ns(*r->fleet) / 1e9,
                 job_host_name(host), text);
    }
}

static bool may_run(const struct mode *mode, int host)
{
    return mode->kind == MODE_RUNNING || strcmp(mode->node, job_host_name(host)) == 0;
}

static void judge_start(struct order_referee *r, const struct job_event *event)
{
    r->started_ns[event->host] = event->now_ns;
    r->last_host = event->host;
    if (!may_run(&r->confirmed, event->host)) {
        order_referee_report(r, JOB_DISOBEYED, event->host,
                             "starts the job after a confirmed stop or pause");
    }
    if (r->config->waits_for_all && !r->config->has_operator && r->is_stale[event->host]) {
        order_referee_report(r, JOB_STALE, event->host,
                             "starts the job although it has missed the last run");
    }
    memset(r->is_stale, 0, sizeof r->is_stale);
}

static void note_end(struct order_referee *r, const struct job_event *event)
{
    // A frozen job may be killed after its successor has run. That does not make it the last run.
    if (event->host != r->last_host) {
        return;
    }
    bool is_recorded = event->now_ns - r->started_ns[event->host] >= RECORDED_NS;
    for (int host = 0; host < r->config->hosts; host++) {
        r->is_stale[host] = is_recorded && host != event->host && !fleet_has_agent(*r->fleet, host);
    }
}

// An order that is given after a host has stored a stop is the later one, even if it comes before
// the confirmation of that stop.
void order_referee_observe(void *referee, const struct job_event *event)
{
    struct order_referee *r = referee;
    job_referee_observe(r->job, event);
    if (event->type == JOB_ORDER_ISSUED) {
        r->issued = event->mode->version > r->issued.version ? *event->mode : r->issued;
        r->confirmed = (struct mode){0};
    } else if (event->type == JOB_ORDER_CONFIRMED && event->mode->version == r->issued.version) {
        r->confirmed = *event->mode;
        r->verdict.was_ok = true;
    } else if (event->type == JOB_REINSTALLED) {
        r->confirmed = (struct mode){0};
        r->issued.version++; // nor does an order in progress bind that host
    } else if (event->type == JOB_STARTED && event->part == PART_JOB) {
        judge_start(r, event);
    } else if (event->type == JOB_ENDED && event->part == PART_JOB) {
        note_end(r, event);
    }
}

struct job_verdict order_referee_verdict(struct order_referee *r)
{
    const struct fleet *fleet = *r->fleet;
    const struct mode *first = fleet_stored_mode(fleet, 0);
    for (int host = 0; host < r->config->hosts; host++) {
        const struct mode *mode = fleet_stored_mode(fleet, host);
        if (mode->kind != first->kind || strcmp(mode->node, first->node) != 0) {
            order_referee_report(r, JOB_DIVERGED, host, "has another mode than the first host");
        }
        if (fleet_runs_job(fleet, host) && !may_run(mode, host)) {
            order_referee_report(r, JOB_DISOBEYED, host, "runs the job against its mode");
        }
    }
    if (first->kind == MODE_RUNNING && fleet_job_host(fleet) == NO_HOST) {
        order_referee_report(r, JOB_LATE, 0, "has the mode `running`, but the job runs nowhere");
    }
    const struct job_verdict *job = job_referee_verdict(r->job, fleet_now_ns(fleet));
    if (job->counts[JOB_OVERLAP] > 0) {
        r->verdict.counts[JOB_OVERLAP] = job->counts[JOB_OVERLAP];
        memcpy(r->verdict.first[JOB_OVERLAP], job->first[JOB_OVERLAP], sizeof *job->first);
    }
    return r->verdict;
}
