// SPDX-License-Identifier: MIT
// The groups of a link, indexed by insertion order, by name and by deadline. A packet or a timer
// therefore finds its group without scanning the others.
#ifndef LIB_SEATS_H
#define LIB_SEATS_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/queue.h>

struct link_seat_ops; // defined in link.h

// The link's view of an actor, and the first member of struct actor. The actor sets `ops` and
// `group`; the link owns the other members.
struct link_seat {
    const struct link_seat_ops *ops;
    const char *group;
    struct link_seat *next;       // in insertion order
    struct link_seat **at;        // the list pointer that points to this entry
    struct link_seat *next_alike; // the next entry in the hash bucket
    uint64_t number;              // breaks ties between deadlines: the lower runs first
    int64_t due_ns;
    uint32_t due_place;
    bool is_asking, is_awaiting;
    int64_t awaits_ns; // the send time for which an acknowledgement is awaited
    TAILQ_ENTRY(link_seat) asking, awaiting;
};
TAILQ_HEAD(link_seat_list, link_seat);

// A heap entry. Copying the group's keys here avoids a cache miss for each comparison.
struct seat_due {
    int64_t at_ns;
    uint64_t number;
    struct link_seat *seat;
};

// Zero-initialize, then point `last` at `first`.
struct seats {
    struct link_seat *first, **last;
    struct link_seat **by_group; // a hash table with `room` buckets
    struct seat_due *due;        // a min-heap of deadlines
    uint32_t count, room;        // `room` is a power of two, or 0
    uint64_t taken;              // the number of groups ever added
};

// Adds a group without a deadline. Returns false, and changes nothing, if memory runs out.
bool seats_add(struct seats *seats, struct link_seat *seat);
void seats_remove(struct seats *seats, struct link_seat *seat);
void seats_free(struct seats *seats); // frees the tables; the caller owns the groups

// Finds a group by its name or by a channel "GROUP/...". Returns NULL if the group is unknown.
struct link_seat *seats_find(const struct seats *seats, const char *channel);

void seats_set_due(struct seats *seats, struct link_seat *seat, int64_t at_ns);
struct link_seat *seats_next_due(const struct seats *seats); // NULL: no groups

#endif
