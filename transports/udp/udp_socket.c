// SPDX-License-Identifier: MIT
#include "udp_socket.h"

#include <errno.h>
#include <linux/netlink.h>
#include <linux/rtnetlink.h>
#include <linux/sock_diag.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

const unsigned char *udp_ip_bytes(const struct sockaddr *address, size_t *len)
{
    if (address != NULL && address->sa_family == AF_INET) {
        *len = sizeof(struct in_addr);
        return (const unsigned char *)&((const struct sockaddr_in *)address)->sin_addr;
    }
    if (address != NULL && address->sa_family == AF_INET6) {
        *len = sizeof(struct in6_addr);
        return (const unsigned char *)&((const struct sockaddr_in6 *)address)->sin6_addr;
    }
    return NULL;
}

bool udp_is_same_ip(const struct sockaddr *one, const struct sockaddr *other)
{
    size_t len = 0, other_len = 0;
    const unsigned char *bytes = udp_ip_bytes(one, &len);
    const unsigned char *other_bytes = udp_ip_bytes(other, &other_len);
    return bytes != NULL && other_bytes != NULL && len == other_len &&
           memcmp(bytes, other_bytes, len) == 0;
}

// The source address of a route is its destination only if that is local. Connecting sends nothing.
bool udp_is_own(const union udp_address *address)
{
    union udp_address source = {0};
    socklen_t len = sizeof source;
    int fd = socket(address->any.sa_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (fd < 0) {
        return false;
    }
    bool is_own = connect(fd, &address->any, udp_address_len(address)) == 0 &&
                  getsockname(fd, &source.any, &len) == 0 &&
                  udp_is_same_ip(&source.any, &address->any);
    close(fd);
    return is_own;
}

bool udp_set_options(int fd, const struct udp_option *options, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (setsockopt(fd, options[i].level, options[i].name, &options[i].value,
                       sizeof options[i].value) != 0) {
            return false;
        }
    }
    return true;
}

int udp_open_netlink(int family, bool with_routes)
{
    unsigned v4 = RTMGRP_IPV4_IFADDR | (with_routes ? RTMGRP_IPV4_ROUTE : 0);
    unsigned v6 = RTMGRP_IPV6_IFADDR | (with_routes ? RTMGRP_IPV6_ROUTE : 0);
    struct sockaddr_nl address = {
        .nl_family = AF_NETLINK,
        .nl_groups = RTMGRP_LINK | (family != AF_INET6 ? v4 : 0) | (family != AF_INET ? v6 : 0),
    };
    int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC, NETLINK_ROUTE);
    if (fd >= 0 && bind(fd, (const struct sockaddr *)&address, sizeof address) != 0) {
        int error = errno;
        close(fd);
        errno = error;
        return -1;
    }
    return fd;
}

// Uses SO_MEMINFO because SO_RXQ_OVFL reports a loss only with the next datagram.
uint32_t udp_count_drops(int fd)
{
    uint32_t info[SK_MEMINFO_VARS] = {0};
    socklen_t len = sizeof info;
    getsockopt(fd, SOL_SOCKET, SO_MEMINFO, info, &len);
    return info[SK_MEMINFO_DROPS];
}
