// SPDX-License-Identifier: MIT
// Packet encryption: key files and the packet format.
#include "seal.h"
#include "base/os/secret_file.h"
#include "base/util/byte_order.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

// An encrypted packet begins with a marker byte, which no unencrypted packet (a CBOR or MessagePack
// map) can begin with. The nonce follows: the sender's incarnation (8 bytes), a sequence number
// (8), the time in seconds (4), and a random number (4).
enum {
    MARKER = 0xc1,
    NONCE_BYTES = crypto_aead_xchacha20poly1305_ietf_NPUBBYTES,
    TAG_BYTES = crypto_aead_xchacha20poly1305_ietf_ABYTES,
    KEY_BYTES = crypto_aead_xchacha20poly1305_ietf_KEYBYTES,
    KEYS_MAX = 8,
    AAD_MAX = 320,
};
_Static_assert(SEAL_OVERHEAD_BYTES == 1 + NONCE_BYTES + TAG_BYTES,
               "the overhead must equal the size of marker, nonce and tag");

// Part of the format: this bit of a packet's incarnation field is always set (rule K1). A receiver
// may drop a packet without it, and would then run the group's job beside this node.
#define HAS_HANDSHAKES (UINT64_C(1) << 63)

struct seal {
    int key_count;
    uint8_t keys[KEYS_MAX][KEY_BYTES];
};

// --- Keys ----------------------------------------------------------------------------------------

int seal_load_keys(struct seal **seal, const char *path, char *error_text, size_t error_size)
{
    uint8_t keys[KEYS_MAX][KEY_BYTES] = {0};
    if (sodium_init() < 0) {
        snprintf(error_text, error_size, "cannot initialize libsodium");
        return -1;
    }
    const struct secret_keys found = secret_file_read_keys(path, keys, KEYS_MAX);
    if (found.count > 0 && *seal == NULL) {
        *seal = calloc(1, sizeof **seal);
    }
    bool is_loaded = found.count > 0 && *seal != NULL;
    if (is_loaded) {
        (*seal)->key_count = found.count;
        memcpy((*seal)->keys, keys, sizeof keys);
    } else {
        snprintf(error_text, error_size, "%s", found.count > 0 ? "out of memory" : found.error);
    }
    sodium_memzero(keys, sizeof keys);
    return is_loaded ? 0 : -1;
}

void seal_free(struct seal *seal)
{
    if (seal != NULL) {
        sodium_memzero(seal->keys, sizeof seal->keys);
    }
    free(seal);
}

// --- Encryption ----------------------------------------------------------------------------------

// Writes the associated data, which binds a packet to its channel.
static size_t format_aad(const struct seal_context *context, char aad[AAD_MAX])
{
    int len = snprintf(aad, AAD_MAX, "%s/%s", context->prefix, context->channel);
    return len < AAD_MAX ? (size_t)len : AAD_MAX - 1;
}

size_t seal_encrypt(const struct seal *seal, const struct seal_context *context,
                    const struct seal_header *header, uint8_t *packet, size_t len)
{
    uint8_t nonce[NONCE_BYTES], ciphertext[MESSAGE_MAX_BYTES];
    char aad[AAD_MAX];
    unsigned long long ciphertext_len = 0;
    be_store(nonce, header->incarnation | HAS_HANDSHAKES, 8);
    be_store(nonce + 8, header->counter, 8);
    be_store(nonce + 16, (uint64_t)header->time_s, 4);
    be_store(nonce + 20, randombytes_random(), 4);
    crypto_aead_xchacha20poly1305_ietf_encrypt(ciphertext, &ciphertext_len, packet, len,
                                               (const uint8_t *)aad, format_aad(context, aad), NULL,
                                               nonce, seal->keys[0]);
    packet[0] = MARKER;
    memcpy(packet + 1, nonce, NONCE_BYTES);
    memcpy(packet + 1 + NONCE_BYTES, ciphertext, (size_t)ciphertext_len);
    return 1 + NONCE_BYTES + (size_t)ciphertext_len;
}

// --- Decryption ----------------------------------------------------------------------------------

bool seal_is_encrypted(const uint8_t *bytes, size_t len)
{
    return len > SEAL_OVERHEAD_BYTES && bytes[0] == MARKER;
}

static bool decrypt(const struct seal *seal, const struct seal_context *context,
                    const uint8_t *bytes, size_t len, uint8_t *packet, size_t *packet_len)
{
    char aad[AAD_MAX];
    size_t aad_len = format_aad(context, aad);
    unsigned long long plain_len = 0;
    bool is_valid = false;
    for (int i = 0; i < seal->key_count && !is_valid; i++) {
        is_valid = crypto_aead_xchacha20poly1305_ietf_decrypt(
                       packet, &plain_len, NULL, bytes + 1 + NONCE_BYTES, len - 1 - NONCE_BYTES,
                       (const uint8_t *)aad, aad_len, bytes + 1, seal->keys[i]) == 0;
    }
    *packet_len = (size_t)plain_len;
    return is_valid;
}

enum drop seal_decrypt(const struct seal *seal, const struct seal_context *context,
                       const uint8_t *bytes, size_t len, struct seal_header *header,
                       uint8_t *packet, size_t *packet_len)
{
    if (!seal_is_encrypted(bytes, len)) {
        return DROP_UNENCRYPTED;
    }
    if (len > MESSAGE_MAX_BYTES || !decrypt(seal, context, bytes, len, packet, packet_len)) {
        return DROP_AUTHENTICATION;
    }
    *header = (struct seal_header){.incarnation = be_load(bytes + 1, 8) & NONCE_MAX,
                                   .counter = be_load(bytes + 9, 8),
                                   .time_s = (int64_t)be_load(bytes + 17, 4)};
    return DROP_NONE;
}
