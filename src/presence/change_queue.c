// SPDX-License-Identifier: MIT
#include "change_queue.h"

// --- What the topic says -------------------------------------------------------------------------

bool row_says(const struct register_entry *entry, bool is_joined)
{
    if (entry->row.state == NAME_UNKNOWN || entry->row.is_doubted) {
        return false;
    }
    return name_is_joined(entry->row.state) == is_joined;
}

void publisher_set_row(struct publisher *p, struct register_entry *entry, struct register_row row)
{
    bool is_new_state = row.state != entry->row.state;
    row.serial = MAX(entry->row.serial, p->names.first_serial) + 1;
    register_set_row(&p->names, entry, &row, p->facts.now);
    if (is_new_state) {
        register_owe(&p->names, entry, DEBT_STATE);
    }
}

void row_note_doubt(struct publisher *p, uint64_t key)
{
    struct register_entry *entry = register_find_key(&p->names, key);
    if (entry == NULL) {
        return;
    }
    struct register_row row = entry->row;
    row.is_doubted = true;
    if (!has_flag(key, KEY_QUERY)) {
        row.known_ms = p->facts.now.ms;
    }
    publisher_set_row(p, entry, row);
}

bool change_may_be_outdated(const struct publisher *p, uint64_t key)
{
    return has_flag(key, KEY_REPEAT) && (has_flag(key, KEY_LATE) || !p->facts.is_ordered);
}

void row_note_published(struct publisher *p, uint64_t key, const struct change *change,
                        int64_t known_ms)
{
    struct register_entry *entry = register_find_key(&p->names, key);
    if (entry == NULL) {
        return;
    }
    struct register_row row = entry->row;
    bool is_join = has_flag(key, KEY_JOIN);
    // An event that repeats an unconfirmed row has followed one that this agent has missed.
    bool is_new = row.state == NAME_UNKNOWN || name_is_joined(row.state) != is_join;
    if (is_new || (!entry->member.is_confirmed && !has_flag(key, KEY_QUERY))) {
        row.state = is_join ? NAME_ONLINE : NAME_OFFLINE;
        row.reason = is_join ? NAME_RETURNED : NAME_EXPIRED;
        row.since_ms = change != NULL ? change->time.ms : p->facts.now.ms;
        row.seen_ms = entry->observed.seen_ms;
        row.for_s = 0;
    }
    row.reason = change != NULL ? change->reason : row.reason;
    row.known_ms = known_ms != 0 ? known_ms : p->facts.now.ms;
    row.is_repeat = !has_flag(key, KEY_QUERY) && change_may_be_outdated(p, key);
    row.is_doubted = change != NULL && change->is_crossed;
    // An answer with a date may rest on a row from before an interruption.
    entry->member.is_confirmed = known_ms == 0 && !row.is_repeat;
    publisher_set_row(p, entry, row);
    entry->member.claimed_id = 0;
    entry->member.differs_ns = 0;
}

void publisher_question(struct publisher *p, struct register_entry *entry)
{
    if (entry->member.is_confirmed || !entry->observed.is_present || !row_says(entry, true)) {
        return;
    }
    struct register_row row = entry->row;
    row.is_doubted = true;
    row.known_ms = 0;
    publisher_set_row(p, entry, row);
}

// Returns the member's place, or else the oldest.
static struct early_join *early_join_place(struct publisher *p, uint64_t key)
{
    struct early_join *oldest = p->early_joins;
    for (struct early_join *at = p->early_joins; at < p->early_joins + EARLY_JOINS_MAX; at++) {
        if (is_same_member(at->key, key)) {
            return at;
        }
        oldest = at->until_ns < oldest->until_ns ? at : oldest;
    }
    return oldest;
}

void early_joins_note(struct publisher *p, uint64_t key, bool is_receipt)
{
    if (p->facts.is_ordered) {
        return;
    }
    struct early_join *place = early_join_place(p, key);
    if (is_receipt && (key & REGISTER_KEY_FLAGS) == KEY_JOIN) {
        *place = (struct early_join){key, p->facts.now.ns + RECEIPT_GAPS * p->facts.gap_ns};
    } else if (!has_flag(key, KEY_JOIN) && is_same_member(place->key, key)) {
        place->until_ns = 0;
    }
}

static bool has_early_join(struct publisher *p, const struct register_entry *entry)
{
    if (entry->row.state != NAME_UNKNOWN) {
        return false;
    }
    const struct early_join *place = early_join_place(p, entry->key);
    return is_same_member(place->key, entry->key) && p->facts.now.ns < place->until_ns;
}

// --- What it lacks -------------------------------------------------------------------------------

int changes_find(const struct publisher *p, uint64_t key)
{
    for (int i = 0; i < p->count; i++) {
        if (is_same_member(p->changes[i].key, key)) {
            return i;
        }
    }
    return -1;
}

int changes_match(const struct publisher *p, uint64_t key, uint64_t id)
{
    int position = changes_find(p, key);
    if (position < 0 || p->changes[position].is_join != has_flag(key, KEY_JOIN)) {
        return -1;
    }
    return p->changes[position].id == id || !change_may_be_outdated(p, key) ? position : -1;
}

void changes_remove(struct publisher *p, int position)
{
    p->count--;
    memmove(&p->changes[position], &p->changes[position + 1],
            (size_t)(p->count - position) * sizeof *p->changes);
    if (position < p->batch && --p->batch == 0) {
        p->phase = PHASE_WAITING;
    }
}

void changes_abandon_batch(struct publisher *p)
{
    p->phase = PHASE_WAITING;
    p->batch = 0;
}

bool publisher_will_say(const struct publisher *p, const struct register_entry *entry,
                        bool is_joined)
{
    for (int i = p->count - 1; i >= 0; i--) {
        if (is_same_member(p->changes[i].key, entry->key)) {
            return p->changes[i].is_join == is_joined;
        }
    }
    return row_says(entry, is_joined);
}

void publisher_submit(struct publisher *p, struct register_entry *entry, struct change change)
{
    if (publisher_will_say(p, entry, change.is_join)) {
        return;
    }
    change.key = entry->key | (change.is_join ? KEY_JOIN : 0);
    if (change.is_join && has_early_join(p, entry)) {
        row_note_published(p, change.key, &change, 0);
        return;
    }
    change.key |= p->facts.is_connected ? 0 : KEY_LATE;
    // Take over the identifier of an agent that has seen the change sooner. Its lowest bit is the
    // kind of the change.
    uint64_t claimed_id = entry->member.claimed_id;
    bool is_fresh = change.time.ns - entry->member.claimed_ns < RECEIPT_GAPS * long_gap_ns(p);
    if (claimed_id != 0 && is_fresh && has_flag(claimed_id, KEY_JOIN) == change.is_join) {
        change.id = claimed_id & ~(uint64_t)KEY_JOIN;
        change.key |= KEY_REPEAT;
    }
    entry->member.claimed_id = 0;
    if (p->count == CHANGES_MAX) {
        p->has_overflowed = true;
        changes_remove(p, 0);
    }
    p->changes[p->count++] = change;
}

void publisher_withdraw(struct publisher *p, const struct register_entry *entry)
{
    for (int at = changes_find(p, entry->key); at >= 0; at = changes_find(p, entry->key)) {
        changes_remove(p, at);
    }
}

void publisher_refute(struct publisher *p, const struct register_entry *entry)
{
    int at = changes_find(p, entry->key);
    if (at < 0 || !p->changes[at].is_presumed || has_flag(p->changes[at].key, KEY_REPEAT)) {
        return;
    }
    if (at >= p->batch || p->phase != PHASE_PUBLISHED) {
        changes_remove(p, at);
    }
}
