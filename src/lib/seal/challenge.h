// SPDX-License-Identifier: MIT
// The wire format of the challenge-response handshake (rule K3). A handshake travels as an
// extra map key in a connectivity test packet (a "probe", M4).
#ifndef LIB_SEAL_CHALLENGE_H
#define LIB_SEAL_CHALLENGE_H

#include "core/base/message.h"

enum { HANDSHAKE_ENTRIES_MAX = 128 };

// The part of a handshake that addresses one other process: a challenge, a response or both.
struct handshake_entry {
    uint64_t incarnation; // the random ID of the addressed process
    bool is_challenge;
    // In a response: the sequence number of the packet that carried the challenge. 0: no response.
    uint64_t quoted;
    uint64_t floor; // the lowest packet counter that the recipient may accept from the sender
};

struct handshake {
    char name[NAME_MAX_BYTES + 1]; // the sending node's name
    bool is_hello;                 // the sender has just connected, and challenges everybody
    uint32_t listening_ms;         // a lower bound on how long the sender has been connected
    size_t count;
    struct handshake_entry entries[HANDSHAKE_ENTRIES_MAX];
};

// Returns how many entries a handshake from node `name` can hold within `space` bytes.
size_t handshake_capacity(const char *name, size_t space);

// Adds the handshake to `packet`, an encoded connectivity test message, and returns the new length.
// The caller must check with handshake_capacity() that the handshake fits.
size_t handshake_write(const struct handshake *handshake, bool is_msgpack, uint8_t *packet,
                       size_t len);

// Reads a decrypted packet in either encoding. Returns false unless it is a valid handshake.
bool handshake_read(struct handshake *handshake, const uint8_t *packet, size_t len);

#endif
