// SPDX-License-Identifier: MIT
// The unlisted nodes that a unicast link with `guests=yes` has recently received from.
#ifndef TRANSPORTS_UDP_GUESTS_H
#define TRANSPORTS_UDP_GUESTS_H

#include "udp_socket.h"

#include <stdint.h>

enum { GUESTS_MAX = 32, GUEST_MS = 30000, KEEPALIVE_MS = 10000 };

struct guest {
    union udp_address address;
    uint64_t until_ms; // the guest gets datagrams until then; 0: an unused entry
};

struct guests {
    bool are_allowed;
    struct guest list[GUESTS_MAX];
};

// Records a datagram from an unlisted address. Returns false if the address is new and the list is
// full: a guest keeps its entry until it expires or is removed.
bool guests_admit(struct guests *guests, const union udp_address *from, uint64_t now_ms);

void guests_remove(struct guests *guests, const union udp_address *address);

#endif
