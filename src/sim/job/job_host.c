// SPDX-License-Identifier: MIT
// What the processes of a simulated host share: its timer, its trace and their sockets.
#include "job_host.h"

#include "sim/world/xalloc.h"

#include <sys/param.h>

const char *job_host_name(int host)
{
    static const char *const names[JOB_HOSTS_MAX] = {"a", "b", "c", "d", "e", "f", "g", "h", "i"};
    return host >= 0 ? names[host] : "";
}

const char *fault_name(enum fault fault)
{
    static const char *const names[FAULTS] = {
        [FAULT_POWER] = "power",
        [FAULT_PAUSE] = "pause",
        [FAULT_KILL_AGENT] = "kill-agent",
        [FAULT_STOP_AGENT] = "stop-agent",
        [FAULT_RELOAD] = "reload",
        [FAULT_STALL] = "stall",
        [FAULT_KILL_RUNNER] = "kill-runner",
        [FAULT_STOP_RUNNER] = "stop-runner",
        [FAULT_SUSPEND] = "suspend",
        [FAULT_CRASH] = "crash",
        [FAULT_DISABLE] = "disable",
        [FAULT_UNHEALTHY] = "unhealthy",
        [FAULT_HAND_OVER] = "hand-over",
        [FAULT_CUT] = "cut",
        [FAULT_LINK_DOWN] = "link-down",
        [FAULT_FREEZE] = "freeze",
        [FAULT_OPTIONAL] = "optional",
        [FAULT_BROKEN] = "broken",
        [FAULT_UNREADY] = "unready",
        [FAULT_DIFFERENT] = "different",
        [FAULT_MISSING] = "missing",
        [FAULT_NEVER] = "never",
        [FAULT_FLAKY] = "flaky",
        [FAULT_BAD_FILE] = "bad-file",
        [FAULT_EXPIRED] = "expired",
        [FAULT_FULL_DISK] = "full-disk",
        [FAULT_HANG] = "hang",
    };
    return names[fault];
}

// --- Mail ----------------------------------------------------------------------------------------

void mailbox_put(struct mailbox *box, struct mail mail)
{
    if (box->count == box->capacity) {
        box->capacity = box->capacity * 2 + 8;
        box->items = xreallocarray(box->items, box->capacity, sizeof *box->items);
    }
    box->items[box->count++] = mail;
}

bool mailbox_take(struct mailbox *box, struct mail *mail)
{
    if (box->first == box->count) {
        mailbox_clear(box);
        return false;
    }
    *mail = box->items[box->first++];
    return true;
}

void mailbox_clear(struct mailbox *box)
{
    box->first = box->count = 0;
}

void host_mail_agent(struct host *host, struct mail mail)
{
    if (host->agent.is_running) {
        mailbox_put(&host->agent_mail, mail);
        host_wake_at(host, host->fleet->now_ns);
    }
}

void part_mail_runner(struct part *part, struct mail mail)
{
    if (part->runner.is_running && mail.connection != 0 &&
        mail.connection == part->open_connection) {
        mailbox_put(&part->mail, mail);
        host_wake_at(part->host, part_now_ns(part));
    }
}

void part_close(struct part *part, uint32_t connection)
{
    if (connection != 0 && connection == part->open_connection) {
        const struct mail closed = {MAIL_CLOSED, .part = part->number, .connection = connection};
        host_mail_agent(part->host, closed);
        part_mail_runner(part, closed);
        part->open_connection = 0;
        host_wake_at(part->host, part_now_ns(part));
    }
}

void fleet_post(struct fleet *fleet, int host, struct agent_event event)
{
    host_mail_agent(&fleet->hosts[host], (struct mail){MAIL_EVENT, .event = event});
}

// --- Time and reports ----------------------------------------------------------------------------

bool host_has(const struct host *host, enum fault fault)
{
    return host->fleet->now_ns < host->fault_until_ns[0][fault];
}

bool host_may_connect(const struct host *host)
{
    bool is_blocked = host->is_cut && host->fleet->election->needs_connection;
    return !is_blocked && !host_has(host, FAULT_LINK_DOWN);
}

bool part_has(const struct part *part, enum fault fault)
{
    return part_now_ns(part) < part->host->fault_until_ns[part->number][fault];
}

int64_t part_now_ns(const struct part *part)
{
    return part->host->fleet->now_ns;
}

bool part_is_awake(const struct part *part)
{
    return part->runner.is_running && !part_has(part, FAULT_SUSPEND) &&
           !part_has(part, FAULT_FREEZE);
}

bool part_is_declared(const struct part *part)
{
    return part->number == PART_JOB && part->host->fleet->config.is_declared;
}

void host_wake_at(struct host *host, int64_t at_ns)
{
    host->wake_ns = MIN(host->wake_ns, MAX(at_ns, host->fleet->now_ns));
}

bool host_is_due(struct host *host, int64_t due_ns)
{
    if (host->fleet->now_ns < due_ns) {
        host_wake_at(host, due_ns);
    }
    return host->fleet->now_ns >= due_ns;
}

void host_request(const struct host *host, enum election_request request)
{
    host->fleet->election->request(host->fleet->election, host->number, request);
}

void host_trace(const struct host *host, const char *text, const char *detail)
{
    if (host->fleet->config.trace != NULL) {
        fprintf(host->fleet->config.trace, "%.6f %s # %s%s\n", (double)host->fleet->now_ns / 1e9,
                job_host_name(host->number), text, detail);
    }
}

void host_emit(const struct host *host, struct job_event event)
{
    static const char *const texts[] = {
        [JOB_FAULT] = "fault: ",
        [JOB_STARTED] = "the job starts",
        [JOB_ENDING] = "the job is signalled",
        [JOB_ENDED] = "the job has ended",
        [JOB_PAUSED] = "the job is paused",
        [JOB_RESUMED] = "the job resumes",
        [JOB_HOST_ABLE] = "the host is able",
        [JOB_HOST_UNABLE] = "the host is unable",
        [JOB_CRASHED] = "the job crashes",
        [JOB_RUNNER_MISSING] = "a runner is missing",
        [JOB_RUNNERS_WHOLE] = "all runners are registered",
        [JOB_REPAIRED] = "the host shows signs of a repair",
        [JOB_FAILURE_KNOWN] = "the runner reports a failure",
        [JOB_AGENT_STARTED] = "the agent starts",
        [JOB_ORDER_ISSUED] = "the mode changes",
        [JOB_ORDER_CONFIRMED] = "the order is confirmed",
        [JOB_COMMAND_ENDED] = "the command has ended",
        [JOB_REINSTALLED] = "the host is reinstalled",
    };
    const struct fleet_config *config = &host->fleet->config;
    event.now_ns = host->fleet->now_ns;
    event.host = host->number;
    char detail[48];
    snprintf(detail, sizeof detail, "%s%s", event.type == JOB_FAULT ? fault_name(event.fault) : "",
             event.part == PART_COMPANION ? " (companion)" : "");
    host_trace(host, texts[event.type], detail);
    config->watch(config->watch_context, &event);
}
