// SPDX-License-Identifier: MIT
// An insertion-ordered hash map, which backs dicts and sets. Insertion order gives all
// members the same iteration order, including a member restored from a snapshot.
#ifndef OBJECTS_BASE_ORDERED_MAP_H
#define OBJECTS_BASE_ORDERED_MAP_H

#include "cell.h"
#include "ttl.h"

#define ORDERED_MAP_END UINT32_MAX

struct map_entry {
    union cell key;   // the entry's key; an empty key marks a removed entry
    union cell value; // the entry's value; empty if the map backs a set
    struct ttl *ttl;
    uint32_t hash;
};

struct ordered_map {
    struct map_entry *entries;
    // Hash table of 2 * `capacity` slots, each an entry's position + 1, or 0 if free.
    uint32_t *slots;
    uint32_t count; // number of live entries
    // Live entries lie at positions [first, end) of an array of `capacity`.
    uint32_t first, end, capacity;
};

// Returns the position of a key, or ORDERED_MAP_END if the key is absent.
uint32_t ordered_map_find(const struct ordered_map *map, struct span key);
// Appends an entry for a key, which must not be in the map already.
struct map_entry *ordered_map_add(const struct allocator *allocator, struct ordered_map *map,
                                  struct span key);
// Removes an entry. The caller must first stop the entry's TTL timer (ttl_end()). Other entries may
// move; `position` in their TTL timers is updated.
void ordered_map_remove(const struct allocator *allocator, struct ordered_map *map,
                        uint32_t position);
// Removes all entries. The caller must first stop their TTL timers (ttl_end()).
void ordered_map_clear(const struct allocator *allocator, struct ordered_map *map);
// Returns the position of the first live entry at or after `position`, or ORDERED_MAP_END.
uint32_t ordered_map_next(const struct ordered_map *map, uint32_t position);
// Returns the position reached by skipping the first `count` live entries, or ORDERED_MAP_END.
uint32_t ordered_map_skip(const struct ordered_map *map, uint32_t count);

#endif
