// SPDX-License-Identifier: MIT
// The groups of a link, indexed by insertion order, by name and by deadline. A packet or a timer
// therefore finds its group without scanning the others.
#ifndef LIB_LINK_GROUP_TABLE_H
#define LIB_LINK_GROUP_TABLE_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/queue.h>

struct link_group_ops; // defined in context.h

// A group's entry in the link's table. It is the first member of struct actor. The actor sets `ops`
// and `group`; the link owns the other members.
struct link_group {
    const struct link_group_ops *ops;
    const char *group;
    struct link_group *next;           // in insertion order
    struct link_group **at;            // the list pointer that points to this entry
    struct link_group *next_in_bucket; // the next entry in the hash bucket
    // insertion number; with equal deadlines, the lower runs first
    uint64_t number;
    int64_t due_ns;
    uint32_t heap_position;
    bool has_requests, is_awaiting;
    bool is_name_taken;       // set by the actor; this node's record then omits the group
    uint32_t stated_lease_ms; // set by the actor, for this node's record (rule L1); 0: none
    unsigned peer_flags;      // set by the actor, for that record: a bit for each enum peer_flag
    int64_t lost_ns;   // the send time of the last lease message that may have got no echo, or 0
    int64_t awaits_ns; // the send time of the packet whose acknowledgement the group waits for
    TAILQ_ENTRY(link_group) requesting, awaiting;
};
TAILQ_HEAD(link_group_list, link_group);

// A heap entry. Copying the group's keys here avoids a cache miss for each comparison.
struct group_deadline {
    int64_t at_ns;
    uint64_t number;
    struct link_group *handle;
};

// Zero-initialize, then point `last` at `first`.
struct group_table {
    struct link_group *first, **last;
    struct link_group **by_group; // a hash table with `capacity` buckets
    struct group_deadline *due;   // a min-heap of deadlines
    uint32_t count, capacity;     // `capacity` is a power of two, or 0
    uint64_t added;               // the number of groups ever added
};

// Adds a group without a deadline. Returns false, and changes nothing, if memory runs out.
bool group_table_add(struct group_table *table, struct link_group *handle);
void group_table_remove(struct group_table *table, struct link_group *handle);
void group_table_free(struct group_table *table); // frees the tables; the caller owns the groups

// Finds a group by its name or by a channel "GROUP/...". Returns NULL if the group is unknown.
struct link_group *group_table_find(const struct group_table *table, const char *channel);

void group_table_set_deadline(struct group_table *table, struct link_group *handle, int64_t at_ns);
struct link_group *group_table_earliest(const struct group_table *table); // NULL: no groups

#endif
