// SPDX-License-Identifier: MIT
// Lists this host's IP addresses, watches for changes of addresses and routes, and selects the
// address that this node announces. The full list includes addresses that other nodes cannot reach,
// such as that of Docker's bridge.
#ifndef LIB_LINK_LOCAL_ADDRESS_H
#define LIB_LINK_LOCAL_ADDRESS_H

#include <uv.h>

struct json_t;

// Returns a new JSON array with the addresses of the interfaces that are up, except loopback,
// link-local and floating addresses.
struct json_t *local_address_list(void);

struct local_address_watcher {
    uv_poll_t poll;
    uv_timer_t settle; // debounces a burst of changes
    int fd;            // the rtnetlink socket; -1: changes are not reported
    int extensions;    // how often the debounce timer was extended
    void (*changed)(void *context);
    void *context;
};

void local_address_watch(struct local_address_watcher *addresses, uv_loop_t *loop,
                         void (*changed)(void *context), void *context);
void local_address_unwatch(struct local_address_watcher *addresses);

// The arguments of local_address_select(). No member may be NULL; "" means unknown.
struct local_address_hints {
    const char *chosen;    // configured by the user: an address or an interface name
    const char *interface; // the link's interface
    const char *other_end; // the link's remote address; ignored unless numeric
};

// Writes the first available of: the configured address, the interface's address, the source
// address of the route to the server (unless that is this host), the source address of the default
// route, and the address of the only interface. Writes "" if none is available. Sends no packet.
// Selects a floating address only if the user has configured it.
void local_address_select(const struct local_address_hints *hints, char text[INET6_ADDRSTRLEN]);

#endif
