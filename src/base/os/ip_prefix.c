// SPDX-License-Identifier: MIT
// Parses and compares IP prefixes.
#include "ip_prefix.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static bool is_unicast(const struct ip_prefix *prefix)
{
    struct in6_addr v6;
    if (prefix->family == AF_INET) {
        return prefix->bytes[0] != 0 && prefix->bytes[0] != 127 && prefix->bytes[0] < 224;
    }
    memcpy(&v6, prefix->bytes, sizeof v6);
    return !IN6_IS_ADDR_UNSPECIFIED(&v6) && !IN6_IS_ADDR_LOOPBACK(&v6) &&
           !IN6_IS_ADDR_MULTICAST(&v6) && !IN6_IS_ADDR_V4MAPPED(&v6);
}

static bool parse_length(struct ip_prefix *prefix, const char *text)
{
    long length = strtol(text, NULL, 10);
    prefix->length = (uint8_t)length;
    return text[strspn(text, "0123456789")] == '\0' && length >= 1 && length <= 8L * prefix->size;
}

const char *ip_prefix_parse(struct ip_prefix *prefix, const char *text)
{
    char address[INET6_ADDRSTRLEN];
    size_t len = strcspn(text, "/");
    bool is_v6 = strchr(text, ':') != NULL;
    *prefix = (struct ip_prefix){
        .family = is_v6 ? AF_INET6 : AF_INET, .size = is_v6 ? 16 : 4, .length = is_v6 ? 128 : 32};
    snprintf(address, sizeof address, "%.*s", (int)len, text);
    if (len >= sizeof address || inet_pton(prefix->family, address, prefix->bytes) != 1) {
        return "not an IP address; write it like 192.0.2.9/24 or 2001:db8::9/64";
    }
    if (text[len] == '/' && !parse_length(prefix, text + len + 1)) {
        return is_v6 ? "the prefix length must be 1 to 128" : "the prefix length must be 1 to 32";
    }
    return is_unicast(prefix) ? NULL : "not a unicast address that other hosts can reach";
}

bool ip_prefix_is_host(const struct ip_prefix *prefix)
{
    return prefix->length == 8 * prefix->size;
}

bool ip_prefix_contains(const struct ip_prefix *prefix, const uint8_t *address)
{
    unsigned whole = prefix->length / 8U, bits = prefix->length % 8U;
    return memcmp(prefix->bytes, address, whole) == 0 &&
           (bits == 0 || (prefix->bytes[whole] ^ address[whole]) >> (8 - bits) == 0);
}

bool ip_prefix_has_same_address(const struct ip_prefix *a, const struct ip_prefix *b)
{
    return a->family == b->family && memcmp(a->bytes, b->bytes, a->size) == 0;
}
