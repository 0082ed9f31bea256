// SPDX-License-Identifier: MIT
// A simulated `actorctl run` or `serve`: the runner and its supervisor. The decisions are those
// of ctl/run/role.c and deadline.c; this file stands for the processes and sockets around them.
#include "job_host.h"

#include "util/time_units.h"

#include <jansson.h>
#include <string.h>
#include <sys/param.h>

// The delays between connection attempts, as in ctl/client/subscribe.c.
#define BACKOFF_MIN_NS (5 * NS_PER_MS)
#define BACKOFF_MAX_NS (320 * NS_PER_MS)
#define ACKNOWLEDGE_NS NS_PER_S      // as in ctl/run/supervisor.c
#define RETAIN_NS (86400 * NS_PER_S) // as in ctl/service/cmd_serve.c

int64_t sim_runner_grace_ns(const struct fleet_config *config)
{
    return config->is_declared ? RETAIN_NS : config->grace_ns;
}

// --- The supervisor ------------------------------------------------------------------------------

static void terminate(struct host *host)
{
    struct sim_supervisor *watch = &host->supervisor;
    if (watch->deadline.term_sent_ns == 0) {
        watch->deadline.term_sent_ns = host->fleet->now_ns;
        watch->was_terminated = true;
        sim_task_stop(host);
    }
}

static void limit_deadline(struct host *host)
{
    struct sim_supervisor *watch = &host->supervisor;
    watch->limit_ns = MIN(watch->limit_ns, host->fleet->now_ns + watch->deadline.gap_ns / 2);
    watch->deadline.until_ns = MIN(watch->deadline.until_ns, watch->limit_ns);
}

void sim_supervisor_end_task(struct host *host)
{
    struct sim_supervisor *watch = &host->supervisor;
    watch->is_busy = false;
    watch->has_report = true;
    if (watch->is_overdue || !host->runner.is_running) {
        host_close(host, watch->held);
    }
    watch->exit_ns = host->fleet->now_ns;
    sim_task_kill_job(host);
    host_wake_at(host, host->fleet->now_ns);
}

static void execute_order(struct host *host, const struct order *order, uint32_t connection)
{
    struct sim_supervisor *watch = &host->supervisor;
    if (order->kind == ORDER_START) {
        *watch = (struct sim_supervisor){.is_busy = true,
                                         .deadline = order->deadline,
                                         .limit_ns = JOB_NEVER,
                                         .held = connection};
        sim_task_start(host);
        return;
    }
    if (!watch->is_busy) {
        return;
    }
    if (connection != 0) {
        watch->held = connection;
        watch->limit_ns = connection == host->open_connection ? JOB_NEVER : watch->limit_ns;
    }
    watch->deadline.until_ns = MIN(order->deadline.until_ns, watch->limit_ns);
    watch->deadline.gap_ns = order->deadline.gap_ns;
    if (order->kind == ORDER_STOP) {
        terminate(host);
    }
}

void sim_supervisor_run(struct host *host)
{
    struct sim_supervisor *watch = &host->supervisor;
    int64_t now_ns = host->fleet->now_ns, next_ns = 0;
    if (!watch->is_busy) {
        if (watch->has_report && host_is_due(host, watch->exit_ns + ACKNOWLEDGE_NS)) {
            host_close(host, watch->held);
        }
        return;
    }
    if (watch->held != 0 && watch->held != host->open_connection) {
        watch->held = 0;
        limit_deadline(host);
    }
    enum deadline_action action = deadline_next_action(&watch->deadline, now_ns, &next_ns);
    if (action != DEADLINE_WAIT) {
        watch->is_overdue |= watch->deadline.term_sent_ns == 0;
        terminate(host);
    }
    if (action == DEADLINE_KILL || sim_task_run(host)) {
        sim_supervisor_end_task(host);
    } else {
        host_wake_at(host, next_ns);
    }
}

// --- The runner ----------------------------------------------------------------------------------

static void send_orders(struct host *host)
{
    struct sim_runner *runner = &host->runner;
    struct order order;
    if (host->fleet->config.is_declared) {
        runner->control.epoch = runner->role.epoch; // the keeper outlasts a new epoch
    }
    while ((order = role_control_next(&runner->control, &runner->role, host->fleet->now_ns)).kind !=
           ORDER_NONE) {
        execute_order(host, &order, runner->has_response ? runner->connection : 0);
    }
}

static void report(struct host *host, enum runner_report state)
{
    host_mail_agent(host, (struct mail){MAIL_REPORT, .runner = host->runners, .report = state});
}

// Returns the event as the agent's API sends it (doc/api.md).
static json_t *event_of(const struct host *host, const struct mail *mail)
{
    double until = (double)mail->until_ns / 1e9;
    json_int_t epoch = (json_int_t)mail->epoch;
    if (strcmp(mail->name, "state") != 0) {
        return json_pack("{s:s, s:f, s:I}", "event", mail->name, "until", until, "epoch", epoch);
    }
    return json_pack("{s:s, s:[{s:s, s:f, s:I, s:{s:f}, s:o*}]}", "event", "state", "groups",
                     "group", JOB_GROUP, "steady_until", until, "epoch", epoch, "parameters", "gap",
                     (double)host->fleet->config.gap_ns / 1e9, "strict",
                     host->fleet->election->is_strict ? json_object() : NULL);
}

static void read_event(struct host *host, const struct mail *mail)
{
    struct sim_runner *runner = &host->runner;
    json_t *event = event_of(host, mail);
    runner->has_response = true;
    runner->backoff_ns = BACKOFF_MIN_NS;
    role_event(&runner->role, event, host->fleet->now_ns);
    json_decref(event);
    runner->owes_stop |= strcmp(mail->name, "unsteady") == 0;
    if (!runner->role.is_held) {
        send_orders(host);
    }
}

static void connect_later(struct host *host)
{
    struct sim_runner *runner = &host->runner;
    runner->connection = 0;
    runner->connect_ns = host->fleet->now_ns + runner->backoff_ns;
    runner->backoff_ns = MIN(2 * runner->backoff_ns, BACKOFF_MAX_NS);
}

static void handle_disconnect(struct host *host)
{
    struct sim_runner *runner = &host->runner;
    if (runner->has_response) {
        runner->has_response = runner->has_started = false;
        role_disconnect(&runner->role, host->fleet->now_ns);
        runner->role.is_held &= runner->control.is_running;
    }
    connect_later(host);
}

static void connect_if_due(struct host *host)
{
    struct sim_runner *runner = &host->runner;
    if (runner->connection == 0 && host->fleet->now_ns >= runner->connect_ns) {
        if (host->agent.is_running) {
            runner->connection = host->open_connection = ++host->connections;
            host_mail_agent(host, (struct mail){MAIL_CONNECT, .connection = runner->connection,
                                                .runner = host->runners});
        } else {
            runner->role.is_held = false;
            connect_later(host);
        }
    }
    if (runner->connection == 0) {
        host_wake_at(host, runner->connect_ns);
    }
}

static void update_registration(struct host *host)
{
    struct sim_runner *runner = &host->runner;
    bool has_role = runner->role.is_held &&
                    !role_control_has_lapsed(&runner->control, &runner->role, host->fleet->now_ns);
    runner->owes_stop |= has_role;
    if (runner->has_response && has_role && !runner->has_started) {
        runner->has_started = true;
        report(host, RUNNER_STARTED);
    } else if (runner->has_response && !has_role && !runner->control.is_running &&
               runner->owes_stop) {
        runner->has_started = runner->owes_stop = false;
        report(host, RUNNER_STOPPED);
    }
}

static void exit_with(struct host *host, enum runner_report outcome)
{
    if (host->runner.has_response && host->runner.owes_stop) {
        report(host, outcome);
    }
    sim_runner_kill(host);
}

void sim_runner_run(struct host *host)
{
    struct sim_runner *runner = &host->runner;
    for (struct mail mail; mailbox_take(&host->runner_mail, &mail);) {
        if (mail.type == MAIL_CLOSED) {
            handle_disconnect(host);
        } else {
            read_event(host, &mail);
        }
    }
    connect_if_due(host);
    if (host->supervisor.has_report) {
        bool was_stopped = host->supervisor.was_terminated || runner->control.is_ending;
        host->supervisor.has_report = false;
        role_control_ended(&runner->control);
        runner->role.is_held &= runner->has_response;
        if (!was_stopped && !runner->control.is_leaving) {
            exit_with(host, RUNNER_FAILED);
            return;
        }
    }
    if (!runner->control.is_leaving) {
        update_registration(host);
    }
    send_orders(host);
    if (runner->control.is_leaving && !runner->control.is_running) {
        exit_with(host, RUNNER_LEFT);
    }
}

void sim_runner_start(struct host *host)
{
    host->runners++;
    host->runner = (struct sim_runner){
        .is_running = true,
        .role = {.kind = ROLE_STEADY},
        .control = {.grace_ns = sim_runner_grace_ns(&host->fleet->config)},
        .backoff_ns = BACKOFF_MIN_NS,
    };
    host->supervisor = (struct sim_supervisor){0};
}

void sim_runner_kill(struct host *host)
{
    host->runner.is_running = false;
    host->runner_due_ns = host->fleet->now_ns + host->fleet->config.restart_ns;
    host->fault_until_ns[FAULT_SUSPEND] = 0;
    mailbox_clear(&host->runner_mail);
    if (!host->supervisor.is_busy || host->supervisor.held != host->open_connection) {
        host_close(host, host->open_connection);
    }
    if (host->supervisor.is_busy) {
        limit_deadline(host);
        terminate(host);
    }
    host_wake_at(host, host->fleet->now_ns);
}
