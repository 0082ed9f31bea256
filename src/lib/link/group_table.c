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

static struct link_group **list_of(const struct group_table *group_table, struct name group)
{
    return &group_table->by_group[name_hash(group) & (group_table->capacity - 1)];
}

static void list_by_group(const struct group_table *group_table, struct link_group *handle)
{
    struct link_group **list = list_of(group_table, name_of(handle->group));
    handle->next_in_bucket = *list;
    *list = handle;
}

static void unlist(const struct group_table *group_table, const struct link_group *handle)
{
    struct link_group **at = list_of(group_table, name_of(handle->group));
    while (*at != handle) {
        at = &(*at)->next_in_bucket;
    }
    *at = handle->next_in_bucket;
}

struct link_group *group_table_find(const struct group_table *group_table, const char *channel)
{
    struct name group = group_of(channel);
    struct link_group *handle = group_table->capacity > 0 ? *list_of(group_table, group) : NULL;
    while (handle != NULL && !name_equal(name_of(handle->group), group)) {
        handle = handle->next_in_bucket;
    }
    return handle;
}

// --- Heap by deadline ----------------------------------------------------------------------------

static bool is_before(struct group_deadline a, struct group_deadline b)
{
    return a.at_ns != b.at_ns ? a.at_ns < b.at_ns : a.number < b.number;
}

static void put(const struct group_table *group_table, uint32_t place, struct group_deadline due)
{
    group_table->due[place] = due;
    due.handle->heap_position = place;
}

static uint32_t rise(const struct group_table *group_table, uint32_t place,
                     struct group_deadline due)
{
    while (place > 0 && is_before(due, group_table->due[(place - 1) / 2])) {
        put(group_table, place, group_table->due[(place - 1) / 2]);
        place = (place - 1) / 2;
    }
    return place;
}

static uint32_t sink(const struct group_table *group_table, uint32_t place,
                     struct group_deadline due)
{
    for (uint32_t below = 2 * place + 1; below < group_table->count; below = 2 * place + 1) {
        if (below + 1 < group_table->count &&
            is_before(group_table->due[below + 1], group_table->due[below])) {
            below++;
        }
        if (!is_before(group_table->due[below], due)) {
            break;
        }
        put(group_table, place, group_table->due[below]);
        place = below;
    }
    return place;
}

static void put_in_order(const struct group_table *group_table, uint32_t place,
                         struct link_group *handle)
{
    const struct group_deadline due = {handle->due_ns, handle->number, handle};
    put(group_table, sink(group_table, rise(group_table, place, due), due), due);
}

void group_table_set_deadline(struct group_table *group_table, struct link_group *handle,
                              int64_t at_ns)
{
    if (handle->due_ns != at_ns) {
        handle->due_ns = at_ns;
        put_in_order(group_table, handle->heap_position, handle);
    }
}

struct link_group *group_table_earliest(const struct group_table *group_table)
{
    return group_table->count > 0 ? group_table->due[0].handle : NULL;
}

// --- Adding and removing -------------------------------------------------------------------------

// The hash table and the heap share one allocation.
static bool make_room(struct group_table *group_table)
{
    uint32_t capacity = group_table->capacity > 0 ? 2 * group_table->capacity : ROOM_FIRST;
    struct link_group **tables =
        calloc(capacity, sizeof(struct link_group *) + sizeof *group_table->due);
    if (tables == NULL) {
        return false;
    }
    if (group_table->count > 0) {
        memcpy(tables + capacity, group_table->due, group_table->count * sizeof *group_table->due);
    }
    free(group_table->by_group);
    group_table->by_group = tables;
    group_table->due = (void *)(tables + capacity);
    group_table->capacity = capacity;
    for (struct link_group *handle = group_table->first; handle != NULL; handle = handle->next) {
        list_by_group(group_table, handle);
    }
    return true;
}

bool group_table_add(struct group_table *group_table, struct link_group *handle)
{
    if (group_table->count == group_table->capacity && !make_room(group_table)) {
        return false;
    }
    handle->next = NULL;
    handle->at = group_table->last;
    *group_table->last = handle;
    group_table->last = &handle->next;
    list_by_group(group_table, handle);
    handle->number = group_table->added++;
    handle->due_ns = INT64_MAX;
    put_in_order(group_table, group_table->count++, handle);
    return true;
}

void group_table_remove(struct group_table *group_table, struct link_group *handle)
{
    *handle->at = handle->next;
    *(handle->next != NULL ? &handle->next->at : &group_table->last) = handle->at;
    unlist(group_table, handle);
    struct link_group *last = group_table->due[--group_table->count].handle;
    if (last != handle) {
        put_in_order(group_table, handle->heap_position, last);
    }
}

void group_table_free(struct group_table *group_table)
{
    free(group_table->by_group);
}
