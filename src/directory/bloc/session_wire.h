// SPDX-License-Identifier: MIT
// The packets in which agents exchange sessions. Numbers are big-endian.
//
//   "blc1" 'a' key...                                  sessions that polled the sender
//   "blc1" 'l' key...                                  sessions that left at the sender
//   "blc1" 't' view timeout_ms settle_ms settled count digest     the leader's table
//   "blc1" 'p' digest count first key...               a piece of the table
//   "blc1" 'w' digest                                  a request for the table
#ifndef DIRECTORY_BLOC_SESSION_WIRE_H
#define DIRECTORY_BLOC_SESSION_WIRE_H

#include "session_table.h"

// A packet without keys is shorter than SESSION_WIRE_BYTES_MIN. No packet has more than
// SESSION_WIRE_KEYS_MAX keys.
enum {
    SESSION_WIRE_BYTES_MAX = 4096,
    SESSION_WIRE_BYTES_MIN = 40,
    SESSION_WIRE_KEYS_MAX = (SESSION_WIRE_BYTES_MAX - 17) / 8
};

enum session_packet_type {
    SESSION_WIRE_POLLED = 'a',
    SESSION_WIRE_LEFT = 'l',
    SESSION_WIRE_TABLE = 't',
    SESSION_WIRE_PIECE = 'p',
    SESSION_WIRE_REQUEST = 'w',
};

struct session_packet {
    int64_t view;    // version of the group's member list; SESSION_WIRE_TABLE only
    uint64_t digest; // hash of the index table; in TABLE, PIECE and REQUEST packets
    enum session_packet_type kind;
    uint32_t timeout_ms, settle_ms; // the leader's settings; SESSION_WIRE_TABLE only
    uint32_t count, first;          // size of the index table; position of `keys[0]` in it
    uint32_t key_count;             // used entries of `keys`; in POLLED, LEFT and PIECE packets
    session_key keys[SESSION_WIRE_KEYS_MAX];
    bool settled; // the leader's index table is in effect; SESSION_WIRE_TABLE only
};

// Returns how many keys fit into a packet of `capacity` bytes.
uint32_t session_wire_keys_max(size_t capacity);

// Returns the length, at most SESSION_WIRE_BYTES_MAX.
size_t session_wire_encode(const struct session_packet *packet, uint8_t *bytes);

// Returns false if the packet is malformed or belongs to another protocol.
bool session_wire_decode(struct session_packet *packet, const void *bytes, size_t len);

#endif
