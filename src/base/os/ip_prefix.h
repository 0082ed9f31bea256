// SPDX-License-Identifier: MIT
// An IPv4 or IPv6 address with a prefix length.
#ifndef BASE_OS_IP_PREFIX_H
#define BASE_OS_IP_PREFIX_H

#include <stdbool.h>
#include <stdint.h>

struct ip_prefix {
    uint8_t family;    // AF_INET or AF_INET6
    uint8_t size;      // address size in bytes: 4 or 16
    uint8_t length;    // prefix length in bits
    uint8_t bytes[16]; // in network order
};

// Parses ADDRESS[/LENGTH]; LENGTH defaults to 32 for IPv4 and 128 for IPv6. Returns NULL on
// success, or an error message if the text is not a valid unicast address.
const char *ip_prefix_parse(struct ip_prefix *prefix, const char *text);

// Returns whether the prefix is a single address (/32 or /128).
bool ip_prefix_is_host(const struct ip_prefix *prefix);

// Returns whether `address`, which must have the prefix's family, is in the prefix's subnet.
bool ip_prefix_contains(const struct ip_prefix *prefix, const uint8_t *address);

bool ip_prefix_has_same_address(const struct ip_prefix *a, const struct ip_prefix *b);

enum { IP_FLOATING_LIFETIME_MAX_S = 60 };

// Returns whether an address with these remaining lifetimes is a floating one, and not the host's
// own. actorctl adds deprecated addresses with a short lifetime. examples/vip adds
// addresses for one second.
static inline bool ip_lifetimes_are_floating(uint32_t valid_s, uint32_t preferred_s)
{
    return valid_s <= 1 || (preferred_s == 0 && valid_s <= IP_FLOATING_LIFETIME_MAX_S);
}

#endif
