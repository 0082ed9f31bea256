// SPDX-License-Identifier: MIT
// The table of known or connected peers, indexed by member id.
#ifndef STRICT_NET_MESH_PEERS_H
#define STRICT_NET_MESH_PEERS_H

#include "mesh_address.h"
#include "os/backoff.h"

#include <stddef.h>
#include <stdint.h>

enum { MESH_PEERS_MAX = 1024 }; // 71 members, plus client-only nodes

struct mesh_peer {
    uint64_t id;
    struct mesh *mesh;
    struct conn *up, *dialling;    // the established and the pending connection; NULL: none
    struct mesh_target *targets;   // the peer's endpoints
    uint64_t targets_hash;         // identifies the advertised list; 0: the list is empty
    size_t count, next;            // the number of endpoints, and the next to try
    size_t next_address;           // the next address of that endpoint
    struct resolver *resolver;     // the lookup in progress; NULL: none
    struct mesh_target *resolving; // the endpoint of that lookup
    uint64_t dial_ms;              // the time of the next attempt; CONN_NEVER: none
    uint64_t dialled_ms;           // the start of the last attempt
    struct backoff backoff;        // the delay after all endpoints have failed
    bool is_failure_logged;        // the current connection failure has been logged
    char failure[96], failed_endpoint[ENDPOINT_TEXT_MAX]; // see mesh_failure(); "": none
    uint64_t rival_ms; // since when another process with this id competes with `up`; 0: none does
    uint64_t rival_incarnation; // identifies that process
};

struct mesh_peers {
    struct mesh_peer *list[MESH_PEERS_MAX]; // sorted by id
    size_t count;
};

struct mesh_peer *mesh_peers_find(const struct mesh_peers *peers, uint64_t id); // NULL: unknown
// Finds or adds a peer. Returns NULL if the table is full or memory runs out.
struct mesh_peer *mesh_peers_add(struct mesh_peers *peers, uint64_t id);
void mesh_peers_remove(struct mesh_peers *peers, const struct mesh_peer *peer);
void mesh_peers_free(struct mesh_peers *peers);

#endif
