// SPDX-License-Identifier: MIT
// An insertion-ordered hash map ("catalog"), which backs dicts and sets. Insertion order gives all
// members the same iteration order, including a member restored from a snapshot.
#ifndef OBJECTS_CATALOG_H
#define OBJECTS_CATALOG_H

#include "cell.h"
#include "ttl.h"

#define CATALOG_END UINT32_MAX

struct entry {
    union cell key;   // empty: the entry was removed
    union cell value; // empty in a set
    struct lease *lease;
    uint32_t hash;
};

struct catalog {
    struct entry *entries;
    uint32_t *slots;           // hash index of 2 * room slots: entry position + 1, or 0 if free
    uint32_t count;            // number of live entries
    uint32_t first, end, room; // live entries lie in [first, end); `room` is the capacity
};

// Returns the position of a key, or CATALOG_END if the key is absent.
uint32_t catalog_find(const struct catalog *catalog, struct span key);
// The key must not be present already.
struct entry *catalog_add(const struct memory *memory, struct catalog *catalog, struct span key);
// Removes an entry, whose lease must have been ended. Other entries may move; the positions stored
// in their leases are updated.
void catalog_remove(const struct memory *memory, struct catalog *catalog, uint32_t place);
// Removes all entries. Their leases must have been ended.
void catalog_clear(const struct memory *memory, struct catalog *catalog);
// Returns the position of the first live entry at or after `place`, or CATALOG_END.
uint32_t catalog_next(const struct catalog *catalog, uint32_t place);
// Returns the position reached by skipping the first `count` live entries, or CATALOG_END.
uint32_t catalog_skip(const struct catalog *catalog, uint32_t count);

#endif
