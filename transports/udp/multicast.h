// SPDX-License-Identifier: MIT
// Network layer of the UDP transport: IPv4 and IPv6 multicast addresses, interface selection and
// socket setup.
#ifndef TRANSPORTS_UDP_MULTICAST_H
#define TRANSPORTS_UDP_MULTICAST_H

#include "transports/common/host.h"
#include "udp_socket.h"

#include <net/if.h>
#include <netinet/in.h>
#include <stdbool.h>
#include <stddef.h>
#include <sys/uio.h>

enum { UDP_NETWORKS_MAX = 64, UDP_INDEXES_MAX = 64, UDP_ADDRESS_BYTES = 16 };

// The multicast endpoint from the URL.
struct udp_endpoint {
    union udp_address address;
    char text[INET6_ADDRSTRLEN]; // `address` as text
    const char *iface;           // NULL: the URL names no interface
    int ttl;
};

// A subnet of an interface.
struct udp_network {
    unsigned char address[UDP_ADDRESS_BYTES], mask[UDP_ADDRESS_BYTES];
};

// A usable network interface.
struct udp_interface {
    unsigned index;
    char name[IF_NAMESIZE];
    size_t network_count;
    struct udp_network networks[UDP_NETWORKS_MAX];
};

// The indexes of some interfaces.
struct udp_indexes {
    size_t count;
    unsigned items[UDP_INDEXES_MAX];
};

// Sets endpoint->address and endpoint->text. Returns whether `text` is an IPv4 or IPv6 multicast
// address.
bool udp_parse_address(struct udp_endpoint *endpoint, const char *text, int port);

// Parses the URL option `ttl` (NULL: the default). Returns whether the value is 1 to 255.
bool udp_parse_ttl(const char *text, int *ttl);

// Returns whether the address has link-local or interface-local scope, and so needs an interface.
bool udp_needs_iface(const struct udp_endpoint *endpoint);

// Finds the interface that the endpoint names, or else that of the route. Returns false, with an
// error message, if it is not usable.
bool udp_find_interface(const struct udp_endpoint *endpoint, struct udp_interface *interface,
                        char error_text[HOST_REASON_MAX]);

// Lists the interfaces besides `used` that can carry the endpoint's multicast to other hosts.
void udp_list_others(const struct udp_endpoint *endpoint, const struct udp_interface *used,
                     struct udp_indexes *others);

// Opens a socket that joins the multicast group on the interface and receives only datagrams for
// that address and port. Returns -1, with an error message, on failure.
int udp_open_socket(const struct udp_endpoint *endpoint, const struct udp_interface *interface,
                    char error_text[HOST_REASON_MAX]);

// Opens a socket that joins the multicast group on every interface except `used`. Returns -1 on
// failure, and for a link-local address, which cannot be bound without an interface.
int udp_open_scout(const struct udp_endpoint *endpoint, const struct udp_interface *used);

// Opens a socket that joins the multicast group on the interfaces. This host does not receive what
// the socket sends. Returns -1 on failure.
int udp_open_searcher(const struct udp_endpoint *endpoint, const struct udp_indexes *interfaces);

// Sends a datagram of two parts on an interface. Returns false on failure.
bool udp_send_on(int fd, const struct udp_endpoint *endpoint, unsigned index,
                 struct iovec parts[2]);

// Returns whether the endpoint's `ttl` admits the sender. With 1, the sender must be on one of the
// interface's subnets. This is a sufficient test for a local sender, because routers do not forward
// multicast by default and should filter forged internal addresses. Requiring a TTL of 255 would be
// stricter, but datagrams sent with that TTL could leave the LAN.
bool udp_is_within_ttl(const struct udp_endpoint *endpoint, const struct udp_interface *interface,
                       const union udp_address *from);

#endif
