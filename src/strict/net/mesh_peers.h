// SPDX-License-Identifier: MIT
// The table of known or connected peers, indexed by member id.
#ifndef STRICT_PEERS_H
#define STRICT_PEERS_H

#include "strict_place.h"

#include <stddef.h>
#include <stdint.h>

enum { PEERS_MAX = 1024 }; // 71 members, plus client-only nodes

struct peer {
    uint64_t id;
    struct conn *up, *dialling; // the established and the pending connection; NULL: none
    struct place *places;       // the peer's endpoints
    size_t count, next;         // the number of endpoints, and the next to try
    uint64_t dial_ms;           // the time of the next attempt; CONN_NEVER: none
    uint64_t dialled_ms;        // the start of the last attempt
    uint32_t pause_ms;          // the backoff after all endpoints have failed
    bool is_told;               // the current connection failure has been logged
};

struct peers {
    struct peer *list[PEERS_MAX]; // sorted by id
    size_t count;
};

struct peer *peers_find(const struct peers *peers, uint64_t id); // NULL: unknown
// Finds or adds a peer. Returns NULL if the table is full or memory runs out.
struct peer *peers_add(struct peers *peers, uint64_t id);
void peers_remove(struct peers *peers, const struct peer *peer);
void peers_free(struct peers *peers);

#endif
