// SPDX-License-Identifier: MIT
// Peer discovery. Each node of a strict group broadcasts a hello with its identity and endpoints on
// the group's channel. The secure channel does not authenticate these hellos; they supply names,
// endpoints and preferences.
#ifndef STRICT_HELLO_H
#define STRICT_HELLO_H

#include "strict/replica/replica.h"

enum {
    HELLO_MAX = 400,
    NEIGHBOURS_MAX = 256,
    PLACES_MAX = 4,
    PLACE_TEXT_MAX = 80,
    NODE_NAME_MAX = 65
};

// A node's announcement.
struct hello {
    uint64_t id, cluster;
    uint32_t expect;
    uint32_t version; // the highest command version that the node supports
    bool may_vote;
    bool wants_in;                           // the node wants to be a member
    bool asks;                               // the node requests a hello from all others
    char places[PLACES_MAX][PLACE_TEXT_MAX]; // endpoints; "" ends the list
};

struct neighbour {
    char name[NODE_NAME_MAX];
    struct hello hello;
    int64_t told_ns;  // the time of the last hello
    int64_t heard_ns; // the time of the last hello or connection change
    bool is_up;       // a connection is established
};

struct neighbours {
    struct neighbour *list[NEIGHBOURS_MAX];
    uint32_t count;
};

// Formats a hello as text and returns the length.
size_t hello_write(const struct hello *hello, char *text, size_t size);
bool hello_read(struct hello *hello, const char *text, size_t len); // false: not a valid hello

// Records a node's hello. A full table evicts the disconnected node that has been silent longest.
// Returns NULL if memory runs out.
struct neighbour *neighbours_hear(struct neighbours *all, const char *name,
                                  const struct hello *hello, int64_t now_ns);
struct neighbour *neighbours_find(const struct neighbours *all, uint64_t id);
// Returns the most recently heard node with this name, or NULL.
struct neighbour *neighbours_named(const struct neighbours *all, const char *name);
void neighbours_free(struct neighbours *all);

#endif
