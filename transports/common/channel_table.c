// SPDX-License-Identifier: MIT
#include "channel_table.h"
#include "util/hash.h"

#include <stdlib.h>
#include <string.h>

struct channel_entry **channel_list_find(struct channel_entry **first, const char *name)
{
    struct channel_entry **place = first;
    while (*place != NULL && strcmp((*place)->name, name) != 0) {
        place = &(*place)->next;
    }
    return place;
}

void channel_list_free(struct channel_entry **first)
{
    while (*first != NULL) {
        struct channel_entry *group = *first;
        *first = group->next;
        free(group);
    }
}

// --- Hash table ----------------------------------------------------------------------------------

enum { ROOM_FIRST = 8 };

static struct channel_entry **list_of(const struct channel_table *index, const char *name)
{
    return &index->buckets[fnv1a32_text(name) % index->capacity];
}

static void put(const struct channel_table *index, struct channel_entry *group)
{
    struct channel_entry **list = list_of(index, group->name);
    group->next_in_bucket = *list;
    *list = group;
}

static bool make_room(struct channel_table *index)
{
    struct channel_table old = *index;
    unsigned capacity = old.capacity > 0 ? 2 * old.capacity : ROOM_FIRST;
    struct channel_entry **buckets = calloc(capacity, sizeof(struct channel_entry *));
    if (buckets == NULL) {
        return false;
    }
    index->buckets = buckets;
    index->capacity = capacity;
    for (unsigned i = 0; i < old.capacity; i++) {
        while (old.buckets[i] != NULL) {
            struct channel_entry *group = old.buckets[i];
            old.buckets[i] = group->next_in_bucket;
            put(index, group);
        }
    }
    free(old.buckets);
    return true;
}

bool channel_table_add(struct channel_table *index, struct channel_entry *group)
{
    if (index->count == index->capacity && !make_room(index)) {
        return false;
    }
    put(index, group);
    index->count++;
    return true;
}

void channel_table_remove(struct channel_table *index, const struct channel_entry *group)
{
    struct channel_entry **at = list_of(index, group->name);
    while (*at != group) {
        at = &(*at)->next_in_bucket;
    }
    *at = group->next_in_bucket;
    index->count--;
}

struct channel_entry *channel_table_find(const struct channel_table *index, const char *name)
{
    struct channel_entry *group = index->capacity > 0 ? *list_of(index, name) : NULL;
    while (group != NULL && strcmp(group->name, name) != 0) {
        group = group->next_in_bucket;
    }
    return group;
}

void channel_table_free(struct channel_table *index)
{
    free(index->buckets);
}
