// SPDX-License-Identifier: MIT
// Encodes and decodes handshakes. A handshake is a byte string under the first key, "seal", of a
// CBOR or MessagePack map. Its offset is the same in both encodings, so no parser is needed.
#include "challenge.h"
#include "base/util/byte_order.h"

enum {
    KEY_BYTES = 6,               // the encoded key "seal", and the type byte of its value
    BODY_AT = 1 + KEY_BYTES + 2, // offset of the handshake: after map header, key and length
    HEAD_BYTES = 6,              // flags, `listening_ms` and the length of the name
    ENTRY_BYTES = 24,
    FLAG_HELLO = 1,
    FLAG_CHALLENGE = 1,
};

static const uint8_t cbor_key[KEY_BYTES] = {0x64, 's', 'e', 'a', 'l', 0x59};
static const uint8_t msgpack_key[KEY_BYTES] = {0xa4, 's', 'e', 'a', 'l', 0xc5};

size_t handshake_capacity(const char *name, size_t space)
{
    size_t used = BODY_AT - 1 + HEAD_BYTES + strlen(name);
    size_t count = space > used ? (space - used) / ENTRY_BYTES : 0;
    return count < HANDSHAKE_ENTRIES_MAX ? count : HANDSHAKE_ENTRIES_MAX;
}

size_t handshake_write(const struct handshake *handshake, bool is_msgpack, uint8_t *packet,
                       size_t len)
{
    size_t name_len = strlen(handshake->name);
    size_t body_len = HEAD_BYTES + name_len + handshake->count * ENTRY_BYTES;
    uint8_t *at = packet + BODY_AT;
    memmove(at + body_len, packet + 1, len - 1);
    packet[0]++; // add one to the key count, which fits into the map's one-byte header
    memcpy(packet + 1, is_msgpack ? msgpack_key : cbor_key, KEY_BYTES);
    be_store(at - 2, body_len, 2);
    at[0] = handshake->is_hello ? FLAG_HELLO : 0;
    be_store(at + 1, handshake->listening_ms, 4);
    at[5] = (uint8_t)name_len;
    memcpy(at + HEAD_BYTES, handshake->name, name_len);
    at += HEAD_BYTES + name_len;
    for (size_t i = 0; i < handshake->count; i++, at += ENTRY_BYTES) {
        const struct handshake_entry *entry = &handshake->entries[i];
        at[0] = entry->is_challenge ? FLAG_CHALLENGE : 0;
        be_store(at + 1, entry->incarnation, 7);
        be_store(at + 8, entry->quoted, 8);
        be_store(at + 16, entry->floor, 8);
    }
    return BODY_AT + body_len + len - 1;
}

bool handshake_read(struct handshake *handshake, const uint8_t *packet, size_t len)
{
    if (len < BODY_AT + HEAD_BYTES || (memcmp(packet + 1, cbor_key, KEY_BYTES) != 0 &&
                                       memcmp(packet + 1, msgpack_key, KEY_BYTES) != 0)) {
        return false;
    }
    const uint8_t *at = packet + BODY_AT;
    size_t body_len = (size_t)be_load(at - 2, 2);
    struct name name = {(const char *)at + HEAD_BYTES, at[5]};
    if (body_len > len - BODY_AT || body_len < HEAD_BYTES + name.len || !name_is_valid(name)) {
        return false;
    }
    handshake->count = (body_len - HEAD_BYTES - name.len) / ENTRY_BYTES;
    if (handshake->count > HANDSHAKE_ENTRIES_MAX) {
        return false;
    }
    handshake->is_hello = (at[0] & FLAG_HELLO) != 0;
    handshake->listening_ms = (uint32_t)be_load(at + 1, 4);
    memcpy(handshake->name, name.text, name.len);
    handshake->name[name.len] = '\0';
    at += HEAD_BYTES + name.len;
    for (size_t i = 0; i < handshake->count; i++, at += ENTRY_BYTES) {
        handshake->entries[i] =
            (struct handshake_entry){.is_challenge = (at[0] & FLAG_CHALLENGE) != 0,
                                     .incarnation = be_load(at + 1, 7),
                                     .quoted = be_load(at + 8, 8),
                                     .floor = be_load(at + 16, 8)};
    }
    return true;
}
