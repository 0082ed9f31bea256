// SPDX-License-Identifier: MIT
#include "channel_table.h"
#include "base/util/hash.h"

#include <stdlib.h>
#include <string.h>

struct channel_entry **channel_list_find(struct channel_entry **first, const char *name)
{
    struct channel_entry **position = first;
    while (*position != NULL && strcmp((*position)->name, name) != 0) {
        position = &(*position)->next;
    }
    return position;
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

enum { INITIAL_CAPACITY = 8 };

static struct channel_entry **bucket_of(const struct channel_table *table, const char *name)
{
    return &table->buckets[fnv1a32_text(name) % table->capacity];
}

static void put(const struct channel_table *table, struct channel_entry *group)
{
    struct channel_entry **list = bucket_of(table, group->name);
    group->next_in_bucket = *list;
    *list = group;
}

static bool grow(struct channel_table *table)
{
    struct channel_table old = *table;
    unsigned capacity = old.capacity > 0 ? 2 * old.capacity : INITIAL_CAPACITY;
    struct channel_entry **buckets = calloc(capacity, sizeof(struct channel_entry *));
    if (buckets == NULL) {
        return false;
    }
    table->buckets = buckets;
    table->capacity = capacity;
    for (unsigned i = 0; i < old.capacity; i++) {
        while (old.buckets[i] != NULL) {
            struct channel_entry *group = old.buckets[i];
            old.buckets[i] = group->next_in_bucket;
            put(table, group);
        }
    }
    free(old.buckets);
    return true;
}

bool channel_table_add(struct channel_table *table, struct channel_entry *group)
{
    if (table->count == table->capacity && !grow(table)) {
        return false;
    }
    put(table, group);
    table->count++;
    return true;
}

void channel_table_remove(struct channel_table *table, const struct channel_entry *group)
{
    struct channel_entry **at = bucket_of(table, group->name);
    while (*at != group) {
        at = &(*at)->next_in_bucket;
    }
    *at = group->next_in_bucket;
    table->count--;
}

struct channel_entry *channel_table_find(const struct channel_table *table, const char *name)
{
    struct channel_entry *group = table->capacity > 0 ? *bucket_of(table, name) : NULL;
    while (group != NULL && strcmp(group->name, name) != 0) {
        group = group->next_in_bucket;
    }
    return group;
}

void channel_table_free(struct channel_table *table)
{
    free(table->buckets);
}
