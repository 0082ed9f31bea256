// SPDX-License-Identifier: MIT
// Tracks guests: nodes that are not in the peer list but have recently sent to this node. A unicast
// link sends to them too if its URL has `guests=yes`.
#ifndef TRANSPORTS_UDP_GUESTS_H
#define TRANSPORTS_UDP_GUESTS_H

#include "udp_socket.h"

#include <stdint.h>

enum { GUESTS_MAX = 32, GUEST_MS = 30000, KEEPALIVE_MS = 10000 };

struct guest {
    union udp_address address;
    uint64_t until_ms; // this node sends to the guest until then; 0: unused entry
};

struct guests {
    bool are_allowed;
    struct guest list[GUESTS_MAX];
};

// Adds the sender of a datagram to the guests, or extends its entry. Returns false if the sender is
// new and the list is full; existing guests are never evicted before they expire.
bool guests_admit(struct guests *guests, const union udp_address *from, uint64_t now_ms);

void guests_remove(struct guests *guests, const union udp_address *address);

#endif
