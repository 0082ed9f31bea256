// SPDX-License-Identifier: MIT
#include "ordered_map.h"

#include <string.h>

enum { ROOM_MIN = 4 };

// --- Hash index: open addressing with linear probing -------------------------------------------

static uint32_t mask_of(const struct catalog *catalog)
{
    return 2 * catalog->room - 1;
}

static void fill_slot(struct catalog *catalog, uint32_t place)
{
    uint32_t mask = mask_of(catalog), slot = catalog->entries[place].hash & mask;
    while (catalog->slots[slot] != 0) {
        slot = (slot + 1) & mask;
    }
    catalog->slots[slot] = place + 1;
}

// Returns the slot that refers to the entry at position `place`, which must exist.
static uint32_t slot_of(const struct catalog *catalog, uint32_t place)
{
    uint32_t mask = mask_of(catalog), slot = catalog->entries[place].hash & mask;
    while (catalog->slots[slot] != place + 1) {
        slot = (slot + 1) & mask;
    }
    return slot;
}

// Backward-shift deletion: moves up later slots that the hole would make unreachable.
static void empty_slot(struct catalog *catalog, uint32_t slot)
{
    uint32_t mask = mask_of(catalog);
    for (uint32_t next = (slot + 1) & mask; catalog->slots[next] != 0; next = (next + 1) & mask) {
        uint32_t home = catalog->entries[catalog->slots[next] - 1].hash & mask;
        if (((next - home) & mask) >= ((next - slot) & mask)) {
            catalog->slots[slot] = catalog->slots[next];
            slot = next;
        }
    }
    catalog->slots[slot] = 0;
}

// --- Entries -----------------------------------------------------------------------------------

// Rebuilds the map with capacity `room`, closing the gaps left by removed entries.
static void change_room(const struct memory *memory, struct catalog *catalog, uint32_t room)
{
    struct catalog to = {.room = room, .count = catalog->count};
    to.entries = memory->resize(memory->context, NULL, room * sizeof *to.entries);
    to.slots = memory_new(memory, 2 * room * sizeof *to.slots);
    for (uint32_t i = catalog_next(catalog, 0); i != CATALOG_END;
         i = catalog_next(catalog, i + 1)) {
        struct entry *entry = &to.entries[to.end];
        *entry = catalog->entries[i];
        if (entry->lease != NULL) {
            entry->lease->place = to.end;
        }
        fill_slot(&to, to.end++);
    }
    memory_free(memory, catalog->entries);
    memory_free(memory, catalog->slots);
    *catalog = to;
}

uint32_t catalog_find(const struct catalog *catalog, struct span key)
{
    if (catalog->count == 0) {
        return CATALOG_END;
    }
    uint32_t mask = mask_of(catalog), hash = (uint32_t)span_hash(key), place;
    for (uint32_t slot = hash & mask; (place = catalog->slots[slot]) != 0;
         slot = (slot + 1) & mask) {
        const struct entry *entry = &catalog->entries[place - 1];
        if (entry->hash == hash && span_equal(cell_value(&entry->key), key)) {
            return place - 1;
        }
    }
    return CATALOG_END;
}

struct entry *catalog_add(const struct memory *memory, struct catalog *catalog, struct span key)
{
    if (catalog->end == catalog->room) {
        bool is_dense = catalog->count >= catalog->room - catalog->room / 4;
        uint32_t room = is_dense ? 2 * catalog->room : catalog->room;
        change_room(memory, catalog, room == 0 ? ROOM_MIN : room);
    }
    struct entry *entry = &catalog->entries[catalog->end];
    *entry = (struct entry){.key = cell_new(memory, key), .hash = (uint32_t)span_hash(key)};
    fill_slot(catalog, catalog->end++);
    catalog->count++;
    return entry;
}

void catalog_remove(const struct memory *memory, struct catalog *catalog, uint32_t place)
{
    struct entry *entry = &catalog->entries[place];
    empty_slot(catalog, slot_of(catalog, place));
    cell_free(memory, &entry->key);
    cell_free(memory, &entry->value);
    catalog->count--;
    if (place == catalog->first) {
        uint32_t next = catalog_next(catalog, place);
        catalog->first = next == CATALOG_END ? catalog->end : next;
    }
    if (catalog->room > ROOM_MIN && catalog->count < catalog->room / 4) {
        change_room(memory, catalog, catalog->room / 2);
    }
}

void catalog_clear(const struct memory *memory, struct catalog *catalog)
{
    for (uint32_t i = 0; i < catalog->end; i++) {
        cell_free(memory, &catalog->entries[i].key);
        cell_free(memory, &catalog->entries[i].value);
    }
    memory_free(memory, catalog->entries);
    memory_free(memory, catalog->slots);
    *catalog = (struct catalog){0};
}

uint32_t catalog_next(const struct catalog *catalog, uint32_t place)
{
    place = place < catalog->first ? catalog->first : place;
    while (place < catalog->end && catalog->entries[place].key.len == 0) {
        place++;
    }
    return place < catalog->end ? place : CATALOG_END;
}

uint32_t catalog_skip(const struct catalog *catalog, uint32_t count)
{
    uint32_t place = catalog_next(catalog, 0);
    if (catalog->end - catalog->first == catalog->count && place != CATALOG_END) {
        return catalog_next(catalog, place + count); // no gaps, so the position can be computed
    }
    for (; count > 0 && place != CATALOG_END; count--) {
        place = catalog_next(catalog, place + 1);
    }
    return place;
}
