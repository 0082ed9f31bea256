// SPDX-License-Identifier: MIT
// Drives the orders of a simulated agent, as service/agent/operate/orders_driver.c does. Their
// messages are lost, delayed and reordered, and a write is lost if the agent ends before it is
// complete.
#include "job_host.h"

#include "util/time_units.h"

#include <string.h>

#define WRITE_MAX_NS (300 * NS_PER_MS)

static bool is_reachable(const struct host *host)
{
    return host->agent.is_running && !host_has(host, FAULT_CUT) && !host_has(host, FAULT_LINK_DOWN);
}

// Simulated runners do not pause, so the agent confirms a pause for them.
static struct host_report report_of(const struct host *host)
{
    const struct sim_orders *own = &host->agent.orders;
    struct host_report report = {.flags = own->flags | REPORT_PAUSABLE |
                                          flag_if(own->state.is_paused, REPORT_PAUSED) |
                                          flag_if(own->written_ns == 0, REPORT_STORED),
                                 .run_epoch = own->run_epoch,
                                 .prefer = host->fleet->config.prefer[host->number],
                                 .optional_failures = host->agent.fails_optional_check};
    operation_report(&own->operation, &report);
    return report;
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
                                .has_leader = host->agent.leader != NO_HOST,
                                .report = report_of(host)};
}

static void broadcast(struct host *host, const struct orders_message *message)
{
    struct fleet *fleet = host->fleet;
    for (struct host *peer = fleet->hosts; peer < fleet->hosts + fleet->config.hosts; peer++) {
        struct sim_orders *theirs = &peer->agent.orders;
        bool is_lost = (int)prng_below(fleet->config.prng, 100) < fleet->config.order_loss;
        int64_t delay_ns = prng_between(fleet->config.prng, 1, fleet->config.gap_ns / 4);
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

static void receive(struct host *host, const struct order_packet *packet)
{
    struct sim_orders *own = &host->agent.orders;
    const struct orders_view view = view_of(host);
    const struct host_request *request = &packet->message.request;
    bool is_asked =
        orders_receive(&own->state, &view, job_host_name(packet->sender), &packet->message);
    operation_receive(&own->operation, &packet->message);
    if (!is_asked || own->state.mode.kind != MODE_RUNNING) {
        return;
    }
    for (int i = 0; i < host->fleet->config.hosts; i++) {
        if (i != host->number && strcmp(request->node, job_host_name(i)) == 0) {
            own->successor = i;
        }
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
    bool has_started = host->agent.is_steady && host->parts[PART_JOB].task.is_running;
    if (has_started && own->run_epoch < (int64_t)host->agent.epoch) {
        own->run_epoch = (int64_t)host->agent.epoch;
        own->state.is_dirty = true;
    }
    if (own->state.is_dirty) {
        own->state.is_dirty = false;
        own->written_ns =
            host->fleet->now_ns + prng_between(host->fleet->config.prng, 1, WRITE_MAX_NS);
    }
    if (own->written_ns != 0 && host_is_due(host, own->written_ns)) {
        own->written_ns = 0;
        host->stored_mode = own->state.mode;
        host->stored_epoch = own->run_epoch;
        host->stored_seen_epoch = own->state.seen_epoch;
    }
}

static void operate(struct host *host, const struct orders_view *view,
                    struct orders_message *message)
{
    struct sim_orders *own = &host->agent.orders;
    struct operation *op = &own->operation;
    int64_t version = op->version;
    operation_step(op, &own->state, view, message);
    orders_review(&own->state, view);
    if (op->version != version) {
        host_emit(host, (struct job_event){JOB_ORDER_ISSUED, .mode = &own->state.mode});
    }
    if (!op->is_forced && (op->progress == PROGRESS_STOPPED || op->progress == PROGRESS_PAUSED)) {
        host_emit(host, (struct job_event){JOB_ORDER_CONFIRMED, .mode = &own->state.mode});
    }
    host_wake_at(host, view->now_ns + OPERATION_POLL_MS * NS_PER_MS);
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
        orders_add(&own->state, job_host_name(i), true)->is_voter =
            host->fleet->config.waits_for_all;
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

const struct mode *fleet_stored_mode(const struct fleet *fleet, int host)
{
    return &fleet->hosts[host].stored_mode;
}

bool fleet_has_agent(const struct fleet *fleet, int host)
{
    return fleet->hosts[host].agent.is_running;
}
