// SPDX-License-Identifier: MIT
// The mutes of a group, one for each name, and how two of them merge (doc/protocol/presence.md).
// The table is separate from the rows, so no change of a row affects a mute, and a mute makes no
// row.
#ifndef PRESENCE_MUTES_MUTE_TABLE_H
#define PRESENCE_MUTES_MUTE_TABLE_H

#include "presence/register.h"

enum {
    MUTES_MAX = 200000, // agents with different limits could not agree
    MUTE_BUCKETS = 32,  // the number of buckets in the digest
    MUTE_SKEW_MS = 2000 // wall clocks that differ by no more count as equal
};

// The result of the last `mute` or `unmute` of a name.
struct mute {
    int64_t stamp_ms; // the time of the command, which orders the mutes of a name (rule MU1)
    int64_t until_ms; // the end by this agent's wall clock, even if it is past; 0: there is none
    uint32_t origin;  // identifies the command, and decides between equal stamps
    bool has_ended;
    bool is_estimated; // the end rests on the wall clock across a restart
};

struct mute_entry {
    uint64_t key; // 0: the entry is unused
    struct mute mute;
    uint32_t next; // the number, from 1, of the next entry in the hash chain or in the unused list
    bool is_pending; // the entry has yet to be sent to the other agents
    char name[REGISTER_NAME_BYTES];
};

// Initialize with zeros, `allocate`, `capacity` and a random `seed`, and call mute_table_advance().
struct mute_table {
    // Returns zeroed memory, or NULL. Most groups have no mute, so the table calls this for its
    // first mute. The caller frees `entries`.
    void *(*allocate)(size_t size);
    // May be NULL. Gets each entry whose mute another agent's command has begun or ended.
    void (*taken)(void *context, const struct mute_entry *entry);
    void *context;
    uint32_t capacity;
    uint64_t seed;

    struct mute_entry *entries; // the first `used` entries exist; some have the key 0
    uint32_t *chains;
    uint32_t used, first_unused;
    uint32_t count, in_force; // the number of mutes, and of those that have not ended
    uint32_t pending, cursor; // the number of pending entries, and where their search starts
    uint32_t pending_buckets; // a bit for each bucket whose entries are all pending
    uint32_t digest[MUTE_BUCKETS];
    uint64_t version; // a counter of the changes
    struct register_time now;
    int64_t due_ms; // no mute ends or is dropped earlier; 0: none ever is
    int64_t swept_ns;
};

// Sets the time, ends the mutes that are due, and drops those that have ended long ago.
void mute_table_advance(struct mute_table *table, struct register_time now);
int64_t mute_table_deadline(const struct mute_table *table);

// Returns the name's mute, which may have ended, or NULL. `key` is register_key() of the name.
const struct mute *mute_table_find(const struct mute_table *table, uint64_t key, const char *name);

// Returns the first entry from `*position`, which starts at 0 and moves past it, or NULL. An entry
// keeps its position.
const struct mute_entry *mute_table_next(const struct mute_table *table, uint32_t *position);

// Whether all these names can be muted. False also if out of memory.
bool mute_table_reserve(struct mute_table *table, const char *const *names, size_t count);

// Mutes the name for that time, or without an end if it is 0. Returns false if there is no room.
bool mute_table_begin(struct mute_table *table, const char *name, int64_t for_ms, uint32_t origin);

// Returns false if the name is not muted.
bool mute_table_end(struct mute_table *table, const char *name, uint32_t origin);

// Takes another agent's mute if it wins, and marks this agent's as pending if that wins. `sent_ms`
// is the time of that agent's wall clock.
void mute_table_merge(struct mute_table *table, const char *name, struct mute mute,
                      int64_t sent_ms);

// Takes a mute that this agent has stored at `written_ms`.
void mute_table_restore(struct mute_table *table, const char *name, struct mute mute,
                        int64_t written_ms);

// Marks all entries as pending in the buckets in which another agent's digest differs. Returns
// false if no bucket differs.
bool mute_table_compare(struct mute_table *table, const uint32_t digest[MUTE_BUCKETS]);

// Returns the next pending entry, or NULL.
const struct mute_entry *mute_table_next_pending(struct mute_table *table);
void mute_table_clear_pending(struct mute_table *table, const struct mute_entry *entry);

static inline bool mute_is_in_force(const struct mute *mute)
{
    return mute != NULL && !mute->has_ended;
}

// Whether all fields are equal, as they are for most names of one command.
bool mute_equals(const struct mute *a, const struct mute *b);

#endif
