// SPDX-License-Identifier: MIT
// Parses the endpoints of members, and opens the listening socket.
#include "mesh_address.h"
#include "base/format/url.h"
#include "mesh.h"

#include <errno.h>
#include <netdb.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

enum { BACKLOG = 512 };

// --- Peers ---------------------------------------------------------------------------------------

// Returns whether the text is a host name. Text with only digits and dots is rejected as a mistyped
// IPv4 address.
static bool is_host_name(const char *text, size_t len)
{
    static const char allowed[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_";
    return strspn(text, allowed) == len && strspn(text, "0123456789.") < len;
}

bool mesh_target_parse(struct mesh_target *target, const char *text)
{
    struct url_span host;
    *target = (struct mesh_target){0};
    if (strlen(text) >= sizeof target->text) {
        return false;
    }
    memcpy(target->text, text, strlen(text) + 1);
    if (endpoint_parse(&target->addresses[0], text)) {
        target->count = 1;
        return true;
    }
    const char *digits = url_split_port(text, &host);
    target->port = digits != NULL ? url_parse_u16(digits, strlen(digits)) : -1;
    if (target->port < 0 || !is_host_name(text, host.len)) {
        return false;
    }
    memcpy(target->host, text, host.len);
    return true;
}

void mesh_target_resolve(struct mesh_target *target, int error, const struct addrinfo *found,
                         bool has_key)
{
    if (error != 0) {
        target->errmsg = gai_strerror(error);
        return;
    }
    target->errmsg = "a connection to another host needs a key";
    target->count = 0;
    for (; found != NULL && target->count < MESH_TARGET_ADDRESSES_MAX; found = found->ai_next) {
        if (has_key || endpoint_is_local(found->ai_addr)) {
            struct endpoint *address = &target->addresses[target->count++];
            memcpy(&address->address, found->ai_addr, found->ai_addrlen);
            address->len = found->ai_addrlen;
        }
    }
}

// --- Listening -----------------------------------------------------------------------------------

bool mesh_parse_endpoint(struct endpoint *endpoint, const char *text, bool has_key, char *errmsg,
                         size_t errmsg_size)
{
    if (!endpoint_parse(endpoint, text)) {
        snprintf(errmsg, errmsg_size,
                 "%s is not a valid endpoint; use IPV4:PORT, [IPV6]:PORT or unix:PATH", text);
        return false;
    }
    if (!has_key && !endpoint_is_local(&endpoint->any)) {
        snprintf(errmsg, errmsg_size,
                 "%s is reachable from other hosts, so the group needs a key; set a key, or use "
                 "127.0.0.1:PORT, [::1]:PORT or unix:PATH",
                 text);
        return false;
    }
    return true;
}

// Listens on IPv6 and IPv4. The IPv6 wildcard also accepts IPv4, whatever net.ipv6.bindv6only says.
static int listen_on_both_families(struct endpoint *endpoint)
{
    const int on = 1, off = 0;
    int fd = socket(AF_INET6, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd < 0) {
        return -1;
    }
    setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
    setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &off, sizeof off);
    if (bind(fd, &endpoint->any, endpoint->len) != 0 || listen(fd, BACKLOG) != 0 ||
        getsockname(fd, &endpoint->any, &endpoint->len) != 0) {
        int error = errno;
        close(fd);
        errno = error;
        return -1;
    }
    return fd;
}

static int listen_at(struct endpoint *endpoint)
{
    if (endpoint->any.sa_family != AF_INET6 || !IN6_IS_ADDR_UNSPECIFIED(&endpoint->v6.sin6_addr)) {
        return endpoint_listen(endpoint, BACKLOG);
    }
    int fd = listen_on_both_families(endpoint);
    if (fd < 0 && errno == EAFNOSUPPORT) { // the kernel has no IPv6
        endpoint_from_ip(endpoint, "0.0.0.0", ntohs(endpoint->v6.sin6_port));
        fd = endpoint_listen(endpoint, BACKLOG);
    }
    return fd;
}

static int listen_at_preferred_port(struct endpoint *endpoint, uint16_t preferred_port)
{
    struct endpoint preferred = *endpoint;
    in_port_t *port =
        preferred.any.sa_family == AF_INET ? &preferred.v4.sin_port : &preferred.v6.sin6_port;
    if (preferred_port == 0 || preferred.any.sa_family == AF_UNIX || *port != 0) {
        return -1;
    }
    *port = htons(preferred_port);
    int fd = listen_at(&preferred);
    if (fd >= 0) {
        *endpoint = preferred;
    }
    return fd;
}

int mesh_listen(const struct mesh_config *config, struct endpoint *endpoint, char *errmsg,
                size_t errmsg_size)
{
    if (!mesh_parse_endpoint(endpoint, config->listen, config->key != NULL, errmsg, errmsg_size)) {
        return -1;
    }
    int fd = listen_at_preferred_port(endpoint, config->preferred_port);
    fd = fd >= 0 ? fd : listen_at(endpoint);
    if (fd < 0 && errno == EADDRINUSE) { // a killed process may have left its Unix socket
        fd = endpoint_unlink_stale(endpoint) ? listen_at(endpoint) : -1;
        errno = EADDRINUSE;
    }
    if (fd < 0) {
        snprintf(errmsg, errmsg_size, "cannot listen at %s: %s", config->listen, strerror(errno));
    }
    return fd;
}
