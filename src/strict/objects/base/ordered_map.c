// SPDX-License-Identifier: MIT
#include "ordered_map.h"

#include <string.h>

enum { CAPACITY_MIN = 4 };

// --- Hash index: open addressing with linear probing -------------------------------------------

static uint32_t mask_of(const struct ordered_map *map)
{
    return 2 * map->capacity - 1;
}

static void fill_slot(struct ordered_map *map, uint32_t position)
{
    uint32_t mask = mask_of(map), slot = map->entries[position].hash & mask;
    while (map->slots[slot] != 0) {
        slot = (slot + 1) & mask;
    }
    map->slots[slot] = position + 1;
}

// Returns the hash table index that points to entries[position]. That entry must exist.
static uint32_t slot_of(const struct ordered_map *map, uint32_t position)
{
    uint32_t mask = mask_of(map), slot = map->entries[position].hash & mask;
    while (map->slots[slot] != position + 1) {
        slot = (slot + 1) & mask;
    }
    return slot;
}

// Frees a slot of the hash table. Later slots are moved back into the gap if a lookup would
// otherwise stop at the gap and miss them (backward-shift deletion).
static void empty_slot(struct ordered_map *map, uint32_t slot)
{
    uint32_t mask = mask_of(map);
    for (uint32_t next = (slot + 1) & mask; map->slots[next] != 0; next = (next + 1) & mask) {
        uint32_t home = map->entries[map->slots[next] - 1].hash & mask;
        if (((next - home) & mask) >= ((next - slot) & mask)) {
            map->slots[slot] = map->slots[next];
            slot = next;
        }
    }
    map->slots[slot] = 0;
}

// --- Entries -----------------------------------------------------------------------------------

// Rebuilds the map to hold `capacity` entries, closing the gaps left by removed entries.
static void set_capacity(const struct allocator *allocator, struct ordered_map *map,
                         uint32_t capacity)
{
    struct ordered_map to = {.capacity = capacity, .count = map->count};
    to.entries = allocator->resize(allocator->context, NULL, capacity * sizeof *to.entries);
    to.slots = allocator_new(allocator, 2 * capacity * sizeof *to.slots);
    for (uint32_t i = ordered_map_next(map, 0); i != ORDERED_MAP_END;
         i = ordered_map_next(map, i + 1)) {
        struct map_entry *entry = &to.entries[to.end];
        *entry = map->entries[i];
        if (entry->ttl != NULL) {
            entry->ttl->position = to.end;
        }
        fill_slot(&to, to.end++);
    }
    allocator_free(allocator, map->entries);
    allocator_free(allocator, map->slots);
    *map = to;
}

uint32_t ordered_map_find(const struct ordered_map *map, struct span key)
{
    if (map->count == 0) {
        return ORDERED_MAP_END;
    }
    uint32_t mask = mask_of(map), hash = (uint32_t)span_hash(key), position;
    for (uint32_t slot = hash & mask; (position = map->slots[slot]) != 0;
         slot = (slot + 1) & mask) {
        const struct map_entry *entry = &map->entries[position - 1];
        if (entry->hash == hash && span_equal(cell_value(&entry->key), key)) {
            return position - 1;
        }
    }
    return ORDERED_MAP_END;
}

struct map_entry *ordered_map_add(const struct allocator *allocator, struct ordered_map *map,
                                  struct span key)
{
    if (map->end == map->capacity) {
        bool is_dense = map->count >= map->capacity - map->capacity / 4;
        uint32_t capacity = is_dense ? 2 * map->capacity : map->capacity;
        set_capacity(allocator, map, capacity == 0 ? CAPACITY_MIN : capacity);
    }
    struct map_entry *entry = &map->entries[map->end];
    *entry = (struct map_entry){.key = cell_new(allocator, key), .hash = (uint32_t)span_hash(key)};
    fill_slot(map, map->end++);
    map->count++;
    return entry;
}

void ordered_map_remove(const struct allocator *allocator, struct ordered_map *map,
                        uint32_t position)
{
    struct map_entry *entry = &map->entries[position];
    empty_slot(map, slot_of(map, position));
    cell_free(allocator, &entry->key);
    cell_free(allocator, &entry->value);
    map->count--;
    if (position == map->first) {
        uint32_t next = ordered_map_next(map, position);
        map->first = next == ORDERED_MAP_END ? map->end : next;
    }
    if (map->capacity > CAPACITY_MIN && map->count < map->capacity / 4) {
        set_capacity(allocator, map, map->capacity / 2);
    }
}

void ordered_map_clear(const struct allocator *allocator, struct ordered_map *map)
{
    for (uint32_t i = 0; i < map->end; i++) {
        cell_free(allocator, &map->entries[i].key);
        cell_free(allocator, &map->entries[i].value);
    }
    allocator_free(allocator, map->entries);
    allocator_free(allocator, map->slots);
    *map = (struct ordered_map){0};
}

uint32_t ordered_map_next(const struct ordered_map *map, uint32_t position)
{
    position = position < map->first ? map->first : position;
    while (position < map->end && map->entries[position].key.len == 0) {
        position++;
    }
    return position < map->end ? position : ORDERED_MAP_END;
}

uint32_t ordered_map_skip(const struct ordered_map *map, uint32_t count)
{
    uint32_t position = ordered_map_next(map, 0);
    if (map->end - map->first == map->count && position != ORDERED_MAP_END) {
        // The entry array has no gaps, so the position can be computed.
        return ordered_map_next(map, position + count);
    }
    for (; count > 0 && position != ORDERED_MAP_END; count--) {
        position = ordered_map_next(map, position + 1);
    }
    return position;
}
