// SPDX-License-Identifier: MIT
// The rtnetlink requests for devices, addresses and routes.
#include "netdev.h"

#include "base/util/hash.h"

#include <errno.h>
#include <libmnl/libmnl.h>
#include <net/if.h>
#include <net/if_arp.h>
#include <stdlib.h>
#include <string.h>

#include <linux/rtnetlink.h>

enum { REQUEST_BYTES = 1024, REPLY_BYTES = 32768, ROUTE_METRIC = 2000000000 };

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

// --- The host's addresses ------------------------------------------------------------------------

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
    enum { STEP = 64 };
    const struct ifaddrmsg *found = mnl_nlmsg_get_payload(message);
    struct host_addresses *addresses = context;
    struct entry entry = {.lifetimes.ifa_valid = UINT32_MAX};
    if (found->ifa_family != AF_INET && found->ifa_family != AF_INET6) {
        return MNL_CB_OK;
    }
    if (addresses->count % STEP == 0) {
        void *list = realloc(addresses->list, (addresses->count + STEP) * sizeof *addresses->list);
        if (list == NULL) {
            return MNL_CB_ERROR;
        }
        addresses->list = list;
    }
    mnl_attr_parse(message, sizeof *found, on_address_attribute, &entry);
    struct host_address *address = &addresses->list[addresses->count++];
    *address = (struct host_address){.prefix = {.family = found->ifa_family,
                                                .size = found->ifa_family == AF_INET ? 4 : 16,
                                                .length = found->ifa_prefixlen},
                                     .index = found->ifa_index,
                                     .is_floating = ip_lifetimes_are_floating(
                                         entry.lifetimes.ifa_valid, entry.lifetimes.ifa_prefered),
                                     .is_primary = found->ifa_scope == RT_SCOPE_UNIVERSE &&
                                                   (found->ifa_flags & IFA_F_SECONDARY) == 0};
    memcpy(address->prefix.bytes, entry.bytes, sizeof entry.bytes);
    return MNL_CB_OK;
}

// Retries on EINTR, which means that an address changed during the listing.
int netdev_list_addresses(struct host_addresses *addresses)
{
    enum { ATTEMPTS = 100 };
    union request request;
    begin_request(&request, RTM_GETADDR, NLM_F_DUMP, sizeof(struct ifaddrmsg));
    int error = -EINTR;
    addresses->list = NULL;
    for (int i = 0; i < ATTEMPTS && error == -EINTR; i++) {
        addresses->count = 0;
        error = transact(&request, on_address, addresses);
    }
    return error;
}

// --- Floating addresses --------------------------------------------------------------------------

static void begin_address(union request *request, uint16_t type, uint16_t flags,
                          const struct netdev *device, const struct ip_prefix *address)
{
    struct ifaddrmsg *change = begin_request(request, type, NLM_F_ACK | flags, sizeof *change);
    change->ifa_family = address->family;
    change->ifa_prefixlen = address->length;
    change->ifa_index = device->index;
    mnl_attr_put(&request->header, IFA_LOCAL, address->size, address->bytes);
    mnl_attr_put(&request->header, IFA_ADDRESS, address->size, address->bytes);
}

// A preferred lifetime of 0 marks the address as deprecated, so that IPv6 avoids it as a source
// address. Duplicate address detection would delay a failover by a second. With a prefix route,
// Linux would give the host's own route to the subnet this address's lifetime.
int netdev_add_address(const struct netdev *device, const struct ip_prefix *address,
                       uint32_t lifetime_s)
{
    const struct ifa_cacheinfo lifetimes = {.ifa_valid = lifetime_s, .ifa_prefered = 0};
    union request request;
    begin_address(&request, RTM_NEWADDR, NLM_F_CREATE | NLM_F_REPLACE, device, address);
    mnl_attr_put(&request.header, IFA_CACHEINFO, sizeof lifetimes, &lifetimes);
    if (address->family == AF_INET6) {
        mnl_attr_put_u32(&request.header, IFA_FLAGS, IFA_F_NODAD | IFA_F_NOPREFIXROUTE);
    }
    return transact(&request, NULL, NULL);
}

int netdev_remove_address(const struct netdev *device, const struct ip_prefix *address)
{
    union request request;
    begin_address(&request, RTM_DELADDR, 0, device, address);
    int error = transact(&request, NULL, NULL);
    return error == -EADDRNOTAVAIL ? 0 : error;
}

// --- Their routes --------------------------------------------------------------------------------

static void begin_route(union request *request, uint16_t type, uint16_t flags,
                        const struct netdev *device, const struct ip_prefix *address)
{
    struct rtmsg *route = begin_request(request, type, NLM_F_ACK | flags, sizeof *route);
    uint8_t subnet[sizeof address->bytes] = {0};
    for (unsigned bit = 0; bit < address->length; bit++) {
        subnet[bit / 8] |= address->bytes[bit / 8] & (uint8_t)(0x80U >> bit % 8);
    }
    *route = (struct rtmsg){.rtm_family = address->family,
                            .rtm_dst_len = address->length,
                            .rtm_table = RT_TABLE_MAIN,
                            .rtm_protocol = RTPROT_STATIC,
                            .rtm_scope = RT_SCOPE_LINK,
                            .rtm_type = RTN_UNICAST};
    mnl_attr_put(&request->header, RTA_DST, address->size, subnet);
    mnl_attr_put_u32(&request->header, RTA_OIF, device->index);
    mnl_attr_put_u32(&request->header, RTA_PRIORITY, ROUTE_METRIC);
    if (address->family == AF_INET) {
        mnl_attr_put(&request->header, RTA_PREFSRC, address->size, address->bytes);
    }
}

// For an existing IPv6 route, Linux takes the new lifetime and returns EEXIST.
int netdev_add_route(const struct netdev *device, const struct ip_prefix *address,
                     uint32_t lifetime_s)
{
    union request request;
    begin_route(&request, RTM_NEWROUTE, NLM_F_CREATE | NLM_F_APPEND, device, address);
    if (address->family == AF_INET6) {
        mnl_attr_put_u32(&request.header, RTA_EXPIRES, lifetime_s);
    }
    int error = transact(&request, NULL, NULL);
    return error == -EEXIST ? 0 : error;
}

int netdev_remove_route(const struct netdev *device, const struct ip_prefix *address)
{
    union request request;
    begin_route(&request, RTM_DELROUTE, 0, device, address);
    int error = transact(&request, NULL, NULL);
    return error == -ESRCH ? 0 : error;
}

// --- The host's routes ---------------------------------------------------------------------------

struct route_visit {
    void (*visit)(void *context, const struct host_route *route);
    void *context;
    int count;
};

static int on_route_attribute(const struct nlattr *attribute, void *context)
{
    struct host_route *route = context;
    uint16_t type = mnl_attr_get_type(attribute);
    if (type == RTA_PREFSRC) {
        route->source = mnl_attr_get_u32(attribute);
    } else if (type == RTA_TABLE || type == RTA_DST || type == RTA_PRIORITY || type == RTA_OIF) {
        route->key = fnv1a(route->key, attribute, attribute->nla_len);
    }
    return MNL_CB_OK;
}

static int on_route(const struct nlmsghdr *message, void *context)
{
    const struct rtmsg *found = mnl_nlmsg_get_payload(message);
    struct route_visit *visit = context;
    struct host_route route = {.key = FNV1A_BASIS + found->rtm_dst_len, .detail = message};
    if (found->rtm_type != RTN_UNICAST) {
        return MNL_CB_OK;
    }
    mnl_attr_parse(message, sizeof *found, on_route_attribute, &route);
    visit->visit(visit->context, &route);
    return ++visit->count < NETDEV_ROUTES_MAX ? MNL_CB_OK : MNL_CB_STOP;
}

int netdev_visit_routes(void (*visit)(void *context, const struct host_route *route), void *context)
{
    union request request;
    struct rtmsg *filter = begin_request(&request, RTM_GETROUTE, NLM_F_DUMP, sizeof *filter);
    filter->rtm_family = AF_INET;
    return transact(&request, on_route, &(struct route_visit){.visit = visit, .context = context});
}

static int copy_unless_source(const struct nlattr *attribute, void *request)
{
    if (mnl_attr_get_type(attribute) != RTA_PREFSRC) {
        mnl_attr_put(request, attribute->nla_type, mnl_attr_get_payload_len(attribute),
                     mnl_attr_get_payload(attribute));
    }
    return MNL_CB_OK;
}

// NLM_F_REPLACE could hit another device's route to the same destination.
int netdev_copy_route(const struct host_route *route, uint32_t source)
{
    const struct nlmsghdr *message = route->detail;
    union request request;
    if (message->nlmsg_len > sizeof request) {
        return -EMSGSIZE;
    }
    struct rtmsg *copy =
        begin_request(&request, RTM_NEWROUTE, NLM_F_ACK | NLM_F_CREATE, sizeof *copy);
    memcpy(copy, mnl_nlmsg_get_payload(message), sizeof *copy);
    copy->rtm_flags &= RTNH_F_ONLINK; // the other flags report a state, and Linux refuses them
    mnl_attr_parse(message, sizeof *copy, copy_unless_source, &request.header);
    if (source != 0) {
        mnl_attr_put_u32(&request.header, RTA_PREFSRC, source);
    }
    int error = transact(&request, NULL, NULL);
    return error == -EEXIST ? 0 : error;
}
