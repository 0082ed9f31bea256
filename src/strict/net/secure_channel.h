// SPDX-License-Identifier: MIT
// The secure channel between two members: a handshake that proves knowledge of the group key,
// followed by encrypted and authenticated records. Each side sends:
//
//     hello    80 bytes: "actwire", version, cluster, id, incarnation, an ephemeral X25519 key,
//              and a BLAKE2b tag over these, keyed with the group key; the dialler sends first
//     header   24 bytes that start a crypto_secretstream
//     records  a 4-byte big-endian length and one stream message; the first record is empty
//
// The stream keys are a BLAKE2b hash of the X25519 secret and both hellos, keyed with the group
// key. A replayed or reflected hello therefore gets a response but yields no usable key. The
// contents of a hello are trusted only after the first record has been authenticated.
#ifndef STRICT_NET_SECURE_CHANNEL_H
#define STRICT_NET_SECURE_CHANNEL_H

#include "mesh.h"

#include <sodium.h>

enum {
    HANDSHAKE_HELLO_BYTES = 80,
    STREAM_HEADER_BYTES = crypto_secretstream_xchacha20poly1305_HEADERBYTES,
    RECORD_MAX = 64 * 1024, // maximum size of an encrypted record, including RECORD_OVERHEAD
    // Bytes that a record adds to its plaintext: the length and the MAC.
    RECORD_OVERHEAD = 4 + crypto_secretstream_xchacha20poly1305_ABYTES,
};

struct identity {
    uint64_t cluster, id;
    // A random number that distinguishes this process from others with the same id.
    uint64_t incarnation;
};

struct secure_channel {
    uint8_t hello[HANDSHAKE_HELLO_BYTES]; // the handshake message that this member sends
    uint8_t secret[crypto_box_SECRETKEYBYTES];
    uint8_t key_in[crypto_secretstream_xchacha20poly1305_KEYBYTES];
    crypto_secretstream_xchacha20poly1305_state in, out;
};

// Generates an ephemeral key pair, and builds this member's handshake message in channel->hello.
void secure_channel_write_hello(struct secure_channel *channel, const struct identity *local,
                                const uint8_t *key);

// Returns whether the bytes received so far match the magic string that starts a handshake message.
// `len` may be shorter than that string.
bool secure_channel_is_hello(const uint8_t *bytes, size_t len);
// Verifies and parses the peer's handshake message. Returns the reason to reject the peer, or
// MESH_DROPS (no reason) if the message is valid.
enum mesh_drop secure_channel_read_hello(const uint8_t *hello, const uint8_t *key,
                                         struct identity *remote);

// Derives the encryption keys from both ends' handshake messages, and writes the header of the
// outgoing stream. Returns false if the peer's X25519 key is invalid.
bool secure_channel_derive_keys(struct secure_channel *channel, const uint8_t *hello,
                                bool is_initiator, const uint8_t *key,
                                uint8_t header[STREAM_HEADER_BYTES]);
// Initializes decryption of the incoming stream from the header that the peer sent.
void secure_channel_read_header(struct secure_channel *channel,
                                const uint8_t header[STREAM_HEADER_BYTES]);

// Returns the size of the encrypted record that starts at `bytes`: more than `len` if the record is
// incomplete, or 0 if its length field is invalid.
size_t secure_channel_record_size(const uint8_t *bytes, size_t len);
// Encrypts `len` bytes into a record of `len` + RECORD_OVERHEAD bytes.
void secure_channel_encrypt(struct secure_channel *channel, const uint8_t *bytes, size_t len,
                            uint8_t *record);
// Decrypts a record. Returns false if it is forged, corrupted or out of order.
bool secure_channel_decrypt(struct secure_channel *channel, const uint8_t *record, size_t len,
                            uint8_t *bytes);

#endif
