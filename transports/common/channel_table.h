// SPDX-License-Identifier: MIT
// The list of groups that a transport has joined. Each transport defines its own per-group struct,
// which must start with `struct channel_entry link` and be a single malloc() block.
#ifndef TRANSPORTS_COMMON_CHANNEL_TABLE_H
#define TRANSPORTS_COMMON_CHANNEL_TABLE_H

#include <stdbool.h>

struct channel_entry {
    struct channel_entry *next;
    const char *name; // points into the same allocation
};

// Iterates over a list. `item` is a pointer variable of the transport's per-group type.
#define CHANNEL_LIST_EACH(item, first) \
    for ((item) = (void *)(first); (item) != NULL; (item) = (void *)(item)->link.next)

// Returns the list pointer that refers to the named group. If the group is absent, returns the
// terminating pointer, whose value is NULL.
struct channel_entry **channel_list_find(struct channel_entry **first, const char *name);

// Frees every group in the list.
void channel_list_free(struct channel_entry **first);

// A search tree over a list, for a transport that looks up a group for every packet.
// Zero-initialize before use.
struct channel_table {
    void *root; // of tsearch()
    unsigned count;
};

// Adds a group with a new name. Returns false, with the table unchanged, when out of memory.
bool channel_table_add(struct channel_table *table, struct channel_entry *group);
void channel_table_remove(struct channel_table *table, const struct channel_entry *group);
struct channel_entry *channel_table_find(const struct channel_table *table,
                                         const char *name); // returns NULL if the group is absent
void channel_table_free(struct channel_table *table);

#endif
