// SPDX-License-Identifier: MIT
#include "multicast.h"

#include <arpa/inet.h>
#include <errno.h>
#include <ifaddrs.h>
#include <netpacket/packet.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

// --- Addresses ---------------------------------------------------------------------------------

static bool is_ipv6(const struct udp_endpoint *endpoint)
{
    return endpoint->address.any.sa_family == AF_INET6;
}

static socklen_t address_len(const struct udp_endpoint *endpoint)
{
    return is_ipv6(endpoint) ? sizeof endpoint->address.v6 : sizeof endpoint->address.v4;
}

bool udp_parse_address(struct udp_endpoint *endpoint, const char *text, int port)
{
    union udp_address *to = &endpoint->address;
    memset(to, 0, sizeof *to);
    snprintf(endpoint->text, sizeof endpoint->text, "%s", text);
    if (inet_pton(AF_INET, text, &to->v4.sin_addr) == 1) {
        to->v4.sin_family = AF_INET;
        to->v4.sin_port = htons((uint16_t)port);
        return IN_MULTICAST(ntohl(to->v4.sin_addr.s_addr));
    }
    if (inet_pton(AF_INET6, text, &to->v6.sin6_addr) == 1) {
        to->v6.sin6_family = AF_INET6;
        to->v6.sin6_port = htons((uint16_t)port);
        return IN6_IS_ADDR_MULTICAST(&to->v6.sin6_addr);
    }
    return false;
}

bool udp_parse_ttl(const char *text, int *ttl)
{
    enum { DEFAULT_TTL = 1 }; // multicast datagrams do not leave the LAN
    *ttl = DEFAULT_TTL;
    if (text == NULL) {
        return true;
    }
    size_t len = strlen(text);
    if (len == 0 || len > 3 || strspn(text, "0123456789") < len) {
        return false;
    }
    *ttl = (int)strtol(text, NULL, 10);
    return *ttl >= 1 && *ttl <= 255;
}

bool udp_needs_iface(const struct udp_endpoint *endpoint)
{
    return is_ipv6(endpoint) && (IN6_IS_ADDR_MC_LINKLOCAL(&endpoint->address.v6.sin6_addr) ||
                                 IN6_IS_ADDR_MC_NODELOCAL(&endpoint->address.v6.sin6_addr));
}

// --- Interfaces --------------------------------------------------------------------------------

// Returns whether `entry` belongs to the interface `name`. Ignores an address label, such as the
// ":1" of "eth0:1".
static bool is_of(const struct ifaddrs *entry, const char *name)
{
    size_t len = strcspn(entry->ifa_name, ":");
    return strlen(name) == len && strncmp(entry->ifa_name, name, len) == 0;
}

static bool is_family(const struct ifaddrs *entry, int family)
{
    return entry->ifa_addr != NULL && entry->ifa_addr->sa_family == family;
}

static const struct ifaddrs *find_entry(const struct ifaddrs *all, const char *name, int family)
{
    while (all != NULL && !(is_family(all, family) && is_of(all, name))) {
        all = all->ifa_next;
    }
    return all;
}

static bool choose_interface(const struct ifaddrs *all, const char *name,
                             struct udp_interface *interface, char error_text[HOST_REASON_MAX])
{
    const struct ifaddrs *link = find_entry(all, name, AF_PACKET);
    if (link == NULL) {
        return host_error(error_text, "%s: there is no such interface", name);
    }
    if ((link->ifa_flags & IFF_UP) == 0) {
        return host_error(error_text, "%s is down", name);
    }
    if ((link->ifa_flags & IFF_RUNNING) == 0) {
        return host_error(error_text, "%s has no carrier; check the cable", name);
    }
    interface->index = (unsigned)((const struct sockaddr_ll *)link->ifa_addr)->sll_ifindex;
    snprintf(interface->name, sizeof interface->name, "%s", name);
    return true;
}

// Returns the multicast address, with the interface `index` as its IPv6 scope ID if the address
// needs one. With index 0, the routing table chooses the interface.
static union udp_address address_at(const struct udp_endpoint *endpoint, unsigned index)
{
    union udp_address address = endpoint->address;
    if (udp_needs_iface(endpoint)) {
        address.v6.sin6_scope_id = index;
    }
    return address;
}

static bool send_from(int fd, const struct udp_endpoint *endpoint, unsigned index)
{
    struct ip_mreqn request = {.imr_ifindex = (int)index};
    return is_ipv6(endpoint)
               ? setsockopt(fd, IPPROTO_IPV6, IPV6_MULTICAST_IF, &index, sizeof index) == 0
               : setsockopt(fd, IPPROTO_IP, IP_MULTICAST_IF, &request, sizeof request) == 0;
}

// Finds the source address that the kernel would use for a datagram. Returns 0 or an errno.
static int query_source(const struct udp_endpoint *endpoint, unsigned index,
                        union udp_address *source)
{
    int fd = socket(endpoint->address.any.sa_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    union udp_address to = address_at(endpoint, index);
    socklen_t len = sizeof *source;
    memset(source, 0, sizeof *source);
    bool answered = fd >= 0 && (index == 0 || send_from(fd, endpoint, index)) &&
                    connect(fd, &to.any, address_len(endpoint)) == 0 &&
                    getsockname(fd, &source->any, &len) == 0;
    int error = answered ? 0 : errno;
    if (fd >= 0) {
        close(fd);
    }
    return error;
}

// Finds the interface that owns `source`. A non-NULL `name` restricts the search to that interface.
static const struct ifaddrs *find_owner(const struct ifaddrs *all, const union udp_address *source,
                                        const char *name)
{
    while (all != NULL &&
           !(udp_is_same_ip(all->ifa_addr, &source->any) && (name == NULL || is_of(all, name)))) {
        all = all->ifa_next;
    }
    return all;
}

static bool choose_named(const struct udp_endpoint *endpoint, const struct ifaddrs *all,
                         struct udp_interface *interface, char error_text[HOST_REASON_MAX])
{
    union udp_address source;
    if (!choose_interface(all, endpoint->iface, interface, error_text)) {
        return false;
    }
    int error = query_source(endpoint, interface->index, &source);
    // Check that the interface has a usable address of its own. Without one, IPv4 would use another
    // interface's address, and an IPv6 address may exist but not be usable yet.
    if (find_entry(all, endpoint->iface, endpoint->address.any.sa_family) == NULL ||
        error == EADDRNOTAVAIL ||
        (error == 0 && find_owner(all, &source, endpoint->iface) == NULL)) {
        return host_error(error_text, "%s has no IPv%c address that can be used", endpoint->iface,
                          is_ipv6(endpoint) ? '6' : '4');
    }
    return error == 0 || host_error(error_text, "cannot reach %s through interface %s: %s",
                                    endpoint->text, endpoint->iface, strerror(error));
}

static bool choose_by_route(const struct udp_endpoint *endpoint, const struct ifaddrs *all,
                            struct udp_interface *interface, char error_text[HOST_REASON_MAX])
{
    union udp_address source;
    int error = query_source(endpoint, 0, &source);
    if (error != 0) {
        return host_error(error_text,
                          "no route to %s: %s (add a default route, or use ?iface=NAME)",
                          endpoint->text, strerror(error));
    }
    const struct ifaddrs *owner = find_owner(all, &source, NULL);
    if (owner == NULL) {
        return host_error(error_text, "the interface for the route to %s has disappeared",
                          endpoint->text);
    }
    char name[IF_NAMESIZE];
    snprintf(name, sizeof name, "%.*s", (int)strcspn(owner->ifa_name, ":"), owner->ifa_name);
    return choose_interface(all, name, interface, error_text);
}

static void add_network(struct udp_interface *interface, const struct sockaddr *address,
                        const struct sockaddr *mask)
{
    size_t len, mask_len;
    const unsigned char *bytes = udp_ip_bytes(address, &len);
    const unsigned char *mask_bytes = udp_ip_bytes(mask, &mask_len);
    if (bytes != NULL && mask_bytes != NULL && interface->network_count < UDP_NETWORKS_MAX) {
        struct udp_network *network = &interface->networks[interface->network_count++];
        memcpy(network->address, bytes, len);
        memcpy(network->mask, mask_bytes, len);
    }
}

static void list_networks(const struct udp_endpoint *endpoint, const struct ifaddrs *all,
                          struct udp_interface *interface)
{
    interface->network_count = 0;
    for (; all != NULL; all = all->ifa_next) {
        if (is_of(all, interface->name) && is_family(all, endpoint->address.any.sa_family)) {
            add_network(interface, all->ifa_addr, all->ifa_netmask);
            if ((all->ifa_flags & IFF_POINTOPOINT) != 0) {
                add_network(interface, all->ifa_dstaddr, all->ifa_netmask);
            }
        }
    }
}

bool udp_find_interface(const struct udp_endpoint *endpoint, struct udp_interface *interface,
                        char error_text[HOST_REASON_MAX])
{
    struct ifaddrs *all;
    if (getifaddrs(&all) != 0) {
        return host_error(error_text, "the interfaces cannot be listed: %s", strerror(errno));
    }
    bool found = endpoint->iface != NULL ? choose_named(endpoint, all, interface, error_text)
                                         : choose_by_route(endpoint, all, interface, error_text);
    if (found) {
        list_networks(endpoint, all, interface);
    }
    freeifaddrs(all);
    return found;
}

void udp_list_others(const struct udp_endpoint *endpoint, const struct udp_interface *used,
                     struct udp_indexes *others)
{
    const unsigned needed = IFF_UP | IFF_RUNNING | IFF_MULTICAST;
    struct ifaddrs *all;
    others->count = 0;
    if (getifaddrs(&all) != 0) {
        return;
    }

    for (const struct ifaddrs *link = all; link != NULL && others->count < UDP_INDEXES_MAX;
         link = link->ifa_next) {
        if (!is_family(link, AF_PACKET) || (link->ifa_flags & (needed | IFF_LOOPBACK)) != needed) {
            continue;
        }
        unsigned index = (unsigned)((const struct sockaddr_ll *)link->ifa_addr)->sll_ifindex;
        if (index != used->index &&
            find_entry(all, link->ifa_name, endpoint->address.any.sa_family) != NULL) {
            others->items[others->count++] = index;
        }
    }
    freeifaddrs(all);
}

bool udp_is_within_ttl(const struct udp_endpoint *endpoint, const struct udp_interface *interface,
                       const union udp_address *from)
{
    if (endpoint->ttl > 1) {
        return true;
    }

    size_t len;
    const unsigned char *bytes = udp_ip_bytes(&from->any, &len);
    for (size_t i = 0; bytes != NULL && i < interface->network_count; i++) {
        const struct udp_network *network = &interface->networks[i];
        size_t at = 0;
        while (at < len && ((bytes[at] ^ network->address[at]) & network->mask[at]) == 0) {
            at++;
        }
        if (at == len) {
            return true;
        }
    }
    return false;
}

// --- Sockets -----------------------------------------------------------------------------------

// Sets the socket options. Fragmentation is enabled (by routers in IPv4, by the sender in IPv6),
// because the sender is not notified when a multicast datagram exceeds a link's MTU.
static bool set_up_socket(int fd, const struct udp_endpoint *endpoint)
{
    const struct udp_option both[] = {
        {SOL_SOCKET, SO_REUSEADDR, 1}, // agents on one host share the port
        {SOL_SOCKET, SO_RCVBUF, UDP_BUFFER_BYTES},
    };
    const struct udp_option v4[] = {
        {IPPROTO_IP, IP_MULTICAST_ALL, 0}, // ignore groups that other sockets have joined
        {IPPROTO_IP, IP_MULTICAST_TTL, endpoint->ttl},
        {IPPROTO_IP, IP_MTU_DISCOVER, IP_PMTUDISC_DONT},
        {IPPROTO_IP, IP_PKTINFO, 1},
    };
    const struct udp_option v6[] = {
        {IPPROTO_IPV6, IPV6_V6ONLY, 1},
        {IPPROTO_IPV6, IPV6_MULTICAST_ALL, 0},
        {IPPROTO_IPV6, IPV6_MULTICAST_HOPS, endpoint->ttl},
        {IPPROTO_IPV6, IPV6_MTU, UDP_IPV6_MTU_BYTES},
        {IPPROTO_IPV6, IPV6_RECVPKTINFO, 1},
    };
    return udp_set_options(fd, both, sizeof both / sizeof *both) &&
           (is_ipv6(endpoint) ? udp_set_options(fd, v6, sizeof v6 / sizeof *v6)
                              : udp_set_options(fd, v4, sizeof v4 / sizeof *v4));
}

static bool join(int fd, const struct udp_endpoint *endpoint, unsigned index)
{
    struct group_req request = {.gr_interface = index};
    memcpy(&request.gr_group, &endpoint->address, sizeof endpoint->address);
    return setsockopt(fd, is_ipv6(endpoint) ? IPPROTO_IPV6 : IPPROTO_IP, MCAST_JOIN_GROUP, &request,
                      sizeof request) == 0;
}

// Binds to the multicast address, so that the kernel rejects unicast datagrams to the same port.
int udp_open_socket(const struct udp_endpoint *endpoint, const struct udp_interface *interface,
                    char error_text[HOST_REASON_MAX])
{
    union udp_address at = address_at(endpoint, interface->index);
    int fd = socket(endpoint->address.any.sa_family, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd < 0 || !set_up_socket(fd, endpoint) || !send_from(fd, endpoint, interface->index)) {
        host_error(error_text, "%s: cannot create a socket: %s", interface->name, strerror(errno));
    } else if (bind(fd, &at.any, address_len(endpoint)) != 0) {
        host_error(error_text, "%s: port %d cannot be used: %s", interface->name,
                   ntohs(endpoint->address.v4.sin_port), strerror(errno));
    } else if (!join(fd, endpoint, interface->index)) {
        host_error(error_text, "%s: %s cannot be joined: %s", interface->name, endpoint->text,
                   strerror(errno));
    } else {
        return fd;
    }
    if (fd >= 0) {
        close(fd);
    }
    return -1;
}

// Opens a socket that has joined on no interface yet. Returns -1 on failure.
static int open_unjoined(const struct udp_endpoint *endpoint)
{
    int fd = socket(endpoint->address.any.sa_family, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd < 0) {
        return -1;
    }
    if (!set_up_socket(fd, endpoint) ||
        bind(fd, &endpoint->address.any, address_len(endpoint)) != 0) {
        close(fd);
        return -1;
    }
    return fd;
}

int udp_open_scout(const struct udp_endpoint *endpoint, const struct udp_interface *used)
{
    struct if_nameindex *all = if_nameindex();
    if (all == NULL) {
        return -1;
    }
    int fd = open_unjoined(endpoint);
    for (const struct if_nameindex *item = all; fd >= 0 && item->if_index != 0; item++) {
        if (item->if_index != used->index) {
            join(fd, endpoint, item->if_index);
        }
    }
    if_freenameindex(all);
    return fd;
}

int udp_open_searcher(const struct udp_endpoint *endpoint, const struct udp_indexes *interfaces)
{
    const struct udp_option v4 = {IPPROTO_IP, IP_MULTICAST_LOOP, 0};
    const struct udp_option v6 = {IPPROTO_IPV6, IPV6_MULTICAST_LOOP, 0};
    int fd = open_unjoined(endpoint);
    if (fd < 0) {
        return -1;
    }
    udp_set_options(fd, is_ipv6(endpoint) ? &v6 : &v4, 1);
    for (size_t i = 0; i < interfaces->count; i++) {
        join(fd, endpoint, interfaces->items[i]);
    }
    return fd;
}

bool udp_send_on(int fd, const struct udp_endpoint *endpoint, unsigned index, struct iovec parts[2])
{
    union udp_address to = endpoint->address;
    const struct msghdr message = {
        .msg_name = &to, .msg_namelen = sizeof to, .msg_iov = parts, .msg_iovlen = 2};
    return send_from(fd, endpoint, index) && sendmsg(fd, &message, MSG_DONTWAIT) >= 0;
}
