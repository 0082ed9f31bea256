// SPDX-License-Identifier: MIT
// The rtnetlink requests for devices and addresses.
#include "netdev.h"

#include <errno.h>
#include <libmnl/libmnl.h>
#include <net/if.h>
#include <net/if_arp.h>
#include <string.h>

#include <linux/ip.h>
#include <linux/rtnetlink.h>

enum { REQUEST_BYTES = 256, REPLY_BYTES = 32768 };

union request {
    struct nlmsghdr header;
    char bytes[REQUEST_BYTES];
};

// Starts a netlink request. Returns its zeroed type-specific header (such as struct ifinfomsg) of
// `size` bytes.
static void *begin_request(union request *request, uint16_t type, uint16_t flags, size_t size)
{
    memset(request, 0, sizeof *request);
    mnl_nlmsg_put_header(request);
    request->header.nlmsg_type = type;
    request->header.nlmsg_flags = NLM_F_REQUEST | flags;
    return mnl_nlmsg_put_extra_header(&request->header, size);
}

// Sends a netlink request and passes each reply to `on_reply`, until the kernel's acknowledgement
// or the end of the dump.
static int transact(const union request *request, mnl_cb_t on_reply, void *context)
{
    _Alignas(struct nlmsghdr) char reply[REPLY_BYTES];
    struct mnl_socket *kernel = mnl_socket_open(NETLINK_ROUTE);
    if (kernel == NULL) {
        return -errno;
    }
    bool is_sent = mnl_socket_sendto(kernel, request, request->header.nlmsg_len) >= 0;
    int state = is_sent ? MNL_CB_OK : MNL_CB_ERROR;
    while (state == MNL_CB_OK) {
        ssize_t len = mnl_socket_recvfrom(kernel, reply, sizeof reply);
        state = len < 0 ? MNL_CB_ERROR : mnl_cb_run(reply, (size_t)len, 0, 0, on_reply, context);
    }
    int error = state == MNL_CB_ERROR ? -errno : 0;
    mnl_socket_close(kernel);
    return error;
}

// --- Devices -------------------------------------------------------------------------------------

static int on_link_attribute(const struct nlattr *attribute, void *context)
{
    struct netdev *device = context;
    if (mnl_attr_get_type(attribute) == IFLA_ADDRESS &&
        mnl_attr_get_payload_len(attribute) == sizeof device->mac) {
        memcpy(device->mac, mnl_attr_get_payload(attribute), sizeof device->mac);
    }
    return MNL_CB_OK;
}

static int on_link(const struct nlmsghdr *message, void *context)
{
    const struct ifinfomsg *link = mnl_nlmsg_get_payload(message);
    struct netdev *device = context;
    device->index = (unsigned)link->ifi_index;
    device->is_up = (link->ifi_flags & IFF_RUNNING) != 0;
    device->has_neighbors = link->ifi_type == ARPHRD_ETHER && (link->ifi_flags & IFF_NOARP) == 0;
    return mnl_attr_parse(message, sizeof *link, on_link_attribute, device);
}

int netdev_find(struct netdev *device, const char *name)
{
    union request request;
    *device = (struct netdev){0};
    begin_request(&request, RTM_GETLINK, NLM_F_ACK, sizeof(struct ifinfomsg));
    mnl_attr_put_strz(&request.header, IFLA_IFNAME, name);
    return transact(&request, on_link, device);
}

int netdev_keep_secondaries(const struct netdev *device)
{
    union request request;
    struct ifinfomsg *link = begin_request(&request, RTM_SETLINK, NLM_F_ACK, sizeof *link);
    link->ifi_index = (int)device->index;
    struct nlattr *families = mnl_attr_nest_start(&request.header, IFLA_AF_SPEC);
    struct nlattr *ipv4 = mnl_attr_nest_start(&request.header, AF_INET);
    struct nlattr *settings = mnl_attr_nest_start(&request.header, IFLA_INET_CONF);
    mnl_attr_put_u32(&request.header, IPV4_DEVCONF_PROMOTE_SECONDARIES, 1);
    mnl_attr_nest_end(&request.header, settings);
    mnl_attr_nest_end(&request.header, ipv4);
    mnl_attr_nest_end(&request.header, families);
    return transact(&request, NULL, NULL);
}

// --- The host's own addresses --------------------------------------------------------------------

struct address_scan {
    const struct ip_prefix *address;
    unsigned index;   // index of the device that is checked for `has_subnet`
    bool has_address; // some device has the address
    bool has_subnet;  // the device has an address with the same prefix
};

struct entry {
    uint8_t bytes[16];
    struct ifa_cacheinfo lifetimes;
    bool has_local;
};

// Extracts the local address and its lifetimes. IFA_LOCAL takes precedence: when it is present,
// IFA_ADDRESS may be the remote end of a point-to-point link.
static int on_address_attribute(const struct nlattr *attribute, void *context)
{
    struct entry *entry = context;
    uint16_t type = mnl_attr_get_type(attribute), len = mnl_attr_get_payload_len(attribute);
    bool is_address = type == IFA_LOCAL || (type == IFA_ADDRESS && !entry->has_local);
    if (is_address && len <= sizeof entry->bytes) {
        memcpy(entry->bytes, mnl_attr_get_payload(attribute), len);
        entry->has_local = type == IFA_LOCAL;
    } else if (type == IFA_CACHEINFO && len == sizeof entry->lifetimes) {
        memcpy(&entry->lifetimes, mnl_attr_get_payload(attribute), len);
    }
    return MNL_CB_OK;
}

static int on_address(const struct nlmsghdr *message, void *context)
{
    const struct ifaddrmsg *found = mnl_nlmsg_get_payload(message);
    struct address_scan *scan = context;
    const struct ip_prefix *address = scan->address;
    struct entry entry = {.lifetimes.ifa_valid = UINT32_MAX};
    mnl_attr_parse(message, sizeof *found, on_address_attribute, &entry);
    if (found->ifa_family == address->family && entry.lifetimes.ifa_valid > NETDEV_LIFETIME_S) {
        scan->has_address |= memcmp(entry.bytes, address->bytes, address->size) == 0;
        scan->has_subnet |= found->ifa_index == scan->index &&
                            found->ifa_prefixlen == address->length &&
                            ip_prefix_contains(address, entry.bytes);
    }
    return MNL_CB_OK;
}

// Lists the host's addresses and fills in `scan`. Retries on EINTR, which means that an address
// changed during the listing.
static int scan_addresses(struct address_scan *scan)
{
    enum { ATTEMPTS = 10 };
    union request request;
    struct ifaddrmsg *wanted = begin_request(&request, RTM_GETADDR, NLM_F_DUMP, sizeof *wanted);
    wanted->ifa_family = scan->address->family;
    int error = -EINTR;
    for (int i = 0; i < ATTEMPTS && error == -EINTR; i++) {
        error = transact(&request, on_address, scan);
    }
    return error;
}

int netdev_check_unused(const struct ip_prefix *address)
{
    struct address_scan scan = {.address = address};
    int error = scan_addresses(&scan);
    return scan.has_address ? -EEXIST : error;
}

// --- The floating address ------------------------------------------------------------------------

static void begin_change(union request *request, uint16_t type, uint16_t flags,
                         const struct netdev *device, const struct ip_prefix *address)
{
    struct ifaddrmsg *change = begin_request(request, type, NLM_F_ACK | flags, sizeof *change);
    change->ifa_family = address->family;
    change->ifa_prefixlen = address->length;
    change->ifa_index = device->index;
    mnl_attr_put(&request->header, IFA_LOCAL, address->size, address->bytes);
    mnl_attr_put(&request->header, IFA_ADDRESS, address->size, address->bytes);
}

// Returns the flags for adding an IPv6 address. Duplicate address detection is disabled, because it
// would delay a failover by a second. No prefix route is requested if the device is already in that
// subnet, because Linux would give the existing route this address's short lifetime.
static uint32_t ipv6_flags(const struct netdev *device, const struct ip_prefix *address)
{
    struct address_scan scan = {.address = address, .index = device->index};
    bool needs_route =
        !ip_prefix_is_host(address) && scan_addresses(&scan) == 0 && !scan.has_subnet;
    return IFA_F_NODAD | (needs_route ? 0 : IFA_F_NOPREFIXROUTE);
}

int netdev_add_address(const struct netdev *device, const struct ip_prefix *address)
{
    // A preferred lifetime of 0 marks an IPv6 address as deprecated, so that the host avoids it as
    // the source address of its own connections.
    const struct ifa_cacheinfo lifetimes = {
        .ifa_valid = NETDEV_LIFETIME_S,
        .ifa_prefered = address->family == AF_INET6 ? 0 : NETDEV_LIFETIME_S};
    union request request;
    begin_change(&request, RTM_NEWADDR, NLM_F_CREATE | NLM_F_REPLACE, device, address);
    mnl_attr_put(&request.header, IFA_CACHEINFO, sizeof lifetimes, &lifetimes);
    if (address->family == AF_INET6) {
        mnl_attr_put_u32(&request.header, IFA_FLAGS, ipv6_flags(device, address));
    }
    return transact(&request, NULL, NULL);
}

int netdev_remove_address(const struct netdev *device, const struct ip_prefix *address)
{
    union request request;
    begin_change(&request, RTM_DELADDR, 0, device, address);
    int error = transact(&request, NULL, NULL);
    return error == -EADDRNOTAVAIL ? 0 : error;
}
