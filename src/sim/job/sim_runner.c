// SPDX-License-Identifier: MIT
// A simulated `actorctl run` or `serve`: the runner and its supervisor. The decisions are those
// of ctl/role/role.c and deadline.c; this file stands for the processes and sockets around them.
#include "job_host.h"

#include "base/util/time_units.h"

#include <jansson.h>
#include <string.h>
#include <sys/param.h>

// The delays between connection attempts, as in ctl/client/subscribe.c.
#define BACKOFF_MIN_NS (5 * NS_PER_MS)
#define BACKOFF_MAX_NS (320 * NS_PER_MS)
#define ACKNOWLEDGE_NS NS_PER_S      // as in ctl/run/supervisor.c
#define RETAIN_NS (86400 * NS_PER_S) // as in service/host/serve/cmd_serve.c

int64_t sim_runner_grace_ns(const struct part *part)
{
    return part_is_declared(part) ? RETAIN_NS : part->host->fleet->config.grace_ns;
}

// --- The supervisor ------------------------------------------------------------------------------

static void terminate(struct part *part)
{
    struct sim_supervisor *watch = &part->supervisor;
    if (watch->deadline.term_sent_ns == 0) {
        watch->deadline.term_sent_ns = part_now_ns(part);
        watch->was_terminated = true;
        sim_task_stop(part);
    }
}

static void limit_deadline(struct part *part)
{
    struct sim_supervisor *watch = &part->supervisor;
    watch->limit_ns = MIN(watch->limit_ns, part_now_ns(part) + watch->deadline.gap_ns / 2);
    watch->deadline.until_ns = MIN(watch->deadline.until_ns, watch->limit_ns);
}

void sim_supervisor_end_task(struct part *part)
{
    struct sim_supervisor *watch = &part->supervisor;
    watch->is_busy = false;
    watch->has_report = true;
    if (watch->is_overdue || !part->runner.is_running) {
        part_close(part, watch->held);
    }
    watch->exit_ns = part_now_ns(part);
    sim_task_kill(part);
    host_wake_at(part->host, part_now_ns(part));
}

static void execute_directive(struct part *part, const struct directive *directive,
                              uint32_t connection)
{
    struct sim_supervisor *watch = &part->supervisor;
    if (directive->kind == DIRECTIVE_START) {
        *watch = (struct sim_supervisor){.is_busy = true,
                                         .deadline = directive->deadline,
                                         .limit_ns = JOB_NEVER,
                                         .held = connection};
        sim_task_start(part);
        return;
    }
    if (!watch->is_busy) {
        return;
    }
    if (connection != 0) {
        watch->held = connection;
        watch->limit_ns = connection == part->open_connection ? JOB_NEVER : watch->limit_ns;
    }
    watch->deadline.until_ns = MIN(directive->deadline.until_ns, watch->limit_ns);
    watch->deadline.gap_ns = directive->deadline.gap_ns;
    watch->deadline.grace_ns = directive->deadline.grace_ns;
    if (directive->kind == DIRECTIVE_STOP) {
        terminate(part);
    }
}

void sim_supervisor_run(struct part *part)
{
    struct sim_supervisor *watch = &part->supervisor;
    int64_t now_ns = part_now_ns(part), next_ns = 0;
    if (!watch->is_busy) {
        if (watch->has_report && host_is_due(part->host, watch->exit_ns + ACKNOWLEDGE_NS)) {
            part_close(part, watch->held);
        }
        return;
    }
    if (watch->held != 0 && watch->held != part->open_connection) {
        watch->held = 0;
        limit_deadline(part);
    }
    enum deadline_action action = deadline_next_action(&watch->deadline, now_ns, &next_ns);
    if (action != DEADLINE_WAIT) {
        watch->is_overdue |= watch->deadline.term_sent_ns == 0;
        terminate(part);
    }
    if (action == DEADLINE_KILL || sim_task_run(part)) {
        sim_supervisor_end_task(part);
    } else {
        host_wake_at(part->host, next_ns);
    }
}

// --- The runner ----------------------------------------------------------------------------------

static void send_directives(struct part *part)
{
    struct sim_runner *runner = &part->runner;
    struct directive directive;
    if (part_is_declared(part)) {
        runner->control.epoch = runner->role.epoch; // the keeper outlasts a new epoch
    }
    while (
        (directive = role_control_next(&runner->control, &runner->role, part_now_ns(part))).kind !=
        DIRECTIVE_NONE) {
        execute_directive(part, &directive, runner->has_response ? runner->connection : 0);
    }
}

static void report(struct part *part, enum runner_report state)
{
    host_mail_agent(part->host, (struct mail){MAIL_REPORT, .part = part->number, .runner = part->id,
                                              .report = state});
}

// Returns the event as the agent's API sends it (doc/api.md).
static json_t *event_of(const struct part *part, const struct mail *mail)
{
    double until = (double)mail->until_ns / 1e9;
    json_int_t epoch = (json_int_t)mail->epoch;
    if (strcmp(mail->name, "state") != 0) {
        return json_pack("{s:s, s:f, s:I}", "event", mail->name, "until", until, "epoch", epoch);
    }
    return json_pack("{s:s, s:[{s:s, s:f, s:I, s:{s:f}, s:o*}]}", "event", "state", "groups",
                     "group", JOB_GROUP, "steady_until", until, "epoch", epoch, "parameters", "gap",
                     (double)part->host->fleet->config.gap_ns / 1e9, "strict",
                     part->host->fleet->election->is_strict ? json_object() : NULL);
}

static void read_event(struct part *part, const struct mail *mail)
{
    struct sim_runner *runner = &part->runner;
    json_t *event = event_of(part, mail);
    runner->has_response = true;
    runner->backoff_ns = BACKOFF_MIN_NS;
    role_event(&runner->role, event, part_now_ns(part));
    json_decref(event);
    runner->owes_stop |= strcmp(mail->name, "unsteady") == 0;
    if (!runner->role.is_held) {
        send_directives(part);
    }
}

static void connect_later(struct part *part)
{
    struct sim_runner *runner = &part->runner;
    runner->connection = 0;
    runner->connect_ns = part_now_ns(part) + runner->backoff_ns;
    runner->backoff_ns = MIN(2 * runner->backoff_ns, BACKOFF_MAX_NS);
}

static void handle_disconnect(struct part *part)
{
    struct sim_runner *runner = &part->runner;
    if (runner->has_response) {
        runner->has_response = runner->has_started = false;
        role_disconnect(&runner->role, part_now_ns(part));
        runner->role.is_held &= runner->control.is_running;
    }
    connect_later(part);
}

static void connect_if_due(struct part *part)
{
    struct sim_runner *runner = &part->runner;
    if (runner->connection == 0 && part_now_ns(part) >= runner->connect_ns) {
        if (part->host->agent.is_running) {
            runner->connection = part->open_connection = ++part->host->serial;
            host_mail_agent(part->host,
                            (struct mail){MAIL_CONNECT, .part = part->number,
                                          .connection = runner->connection, .runner = part->id});
        } else {
            runner->role.is_held = false;
            connect_later(part);
        }
    }
    if (runner->connection == 0) {
        host_wake_at(part->host, runner->connect_ns);
    }
}

static void update_registration(struct part *part)
{
    struct sim_runner *runner = &part->runner;
    bool has_role = runner->role.is_held &&
                    !role_control_has_lapsed(&runner->control, &runner->role, part_now_ns(part));
    runner->owes_stop |= has_role;
    if (runner->has_response && has_role && !runner->has_started) {
        runner->has_started = true;
        report(part, RUNNER_STARTED);
    } else if (runner->has_response && !has_role && !runner->control.is_running &&
               runner->owes_stop) {
        runner->has_started = runner->owes_stop = false;
        report(part, RUNNER_STOPPED);
    }
}

static void exit_with(struct part *part, enum runner_report outcome)
{
    if (part->runner.has_response && part->runner.owes_stop) {
        report(part, outcome);
    }
    sim_runner_kill(part);
}

void sim_runner_run(struct part *part)
{
    struct sim_runner *runner = &part->runner;
    part->has_unread = false;
    part->read_ns = part_now_ns(part);
    for (struct mail mail; mailbox_take(&part->mail, &mail);) {
        if (mail.type == MAIL_CLOSED) {
            handle_disconnect(part);
        } else {
            read_event(part, &mail);
        }
    }
    connect_if_due(part);
    if (part->supervisor.has_report) {
        bool was_stopped = part->supervisor.was_terminated || runner->control.is_ending;
        part->supervisor.has_report = false;
        role_control_ended(&runner->control);
        runner->role.is_held &= runner->has_response;
        if (!was_stopped && !runner->control.is_leaving) {
            exit_with(part, RUNNER_FAILED);
            return;
        }
    }
    if (runner->control.is_restarting && !runner->control.is_running) {
        runner->control.is_restarting = runner->has_started = false;
        report(part, RUNNER_STOPPED);
    }
    if (!runner->control.is_leaving) {
        update_registration(part);
    }
    send_directives(part);
    if (runner->control.is_leaving && !runner->control.is_running) {
        exit_with(part, RUNNER_LEFT);
    }
}

void sim_runner_start(struct part *part)
{
    part->id = ++part->host->serial;
    part->runner = (struct sim_runner){
        .is_running = true,
        .role = {.kind = ROLE_STEADY},
        .control = {.grace_ns = sim_runner_grace_ns(part)},
        .backoff_ns = BACKOFF_MIN_NS,
    };
    part->supervisor = (struct sim_supervisor){0};
}

void sim_runner_kill(struct part *part)
{
    part->runner.is_running = false;
    part->due_ns = part_now_ns(part) + part->host->fleet->config.restart_ns;
    part->host->fault_until_ns[part->number][FAULT_SUSPEND] = 0;
    part->has_unread = false;
    mailbox_clear(&part->mail);
    if (!part->supervisor.is_busy || part->supervisor.held != part->open_connection) {
        part_close(part, part->open_connection);
    }
    if (part->supervisor.is_busy) {
        limit_deadline(part);
        terminate(part);
    }
    host_wake_at(part->host, part_now_ns(part));
}
