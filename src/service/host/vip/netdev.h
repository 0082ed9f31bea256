// SPDX-License-Identifier: MIT
// Reads the state of a network device and changes its addresses, through rtnetlink. Every function
// returns 0 or a negative errno, and uses a socket of its own, so any process may call it.
#ifndef SERVICE_HOST_VIP_NETDEV_H
#define SERVICE_HOST_VIP_NETDEV_H

#include "base/os/ip_prefix.h"

#include <net/ethernet.h>
#include <stddef.h>

struct netdev {
    unsigned index;
    bool is_up;         // enabled, and has a carrier
    bool has_neighbors; // an Ethernet device that uses ARP and neighbour discovery
    uint8_t mac[ETH_ALEN];
};

// Looks up a device by name, which must be shorter than IF_NAMESIZE. Returns -ENODEV if there is no
// such device.
int netdev_find(struct netdev *device, const char *name);

// The addresses of all devices, in the order in which the kernel chooses source addresses.
struct host_addresses {
    size_t count;
    struct host_address {
        struct ip_prefix prefix;
        unsigned index;   // of the device
        bool is_floating; // see ip_lifetimes_are_floating()
        bool is_primary;  // has global scope, and is the first of its subnet on the device
    } * list;
};

// The caller frees `addresses->list`, also after a failure.
int netdev_list_addresses(struct host_addresses *addresses);

// Adds a floating address, or restarts its lifetime. An IPv6 address gets no route.
int netdev_add_address(const struct netdev *device, const struct ip_prefix *address,
                       uint32_t lifetime_s);

// Succeeds if the address is already absent.
int netdev_remove_address(const struct netdev *device, const struct ip_prefix *address);

// Adds a route to the subnet of a floating address, or restarts its lifetime. Its metric is so high
// that it neither replaces nor overrides a route of the host to the same subnet. An IPv4 route ends
// with its address, and an IPv6 route with its lifetime.
int netdev_add_route(const struct netdev *device, const struct ip_prefix *address,
                     uint32_t lifetime_s);

// Succeeds if the route is already absent.
int netdev_remove_route(const struct netdev *device, const struct ip_prefix *address);

// An IPv4 route of any table.
struct host_route {
    uint64_t key;       // a hash of its table, destination, metric and device
    uint32_t source;    // in network byte order; 0: none
    const void *detail; // for netdev_copy_route()
};

enum { NETDEV_ROUTES_MAX = 1024 };

// Calls `visit` for the first NETDEV_ROUTES_MAX unicast routes. The limit keeps the call short on
// a router with a full table.
int netdev_visit_routes(void (*visit)(void *context, const struct host_route *route),
                        void *context);

// Adds a route that differs only in its source address. Call from `visit`, for a route that has
// one.
int netdev_copy_route(const struct host_route *route, uint32_t source);

#endif
