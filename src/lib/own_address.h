// SPDX-License-Identifier: MIT
// The one address of this host that a node announces: the address by which others reach it.
#ifndef LIB_OWN_ADDRESS_H
#define LIB_OWN_ADDRESS_H

#include <netinet/in.h>

// Where to look for it. No text is NULL; "": nothing is known of that.
struct own_address_hints {
    const char *chosen;    // by the user: an address, or the name of an interface
    const char *interface; // of the link
    const char *other_end; // of the link: an address as numbers; anything else does not count
};

// Writes the address as text: the chosen one; else that of the interface; else the source address
// of the route to the other end, or to the world where that is this host too. Without a default
// route that of the only interface counts. "": there is none now. Sends nothing. A
// floating address is the result only if the user has chosen it.
void own_address_find(const struct own_address_hints *hints, char text[INET6_ADDRSTRLEN]);

#endif
