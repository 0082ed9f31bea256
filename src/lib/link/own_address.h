// SPDX-License-Identifier: MIT
// Selects the address that this node announces, at which other nodes can reach the host. A list
// of all addresses would include unreachable ones, such as that of Docker's bridge.
#ifndef LIB_LINK_OWN_ADDRESS_H
#define LIB_LINK_OWN_ADDRESS_H

#include <netinet/in.h>

// Inputs of the selection. No member may be NULL; "" means unknown.
struct local_address_hints {
    const char *chosen;    // configured by the user: an address or an interface name
    const char *interface; // the link's interface
    const char *other_end; // the link's remote address; ignored unless numeric
};

// Writes the first available of: the configured address, the interface's address, the source
// address of the route to the other end (unless that is this host), the source address of the
// default route, and the address of the only interface. Writes "" if none is available. Sends no
// packet. Selects a floating address only if the user has configured it.
void local_address_select(const struct local_address_hints *hints, char text[INET6_ADDRSTRLEN]);

#endif
