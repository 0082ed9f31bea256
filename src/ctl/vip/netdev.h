// SPDX-License-Identifier: MIT
// Reads the state of a network device and changes its addresses, through rtnetlink. Every function
// returns 0 or a negative errno, and uses a socket of its own, so any process may call it.
#ifndef CTL_NETDEV_H
#define CTL_NETDEV_H

#include "os/ip_prefix.h"

#include <net/ethernet.h>

// The kernel removes an added address after this many seconds unless it is renewed. The agent uses
// this short lifetime to tell a floating address from the host's own addresses
// (src/lib/link/floating_address.c).
enum { NETDEV_LIFETIME_S = 1 };

struct netdev {
    unsigned index;
    bool is_up;         // enabled, and has a carrier
    bool has_neighbors; // an Ethernet device that uses ARP and neighbour discovery
    uint8_t mac[ETH_ALEN];
};

// Looks up a device by name, which must be shorter than IF_NAMESIZE. Returns -ENODEV if there is no
// such device.
int netdev_find(struct netdev *device, const char *name);

// Returns -EEXIST if a device of this host already has the address, other than as a short-lived
// floating address.
int netdev_check_unused(const struct ip_prefix *address);

// Adds the address to the device for NETDEV_LIFETIME_S seconds. If the address exists, restarts its
// lifetime.
int netdev_add_address(const struct netdev *device, const struct ip_prefix *address);

// Removes the address from the device. Succeeds if the address is already absent.
int netdev_remove_address(const struct netdev *device, const struct ip_prefix *address);

// Sets promote_secondaries. Without that option, removing the first IPv4 address of a subnet makes
// Linux remove all the others.
int netdev_keep_secondaries(const struct netdev *device);

#endif
