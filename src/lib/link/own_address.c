// SPDX-License-Identifier: MIT
// Selects the local address by interface or by route.
#include "own_address.h"

#include "floating_address.h"
#include "os/endpoint.h"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <netdb.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

enum { PREFER_PUBLIC = 2 }; // IPV6_PREFER_SRC_PUBLIC; libc lacks this part of linux/in6.h

union address {
    struct sockaddr any;
    struct sockaddr_in v4;
    struct sockaddr_in6 v6;
};

// --- By interface --------------------------------------------------------------------------------

static bool is_of(const struct floating_addresses *floating, const struct ifaddrs *one,
                  const char *interface, int family)
{
    const union address *address = (const union address *)one->ifa_addr;
    return address != NULL && address->any.sa_family == family &&
           strcmp(one->ifa_name, interface) == 0 &&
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
        for (const struct ifaddrs *one = all; one != NULL && !is_found; one = one->ifa_next) {
            is_found = is_of(floating, one, interface, families[i]) &&
                       endpoint_format_ip(one->ifa_addr, text);
        }
    }
    freeifaddrs(all);
    return is_found;
}

// --- By route ------------------------------------------------------------------------------------

static bool read_address(const char *text, union address *address)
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
    char there[INET6_ADDRSTRLEN];
    if (!read_address(other_end, &to) || !find_source(&to, &from) || is_loopback(&from)) {
        return false;
    }
    // The kernel selects a floating address if that is the oldest address of its subnet.
    unsigned index = floating_address_interface(floating, &from.any);
    if (index != 0) {
        char interface[IF_NAMESIZE];
        return if_indextoname(index, interface) != NULL &&
               find_on_interface(floating, interface, text);
    }
    return endpoint_format_ip(&to.any, there) && endpoint_format_ip(&from.any, text) &&
           strcmp(there, text) != 0;
}

// --- Selection -----------------------------------------------------------------------------------

// The fallback for a host without a default route. Gives no result if several interfaces have
// addresses, as on a host with containers.
static void take_only_interface(const struct floating_addresses *floating,
                                char text[INET6_ADDRSTRLEN])
{
    char name[IF_NAMESIZE] = "";
    struct ifaddrs *all = NULL;
    bool is_only = getifaddrs(&all) == 0;
    for (const struct ifaddrs *one = all; one != NULL; one = one->ifa_next) {
        bool counts = (one->ifa_flags & (IFF_LOOPBACK | IFF_UP)) == IFF_UP &&
                      (is_of(floating, one, one->ifa_name, AF_INET) ||
                       is_of(floating, one, one->ifa_name, AF_INET6));
        is_only &= !counts || name[0] == '\0' || strcmp(name, one->ifa_name) == 0;
        if (counts) {
            snprintf(name, sizeof name, "%s", one->ifa_name);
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
    static const char *const world[] = {"198.51.100.1", "2001:db8::1"};
    union address chosen;
    struct floating_addresses floating;
    floating_address_read_all(&floating);
    text[0] = '\0';
    if (read_address(hints->chosen, &chosen)) {
        endpoint_format_ip(&chosen.any, text);
    } else if (hints->chosen[0] != '\0') {
        find_on_interface(&floating, hints->chosen, text);
    } else if (!find_on_interface(&floating, hints->interface, text) &&
               !find_by_route(&floating, hints->other_end, text) &&
               !find_by_route(&floating, world[0], text) &&
               !find_by_route(&floating, world[1], text)) {
        take_only_interface(&floating, text);
    }
}
