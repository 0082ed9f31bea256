// SPDX-License-Identifier: MIT
// The wire format of the challenge-response handshake (PROTOCOL.md K3). A handshake is sent as an
// extra key in a connectivity probe (M4), so that release 0.2.0 ignores it.
#ifndef LIB_SEAL_CHALLENGE_H
#define LIB_SEAL_CHALLENGE_H

#include "core/base/message.h"

enum { HANDSHAKE_ENTRIES_MAX = 128 };

// The part of a handshake that addresses one other process: a challenge, a response or both.
struct handshake_entry {
    uint64_t incarnation; // the random ID of the addressed process
    bool is_challenge;
    uint64_t quoted; // the packet counter of the challenge being answered; 0: no response
    uint64_t floor;  // the lowest packet counter that the recipient may accept from the sender
};

struct handshake {
    char name[NAME_MAX_BYTES + 1]; // of the sender
    bool is_hello;                 // the sender has just connected, and challenges everybody
    uint32_t listening_ms;         // a lower bound on how long the sender has been connected
    size_t count;
    struct handshake_entry entries[HANDSHAKE_ENTRIES_MAX];
};

// Returns how many entries a handshake from node `name` can hold within `space` bytes.
size_t handshake_capacity(const char *name, size_t space);

// Inserts the handshake into the encoded probe at `packet`, and returns the new length. The caller
// ensures the space with handshake_capacity().
size_t handshake_write(const struct handshake *handshake, bool is_msgpack, uint8_t *packet,
                       size_t len);

// Reads a decrypted packet in either encoding. Returns false unless it is a valid handshake.
bool handshake_read(struct handshake *handshake, const uint8_t *packet, size_t len);

#endif
