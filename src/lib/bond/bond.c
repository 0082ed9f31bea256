// SPDX-License-Identifier: MIT
// Makes redundant transports look like one: forwards each call to all transports, and forwards
// their events to the link, filtered by the rules in lib/bond/rules/bond_rules.h.
#include "bond.h"
#include "base/os/clock.h"
#include "bond_presence.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <uv.h>

enum { PACKET_MAX = 4096 }; // maximum packet size in bytes (rule M2)

// The callback context of one of the redundant transports.
struct port {
    struct bond *bond;
    struct transport_slot *slot;
    unsigned index;
    char client_id[CLIENT_ID_MAX + 1]; // the MQTT client identifier, unless one is configured
};

struct bond {
    struct actor_transport_ops ops;
    struct actor_transport_config common;
    bond_changed_fn *changed;
    struct bond_rules rules;
    struct bond_presence presence;
    struct port ports[BOND_MAX];
    unsigned count;
    bool is_open;    // all transports have opened
    bool is_closing; // close() was called: report no more events, except closed()
};

// Iterates over the transports that are open. Skips those that have failed permanently.
#define EACH_OPEN(slot, bond)                                                    \
    for (struct transport_slot * (slot) = next_open(bond, NULL); (slot) != NULL; \
         (slot) = next_open(bond, slot))

static struct transport_slot *next_open(const struct bond *bond, struct transport_slot *slot)
{
    struct transport_slot *first = bond->ports[0].slot;
    for (slot = slot != NULL ? slot + 1 : first; slot < first + bond->count; slot++) {
        if (slot->transport != NULL) {
            return slot;
        }
    }
    return NULL;
}

// --- Events of the transports --------------------------------------------------------------------

// Reports a transport's new state to the link, unless an earlier callback has called close().
static void report_change(const struct port *port)
{
    if (!port->bond->is_closing) {
        port->bond->changed(port->bond->common.host, port->slot);
    }
}

static void on_up(void *host)
{
    const struct port *port = host;
    struct bond *bond = port->bond;
    transport_slot_set_state(port->slot, NULL);
    if (bond_rules_up(&bond->rules, port->index)) {
        bond->common.host_ops->up(bond->common.host);
    }
    report_change(port);
}

static void on_down(void *host, const char *reason)
{
    const struct port *port = host;
    struct bond *bond = port->bond;
    transport_slot_set_state(port->slot, reason);
    bond_presence_clear(&bond->presence, port->index);
    if (bond_rules_down(&bond->rules, port->index)) {
        char text[ERROR_MESSAGE_MAX];
        snprintf(text, sizeof text, "all links are down; %.160s: %.320s",
                 port->slot->settings->url.text, reason);
        bond->common.host_ops->down(bond->common.host, text);
    }
    report_change(port);
}

static void on_message(void *host, const char *group, const void *bytes, size_t len)
{
    const struct port *port = host;
    const struct actor_transport_config *common = &port->bond->common;
    transport_slot_count_packet(port->slot);
    common->host_ops->message(common->host, group, bytes, len);
}

static void on_ack(void *host, int64_t sent_ns)
{
    const struct port *port = host;
    struct bond *bond = port->bond;
    enum bond_ack verdict = bond_rules_acked(&bond->rules, port->index, sent_ns);
    if (verdict == BOND_ACK_AFTER_LOSS) {
        bond->common.host_ops->overrun(bond->common.host, 0);
    }
    if (verdict != BOND_ACK_IGNORE && !bond->is_closing) {
        bond->common.host_ops->proof(bond->common.host, sent_ns);
    }
}

static void on_overrun(void *host, uint64_t count)
{
    const struct actor_transport_config *common = &((const struct port *)host)->bond->common;
    common->host_ops->overrun(common->host, count);
}

static void on_closed(void *host)
{
    struct port *port = host;
    struct bond *bond = port->bond;
    port->slot->transport = NULL;
    if (!bond->is_closing && next_open(bond, NULL) != NULL) {
        on_down(port, "the transport has stopped unexpectedly");
    } else if (bond->is_open && next_open(bond, NULL) == NULL) {
        bond->common.host_ops->closed(bond->common.host);
    }
}

static void on_log(void *host, int level, const char *line)
{
    const struct port *port = host;
    char text[1024];
    snprintf(text, sizeof text, "%.200s: %s", port->slot->settings->url.text, line);
    port->bond->common.host_ops->log(port->bond->common.host, level, text);
}

static void on_peer(void *host, const char *group, const struct actor_transport_peer *peer)
{
    const struct port *port = host;
    struct bond *bond = port->bond;
    if (bond_has_presence(bond)) {
        bond_presence_update(&bond->presence, port->index, group, peer);
    }
    if (peer->here || bond_rules_is_gone(&bond->rules, port->index,
                                         bond_presence_of(&bond->presence, group, peer->name))) {
        bond->common.host_ops->peer(bond->common.host, group, peer);
    }
}

static size_t on_probe(void *host, const char *group, void *packet)
{
    const struct actor_transport_config *common = &((const struct port *)host)->bond->common;
    return common->host_ops->greeting(common->host, group, packet);
}

static int64_t on_batch(void *host)
{
    const struct actor_transport_config *common = &((const struct port *)host)->bond->common;
    return common->host_ops->batch_ns(common->host);
}

static const struct actor_transport_host_ops port_ops = {
    .up = on_up,
    .down = on_down,
    .message = on_message,
    .proof = on_ack,
    .overrun = on_overrun,
    .closed = on_closed,
    .log = on_log,
    .peer = on_peer,
    .greeting = on_probe,
    .batch_ns = on_batch,
};

// --- Calls of the link ---------------------------------------------------------------------------

static const struct bond *bond_of(const struct actor_transport *transport)
{
    return (const struct bond *)transport;
}

// Combines the results of making the same call on several transports. Success (0) wins over any
// error, and the first other error wins over -ENOTCONN. Pass -ENOTCONN as the first `so_far`.
static int best_of(int so_far, int result)
{
    return result == 0 || so_far == -ENOTCONN ? result : so_far;
}

static int join(struct actor_transport *transport, const char *group)
{
    EACH_OPEN(slot, bond_of(transport))
    {
        int error = slot->ops->join(slot->transport, group);
        if (error == 0) {
            continue;
        }
        for (struct transport_slot *joined = next_open(bond_of(transport), NULL); joined != slot;
             joined = next_open(bond_of(transport), joined)) {
            joined->ops->leave(joined->transport, group);
        }
        return error;
    }
    return 0;
}

static void leave(struct actor_transport *transport, const char *group)
{
    EACH_OPEN(slot, bond_of(transport))
    {
        slot->ops->leave(slot->transport, group);
    }
}

static size_t packet_max(const struct actor_transport *transport, const char *group)
{
    size_t max = PACKET_MAX;
    EACH_OPEN(slot, bond_of(transport))
    {
        // The packet size limit of a transport that is down is ignored, so that a server with too
        // small a limit cannot disable the other transports.
        bool counts = slot->ops->packet_max != NULL && (slot->is_up || !slot->has_reported);
        size_t limit = counts ? slot->ops->packet_max(slot->transport, group) : max;
        max = limit < max ? limit : max;
    }
    return max;
}

static int64_t keepalive_ns(const struct actor_transport *transport)
{
    int64_t min_ns = bond_of(transport)->common.keepalive_ns;
    EACH_OPEN(slot, bond_of(transport))
    {
        bool counts = slot->ops->keepalive_ns != NULL && slot->is_up;
        int64_t wanted_ns = counts ? slot->ops->keepalive_ns(slot->transport) : min_ns;
        min_ns = wanted_ns < min_ns ? wanted_ns : min_ns;
    }
    return min_ns;
}

// Returns the server address of the first transport only. This node derives its own announced
// address from the result, and that address must not change when a transport fails.
static const char *other_end(const struct actor_transport *transport)
{
    const struct transport_slot *slot = bond_of(transport)->ports[0].slot;
    bool is_known = slot->transport != NULL && slot->ops->other_end != NULL;
    return is_known ? slot->ops->other_end(slot->transport) : "";
}

static int send_packet(struct actor_transport *transport, const char *group, const void *bytes,
                       size_t len)
{
    struct bond *bond = (struct bond *)transport;
    int result = -ENOTCONN;
    bond_rules_sent(&bond->rules, clock_boottime_ns());
    EACH_OPEN(slot, bond)
    {
        result = best_of(result, slot->ops->send(slot->transport, group, bytes, len));
    }
    return result;
}

static int publish(struct actor_transport *transport, const char *topic, const void *bytes,
                   size_t len, bool retain)
{
    int result = -ENOTCONN;
    EACH_OPEN(slot, bond_of(transport))
    {
        if (slot->ops->publish != NULL) {
            result =
                best_of(result, slot->ops->publish(slot->transport, topic, bytes, len, retain));
        }
    }
    return result;
}

static int keep(struct actor_transport *transport, const char *topic, const void *bytes, size_t len,
                unsigned for_s)
{
    int result = -ENOTCONN;
    EACH_OPEN(slot, bond_of(transport))
    {
        const struct actor_transport_ops *ops = slot->ops;
        if (ops->keep != NULL) {
            result = best_of(result, ops->keep(slot->transport, topic, bytes, len, for_s));
        } else if (ops->publish != NULL) {
            result = best_of(result, ops->publish(slot->transport, topic, bytes, len, true));
        }
    }
    return result;
}

static int announce(struct actor_transport *transport, const char *about)
{
    int result = 0;
    EACH_OPEN(slot, bond_of(transport))
    {
        int error = slot->ops->announce != NULL ? slot->ops->announce(slot->transport, about) : 0;
        result = error != 0 ? error : result;
    }
    return result;
}

static void request_ack(struct actor_transport *transport)
{
    EACH_OPEN(slot, bond_of(transport))
    {
        if (slot->ops->prove != NULL) {
            slot->ops->prove(slot->transport);
        }
    }
}

static void close_all(struct actor_transport *transport, bool orderly)
{
    struct bond *bond = (struct bond *)transport;
    bond->is_closing = true;
    EACH_OPEN(slot, bond)
    {
        slot->ops->close(slot->transport, orderly);
    }
}

// --- Opening and closing -------------------------------------------------------------------------

// Adds one transport's capabilities to those of the combined transport. `echoes` deliberately stays
// false, so that the replay protection drops this node's own packets if a transport sends them
// back.
static void add_abilities(struct bond *bond, const struct actor_transport_ops *ops, bond_set bit)
{
    bond->rules.all |= bit;
    bond->rules.acknowledging |= ops->proves ? bit : 0;
    bond->rules.notifying |= ops->announce != NULL ? bit : 0;
    bond->ops.ghosts |= ops->ghosts;
    bond->ops.lingers |= ops->lingers;
    if (ops->publish != NULL) {
        bond->ops.publish = publish;
        bond->ops.keep = keep;
    }
    if (ops->announce != NULL) {
        bond->ops.announce = announce;
    }
}

struct bond *bond_new(struct transport_slot *slots, unsigned count,
                      const struct actor_transport_config *common, bond_changed_fn *changed)
{
    struct bond *bond = calloc(1, sizeof *bond);
    if (bond == NULL) {
        return NULL;
    }
    bond->ops = (struct actor_transport_ops){.join = join,
                                             .leave = leave,
                                             .packet_max = packet_max,
                                             .keepalive_ns = keepalive_ns,
                                             .other_end = other_end,
                                             .send = send_packet,
                                             .close = close_all};
    bond->common = *common;
    bond->changed = changed;
    bond->count = count;
    for (unsigned i = 0; i < count; i++) {
        bond->ports[i] = (struct port){.bond = bond, .slot = &slots[i], .index = i};
        add_abilities(bond, slots[i].ops, 1U << i);
    }
    bond->ops.proves = bond_rules_needs_acks(&bond->rules);
    bond->ops.prove = bond->ops.proves ? request_ack : NULL;
    return bond;
}

// Opens one transport. Each additional transport gets its own client identifier, because two may
// reach the same MQTT broker, which disconnects a client whose identifier is used again.
static int open_port(struct port *port, char *error_text, size_t error_size)
{
    struct actor_transport_config config = port->bond->common;
    config.host_ops = &port_ops;
    config.host = port;
    if (port->index > 0) {
        snprintf(port->client_id, sizeof port->client_id, "actord-%.64s-%016" PRIx64 "-%u",
                 config.name, config.incarnation, port->index + 1);
        config.client_id = port->client_id;
    }
    return transport_slot_open(port->slot, &config, error_text, error_size);
}

int bond_open(struct bond *bond, char *error_text, size_t error_size)
{
    int error = ACTOR_OK;
    for (unsigned i = 0; i < bond->count && error == ACTOR_OK; i++) {
        error = open_port(&bond->ports[i], error_text, error_size);
    }
    bond->is_open = error == ACTOR_OK;
    if (!bond->is_open) {
        close_all(bond_transport(bond), false);
    }
    while (!bond->is_open && next_open(bond, NULL) != NULL) {
        uv_run(bond->common.loop, UV_RUN_ONCE);
    }
    return error;
}

const struct actor_transport_ops *bond_ops(const struct bond *bond)
{
    return &bond->ops;
}

struct actor_transport *bond_transport(struct bond *bond)
{
    return (struct actor_transport *)bond;
}

bool bond_has_presence(const struct bond *bond)
{
    return bond_rules_reports_gone(&bond->rules);
}

void bond_free(struct bond *bond)
{
    for (unsigned i = 0; bond != NULL && i < bond->count; i++) {
        bond_presence_clear(&bond->presence, i);
    }
    free(bond);
}
