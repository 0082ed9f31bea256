// SPDX-License-Identifier: MIT
// The list, hash table and binary heap of a link's groups.
#include "group_table.h"

#include "core/base/name.h"

#include <stdlib.h>
#include <string.h>

enum { INITIAL_CAPACITY = 4 };

// --- Hash table by name --------------------------------------------------------------------------

// Returns the group of a channel name: the part before the first slash.
static struct name group_of(const char *channel)
{
    return (struct name){channel, strcspn(channel, "/")};
}

static struct link_group **bucket_of(const struct group_table *table, struct name group)
{
    return &table->by_group[name_hash(group) & (table->capacity - 1)];
}

static void add_to_bucket(const struct group_table *table, struct link_group *handle)
{
    struct link_group **list = bucket_of(table, name_of(handle->group));
    handle->next_in_bucket = *list;
    *list = handle;
}

static void remove_from_bucket(const struct group_table *table, const struct link_group *handle)
{
    struct link_group **at = bucket_of(table, name_of(handle->group));
    while (*at != handle) {
        at = &(*at)->next_in_bucket;
    }
    *at = handle->next_in_bucket;
}

struct link_group *group_table_find(const struct group_table *table, const char *channel)
{
    struct name group = group_of(channel);
    struct link_group *handle = table->capacity > 0 ? *bucket_of(table, group) : NULL;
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

static void put(const struct group_table *table, uint32_t position, struct group_deadline due)
{
    table->due[position] = due;
    due.handle->heap_position = position;
}

static uint32_t sift_up(const struct group_table *table, uint32_t position,
                        struct group_deadline due)
{
    while (position > 0 && is_before(due, table->due[(position - 1) / 2])) {
        put(table, position, table->due[(position - 1) / 2]);
        position = (position - 1) / 2;
    }
    return position;
}

static uint32_t sift_down(const struct group_table *table, uint32_t position,
                          struct group_deadline due)
{
    for (uint32_t child = 2 * position + 1; child < table->count; child = 2 * position + 1) {
        if (child + 1 < table->count && is_before(table->due[child + 1], table->due[child])) {
            child++;
        }
        if (!is_before(table->due[child], due)) {
            break;
        }
        put(table, position, table->due[child]);
        position = child;
    }
    return position;
}

static void put_in_order(const struct group_table *table, uint32_t position,
                         struct link_group *handle)
{
    const struct group_deadline due = {handle->due_ns, handle->number, handle};
    put(table, sift_down(table, sift_up(table, position, due), due), due);
}

void group_table_set_deadline(struct group_table *table, struct link_group *handle, int64_t at_ns)
{
    if (handle->due_ns != at_ns) {
        handle->due_ns = at_ns;
        put_in_order(table, handle->heap_position, handle);
    }
}

struct link_group *group_table_earliest(const struct group_table *table)
{
    return table->count > 0 ? table->due[0].handle : NULL;
}

// --- Adding and removing -------------------------------------------------------------------------

// The hash table and the heap share one allocation.
static bool grow(struct group_table *table)
{
    uint32_t capacity = table->capacity > 0 ? 2 * table->capacity : INITIAL_CAPACITY;
    struct link_group **memory = calloc(capacity, sizeof(struct link_group *) + sizeof *table->due);
    if (memory == NULL) {
        return false;
    }
    if (table->count > 0) {
        memcpy(memory + capacity, table->due, table->count * sizeof *table->due);
    }
    free(table->by_group);
    table->by_group = memory;
    table->due = (void *)(memory + capacity);
    table->capacity = capacity;
    for (struct link_group *handle = table->first; handle != NULL; handle = handle->next) {
        add_to_bucket(table, handle);
    }
    return true;
}

bool group_table_add(struct group_table *table, struct link_group *handle)
{
    if (table->count == table->capacity && !grow(table)) {
        return false;
    }
    handle->next = NULL;
    handle->at = table->last;
    *table->last = handle;
    table->last = &handle->next;
    add_to_bucket(table, handle);
    handle->number = table->added++;
    handle->due_ns = INT64_MAX;
    put_in_order(table, table->count++, handle);
    return true;
}

void group_table_remove(struct group_table *table, struct link_group *handle)
{
    *handle->at = handle->next;
    *(handle->next != NULL ? &handle->next->at : &table->last) = handle->at;
    remove_from_bucket(table, handle);
    struct link_group *last = table->due[--table->count].handle;
    if (last != handle) {
        put_in_order(table, handle->heap_position, last);
    }
}

void group_table_free(struct group_table *table)
{
    free(table->by_group);
}
