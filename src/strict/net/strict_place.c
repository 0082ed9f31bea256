// SPDX-License-Identifier: MIT
// Parses and formats endpoints, and opens listening sockets.
#include "strict_place.h"

#include <errno.h>
#include <libgen.h>
#include <netinet/in.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>
#include <uv.h>

enum { BACKLOG = 512 };

static const char unix_scheme[] = "unix:";

static bool read_path(struct place *place, const char *path)
{
    struct sockaddr_un *address = (struct sockaddr_un *)&place->address;
    size_t len = strlen(path);
    if (len == 0 || len >= sizeof address->sun_path) {
        return false;
    }
    address->sun_family = AF_UNIX;
    memcpy(address->sun_path, path, len + 1);
    place->len = (socklen_t)(offsetof(struct sockaddr_un, sun_path) + len + 1);
    return true;
}

static bool read_port(const char *text, int *port)
{
    size_t len = strlen(text);
    *port = atoi(text); // NOLINT(cert-err34-c): the next line validates the digits
    return len > 0 && len <= 5 && strspn(text, "0123456789") == len && *port <= UINT16_MAX;
}

static bool read_address(struct place *place, const char *text)
{
    char host[PLACE_MAX];
    int port;
    const char *colon = strrchr(text, ':');
    size_t len = colon != NULL ? (size_t)(colon - text) : 0;
    if (len == 0 || len >= sizeof host || !read_port(colon + 1, &port)) {
        return false;
    }
    bool is_v6 = len > 2 && text[0] == '[' && colon[-1] == ']';
    snprintf(host, sizeof host, "%.*s", (int)(is_v6 ? len - 2 : len), is_v6 ? text + 1 : text);
    if (is_v6) {
        place->len = sizeof(struct sockaddr_in6);
        return uv_ip6_addr(host, port, (struct sockaddr_in6 *)&place->address) == 0;
    }
    place->len = sizeof(struct sockaddr_in);
    return uv_ip4_addr(host, port, (struct sockaddr_in *)&place->address) == 0;
}

bool place_read(struct place *place, const char *text)
{
    const size_t scheme_len = sizeof unix_scheme - 1;
    *place = (struct place){0};
    return strncmp(text, unix_scheme, scheme_len) == 0 ? read_path(place, text + scheme_len)
                                                       : read_address(place, text);
}

void place_print(const struct place *place, char text[PLACE_MAX])
{
    char host[INET6_ADDRSTRLEN] = "";
    if (place->address.ss_family == AF_INET) {
        const struct sockaddr_in *v4 = (const struct sockaddr_in *)&place->address;
        uv_ip4_name(v4, host, sizeof host);
        snprintf(text, PLACE_MAX, "%s:%d", host, ntohs(v4->sin_port));
    } else if (place->address.ss_family == AF_INET6) {
        const struct sockaddr_in6 *v6 = (const struct sockaddr_in6 *)&place->address;
        uv_ip6_name(v6, host, sizeof host);
        snprintf(text, PLACE_MAX, "[%s]:%d", host, ntohs(v6->sin6_port));
    } else {
        const struct sockaddr_un *path = (const struct sockaddr_un *)&place->address;
        snprintf(text, PLACE_MAX, "%s%s", unix_scheme, path->sun_path);
    }
}

bool place_is_local(const struct place *place)
{
    const struct sockaddr_in *v4 = (const struct sockaddr_in *)&place->address;
    const struct sockaddr_in6 *v6 = (const struct sockaddr_in6 *)&place->address;
    switch (place->address.ss_family) {
    case AF_INET:
        return ntohl(v4->sin_addr.s_addr) >> 24 == IN_LOOPBACKNET;
    case AF_INET6:
        return IN6_IS_ADDR_LOOPBACK(&v6->sin6_addr) ||
               (IN6_IS_ADDR_V4MAPPED(&v6->sin6_addr) &&
                v6->sin6_addr.s6_addr[12] == IN_LOOPBACKNET);
    default:
        return true;
    }
}

// --- Listening -----------------------------------------------------------------------------------

static int open_socket(const struct place *place)
{
    return socket(place->address.ss_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
}

// A Unix socket is accessible to its owner and group at most.
static int bind_to(const struct place *place, bool listens)
{
    const int on = 1;
    int fd = open_socket(place);
    if (fd < 0) {
        return -1;
    }
    setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
    if (place->address.ss_family == AF_UNIX) {
        fchmod(fd, 0660);
    }
    if (bind(fd, (const struct sockaddr *)&place->address, place->len) == 0 &&
        (!listens || listen(fd, BACKLOG) == 0)) {
        return fd;
    }
    int error = errno;
    close(fd);
    errno = error;
    return -1;
}

// Unlinks a Unix socket that refuses connections, which a killed process has left behind.
static bool remove_dead(const struct place *place)
{
    if (place->address.ss_family != AF_UNIX) {
        return false;
    }
    struct stat metadata;
    const char *path = ((const struct sockaddr_un *)&place->address)->sun_path;
    int fd = open_socket(place);
    bool is_dead = fd >= 0 && lstat(path, &metadata) == 0 && S_ISSOCK(metadata.st_mode) &&
                   connect(fd, (const struct sockaddr *)&place->address, place->len) != 0 &&
                   errno == ECONNREFUSED;
    if (fd >= 0) {
        close(fd);
    }
    return is_dead && unlink(path) == 0;
}

int place_open(struct place *place)
{
    int fd = bind_to(place, true);
    if (fd < 0 && errno == EADDRINUSE) {
        fd = remove_dead(place) ? bind_to(place, true) : -1;
        errno = fd < 0 ? EADDRINUSE : 0;
    }
    if (fd >= 0 && place->address.ss_family != AF_UNIX) {
        getsockname(fd, (struct sockaddr *)&place->address, &place->len);
    }
    return fd;
}

void place_close(const struct place *place)
{
    if (place->address.ss_family == AF_UNIX) {
        unlink(((const struct sockaddr_un *)&place->address)->sun_path);
    }
}

int place_probe(const struct place *place)
{
    if (place->address.ss_family == AF_UNIX) {
        struct sockaddr_un copy = *(const struct sockaddr_un *)&place->address;
        return access(dirname(copy.sun_path), W_OK | X_OK) == 0 ? 0 : errno;
    }
    int fd = bind_to(place, false);
    if (fd < 0) {
        return errno == EADDRINUSE ? 0 : errno;
    }
    close(fd);
    return 0;
}
