// SPDX-License-Identifier: MIT
// Announces the new hardware address of an IP address to the neighbours on a link.
#ifndef SERVICE_HOST_VIP_NEIGHBORS_H
#define SERVICE_HOST_VIP_NEIGHBORS_H

#include "netdev.h"

// Returns a socket for announcements of this address's family, or a negative errno. Needs
// CAP_NET_RAW.
int neighbors_open(const struct ip_prefix *address);

// Sends one gratuitous ARP request (RFC 5227, 2.3) or one unsolicited neighbour advertisement
// (RFC 4861, 7.2.6). The device must have the address. Returns 0 or a negative errno.
int neighbors_announce(int fd, const struct netdev *device, const struct ip_prefix *address);

#endif
