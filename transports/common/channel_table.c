// SPDX-License-Identifier: MIT
#include "channel_table.h"

#include <search.h>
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

// --- Search tree ---------------------------------------------------------------------------------

static int compare_names(const void *a, const void *b)
{
    const struct channel_entry *first = a, *second = b;
    return strcmp(first->name, second->name);
}

bool channel_table_add(struct channel_table *table, struct channel_entry *group)
{
    if (tsearch(group, &table->root, compare_names) == NULL) {
        return false;
    }
    table->count++;
    return true;
}

void channel_table_remove(struct channel_table *table, const struct channel_entry *group)
{
    tdelete(group, &table->root, compare_names);
    table->count--;
}

struct channel_entry *channel_table_find(const struct channel_table *table, const char *name)
{
    const struct channel_entry key = {.name = name};
    struct channel_entry *const *found = tfind(&key, &table->root, compare_names);
    return found != NULL ? *found : NULL;
}

static void keep_entry(void *entry)
{
    (void)entry; // the list owns it
}

void channel_table_free(struct channel_table *table)
{
    tdestroy(table->root, keep_entry);
}
