// SPDX-License-Identifier: MIT
#include "session_wire.h"

#include "util/byte_order.h"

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

uint32_t session_wire_keys_max(size_t room)
{
    size_t keys = room > PIECE_BYTES ? (room - PIECE_BYTES) / KEY_BYTES : 0;
    return keys < SESSION_WIRE_KEYS_MAX ? (uint32_t)keys : SESSION_WIRE_KEYS_MAX;
}

static void put_keys(uint8_t **to, const struct session_packet *wire)
{
    for (uint32_t i = 0; i < wire->key_count; i++) {
        put(to, wire->keys[i], KEY_BYTES);
    }
}

size_t session_wire_encode(const struct session_packet *wire, uint8_t *bytes)
{
    uint8_t *to = bytes + HEAD_BYTES;
    memcpy(bytes, magic, sizeof magic);
    bytes[sizeof magic] = (uint8_t)wire->kind;
    switch (wire->kind) {
    case SESSION_WIRE_POLLED:
    case SESSION_WIRE_LEFT:
        put_keys(&to, wire);
        break;
    case SESSION_WIRE_TABLE:
        put(&to, (uint64_t)wire->view, 8);
        put(&to, wire->timeout_ms, 4);
        put(&to, wire->settle_ms, 4);
        put(&to, wire->settled, 1);
        put(&to, wire->count, 2);
        put(&to, wire->digest, 8);
        break;
    case SESSION_WIRE_PIECE:
        put(&to, wire->digest, 8);
        put(&to, wire->count, 2);
        put(&to, wire->first, 2);
        put_keys(&to, wire);
        break;
    case SESSION_WIRE_REQUEST:
        put(&to, wire->digest, 8);
        break;
    }
    return (size_t)(to - bytes);
}

// Reads keys up to the end of the packet. A key of 0 is invalid.
static bool get_keys(struct source *from, struct session_packet *wire)
{
    wire->key_count = 0;
    while (from->at < from->end && wire->key_count < SESSION_WIRE_KEYS_MAX) {
        session_key key = get(from, KEY_BYTES);
        if (key == 0) {
            return false;
        }
        wire->keys[wire->key_count++] = key;
    }
    return true;
}

bool session_wire_decode(struct session_packet *wire, const void *bytes, size_t len)
{
    struct source from = {bytes, (const uint8_t *)bytes + len, false};
    bool is_one = false;
    if (len < HEAD_BYTES || memcmp(bytes, magic, sizeof magic) != 0) {
        return false;
    }
    from.at += sizeof magic;
    wire->count = 0;
    wire->kind = (enum session_packet_type)get(&from, 1);
    switch (wire->kind) {
    case SESSION_WIRE_POLLED:
    case SESSION_WIRE_LEFT:
        is_one = get_keys(&from, wire);
        break;
    case SESSION_WIRE_TABLE:
        wire->view = (int64_t)get(&from, 8);
        wire->timeout_ms = (uint32_t)get(&from, 4);
        wire->settle_ms = (uint32_t)get(&from, 4);
        wire->settled = get(&from, 1) == 1;
        wire->count = (uint32_t)get(&from, 2);
        wire->digest = get(&from, 8);
        is_one = true;
        break;
    case SESSION_WIRE_PIECE:
        wire->digest = get(&from, 8);
        wire->count = (uint32_t)get(&from, 2);
        wire->first = (uint32_t)get(&from, 2);
        is_one = get_keys(&from, wire);
        break;
    case SESSION_WIRE_REQUEST:
        wire->digest = get(&from, 8);
        is_one = true;
        break;
    }
    return is_one && !from.is_truncated && from.at == from.end && wire->count <= SESSIONS_MAX;
}
