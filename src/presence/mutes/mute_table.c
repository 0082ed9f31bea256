// SPDX-License-Identifier: MIT
// Rules MU1 to MU4. A chain is a list of the hash table, and a bucket is a part of the digest. A
// sweep ends and drops the mutes that are due, and moves their ends after a step: a jump of the
// wall clock.
#include "mute_table.h"

#include "base/util/hash.h"
#include "base/util/time_units.h"

#include <string.h>
#include <sys/param.h>

#define DAY_MS (86400 * MS_PER_S)
#define KEEP_MS (30 * DAY_MS)            // an ended mute is kept this long (rule MU4)
#define SWEEP_PAUSE_NS (250 * NS_PER_MS) // a sweep visits every entry

// --- Entries -------------------------------------------------------------------------------------

static uint32_t *chain_of(const struct mute_table *table, uint64_t key)
{
    return &table->chains[splitmix_mix(key ^ table->seed) % table->capacity];
}

static unsigned bucket_of(const struct mute_entry *entry)
{
    return (unsigned)(entry->key >> 32) % MUTE_BUCKETS;
}

static struct mute_entry *find(const struct mute_table *table, uint64_t key, const char *name)
{
    if (table->count == 0) {
        return NULL;
    }
    for (uint32_t at = *chain_of(table, key); at != 0; at = table->entries[at - 1].next) {
        struct mute_entry *entry = &table->entries[at - 1];
        if (entry->key == key && strcmp(entry->name, name) == 0) {
            return entry;
        }
    }
    return NULL;
}

const struct mute *mute_table_find(const struct mute_table *table, uint64_t key, const char *name)
{
    const struct mute_entry *entry = find(table, key, name);
    return entry != NULL ? &entry->mute : NULL;
}

const struct mute_entry *mute_table_next(const struct mute_table *table, uint32_t *position)
{
    while (*position < table->used) {
        const struct mute_entry *entry = &table->entries[(*position)++];
        if (entry->key != 0) {
            return entry;
        }
    }
    return NULL;
}

static bool has_room(struct mute_table *table, size_t count)
{
    if (table->entries == NULL) {
        table->entries =
            table->allocate(table->capacity * (sizeof *table->entries + sizeof *table->chains));
        if (table->entries == NULL) {
            return false;
        }
        table->chains = (uint32_t *)(table->entries + table->capacity);
    }
    return count <= table->capacity - table->count;
}

// Returns a new entry whose mute loses to any other, or NULL.
static struct mute_entry *add(struct mute_table *table, const char *name)
{
    if (!has_room(table, 1)) {
        return NULL;
    }
    const uint64_t key = register_key(name);
    const uint32_t number = table->first_unused != 0 ? table->first_unused : ++table->used;
    uint32_t *chain = chain_of(table, key);
    struct mute_entry *entry = &table->entries[number - 1];
    table->first_unused = entry->next;
    *entry = (struct mute_entry){.key = key, .mute.has_ended = true, .next = *chain};
    memcpy(entry->name, name, strnlen(name, sizeof entry->name - 1));
    *chain = number;
    table->count++;
    table->pending_buckets &= ~(1U << bucket_of(entry));
    return entry;
}

// Rule MU5: returns the entry's part of the digest. Ended mutes count too, since an agent's next
// command must exceed their stamps.
static uint32_t hash_of(const struct mute_entry *entry)
{
    const struct mute *mute = &entry->mute;
    if (mute->stamp_ms == 0) {
        return 0;
    }
    const uint64_t identity = splitmix_mix((uint64_t)mute->stamp_ms) + mute->origin;
    const uint64_t flags = 2U * mute->has_ended + mute->is_estimated;
    return (uint32_t)splitmix_mix(splitmix_mix(identity) + entry->key + flags);
}

static void drop(struct mute_table *table, struct mute_entry *entry)
{
    uint32_t *link = chain_of(table, entry->key);
    while (&table->entries[*link - 1] != entry) {
        link = &table->entries[*link - 1].next;
    }
    const uint32_t number = *link;
    *link = entry->next;
    mute_table_clear_pending(table, entry);
    table->digest[bucket_of(entry)] -= hash_of(entry);
    *entry = (struct mute_entry){.next = table->first_unused};
    table->first_unused = number;
    table->count--;
    table->version++;
}

static void note_due(struct mute_table *table, const struct mute *mute)
{
    if (mute->until_ms == 0) {
        return;
    }
    const int64_t due_ms = mute->until_ms + (mute->has_ended ? KEEP_MS : 0);
    if (table->due_ms == 0 || due_ms < table->due_ms) {
        table->due_ms = due_ms;
    }
}

static void set(struct mute_table *table, struct mute_entry *entry, struct mute mute)
{
    uint32_t *sum = &table->digest[bucket_of(entry)];
    *sum -= hash_of(entry);
    table->in_force -= !entry->mute.has_ended;
    entry->mute = mute;
    *sum += hash_of(entry);
    table->in_force += !mute.has_ended;
    note_due(table, &mute);
    table->version++;
}

bool mute_equals(const struct mute *a, const struct mute *b)
{
    if (a->stamp_ms != b->stamp_ms || a->origin != b->origin || a->until_ms != b->until_ms) {
        return false;
    }
    return a->has_ended == b->has_ended && a->is_estimated == b->is_estimated;
}

// --- Pending entries -----------------------------------------------------------------------------

static void mark_pending(struct mute_table *table, struct mute_entry *entry)
{
    table->pending += !entry->is_pending;
    entry->is_pending = true;
}

void mute_table_clear_pending(struct mute_table *table, const struct mute_entry *entry)
{
    table->pending -= entry->is_pending;
    table->pending_buckets &= ~(1U << bucket_of(entry));
    table->entries[entry - table->entries].is_pending = false;
}

const struct mute_entry *mute_table_next_pending(struct mute_table *table)
{
    if (table->pending == 0) {
        return NULL;
    }
    while (!table->entries[table->cursor].is_pending) {
        table->cursor = (table->cursor + 1) % table->used;
    }
    return &table->entries[table->cursor];
}

bool mute_table_compare(struct mute_table *table, const uint32_t digest[MUTE_BUCKETS])
{
    uint32_t differing = 0;
    for (unsigned i = 0; i < MUTE_BUCKETS; i++) {
        differing |= (uint32_t)(digest[i] != table->digest[i]) << i;
    }
    // The requests of many agents that start together cost one visit of the entries.
    const uint32_t fresh = differing & ~table->pending_buckets;
    for (uint32_t at = 0; fresh != 0 && at < table->used; at++) {
        struct mute_entry *entry = &table->entries[at];
        if (entry->key != 0 && (fresh & 1U << bucket_of(entry)) != 0) {
            mark_pending(table, entry);
        }
    }
    table->pending_buckets |= differing;
    return differing != 0;
}

// --- Time ----------------------------------------------------------------------------------------

static void shift(struct mute *mute, int64_t by_ms)
{
    if (mute->until_ms != 0) {
        mute->until_ms = MAX(MIN(mute->until_ms + by_ms, REGISTER_TIME_MAX_MS), 1);
    }
}

static bool is_due(const struct mute_table *table, const struct mute *mute)
{
    return mute->until_ms != 0 && mute->until_ms <= table->now.ms;
}

// Rule MU4: an ended mute is kept for 30 days.
static bool is_outdated(const struct mute_table *table, const struct mute *mute)
{
    return mute->has_ended && table->now.ms - mute->until_ms >= KEEP_MS;
}

static void sweep(struct mute_table *table, int64_t step_ms)
{
    table->swept_ns = table->now.ns;
    table->due_ms = 0;
    for (uint32_t at = 0; at < table->used; at++) {
        struct mute_entry *entry = &table->entries[at];
        if (entry->key == 0) {
            continue;
        }
        struct mute mute = entry->mute;
        // Rule MU3: a step forward may be the time for which a device without a real-time clock was
        // off.
        if (step_ms < 0 || !mute.is_estimated || mute.has_ended) {
            shift(&mute, step_ms);
        }
        mute.has_ended |= is_due(table, &mute);
        if (!mute_equals(&mute, &entry->mute)) {
            set(table, entry, mute);
        }
        if (is_outdated(table, &mute)) {
            drop(table, entry);
        } else {
            note_due(table, &mute);
        }
    }
}

int64_t mute_table_deadline(const struct mute_table *table)
{
    if (table->due_ms == 0) {
        return REGISTER_NEVER;
    }
    const int64_t left_ms = MAX(MIN(table->due_ms - table->now.ms, KEEP_MS), 0);
    return MAX(table->now.ns + left_ms * NS_PER_MS, table->swept_ns + SWEEP_PAUSE_NS);
}

void mute_table_advance(struct mute_table *table, struct register_time now)
{
    const int64_t step_ms = now.ms - table->now.ms - (now.ns - table->now.ns) / NS_PER_MS;
    table->now = now;
    // Rule MU3: a step of the wall clock changes no length that an agent has counted.
    if (time_distance(step_ms, 0) > MUTE_SKEW_MS) {
        sweep(table, step_ms);
    } else if (now.ns >= mute_table_deadline(table)) {
        sweep(table, 0);
    }
}

// --- Commands ------------------------------------------------------------------------------------

bool mute_table_reserve(struct mute_table *table, const char *const *names, size_t count)
{
    size_t lacking = 0;
    for (size_t i = 0; i < count; i++) {
        lacking += find(table, register_key(names[i]), names[i]) == NULL;
    }
    return has_room(table, lacking);
}

// Rule MU1: a command wins over all that this agent knows, whatever the clock says.
static void command(struct mute_table *table, struct mute_entry *entry, struct mute mute)
{
    mute.stamp_ms = MIN(MAX(table->now.ms, entry->mute.stamp_ms + 1), REGISTER_TIME_MAX_MS);
    set(table, entry, mute);
    mark_pending(table, entry);
}

bool mute_table_begin(struct mute_table *table, const char *name, int64_t for_ms, uint32_t origin)
{
    struct mute_entry *entry = find(table, register_key(name), name);
    if (entry == NULL) {
        entry = add(table, name);
    }
    if (entry == NULL) {
        return false;
    }
    struct mute mute = {.origin = origin, .until_ms = for_ms};
    shift(&mute, table->now.ms);
    command(table, entry, mute);
    return true;
}

bool mute_table_end(struct mute_table *table, const char *name, uint32_t origin)
{
    struct mute_entry *entry = find(table, register_key(name), name);
    if (entry == NULL || entry->mute.has_ended) {
        return false;
    }
    command(table, entry,
            (struct mute){.origin = origin, .until_ms = MAX(table->now.ms, 1), .has_ended = true});
    return true;
}

// --- Merging -------------------------------------------------------------------------------------

// Rule MU2: orders two mutes of a name. The result is positive if `a` wins, and negative if `b`
// does.
static int compare(const struct mute *a, const struct mute *b)
{
    if (a->stamp_ms != b->stamp_ms) {
        return a->stamp_ms > b->stamp_ms ? 1 : -1;
    }
    if (a->origin != b->origin) {
        return a->origin > b->origin ? 1 : -1;
    }
    // One agent that restarts with a wrong clock must not end the mute for all.
    if (a->is_estimated != b->is_estimated) {
        return b->is_estimated - a->is_estimated;
    }
    return a->has_ended - b->has_ended;
}

static void take(struct mute_table *table, const char *name, struct mute mute)
{
    struct mute_entry *entry = find(table, register_key(name), name);
    mute.has_ended |= is_due(table, &mute);
    if (mute.has_ended) {
        mute.until_ms = MAX(MIN(mute.until_ms, table->now.ms), 1);
    }
    if (entry == NULL && !is_outdated(table, &mute)) {
        entry = add(table, name);
    }
    if (entry == NULL) {
        return;
    }
    const int order = compare(&mute, &entry->mute);
    if (order < 0) {
        mark_pending(table, entry);
        return;
    }
    // Rule MU5: the other agents have received the same message.
    mute_table_clear_pending(table, entry);
    if (order == 0) {
        return;
    }
    const bool is_command =
        mute.stamp_ms != entry->mute.stamp_ms || mute.origin != entry->mute.origin;
    const bool stays_ended = mute.has_ended && entry->mute.has_ended;
    set(table, entry, mute);
    if (is_command && !stays_ended && table->taken != NULL) {
        table->taken(table->context, entry);
    }
}

void mute_table_merge(struct mute_table *table, const char *name, struct mute mute, int64_t sent_ms)
{
    // Rule MU3: between clocks that differ, the remaining time counts.
    if (time_distance(table->now.ms, sent_ms) > MUTE_SKEW_MS) {
        shift(&mute, table->now.ms - sent_ms);
    }
    take(table, name, mute);
}

void mute_table_restore(struct mute_table *table, const char *name, struct mute mute,
                        int64_t written_ms)
{
    mute.is_estimated |= !mute.has_ended && mute.until_ms != 0;
    // Rule MU3: after a clock has gone back, as without a battery, any time may have passed.
    if (table->now.ms < written_ms - MUTE_SKEW_MS) {
        shift(&mute, table->now.ms - written_ms);
        mute.has_ended |= mute.is_estimated;
    }
    take(table, name, mute);
}
