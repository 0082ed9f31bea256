// SPDX-License-Identifier: MIT
// The list of groups that a transport has joined. Each transport defines its own per-group struct,
// which must start with `struct group link` and be a single malloc() block.
#ifndef TRANSPORTS_COMMON_GROUPS_H
#define TRANSPORTS_COMMON_GROUPS_H

#include <stdbool.h>

struct group {
    struct group *next;
    const char *name;         // points into the same allocation
    struct group *next_alike; // next entry in the same hash bucket
};

// Iterates over a list. `item` is a pointer variable of the transport's per-group type.
#define GROUPS_EACH(item, first) \
    for ((item) = (void *)(first); (item) != NULL; (item) = (void *)(item)->link.next)

// Returns the list pointer that refers to the named group. If the group is absent, returns the
// terminating pointer, whose value is NULL.
struct group **groups_find(struct group **first, const char *name);

// Frees every group in the list.
void groups_free(struct group **first);

// A hash table over a list, for a transport that looks up a group for every packet. Zero-initialize
// before use.
struct groups_index {
    struct group **lists; // `room` buckets
    unsigned count, room;
};

// Returns false, with the index unchanged, when out of memory.
bool groups_index_add(struct groups_index *index, struct group *group);
void groups_index_remove(struct groups_index *index, const struct group *group);
struct group *groups_index_find(const struct groups_index *index, const char *name); // or NULL
void groups_index_free(struct groups_index *index);

#endif
