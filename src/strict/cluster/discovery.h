// SPDX-License-Identifier: MIT
// Peer discovery. Each node of a strict group broadcasts a hello with its identity and endpoints on
// the group's channel. The secure channel does not authenticate these hellos; they supply names,
// endpoints and preferences.
#ifndef STRICT_CLUSTER_DISCOVERY_H
#define STRICT_CLUSTER_DISCOVERY_H

#include "strict/replica/replica.h"

enum {
    HELLO_MAX = 400,
    NEIGHBOURS_MAX = 256,
    HELLO_ENDPOINTS_MAX = 4,
    HELLO_ENDPOINT_TEXT_MAX = 80,
    NODE_NAME_MAX = 65
};

// A node's announcement.
struct hello {
    uint64_t id, cluster;
    uint32_t expect;
    uint32_t version; // the highest command version that the node supports
    bool may_vote;
    bool wants_to_join; // the node wants to be a member
    bool wants_reply;   // the node requests a hello from all others
    char endpoints[HELLO_ENDPOINTS_MAX][HELLO_ENDPOINT_TEXT_MAX]; // endpoints; "" ends the list
};

struct neighbour {
    char name[NODE_NAME_MAX];
    struct hello hello;
    int64_t last_hello_ns; // the time of the last hello
    int64_t heard_ns;      // the time of the last hello or connection change
    bool is_up;            // a connection is established
};

struct neighbours {
    struct neighbour *list[NEIGHBOURS_MAX];
    uint32_t count;
};

// Formats a hello as text and returns the length.
size_t discovery_write_hello(const struct hello *hello, char *text, size_t size);
bool discovery_parse_hello(struct hello *hello, const char *text,
                           size_t len); // false: not a valid hello

// Records a node's hello. A full table evicts the disconnected node that has been silent longest.
// Returns NULL if memory runs out.
struct neighbour *discovery_record_hello(struct neighbours *all, const char *name,
                                         const struct hello *hello, int64_t now_ns);
struct neighbour *discovery_find(const struct neighbours *all, uint64_t id);
// Returns the most recently heard node with this name, or NULL.
struct neighbour *discovery_find_by_name(const struct neighbours *all, const char *name);
void discovery_free(struct neighbours *all);

#endif
