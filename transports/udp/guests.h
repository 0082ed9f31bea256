// SPDX-License-Identifier: MIT
// Tracks guests: nodes that are not in the peer list but have recently sent to this node. A unicast
// link sends to them too if its URL has `guests=yes`, or if it has a key and only their port is
// unlisted.
#ifndef TRANSPORTS_UDP_GUESTS_H
#define TRANSPORTS_UDP_GUESTS_H

#include "udp_socket.h"

#include <stdint.h>

enum { GUESTS_MAX = 32, GUEST_MS = 30000, KEEPALIVE_MS = 10000 };

struct guest {
    union udp_address address;
    union udp_address known_as; // the address of this host to which the guest sends
    uint64_t until_ms;          // this node sends to `address` until then; 0: unused entry
};

struct guests {
    bool are_allowed;
    struct guest list[GUESTS_MAX];
};

// Adds a sender that is not a configured peer (a "guest") to the list, or extends its expiry.
// Returns false if the sender is new and the list is full; entries are never evicted early.
bool guests_admit(struct guests *guests, const union udp_address *from, const union udp_address *to,
                  uint64_t now_ms);

void guests_remove(struct guests *guests, const union udp_address *address);

#endif
