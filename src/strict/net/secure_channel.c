// SPDX-License-Identifier: MIT
// The handshake and record encryption of the secure channel; secure_channel.h describes the format.
#include "secure_channel.h"
#include "base/util/byte_order.h"

#include <string.h>

// Field offsets and sizes in the handshake message (hello).
enum {
    MAGIC_BYTES = 7,
    VERSION_AT = 7,
    CLUSTER_AT = 8,
    ID_AT = 16,
    INCARNATION_AT = 24,
    KEY_AT = 32,
    TAG_AT = 64,
    TAG_BYTES = HANDSHAKE_HELLO_BYTES - TAG_AT,
    THIS_VERSION = 1,
    LENGTH_BYTES = 4,
};
_Static_assert(TAG_BYTES >= crypto_generichash_BYTES_MIN,
               "the tag must be at least as long as libsodium's shortest hash");

static const char magic[] = "actwire";

// --- Hellos --------------------------------------------------------------------------------------

void secure_channel_write_hello(struct secure_channel *c, const struct identity *local,
                                const uint8_t *key)
{
    uint8_t *hello = c->hello;
    memcpy(hello, magic, MAGIC_BYTES);
    hello[VERSION_AT] = THIS_VERSION;
    be_store(hello + CLUSTER_AT, local->cluster, 8);
    be_store(hello + ID_AT, local->id, 8);
    be_store(hello + INCARNATION_AT, local->incarnation, 8);
    crypto_box_keypair(hello + KEY_AT, c->secret);
    crypto_generichash(hello + TAG_AT, TAG_BYTES, hello, TAG_AT, key, MESH_KEY_BYTES);
}

bool secure_channel_is_hello(const uint8_t *bytes, size_t len)
{
    return memcmp(bytes, magic, len < MAGIC_BYTES ? len : MAGIC_BYTES) == 0;
}

enum mesh_drop secure_channel_read_hello(const uint8_t *hello, const uint8_t *key,
                                         struct identity *remote)
{
    uint8_t tag[TAG_BYTES];
    if (hello[VERSION_AT] != THIS_VERSION) {
        return MESH_DROP_VERSION;
    }
    crypto_generichash(tag, TAG_BYTES, hello, TAG_AT, key, MESH_KEY_BYTES);
    if (sodium_memcmp(tag, hello + TAG_AT, TAG_BYTES) != 0) {
        return MESH_DROP_KEY;
    }
    *remote = (struct identity){
        .cluster = be_load(hello + CLUSTER_AT, 8),
        .id = be_load(hello + ID_AT, 8),
        .incarnation = be_load(hello + INCARNATION_AT, 8),
    };
    return remote->id != 0 ? MESH_DROPS : MESH_DROP_BROKEN;
}

// --- Keys ----------------------------------------------------------------------------------------

// The stream encryption keys, one for each direction.
struct keys {
    uint8_t of_dialler[crypto_secretstream_xchacha20poly1305_KEYBYTES];
    uint8_t of_listener[crypto_secretstream_xchacha20poly1305_KEYBYTES];
};

static void derive(const uint8_t *secret, const uint8_t *of_dialler, const uint8_t *of_listener,
                   const uint8_t *key, struct keys *keys)
{
    crypto_generichash_state state;
    crypto_generichash_init(&state, key, MESH_KEY_BYTES, sizeof *keys);
    crypto_generichash_update(&state, secret, crypto_scalarmult_BYTES);
    crypto_generichash_update(&state, of_dialler, HANDSHAKE_HELLO_BYTES);
    crypto_generichash_update(&state, of_listener, HANDSHAKE_HELLO_BYTES);
    crypto_generichash_final(&state, (uint8_t *)keys, sizeof *keys);
}

bool secure_channel_derive_keys(struct secure_channel *c, const uint8_t *hello, bool is_initiator,
                                const uint8_t *key, uint8_t header[STREAM_HEADER_BYTES])
{
    struct keys keys;
    uint8_t secret[crypto_scalarmult_BYTES];
    if (crypto_scalarmult(secret, c->secret, hello + KEY_AT) != 0) {
        return false;
    }
    derive(secret, is_initiator ? c->hello : hello, is_initiator ? hello : c->hello, key, &keys);
    crypto_secretstream_xchacha20poly1305_init_push(
        &c->out, header, is_initiator ? keys.of_dialler : keys.of_listener);
    memcpy(c->key_in, is_initiator ? keys.of_listener : keys.of_dialler, sizeof c->key_in);
    sodium_memzero(&keys, sizeof keys);
    sodium_memzero(secret, sizeof secret);
    sodium_memzero(c->secret, sizeof c->secret);
    return true;
}

void secure_channel_read_header(struct secure_channel *c, const uint8_t header[STREAM_HEADER_BYTES])
{
    crypto_secretstream_xchacha20poly1305_init_pull(&c->in, header, c->key_in);
    sodium_memzero(c->key_in, sizeof c->key_in);
}

// --- Records -------------------------------------------------------------------------------------

size_t secure_channel_record_size(const uint8_t *bytes, size_t len)
{
    if (len < LENGTH_BYTES) {
        return RECORD_OVERHEAD;
    }
    uint64_t size = LENGTH_BYTES + be_load(bytes, LENGTH_BYTES);
    return size >= RECORD_OVERHEAD && size <= RECORD_MAX ? (size_t)size : 0;
}

void secure_channel_encrypt(struct secure_channel *c, const uint8_t *bytes, size_t len,
                            uint8_t *record)
{
    be_store(record, len + RECORD_OVERHEAD - LENGTH_BYTES, LENGTH_BYTES);
    crypto_secretstream_xchacha20poly1305_push(&c->out, record + LENGTH_BYTES, NULL, bytes, len,
                                               NULL, 0, 0);
}

bool secure_channel_decrypt(struct secure_channel *c, const uint8_t *record, size_t len,
                            uint8_t *bytes)
{
    unsigned char tag;
    return crypto_secretstream_xchacha20poly1305_pull(
               &c->in, bytes, NULL, &tag, record + LENGTH_BYTES, len - LENGTH_BYTES, NULL, 0) == 0;
}
