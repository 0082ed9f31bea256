// SPDX-License-Identifier: MIT
// Member endpoints: "ADDRESS:PORT", "[IPV6]:PORT" or "unix:PATH".
#ifndef STRICT_NET_STRICT_PLACE_H
#define STRICT_NET_STRICT_PLACE_H

#include <stdbool.h>
#include <sys/socket.h>

enum { PLACE_MAX = 128 }; // buffer size for an endpoint as text

struct place {
    struct sockaddr_storage address;
    socklen_t len;
};

bool place_read(struct place *place, const char *text); // false: invalid syntax
void place_print(const struct place *place, char text[PLACE_MAX]);
bool place_is_local(const struct place *place); // loopback or a Unix socket

// Listens on the endpoint, replacing a stale Unix socket, and stores the bound port in `place`.
// Returns the descriptor, or -1 with errno set.
int place_open(struct place *place);
void place_close(const struct place *place); // unlinks a Unix socket

// Returns the errno that place_open() would fail with, or 0. An endpoint in use is not an error.
int place_probe(const struct place *place);

#endif
