// SPDX-License-Identifier: MIT
#include "session_wire.h"

#include "base/util/byte_order.h"

#include <string.h>

static const char magic[] = {'b', 'l', 'c', '1'};

enum {
    HEAD_BYTES = sizeof magic + 1,
    KEY_BYTES = 8,
    PIECE_BYTES = HEAD_BYTES + 8 + 2 + 2,
};

// --- Numbers -------------------------------------------------------------------------------------

static void put(uint8_t **to, uint64_t number, size_t len)
{
    be_store(*to, number, len);
    *to += len;
}

struct source {
    const uint8_t *at, *end;
    bool is_truncated;
};

static uint64_t get(struct source *from, size_t len)
{
    if ((size_t)(from->end - from->at) < len) {
        from->is_truncated = true;
        return 0;
    }
    from->at += len;
    return be_load(from->at - len, len);
}

// --- Packets -------------------------------------------------------------------------------------

uint32_t session_wire_keys_max(size_t capacity)
{
    size_t keys = capacity > PIECE_BYTES ? (capacity - PIECE_BYTES) / KEY_BYTES : 0;
    return keys < SESSION_WIRE_KEYS_MAX ? (uint32_t)keys : SESSION_WIRE_KEYS_MAX;
}

static void put_keys(uint8_t **to, const struct session_packet *packet)
{
    for (uint32_t i = 0; i < packet->key_count; i++) {
        put(to, packet->keys[i], KEY_BYTES);
    }
}

size_t session_wire_encode(const struct session_packet *packet, uint8_t *bytes)
{
    uint8_t *to = bytes + HEAD_BYTES;
    memcpy(bytes, magic, sizeof magic);
    bytes[sizeof magic] = (uint8_t)packet->kind;
    switch (packet->kind) {
    case SESSION_WIRE_POLLED:
    case SESSION_WIRE_LEFT:
        put_keys(&to, packet);
        break;
    case SESSION_WIRE_TABLE:
        put(&to, (uint64_t)packet->view, 8);
        put(&to, packet->timeout_ms, 4);
        put(&to, packet->settle_ms, 4);
        put(&to, packet->settled, 1);
        put(&to, packet->count, 2);
        put(&to, packet->digest, 8);
        break;
    case SESSION_WIRE_PIECE:
        put(&to, packet->digest, 8);
        put(&to, packet->count, 2);
        put(&to, packet->first, 2);
        put_keys(&to, packet);
        break;
    case SESSION_WIRE_REQUEST:
        put(&to, packet->digest, 8);
        break;
    }
    return (size_t)(to - bytes);
}

// Reads keys up to the end of the packet. A key of 0 is invalid.
static bool get_keys(struct source *from, struct session_packet *packet)
{
    packet->key_count = 0;
    while (from->at < from->end && packet->key_count < SESSION_WIRE_KEYS_MAX) {
        session_key key = get(from, KEY_BYTES);
        if (key == 0) {
            return false;
        }
        packet->keys[packet->key_count++] = key;
    }
    return true;
}

bool session_wire_decode(struct session_packet *packet, const void *bytes, size_t len)
{
    struct source from = {bytes, (const uint8_t *)bytes + len, false};
    bool is_valid = false;
    if (len < HEAD_BYTES || memcmp(bytes, magic, sizeof magic) != 0) {
        return false;
    }
    from.at += sizeof magic;
    packet->count = 0;
    packet->kind = (enum session_packet_type)get(&from, 1);
    switch (packet->kind) {
    case SESSION_WIRE_POLLED:
    case SESSION_WIRE_LEFT:
        is_valid = get_keys(&from, packet);
        break;
    case SESSION_WIRE_TABLE:
        packet->view = (int64_t)get(&from, 8);
        packet->timeout_ms = (uint32_t)get(&from, 4);
        packet->settle_ms = (uint32_t)get(&from, 4);
        packet->settled = get(&from, 1) == 1;
        packet->count = (uint32_t)get(&from, 2);
        packet->digest = get(&from, 8);
        is_valid = true;
        break;
    case SESSION_WIRE_PIECE:
        packet->digest = get(&from, 8);
        packet->count = (uint32_t)get(&from, 2);
        packet->first = (uint32_t)get(&from, 2);
        is_valid = get_keys(&from, packet);
        break;
    case SESSION_WIRE_REQUEST:
        packet->digest = get(&from, 8);
        is_valid = true;
        break;
    }
    return is_valid && !from.is_truncated && from.at == from.end && packet->count <= SESSIONS_MAX;
}
