// SPDX-License-Identifier: MIT
#include "register.h"

#include "util/hash.h"
#include "util/time_units.h"

#include <string.h>
#include <sys/param.h>

enum {
    GRACES_MAX = 2,
    DROPS_MAX = 256, // in one call, which keeps the call short
    BLOCK_ENTRIES = 256,
};

// `oldest` caches an entry's number, from 1, or one of these. A flood of new names would otherwise
// cost a search of the whole register for each.
#define OLDEST_UNKNOWN 0
#define OLDEST_NONE UINT32_MAX

#define AGE_MAX_MS (MS_PER_S * 86400 * 365) // above any `forget`

// --- The table -----------------------------------------------------------------------------------

size_t register_size(uint32_t capacity)
{
    return capacity * (sizeof(struct register_entry) + sizeof(uint32_t)) +
           (capacity / BLOCK_ENTRIES + 1) * sizeof(uint32_t);
}

void register_init(struct name_register *names, void *memory, uint32_t capacity, uint64_t seed,
                   const struct register_ops *ops, void *context)
{
    *names = (struct name_register){
        .ops = ops, .context = context, .entries = memory, .capacity = capacity, .seed = seed};
    names->buckets = (uint32_t *)(names->entries + capacity);
    names->oldest = names->buckets + capacity;
}

uint64_t register_key(const char *name)
{
    uint64_t key = murmur_mix(fnv1a_text(name)) & ~(uint64_t)REGISTER_KEY_FLAGS;
    return key != 0 ? key : REGISTER_KEY_FLAGS + 1;
}

static uint32_t *bucket_of(const struct name_register *names, uint64_t key)
{
    return &names->buckets[splitmix_mix(key ^ names->seed) % names->capacity];
}

static uint32_t position_of(const struct name_register *names, const struct register_entry *entry)
{
    return (uint32_t)(entry - names->entries);
}

// A NULL `name` matches any.
static struct register_entry *find(const struct name_register *names, uint64_t key,
                                   const char *name)
{
    for (uint32_t at = *bucket_of(names, key); at != 0; at = names->entries[at - 1].next) {
        struct register_entry *entry = &names->entries[at - 1];
        if (entry->key == key && (name == NULL || strcmp(entry->name, name) == 0)) {
            return entry;
        }
    }
    return NULL;
}

struct register_entry *register_find(const struct name_register *names, const char *name)
{
    return find(names, register_key(name), name);
}

struct register_entry *register_find_key(const struct name_register *names, uint64_t key)
{
    return find(names, key & ~(uint64_t)REGISTER_KEY_FLAGS, NULL);
}

struct register_entry *register_next(const struct name_register *names,
                                     const struct register_entry *entry)
{
    for (uint32_t at = entry != NULL ? position_of(names, entry) + 1 : 0; at < names->used; at++) {
        if (names->entries[at].key != 0) {
            return &names->entries[at];
        }
    }
    return NULL;
}

static void note_change(struct name_register *names, struct register_entry *entry)
{
    entry->version = ++names->version;
    names->oldest[position_of(names, entry) / BLOCK_ENTRIES] = OLDEST_UNKNOWN;
}

void register_remove(struct name_register *names, struct register_entry *entry)
{
    uint32_t *link = bucket_of(names, entry->key);
    while (&names->entries[*link - 1] != entry) {
        link = &names->entries[*link - 1].next;
    }
    *link = entry->next;
    names->ops->drop(names->context, entry);
    names->counts[entry->row.state]--;
    names->first_serial = MAX(names->first_serial, entry->row.serial);
    register_owe_state(names, entry, false);
    note_change(names, entry);
    *entry = (struct register_entry){.next = names->first_unused};
    names->first_unused = position_of(names, entry) + 1;
}

// --- Dropping names ------------------------------------------------------------------------------

static bool may_drop(const struct name_register *names, const struct register_entry *entry)
{
    if (entry->row.owes_event || name_is_joined(entry->observed.state)) {
        return false;
    }
    if (entry->row.state == NAME_OFFLINE && names->is_kept != NULL) {
        return !names->is_kept(names->context, entry->name);
    }
    return entry->row.state == NAME_OFFLINE || entry->row.state == NAME_FORGOTTEN;
}

static struct register_entry *oldest_in_block(const struct name_register *names, uint32_t block)
{
    uint32_t *cached = &names->oldest[block];
    if (*cached == OLDEST_NONE) {
        return NULL;
    }
    if (*cached != OLDEST_UNKNOWN && may_drop(names, &names->entries[*cached - 1])) {
        return &names->entries[*cached - 1];
    }
    struct register_entry *oldest = NULL;
    uint32_t end = MIN((block + 1) * BLOCK_ENTRIES, names->used);
    for (uint32_t at = block * BLOCK_ENTRIES; at < end; at++) {
        struct register_entry *entry = &names->entries[at];
        if (may_drop(names, entry) && (oldest == NULL || entry->ended_ns < oldest->ended_ns)) {
            oldest = entry;
        }
    }
    *cached = oldest != NULL ? position_of(names, oldest) + 1 : OLDEST_NONE;
    return oldest;
}

// Drops the oldest offline name with its state topic, if it has ended by `ended_ns`.
static bool drop_oldest(struct name_register *names, int64_t ended_ns)
{
    struct register_entry *oldest = NULL;
    for (uint32_t block = 0; block * BLOCK_ENTRIES < names->used; block++) {
        struct register_entry *entry = oldest_in_block(names, block);
        if (entry != NULL && entry->ended_ns <= ended_ns) {
            oldest = entry;
            ended_ns = entry->ended_ns;
        }
    }
    if (oldest == NULL) {
        return false;
    }
    struct register_entry cleared = *oldest;
    cleared.row.state = NAME_FORGOTTEN;
    if (names->is_writer && !names->ops->write_state(names->context, &cleared)) {
        return false;
    }
    register_remove(names, oldest);
    return true;
}

void register_drop_old(struct name_register *names, int64_t now_ns, int64_t forget_ns)
{
    // An observation may have ended since a block was searched.
    memset(names->oldest, OLDEST_UNKNOWN, (names->used / BLOCK_ENTRIES + 1) * sizeof(uint32_t));
    int count = 0;
    while (count < DROPS_MAX && drop_oldest(names, now_ns - forget_ns)) {
        count++;
    }
}

struct register_entry *register_add(struct name_register *names, const char *name)
{
    uint64_t key = register_key(name);
    struct register_entry *entry = find(names, key, name);
    if (entry != NULL) {
        return entry;
    }
    bool is_full = names->first_unused == 0 && names->used == names->capacity;
    if (is_full && !drop_oldest(names, REGISTER_NEVER)) {
        return NULL;
    }
    uint32_t number = names->first_unused != 0 ? names->first_unused : ++names->used;
    uint32_t *bucket = bucket_of(names, key);
    entry = &names->entries[number - 1];
    names->first_unused = entry->next;
    *entry = (struct register_entry){
        .key = key, .next = *bucket, .observed.deadline_ns = REGISTER_NEVER};
    memcpy(entry->name, name, strnlen(name, sizeof entry->name - 1));
    *bucket = number;
    names->counts[NAME_UNKNOWN]++;
    return entry;
}

// --- Rows and timeouts ---------------------------------------------------------------------------

void register_set_row(struct name_register *names, struct register_entry *entry,
                      const struct register_row *row, struct register_time now)
{
    // Only the wall clock knows the age of a row that is older than this process.
    if (entry->row.state == NAME_UNKNOWN) {
        entry->ended_ns = now.ns - MIN(MAX(now.ms - row->since_ms, 0), AGE_MAX_MS) * NS_PER_MS;
    } else if (entry->row.since_ms != row->since_ms) {
        entry->ended_ns = now.ns;
    }
    names->counts[entry->row.state]--;
    names->counts[row->state]++;
    entry->row = *row;
    note_change(names, entry);
}

struct register_entry *register_restore(struct name_register *names, const char *name,
                                        const struct register_row *row, struct register_time now)
{
    struct register_entry *entry = register_add(names, name);
    if (entry == NULL || entry->row.serial > row->serial) {
        return NULL;
    }
    register_set_row(names, entry, row, now);
    entry->observed = (struct observation){.deadline_ns = REGISTER_NEVER,
                                           .seen_ms = row->seen_ms,
                                           .session = row->session,
                                           .for_s = row->for_s,
                                           .state = row->state,
                                           .reason = NAME_EXPIRED};
    if (!name_is_joined(row->state)) {
        entry->observed.state = NAME_OFFLINE;
    }
    return entry;
}

void register_excuse(struct observation *observed, int64_t full_ns, int64_t outage_ns)
{
    // The limit lets an agent with an unsteady connection still report the dead.
    if (observed->graces < GRACES_MAX) {
        observed->graces++;
        observed->deadline_ns = full_ns;
    } else if (observed->deadline_ns != REGISTER_NEVER) {
        observed->deadline_ns += outage_ns;
    }
}

// --- State topics --------------------------------------------------------------------------------

void register_owe_state(struct name_register *names, struct register_entry *entry, bool owes)
{
    names->owed_states -= entry->owes_state;
    entry->owes_state = owes && entry->row.state != NAME_UNKNOWN;
    names->owed_states += entry->owes_state;
}

void register_owe_all_states(struct name_register *names)
{
    FOR_ENTRIES (entry, names) {
        register_owe_state(names, entry, true);
    }
}

void register_write_states(struct name_register *names, int limit)
{
    while (names->is_writer && names->owed_states > 0 && limit > 0) {
        struct register_entry *entry = &names->entries[names->state_cursor];
        if (entry->owes_state) {
            if (!names->ops->write_state(names->context, entry)) {
                return;
            }
            register_owe_state(names, entry, false);
            limit--;
        }
        names->state_cursor = (names->state_cursor + 1) % names->used;
    }
}

// --- Words ---------------------------------------------------------------------------------------

static const char *const state_words[NAME_STATES] = {"unknown", "online", "asleep", "offline",
                                                     "forgotten"};
static const char *const reason_words[NAME_REASONS] = {"new",     "returned", "left",     "lost",
                                                       "expired", "deaf",     "unhealthy"};

static int find_word(const char *const *words, int count, const char *text)
{
    for (int i = 0; i < count; i++) {
        if (strcmp(words[i], text) == 0) {
            return i;
        }
    }
    return -1;
}

const char *name_state_text(enum name_state state)
{
    return state_words[state];
}

const char *name_reason_text(enum name_reason reason)
{
    return reason_words[reason];
}

int name_state_parse(const char *text)
{
    return find_word(state_words, NAME_STATES, text);
}

int name_reason_parse(const char *text)
{
    return find_word(reason_words, NAME_REASONS, text);
}
