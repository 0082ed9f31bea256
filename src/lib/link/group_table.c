// SPDX-License-Identifier: MIT
// The list, hash table and binary heap of a link's groups.
#include "group_table.h"

#include "core/base/name.h"

#include <stdlib.h>
#include <string.h>

enum { ROOM_FIRST = 4 };

// --- Hash table by name --------------------------------------------------------------------------

// A group's name contains no slash.
static struct name group_of(const char *channel)
{
    return (struct name){channel, strcspn(channel, "/")};
}

static struct link_seat **list_of(const struct seats *seats, struct name group)
{
    return &seats->by_group[name_hash(group) & (seats->room - 1)];
}

static void list_by_group(const struct seats *seats, struct link_seat *seat)
{
    struct link_seat **list = list_of(seats, name_of(seat->group));
    seat->next_alike = *list;
    *list = seat;
}

static void unlist(const struct seats *seats, const struct link_seat *seat)
{
    struct link_seat **at = list_of(seats, name_of(seat->group));
    while (*at != seat) {
        at = &(*at)->next_alike;
    }
    *at = seat->next_alike;
}

struct link_seat *seats_find(const struct seats *seats, const char *channel)
{
    struct name group = group_of(channel);
    struct link_seat *seat = seats->room > 0 ? *list_of(seats, group) : NULL;
    while (seat != NULL && !name_equal(name_of(seat->group), group)) {
        seat = seat->next_alike;
    }
    return seat;
}

// --- Heap by deadline ----------------------------------------------------------------------------

static bool is_before(struct seat_due a, struct seat_due b)
{
    return a.at_ns != b.at_ns ? a.at_ns < b.at_ns : a.number < b.number;
}

static void put(const struct seats *seats, uint32_t place, struct seat_due due)
{
    seats->due[place] = due;
    due.seat->due_place = place;
}

static uint32_t rise(const struct seats *seats, uint32_t place, struct seat_due due)
{
    while (place > 0 && is_before(due, seats->due[(place - 1) / 2])) {
        put(seats, place, seats->due[(place - 1) / 2]);
        place = (place - 1) / 2;
    }
    return place;
}

static uint32_t sink(const struct seats *seats, uint32_t place, struct seat_due due)
{
    for (uint32_t below = 2 * place + 1; below < seats->count; below = 2 * place + 1) {
        if (below + 1 < seats->count && is_before(seats->due[below + 1], seats->due[below])) {
            below++;
        }
        if (!is_before(seats->due[below], due)) {
            break;
        }
        put(seats, place, seats->due[below]);
        place = below;
    }
    return place;
}

static void put_in_order(const struct seats *seats, uint32_t place, struct link_seat *seat)
{
    const struct seat_due due = {seat->due_ns, seat->number, seat};
    put(seats, sink(seats, rise(seats, place, due), due), due);
}

void seats_set_due(struct seats *seats, struct link_seat *seat, int64_t at_ns)
{
    if (seat->due_ns != at_ns) {
        seat->due_ns = at_ns;
        put_in_order(seats, seat->due_place, seat);
    }
}

struct link_seat *seats_next_due(const struct seats *seats)
{
    return seats->count > 0 ? seats->due[0].seat : NULL;
}

// --- Adding and removing -------------------------------------------------------------------------

// The hash table and the heap share one allocation.
static bool make_room(struct seats *seats)
{
    uint32_t room = seats->room > 0 ? 2 * seats->room : ROOM_FIRST;
    struct link_seat **tables = calloc(room, sizeof(struct link_seat *) + sizeof *seats->due);
    if (tables == NULL) {
        return false;
    }
    if (seats->count > 0) {
        memcpy(tables + room, seats->due, seats->count * sizeof *seats->due);
    }
    free(seats->by_group);
    seats->by_group = tables;
    seats->due = (void *)(tables + room);
    seats->room = room;
    for (struct link_seat *seat = seats->first; seat != NULL; seat = seat->next) {
        list_by_group(seats, seat);
    }
    return true;
}

bool seats_add(struct seats *seats, struct link_seat *seat)
{
    if (seats->count == seats->room && !make_room(seats)) {
        return false;
    }
    seat->next = NULL;
    seat->at = seats->last;
    *seats->last = seat;
    seats->last = &seat->next;
    list_by_group(seats, seat);
    seat->number = seats->taken++;
    seat->due_ns = INT64_MAX;
    put_in_order(seats, seats->count++, seat);
    return true;
}

void seats_remove(struct seats *seats, struct link_seat *seat)
{
    *seat->at = seat->next;
    *(seat->next != NULL ? &seat->next->at : &seats->last) = seat->at;
    unlist(seats, seat);
    struct link_seat *last = seats->due[--seats->count].seat;
    if (last != seat) {
        put_in_order(seats, seat->due_place, last);
    }
}

void seats_free(struct seats *seats)
{
    free(seats->by_group);
}
