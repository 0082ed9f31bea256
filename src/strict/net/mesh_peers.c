// SPDX-License-Identifier: MIT
// The peer table, a sorted array.
#include "mesh_peers.h"
#include "conn.h"

#include <stdlib.h>
#include <string.h>

// Binary search. Returns the position of `id`, or the position at which to insert it.
static size_t find_place(const struct peers *peers, uint64_t id)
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

struct peer *peers_find(const struct peers *peers, uint64_t id)
{
    size_t at = find_place(peers, id);
    return at < peers->count && peers->list[at]->id == id ? peers->list[at] : NULL;
}

struct peer *peers_add(struct peers *peers, uint64_t id)
{
    struct peer *peer = peers_find(peers, id);
    if (peer != NULL || peers->count == PEERS_MAX) {
        return peer;
    }
    peer = calloc(1, sizeof *peer);
    if (peer == NULL) {
        return NULL;
    }
    size_t at = find_place(peers, id);
    struct peer **list = peers->list;
    memmove(list + at + 1, list + at, (peers->count - at) * sizeof *list);
    peers->list[at] = peer;
    peers->count++;
    peer->id = id;
    peer->dial_ms = CONN_NEVER;
    return peer;
}

static void free_peer(struct peer *peer)
{
    free(peer->places);
    free(peer);
}

void peers_remove(struct peers *peers, const struct peer *peer)
{
    size_t at = find_place(peers, peer->id);
    struct peer **list = peers->list;
    free_peer(list[at]);
    peers->count--;
    memmove(list + at, list + at + 1, (peers->count - at) * sizeof *list);
}

void peers_free(struct peers *peers)
{
    while (peers->count > 0) {
        free_peer(peers->list[--peers->count]);
    }
}
