// SPDX-License-Identifier: MIT
// The seats of a link: in the order in which they were taken, by their group, and by when the first
// of them is due. So a packet, a timer and a proof find those that they concern, however many
// others there are.
#ifndef LIB_SEATS_H
#define LIB_SEATS_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/queue.h>

struct link_seat_ops; // link.h

// An actor, as its link sees it; its first member. It sets `ops` and `group`, and the rest is the
// link's.
struct link_seat {
    const struct link_seat_ops *ops;
    const char *group;
    struct link_seat *next;       // in the order in which they were taken
    struct link_seat **at;        // what points at this one there
    struct link_seat *next_alike; // whose group has the same place in the table
    uint64_t number;              // of two that are due at one time the lower acts first
    int64_t due_ns;
    uint32_t due_place;
    bool is_asking, is_awaiting;
    int64_t awaits_ns; // a proof of what was sent then
    TAILQ_ENTRY(link_seat) asking, awaiting;
};
TAILQ_HEAD(link_seat_list, link_seat);

// An entry of the heap. It repeats the seat's keys, which spares a cache miss for each comparison.
struct seat_due {
    int64_t at_ns;
    uint64_t number;
    struct link_seat *seat;
};

// All zero at first, but for `last`, which points at `first`.
struct seats {
    struct link_seat *first, **last;
    struct link_seat **by_group; // `room` lists
    struct seat_due *due;        // a heap: none is due before the one at 0
    uint32_t count, room;        // a power of two, or 0
    uint64_t taken;              // ever
};

// Adds a seat that is not due. False: there is no memory, and nothing has changed.
bool seats_add(struct seats *seats, struct link_seat *seat);
void seats_remove(struct seats *seats, struct link_seat *seat);
void seats_free(struct seats *seats); // their tables; they are the callers'

// The seat of a group, or of the channel "GROUP/..."; NULL: there is none.
struct link_seat *seats_find(const struct seats *seats, const char *channel);

void seats_set_due(struct seats *seats, struct link_seat *seat, int64_t at_ns);
struct link_seat *seats_next_due(const struct seats *seats); // NULL: there is none

#endif
