// SPDX-License-Identifier: MIT
// The packets in which agents exchange sessions. Numbers are big-endian.
//
//   "blc1" 'a' key...                                  sessions that polled the sender
//   "blc1" 'l' key...                                  sessions that left at the sender
//   "blc1" 't' view timeout_ms settle_ms settled count digest     the leader's table
//   "blc1" 'p' digest count first key...               a piece of the table
//   "blc1" 'w' digest                                  a request for the table
#ifndef DAEMON_SESSION_WIRE_H
#define DAEMON_SESSION_WIRE_H

#include "session_table.h"

// A packet without keys is shorter than WIRE_BYTES_MIN. No packet has more than WIRE_KEYS_MAX keys.
enum { WIRE_BYTES_MAX = 4096, WIRE_BYTES_MIN = 40, WIRE_KEYS_MAX = (WIRE_BYTES_MAX - 17) / 8 };

enum wire_kind {
    WIRE_ASKED = 'a',
    WIRE_LEFT = 'l',
    WIRE_TABLE = 't',
    WIRE_PIECE = 'p',
    WIRE_WANT = 'w',
};

struct wire {
    int64_t view;    // table
    uint64_t digest; // table, piece, want
    enum wire_kind kind;
    uint32_t timeout_ms, settle_ms; // table
    uint32_t count, first;          // count: size of the table; first: 0-based offset of a piece
    uint32_t key_count;             // asked, left, piece
    session_key keys[WIRE_KEYS_MAX];
    bool settled; // table
};

// Returns how many keys fit into a packet of `room` bytes.
uint32_t wire_keys_max(size_t room);

// Returns the length, at most WIRE_BYTES_MAX.
size_t wire_write(const struct wire *wire, uint8_t *bytes);

// Returns false for a malformed or foreign packet.
bool wire_read(struct wire *wire, const void *bytes, size_t len);

#endif
