// SPDX-License-Identifier: MIT
// Lists the host's addresses, and debounces rtnetlink notifications of changes.
#include "local_address.h"

#include "floating_address.h"
#include "os/endpoint.h"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <jansson.h>
#include <linux/rtnetlink.h>
#include <net/if.h>
#include <stdbool.h>
#include <sys/socket.h>
#include <unistd.h>

enum { ADDRESSES_MAX = 16, SETTLE_MS = 200, ROUNDS_MAX = 5 };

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

static void on_news(uv_poll_t *poll, int status, int events);

// Discards pending notifications, and returns whether there were any. Their content is irrelevant,
// because all addresses are read again.
static bool drop_news(const struct local_address_watcher *addresses)
{
    char news[8192];
    bool had_some = false;
    while (recv(addresses->fd, news, sizeof news, MSG_DONTWAIT) > 0) {
        had_some = true;
    }
    return had_some;
}

// Waits until the changes stop, but at most a second: some hosts change their routes constantly.
static void on_settled(uv_timer_t *timer)
{
    struct local_address_watcher *addresses = timer->data;
    if (drop_news(addresses) && ++addresses->extensions < ROUNDS_MAX) {
        return;
    }
    uv_timer_stop(timer);
    uv_poll_start(&addresses->poll, UV_READABLE, on_news);
    addresses->changed(addresses->context);
}

// The socket is not polled during the wait, so a burst of changes causes few wake-ups.
static void on_news(uv_poll_t *poll, int status, int events)
{
    struct local_address_watcher *addresses = poll->data;
    (void)status;
    (void)events;
    uv_poll_stop(poll);
    drop_news(addresses);
    addresses->extensions = 0;
    uv_timer_start(&addresses->settle, on_settled, SETTLE_MS, SETTLE_MS);
}

// An overflow must not raise ENOBUFS, which would end the poll. The queued notifications suffice to
// trigger a refresh.
static bool open_for_news(int fd, const struct sockaddr_nl *groups)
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
    if (fd >= 0 && !open_for_news(fd, &groups)) {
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
        uv_poll_start(&addresses->poll, UV_READABLE, on_news);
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
