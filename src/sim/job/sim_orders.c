// SPDX-License-Identifier: MIT
// Drives the orders of a simulated agent, as service/agent/operate/orders_driver.c does. Their
// messages are lost, delayed and reordered, and a write is lost if the agent ends before it is
// complete.
#include "job_host.h"

#include "base/util/time_units.h"
#include "service/rules/progress_text.h"

#include <string.h>

#define WRITE_MAX_NS (300 * NS_PER_MS)
#define REWRITE_NS (10 * NS_PER_S)

static bool is_read_only(const struct host *host)
{
    return host->fleet->now_ns < host->read_only_until_ns;
}

static bool is_reachable(const struct host *host)
{
    return host->agent.is_running && !host_has(host, FAULT_CUT) && !host_has(host, FAULT_LINK_DOWN);
}

// Simulated runners do not pause, so the agent confirms a pause for them.
static struct host_report report_of(const struct host *host)
{
    const struct sim_orders *own = &host->agent.orders;
    struct host_report report = {
        .flags =
            own->flags | REPORT_PAUSABLE | flag_if(own->state.is_paused, REPORT_PAUSED) |
            flag_if(own->written_ns == 0, own->failed_ns == 0 ? REPORT_STORED : REPORT_NO_DISK),
        .run_epoch = own->run_epoch,
        .prefer = host->fleet->config.prefer[host->number],
        .optional_failures = host->agent.fails_optional_check};
    operation_report(&own->operation, &report);
    return report;
}

static void follow_leader(struct host *host)
{
    if (host->agent.leader == NO_HOST || !is_reachable(host)) {
        return;
    }
    const struct host *leader = &host->fleet->hosts[host->agent.leader];
    if (is_reachable(leader) &&
        (leader->agent.departure.is_steady || leader->agent.departure.is_stopping)) {
        host->agent.orders.led_ns = host->fleet->now_ns;
    }
}

// No event reports the end of another host's lease.
static bool has_leader(const struct host *host)
{
    const struct fleet *fleet = host->fleet;
    return host->agent.leader != NO_HOST &&
           fleet->now_ns < host->agent.orders.led_ns + 2 * fleet->config.gap_ns;
}

// The hosts' wall clocks differ.
static struct orders_view view_of(const struct host *host)
{
    const struct fleet *fleet = host->fleet;
    return (struct orders_view){.now_ns = fleet->now_ns,
                                .gap_ns = fleet->config.gap_ns,
                                .cycle_ns = fleet->config.cycle_ns,
                                .time_s = fleet->now_ns / NS_PER_S + (host->number == 2 ? 1000 : 0),
                                .election_ns = fleet->config.election_ns,
                                .has_key = true,
                                .waits_for_all = fleet->config.waits_for_all,
                                .has_leader = has_leader(host),
                                .resources = host->agent.orders.resources,
                                .report = report_of(host)};
}

static void broadcast(struct host *host, const struct orders_message *message)
{
    struct fleet *fleet = host->fleet;
    for (struct host *peer = fleet->hosts; peer < fleet->hosts + fleet->config.hosts; peer++) {
        struct sim_orders *theirs = &peer->agent.orders;
        bool is_lost = (int)prng_below(fleet->config.prng, 100) < fleet->config.order_loss;
        int64_t delay_ns = prng_between(fleet->config.prng, 1, fleet->config.gap_ns / 4);
        // The referee of the commands counts a connected host as reachable.
        is_lost &= !(fleet->config.has_operator && host->agent.orders.has_lost[peer->number]);
        host->agent.orders.has_lost[peer->number] = is_lost;
        if (peer == host) {
            delay_ns = 0;
        } else if (is_lost || !is_reachable(host) || !is_reachable(peer)) {
            continue;
        }
        if (theirs->queued < ORDER_PACKETS_MAX) {
            theirs->packets[theirs->queued++] =
                (struct order_packet){fleet->now_ns + delay_ns, host->number, *message};
            host_wake_at(peer, fleet->now_ns + delay_ns);
        }
    }
}

static void set_disabled(struct host *host, bool is_disabled)
{
    host->fault_until_ns[0][FAULT_DISABLE] = is_disabled ? JOB_NEVER : 0;
}

// These three return an error, or "".
static const char *switch_host(struct host *host, bool is_disabled)
{
    if (is_disabled && host->agent.departure.is_steady &&
        host->agent.orders.state.mode.kind == MODE_PAUSED) {
        return "that would stop the paused service";
    }
    set_disabled(host, is_disabled);
    if (is_read_only(host) && (is_disabled || host->is_stored_disabled)) {
        return "that cannot be stored";
    }
    host->is_stored_disabled = is_disabled;
    return "";
}

static const char *restart(struct host *host)
{
    struct runner_table *table = &host->agent.table;
    for (int i = -1; (i = runner_table_next(table, JOB_GROUP, i)) >= 0;) {
        struct part *part = table->list[i].connection;
        if (part != NULL) {
            table->list[i].is_restarting = part->runner.control.is_restarting = true;
            host->agent.orders.flags &= ~REPORT_UP;
            return "";
        }
    }
    return "no runner is connected there";
}

static const char *carry_out(struct host *host, const struct host_request *request)
{
    struct sim_agent *agent = &host->agent;
    if (request->verb == VERB_RECORD_DRILL) {
        return "";
    }
    if (verb_switches_host(request->verb)) {
        return switch_host(host, request->verb == VERB_DISABLE);
    }
    if (agent->orders.state.mode.kind != MODE_RUNNING || !agent->departure.is_steady) {
        return "this node is not the steady leader of a running service";
    }
    if (request->verb == VERB_RESTART) {
        return restart(host);
    }
    for (int i = 0; i < host->fleet->config.hosts; i++) {
        if (i == host->number || strcmp(request->node, job_host_name(i)) != 0) {
            continue;
        }
        if (placement_refusal(&agent->placer.placement, request->node, host->fleet->now_ns) !=
            HINDRANCE_NONE) {
            return "the successor cannot take the steady role";
        }
        agent->orders.successor = i;
    }
    return "";
}

static void receive(struct host *host, const struct order_packet *packet)
{
    struct sim_orders *own = &host->agent.orders;
    const struct orders_view view = view_of(host);
    const struct host_request *request = &packet->message.request;
    bool is_asked =
        orders_receive(&own->state, &view, job_host_name(packet->sender), &packet->message);
    operation_receive(&own->operation, &packet->message);
    if (is_asked) {
        snprintf(own->state.response.error, ORDERS_TEXT_BYTES, "%s", carry_out(host, request));
    }
}

static void read_packets(struct host *host)
{
    struct sim_orders *own = &host->agent.orders;
    int kept = 0;
    for (int i = 0; i < own->queued; i++) {
        if (host_is_due(host, own->packets[i].due_ns)) {
            receive(host, &own->packets[i]);
        } else {
            own->packets[kept++] = own->packets[i];
        }
    }
    own->queued = kept;
}

static void store(struct host *host)
{
    struct sim_orders *own = &host->agent.orders;
    bool has_started = host->agent.departure.is_steady && host->parts[PART_JOB].task.is_running;
    if (has_started && own->run_epoch < (int64_t)host->agent.epoch) {
        own->run_epoch = (int64_t)host->agent.epoch;
        own->state.is_dirty = true;
    }
    if (own->state.is_dirty ||
        (own->failed_ns != 0 && host_is_due(host, own->failed_ns + REWRITE_NS))) {
        own->failed_ns = 0;
        own->state.is_dirty = false;
        own->written_ns =
            host->fleet->now_ns + prng_between(host->fleet->config.prng, 1, WRITE_MAX_NS);
    }
    if (own->written_ns != 0 && host_is_due(host, own->written_ns)) {
        own->written_ns = 0;
        if (is_read_only(host)) {
            own->failed_ns = host->fleet->now_ns;
            return;
        }
        host->stored_mode = own->state.mode;
        host->stored_epoch = own->run_epoch;
        host->stored_seen_epoch = own->state.seen_epoch;
    }
}

static void end_command(const struct host *host, const struct orders_view *view)
{
    const struct sim_agent *agent = &host->agent;
    const struct operation *op = &agent->orders.operation;
    const struct host_record *subject = host_table_find(agent->orders.state.hosts, op->subject);
    subject = subject != NULL ? subject : agent->orders.state.self;
    char line[PROGRESS_LINE_BYTES];
    progress_text(
        &(struct progress_facts){op, &agent->orders.state, view, subject, .summary = "the verdict"},
        line);
    host_trace(host, operation_has_failed(op) ? "status 1: " : "status 0: ", line);
    host_emit(host, (struct job_event){JOB_COMMAND_ENDED, .line = line,
                                       .has_failed = operation_has_failed(op)});
}

static void operate(struct host *host, const struct orders_view *view,
                    struct orders_message *message)
{
    struct sim_orders *own = &host->agent.orders;
    struct operation *op = &own->operation;
    int64_t version = op->version;
    enum progress progress = op->progress;
    unsigned stage = op->stage;
    operation_step(op, &own->state, view, message);
    orders_review(&own->state, view);
    if (op->version != version) {
        host_emit(host, (struct job_event){JOB_ORDER_ISSUED, .mode = &own->state.mode});
    }
    if (!op->is_forced && (op->progress == PROGRESS_STOPPED || op->progress == PROGRESS_PAUSED)) {
        host_emit(host, (struct job_event){JOB_ORDER_CONFIRMED, .mode = &own->state.mode});
    }
    if (host->fleet->config.has_operator && !operation_is_running(op)) {
        end_command(host, view);
    }
    // A step that has changed nothing is repeated only with the next message, which saves time.
    bool is_waiting =
        op->progress == progress && op->stage == stage && op->inquire_ns > view->now_ns;
    host_wake_at(host, is_waiting ? op->inquire_ns : view->now_ns + OPERATION_POLL_MS * NS_PER_MS);
}

int sim_orders_run(struct host *host, int64_t flags)
{
    struct sim_orders *own = &host->agent.orders;
    struct orders_message message = {0};
    if (host->agent.is_link_down) {
        orders_connect(&own->state);
    }
    own->flags = flags;
    own->successor = NO_HOST;
    follow_leader(host);
    read_packets(host);
    store(host);
    const struct orders_view view = view_of(host);
    orders_review(&own->state, &view);
    if (operation_is_running(&own->operation)) {
        operate(host, &view, &message);
    }
    if (orders_compose(&own->state, &view, &message)) {
        broadcast(host, &message);
    }
    host_wake_at(host, orders_next_ns(&own->state, &view));
    return own->successor;
}

void sim_orders_start(struct host *host)
{
    struct sim_orders *own = &host->agent.orders;
    orders_init(&own->state, &host->agent.placer.placement.hosts, &host->stored_mode,
                host->fleet->now_ns);
    for (int i = 0; i < host->fleet->config.hosts; i++) {
        orders_add(&own->state, job_host_name(i), !host->is_reinstalled)->is_voter =
            host->fleet->config.waits_for_all || host->fleet->config.has_operator;
    }
    if (host->fleet->config.has_operator) {
        set_disabled(host, host->is_stored_disabled);
        host->agent.is_disabled = host->is_stored_disabled;
    }
    own->run_epoch = host->stored_epoch;
    own->state.seen_epoch = host->stored_seen_epoch;
    orders_connect(&own->state);
}

void fleet_order(struct fleet *fleet, int number, enum verb verb, bool is_forced)
{
    struct host *host = &fleet->hosts[number];
    char text[40];
    snprintf(text, sizeof text, "%d%s", (int)verb, is_forced ? ", forced" : "");
    host_trace(host, "the operator gives the order ", text);
    host->agent.orders.operation = (struct operation){
        .id = fleet->now_ns + 100 * number, .verb = verb, .is_forced = is_forced};
    host_wake_at(host, fleet->now_ns);
}

bool fleet_command(struct fleet *fleet, int number, struct operation order)
{
    struct host *host = &fleet->hosts[number];
    char text[ORDERS_TEXT_BYTES];
    order.id = fleet->now_ns + 100 * number;
    if (!host->agent.is_running ||
        !operation_begin(&host->agent.orders.operation, &order, job_host_name(number))) {
        return false;
    }
    snprintf(text, sizeof text, "%s %s%s", verb_name(order.verb), order.node,
             order.is_forced ? "--force" : "");
    host_trace(host, "actorctl ", text);
    host_wake_at(host, fleet->now_ns);
    return true;
}

void fleet_protect_disk(struct fleet *fleet, int number, int64_t span_ns)
{
    host_trace(&fleet->hosts[number], "the disk is read-only", "");
    fleet->hosts[number].read_only_until_ns = fleet->now_ns + span_ns;
}

const struct mode *fleet_stored_mode(const struct fleet *fleet, int host)
{
    return &fleet->hosts[host].stored_mode;
}

bool fleet_has_agent(const struct fleet *fleet, int host)
{
    return fleet->hosts[host].agent.is_running;
}
