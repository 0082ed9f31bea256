// SPDX-License-Identifier: MIT
// The reports of a simulated `actorctl serve` to its agent, as in
// service/host/serve/resource_report.c.
#include "job_host.h"

#include "base/util/time_units.h"

#define REPEAT_NS (3 * NS_PER_S)

enum { DISK = 1, RESOURCES = 3 };

enum state { STOPPED, STARTING, RUNNING, STOPPING, STATES };

static enum state state_of(const struct part *part, int index)
{
    const struct sequence *sequence = &part->task.sequence;
    if (index == DISK && part->host->stray.found_ns != 0) {
        return STOPPING;
    }
    if (!part->supervisor.is_busy || sequence->items[index].phase == PHASE_IDLE) {
        return STOPPED;
    }
    if (sequence->mode == SEQUENCE_STOPPING) {
        return STOPPING;
    }
    return sequence->items[index].phase == PHASE_ACTIVE ? RUNNING : STARTING;
}

// A leader whose service is up does not test its readiness.
static void report(struct host *host)
{
    static const char *const kinds[RESOURCES] = {"vip", "ocf", "exec"};
    static const char *const states[STATES] = {"stopped", "starting", "running", "stopping"};
    json_t *resources = json_array();
    bool is_up = true;
    for (int i = 0; i < RESOURCES; i++) {
        enum state state = state_of(&host->parts[PART_JOB], i);
        is_up &= state == RUNNING;
        json_array_append_new(resources, json_pack("{s:s, s:s, s:s}", "kind", kinds[i], "name", "x",
                                                   "state", states[state]));
    }
    json_t *body =
        json_pack("{s:o, s:I, s:s*, s:[{s:s, s:i}]}", "resources", resources, "generation",
                  (json_int_t)host->server.generation, "unready",
                  host->server.is_unready && !is_up ? "`ready` fails" : NULL, "digests", "name",
                  "vip", "digest", host_has(host, FAULT_DIFFERENT) ? 2 + host->number : 1);
    json_object_set_new(body, "watchdog",
                        json_integer(host->fleet->config.watchdog_s[host->number]));
    if (host->fleet->config.has_operator) {
        json_object_set_new(body, "probed", json_integer(host->stray.probed));
    }
    service_state_report(&host->agent.service, body, true, host->fleet->now_ns);
    json_decref(body);
    sim_agent_step(host, (struct placer_input){.type = PLACER_RUNNERS_CHANGED});
    host_wake_at(host, host->fleet->now_ns);
}

void sim_server_run(struct host *host)
{
    struct sim_server *server = &host->server;
    bool is_running = !host_has(host, FAULT_KILL_RUNNER) && !host_has(host, FAULT_STOP_RUNNER);
    bool is_unready = host_has(host, FAULT_UNREADY);
    if (is_running && !server->is_running) {
        server->generation++;
        server->report_ns = 0;
    }
    if ((is_running && !server->is_running) || (server->is_unready && !is_unready)) {
        host_emit(host, (struct job_event){.type = JOB_REPAIRED});
    }
    server->is_running = is_running;
    server->is_unready = is_unready;
    sim_stray_run(host);
    if (!is_running || !host->agent.is_running || host->agent.is_frozen) {
        return;
    }
    uint32_t code = 2U * is_unready + host_has(host, FAULT_DIFFERENT);
    for (int i = 0; i < RESOURCES; i++) {
        code = code * STATES + state_of(&host->parts[PART_JOB], i);
    }
    if (code != server->reported || host->fleet->now_ns >= server->report_ns) {
        server->reported = code;
        server->report_ns = host->fleet->now_ns + REPEAT_NS;
        report(host);
    }
    host_wake_at(host, server->report_ns);
}
