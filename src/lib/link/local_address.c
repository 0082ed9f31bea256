// SPDX-License-Identifier: MIT
// Lists the host's addresses, debounces rtnetlink notifications of changes, and selects the address
// to announce.
#include "local_address.h"

#include "base/os/endpoint.h"
#include "floating_address.h"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <jansson.h>
#include <linux/rtnetlink.h>
#include <net/if.h>
#include <netdb.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

enum { ADDRESSES_MAX = 16, SETTLE_MS = 200, EXTENSIONS_MAX = 5 };

// --- Listing -----------------------------------------------------------------------------------

static json_t *address_of(const struct ifaddrs *interface,
                          const struct floating_addresses *floating)
{
    char text[INET6_ADDRSTRLEN];
    const struct sockaddr *address = interface->ifa_addr;
    if (address == NULL || (interface->ifa_flags & (IFF_LOOPBACK | IFF_UP)) != IFF_UP ||
        floating_address_interface(floating, address) != 0) {
        return NULL;
    }
    bool is_link_local = address->sa_family == AF_INET6 &&
                         IN6_IS_ADDR_LINKLOCAL(&((const struct sockaddr_in6 *)address)->sin6_addr);
    return !is_link_local && endpoint_format_ip(address, text) ? json_string(text) : NULL;
}

json_t *local_address_list(void)
{
    json_t *list = json_array();
    struct ifaddrs *interfaces = NULL;
    struct floating_addresses floating;
    floating_address_read_all(&floating);
    if (getifaddrs(&interfaces) == 0) {
        for (const struct ifaddrs *i = interfaces; i != NULL; i = i->ifa_next) {
            json_t *address =
                json_array_size(list) < ADDRESSES_MAX ? address_of(i, &floating) : NULL;
            if (address != NULL) {
                json_array_append_new(list, address);
            }
        }
        freeifaddrs(interfaces);
    }
    return list;
}

// --- Watching for changes ----------------------------------------------------------------------

static void on_notification(uv_poll_t *poll, int status, int events);

// Discards pending notifications, and returns whether there were any. Their content is irrelevant,
// because all addresses are read again.
static bool drain_notifications(const struct local_address_watcher *addresses)
{
    char buffer[8192];
    bool had_some = false;
    while (recv(addresses->fd, buffer, sizeof buffer, MSG_DONTWAIT) > 0) {
        had_some = true;
    }
    return had_some;
}

// Reports the change once no more notifications arrive, but after one second at the latest, because
// some hosts change their routes constantly.
static void on_settled(uv_timer_t *timer)
{
    struct local_address_watcher *addresses = timer->data;
    if (drain_notifications(addresses) && ++addresses->extensions < EXTENSIONS_MAX) {
        return;
    }
    uv_timer_stop(timer);
    uv_poll_start(&addresses->poll, UV_READABLE, on_notification);
    addresses->changed(addresses->context);
}

// Starts the debounce timer, and stops polling the socket meanwhile, so that a burst of changes
// causes few wake-ups.
static void on_notification(uv_poll_t *poll, int status, int events)
{
    struct local_address_watcher *addresses = poll->data;
    (void)status;
    (void)events;
    uv_poll_stop(poll);
    drain_notifications(addresses);
    addresses->extensions = 0;
    uv_timer_start(&addresses->settle, on_settled, SETTLE_MS, SETTLE_MS);
}

// Subscribes to address and route changes. ENOBUFS is turned off, because that error would end the
// polling. Lost notifications do no harm: any one notification causes a full refresh.
static bool subscribe(int fd, const struct sockaddr_nl *groups)
{
    const int on = 1;
    return setsockopt(fd, SOL_NETLINK, NETLINK_NO_ENOBUFS, &on, sizeof on) == 0 &&
           bind(fd, (const struct sockaddr *)groups, sizeof *groups) == 0;
}

static int open_netlink(void)
{
    const struct sockaddr_nl groups = {.nl_family = AF_NETLINK,
                                       .nl_groups = RTMGRP_LINK | RTMGRP_IPV4_IFADDR |
                                                    RTMGRP_IPV6_IFADDR | RTMGRP_IPV4_ROUTE |
                                                    RTMGRP_IPV6_ROUTE};
    int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC, NETLINK_ROUTE);
    if (fd >= 0 && !subscribe(fd, &groups)) {
        close(fd);
        fd = -1;
    }
    return fd;
}

void local_address_watch(struct local_address_watcher *addresses, uv_loop_t *loop,
                         void (*changed)(void *context), void *context)
{
    addresses->changed = changed;
    addresses->context = context;
    addresses->fd = open_netlink();
    uv_timer_init(loop, &addresses->settle);
    addresses->settle.data = addresses->poll.data = addresses;
    if (addresses->fd >= 0) {
        uv_poll_init(loop, &addresses->poll, addresses->fd);
        uv_poll_start(&addresses->poll, UV_READABLE, on_notification);
    }
}

void local_address_unwatch(struct local_address_watcher *addresses)
{
    uv_close((uv_handle_t *)&addresses->settle, NULL);
    if (addresses->fd >= 0) {
        uv_close((uv_handle_t *)&addresses->poll, NULL);
        close(addresses->fd);
    }
}

// --- Selecting by interface ----------------------------------------------------------------------

enum { PREFER_PUBLIC = 2 }; // IPV6_PREFER_SRC_PUBLIC; libc lacks this part of linux/in6.h

union address {
    struct sockaddr any;
    struct sockaddr_in v4;
    struct sockaddr_in6 v6;
};

static bool is_usable(const struct floating_addresses *floating, const struct ifaddrs *entry,
                      const char *interface, int family)
{
    const union address *address = (const union address *)entry->ifa_addr;
    return address != NULL && address->any.sa_family == family &&
           strcmp(entry->ifa_name, interface) == 0 &&
           floating_address_interface(floating, &address->any) == 0 &&
           (family == AF_INET || !IN6_IS_ADDR_LINKLOCAL(&address->v6.sin6_addr));
}

// Finds the interface's first IPv4 address, or else its first IPv6 address.
static bool find_on_interface(const struct floating_addresses *floating, const char *interface,
                              char text[INET6_ADDRSTRLEN])
{
    static const int families[] = {AF_INET, AF_INET6};
    struct ifaddrs *all = NULL;
    bool is_found = false;
    if (getifaddrs(&all) != 0) {
        return false;
    }
    for (int i = 0; i < 2 && !is_found; i++) {
        for (const struct ifaddrs *entry = all; entry != NULL && !is_found;
             entry = entry->ifa_next) {
            is_found = is_usable(floating, entry, interface, families[i]) &&
                       endpoint_format_ip(entry->ifa_addr, text);
        }
    }
    freeifaddrs(all);
    return is_found;
}

// --- Selecting by route --------------------------------------------------------------------------

static bool parse_address(const char *text, union address *address)
{
    const struct addrinfo numbers = {.ai_socktype = SOCK_DGRAM,
                                     .ai_flags = AI_NUMERICHOST | AI_NUMERICSERV};
    struct addrinfo *found = NULL;
    if (text[0] == '\0' || getaddrinfo(text, "9", &numbers, &found) != 0) {
        return false;
    }
    memcpy(address, found->ai_addr, found->ai_addrlen);
    freeaddrinfo(found);
    return true;
}

static bool is_loopback(const union address *address)
{
    return address->any.sa_family == AF_INET ? ntohl(address->v4.sin_addr.s_addr) >> 24 == 127
                                             : IN6_IS_ADDR_LOOPBACK(&address->v6.sin6_addr);
}

// Asks the kernel for the source address of a route; connecting a UDP socket sends nothing. Avoids
// temporary IPv6 privacy addresses, which change daily.
static bool find_source(const union address *to, union address *from)
{
    const int public = PREFER_PUBLIC;
    socklen_t len = sizeof *from;
    int fd = socket(to->any.sa_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (fd < 0) {
        return false;
    }
    if (to->any.sa_family == AF_INET6) {
        setsockopt(fd, IPPROTO_IPV6, IPV6_ADDR_PREFERENCES, &public, sizeof public);
    }
    bool is_found =
        connect(fd, &to->any, sizeof *to) == 0 && getsockname(fd, &from->any, &len) == 0;
    close(fd);
    return is_found;
}

static bool find_by_route(const struct floating_addresses *floating, const char *other_end,
                          char text[INET6_ADDRSTRLEN])
{
    union address to = {0}, from = {0};
    char remote[INET6_ADDRSTRLEN];
    if (!parse_address(other_end, &to) || !find_source(&to, &from) || is_loopback(&from)) {
        return false;
    }
    // The kernel may choose a floating IP as the source, if it is the oldest address in its subnet.
    // Use a permanent address of the same interface instead.
    unsigned index = floating_address_interface(floating, &from.any);
    if (index != 0) {
        char interface[IF_NAMESIZE];
        return if_indextoname(index, interface) != NULL &&
               find_on_interface(floating, interface, text);
    }
    return endpoint_format_ip(&to.any, remote) && endpoint_format_ip(&from.any, text) &&
           strcmp(remote, text) != 0;
}

// --- Selection -----------------------------------------------------------------------------------

// Finds the address of the host's only interface; the fallback if there is no default route. Finds
// nothing if several interfaces have addresses, as on a host with containers.
static void find_on_only_interface(const struct floating_addresses *floating,
                                   char text[INET6_ADDRSTRLEN])
{
    char name[IF_NAMESIZE] = "";
    struct ifaddrs *all = NULL;
    bool is_only = getifaddrs(&all) == 0;
    for (const struct ifaddrs *entry = all; entry != NULL; entry = entry->ifa_next) {
        bool counts = (entry->ifa_flags & (IFF_LOOPBACK | IFF_UP)) == IFF_UP &&
                      (is_usable(floating, entry, entry->ifa_name, AF_INET) ||
                       is_usable(floating, entry, entry->ifa_name, AF_INET6));
        is_only &= !counts || name[0] == '\0' || strcmp(name, entry->ifa_name) == 0;
        if (counts) {
            snprintf(name, sizeof name, "%s", entry->ifa_name);
        }
    }
    freeifaddrs(all);
    if (is_only) {
        find_on_interface(floating, name, text);
    }
}

void local_address_select(const struct local_address_hints *hints, char text[INET6_ADDRSTRLEN])
{
    // No host has these documentation addresses, so they select the default routes.
    static const char *const remote_hosts[] = {"198.51.100.1", "2001:db8::1"};
    union address chosen;
    struct floating_addresses floating;
    floating_address_read_all(&floating);
    text[0] = '\0';
    if (parse_address(hints->chosen, &chosen)) {
        endpoint_format_ip(&chosen.any, text);
    } else if (hints->chosen[0] != '\0') {
        find_on_interface(&floating, hints->chosen, text);
    } else if (!find_on_interface(&floating, hints->interface, text) &&
               !find_by_route(&floating, hints->other_end, text) &&
               !find_by_route(&floating, remote_hosts[0], text) &&
               !find_by_route(&floating, remote_hosts[1], text)) {
        find_on_only_interface(&floating, text);
    }
}
