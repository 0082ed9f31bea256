// SPDX-License-Identifier: MIT
#include "endpoint.h"
#include "base/format/url.h"

#include <arpa/inet.h>
#include <errno.h>
#include <libgen.h>
#include <net/if.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum { ZONED_IP_MAX = 39 }; // maximum IPv6 text length before "%zone", as in uv_ip6_addr()

static const char unix_scheme[] = "unix:";

// --- Parsing -------------------------------------------------------------------------------------

bool endpoint_is_ip(const char *text)
{
    struct in6_addr unused;
    return text != NULL &&
           (inet_pton(AF_INET, text, &unused) == 1 || inet_pton(AF_INET6, text, &unused) == 1);
}

bool endpoint_from_ip(struct endpoint *endpoint, const char *ip, int port)
{
    char bare[ZONED_IP_MAX + 1];
    const char *zone = strchr(ip, '%');
    memset(endpoint, 0, sizeof *endpoint);
    if (inet_pton(AF_INET, ip, &endpoint->v4.sin_addr) == 1) {
        endpoint->v4.sin_family = AF_INET;
        endpoint->v4.sin_port = htons((uint16_t)port);
        endpoint->len = sizeof endpoint->v4;
        return true;
    }
    if (zone != NULL) {
        snprintf(bare, sizeof bare, "%.*s", (int)(zone - ip), ip);
        endpoint->v6.sin6_scope_id = if_nametoindex(zone + 1); // 0 for an unknown interface
    }
    endpoint->v6.sin6_family = AF_INET6;
    endpoint->v6.sin6_port = htons((uint16_t)port);
    endpoint->len = sizeof endpoint->v6;
    return inet_pton(AF_INET6, zone != NULL ? bare : ip, &endpoint->v6.sin6_addr) == 1;
}

bool endpoint_from_path(struct endpoint *endpoint, const char *path)
{
    size_t len = strlen(path);
    memset(endpoint, 0, sizeof *endpoint);
    if (len == 0 || len >= sizeof endpoint->local.sun_path) {
        return false;
    }
    endpoint->local.sun_family = AF_UNIX;
    memcpy(endpoint->local.sun_path, path, len + 1);
    endpoint->len = (socklen_t)(offsetof(struct sockaddr_un, sun_path) + len + 1);
    return true;
}

bool endpoint_parse(struct endpoint *endpoint, const char *text)
{
    char ip[ENDPOINT_TEXT_MAX];
    struct url_span host;
    if (strncmp(text, unix_scheme, sizeof unix_scheme - 1) == 0) {
        return endpoint_from_path(endpoint, text + sizeof unix_scheme - 1);
    }
    memset(endpoint, 0, sizeof *endpoint);
    const char *digits = url_split_port(text, &host);
    int port = digits != NULL ? url_parse_u16(digits, strlen(digits)) : -1;
    if (port < 0 || (size_t)(digits - text) > sizeof ip) {
        return false;
    }
    snprintf(ip, sizeof ip, "%.*s", (int)host.len, host.at);
    bool is_bracketed = host.at != text;
    return endpoint_from_ip(endpoint, ip, port) &&
           is_bracketed == (endpoint->any.sa_family == AF_INET6);
}

// --- Formatting and classifying ------------------------------------------------------------------

bool endpoint_format_ip(const struct sockaddr *address, char text[INET6_ADDRSTRLEN])
{
    const void *bytes;
    text[0] = '\0';
    if (address->sa_family == AF_INET) {
        bytes = &((const struct sockaddr_in *)address)->sin_addr;
    } else if (address->sa_family == AF_INET6) {
        bytes = &((const struct sockaddr_in6 *)address)->sin6_addr;
    } else {
        return false;
    }
    return inet_ntop(address->sa_family, bytes, text, INET6_ADDRSTRLEN) != NULL;
}

void endpoint_format(const struct endpoint *endpoint, char text[ENDPOINT_TEXT_MAX])
{
    char ip[INET6_ADDRSTRLEN];
    if (!endpoint_format_ip(&endpoint->any, ip)) {
        snprintf(text, ENDPOINT_TEXT_MAX, "%s%s", unix_scheme, endpoint->local.sun_path);
    } else if (endpoint->any.sa_family == AF_INET) {
        snprintf(text, ENDPOINT_TEXT_MAX, "%s:%d", ip, ntohs(endpoint->v4.sin_port));
    } else {
        snprintf(text, ENDPOINT_TEXT_MAX, "[%s]:%d", ip, ntohs(endpoint->v6.sin6_port));
    }
}

bool endpoint_is_local(const struct sockaddr *address)
{
    if (address->sa_family == AF_INET) {
        const struct sockaddr_in *v4 = (const struct sockaddr_in *)address;
        return ntohl(v4->sin_addr.s_addr) >> 24 == IN_LOOPBACKNET;
    }
    if (address->sa_family == AF_INET6) {
        const struct in6_addr *v6 = &((const struct sockaddr_in6 *)address)->sin6_addr;
        return IN6_IS_ADDR_LOOPBACK(v6) ||
               (IN6_IS_ADDR_V4MAPPED(v6) && v6->s6_addr[12] == IN_LOOPBACKNET);
    }
    return true;
}

// The route to an own address has that address as its source. Binding would be no test, because
// ip_nonlocal_bind allows any address.
bool endpoint_is_own(const char *ip)
{
    struct endpoint to, from = {.len = sizeof from.address};
    char wanted[INET6_ADDRSTRLEN], source[INET6_ADDRSTRLEN];
    if (!endpoint_from_ip(&to, ip, 1)) {
        return false;
    }
    if (endpoint_is_local(&to.any)) {
        return true;
    }
    int fd = socket(to.any.sa_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    bool is_own = fd >= 0 && connect(fd, &to.any, to.len) == 0 &&
                  getsockname(fd, &from.any, &from.len) == 0 &&
                  endpoint_format_ip(&to.any, wanted) && endpoint_format_ip(&from.any, source) &&
                  strcmp(wanted, source) == 0;
    if (fd >= 0) {
        close(fd);
    }
    return is_own;
}

// --- Listening -----------------------------------------------------------------------------------

static int open_socket(const struct endpoint *endpoint)
{
    return socket(endpoint->any.sa_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
}

// Closes `fd` and preserves errno. Returns -1.
static int close_failed(int fd)
{
    int error = errno;
    close(fd);
    errno = error;
    return -1;
}

static int open_bound(const struct endpoint *endpoint)
{
    const int on = 1;
    int fd = open_socket(endpoint);
    if (fd < 0) {
        return -1;
    }
    setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
    if (endpoint->any.sa_family == AF_UNIX) {
        fchmod(fd, 0660);
    }
    return bind(fd, &endpoint->any, endpoint->len) == 0 ? fd : close_failed(fd);
}

int endpoint_listen(struct endpoint *endpoint, int backlog)
{
    int fd = open_bound(endpoint);
    if (fd >= 0 && listen(fd, backlog) != 0) {
        return close_failed(fd);
    }
    if (fd >= 0 && endpoint->any.sa_family != AF_UNIX) {
        getsockname(fd, &endpoint->any, &endpoint->len);
    }
    return fd;
}

int endpoint_probe(const struct endpoint *endpoint)
{
    if (endpoint->any.sa_family == AF_UNIX) {
        struct sockaddr_un copy = endpoint->local; // dirname() modifies its argument
        return access(dirname(copy.sun_path), W_OK | X_OK) == 0 ? 0 : errno;
    }
    int fd = open_bound(endpoint);
    if (fd < 0) {
        return errno == EADDRINUSE ? 0 : errno;
    }
    close(fd);
    return 0;
}

bool endpoint_unlink_stale(const struct endpoint *endpoint)
{
    if (endpoint->any.sa_family != AF_UNIX) {
        return false;
    }
    struct stat status;
    const char *path = endpoint->local.sun_path;
    int fd = open_socket(endpoint);
    bool is_stale = fd >= 0 && lstat(path, &status) == 0 && S_ISSOCK(status.st_mode) &&
                    connect(fd, &endpoint->any, endpoint->len) != 0 && errno == ECONNREFUSED;
    if (fd >= 0) {
        close(fd);
    }
    return is_stale && unlink(path) == 0;
}

void endpoint_unlink(const struct endpoint *endpoint)
{
    if (endpoint->any.sa_family == AF_UNIX) {
        unlink(endpoint->local.sun_path);
    }
}
