// SPDX-License-Identifier: MIT
// The floating (virtual) IP addresses that this host holds at the moment. A node must not announce
// them as its own, because they move to other hosts.
#ifndef LIB_LINK_FLOATING_ADDRESS_H
#define LIB_LINK_FLOATING_ADDRESS_H

#include <netinet/in.h>
#include <stddef.h>

enum { FLOATING_ADDRESSES_MAX = 256 };

struct floating_addresses {
    size_t count;
    struct floating_address {
        unsigned interface; // the interface index
        sa_family_t family;
        unsigned char bytes[sizeof(struct in6_addr)];
    } addresses[FLOATING_ADDRESSES_MAX];
};

// Reads the list from the kernel. The list is empty if the kernel does not respond.
void floating_address_read_all(struct floating_addresses *floating);

// If `address` is one of this host's floating (virtual) IPs, returns its interface index; else 0.
unsigned floating_address_interface(const struct floating_addresses *floating,
                                    const struct sockaddr *address);

#endif
