// SPDX-License-Identifier: MIT
// Addresses and socket options that multicast and unicast have in common.
#ifndef TRANSPORTS_UDP_UDP_SOCKET_H
#define TRANSPORTS_UDP_UDP_SOCKET_H

#include <netinet/in.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum {
    // Socket buffer size; capped by net.core.rmem_max or wmem_max.
    UDP_BUFFER_BYTES = 4 * 1024 * 1024,
    UDP_IPV6_MTU_BYTES = 1280, // the minimum MTU of IPv6
};

union udp_address {
    struct sockaddr any;
    struct sockaddr_in v4;
    struct sockaddr_in6 v6;
};

struct udp_option {
    int level, name, value;
};

static inline bool udp_is_ipv6(const union udp_address *address)
{
    return address->any.sa_family == AF_INET6;
}

static inline socklen_t udp_address_len(const union udp_address *address)
{
    return udp_is_ipv6(address) ? sizeof address->v6 : sizeof address->v4;
}

// Returns the size of a datagram's IP and UDP headers.
static inline size_t udp_header_bytes(const union udp_address *address)
{
    return udp_is_ipv6(address) && !IN6_IS_ADDR_V4MAPPED(&address->v6.sin6_addr) ? 48 : 28;
}

// Returns whether the address is 0.0.0.0 or ::. Either one means listening on both IPv4 and IPv6.
static inline bool udp_is_wildcard(const union udp_address *address)
{
    return udp_is_ipv6(address) ? IN6_IS_ADDR_UNSPECIFIED(&address->v6.sin6_addr)
                                : address->v4.sin_addr.s_addr == htonl(INADDR_ANY);
}

// Returns the bytes of an IP address and sets *len. Returns NULL if `address` is NULL or is neither
// IPv4 nor IPv6.
const unsigned char *udp_ip_bytes(const struct sockaddr *address, size_t *len);

// Compares two IP addresses without their ports. False if either is not an IP address.
bool udp_is_same_ip(const struct sockaddr *one, const struct sockaddr *other);

// Whether the IP address is one of this host's.
bool udp_is_own(const union udp_address *address);

// Sets the socket options in order. Stops at the first failure and returns false, with errno set.
bool udp_set_options(int fd, const struct udp_option *options, size_t count);

// Opens an rtnetlink socket that signals changes of interfaces, and of the addresses and optionally
// the routes of `family` (AF_UNSPEC: both). Returns -1 and sets errno on failure.
int udp_open_netlink(int family, bool with_routes);

// Returns the number of datagrams that the kernel has dropped on the socket.
uint32_t udp_count_drops(int fd);

#endif
