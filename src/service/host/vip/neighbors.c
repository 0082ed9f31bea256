// SPDX-License-Identifier: MIT
// Builds and sends gratuitous ARP requests and unsolicited neighbour advertisements.
#include "neighbors.h"

#include <arpa/inet.h>
#include <errno.h>
#include <net/if.h>
#include <netinet/icmp6.h>
#include <netinet/if_ether.h>
#include <netpacket/packet.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

enum { ND_HOP_LIMIT = 255 }; // receivers drop neighbour discovery with any other hop limit

// Opens a send-only socket: the ARP socket has protocol 0, and the ICMPv6 socket blocks all
// incoming messages.
int neighbors_open(const struct ip_prefix *address)
{
    const int flags = SOCK_CLOEXEC | SOCK_NONBLOCK, hops = ND_HOP_LIMIT, off = 0;
    struct icmp6_filter filter;
    int fd = address->family == AF_INET ? socket(AF_PACKET, SOCK_DGRAM | flags, 0)
                                        : socket(AF_INET6, SOCK_RAW | flags, IPPROTO_ICMPV6);
    if (fd < 0) {
        return -errno;
    }
    ICMP6_FILTER_SETBLOCKALL(&filter);
    if (address->family == AF_INET6 &&
        (setsockopt(fd, IPPROTO_ICMPV6, ICMP6_FILTER, &filter, sizeof filter) != 0 ||
         setsockopt(fd, IPPROTO_IPV6, IPV6_MULTICAST_HOPS, &hops, sizeof hops) != 0 ||
         setsockopt(fd, IPPROTO_IPV6, IPV6_MULTICAST_LOOP, &off, sizeof off) != 0)) {
        int error = -errno;
        close(fd);
        return error;
    }
    return fd;
}

static ssize_t send_arp(int fd, const struct netdev *device, const struct ip_prefix *address)
{
    struct sockaddr_ll all = {.sll_family = AF_PACKET,
                              .sll_protocol = htons(ETH_P_ARP),
                              .sll_ifindex = (int)device->index,
                              .sll_halen = ETH_ALEN};
    struct ether_arp arp = {.ea_hdr = {.ar_hrd = htons(ARPHRD_ETHER),
                                       .ar_pro = htons(ETH_P_IP),
                                       .ar_hln = ETH_ALEN,
                                       .ar_pln = sizeof arp.arp_spa,
                                       .ar_op = htons(ARPOP_REQUEST)}};
    memset(all.sll_addr, 0xff, ETH_ALEN);
    memcpy(arp.arp_sha, device->mac, sizeof arp.arp_sha);
    memcpy(arp.arp_spa, address->bytes, sizeof arp.arp_spa);
    memcpy(arp.arp_tpa, address->bytes, sizeof arp.arp_tpa);
    return sendto(fd, &arp, sizeof arp, 0, (const struct sockaddr *)&all, sizeof all);
}

// Returns whether IPv6 forwarding is enabled on the device. The advertisement then needs the router
// flag, or other hosts would stop using this address as their default router (RFC 4861, 7.2.5).
static bool is_router(const struct netdev *device)
{
    char name[IF_NAMESIZE], path[64];
    if (if_indextoname(device->index, name) == NULL) {
        return false;
    }
    snprintf(path, sizeof path, "/proc/sys/net/ipv6/conf/%s/forwarding", name);
    FILE *file = fopen(path, "re");
    if (file == NULL) {
        return false;
    }
    bool forwards = fgetc(file) > '0';
    fclose(file);
    return forwards;
}

// Sends an unsolicited neighbour advertisement to all IPv6 nodes on the link. The kernel fills in
// the checksum.
static ssize_t send_advertisement(int fd, const struct netdev *device,
                                  const struct ip_prefix *address)
{
    struct {
        struct nd_neighbor_advert header;
        struct nd_opt_hdr option;
        uint8_t mac[ETH_ALEN];
    } advert = {.option = {.nd_opt_type = ND_OPT_TARGET_LINKADDR, .nd_opt_len = 1}};
    advert.header.nd_na_type = ND_NEIGHBOR_ADVERT;
    advert.header.nd_na_flags_reserved =
        ND_NA_FLAG_OVERRIDE | (is_router(device) ? ND_NA_FLAG_ROUTER : 0);
    memcpy(&advert.header.nd_na_target, address->bytes, address->size);
    memcpy(advert.mac, device->mac, sizeof advert.mac);

    struct sockaddr_in6 from = {.sin6_family = AF_INET6,
                                .sin6_addr = advert.header.nd_na_target,
                                .sin6_scope_id = device->index};
    struct sockaddr_in6 all = from;
    inet_pton(AF_INET6, "ff02::1", &all.sin6_addr);
    if (bind(fd, (const struct sockaddr *)&from, sizeof from) != 0) {
        return -1;
    }
    return sendto(fd, &advert, sizeof advert, 0, (const struct sockaddr *)&all, sizeof all);
}

int neighbors_announce(int fd, const struct netdev *device, const struct ip_prefix *address)
{
    if (!device->has_neighbors) {
        return 0;
    }
    ssize_t sent = address->family == AF_INET ? send_arp(fd, device, address)
                                              : send_advertisement(fd, device, address);
    return sent < 0 ? -errno : 0;
}
