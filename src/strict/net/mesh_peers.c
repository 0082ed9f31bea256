// SPDX-License-Identifier: MIT
// The peer table, a sorted array.
#include "mesh_peers.h"
#include "base/os/resolver.h"
#include "conn.h"

#include <stdlib.h>
#include <string.h>

// Binary search. Returns the position of `id`, or the position at which to insert it.
static size_t find_position(const struct mesh_peers *peers, uint64_t id)
{
    size_t from = 0, to = peers->count;
    while (from < to) {
        size_t middle = (from + to) / 2;
        if (peers->list[middle]->id < id) {
            from = middle + 1;
        } else {
            to = middle;
        }
    }
    return from;
}

struct mesh_peer *mesh_peers_find(const struct mesh_peers *peers, uint64_t id)
{
    size_t at = find_position(peers, id);
    return at < peers->count && peers->list[at]->id == id ? peers->list[at] : NULL;
}

struct mesh_peer *mesh_peers_add(struct mesh_peers *peers, uint64_t id)
{
    struct mesh_peer *peer = mesh_peers_find(peers, id);
    if (peer != NULL || peers->count == MESH_PEERS_MAX) {
        return peer;
    }
    peer = calloc(1, sizeof *peer);
    if (peer == NULL) {
        return NULL;
    }
    size_t at = find_position(peers, id);
    struct mesh_peer **list = peers->list;
    memmove(list + at + 1, list + at, (peers->count - at) * sizeof *list);
    peers->list[at] = peer;
    peers->count++;
    peer->id = id;
    peer->dial_ms = CONN_NEVER;
    return peer;
}

static void free_peer(struct mesh_peer *peer)
{
    resolver_cancel(peer->resolver);
    free(peer->targets);
    free(peer);
}

void mesh_peers_remove(struct mesh_peers *peers, const struct mesh_peer *peer)
{
    size_t at = find_position(peers, peer->id);
    struct mesh_peer **list = peers->list;
    free_peer(list[at]);
    peers->count--;
    memmove(list + at, list + at + 1, (peers->count - at) * sizeof *list);
}

void mesh_peers_free(struct mesh_peers *peers)
{
    while (peers->count > 0) {
        free_peer(peers->list[--peers->count]);
    }
}
