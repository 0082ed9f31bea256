// SPDX-License-Identifier: MIT
// The wire format of a handshake (PROTOCOL.md K3). A handshake is a probe (M4) with one more key,
// so release 0.2.0 reads it as a probe and ignores it.
#ifndef LIB_SEAL_CHALLENGE_H
#define LIB_SEAL_CHALLENGE_H

#include "core/base/message.h"

enum { HANDSHAKE_ENTRIES_MAX = 128 };

// A challenge, a response or both, for one other process.
struct handshake_entry {
    uint64_t incarnation; // of the addressed process
    bool is_challenge;
    uint64_t quoted; // the counter of the handshake that is being answered; 0: no response
    uint64_t floor;  // the sender's first counter that the addressed process may accept
};

struct handshake {
    char name[NAME_MAX_BYTES + 1]; // of the sender
    bool is_hello;                 // the sender has just connected, and challenges everybody
    uint32_t listening_ms;         // how long the sender's link has been up, at least
    size_t count;
    struct handshake_entry entries[HANDSHAKE_ENTRIES_MAX];
};

// Returns how many entries fit into `space` bytes beside a probe.
size_t handshake_capacity(const char *name, size_t space);

// Inserts the handshake into the encoded probe at `packet`, and returns the new length. The caller
// ensures the space with handshake_capacity().
size_t handshake_write(const struct handshake *handshake, bool is_msgpack, uint8_t *packet,
                       size_t len);

// Reads a decrypted packet in either encoding. Returns false unless it is a valid handshake.
bool handshake_read(struct handshake *handshake, const uint8_t *packet, size_t len);

#endif
