// SPDX-License-Identifier: MIT
// A set of floating IP addresses: checks that the host can hold them, adds, renews and announces
// them, and removes them. The host's own addresses, routes and source addresses stay as they are.
#ifndef SERVICE_HOST_VIP_ADDRESS_SET_H
#define SERVICE_HOST_VIP_ADDRESS_SET_H

#include "base/os/ip_prefix.h"
#include "netdev.h"

#include <net/if.h>

enum { ADDRESS_SET_MAX = 256, ADDRESS_PROBLEM_BYTES = 256 };

// Contains no pointers, so processes can share it. Initialize to zero.
struct address_set {
    int count;
    // Add IPv4 addresses as secondary addresses of the host's subnet. Otherwise they are /32,
    // because Linux makes a secondary address the source when the host's own address is renewed.
    bool are_secondary;
    int route_count;
    struct route_source {
        uint64_t key;
        uint32_t source;
    } routes[NETDEV_ROUTES_MAX]; // the host's routes before the first address was added
    struct floating_ip {
        struct ip_prefix prefix;
        char text[52];            // the address as the user wrote it
        char device[IF_NAMESIZE]; // a name, because a re-created device gets a new index
        uint8_t length;           // the prefix length on the device
        bool has_route;
        int announce_error; // the result of the last announcement
        int64_t expires_ns; // end of the address's lifetime in the kernel; 0: not added
        int64_t announce_ns, announce_pause_ns;
    } list[ADDRESS_SET_MAX];
};

// Appends an address. If `device` is NULL, address_set_check() chooses the device that is in the
// address's subnet. Returns NULL or an error message.
const char *address_set_add(struct address_set *set, const char *text, const char *device);

// Returns 0 if the host can hold the addresses. Otherwise returns a negative errno, which is
// -ENETDOWN if a device is down, and describes the problem.
int address_set_check(struct address_set *set, char problem[ADDRESS_PROBLEM_BYTES]);

// Removes addresses that a killed process has left behind, and opens the sockets for announcements.
// This also tests for the needed privileges. Call after address_set_check(); the result is as
// there.
int address_set_prepare(struct address_set *set, char problem[ADDRESS_PROBLEM_BYTES]);

// Adds the addresses that are absent, makes their lifetimes cover `until_ns`, and announces them.
// Returns the time of the next call, or 0 after logging why an address cannot be held.
int64_t address_set_hold(struct address_set *set, int64_t until_ns);

// Removes the addresses from the host. A route of the host that has been given one of them as its
// source gets its former source back. May be called repeatedly, and by any process.
void address_set_remove(struct address_set *set);

// Replaces the set by `next`, which address_set_check() has accepted. Removes only the addresses
// that `next` lacks.
void address_set_replace(struct address_set *set, const struct address_set *next);

#endif
