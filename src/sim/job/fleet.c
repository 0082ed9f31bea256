// SPDX-License-Identifier: MIT
// The fleet's event loop, its faults, and each host's service manager.
#include "job_host.h"

#include "base/util/time_units.h"
#include "sim/world/xalloc.h"

#include <assert.h>
#include <sys/param.h>

struct fleet *fleet_new(const struct fleet_config *config, struct job_election *election)
{
    struct fleet *fleet = xcalloc(1, sizeof *fleet + (size_t)config->hosts * sizeof(struct host));
    fleet->config = *config;
    fleet->election = election;
    fleet->now_ns = NS_PER_S;
    election->fleet = fleet;
    election->run(election, fleet->now_ns);
    for (int i = 0; i < config->hosts; i++) {
        fleet->hosts[i].fleet = fleet;
        fleet->hosts[i].number = i;
        fleet->hosts[i].wake_ns = fleet->now_ns;
        for (int part = 0; part < PARTS_MAX; part++) {
            fleet->hosts[i].parts[part] = (struct part){.host = &fleet->hosts[i], .number = part};
        }
    }
    return fleet;
}

void fleet_free(struct fleet *fleet)
{
    fleet->election->free(fleet->election);
    for (int i = 0; i < fleet->config.hosts; i++) {
        xfree(fleet->hosts[i].agent_mail.items);
        service_state_free(&fleet->hosts[i].agent.service);
        FOR_PARTS (part, &fleet->hosts[i]) {
            xfree(part->mail.items);
        }
    }
    xfree(fleet);
}

// --- Ability -------------------------------------------------------------------------------------

static bool is_connected(const struct host *host)
{
    bool is_leaving = host->agent.is_leaving || host->agent.is_reloading;
    return host->agent.is_running && !is_leaving && !host->agent.is_frozen &&
           !host_has(host, FAULT_CUT) && !host_has(host, FAULT_LINK_DOWN);
}

// Tells the referee which hosts could run the job. In a strict group that takes a majority.
static void update_abilities(struct fleet *fleet)
{
    int connected = 0;
    for (int i = 0; i < fleet->config.hosts; i++) {
        connected += is_connected(&fleet->hosts[i]);
    }
    bool has_quorum = !fleet->election->is_strict || 2 * connected > fleet->config.hosts;
    for (int i = 0; i < fleet->config.hosts; i++) {
        struct host *host = &fleet->hosts[i];
        bool is_able = has_quorum && is_connected(host) && !host_has(host, FAULT_DISABLE) &&
                       !host_has(host, FAULT_UNHEALTHY);
        bool has_all_runners = true;
        is_able &= !host_has(host, FAULT_BROKEN) && !host_has(host, FAULT_NEVER);
        FOR_PARTS (part, host) {
            bool is_willing = part_is_awake(part) && !part->runner.control.is_leaving;
            is_able &= is_willing;
            has_all_runners &= is_willing && part->runner.has_response;
        }
        if (has_all_runners != host->has_all_runners) {
            host->has_all_runners = has_all_runners;
            host_emit(host, (struct job_event){.type = has_all_runners ? JOB_RUNNERS_WHOLE
                                                                       : JOB_RUNNER_MISSING});
        }
        if (is_able != host->is_able) {
            host->is_able = is_able;
            host_emit(host, (struct job_event){.type = is_able ? JOB_HOST_ABLE : JOB_HOST_UNABLE});
        }
    }
}

// --- One host ------------------------------------------------------------------------------------

static void follow_cut_and_freeze(struct host *host)
{
    bool is_frozen = host_has(host, FAULT_PAUSE) || host_has(host, FAULT_STALL);
    if (host->is_cut != host_has(host, FAULT_CUT)) {
        host->is_cut = !host->is_cut;
        host_request(host, host->is_cut ? ELECTION_CUT : ELECTION_UNCUT);
    }
    if (host->agent.is_running && host->agent.is_frozen != is_frozen) {
        host->agent.is_frozen = is_frozen;
        host_request(host, is_frozen ? ELECTION_FREEZE : ELECTION_THAW);
    }
}

// An agent that cannot connect does nothing, so it is started only when it can.
static void restart_agent(struct host *host)
{
    if (host_has(host, FAULT_BAD_FILE) || host_has(host, FAULT_EXPIRED)) {
        return;
    }
    if (!host->agent.is_running && host_may_connect(host) && !host_has(host, FAULT_KILL_AGENT) &&
        !host_has(host, FAULT_STOP_AGENT) && host_is_due(host, host->agent_due_ns)) {
        if (host->is_off) {
            host->is_off = false;
            host_request(host, ELECTION_KILL);
        }
        host->fault_until_ns[0][FAULT_STALL] = 0;
        sim_agent_start(host);
    }
}

// Like systemd, the manager restarts a runner only when all processes of the previous one have
// ended.
static void supervise(struct part *part)
{
    if (part_has(part, FAULT_FREEZE)) {
        return;
    }
    if (!part->runner.is_running && !part->supervisor.is_busy &&
        !part_has(part, FAULT_KILL_RUNNER) && !part_has(part, FAULT_STOP_RUNNER) &&
        !part_has(part, FAULT_MISSING) && host_is_due(part->host, part->due_ns)) {
        sim_runner_start(part);
    }
    sim_supervisor_run(part);
    if (part->is_paused) {
        part->is_paused = false; // an overdue command has been killed instead
        host_emit(part->host, (struct job_event){JOB_RESUMED, .part = part->number});
    }
}

static void run_processes(struct host *host)
{
    restart_agent(host);
    FOR_PARTS (part, host) {
        supervise(part);
    }
    if (host->agent.is_running && !host->agent.is_frozen) {
        sim_agent_run(host);
    }
    FOR_PARTS (part, host) {
        if (part_is_awake(part)) {
            sim_runner_run(part);
            sim_supervisor_run(part);
        }
    }
    if (host->fleet->config.is_declared && !host_has(host, FAULT_FREEZE)) {
        sim_server_run(host);
    }
    if (host->fleet->config.has_verdicts && host->agent.is_running && !host->agent.is_frozen) {
        sim_monitor_run(host);
    }
}

static void cut_power(struct host *host);

static void run_host(struct host *host)
{
    host->wake_ns = JOB_NEVER;
    follow_cut_and_freeze(host);
    if (!host_has(host, FAULT_POWER) && !host_has(host, FAULT_PAUSE)) {
        run_processes(host);
    }
    if (sim_watchdog_run(host)) {
        host->fault_until_ns[0][FAULT_POWER] = host->fleet->now_ns + NS_PER_S;
        cut_power(host);
    }
    for (int fault = 0; fault < FAULTS; fault++) {
        FOR_PARTS (part, host) {
            host_is_due(host, host->fault_until_ns[part->number][fault]);
        }
    }
}

// Runs the hosts that are due, until none is. Returns when the next one is.
static int64_t run_hosts(struct fleet *fleet)
{
    for (int round = 0;; round++) {
        int64_t next_ns = JOB_NEVER;
        assert(round < 1000); // guards against a livelock
        for (int i = 0; i < fleet->config.hosts; i++) {
            next_ns = MIN(next_ns, fleet->hosts[i].wake_ns);
        }
        if (next_ns > fleet->now_ns) {
            return next_ns;
        }
        for (int i = 0; i < fleet->config.hosts; i++) {
            if (fleet->hosts[i].wake_ns <= fleet->now_ns) {
                run_host(&fleet->hosts[i]);
            }
        }
        update_abilities(fleet);
    }
}

void fleet_run(struct fleet *fleet, int64_t until_ns)
{
    struct job_election *election = fleet->election;
    for (;;) {
        int64_t hosts_ns = run_hosts(fleet), election_ns = election->next_ns(election);
        if (fleet->now_ns >= until_ns && election_ns > fleet->now_ns) {
            return;
        }
        fleet->now_ns = MIN(MIN(hosts_ns, election_ns), until_ns);
        election->run(election, fleet->now_ns);
    }
}

// --- Faults --------------------------------------------------------------------------------------

static bool has_target(const struct part *part, enum fault fault)
{
    const struct host *host = part->host;
    bool is_awake = !host_has(host, FAULT_PAUSE);
    switch (fault) {
    case FAULT_KILL_AGENT:
    case FAULT_STOP_AGENT:
    case FAULT_RELOAD:
    case FAULT_STALL:
        return is_awake && host->agent.is_running;
    case FAULT_HAND_OVER:
        return host->agent.is_running && !host->agent.is_frozen;
    case FAULT_KILL_RUNNER:
    case FAULT_STOP_RUNNER:
    case FAULT_SUSPEND:
    case FAULT_FREEZE:
        return is_awake && !part_has(part, FAULT_FREEZE) && part->runner.is_running;
    case FAULT_CRASH:
        return is_awake && !part_has(part, FAULT_FREEZE) && part->task.is_running;
    case FAULT_UNREADY:
    case FAULT_DIFFERENT:
    case FAULT_MISSING:
    case FAULT_HANG:
        return part_is_declared(part);
    case FAULT_OPTIONAL:
    case FAULT_BROKEN:
    case FAULT_NEVER:
    case FAULT_FLAKY:
    case FAULT_BAD_FILE:
    case FAULT_EXPIRED:
    case FAULT_FULL_DISK:
    case FAULT_POWER:
    case FAULT_PAUSE:
    case FAULT_DISABLE:
    case FAULT_UNHEALTHY:
    case FAULT_CUT:
    case FAULT_LINK_DOWN:
    case FAULTS:
        break;
    }
    return true;
}

static void cut_power(struct host *host)
{
    if (host->agent.is_running) {
        host->is_off = true;
        sim_agent_end(host, ELECTION_POWER_OFF);
    }
    FOR_PARTS (part, host) {
        if (part->supervisor.is_busy) {
            sim_supervisor_end_task(part);
        }
        sim_runner_kill(part);
        part->due_ns = host->fault_until_ns[part->number][FAULT_FREEZE] = 0;
    }
    host->watchdog = (struct sim_watchdog){0};
    host->stray = (struct sim_stray){0};
    host->server.is_running = false;
    host->fault_until_ns[0][FAULT_PAUSE] = 0;
}

static void pause_command(struct part *part)
{
    if (part->task.is_running && !part->is_paused) {
        part->is_paused = true;
        host_emit(part->host, (struct job_event){JOB_PAUSED, .part = part->number});
    }
}

static void begin_fault(struct part *part, enum fault fault)
{
    struct host *host = part->host;
    if (fault == FAULT_POWER) {
        cut_power(host);
    } else if (fault == FAULT_PAUSE) {
        FOR_PARTS (each, host) {
            pause_command(each);
        }
    } else if (fault == FAULT_FREEZE) {
        pause_command(part);
    } else if (fault == FAULT_KILL_AGENT) {
        sim_agent_end(host, ELECTION_KILL);
    } else if (fault == FAULT_STOP_AGENT) {
        host->agent.is_leaving = host->agent.must_wake = true;
    } else if (fault == FAULT_RELOAD) {
        host->agent.is_reloading = host->agent.must_wake = true;
        update_abilities(host->fleet); // a standby rejoins before the next update
    } else if (fault == FAULT_KILL_RUNNER) {
        sim_runner_kill(part);
    } else if (fault == FAULT_STOP_RUNNER || fault == FAULT_MISSING) {
        part->runner.control.is_leaving = true;
    } else if (fault == FAULT_CRASH) {
        sim_task_kill(part);
    }
}

void fleet_inject_part(struct fleet *fleet, enum fault fault, int number, int part, int64_t span_ns)
{
    struct host *host = &fleet->hosts[number];
    if (!has_target(&host->parts[part], fault)) {
        return;
    }
    int64_t until_ns =
        fleet->now_ns + (fault == FAULT_CRASH || fault == FAULT_RELOAD ? 0 : span_ns);
    host->fault_until_ns[part][fault] = MAX(host->fault_until_ns[part][fault], until_ns);
    host_emit(host,
              (struct job_event){JOB_FAULT, .part = part, .fault = fault, .until_ns = until_ns});
    begin_fault(&host->parts[part], fault);
    host_wake_at(host, fleet->now_ns);
    run_hosts(fleet);
}

void fleet_inject(struct fleet *fleet, enum fault fault, int host, int64_t span_ns)
{
    fleet_inject_part(fleet, fault, host, PART_JOB, span_ns);
}

void fleet_reinstall(struct fleet *fleet, int number, int64_t span_ns)
{
    struct host *host = &fleet->hosts[number];
    fleet_inject(fleet, FAULT_POWER, number, span_ns);
    host->stored_mode = (struct mode){0};
    host->stored_epoch = host->stored_seen_epoch = 0;
    host->is_stored_disabled = false;
    host->is_reinstalled = true;
    host_emit(host, (struct job_event){.type = JOB_REINSTALLED});
}

void fleet_hand_over(struct fleet *fleet, int number, int successor)
{
    struct host *host = &fleet->hosts[number];
    if (has_target(host->parts, FAULT_HAND_OVER) && successor != number) {
        host_emit(host, (struct job_event){JOB_FAULT, .fault = FAULT_HAND_OVER,
                                           .until_ns = fleet->now_ns, .successor = successor});
        host_trace(host, "the operator names the successor ", job_host_name(successor));
        sim_agent_hand_over(host, successor);
        run_hosts(fleet);
    }
}

// --- Queries -------------------------------------------------------------------------------------

int64_t fleet_now_ns(const struct fleet *fleet)
{
    return fleet->now_ns;
}

bool fleet_has_fault(const struct fleet *fleet, enum fault fault, int host)
{
    return host_has(&fleet->hosts[host], fault);
}

bool fleet_runs_job(const struct fleet *fleet, int host)
{
    const struct part *job = &fleet->hosts[host].parts[PART_JOB];
    return job->task.is_running && !job->is_paused;
}

bool fleet_runs_service(const struct fleet *fleet, int host)
{
    const struct part *companion = &fleet->hosts[host].parts[PART_COMPANION];
    return fleet_runs_job(fleet, host) &&
           (!fleet->config.has_companion || (companion->task.is_running && !companion->is_paused));
}

bool fleet_says_ok(const struct fleet *fleet, int host)
{
    const struct sim_agent *agent = &fleet->hosts[host].agent;
    return agent->is_running && verdict_level(&agent->monitor.verdict) == LEVEL_OK;
}

int fleet_job_host(const struct fleet *fleet)
{
    for (int i = 0; i < fleet->config.hosts; i++) {
        if (fleet_runs_job(fleet, i)) {
            return i;
        }
    }
    return NO_HOST;
}
