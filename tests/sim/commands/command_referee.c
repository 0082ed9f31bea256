// SPDX-License-Identifier: MIT
#include "command_referee.h"

#include "base/util/time_units.h"
#include "sim/job/job_host.h"

#include <string.h>
#include <sys/param.h>

#define TRANSIT_NS (700 * NS_PER_MS) // from a change until its report arrives, with one sample
#define CURRENT_NS (16 * NS_PER_S)   // rule G4 lets a standby take over for so long

struct command {
    struct command_referee *referee;
    const struct operation *order; // only what the operator has typed, and when
    const char *line;
    int host;
    int64_t since_ns; // the line must have been true at some time since
};

static const struct host *host_of(const struct command_referee *r, int number)
{
    return &(*r->orders.fleet)->hosts[number];
}

static void stamp(int64_t *last_ns, bool holds, int64_t now_ns)
{
    *last_ns = holds ? now_ns : *last_ns;
}

void command_referee_sample(struct command_referee *r)
{
    int64_t now_ns = fleet_now_ns(*r->orders.fleet);
    for (int i = 0; i < r->orders.config->hosts; i++) {
        const struct host *host = host_of(r, i);
        const struct sim_agent *agent = &host->agent;
        const struct part *job = &host->parts[PART_JOB];
        const struct operation *op = &agent->orders.operation;
        struct host_past *past = &r->hosts[i];
        bool is_connected = agent->is_running && !host_has(host, FAULT_CUT);
        bool has_role =
            agent->is_running && (agent->departure.is_steady || agent->departure.is_stopping);
        bool is_operating = agent->is_running && operation_is_running(op);
        stamp(&past->running_ns, job->task.is_running, now_ns);
        stamp(&past->idle_ns, !job->task.is_running, now_ns);
        stamp(&past->active_ns, has_role || job->supervisor.is_busy || host->stray.is_mounted,
              now_ns);
        stamp(&past->clean_ns, !job->task.is_running && !host->stray.is_mounted, now_ns);
        stamp(&past->connected_ns, is_connected, now_ns);
        stamp(&past->cut_off_ns, !is_connected, now_ns);
        stamp(&past->standby_ns, !has_role, now_ns);
        stamp(&past->followed_ns,
              !has_role && agent->is_running &&
                  now_ns < agent->orders.led_ns + 2 * r->orders.config->gap_ns,
              now_ns);
        past->is_unprobed &= host->stray.is_mounted;
        stamp(&past->forced_ns, is_operating && op->verb == VERB_START && op->is_forced, now_ns);
        stamp(&past->polling_ns,
              !is_operating || op->stage == STAGE_POLL || verb_switches_host(op->verb), now_ns);
        past->stored_ns[host->is_stored_disabled] = now_ns;
    }
}

// --- The last line -------------------------------------------------------------------------------

static void require(const struct command *c, bool holds, enum job_violation violation,
                    const char *text)
{
    if (!holds) {
        order_referee_report(&c->referee->orders, violation, c->host, text);
    }
}

static bool says(const struct command *c, const char *words)
{
    return strstr(c->line, words) != NULL;
}

// Whether the host is in a list that follows the words. Each name is one letter.
static bool names(const struct command *c, const char *words, int host)
{
    for (const char *at = c->line; (at = strstr(at, words)) != NULL;) {
        for (at += strlen(words); strcspn(at, " ,.") == 1; at += strlen("a, ")) {
            if (at[0] == job_host_name(host)[0]) {
                return true;
            }
            if (at[1] != ',') {
                break;
            }
        }
    }
    return false;
}

static bool skips(const struct command *c, int host)
{
    return names(c, "did not reach ", host);
}

static void judge_phase(const struct command *c)
{
    static const char *const transitions[] = {"is starting on ", "is stopping on ", "is paused on ",
                                              "is not up on "};
    bool has_phase = says(c, "is down on all") || says(c, "is stopped until");
    for (int i = 0; i < c->referee->orders.config->hosts; i++) {
        const struct host_past *past = &c->referee->hosts[i];
        bool is_named = names(c, "runs on ", i);
        require(c, !is_named || past->running_ns >= c->since_ns, JOB_UNTRUE,
                "names a host that does not run the job");
        for (size_t k = 0; k < sizeof transitions / sizeof *transitions; k++) {
            is_named |= names(c, transitions[k], i);
        }
        require(c, !is_named || past->active_ns >= c->since_ns, JOB_UNTRUE,
                "names a host without the service");
        require(c, is_named || skips(c, i) || past->idle_ns >= c->since_ns, JOB_UNTRUE,
                "omits the host that runs the job");
        has_phase |= is_named;
    }
    require(c, has_phase, JOB_UNTOLD, "gives no phase");
}

static void judge_omissions(const struct command *c)
{
    const struct host_past *own = &c->referee->hosts[c->host];
    for (int i = 0; i < c->referee->orders.config->hosts; i++) {
        int64_t met_ns = MIN(own->connected_ns, c->referee->hosts[i].connected_ns);
        require(c, i == c->host || met_ns >= c->since_ns || skips(c, i), JOB_UNTOLD,
                "omits a skipped host");
    }
    if (own->issued_ns < c->order->begun_ns) {
        require(c, !says(c, "stays in force"), JOB_UNTRUE, "claims a mode that it has not set");
        return;
    }
    require(c, !own->has_interrupted || says(c, "has interrupted"), JOB_UNTOLD,
            "omits the order that it has interrupted");
    require(c, own->has_succeeded || says(c, "stays in force") || says(c, "has replaced"),
            JOB_UNTOLD, "fails, and omits that it has changed the mode");
}

// --- The exit status -----------------------------------------------------------------------------

static void judge_mode_on(const struct command *c, int number)
{
    const struct host_past *past = &c->referee->hosts[number];
    const struct mode *mode = &host_of(c->referee, c->host)->agent.orders.state.mode;
    bool is_binding = !c->order->is_forced && mode->kind != MODE_RUNNING;
    if (past->reinstalled_ns >= c->order->begun_ns - TRANSIT_NS ||
        (!is_binding && skips(c, number))) {
        return;
    }
    bool is_stored = host_of(c->referee, number)->stored_mode.version >= mode->version;
    require(c, is_stored || (!is_binding && names(c, "cannot be stored on ", number)), JOB_UNSTORED,
            "succeeds, but the mode is not on a disk");
    require(c, c->order->verb != VERB_STOP || past->clean_ns >= c->order->begun_ns, JOB_UNTRUE,
            "succeeds, but a resource has not stopped");
}

static void judge_success_on(const struct command *c, int number)
{
    const struct operation *order = c->order;
    bool is_target = strcmp(order->node, job_host_name(number)) == 0;
    bool has_started = c->referee->orders.started_ns[number] >= order->begun_ns;
    bool runs = names(c, "runs on ", number);
    switch (order->verb) {
    case VERB_STOP:
    case VERB_START:
    case VERB_PAUSE:
    case VERB_RESUME:
        judge_mode_on(c, number);
        return;
    case VERB_MOVE:
        require(c, !is_target || runs, JOB_UNTRUE, "succeeds, but the job is not on the target");
        return;
    case VERB_RESTART:
        require(c, !runs || has_started, JOB_UNTRUE, "succeeds, but the job has not restarted");
        return;
    case VERB_DRILL:
        require(c, has_started || skips(c, number), JOB_UNTRUE,
                "succeeds, but a host was not tried");
        return;
    case VERB_DISABLE:
    case VERB_ENABLE:
        require(c,
                !is_target || c->referee->hosts[number].stored_ns[order->verb == VERB_DISABLE] >=
                                  order->begun_ns,
                JOB_UNSTORED, "succeeds, but the host's disk says otherwise");
        return;
    case VERB_RECORD_DRILL:
        return;
    }
}

static void judge_command(struct command_referee *r, const struct job_event *event)
{
    const struct operation *order = &host_of(r, event->host)->agent.orders.operation;
    int64_t fresh_ns = event->now_ns - 2 * r->orders.config->gap_ns;
    const struct command c = {r, order, event->line, event->host,
                              MAX(order->begun_ns, fresh_ns) - TRANSIT_NS};
    r->hosts[c.host].has_succeeded = !event->has_failed;
    r->hosts[c.host].is_undoable = says(&c, "` ends it");
    judge_phase(&c);
    judge_omissions(&c);
    if (event->has_failed) {
        return;
    }
    bool must_run =
        order->verb != VERB_STOP && order->verb != VERB_PAUSE && !verb_switches_host(order->verb);
    require(&c, !must_run || says(&c, "runs on "), JOB_UNTRUE, "succeeds without a running job");
    for (int i = 0; i < r->orders.config->hosts; i++) {
        judge_success_on(&c, i);
    }
}

static void note_issue(struct command_referee *r, const struct job_event *event)
{
    struct host_past *own = &r->hosts[event->host];
    int64_t known_ns = host_of(r, event->host)->agent.orders.operation.begun_ns - TRANSIT_NS;
    own->issued_ns = event->now_ns;
    own->has_interrupted = false;
    for (int i = 0; i < r->orders.config->hosts; i++) {
        bool is_known =
            MAX(r->hosts[i].polling_ns, MAX(r->hosts[i].cut_off_ns, own->cut_off_ns)) < known_ns;
        own->has_interrupted |= i != event->host && is_known && event->mode->kind != MODE_RUNNING;
    }
}

// --- The data ------------------------------------------------------------------------------------

// Whether `wait-for-all` lets the host take over without a comparison: it has just followed a
// leader, or was forced, or the other host's run is too new to be known.
static bool is_current(const struct command_referee *r, int number, int other)
{
    const struct host_past *past = &r->hosts[number];
    int64_t since_ns = MAX(past->standby_ns - CURRENT_NS, past->booted_ns);
    return MAX(past->followed_ns, MAX(past->forced_ns, r->orders.started_ns[other])) >= since_ns;
}

static int64_t rank_of(int64_t run_epoch, int64_t seen_epoch)
{
    return MAX(2 * run_epoch, 2 * seen_epoch - 1);
}

static void judge_start(struct command_referee *r, int number)
{
    const struct sim_orders *own = &host_of(r, number)->agent.orders;
    for (int i = 0; i < r->orders.config->hosts; i++) {
        const struct host *other = host_of(r, i);
        if (i == number) {
            continue;
        }
        // No probe reaches a host that is cut off, and only the first start waits for probes.
        r->hosts[i].is_unprobed |=
            MAX(r->hosts[i].cut_off_ns, r->hosts[number].cut_off_ns) >= r->hosts[number].standby_ns;
        if (other->stray.is_mounted && !r->hosts[i].is_unprobed) {
            order_referee_report(&r->orders, JOB_OVERLAP, number,
                                 "mounts a disk that a reachable host has mounted");
        }
        bool is_later = rank_of(other->stored_epoch, other->stored_seen_epoch) >
                        rank_of(own->run_epoch, own->state.seen_epoch);
        if (r->orders.config->waits_for_all && is_later && !is_current(r, number, i)) {
            order_referee_report(&r->orders, JOB_STALE, number,
                                 "starts although another host stores a later run");
        }
    }
}

void command_referee_observe(void *referee, const struct job_event *event)
{
    struct command_referee *r = referee;
    command_referee_sample(r);
    if (event->type == JOB_COMMAND_ENDED) {
        judge_command(r, event);
    } else if (event->type == JOB_ORDER_ISSUED) {
        note_issue(r, event);
    } else if (event->type == JOB_STARTED) {
        judge_start(r, event->host);
    } else if (event->type == JOB_AGENT_STARTED) {
        r->hosts[event->host].booted_ns = event->now_ns;
    } else if (event->type == JOB_REINSTALLED) {
        r->hosts[event->host].reinstalled_ns = event->now_ns;
    }
    order_referee_observe(&r->orders, event);
}
