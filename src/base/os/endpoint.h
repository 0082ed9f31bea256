// SPDX-License-Identifier: MIT
// Socket addresses: parsing, formatting and listening. No function resolves a host name.
#ifndef BASE_OS_ENDPOINT_H
#define BASE_OS_ENDPOINT_H

#include <netinet/in.h>
#include <stdbool.h>
#include <sys/socket.h>
#include <sys/un.h>

enum { ENDPOINT_TEXT_MAX = 128 }; // buffer size for an endpoint as text

struct endpoint {
    union {
        struct sockaddr_storage address;
        struct sockaddr any;
        struct sockaddr_in v4;
        struct sockaddr_in6 v6;
        struct sockaddr_un local;
    };
    socklen_t len;
};

// Whether `text` is an IPv4 or IPv6 address without brackets or zone. False for NULL.
bool endpoint_is_ip(const char *text);

// These three functions fill in an endpoint, and return false for invalid text. An IPv6 address may
// end in "%INTERFACE".
bool endpoint_from_ip(struct endpoint *endpoint, const char *ip, int port);
bool endpoint_from_path(struct endpoint *endpoint, const char *path);
// Parses "IPV4:PORT", "[IPV6]:PORT" or "unix:PATH".
bool endpoint_parse(struct endpoint *endpoint, const char *text);

// Writes "IPV4:PORT", "[IPV6]:PORT" or "unix:PATH".
void endpoint_format(const struct endpoint *endpoint, char text[ENDPOINT_TEXT_MAX]);

// Writes the IP address alone. For another address family, writes "" and returns false.
bool endpoint_format_ip(const struct sockaddr *address, char text[INET6_ADDRSTRLEN]);

// Whether the address is loopback (also IPv4-mapped) or not an IP address, such as a Unix socket.
bool endpoint_is_local(const struct sockaddr *address);

// Whether `ip` is loopback or another address of this host. False for invalid text.
bool endpoint_is_own(const char *ip);

// Opens a non-blocking listening socket and stores the bound port in `endpoint`. A Unix socket gets
// mode 0660 less the umask. Returns the descriptor, or -1 with errno set.
int endpoint_listen(struct endpoint *endpoint, int backlog);

// Returns the errno that endpoint_listen() would fail with, or 0. Also returns 0 if the endpoint is
// merely in use.
int endpoint_probe(const struct endpoint *endpoint);

// Unlinks a Unix socket that refuses connections, as left behind by a killed process. Returns true
// if the socket was removed.
bool endpoint_unlink_stale(const struct endpoint *endpoint);

// Unlinks a Unix socket. Does nothing for an IP endpoint.
void endpoint_unlink(const struct endpoint *endpoint);

#endif
