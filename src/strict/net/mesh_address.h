// SPDX-License-Identifier: MIT
// The addresses of the mesh: the listening socket, and the endpoints that a peer advertises.
#ifndef STRICT_NET_MESH_ADDRESS_H
#define STRICT_NET_MESH_ADDRESS_H

#include "base/os/endpoint.h"

#include <stddef.h>
#include <stdint.h>

struct addrinfo;
struct mesh_config;

enum { MESH_TARGET_ADDRESSES_MAX = 4 };

// An advertised endpoint, with the addresses to dial for it.
struct mesh_target {
    char text[ENDPOINT_TEXT_MAX];
    char host[ENDPOINT_TEXT_MAX]; // the host name to resolve; "": the endpoint is a numeric address
    int port;
    struct endpoint addresses[MESH_TARGET_ADDRESSES_MAX];
    size_t count;
    uint64_t expires_ms; // when `host` must be resolved again
    const char *errmsg;  // why `host` has no addresses; a static string
};

// Parses "IPV4:PORT", "[IPV6]:PORT", "NAME:PORT" or "unix:PATH". Returns false for other text.
bool mesh_target_parse(struct mesh_target *target, const char *text);

// Stores the result of a lookup. Without a key, only loopback addresses are usable. A failed lookup
// leaves the earlier addresses in place, so that the group outlasts an outage of the name service.
void mesh_target_resolve(struct mesh_target *target, int error, const struct addrinfo *found,
                         bool has_key);

// Opens the listening socket of `config` and stores its address in `endpoint`. Returns the
// descriptor, or -1 with a message in `errmsg`.
int mesh_listen(const struct mesh_config *config, struct endpoint *endpoint, char *errmsg,
                size_t errmsg_size);

#endif
