// SPDX-License-Identifier: MIT
// Combines the codec, MessagePack translation and encryption, and computes size limits.
#include "packet.h"
#include "core/wire/codec.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

// A beacon must have room for a history of at least this many names (rule F3).
enum { NAMES_MIN = 4 };

size_t packet_max(const struct actor_link *link, const char *group)
{
    size_t seal = link->seal != NULL ? SEAL_OVERHEAD_BYTES : 0, max = MESSAGE_MAX_BYTES;
    if (link->ops->packet_max != NULL && link->state != LINK_CLOSED) {
        size_t limit = link->ops->packet_max(link->transport, group);
        max = limit < max ? limit : max;
    }
    return max > seal ? max - seal : 0;
}

enum drop packet_decrypt(struct actor_link *link, const char *channel,
                         struct received_packet *received, struct seal_header *header)
{
    const struct seal_context context = {link->config.prefix, channel};
    enum drop drop = seal_decrypt(link->seal, &context, received->packet, received->len, header,
                                  link->decrypted, &received->len);
    received->packet = link->decrypted;
    return drop;
}

enum drop packet_decode_cbor(struct actor_link *link, const struct received_packet *received,
                             struct message *message)
{
    return received->is_view
               ? codec_decode_view(received->packet, received->len, &link->view_names, message)
               : codec_decode(received->packet, received->len, message);
}

enum drop packet_decode(struct actor_link *link, struct received_packet *received,
                        struct message *message)
{
    if (seal_is_encrypted(received->packet, received->len)) {
        return DROP_ENCRYPTED;
    }
    if (link->ops->encoding == ACTOR_TRANSPORT_MSGPACK) {
        enum drop drop =
            transcode_to_cbor(received->packet, received->len, link->transcoded, &received->len);
        if (drop != DROP_NONE) {
            return drop;
        }
        received->packet = link->transcoded;
    }
    return packet_decode_cbor(link, received, message);
}

size_t packet_encode(const struct actor_link *link, const struct message *message, uint8_t *packet)
{
    size_t len = codec_encode(message, packet, MESSAGE_MAX_BYTES);
    if (link->ops->encoding == ACTOR_TRANSPORT_MSGPACK) {
        uint8_t cbor[MESSAGE_MAX_BYTES];
        memcpy(cbor, packet, len);
        len = transcode_from_cbor(cbor, len, packet, MESSAGE_MAX_BYTES);
    }
    return len;
}

// The probe is an ordinary message that has no effect on its receivers. It says that a made-up node
// has left or has stopped its work, and it carries parameters whose version is too old to be
// adopted.
size_t packet_encode_probe(const struct actor_link *link, bool is_view, uint64_t number,
                           uint8_t *packet)
{
    struct message probe = {.type = MESSAGE_VERS, .params = params_default, .nonce = number};
    char name[NAME_MAX_BYTES + 1];
    snprintf(name, sizeof name, "@%" PRIx64, number);
    probe.node = name_of(name);
    probe.left = probe.unready = true;
    if (is_view) {
        probe.type = MESSAGE_DRAINED;
        probe.view = 1;
    }
    return packet_encode(link, &probe, packet);
}

// --- Size limits -------------------------------------------------------------------------------

// The maximum size of the length prefix before the payload of an application message.
enum { DATA_HEAD_BYTES = 3 };

size_t packet_tell_max(const struct actor_link *link, const char *group)
{
    struct message message = {.type = MESSAGE_TELL, .nonce = NONCE_MAX};
    uint8_t packet[MESSAGE_MAX_BYTES];
    message.node = name_of(link->config.name);
    size_t max = packet_max(link, group), used = packet_encode(link, &message, packet);
    used += DATA_HEAD_BYTES;
    return used < max ? max - used : 0;
}

static size_t longest_vers(const struct actor_link *link, uint8_t *packet)
{
    struct message vers = {.type = MESSAGE_VERS, .nonce = NONCE_MAX, .unready = true};
    vers.node = name_of(link->config.name);
    vers.successor = vers.follows = vers.node;
    vers.preference = (struct preference){.prefer = PREFER_MAX, .preempt = true};
    vers.away_s = AWAY_MAX_S;
    vers.rules = RULES_MAX;
    vers.use = USE_NONE;
    vers.params =
        (struct params){INT64_C(1) << 53, NS_PER_S / 3, NS_PER_S / 70, 64, 64, 1000000, 0};
    return packet_encode(link, &vers, packet);
}

int packet_check(const struct actor_link *link, const char *group, struct value value,
                 char *error_text, size_t error_size)
{
    struct message beacon = {.type = MESSAGE_PING, .value = value, .history.count = NAMES_MIN};
    uint8_t packet[MESSAGE_MAX_BYTES];
    size_t max = packet_max(link, group);
    beacon.node = name_of(link->config.name);
    for (size_t i = 0; i < NAMES_MIN; i++) {
        beacon.history.names[i] = beacon.node;
    }
    size_t len = packet_encode(link, &beacon, packet);
    if (len > max) {
        snprintf(
            error_text, error_size,
            "a beacon of %zu bytes would not fit (name: %zu, value: %zu, last %d "
            "turn holders: %zu); group %s allows %zu bytes on this transport: shorten the name or "
            "the value",
            len, beacon.node.len, value.len, NAMES_MIN, NAMES_MIN * beacon.node.len, group, max);
        return -1;
    }
    len = longest_vers(link, packet);
    if (len > max) {
        snprintf(error_text, error_size,
                 "a parameter (\"vers\") message of %zu bytes would not fit (name: %zu); group %s "
                 "allows %zu on this transport: shorten the name",
                 len, beacon.node.len, group, max);
        return -1;
    }
    return 0;
}
