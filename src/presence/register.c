// SPDX-License-Identifier: MIT
// The register's hash table (see register.h). An entry's position is its index in `entries`, and
// its number is the position plus 1, so that 0 can end a list. A block is BLOCK_ENTRIES consecutive
// entries, which a search can skip as a whole.
#include "register.h"

#include "base/util/hash.h"
#include "base/util/utf8.h"
#include "row_absences.h"

#include <string.h>
#include <sys/param.h>

enum { BLOCK_ENTRIES = 256 };

// For each block, `oldest` caches the number, from 1, of the entry to drop first, or one of these
// two values. A flood of new names would otherwise cost a search of the whole register for each.
#define OLDEST_UNKNOWN 0
#define OLDEST_NONE UINT32_MAX

// --- The table -----------------------------------------------------------------------------------

size_t register_size(uint32_t capacity)
{
    return capacity * (sizeof(struct register_entry) + sizeof(uint32_t) + sizeof(uint8_t)) +
           (capacity / BLOCK_ENTRIES + 1) * (sizeof(uint64_t) + sizeof(uint32_t));
}

void register_init(struct name_register *names, void *memory, uint32_t capacity, uint64_t seed,
                   const struct register_ops *ops, void *context)
{
    *names = (struct name_register){
        .ops = ops, .context = context, .entries = memory, .capacity = capacity, .seed = seed};
    names->versions = (uint64_t *)(names->entries + capacity);
    names->buckets = (uint32_t *)(names->versions + capacity / BLOCK_ENTRIES + 1);
    names->oldest = names->buckets + capacity;
    names->pending_bits = (uint8_t *)(names->oldest + capacity / BLOCK_ENTRIES + 1);
}

// Brokers close the connection of a client that has these characters in a topic.
static bool is_forbidden_in_name(uint32_t code)
{
    bool is_control = code < 0x20 || (code >= 0x7f && code < 0xa0);
    bool is_noncharacter = (code & 0xfffe) == 0xfffe || (code >= 0xfdd0 && code <= 0xfdef);
    return is_control || is_noncharacter;
}

bool register_parse_name(const char *text, size_t len, char name[REGISTER_NAME_BYTES])
{
    if (len == 0 || len >= REGISTER_NAME_BYTES) {
        return false;
    }
    memcpy(name, text, len);
    name[len] = '\0';
    for (size_t at = 0; at < len;) {
        uint32_t code;
        if (utf8_char_len((const uint8_t *)name + at, len - at) == 0) {
            return false;
        }
        at += utf8_decode(name + at, &code);
        if (is_forbidden_in_name(code)) {
            return false;
        }
    }
    return strpbrk(name, "/+#") == NULL;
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

// A NULL `name` matches any entry with the key.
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

void register_touch(struct name_register *names, struct register_entry *entry)
{
    const uint32_t block = position_of(names, entry) / BLOCK_ENTRIES;
    entry->version = names->versions[block] = ++names->version;
    names->oldest[block] = OLDEST_UNKNOWN;
}

uint32_t register_skip_unchanged(const struct name_register *names, uint32_t position,
                                 uint64_t version)
{
    while (position < names->used && names->versions[position / BLOCK_ENTRIES] <= version) {
        position += BLOCK_ENTRIES - position % BLOCK_ENTRIES;
    }
    return MIN(position, names->used);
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
    for (int work = 0; work < PENDING_KINDS; work++) {
        register_clear_pending(names, entry, (enum pending_work)work);
    }
    register_touch(names, entry);
    *entry = (struct register_entry){.next = names->first_unused};
    names->first_unused = position_of(names, entry) + 1;
}

// --- Dropping names ------------------------------------------------------------------------------

static bool may_drop(const struct name_register *names, const struct register_entry *entry)
{
    if (register_awaits_event(names, entry) || name_is_joined(entry->observed.state)) {
        return false;
    }
    if (entry->row.state == NAME_OFFLINE && names->is_kept != NULL) {
        return !names->is_kept(names->context, entry->name);
    }
    return entry->row.state == NAME_OFFLINE || entry->row.state == NAME_FORGOTTEN;
}

bool register_is_outdated(const struct name_register *names, const struct register_entry *entry,
                          int64_t now_ns, int64_t forget_ns)
{
    if (entry->row.state != NAME_OFFLINE || now_ns - entry->ended_ns < forget_ns) {
        return false;
    }
    return may_drop(names, entry);
}

void register_note_dropped(struct name_register *names, const struct register_entry *entry)
{
    names->dropped.count++;
    memcpy(names->dropped.last, entry->name, sizeof entry->name);
}

static bool is_dropped_before(const struct register_entry *entry,
                              const struct register_entry *other)
{
    if (other == NULL) {
        return true;
    }
    if (entry->row.state != other->row.state) {
        return entry->row.state == NAME_FORGOTTEN;
    }
    return entry->ended_ns < other->ended_ns;
}

static struct register_entry *oldest_in_block(const struct name_register *names, uint32_t block)
{
    uint32_t *cached = &names->oldest[block];
    if (*cached == OLDEST_NONE) {
        return NULL;
    }
    if (*cached != OLDEST_UNKNOWN) {
        struct register_entry *entry = &names->entries[*cached - 1];
        if (may_drop(names, entry)) {
            return entry;
        }
    }
    struct register_entry *oldest = NULL;
    uint32_t end = MIN((block + 1) * BLOCK_ENTRIES, names->used);
    for (uint32_t at = block * BLOCK_ENTRIES; at < end; at++) {
        struct register_entry *entry = &names->entries[at];
        if (may_drop(names, entry) && is_dropped_before(entry, oldest)) {
            oldest = entry;
        }
    }
    *cached = oldest != NULL ? position_of(names, oldest) + 1 : OLDEST_NONE;
    return oldest;
}

// Drops a name with its state topic. Returns false if no name may be dropped.
static bool make_room(struct name_register *names)
{
    struct register_entry *oldest = NULL;
    for (uint32_t block = 0; block * BLOCK_ENTRIES < names->used; block++) {
        struct register_entry *entry = oldest_in_block(names, block);
        if (entry != NULL && is_dropped_before(entry, oldest)) {
            oldest = entry;
        }
    }
    if (oldest == NULL) {
        // A name may become droppable without a change of its row, so each refusal clears the cache
        // of one block.
        names->oldest[names->refusals++ % (names->used / BLOCK_ENTRIES + 1)] = OLDEST_UNKNOWN;
        return false;
    }
    struct register_entry cleared = *oldest;
    cleared.row.state = NAME_FORGOTTEN;
    bool may_have_topic =
        oldest->row.state == NAME_OFFLINE || names->pending_bits[position_of(names, oldest)] != 0;
    if (names->is_writer && may_have_topic && !names->ops->write_state(names->context, &cleared)) {
        return false;
    }
    if (oldest->row.state == NAME_OFFLINE) {
        register_note_dropped(names, oldest);
    }
    register_remove(names, oldest);
    return true;
}

bool register_is_full(const struct name_register *names)
{
    return names->first_unused == 0 && names->used == names->capacity;
}

struct register_entry *register_add(struct name_register *names, const char *name)
{
    uint64_t key = register_key(name);
    struct register_entry *entry = find(names, key, name);
    if (entry != NULL) {
        return entry;
    }
    if (register_is_full(names) && !make_room(names)) {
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
    // Rule R9: an age does not come from `since_ms`, because the wall clock may have jumped.
    if (entry->row.state != row->state || entry->row.since_ms != row->since_ms) {
        entry->ended_ns = now.ns;
    }
    if (!absences_end_alike(&entry->row, row)) {
        entry->absence_learned = now;
        entry->has_made_leave = false;
    }
    names->counts[entry->row.state]--;
    names->counts[row->state]++;
    entry->row = *row;
    if (row->is_event_pending) {
        register_mark_pending(names, entry, PENDING_EVENT);
    } else {
        register_clear_pending(names, entry, PENDING_EVENT);
    }
    register_touch(names, entry);
}

struct register_entry *register_restore(struct name_register *names, const char *name,
                                        const struct register_row *row, struct register_time now)
{
    struct register_entry *entry = register_add(names, name);
    if (entry == NULL || entry->row.serial > row->serial) {
        return NULL;
    }
    struct register_row complete = *row;
    absences_merge(&complete, &(struct register_row){0}, false);
    register_set_row(names, entry, &complete, now);
    entry->observed = (struct observation){.deadline_ns = REGISTER_NEVER,
                                           .seen_ms = row->seen_ms,
                                           .for_s = row->for_s,
                                           .state = row->state,
                                           .reason = NAME_EXPIRED};
    if (!name_is_joined(row->state)) {
        entry->observed.state = NAME_OFFLINE;
        entry->observed.reason = row->reason;
    }
    names->heard_ns = now.ns;
    return entry;
}

void register_grant_grace(struct observation *observed, int64_t full_ns, int64_t outage_ns)
{
    // The limit on grace periods lets an agent with an unstable connection still report dead names.
    bool has_grace = observed->missed_timeouts < REGISTER_MISSED_TIMEOUTS_MAX;
    if (observed->deadline_ns == REGISTER_NEVER) {
        observed->deadline_ns = full_ns;
    } else if (has_grace) {
        observed->deadline_ns = MAX(observed->deadline_ns, full_ns);
    } else {
        observed->deadline_ns += outage_ns;
    }
    if (has_grace) {
        observed->missed_timeouts++;
    }
}

bool observation_has_due_time(const struct observation *observed)
{
    if (observed->state != NAME_ASLEEP || observed->deadline_ns == REGISTER_NEVER) {
        return false;
    }
    return observed->missed_timeouts == 0 && observed->reason == NAME_EXPIRED;
}

// --- Pending work --------------------------------------------------------------------------------

bool register_is_pending(const struct name_register *names, const struct register_entry *entry,
                         enum pending_work work)
{
    return (names->pending_bits[position_of(names, entry)] & 1U << work) != 0;
}

void register_mark_pending(struct name_register *names, const struct register_entry *entry,
                           enum pending_work work)
{
    if (entry->row.state != NAME_UNKNOWN || work == PENDING_REVIEW) {
        names->pending[work] += !register_is_pending(names, entry, work);
        names->pending_bits[position_of(names, entry)] |= (uint8_t)(1U << work);
    }
}

void register_clear_pending(struct name_register *names, const struct register_entry *entry,
                            enum pending_work work)
{
    names->pending[work] -= register_is_pending(names, entry, work);
    names->pending_bits[position_of(names, entry)] &= (uint8_t) ~(1U << work);
}

struct register_entry *register_next_pending(struct name_register *names, enum pending_work work)
{
    uint32_t at = names->cursors[work];
    while (at == names->used || (names->pending_bits[at] & 1U << work) == 0) {
        at = at == names->used ? 0 : at + 1;
    }
    names->cursors[work] = at + 1;
    return &names->entries[at];
}

// --- Text ----------------------------------------------------------------------------------------

static const char *const state_texts[NAME_STATES] = {"unknown", "online", "asleep", "offline",
                                                     "forgotten"};
static const char *const reason_texts[NAME_REASONS] = {"new",     "returned", "left",     "lost",
                                                       "expired", "deaf",     "unhealthy"};

static int find_text(const char *const *texts, int count, const char *text)
{
    for (int i = 0; i < count; i++) {
        if (strcmp(texts[i], text) == 0) {
            return i;
        }
    }
    return -1;
}

const char *name_state_text(enum name_state state)
{
    return state_texts[state];
}

const char *name_reason_text(enum name_reason reason)
{
    return reason_texts[reason];
}

int name_state_parse(const char *text)
{
    return find_text(state_texts, NAME_STATES, text);
}

int name_reason_parse(const char *text)
{
    return find_text(reason_texts, NAME_REASONS, text);
}
