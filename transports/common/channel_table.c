// SPDX-License-Identifier: MIT
#include "channel_table.h"

#include <stdint.h>
#include <stdlib.h>
#include <string.h>

struct group **groups_find(struct group **first, const char *name)
{
    struct group **place = first;
    while (*place != NULL && strcmp((*place)->name, name) != 0) {
        place = &(*place)->next;
    }
    return place;
}

void groups_free(struct group **first)
{
    while (*first != NULL) {
        struct group *group = *first;
        *first = group->next;
        free(group);
    }
}

// --- Hash table ----------------------------------------------------------------------------------

enum { ROOM_FIRST = 8 };

// Returns the bucket for a name, by 32-bit FNV-1a.
static struct group **list_of(const struct groups_index *index, const char *name)
{
    uint32_t hash = 2166136261;
    for (; *name != '\0'; name++) {
        hash = (hash ^ (unsigned char)*name) * 16777619;
    }
    return &index->lists[hash % index->room];
}

static void put(const struct groups_index *index, struct group *group)
{
    struct group **list = list_of(index, group->name);
    group->next_alike = *list;
    *list = group;
}

static bool make_room(struct groups_index *index)
{
    struct groups_index old = *index;
    unsigned room = old.room > 0 ? 2 * old.room : ROOM_FIRST;
    struct group **lists = calloc(room, sizeof(struct group *));
    if (lists == NULL) {
        return false;
    }
    index->lists = lists;
    index->room = room;
    for (unsigned i = 0; i < old.room; i++) {
        while (old.lists[i] != NULL) {
            struct group *group = old.lists[i];
            old.lists[i] = group->next_alike;
            put(index, group);
        }
    }
    free(old.lists);
    return true;
}

bool groups_index_add(struct groups_index *index, struct group *group)
{
    if (index->count == index->room && !make_room(index)) {
        return false;
    }
    put(index, group);
    index->count++;
    return true;
}

void groups_index_remove(struct groups_index *index, const struct group *group)
{
    struct group **at = list_of(index, group->name);
    while (*at != group) {
        at = &(*at)->next_alike;
    }
    *at = group->next_alike;
    index->count--;
}

struct group *groups_index_find(const struct groups_index *index, const char *name)
{
    struct group *group = index->room > 0 ? *list_of(index, name) : NULL;
    while (group != NULL && strcmp(group->name, name) != 0) {
        group = group->next_alike;
    }
    return group;
}

void groups_index_free(struct groups_index *index)
{
    free(index->lists);
}
