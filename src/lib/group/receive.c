// SPDX-License-Identifier: MIT
// Handles the packets and link changes of a group, and builds the packets that the link requests.
#include "receive.h"
#include "confirmed_events.h"
#include "core/wire/codec.h"
#include "driver.h"
#include "lib/link/packet.h"
#include "sealed.h"
#include "transports/transports.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

// --- Announcements and application messages ------------------------------------------------------

// Marks an application message that carries a node's metadata, or requests it (rule S6).
#define ANNOUNCE_PREFIX "about"

void receive_announce_request(struct link_group *handle, const char *about)
{
    struct actor *actor = actor_of(handle);
    char text[sizeof ANNOUNCE_PREFIX + MESSAGE_MAX_BYTES];
    if (actor->views[0] == '\0' || actor->silent) {
        return;
    }
    size_t prefix_len = strlen(ANNOUNCE_PREFIX), max = packet_tell_max(actor->link, actor->views);
    char *fitted = actor->guard != NULL && about[0] == '{'
                       ? announce_fit(actor->link, max - prefix_len)
                       : NULL;
    int len = snprintf(text, sizeof text, ANNOUNCE_PREFIX "%s", fitted != NULL ? fitted : about);
    free(fitted);
    const struct message message = {.type = MESSAGE_TELL,
                                    .node = name_of(actor->link->config.name),
                                    .nonce = actor->link->nonce,
                                    .data = (const uint8_t *)text,
                                    .data_len = (size_t)len};
    if ((size_t)len < sizeof text) {
        driver_send(actor, &message, clock_boottime_ns());
    }
}

static void store_announcement(struct actor *actor, const char *sender, const char *about)
{
    peers_store_metadata(&actor->link->peers, sender, about);
    uint16_t keepalive_s = peers_keepalive_s(&actor->link->peers, sender);
    if (keepalive_s > 0) {
        driver_step(actor, &(struct input){.type = INPUT_PEER_KEEPALIVE,
                                           .now_ns = clock_boottime_ns(),
                                           .keepalive = {name_of(sender), keepalive_s}});
    }
}

// Handles a message that carries or requests node metadata. Returns false for any other message.
static bool receive_announcement(struct actor *actor, const char *sender,
                                 const struct message *message)
{
    struct actor_link *link = actor->link;
    char about[MESSAGE_MAX_BYTES];
    size_t prefix_len = strlen(ANNOUNCE_PREFIX);
    if (message->data_len <= prefix_len ||
        memcmp(message->data, ANNOUNCE_PREFIX, prefix_len) != 0) {
        return false;
    }
    snprintf(about, sizeof about, "%.*s", (int)(message->data_len - prefix_len),
             (const char *)message->data + prefix_len);
    if (about[0] == '?') {
        // A request that names no node is a message between agents, which programs must not get.
        if (about[1] != '/' && link->config.is_agent) {
            return false;
        }
        char own[NAME_MAX_BYTES + 3];
        snprintf(own, sizeof own, "/%s/", link->config.name);
        if (strstr(about, own) != NULL) {
            announce_to_newcomer(link);
        }
    } else if (link->announces_in_packets) {
        store_announcement(actor, sender, about);
    }
    return true;
}

// Delivers an application message from another node (rule S6). This node's own echo is
// ignored.
static void receive_app_message(struct actor *actor, const struct message *message)
{
    struct actor_link *link = actor->link;
    char sender[NAME_MAX_BYTES + 1] = "";
    if (name_equal(message->node, name_of(link->config.name))) {
        if (message->nonce != link->nonce) {
            driver_count_drop(actor, DROP_OWN_NAME, 1);
        }
        return;
    }
    memcpy(sender, message->node.text, message->node.len);
    if (link->peers.has_unconfirmed) {
        peers_confirm(&link->peers, message->node);
    }
    if (receive_announcement(actor, sender, message) ||
        (actor->election_ops != NULL &&
         actor->election_ops->on_message(actor->election_context, sender, message->data,
                                         message->data_len))) {
        return;
    }
    if (actor->on_told != NULL) {
        bool was_busy = link_begin_callback(link);
        actor->on_told(actor->told_context, actor, sender, message->data, message->data_len);
        link_end_callback(link, was_busy);
    }
}

// Marks the sender, and all nodes in a received member list, as present (rule H1). A `vers` without
// a nonce is ignored, because Python nodes forward it under another node's name.
static void confirm_peers(struct peers *peers, const struct message *m)
{
    bool is_from_node = m->type == MESSAGE_INIT || m->type == MESSAGE_PING ||
                        m->type == MESSAGE_BEAT ||
                        (m->type == MESSAGE_VERS && m->nonce != 0 && !m->left);
    if (is_from_node) {
        peers_confirm(peers, m->node);
    }
    for (size_t i = 0; m->type == MESSAGE_VIEW && i < m->members.count; i++) {
        peers_confirm(peers, m->members.names[i]);
    }
}

// --- Packets -------------------------------------------------------------------------------------

// Schedules a request for the sender's metadata if that is still unknown (rule S7). Python nodes
// have no metadata, so the message types that they send are ignored.
static void note_sender(struct actor *actor, const struct message *m)
{
    if (m->type == MESSAGE_BEAT || (m->type == MESSAGE_VERS && m->nonce != 0 && !m->left)) {
        peer_query_heard(actor->link, actor->group, m->node);
    } else if (m->type == MESSAGE_VIEW && m->turn > 0) {
        peer_query_heard(actor->link, actor->group, m->members.names[m->turn - 1]);
    }
}

// Whether the message is the orderly `left` of a process that has already left for another reason.
static bool is_late_left(const struct actor *actor, const struct message *m)
{
    if (m->type != MESSAGE_VERS || !m->left || m->failed || m->away_s > 0) {
        return false;
    }
    if (peer_events_is_member(&actor->peer_events, m->node)) {
        return false;
    }
    return engine_awaits_left(actor->engine, &(struct peer){m->node, m->nonce});
}

static void report_late_left(struct actor *actor, struct name node)
{
    char name[NAME_MAX_BYTES + 1] = "";
    memcpy(name, node.text, node.len);
    if (actor->confirmed != NULL) {
        confirmed_events_take(
            actor->confirmed,
            &(struct event){.type = EVENT_LEAVE, .who = node, .member_reason = MEMBER_LEFT});
    }
    if (actor->on_late_left != NULL) {
        bool was_busy = link_begin_callback(actor->link);
        actor->on_late_left(actor->late_left_context, name);
        link_end_callback(actor->link, was_busy);
    }
}

// Passes the decoded message in `link->message` to the engine.
static void step_message(struct actor *actor, const struct received_packet *received)
{
    const struct message *m = &actor->link->message;
    const bool is_late = is_late_left(actor, m);
    driver_step_packet(actor, received);
    if (m->type == MESSAGE_BEAT) {
        lease_comparison_heartbeat(actor, m);
    }
    if (is_late) {
        report_late_left(actor, m->node);
    }
}

// Passes the decoded message in `link->message` to the application or to the engine.
static void deliver(struct actor *actor, const struct received_packet *received)
{
    struct actor_link *link = actor->link;
    if (actor->emits_raw) {
        bool was_busy = link_begin_callback(link);
        events_emit_raw(&actor->listener, received->packet, received->len);
        link_end_callback(link, was_busy);
    }
    if (link->message.type == MESSAGE_TELL) {
        receive_app_message(actor, &link->message);
        return;
    }
    actor->beacons_received += link->message.type == MESSAGE_PING;
    if (link->peers.has_unconfirmed) {
        confirm_peers(&link->peers, &link->message);
    }
    note_sender(actor, &link->message);
    step_message(actor, received);
}

// Delivers the message that the transport is just passing on, unless its sender's `left` has
// overtaken it (rule H1).
static void deliver_unless_overtaken(struct actor *actor, const struct received_packet *received)
{
    const struct actor_link *link = actor->link;
    const struct message *m = &link->message;
    uint64_t lamport_time = transport_lamport_time(link->ops, link->transport);
    if (lamport_time != 0) {
        int64_t now_ns = clock_boottime_ns();
        int64_t version = engine_params(actor->engine)->version;
        if (overtaken_is_outdated(&actor->overtaken, m, lamport_time, version, now_ns)) {
            return;
        }
        if (m->type == MESSAGE_VERS && m->left) {
            overtaken_note_left(&actor->overtaken, m, lamport_time, now_ns);
        }
    }
    deliver(actor, received);
}

void receive_packet(struct link_group *handle, const char *channel, const void *bytes, size_t len)
{
    struct actor *actor = actor_of(handle);
    bool is_view = strcmp(actor->views, channel) == 0;
    if (!is_view && strcmp(actor->group, channel) != 0) {
        return;
    }
    struct received_packet received = {.packet = bytes, .len = len, .is_view = is_view};
    if (actor->guard != NULL) {
        if (sealed_receive(actor, channel, &received)) {
            deliver_unless_overtaken(actor, &received);
        }
        while (sealed_release(actor, &received)) {
            deliver(actor, &received);
        }
        return;
    }
    enum drop drop = packet_decode(actor->link, &received, &actor->link->message);
    if (drop == DROP_NONE) {
        deliver_unless_overtaken(actor, &received);
    } else {
        driver_count_drop(actor, drop, 1);
    }
}

// A farewell stands for the process's `left` (rule J2). It is not authenticated, so an encrypted
// group ignores it (rule K6).
void receive_farewell(struct link_group *handle, const struct peer *peer)
{
    struct actor *actor = actor_of(handle);
    if (actor->guard != NULL || !engine_awaits_left(actor->engine, peer)) {
        return;
    }
    const struct message left = {.type = MESSAGE_VERS,
                                 .node = peer->name,
                                 .nonce = peer->incarnation,
                                 .params = params_default,
                                 .unready = true,
                                 .left = true};
    overtaken_note_left(&actor->overtaken, &left, 0, clock_boottime_ns());

    uint8_t packet[MESSAGE_MAX_BYTES]; // for the flight recorder
    const struct received_packet received = {.packet = packet,
                                             .len = codec_encode(&left, packet, sizeof packet)};
    if (packet_decode_cbor(actor->link, &received, &actor->link->message) == DROP_NONE) {
        step_message(actor, &received);
    }
}

size_t receive_probe_request(const struct link_group *handle, const char *channel, uint8_t *packet)
{
    const struct actor *actor = (const struct actor *)handle;
    struct actor_link *link = actor->link;
    bool is_view = strcmp(actor->views, channel) == 0;
    if ((!is_view && strcmp(actor->group, channel) != 0) || !engine_is_enabled(actor->engine)) {
        return 0;
    }
    uint64_t number = (uint64_t)link_random(link) << 21 | link_random(link) >> 11;
    return driver_encrypt(actor, channel, packet,
                          packet_encode_probe(link, is_view, number | 1, packet));
}

void receive_overrun(struct link_group *handle, uint64_t count)
{
    driver_count_drop(actor_of(handle), DROP_OVERRUN, count);
}

// --- Link changes --------------------------------------------------------------------------------

// Returns the link's current lease time and packet size limits, and an estimate of the group's
// size. They may change with each connection, because servers differ.
static struct link_limits limits_of(const struct actor *actor)
{
    const struct actor_link *link = actor->link;
    return (struct link_limits){
        .keepalive_ns = link_keepalive_ns(link),
        .packet_max = packet_max(link, actor->group),
        .view_max = actor->views[0] != '\0' ? packet_max(link, actor->views) : 0,
        .reported_nodes = peers_count(&link->peers, actor->group),
    };
}

// Reports a connection to the engine, and how long a leader may lead that does not respond to it.
static void step_link_up(struct actor *actor, int64_t now_ns)
{
    driver_step(actor, &(struct input){
                           .type = INPUT_LINK_UP, .now_ns = now_ns, .limits = limits_of(actor)});
    int64_t lease_ns = peers_longest_lease_ns(&actor->link->peers, actor->group);
    if (lease_ns > 0) {
        driver_step(actor, &(struct input){
                               .type = INPUT_STATED_LEASE, .now_ns = now_ns, .span_ns = lease_ns});
    }
}

static bool has_begun(const struct actor *actor)
{
    return actor->pending_count == 0 || actor->pending[0] != REQUEST_BEGIN;
}

static unsigned transports_down(const struct actor_link *link)
{
    unsigned down = 0;
    for (unsigned i = 0; link->bond != NULL && i < link->config.transport_count; i++) {
        down |= link->slots[i].is_up ? 0 : 1U << i;
    }
    return down;
}

// Sends this node's `init` and `vers` again when a redundant transport connects late. Members that
// only this transport reaches have missed the first ones (rule B1). Each transport causes at most
// one repeat, so that an unstable transport cannot keep restarting the join.
static void join_again(struct actor *actor)
{
    unsigned connected = actor->unjoined & ~transports_down(actor->link);
    if (connected != 0 && actor->link->state == LINK_UP) {
        actor->unjoined &= ~connected;
        sealed_link_changed(actor, true);
        step_link_up(actor, clock_boottime_ns());
    }
}

void receive_transport_change(struct link_group *handle, const struct transport_slot *slot)
{
    struct actor *actor = actor_of(handle);
    if (has_begun(actor)) { // before the first step, step_first() will report the state
        bool was_busy = link_begin_callback(actor->link);
        events_emit_transport(&actor->listener, slot->is_up, slot->settings->url.text,
                              slot->reason);
        link_end_callback(actor->link, was_busy);
        join_again(actor);
    }
}

void receive_link_change(struct link_group *handle, bool up)
{
    struct actor *actor = actor_of(handle);
    struct actor_link *link = actor->link;
    int64_t now_ns = clock_boottime_ns();
    if (!has_begun(actor)) {
        return; // the group has not started yet; step_first() will report the link's state
    }
    actor->unjoined = up ? transports_down(link) : 0;
    sealed_link_changed(actor, up);
    if (actor->confirmed != NULL) {
        confirmed_events_link_changed(actor->confirmed, up);
    }
    peer_events_link_changed(actor, up);
    if (!up) {
        actor->leader[0] = '\0';
        if (strcmp(actor->steady_leader, link->config.name) != 0) {
            actor->steady_leader[0] = '\0'; // this node's own role may outlast the disconnection
        }
        explain_record_link_down(&actor->explain, explain_now(), link->down_reason);
        driver_step(actor, &(struct input){.type = INPUT_LINK_DOWN, .now_ns = now_ns});
    }
    bool was_busy = link_begin_callback(link);
    events_emit_link(&actor->listener, up, link->config.transports[0].url.text, link->down_reason);
    link_end_callback(link, was_busy);
    if (actor->election_ops != NULL) {
        actor->election_ops->link_changed(actor->election_context, up);
    }
    if (up) {
        step_link_up(actor, now_ns);
    }
}

void receive_peer_change(struct link_group *handle, const char *node)
{
    const struct actor *actor = actor_of(handle);
    struct actor_link *link = actor->link;
    if (actor->confirmed != NULL) {
        confirmed_events_peer_changed(actor->confirmed, node);
    }
    bool was_busy = link_begin_callback(link);
    peer_events_on_change(actor, node);
    link_end_callback(link, was_busy);
}
