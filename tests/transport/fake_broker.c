// SPDX-License-Identifier: MIT
// A minimal MQTT server, which responds like brokers that are older, stricter or less polite than
// mosquitto.
#include "fake_broker.h"
#include "base/os/endpoint.h"

#include <check.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct peer {
    uv_tcp_t tcp; // must be the first member, for casts
    struct fake_broker *broker;
    struct peer *older; // the next in the list of open connections, which begins at `last`
    int version;
    size_t len;
    unsigned char bytes[8192];
};

static void on_peer_closed(uv_handle_t *handle)
{
    free(handle);
}

static void drop(struct peer *peer)
{
    if (uv_is_closing((uv_handle_t *)&peer->tcp)) {
        return;
    }
    for (struct peer *at = (struct peer *)peer->broker->last; at != NULL; at = at->older) {
        if (at->older == peer) {
            at->older = peer->older;
        }
    }
    if (peer->broker->last == &peer->tcp) {
        peer->broker->last = (uv_tcp_t *)peer->older;
    }
    uv_close((uv_handle_t *)&peer->tcp, on_peer_closed);
}

static void respond(struct peer *peer, const unsigned char *bytes, size_t len)
{
    uv_buf_t buffer = uv_buf_init((char *)bytes, (unsigned)len);
    if (len == 0 || uv_try_write((uv_stream_t *)&peer->tcp, &buffer, 1) != (int)len) {
        drop(peer);
    }
}

static bool is_withheld(struct fake_broker *broker, const char *topic, size_t len)
{
    const char *withheld = broker->withheld;
    return (withheld != NULL && strlen(withheld) == len && memcmp(withheld, topic, len) == 0) ||
           (broker->lost > 0 && broker->lost-- > 0);
}

static bool is_group_topic(const char *topic, size_t len)
{
    static const char presences[] = "actor/@/";
    return len < strlen(presences) || memcmp(topic, presences, strlen(presences)) != 0;
}

static bool passes_presence(const struct peer *peer, bool is_retained)
{
    enum fake_presences presences = peer->broker->presences;
    return presences == FAKE_ALL ||
           (presences == FAKE_UNRETAINED5 && (peer->version != 5 || !is_retained));
}

// Delivers a PUBLISH back to its sender at QoS 0, that is, without the packet identifier that
// follows the topic.
static void echo_publish(struct peer *peer, unsigned char type, const unsigned char *body,
                         size_t len)
{
    bool is_qos1 = (type & 2) != 0, is_retained = (type & 1) != 0;
    size_t topic_len = (size_t)(body[0] << 8 | body[1]), head = 2 + topic_len;
    size_t identifier = is_qos1 ? 2 : 0, rest = len - identifier;
    const char *topic = (const char *)body + 2;
    unsigned char packet[sizeof peer->bytes] = {0x30};
    size_t at = 1;
    bool to_group = is_group_topic(topic, topic_len);
    peer->broker->published += to_group;
    if (to_group ? is_withheld(peer->broker, topic, topic_len)
                 : !passes_presence(peer, is_retained)) {
        return;
    }
    if (rest >= 0x80) {
        packet[at++] = (unsigned char)(rest | 0x80);
    }
    packet[at++] = (unsigned char)(rest >= 0x80 ? rest >> 7 : rest);
    memcpy(packet + at, body, head);
    memcpy(packet + at + head, body + head + identifier, rest - head);
    respond(peer, packet, at + rest);
}

static size_t read_uint16(const unsigned char *at)
{
    return (size_t)(at[0] << 8 | at[1]);
}

// Returns whether the string at `at`, which begins with its length, is `text`. That may be NULL.
static bool is_string(const unsigned char *at, const char *text)
{
    return text != NULL && strlen(text) == read_uint16(at) &&
           memcmp(text, at + 2, strlen(text)) == 0;
}

// Returns the client identifier of a CONNECT packet, which follows the properties of MQTT 5.
static const unsigned char *find_client_id(const unsigned char *body)
{
    return body[6] == 5 ? body + 11 + body[10] : body + 10;
}

// Returns the size of the will's payload in a CONNECT packet, or -1 if there is no will.
static int will_size(const unsigned char *body)
{
    bool v5 = body[6] == 5;
    // The payload follows the client identifier, the will's properties and its topic.
    const unsigned char *at = find_client_id(body);
    if ((body[7] & 4) == 0) {
        return -1;
    }
    at += 2 + read_uint16(at);
    at += v5 ? 1 + at[0] : 0;
    at += 2 + read_uint16(at);
    return (int)read_uint16(at);
}

static void on_connect(struct peer *peer, const unsigned char *body)
{
    struct fake_broker *broker = peer->broker;
    const unsigned char *id = find_client_id(body);
    if (is_string(id, "") && (body[7] & 2) == 0) { // MQTT-3.1.3-8: "Identifier rejected"
        broker->probes++;
        respond(peer, (unsigned char[]){0x20, 2, 0, 2}, broker->is_mute_probe ? 0 : 4);
        return;
    }
    while (broker->evicts && peer->older != NULL) {
        drop(peer->older);
    }

    snprintf(broker->client_id, sizeof broker->client_id, "%.*s", (int)read_uint16(id), id + 2);
    int number = broker->connections++ % FAKE_CONNECTIONS_MAX;
    peer->version = broker->versions[number] = body[6]; // after "MQTT" and its length
    ck_assert_msg((body[7] & 2) != 0, "not a clean start");
    broker->keepalives[number] = body[8] << 8 | body[9];
    broker->will_retained = (body[7] & 0x20) != 0;
    int will = broker->wills[number] = will_size(body);
    if (peer->version == 5 && broker->is_mute5) {
        return;
    }
    if (will >= 0 && will <= broker->will_max) {
        bool v5 = peer->version == 5;
        size_t len = broker->closes_for_will ? 0 : v5 ? 5 : 4;
        respond(peer, (unsigned char[]){0x20, v5 ? 3 : 2, 0, 0x82, 0}, len);
    } else if (peer->version == 5) {
        respond(peer, broker->connack5, broker->connack5_len);
    } else {
        respond(peer, broker->connack4, broker->connack4_len);
    }
}

// Returns `code` if it applies to the topic or filter at `topic`, and otherwise the code of
// success.
static unsigned char code_for(const struct fake_broker *broker, const unsigned char *topic,
                              int code)
{
    bool applies = broker->only_topic == NULL || is_string(topic, broker->only_topic);
    return applies ? (unsigned char)code : 0;
}

// Records the payload of a PUBLISH. Over MQTT 5, its properties come first.
static void record_payload(struct peer *peer, const unsigned char *at, const unsigned char *end)
{
    struct fake_broker *broker = peer->broker;
    broker->expiry_s = 0;
    if (peer->version == 5) {
        if (at[0] > 0 && at[1] == 2) { // Message Expiry Interval
            broker->expiry_s = (unsigned)(read_uint16(at + 2) << 16 | read_uint16(at + 4));
        }
        at += 1 + at[0];
    }
    snprintf(broker->payload, sizeof broker->payload, "%.*s", (int)(end - at), at);
}

static void on_publish(struct peer *peer, unsigned char type, const unsigned char *body, size_t len)
{
    struct fake_broker *broker = peer->broker;
    const unsigned char *id = body + 2 + read_uint16(body);
    bool v5 = peer->version == 5, is_qos1 = (type & 2) != 0;
    size_t payload = (size_t)(body + len - id) - (is_qos1 ? 2 : 0) - v5;
    bool is_large = broker->payload_max > 0 && payload > (size_t)broker->payload_max;
    unsigned char code = is_large ? 0x95 : code_for(broker, body, broker->puback);
    broker->retained += type & 1;
    broker->qos1 += is_qos1;
    if (is_group_topic((const char *)body + 2, read_uint16(body))) {
        record_payload(peer, id + (is_qos1 ? 2 : 0), body + len);
    }
    if ((type & 1) != 0 && broker->ends_for_retained) {
        respond(peer, (unsigned char[]){0xe0, 2, 0x9a, 0}, 4);
        drop(peer);
        return;
    }
    if (is_string(body, broker->fatal_topic)) {
        drop(peer);
        return;
    }
    if (broker->refused > 0 && is_group_topic((const char *)body + 2, read_uint16(body))) {
        broker->refused--;
        code = (unsigned char)broker->refusal;
    } else if (!is_large) {
        echo_publish(peer, type, body, len);
    }
    if (is_qos1 && !broker->is_mute_pub && !is_string(body, broker->mute_topic)) {
        respond(peer, (unsigned char[]){0x40, v5 ? 3 : 2, id[0], id[1], code}, v5 ? 5 : 4);
    }
}

// Delivers presence records over MQTT 5.
static void announce_crowd(struct peer *peer)
{
    for (int i = 0; i < 2 * peer->broker->crowd; i++) {
        // A PUBLISH without properties. Every other one has the retain flag.
        unsigned char packet[32] = {i % 2 == 0 ? 0x30 : 0x31, 17, 0, 12};
        snprintf((char *)packet + 4, sizeof packet - 4, "actor/@/n%03d", i);
        packet[17] = '{';
        packet[18] = '}';
        respond(peer, packet, 19);
    }
    peer->broker->crowd = 0;
}

static void on_packet(struct peer *peer, unsigned char type, const unsigned char *body, size_t len)
{
    struct fake_broker *broker = peer->broker;
    bool v5 = peer->version == 5;
    peer->broker->requests += type >> 4 == 8 || type >> 4 == 10;
    switch (type >> 4) {
    case 1:
        on_connect(peer, body);
        break;
    case 3:
        on_publish(peer, type, body, len);
        break;
    case 8: // SUBSCRIBE
        if (broker->is_mute_sub) {
            break;
        }
        if (v5) {
            announce_crowd(peer);
            unsigned char suback = code_for(broker, body + 3 + body[2], broker->suback);
            respond(peer, (unsigned char[]){0x90, 4, body[0], body[1], 0, suback}, 6);
        } else {
            unsigned char suback = code_for(broker, body + 2, broker->suback);
            respond(peer, (unsigned char[]){0x90, 3, body[0], body[1], suback}, 5);
        }
        break;
    case 10: // UNSUBSCRIBE
        if (broker->is_mute_unsub) {
            break;
        }
        respond(peer, (unsigned char[]){0xb0, v5 ? 4 : 2, body[0], body[1], 0, 0x11}, v5 ? 6 : 4);
        break;
    case 12: // PINGREQ
        respond(peer, (unsigned char[]){0xd0, 0}, 2);
        break;
    case 14: // DISCONNECT
        broker->disconnected = true;
        drop(peer);
        break;
    }
}

static void on_read(uv_stream_t *stream, ssize_t count, const uv_buf_t *buffer)
{
    struct peer *peer = (struct peer *)stream;
    (void)buffer;
    if (count < 0) {
        drop(peer);
        return;
    }
    peer->len += (size_t)count;
    while (peer->len >= 2) {
        size_t header = peer->bytes[1] < 0x80 ? 2 : 3;
        size_t body = peer->bytes[1] & 0x7f;
        body += header == 3 ? (size_t)peer->bytes[2] << 7 : 0;
        if (peer->len < header + body || uv_is_closing((uv_handle_t *)stream)) {
            break;
        }
        struct fake_broker *broker = peer->broker;
        broker->largest = header + body > broker->largest ? header + body : broker->largest;
        on_packet(peer, peer->bytes[0], peer->bytes + header, body);
        peer->len -= header + body;
        memmove(peer->bytes, peer->bytes + header + body, peer->len);
    }
}

static void on_alloc(uv_handle_t *handle, size_t suggested, uv_buf_t *buffer)
{
    struct peer *peer = (struct peer *)handle;
    (void)suggested;
    *buffer =
        uv_buf_init((char *)peer->bytes + peer->len, (unsigned)(sizeof peer->bytes - peer->len));
}

static void on_accept(uv_stream_t *server, int status)
{
    struct peer *peer = calloc(1, sizeof *peer);
    ck_assert_int_eq(status, 0);
    ck_assert_ptr_nonnull(peer);
    peer->broker = server->data;
    uv_tcp_init(server->loop, &peer->tcp);
    ck_assert_int_eq(uv_accept(server, (uv_stream_t *)&peer->tcp), 0);
    uv_read_start((uv_stream_t *)&peer->tcp, on_alloc, on_read);
    peer->older = (struct peer *)peer->broker->last;
    peer->broker->last = &peer->tcp;
}

void fake_broker_start(struct fake_broker *broker, uv_loop_t *loop)
{
    fake_broker_start_at(broker, loop, "127.0.0.1", 0);
}

void fake_broker_start_at(struct fake_broker *broker, uv_loop_t *loop, const char *ip, int port)
{
    signal(SIGPIPE, SIG_IGN); // the broker may write to a client that has gone
    struct endpoint at;
    int size = sizeof at.address;
    *broker = (struct fake_broker){.will_max = -1,
                                   .connack5 = {0x20, 3, 0, 0, 0},
                                   .connack5_len = 5,
                                   .connack4 = {0x20, 2, 0, 0},
                                   .connack4_len = 4};
    uv_tcp_init(loop, &broker->server);
    broker->server.data = broker;
    ck_assert(endpoint_from_ip(&at, ip, port));
    ck_assert_int_eq(uv_tcp_bind(&broker->server, &at.any, 0), 0);
    ck_assert_int_eq(uv_listen((uv_stream_t *)&broker->server, 8, on_accept), 0);
    uv_tcp_getsockname(&broker->server, &at.any, &size);
    broker->port = ntohs(at.any.sa_family == AF_INET6 ? at.v6.sin6_port : at.v4.sin_port);
}

void fake_broker_send(struct fake_broker *broker, const unsigned char *bytes, size_t len)
{
    respond((struct peer *)broker->last, bytes, len);
}

void fake_broker_drop(struct fake_broker *broker)
{
    if (broker->last != NULL) {
        drop((struct peer *)broker->last);
    }
}

void fake_broker_drop_oldest(struct fake_broker *broker)
{
    struct peer *oldest = (struct peer *)broker->last;
    while (oldest->older != NULL) {
        oldest = oldest->older;
    }
    drop(oldest);
}

void fake_broker_stop(struct fake_broker *broker)
{
    while (broker->last != NULL) {
        fake_broker_drop(broker);
    }
    if (!uv_is_closing((uv_handle_t *)&broker->server)) {
        uv_close((uv_handle_t *)&broker->server, NULL);
    }
}
