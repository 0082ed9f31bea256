// SPDX-License-Identifier: MIT
// Authenticated encryption of packets ("sealed" packets, rule K1), with libsodium's
// XChaCha20-Poly1305. replay_guard.h decides whether an authenticated packet is a replay.
#ifndef LIB_SEAL_SEAL_H
#define LIB_SEAL_SEAL_H

#include "core/base/message.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { SEAL_OVERHEAD_BYTES = 41 }; // the bytes that encryption adds to a packet

struct seal;

// Reads a file of up to 8 keys, each a line of 64 hexadecimal digits. The first key encrypts, and
// all keys decrypt. Allocates `*seal` if that is NULL, and otherwise replaces only the keys.
// Returns 0, or -1 with a message in `error_text` and `*seal` unchanged.
int seal_load_keys(struct seal **seal, const char *path, char *error_text, size_t error_size);
void seal_free(struct seal *seal);

// The part of a packet that is authenticated but not encrypted.
struct seal_header {
    uint64_t incarnation; // the random ID of the sending process, at most NONCE_MAX
    uint64_t counter;     // the packet's sequence number, unique for the sending process
    int64_t time_s;       // the sender's wall clock, modulo 2^32
};

// The channel name, which is authenticated with each packet so that the packet cannot be replayed
// on another channel.
struct seal_context {
    const char *prefix, *channel;
};

// Encrypts a packet in place; the buffer needs SEAL_OVERHEAD_BYTES of spare capacity. Returns the
// new length.
size_t seal_encrypt(const struct seal *seal, const struct seal_context *context,
                    const struct seal_header *header, uint8_t *packet, size_t len);

// Whether a packet has the marker and the minimum length of an encrypted packet.
bool seal_is_encrypted(const uint8_t *bytes, size_t len);

// Authenticates a packet and decrypts it into `packet`, which holds MESSAGE_MAX_BYTES. Returns
// DROP_NONE, or the reason for dropping the packet.
enum drop seal_decrypt(const struct seal *seal, const struct seal_context *context,
                       const uint8_t *bytes, size_t len, struct seal_header *header,
                       uint8_t *packet, size_t *packet_len);

#endif
