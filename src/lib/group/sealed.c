// SPDX-License-Identifier: MIT
// Connects the replay protection of an encrypted group to the link and to the election engine.
#include "sealed.h"
#include "driver.h"
#include "lib/seal/replay_guard.h"

bool sealed_open(struct actor *actor)
{
    struct actor_link *link = actor->link;
    if (link->seal == NULL) {
        return true;
    }
    const struct guard_config config = {.incarnation = link->nonce,
                                        .name = link->config.name,
                                        .hears_itself = link->ops->echoes,
                                        .blocks = &link->counter_blocks};
    const struct guard_time time = driver_guard_time(actor);
    actor->guard = guard_new(&config, &time);
    return actor->guard != NULL;
}

// --- Sending handshakes --------------------------------------------------------------------------

enum { ACK_GAPS_MAX = 8, PACE_FACTOR = 4 };

// Returns when the next handshake must be sent or the next challenge times out. Retries would only
// add load to a slow server, so both wait for the server to acknowledge the last handshake, for at
// most 8 gaps (rule K3).
static int64_t handshake_deadline_ns(const struct actor *actor)
{
    int64_t due_ns = guard_deadline_ns(actor->guard);
    int64_t limit_ns = actor->handshake_ns + ACK_GAPS_MAX * engine_params(actor->engine)->gap_ns;
    return actor->is_handshake_unacked && due_ns < limit_ns ? limit_ns : due_ns;
}

static void on_ack(struct actor *actor)
{
    int64_t max_ns = ACK_GAPS_MAX * engine_params(actor->engine)->gap_ns;
    int64_t delay_ns = actor->link->ack_received_ns - actor->handshake_ns;
    actor->is_handshake_unacked = actor->link->acked_ns < actor->handshake_ns;
    if (actor->is_handshake_unacked) {
        link_await_ack(actor->link, &actor->handle, actor->handshake_ns);
    } else {
        actor->pace_ns = PACE_FACTOR * (delay_ns < max_ns ? delay_ns : max_ns);
    }
}

static size_t encode_probe(struct actor_link *link, uint8_t *packet)
{
    return packet_encode_probe(link, false, link_random(link) | 1, packet);
}

// Sends a handshake on the group's main channel, because elections must work even if the channel
// for member lists does not. A lost handshake is sent again when the peer repeats its challenge.
static void send_handshake(struct actor *actor, const struct handshake *handshake, uint8_t *packet,
                           size_t probe_len)
{
    struct actor_link *link = actor->link;
    if (!actor->silent && link->state == LINK_UP) {
        bool is_msgpack = link->ops->encoding == ACTOR_TRANSPORT_MSGPACK;
        size_t len = handshake_write(handshake, is_msgpack, packet, probe_len);
        len = driver_encrypt(actor, actor->group, packet, len);
        actor->handshake_ns = clock_boottime_ns();
        link->ops->send(link->transport, actor->group, packet, len);
        if (link->ops->proves && link->ops->prove != NULL) {
            actor->is_handshake_unacked = true;
            link->ops->prove(link->transport);
            link_await_ack(link, &actor->handle, actor->handshake_ns);
        }
    }
}

// Sends this node's metadata. Called right after a handshake, so that the other nodes have the
// metadata by the time this node becomes a member (rule S6).
static void send_metadata(struct actor *actor)
{
    if (actor->link->peers.announced != NULL && actor->link->state == LINK_UP) {
        actor->handle.ops->announce(&actor->handle, actor->link->peers.announced);
    }
}

void sealed_link_changed(struct actor *actor, bool up)
{
    if (actor->guard != NULL && up) {
        const struct guard_time time = driver_guard_time(actor);
        struct handshake handshake = {0};
        uint8_t packet[MESSAGE_MAX_BYTES];
        guard_link_up(actor->guard, &time, &handshake);
        send_handshake(actor, &handshake, packet, encode_probe(actor->link, packet));
        send_metadata(actor);
    } else if (actor->guard != NULL) {
        guard_link_down(actor->guard);
    }
}

static void send_due_handshake(struct actor *actor, const struct guard_time *time)
{
    struct handshake handshake = {0};
    uint8_t packet[MESSAGE_MAX_BYTES];
    bool is_welcome = false;
    size_t len = encode_probe(actor->link, packet), max = packet_max(actor->link, actor->group);
    size_t capacity = handshake_capacity(actor->link->config.name, max > len ? max - len : 0);
    // Let the handshake address at least one peer, even if that makes the packet too long. The
    // transport then rejects the packet, and the challenge times out as usual.
    if (guard_write(actor->guard, time, capacity > 0 ? capacity : 1, &handshake, &is_welcome)) {
        send_handshake(actor, &handshake, packet, len);
    }
    bool is_busy = guard_is_crowded(actor->guard) || time->now_ns - actor->welcome_ns < NS_PER_S;
    if (is_welcome && is_busy) {
        // Send this node's metadata after a delay, so that one packet serves several new nodes.
        announce_to_newcomer(actor->link);
    } else if (is_welcome) {
        actor->welcome_ns = time->now_ns;
        send_metadata(actor);
    }
}

// --- The timer and presence notifications --------------------------------------------------------

static void report_failure(struct actor *actor, const struct guard_failure *failure, int64_t now_ns)
{
    if (failure->dropped > 0) {
        driver_count_drop(actor, DROP_REPLAY, failure->dropped);
        if (ratelimit_allow(&actor->unanswered_log, now_ns)) {
            link_log(actor->link, ACTOR_LOG_WARNING,
                     "%s: a sender with the key does not respond to challenges: its packets are "
                     "replays, or it has stopped, or it does not receive this node's packets",
                     actor->group);
        }
    }
    if (failure->gone[0] != '\0') {
        driver_step(actor, &(struct input){.type = INPUT_PEER_GONE,
                                           .now_ns = now_ns,
                                           .peer = {name_of(failure->gone), failure->incarnation}});
    }
}

static void on_timer(struct actor *actor, const struct input *input)
{
    if (handshake_deadline_ns(actor) <= input->now_ns) {
        const struct guard_time time = driver_guard_time(actor);
        struct guard_failure failure;
        while (guard_expire(actor->guard, &time, &failure)) {
            report_failure(actor, &failure, input->now_ns);
        }
        send_due_handshake(actor, &time);
    }
    if (driver_deadline_ns(&actor->handle) <= input->now_ns) {
        driver_step(actor, input);
    }
}

// A transport's report that a node is gone is not authenticated, so the node is challenged first
// (rule K6).
static void on_gone(struct actor *actor, const struct input *input)
{
    if (!peer_events_is_member(&actor->peer_events, input->peer.name)) {
        // The node is not a member (it may be disabled), so its departure needs no verification.
        guard_note_departure(actor->guard, input->peer.name);
    } else if (actor->link->state == LINK_UP) {
        const struct guard_time time = driver_guard_time(actor);
        guard_check(actor->guard, &time, input->peer.name);
    }
}

void sealed_on_input(struct link_group *handle, const struct input *input)
{
    struct actor *actor = actor_of(handle);
    if (actor->guard != NULL && input->type == INPUT_TIMER) {
        on_timer(actor, input);
    } else if (actor->guard != NULL && input->type == INPUT_PEER_GONE) {
        on_gone(actor, input);
    } else if (actor->guard == NULL || input->type != INPUT_PEER_PRESENT) {
        driver_on_input(handle, input);
    }
    if (input->type == INPUT_ACK && actor->is_handshake_unacked) {
        on_ack(actor);
    }
}

int64_t sealed_deadline_ns(const struct link_group *handle)
{
    const struct actor *actor = (const struct actor *)handle;
    int64_t engine_ns = driver_deadline_ns(handle);
    int64_t guard_ns = actor->guard != NULL ? handshake_deadline_ns(actor) : NEVER;
    return guard_ns < engine_ns ? guard_ns : engine_ns;
}

// --- Receiving -----------------------------------------------------------------------------------

static bool is_probe(const struct message *m, const struct seal_header *header)
{
    bool is_other_name = m->type == MESSAGE_VERS && m->left && m->nonce != header->incarnation;
    return (is_other_name || (m->type == MESSAGE_DRAINED && m->view == 1)) &&
           m->node.text[0] == '@';
}

static bool is_accepted(struct actor *actor, enum guard_verdict verdict)
{
    // Duplicates are not counted as drops if the link has redundant transports, because each
    // transport delivers a copy (rule B1).
    if (verdict == GUARD_REPLAY && actor->link->bond == NULL) {
        driver_count_drop(actor, DROP_REPLAY, 1);
    }
    return verdict == GUARD_ACCEPT;
}

static bool is_fresh(struct actor *actor, const struct guard_time *time,
                     const struct seal_header *header, const struct received_packet *received)
{
    const struct message *m = &actor->link->message;
    const struct guard_packet packet = {
        .bytes = received->packet,
        .len = received->len,
        .is_view = received->is_view,
        .is_urgent =
            m->type == MESSAGE_PING || m->type == MESSAGE_SHARDS || message_is_lease_type(m->type),
    };
    enum guard_verdict verdict = guard_receive(actor->guard, time, header, &packet);
    if (verdict == GUARD_DEFER && m->type == MESSAGE_SHARDS && actor->shards != NULL &&
        guard_is_verifying(actor->guard, header->incarnation)) {
        driver_step(actor, &(struct input){.type = INPUT_SHARDS_MISSED, .now_ns = time->now_ns});
    }
    return is_accepted(actor, verdict);
}

bool sealed_receive(struct actor *actor, const char *channel, struct received_packet *received)
{
    struct actor_link *link = actor->link;
    const struct guard_time time = driver_guard_time(actor);
    struct seal_header header;
    struct handshake handshake;
    enum drop drop = packet_decrypt(link, channel, received, &header);
    if (drop == DROP_NONE && handshake_read(&handshake, received->packet, received->len)) {
        if (is_accepted(actor, guard_receive_handshake(actor->guard, &time, &header, &handshake))) {
            peers_note_verified(&link->peers, handshake.name, header.incarnation);
        }
        return false;
    }
    drop = drop == DROP_NONE ? packet_decode(link, received, &link->message) : drop;
    if (drop != DROP_NONE) {
        driver_count_drop(actor, drop, 1);
        return false;
    }
    // Ignore connectivity probes: their sender is still connecting, and would miss a challenge.
    return !is_probe(&link->message, &header) && is_fresh(actor, &time, &header, received);
}

bool sealed_is_current(const struct link_group *handle, const struct seal_header *header)
{
    const struct actor *actor = (const struct actor *)handle;
    return actor->guard != NULL && guard_is_current(actor->guard, header);
}

bool sealed_release(struct actor *actor, struct received_packet *received)
{
    struct guard_packet packet;
    while (guard_release(actor->guard, &packet)) {
        *received = (struct received_packet){packet.bytes, packet.len, packet.is_view};
        if (packet_decode_cbor(actor->link, received, &actor->link->message) == DROP_NONE) {
            return true;
        }
    }
    return false;
}
