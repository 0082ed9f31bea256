// SPDX-License-Identifier: MIT
// Writes, receives and parses the datagrams of the UDP transport:
//
//   4 bytes  "actr"
//   1        header version, 1
//   8        the sender's incarnation, big-endian
//   1 + n    prefix length and prefix
//   1 + n    group name length and group name
//   the rest the packet
//
// With an empty group name, a unicast datagram is a keepalive, or with one more byte a goodbye. A
// multicast datagram is then a probe (search.h), and the rest is the name of the group, a NUL, and
// with a key an encrypted greeting (rule M4).
//
// The header lets several groups share an address. It also lets a node skip its own datagrams,
// which the kernel loops back for other agents on the same host.
#ifndef TRANSPORTS_UDP_DATAGRAM_H
#define TRANSPORTS_UDP_DATAGRAM_H

#include "udp_socket.h"

enum {
    MAGIC_BYTES = 4,
    HEADER_VERSION = 1,
    INCARNATION_BYTES = 8,
    NAME_BYTES = 255, // limit for a prefix or group name, whose length field is one byte
    FIXED_BYTES = MAGIC_BYTES + 1 + INCARNATION_BYTES,
    HEADER_BYTES = FIXED_BYTES + 2 * (1 + NAME_BYTES), // maximum header size
    PACKET_BYTES = 4096,                               // maximum packet size (rule M2)
};

enum verdict {
    ACCEPTED,
    TOO_LONG,
    NOT_LOCAL,
    NOT_LISTED,
    GUESTS_FULL,
    NOT_OURS,
    OTHER_VERSION,
    MALFORMED,
    VERDICTS
};

struct datagram_header {
    size_t len;
    uint8_t bytes[HEADER_BYTES];
};

struct arrival {
    union udp_address from;
    union udp_address to; // the destination address, without a port
    unsigned index;       // index of the receiving interface
    bool cut_off;
    size_t len;
    uint8_t bytes[HEADER_BYTES + PACKET_BYTES];
};

// A parsed datagram. The pointers refer to the receive buffer.
struct datagram {
    const uint8_t *prefix, *group, *packet;
    size_t prefix_len, group_len, packet_len;
    uint64_t incarnation;
};

struct actor_transport;

// Whether the datagram is from another node of a group that `transport` has joined.
typedef bool datagram_filter_fn(const struct actor_transport *transport,
                                const struct datagram *datagram);

// The prefix and the group name must not exceed NAME_BYTES.
void datagram_write_header(struct datagram_header *header, uint64_t incarnation, const char *prefix,
                           const char *name);

// Reads the next datagram without blocking. Returns false if there is none.
bool datagram_receive(int fd, struct arrival *a);

// `datagram` is complete only if the result is ACCEPTED.
enum verdict datagram_parse(const uint8_t *bytes, size_t len, struct datagram *datagram);

// Attaches a socket filter that drops this node's own datagrams, so that they cause no wake-up and
// use no queue space. Returns false with errno set.
bool datagram_filter_own(int fd, uint64_t incarnation);

#endif
