// SPDX-License-Identifier: MIT
// Recognizes floating (virtual) IP addresses by their short lifetime.
#include "floating_address.h"

#include "base/os/ip_prefix.h"

#include <linux/rtnetlink.h>
#include <stdbool.h>
#include <stdint.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

// Lifetimes come from rtnetlink, because getifaddrs() omits them.
enum { REPLY_BYTES = 8192 };

static void note_address(struct floating_addresses *floating, const char *payload, size_t size)
{
    struct ifaddrmsg header;
    struct rtattr attribute;
    struct ifa_cacheinfo lifetimes = {.ifa_valid = UINT32_MAX};
    memcpy(&header, payload, sizeof header);
    struct floating_address found = {.interface = header.ifa_index, .family = header.ifa_family};
    for (size_t at = sizeof header; at + sizeof attribute <= size;
         at += RTA_ALIGN(attribute.rta_len)) {
        memcpy(&attribute, payload + at, sizeof attribute);
        if (attribute.rta_len < sizeof attribute || attribute.rta_len > size - at) {
            return;
        }
        size_t len = attribute.rta_len - sizeof attribute;
        if (attribute.rta_type == IFA_ADDRESS && len <= sizeof found.bytes) {
            memcpy(found.bytes, payload + at + sizeof attribute, len);
        } else if (attribute.rta_type == IFA_CACHEINFO && len == sizeof lifetimes) {
            memcpy(&lifetimes, payload + at + sizeof attribute, len);
        }
    }
    if (ip_lifetimes_are_floating(lifetimes.ifa_valid, lifetimes.ifa_prefered) &&
        floating->count < FLOATING_ADDRESSES_MAX) {
        floating->addresses[floating->count++] = found;
    }
}

// Returns false at the end of the dump.
static bool read_reply(struct floating_addresses *floating, int fd)
{
    char reply[REPLY_BYTES];
    struct nlmsghdr header;
    ssize_t received = recv(fd, reply, sizeof reply, MSG_DONTWAIT);
    size_t size = received > 0 ? (size_t)received : 0;
    for (size_t at = 0; at + sizeof header <= size; at += NLMSG_ALIGN(header.nlmsg_len)) {
        memcpy(&header, reply + at, sizeof header);
        if (header.nlmsg_type != RTM_NEWADDR || header.nlmsg_len > size - at ||
            header.nlmsg_len < sizeof header + sizeof(struct ifaddrmsg)) {
            return false;
        }
        note_address(floating, reply + at + sizeof header, header.nlmsg_len - sizeof header);
    }
    return size > 0;
}

void floating_address_read_all(struct floating_addresses *floating)
{
    const struct {
        struct nlmsghdr header;
        struct ifaddrmsg any_family;
    } request = {.header = {.nlmsg_len = sizeof request,
                            .nlmsg_type = RTM_GETADDR,
                            .nlmsg_flags = NLM_F_REQUEST | NLM_F_DUMP}};
    floating->count = 0;
    int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_ROUTE);
    if (fd < 0) {
        return;
    }
    bool has_more = send(fd, &request, sizeof request, 0) > 0;
    while (has_more) {
        has_more = read_reply(floating, fd);
    }
    close(fd);
}

unsigned floating_address_interface(const struct floating_addresses *floating,
                                    const struct sockaddr *address)
{
    bool is_v4 = address->sa_family == AF_INET;
    const void *bytes = is_v4 ? (const void *)&((const struct sockaddr_in *)address)->sin_addr
                              : (const void *)&((const struct sockaddr_in6 *)address)->sin6_addr;
    size_t size = is_v4 ? sizeof(struct in_addr) : sizeof(struct in6_addr);
    for (size_t i = 0; i < floating->count; i++) {
        const struct floating_address *one = &floating->addresses[i];
        if (one->family == address->sa_family && memcmp(one->bytes, bytes, size) == 0) {
            return one->interface;
        }
    }
    return 0;
}
