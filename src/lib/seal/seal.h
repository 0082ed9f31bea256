// SPDX-License-Identifier: MIT
// Authenticated encryption of packets, with replay protection ("sealed" packets).
// Uses libsodium's XChaCha20-Poly1305.
#ifndef LIB_SEAL_SEAL_H
#define LIB_SEAL_SEAL_H

#include "core/base/message.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { SEAL_OVERHEAD_BYTES = 41 }; // the overhead of encryption

struct seal;

// Reads a file of up to 8 keys, each a line of 64 hexadecimal digits. The first key encrypts, and
// all keys decrypt. Allocates `*seal` if that is NULL, and otherwise replaces only the keys.
// Returns 0, or -1 with a message in `error_text` and `*seal` unchanged.
int seal_load_keys(struct seal **seal, const char *path, char *error_text, size_t error_size);
void seal_free(struct seal *seal);

// The context of a packet: the local link, the channel and the current time.
struct seal_context {
    uint64_t incarnation; // this link's incarnation
    const char *prefix, *channel;
    int64_t time_s;    // seconds since 1970
    bool hears_itself; // the transport echoes this link's packets once
};

// Encrypts a packet in place; the buffer needs SEAL_OVERHEAD_BYTES of spare capacity. Returns the
// new length.
size_t seal_encrypt(struct seal *seal, const struct seal_context *context, uint8_t *packet,
                    size_t len);

// Whether a packet has the marker and the minimum length of an encrypted packet.
bool seal_is_encrypted(const uint8_t *bytes, size_t len);

// Authenticates and decrypts into MESSAGE_MAX_BYTES at `packet`. Rejects replayed and old packets.
enum drop seal_decrypt(struct seal *seal, const struct seal_context *context, const uint8_t *bytes,
                       size_t len, uint8_t *packet, size_t *packet_len);

#endif
