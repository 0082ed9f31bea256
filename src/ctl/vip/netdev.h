// SPDX-License-Identifier: MIT
// Reads the state of a network device and changes its addresses, through rtnetlink. Every function
// returns 0 or a negative errno, and uses a socket of its own, so any process may call it.
#ifndef CTL_NETDEV_H
#define CTL_NETDEV_H

#include "os/ip_prefix.h"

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

// Adds a floating address without any route, or restarts its lifetime. An IPv4 address is added as
// /32, because Linux would otherwise make it the subnet's source address when the host's own
// address is renewed.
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

#endif
