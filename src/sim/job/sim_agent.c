// SPDX-License-Identifier: MIT
// A simulated actord. It drives the placer as service/agent/failover/runners.c does, and the
// rule of departure as daemon/groups.c and daemon/daemon.c do.
#include "job_host.h"

#include "base/util/time_units.h"

#include <inttypes.h>
#include <string.h>

#define KEEPALIVE_NS (15 * NS_PER_S) // as in daemon/api/event_stream.c
#define DEPART_POLL_NS (5 * NS_PER_MS)

static struct service_context context_of(const struct host *host)
{
    const struct sim_agent *agent = &host->agent;
    return (struct service_context){.now_ns = host->fleet->now_ns,
                                    .placement = &agent->placer.placement,
                                    .runners = runner_table_summarize(&agent->table, JOB_GROUP),
                                    .obstacle =
                                        host_has(host, FAULT_MISSING) ? "ocf disk cannot run" : "",
                                    .check = agent->is_unhealthy,
                                    .latent = agent->monitor.latent,
                                    .is_declared = host->fleet->config.is_declared,
                                    .never_leads = host_has(host, FAULT_NEVER),
                                    .is_disabled = agent->is_disabled && !agent->has_departed,
                                    .is_unhealthy = agent->is_unhealthy,
                                    .is_enabled = !agent->is_disabled && !agent->is_unhealthy,
                                    .is_leader = agent->departure.is_steady,
                                    .is_stopping = agent->departure.is_stopping,
                                    .retains_lease = agent->departure.retains_lease,
                                    .is_stopped = agent->orders.state.mode.kind == MODE_STOPPED};
}

struct group_view sim_agent_view(const struct host *host)
{
    const struct service_context context = context_of(host);
    const struct condition condition = service_state_condition(&host->agent.service, &context);
    const struct sim_agent *agent = &host->agent;
    const struct fleet *fleet = host->fleet;
    return (struct group_view){.name = JOB_GROUP,
                               .node = job_host_name(host->number),
                               .now_ns = fleet->now_ns,
                               .gap_ns = fleet->config.gap_ns,
                               .cycle_ns = fleet->config.cycle_ns,
                               .election_ns = fleet->config.election_ns,
                               .start_wait_ns = fleet->config.start_wait_ns,
                               .is_steady = agent->departure.is_steady,
                               .is_enabled = !agent->is_disabled && !agent->is_unhealthy,
                               .may_lead = !agent->is_link_down && !context.never_leads,
                               .retains_lease = agent->departure.retains_lease,
                               .prefer = fleet->config.prefer[host->number],
                               .optional_failures = agent->fails_optional_check,
                               .is_pinned = agent->orders.state.mode.kind != MODE_RUNNING,
                               .is_drilling = fleet->now_ns < agent->orders.state.drill_until_ns,
                               .condition = condition,
                               .generation = agent->service.generation,
                               .cause = condition_hash(&condition),
                               .leader = job_host_name(agent->leader)};
}

static int64_t flags_of(const struct host *host)
{
    const struct sim_agent *agent = &host->agent;
    const struct group_view view = sim_agent_view(host);
    const struct host_record self =
        placer_describe(&agent->placer, &agent->table, &view, view.node);
    struct service_context context = context_of(host);
    context.is_leader &= context.now_ns < agent->until_ns;
    return service_state_flags(&agent->service, &context, &self);
}

static int host_named(const struct fleet *fleet, const char *name)
{
    int host = fleet->config.hosts - 1;
    while (host >= 0 && strcmp(job_host_name(host), name) != 0) {
        host--;
    }
    return host;
}

void sim_agent_step(struct host *host, struct placer_input input)
{
    struct job_election *election = host->fleet->election;
    const struct group_view view = sim_agent_view(host);
    struct placer_effects fx;
    placer_step(&host->agent.placer, &host->agent.table, &view, &input, &fx);
    if (!host_has(host, FAULT_FULL_DISK)) {
        host->has_stored_failure = placement_has_failed_start(&host->agent.placer.placement);
    }
    for (int i = 0; i < host->agent.table.used; i++) {
        if (fx.unresponsive[i]) {
            host_trace(host, "the runner is unresponsive", "");
        }
    }
    if (fx.announces) {
        host_trace(host, "announces ", fx.announcement.count > 0 ? "a runner" : "no runner");
        election->tell(
            election, host->number,
            &(struct placer_input){PLACER_ANNOUNCEMENT, .announcement = fx.announcement});
    }
    if (fx.queries || fx.responds) {
        election->tell(election, host->number,
                       &(struct placer_input){fx.queries ? PLACER_QUERY : PLACER_RESPONSE,
                                              .failures = view.optional_failures});
    }
    if (fx.changes_preemption) {
        host_request(host, fx.is_suspended ? ELECTION_SUSPEND_PREEMPT : ELECTION_RESUME_PREEMPT);
    }
    if (fx.changes_serving) {
        host_request(host, fx.is_serving ? ELECTION_SERVING : ELECTION_NOT_SERVING);
    }
    if (fx.cancels) {
        host_trace(host, "cancels the hand-over", "");
        host_request(host, ELECTION_CANCEL_HAND_OVER);
    }
    if (fx.hands_over) {
        bool is_accepted =
            election->hand_over(election, host->number, host_named(host->fleet, fx.successor));
        host_trace(host, is_accepted ? "hands over to " : "may not hand over to ", fx.successor);
        sim_agent_step(host, (struct placer_input){is_accepted ? PLACER_ACCEPTED : PLACER_REFUSED,
                                                   .node = fx.successor});
    }
}

// As agent_group_step(). follow_conditions() passes a disabling on to the library.
static struct departure_effects step_departure(struct host *host, enum departure_input input,
                                               struct departure_facts facts)
{
    struct sim_agent *agent = &host->agent;
    bool has_retained = agent->departure.retains_lease;
    facts.is_strict = host->fleet->election->is_strict;
    const struct departure_effects effects = departure_step(&agent->departure, input, facts);
    if (agent->departure.retains_lease && !has_retained) {
        host_request(host, ELECTION_RETAIN);
    }
    if (effects.disables && !agent->has_departed) {
        agent->has_departed = true;
        host_wake_at(host, host->fleet->now_ns);
    }
    if (effects.releases) {
        host_request(host, ELECTION_RELEASE);
    }
    if (effects.wakes_now) {
        host_wake_at(host, host->fleet->now_ns);
    }
    if (effects.wakes_now || effects.wakes_soon) {
        agent->must_wake = true;
    }
    return effects;
}

// --- The runner's requests -----------------------------------------------------------------------

static void stream(struct part *part, const char *name, int64_t until_ns)
{
    const struct sim_agent *agent = &part->host->agent;
    part_mail_runner(part,
                     (struct mail){MAIL_STREAM, .connection = agent->connections[part->number],
                                   .name = name, .until_ns = until_ns, .epoch = agent->epoch});
}

static void stream_to_all(struct host *host, const char *name, int64_t until_ns)
{
    FOR_PARTS (part, host) {
        stream(part, name, until_ns);
    }
}

static struct runner_entry entry_of(const struct mail *mail)
{
    struct runner_entry runner = {0};
    snprintf(runner.id, sizeof runner.id, "%" PRIu32, mail->runner);
    return runner;
}

static void add_runner(struct host *host, const struct mail *mail)
{
    struct sim_agent *agent = &host->agent;
    const struct group_view view = sim_agent_view(host);
    struct runner_entry runner = entry_of(mail);
    struct part *part = &host->parts[mail->part];
    runner.grace_ns = sim_runner_grace_ns(part);
    runner.is_prompt = !part_is_declared(part);
    runner.is_server = part_is_declared(part);
    runner.connection = part;
    agent->connections[mail->part] = mail->connection;
    runner_table_add(&agent->table, &view, &runner);
    service_state_add_runner(&agent->service);
    step_departure(host, DEPARTURE_RUNNER, (struct departure_facts){0});
    stream(part, "state",
           agent->departure.is_steady && view.now_ns < agent->until_ns ? agent->until_ns : 0);
    sim_agent_step(host, (struct placer_input){.type = PLACER_RUNNERS_CHANGED});
}

// A runner has one connection at a time.
static void disconnect_runner(struct host *host, int part)
{
    struct runner_table *table = &host->agent.table;
    const struct group_view view = sim_agent_view(host);
    host->agent.connections[part] = 0;
    for (int i = -1; (i = runner_table_next(table, JOB_GROUP, i)) >= 0;) {
        if (table->list[i].connection == &host->parts[part]) {
            runner_table_disconnect(&table->list[i], &view);
            sim_agent_step(host, (struct placer_input){.type = PLACER_RUNNERS_CHANGED});
        }
    }
}

static void take_report(struct host *host, const struct mail *mail)
{
    const struct group_view view = sim_agent_view(host);
    const struct runner_entry wanted = entry_of(mail);
    struct runner_entry *runner = runner_table_find(&host->agent.table, JOB_GROUP, wanted.id);
    if (runner == NULL) {
        return;
    }
    bool has_failed = runner_table_report(runner, &view, mail->report);
    if (has_failed) {
        service_state_end_runner(&host->agent.service, true, view.now_ns);
        host_emit(host, (struct job_event){JOB_FAILURE_KNOWN, .part = mail->part});
    }
    sim_agent_step(host, (struct placer_input){.type = has_failed ? PLACER_COMMAND_FAILED
                                                                  : PLACER_RUNNERS_CHANGED});
}

void sim_agent_hand_over(struct host *host, int successor)
{
    struct job_election *election = host->fleet->election;
    const struct placement *placement = &host->agent.placer.placement;
    int64_t now_ns = host->fleet->now_ns;
    if (placement_refusal(placement, job_host_name(successor), now_ns) == HINDRANCE_NONE) {
        election->hand_over(election, host->number, successor);
    } else if (successor == NO_HOST) {
        const char *node = NULL;
        uint64_t tried = 0;
        while ((node = placement_next_substitute(placement, &tried, now_ns)) != NULL &&
               !election->hand_over(election, host->number, host_named(host->fleet, node))) {
        }
    }
}

// --- The library's events ------------------------------------------------------------------------

// The OCF resource of a declared service stays active while its runner is frozen.
static void probe(struct host *host, bool is_review, int64_t retained_ns)
{
    struct runner_table *table = &host->agent.table;
    const struct group_view view = {.now_ns = host->fleet->now_ns,
                                    .gap_ns = host->fleet->config.gap_ns};
    for (int i = -1; (i = runner_table_next(table, JOB_GROUP, i)) >= 0;) {
        struct part *part = table->list[i].connection;
        if (part == NULL ||
            (is_review && host->agent.placer.review_ns == 0 && table->list[i].unread_ns == 0)) {
            continue;
        }
        part->has_unread |=
            view.now_ns / KEEPALIVE_NS > part->read_ns / KEEPALIVE_NS && !part_is_awake(part);
        bool may_outlive = part_is_declared(part) && host->agent.service.may_outlive;
        runner_table_probe(&table->list[i], &view, part->has_unread,
                           table->list[i].has_started && part_has(part, FAULT_FREEZE) &&
                               !may_outlive,
                           retained_ns);
        part->has_unread |= !is_review;
    }
}

static void follow_group(struct host *host, struct placer_input input, int peer)
{
    struct sim_agent *agent = &host->agent;
    if (input.type >= PLACER_STEADY) {
        probe(host, false, 0);
    }
    if (input.type == PLACER_STEADY) {
        step_departure(host, DEPARTURE_STEADY, (struct departure_facts){0});
        agent->leader = host->number;
        agent->until_ns = input.until_ns;
        agent->epoch = input.epoch;
        stream_to_all(host, "steady", input.until_ns);
    } else if (input.type == PLACER_UNSTEADY) {
        step_departure(host, DEPARTURE_UNSTEADY, (struct departure_facts){0});
        agent->service.unsteady_ns = host->fleet->now_ns;
        agent->leader = NO_HOST;
        stream_to_all(host, "unsteady", 0);
    } else if (input.type == PLACER_OTHER_LEADER) {
        agent->leader = peer;
    } else if (input.type == PLACER_JOIN) {
        agent->members++;
    } else if (input.type == PLACER_LEAVE) {
        agent->members -= agent->members > 1;
        agent->leader = agent->leader == peer ? NO_HOST : agent->leader;
    }
    sim_watchdog_follow(host, &input);
    input.node = job_host_name(peer);
    sim_agent_step(host, input);
}

static void follow_stopping(struct host *host, int64_t until_ns)
{
    struct runner_table *table = &host->agent.table;
    step_departure(host, until_ns != 0 ? DEPARTURE_RETAINED : DEPARTURE_RELEASED,
                   (struct departure_facts){0});
    if (until_ns != 0) {
        sim_watchdog_step(host,
                          (struct succession_input){SUCCESSION_RETAINED, .until_ns = until_ns});
    }
    probe(host, false, until_ns);
    for (int i = -1; (i = runner_table_next(table, JOB_GROUP, i)) >= 0;) {
        int64_t stop_ns = runner_table_stop_ns(&table->list[i], until_ns);
        if (stop_ns != 0) {
            stream(table->list[i].connection, "stopping", stop_ns);
        }
    }
}

static void follow_event(struct host *host, const struct agent_event *event)
{
    switch (event->type) {
    case AGENT_GROUP_EVENT:
        if (event->input.type == PLACER_JOIN || event->absence != HOST_PRESENT) {
            host->agent.monitor.is_known[event->peer] = true;
            host->agent.monitor.presence[event->peer] = event->absence;
        }
        follow_group(host, event->input, event->peer);
        return;
    case AGENT_STOPPING:
        follow_stopping(host, event->input.until_ns);
        return;
    case AGENT_LINK_DOWN:
        host->agent.leader = NO_HOST;
        stream_to_all(host, "link-down", 0);
        sim_agent_step(host, (struct placer_input){.type = PLACER_OTHER_EVENT});
        return;
    }
}

static void read_mail(struct host *host)
{
    for (struct mail mail; mailbox_take(&host->agent_mail, &mail);) {
        switch (mail.type) {
        case MAIL_EVENT:
            follow_event(host, &mail.event);
            break;
        case MAIL_CONNECT:
            add_runner(host, &mail);
            break;
        case MAIL_REPORT:
            take_report(host, &mail);
            break;
        case MAIL_CLOSED:
            disconnect_runner(host, mail.part);
            break;
        case MAIL_STREAM:
            break;
        }
    }
}

// --- The process ---------------------------------------------------------------------------------

// Passes changes of the link, the operator's setting and the health check to the library.
static void follow_conditions(struct host *host)
{
    struct sim_agent *agent = &host->agent;
    if (agent->is_link_down != host_has(host, FAULT_LINK_DOWN)) {
        agent->is_link_down = !agent->is_link_down;
        host_request(host, agent->is_link_down ? ELECTION_LINK_DOWN : ELECTION_LINK_UP);
    }
    if (agent->is_disabled != (agent->has_departed || host_has(host, FAULT_DISABLE))) {
        agent->is_disabled = !agent->is_disabled;
        host_request(host, agent->is_disabled ? ELECTION_DISABLE : ELECTION_ENABLE);
        sim_agent_step(host, (struct placer_input){.type = PLACER_RUNNERS_CHANGED});
    }
    bool is_barred = agent->orders.state.bar != BAR_NONE || host_has(host, FAULT_NEVER);
    if (agent->is_unhealthy != host_has(host, FAULT_UNHEALTHY) || agent->is_barred != is_barred) {
        agent->is_unhealthy = host_has(host, FAULT_UNHEALTHY);
        agent->is_barred = is_barred;
        host_request(host,
                     agent->is_unhealthy || is_barred ? ELECTION_UNHEALTHY : ELECTION_HEALTHY);
        sim_agent_step(host, (struct placer_input){.type = PLACER_RUNNERS_CHANGED});
    }
    if (agent->fails_optional_check != host_has(host, FAULT_OPTIONAL)) {
        agent->fails_optional_check = !agent->fails_optional_check;
        sim_agent_step(host, (struct placer_input){.type = PLACER_RUNNERS_CHANGED});
    }
    read_mail(host);
}

// The real agent polls. This one saves time by waking only for mail, and when a timeout ends.
static void release_if_stopped(struct host *host)
{
    const struct sim_agent *agent = &host->agent;
    int64_t now_ns = host->fleet->now_ns;
    int64_t busy_ns = runner_table_busy_until_ns(&agent->table, JOB_GROUP);
    bool holds_role = service_state_holds_role(&agent->service, agent->has_departed, now_ns);
    const struct departure_facts facts = {.work_runs = holds_role || now_ns < busy_ns};
    if (step_departure(host, DEPARTURE_WAKE, facts).wakes_soon) {
        host_is_due(host, busy_ns);
        host_is_due(host, agent->service.expires_ns);
    }
}

static void leave_when_stopped(struct host *host)
{
    struct sim_agent *agent = &host->agent;
    struct departure_facts facts = {.any_must_stop_first =
                                        departure_must_stop_first(&agent->departure, false)};
    if (facts.any_must_stop_first) {
        sim_agent_step(host, (struct placer_input){.type = PLACER_DEPART});
        const struct group_view view = sim_agent_view(host);
        facts.awaits_successor = placer_awaits_successor(&agent->placer, &view);
    }

    const struct departure_effects effects = step_departure(host, DEPARTURE_SHUTDOWN, facts);
    if (effects.leaves) {
        sim_agent_end(host, ELECTION_STOP);
    } else if (effects.wakes_soon) {
        host_wake_at(host, host->fleet->now_ns + DEPART_POLL_NS);
    }
}

// As in reload.c, the runners stay connected, and all other state of the group begins again.
static void rejoin(struct host *host)
{
    struct sim_agent *agent = &host->agent;
    const struct runner_table table = agent->table;
    uint32_t connections[PARTS_MAX];
    memcpy(connections, agent->connections, sizeof connections);
    host_trace(host, "the agent leaves the group, and joins it again", "");
    host_request(host, ELECTION_STOP);
    mailbox_clear(&host->agent_mail);

    sim_agent_start(host);
    agent->table = table;
    memcpy(agent->connections, connections, sizeof connections);
    if (runner_table_next(&agent->table, JOB_GROUP, -1) >= 0) {
        step_departure(host, DEPARTURE_RUNNER, (struct departure_facts){0});
    }
    sim_agent_step(host, (struct placer_input){.type = PLACER_RUNNERS_CHANGED});
    sim_agent_step(host, (struct placer_input){.type = PLACER_RELOAD});
    host_wake_at(host, host->fleet->now_ns);
}

static void reload_when_stopped(struct host *host)
{
    if (!step_departure(host, DEPARTURE_RELOAD, (struct departure_facts){0}).leaves) {
        return;
    }
    if (host_may_connect(host)) {
        rejoin(host);
    } else { // the election models cannot start a node without a connection
        sim_agent_end(host, ELECTION_STOP);
    }
}

// As on_stop_timer().
static void wake(struct host *host)
{
    host->agent.must_wake = false;
    release_if_stopped(host);
    read_mail(host);
    if (host->agent.is_leaving) {
        leave_when_stopped(host);
    } else if (host->agent.is_reloading) {
        reload_when_stopped(host);
    }
}

void sim_agent_run(struct host *host)
{
    struct sim_agent *agent = &host->agent;
    read_mail(host);
    if (host->fleet->config.prng != NULL) {
        const struct service_context context = context_of(host);
        agent->orders.resources = service_state_probe_facts(&agent->service, &context);
        int successor = sim_orders_run(host, flags_of(host));
        if (successor != NO_HOST) {
            sim_agent_hand_over(host, successor);
        }
    }
    follow_conditions(host);
    if (host->fleet->now_ns >= agent->placer.review_ns) {
        probe(host, true, 0);
        sim_agent_step(host, (struct placer_input){PLACER_REVIEW, .members = agent->members});
    }
    host_wake_at(host, agent->placer.review_ns);
    if (agent->must_wake) {
        wake(host);
    }
}

void sim_agent_start(struct host *host)
{
    service_state_free(&host->agent.service);
    host->server.report_ns = 0;
    host->agent = (struct sim_agent){.is_running = true,
                                     .is_disabled = host_has(host, FAULT_DISABLE),
                                     .leader = NO_HOST,
                                     .members = 1};
    placer_init(&host->agent.placer, job_host_name(host->number), host->agent.records,
                JOB_HOSTS_MAX);
    if (host->has_stored_failure) {
        placement_restore_failed_start(&host->agent.placer.placement);
    }
    sim_orders_start(host);
    host_emit(host, (struct job_event){.type = JOB_AGENT_STARTED});
    host_request(host, host->agent.is_disabled ? ELECTION_START_DISABLED : ELECTION_START);
}

void sim_agent_end(struct host *host, enum election_request how)
{
    host_trace(host, "the agent has ended", "");
    host->agent.is_running = false;
    host->agent_due_ns = host->fleet->now_ns + 50 * NS_PER_MS;
    mailbox_clear(&host->agent_mail);
    FOR_PARTS (part, host) {
        part_close(part, part->open_connection);
    }
    host_request(host, how);
    host_wake_at(host, host->fleet->now_ns);
}
