// SPDX-License-Identifier: MIT
// The table of known or connected peers, indexed by member id.
#ifndef STRICT_NET_MESH_PEERS_H
#define STRICT_NET_MESH_PEERS_H

#include "base/os/backoff.h"
#include "mesh_address.h"

#include <stddef.h>
#include <stdint.h>

enum { MESH_PEERS_MAX = 1024 }; // enough for the maximum of 71 members plus non-member nodes

struct mesh_peer {
    uint64_t id;
    struct mesh *mesh;
    struct conn *up, *dialling;  // the established and the pending connection; NULL: none
    struct mesh_target *targets; // the peer's endpoints
    // Hash of the peer's advertised endpoints, to detect a change; 0: there are none.
    uint64_t targets_hash;
    size_t count, next;        // the number of endpoints, and the index of the endpoint to try next
    size_t next_address;       // which of the current endpoint's resolved addresses to try next
    struct resolver *resolver; // the host name lookup in progress; NULL: none
    struct mesh_target *resolving; // the endpoint whose host name is being looked up
    uint64_t dial_ms;       // when to dial the peer next; CONN_NEVER: no attempt is scheduled
    uint64_t dialled_ms;    // when the last connection attempt started
    struct backoff backoff; // the growing delay before redialling, once all endpoints have failed
    bool is_failure_logged; // the current connection failure has been logged
    // Why and at which endpoint the last connection attempt failed; "": no failure.
    char failure[96], failed_endpoint[ENDPOINT_TEXT_MAX];
    // Since when a second process with this peer's id has been trying to connect; 0: none is.
    uint64_t rival_ms;
    // The random number that identifies the second process that is using this peer's id.
    uint64_t rival_incarnation;
};

struct mesh_peers {
    struct mesh_peer *list[MESH_PEERS_MAX]; // the peers, sorted by member id
    size_t count;
};

// Returns NULL if the peer is unknown.
struct mesh_peer *mesh_peers_find(const struct mesh_peers *peers, uint64_t id);
// Finds or adds a peer. Returns NULL if the table is full or memory runs out.
struct mesh_peer *mesh_peers_add(struct mesh_peers *peers, uint64_t id);
void mesh_peers_remove(struct mesh_peers *peers, const struct mesh_peer *peer);
void mesh_peers_free(struct mesh_peers *peers);

#endif
