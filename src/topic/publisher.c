// SPDX-License-Identifier: MIT
#include "publisher.h"

#include "util/byte_order.h"
#include "util/hash.h"

#include <string.h>
#include <sys/param.h>

// A key is the hash of a member's name, with flags in the lowest bits.
enum {
    KEY_JOIN = 1,
    KEY_QUERY = 2,  // the change may have been published before the claimant saw it
    KEY_LATE = 4,   // the change has waited through an outage, so the topic may have newer ones
    KEY_REPEAT = 8, // its identifier was claimed before, so a subscriber may drop the event
    KEY_SUMMARY = KEY_JOIN | KEY_QUERY, // without a name: a query about all members together
};

static const char claim_prefix[] = "changes?", receipt_prefix[] = "changes!";

enum {
    PREFIX_BYTES = sizeof claim_prefix - 1,
    NUMBER_BYTES = 8,
    ITEM_BYTES = 2 * NUMBER_BYTES, // a key and an identifier
    MEMBERS_PER_GAP = 32,          // waits grow with the group, as in rule M5
    RECEIPT_GAPS = 2,    // the publisher's time to see a change, publish it and send the receipt
    BATCHES_PER_GAP = 2, // limits the notices of a group in which many members change
    SUMMARY_CHANGES_MIN = 4,
    ACK_POLLS_PER_GAP = 32,
};

struct notice {
    size_t len;
    uint8_t bytes[NOTICE_MAX_BYTES];
};

static bool has_flag(uint64_t key, uint64_t flag)
{
    return (key & flag) != 0;
}

static bool is_same_member(uint64_t a, uint64_t b)
{
    return (a | REGISTER_KEY_FLAGS) == (b | REGISTER_KEY_FLAGS);
}

static bool knows_other(const struct publisher *p)
{
    return p->other[0] != '\0';
}

// The gap in which an agent measures its waits for others. A large group's broker may be slow, and
// every agent that gave up too early would publish all joins again.
static int64_t long_gap_ns(const struct publisher *p)
{
    return p->facts.gap_ns * (1 + p->facts.members / MEMBERS_PER_GAP);
}

uint64_t publisher_new_id(struct publisher *p)
{
    p->seed += SPLITMIX_GAMMA;
    return splitmix_mix(p->seed) << 2 | 2;
}

// --- What the topic says -------------------------------------------------------------------------

static bool says(const struct register_entry *entry, bool is_joined)
{
    if (entry->row.state == NAME_UNKNOWN || entry->row.is_doubted) {
        return false;
    }
    return name_is_joined(entry->row.state) == is_joined;
}

// Whether an earlier process of this agent may have published the name without leaving a row.
static bool may_have_forgotten(const struct publisher *p, const struct register_entry *entry)
{
    return entry->row.state == NAME_UNKNOWN && !p->is_stored;
}

void publisher_set_row(struct publisher *p, struct register_entry *entry, struct register_row row)
{
    bool is_new_state = row.state != entry->row.state;
    row.serial = MAX(entry->row.serial, p->names.first_serial) + 1;
    register_set_row(&p->names, entry, &row, p->facts.now);
    register_owe_state(&p->names, entry, entry->owes_state || is_new_state);
}

static void note_doubt(struct publisher *p, uint64_t key)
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

// Whether a receipt shows the name's last event, whatever this agent has missed before.
static bool confirms(const struct publisher *p, uint64_t key, int64_t date_ms)
{
    // An answer with a date may rest on a row from before an interruption.
    if (has_flag(key, KEY_QUERY)) {
        return date_ms == 0;
    }
    // Newer events may have followed the original of a repeat, if notices were missed.
    if (has_flag(key, KEY_REPEAT)) {
        return p->facts.is_ordered && !has_flag(key, KEY_LATE);
    }
    return true;
}

// `change` is NULL if this agent has not observed it. `known_ms` is an answer's date, or 0.
static void note_published(struct publisher *p, uint64_t key, const struct change *change,
                           int64_t known_ms)
{
    struct register_entry *entry = register_find_key(&p->names, key);
    if (entry == NULL) {
        return;
    }
    struct register_row row = entry->row;
    bool is_join = has_flag(key, KEY_JOIN);
    if (row.state == NAME_UNKNOWN || name_is_joined(row.state) != is_join) {
        row.state = is_join ? NAME_ONLINE : NAME_OFFLINE;
        row.reason = is_join ? NAME_RETURNED : NAME_EXPIRED;
        row.since_ms = change != NULL ? change->time.ms : p->facts.now.ms;
        row.seen_ms = entry->observed.seen_ms;
        row.for_s = 0;
    }
    row.reason = change != NULL ? change->reason : row.reason;
    row.known_ms = known_ms != 0 ? known_ms : p->facts.now.ms;
    // A subscriber may have dropped a repeat, so it proves only what was true at its time.
    if (change != NULL && has_flag(key, KEY_REPEAT)) {
        row.known_ms = MIN(row.known_ms, change->time.ms);
    }
    row.is_doubted = change != NULL && change->is_crossed;
    entry->member.is_confirmed = confirms(p, key, known_ms);
    publisher_set_row(p, entry, row);
    entry->member.claimed_id = 0;
    entry->member.differs_ns = 0;
}

// --- What it lacks -------------------------------------------------------------------------------

// Returns the position of the member's oldest waiting change, or -1.
static int find_change(const struct publisher *p, uint64_t key)
{
    for (int i = 0; i < p->count; i++) {
        if (is_same_member(p->changes[i].key, key)) {
            return i;
        }
    }
    return -1;
}

// Returns the position of the change that an item of another agent's notice stands for, or -1.
static int find_match(const struct publisher *p, uint64_t key, uint64_t id)
{
    int position = find_change(p, key);
    if (position < 0 || p->changes[position].is_join != has_flag(key, KEY_JOIN)) {
        return -1;
    }
    return p->changes[position].id == id || !has_flag(key, KEY_REPEAT) ? position : -1;
}

static void remove_change(struct publisher *p, int position)
{
    p->count--;
    memmove(&p->changes[position], &p->changes[position + 1],
            (size_t)(p->count - position) * sizeof *p->changes);
    if (position < p->batch && --p->batch == 0) {
        p->phase = PHASE_WAITING;
    }
}

static void abandon_batch(struct publisher *p)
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
    return says(entry, is_joined);
}

void publisher_submit(struct publisher *p, struct register_entry *entry, struct change change)
{
    if (publisher_will_say(p, entry, change.is_join)) {
        return;
    }
    change.key = entry->key | (change.is_join ? KEY_JOIN : 0);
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
        remove_change(p, 0);
    }
    p->changes[p->count++] = change;
}

void publisher_withdraw(struct publisher *p, const struct register_entry *entry)
{
    for (int at = find_change(p, entry->key); at >= 0; at = find_change(p, entry->key)) {
        remove_change(p, at);
    }
}

void publisher_note_gone(struct publisher *p, const char *member)
{
    if (strcmp(member, p->other) == 0) {
        p->other[0] = '\0';
        p->owes_receipt = true;
        p->pause_ns = p->facts.now.ns;
    }
}

void publisher_question(struct publisher *p, struct register_entry *entry)
{
    if (entry->member.is_confirmed || !entry->observed.is_present || !says(entry, true)) {
        return;
    }
    struct register_row row = entry->row;
    row.is_doubted = true;
    row.known_ms = 0;
    publisher_set_row(p, entry, row);
}

void publisher_interrupt(struct publisher *p)
{
    abandon_batch(p);
    for (int i = 0; i < p->count; i++) {
        p->changes[i].key |= KEY_LATE | (p->changes[i].id != 0 ? KEY_REPEAT : 0);
    }
    FOR_ENTRIES (entry, &p->names) {
        entry->member.is_confirmed = false;
        entry->member.claimed_id = 0;
    }
    // Another agent may have taken the post, so ask before taking it.
    p->owes_claim |= !knows_other(p);
    p->is_publisher = p->owes_receipt = false;
    p->owes_list = true; // the broker may have lost it
    p->pause_ns = p->facts.now.ns + RECEIPT_GAPS * p->facts.gap_ns;
}

// --- Notices -------------------------------------------------------------------------------------

static void begin_notice(struct notice *notice, const char *prefix)
{
    memcpy(notice->bytes, prefix, PREFIX_BYTES);
    notice->len = PREFIX_BYTES;
}

static void add_number(struct notice *notice, uint64_t number)
{
    be_store(notice->bytes + notice->len, number, NUMBER_BYTES);
    notice->len += NUMBER_BYTES;
}

static void add_item(struct notice *notice, uint64_t key, uint64_t id)
{
    add_number(notice, key);
    add_number(notice, id);
}

// A query or an answer may end with the time of its sender's knowledge. Returns that, or 0.
static int64_t date_of(const uint8_t *items, size_t len)
{
    if (len % ITEM_BYTES != NUMBER_BYTES) {
        return 0;
    }
    uint64_t date_ms = be_load(items + len - NUMBER_BYTES, NUMBER_BYTES);
    return (int64_t)MIN(date_ms, (uint64_t)REGISTER_TIME_MAX_MS);
}

static void send_notice(const struct publisher *p, const struct notice *notice)
{
    if (!p->facts.is_observer) {
        p->ops->tell(p->names.context, notice->bytes, notice->len);
    }
}

static void take_post(struct publisher *p)
{
    p->owes_list |= !p->is_publisher;
    p->is_publisher = !p->facts.is_observer; // other agents would not know of an observer
    p->owes_receipt = p->owes_claim = false;
    p->other[0] = '\0';
}

// Two opposite events that are published at the same time may arrive in either order.
static void note_crossing(struct publisher *p, uint64_t key)
{
    int position = find_change(p, key);
    if (position >= 0 && p->changes[position].id != 0) {
        p->changes[position].is_crossed |= p->changes[position].is_join != has_flag(key, KEY_JOIN);
    }
}

// Leaves a change to another agent's claim, and takes over its identifier for a repeat. Of two
// claims that cross, that of the lower name wins.
static void yield(struct publisher *p, const char *sender, int position, uint64_t id)
{
    if (position < p->batch) {
        if (p->phase == PHASE_PUBLISHED || strcmp(p->facts.self, sender) < 0) {
            return;
        }
        abandon_batch(p);
    }
    p->changes[position].id = id;
    p->changes[position].key |= KEY_REPEAT;
    if (!p->is_publisher && p->phase == PHASE_WAITING) {
        p->pause_ns = p->facts.now.ns + (1 + RECEIPT_GAPS) * long_gap_ns(p);
    }
}

// Whether this agent tells a claimant that the topic has the change of its query. `known_ms` is the
// time of the claimant's own knowledge, or 0 if a restart may have erased that.
static bool may_answer(const struct publisher *p, const char *sender,
                       const struct register_entry *entry, int64_t known_ms)
{
    // Leave the answer to the publisher, unless the query is its own.
    if (knows_other(p) && strcmp(p->other, sender) != 0) {
        return false;
    }
    // Do not answer about a member whose state is about to change.
    if (find_change(p, entry->key) >= 0) {
        return false;
    }
    // Of two agents that remember different events, believe the one with the later event.
    if (known_ms != 0) {
        return entry->row.known_ms > known_ms;
    }
    // After an interruption, a row may lack what the claimant has published and forgotten.
    return entry->member.is_confirmed;
}

// The sum of the keys of all members whose join this agent may confirm.
static uint64_t sum_of_joined(const struct publisher *p, const char *sender, int64_t known_ms,
                              int64_t *oldest_ms)
{
    uint64_t sum = 0;
    FOR_ENTRIES (entry, &p->names) {
        if (says(entry, true) && may_answer(p, sender, entry, known_ms)) {
            sum += entry->key;
            *oldest_ms = MIN(*oldest_ms, entry->row.known_ms);
        }
    }
    return sum;
}

static uint64_t sum_of_present(const struct publisher *p)
{
    uint64_t sum = 0;
    FOR_ENTRIES (entry, &p->names) {
        sum += entry->observed.is_present ? entry->key : 0;
    }
    return sum;
}

static void on_claim(struct publisher *p, const char *sender, const uint8_t *items, size_t len)
{
    struct notice answer;
    const int64_t known_ms = date_of(items, len);
    int64_t oldest_ms = REGISTER_TIME_MAX_MS; // of the rows on which the answer rests
    p->owes_receipt |= p->is_publisher && len == 0;
    begin_notice(&answer, receipt_prefix);
    for (size_t at = 0; at + ITEM_BYTES <= len; at += ITEM_BYTES) {
        uint64_t key = be_load(items + at, NUMBER_BYTES);
        uint64_t id = be_load(items + at + NUMBER_BYTES, NUMBER_BYTES);
        struct register_entry *entry = register_find_key(&p->names, key);
        if (key == KEY_SUMMARY && p->is_publisher &&
            sum_of_joined(p, sender, known_ms, &oldest_ms) == id) {
            add_item(&answer, key, id);
        }
        if (entry == NULL) {
            continue;
        }
        int position = find_match(p, key, id);
        if (position >= 0) {
            yield(p, sender, position, id);
        }
        note_crossing(p, key);
        if (says(entry, has_flag(key, KEY_JOIN))) {
            if (has_flag(key, KEY_QUERY) && may_answer(p, sender, entry, known_ms)) {
                add_item(&answer, key, id);
                oldest_ms = MIN(oldest_ms, entry->row.known_ms);
            }
            continue;
        }
        note_doubt(p, key); // the claimant may publish it and fail before its receipt
        bool is_early = find_change(p, key) < 0 && !has_flag(key, KEY_REPEAT);
        entry->member.claimed_id = is_early ? id | (key & KEY_JOIN) : 0;
        entry->member.claimed_ns = p->facts.now.ns;
    }
    if (answer.len > PREFIX_BYTES) {
        if (known_ms != 0) {
            add_number(&answer, (uint64_t)oldest_ms);
        }
        take_post(p);
        send_notice(p, &answer);
    }
}

static void on_receipt_item(struct publisher *p, uint64_t key, uint64_t id, int64_t known_ms)
{
    const struct register_entry *entry = register_find_key(&p->names, key);
    int position = find_match(p, key, id);
    if (entry == NULL) {
        return;
    }
    // Accept an answer to another agent's query only about an unknown name, since it may rest on
    // older knowledge than this agent has, or has lost in a restart.
    bool is_own = position >= 0 && position < p->batch && p->changes[position].id == id;
    if (has_flag(key, KEY_QUERY) && !is_own && entry->row.state != NAME_UNKNOWN) {
        return;
    }
    if (known_ms != 0 && may_have_forgotten(p, entry)) {
        return;
    }
    // Without a common order, a receipt just after this agent's own may be for an earlier event.
    bool is_sure = p->facts.is_ordered || p->facts.now.ns >= p->unsure_ns || is_own;
    if (position >= 0 && is_sure) {
        note_published(p, key, &p->changes[position], known_ms);
        remove_change(p, position);
        return;
    }
    note_crossing(p, key);
    if (is_sure && !has_flag(key, KEY_REPEAT)) {
        note_published(p, key, NULL, known_ms);
    } else if (!says(entry, has_flag(key, KEY_JOIN))) {
        note_doubt(p, key); // a subscriber may have dropped the event, or have a later one
    }
}

static void on_summary_answer(struct publisher *p, uint64_t sum, int64_t known_ms)
{
    if (sum != sum_of_present(p)) {
        return;
    }
    FOR_ENTRIES (entry, &p->names) {
        if (entry->observed.is_present) {
            on_receipt_item(p, entry->key | KEY_JOIN | KEY_QUERY, 0, known_ms);
        }
    }
}

static void on_receipt(struct publisher *p, const char *sender, const uint8_t *items, size_t len)
{
    bool is_stopping = false;
    for (size_t at = 0; at + ITEM_BYTES <= len; at += ITEM_BYTES) {
        uint64_t key = be_load(items + at, NUMBER_BYTES);
        uint64_t id = be_load(items + at + NUMBER_BYTES, NUMBER_BYTES);
        int64_t known_ms = date_of(items, len);
        if (key == KEY_SUMMARY) {
            on_summary_answer(p, id, known_ms);
        } else {
            on_receipt_item(p, key, id, known_ms);
        }
        is_stopping |= is_same_member(key, register_key(sender)) && !has_flag(key, KEY_JOIN);
    }
    // An agent that reports its own leave does not take the post.
    if (is_stopping) {
        return;
    }
    // Of two receipts that cross, that of the lower name wins.
    bool has_crossed = p->facts.now.ns < p->pause_ns + p->facts.gap_ns;
    p->is_publisher &= has_crossed && strcmp(p->facts.self, sender) < 0;
    p->owes_receipt = false;
    strncpy(p->other, p->is_publisher ? "" : sender, sizeof p->other - 1);
}

void publisher_receive(struct publisher *p, const char *sender, const uint8_t *notice, size_t len)
{
    if (len < PREFIX_BYTES || len > NOTICE_MAX_BYTES) {
        return;
    }
    if (memcmp(notice, claim_prefix, PREFIX_BYTES) == 0) {
        on_claim(p, sender, notice + PREFIX_BYTES, len - PREFIX_BYTES);
    } else if (memcmp(notice, receipt_prefix, PREFIX_BYTES) == 0) {
        on_receipt(p, sender, notice + PREFIX_BYTES, len - PREFIX_BYTES);
    } else {
        return;
    }
    struct register_entry *entry = register_find(&p->names, sender);
    if (entry != NULL && !entry->row.is_agent) {
        struct register_row row = entry->row;
        row.is_agent = true;
        publisher_set_row(p, entry, row);
    }
}

// --- Publishing ----------------------------------------------------------------------------------

static int notice_room(const struct publisher *p)
{
    int bytes = (int)MIN(p->facts.notice_max, NOTICE_MAX_BYTES) - PREFIX_BYTES - NUMBER_BYTES;
    return MAX(bytes / ITEM_BYTES, 1);
}

// A batch has one change of each member. Otherwise another agent could take over the second one's
// identifier, and publish it before the first.
static int batch_size(const struct publisher *p)
{
    int size = 0;
    while (size < MIN(p->count, notice_room(p)) && find_change(p, p->changes[size].key) == size) {
        size++;
    }
    return size;
}

static void assign_ids(struct publisher *p, int count)
{
    for (struct change *change = p->changes; change < p->changes + count; change++) {
        change->id = change->id != 0 ? change->id : publisher_new_id(p);
    }
}

// Whether another agent may have published the change without this agent's knowledge.
static bool is_query(const struct publisher *p, const struct change *change,
                     const struct register_entry *entry)
{
    if (entry == NULL || entry->member.is_confirmed) {
        return false;
    }
    // The publisher does not delay the join of a new name.
    if (entry->row.state == NAME_UNKNOWN) {
        return !p->is_publisher || !change->is_join;
    }
    return !change->is_witnessed || has_flag(change->key, KEY_LATE);
}

static void claim(struct publisher *p)
{
    struct notice notice;
    int64_t known_ms = 0;
    bool is_dated = true;
    bool must_wait = !p->is_publisher; // for rivals and answers
    p->phase = PHASE_CLAIMED;
    p->batch = batch_size(p);
    p->owes_claim = false;
    assign_ids(p, p->batch);
    begin_notice(&notice, claim_prefix);
    for (const struct change *change = p->changes; change < p->changes + p->batch; change++) {
        const struct register_entry *entry = register_find_key(&p->names, change->key);
        uint64_t key = change->key;
        if (is_query(p, change, entry)) {
            key |= KEY_QUERY;
            known_ms = MAX(known_ms, MAX(entry->row.known_ms, 1));
            is_dated &= !may_have_forgotten(p, entry);
            must_wait = true;
        }
        add_item(&notice, key, change->id);
    }
    if (known_ms != 0 && is_dated) {
        add_number(&notice, (uint64_t)known_ms);
    }
    p->pause_ns = p->facts.now.ns + (must_wait ? long_gap_ns(p) : 0);
    send_notice(p, &notice);
}

// Every member receives the notices. A newcomer therefore first asks whether the topic has exactly
// the members that it sees, which takes one item instead of one for each.
static void claim_summary(struct publisher *p)
{
    struct notice notice;
    begin_notice(&notice, claim_prefix);
    add_item(&notice, KEY_SUMMARY, sum_of_present(p));
    if (p->is_stored) {
        add_number(&notice, 1); // as in claim(), for rows without a date
    }
    p->owes_claim = false;
    p->pause_ns = p->facts.now.ns + long_gap_ns(p);
    send_notice(p, &notice);
}

// The rows are in doubt until the acknowledgement, which matters if this agent fails meanwhile.
static void publish(struct publisher *p, int first, int end)
{
    for (int i = first; i < end; i++) {
        note_doubt(p, p->changes[i].key);
        p->ops->publish(p->names.context, &p->changes[i]);
    }
}

// An agent that has vanished unreported during this agent's interruption may have published leaves,
// which it can no longer correct.
static void check_vanished(struct publisher *p, const struct change *change)
{
    const struct register_entry *gone = register_find_key(&p->names, change->key);
    if (gone == NULL || change->is_join) {
        return;
    }
    if (gone->row.is_agent && gone->member.is_missed) {
        FOR_ENTRIES (entry, &p->names) {
            publisher_question(p, entry);
        }
    }
}

static void send_receipt(struct publisher *p)
{
    struct notice notice;
    begin_notice(&notice, receipt_prefix);
    // An empty receipt does not delay the next change.
    p->pause_ns = p->facts.now.ns + (p->batch > 0 ? p->facts.gap_ns / BATCHES_PER_GAP : 0);
    p->unsure_ns = p->facts.now.ns + p->facts.gap_ns;
    while (p->batch > 0) {
        add_item(&notice, p->changes[0].key, p->changes[0].id);
        note_published(p, p->changes[0].key, &p->changes[0], 0);
        check_vanished(p, &p->changes[0]);
        remove_change(p, 0);
    }
    take_post(p);
    send_notice(p, &notice);
}

// Returns when a waiting agent acts. The publisher comes first, and the others in random order.
static int64_t turn_ns(const struct publisher *p)
{
    if (p->count == 0 && !p->owes_receipt && !p->owes_claim) {
        return REGISTER_NEVER;
    }
    if (p->is_publisher) {
        return p->pause_ns;
    }
    int64_t at_ns = p->pause_ns;
    if (p->count > 0) {
        int gaps = knows_other(p) || p->facts.is_observer ? RECEIPT_GAPS : 0;
        at_ns = MAX(at_ns, p->changes[0].time.ns + gaps * long_gap_ns(p));
    }
    return at_ns + (int64_t)(splitmix_mix(p->seed ^ (uint64_t)at_ns) % (uint64_t)long_gap_ns(p));
}

static void advance(struct publisher *p)
{
    if (p->phase == PHASE_PUBLISHED && p->facts.is_acked) {
        send_receipt(p);
    } else if (p->phase == PHASE_WAITING && p->facts.now.ns >= turn_ns(p)) {
        if (p->count == 0 && p->owes_receipt) {
            send_receipt(p);
        } else if (p->owes_claim && knows_other(p) && p->count >= SUMMARY_CHANGES_MIN) {
            claim_summary(p);
        } else {
            claim(p);
        }
    }
    if (p->phase != PHASE_CLAIMED || p->facts.now.ns < p->pause_ns) {
        return;
    }
    if (p->batch > 0) {
        p->phase = PHASE_PUBLISHED;
        publish(p, 0, p->batch);
        return;
    }
    // An empty claim asks who has the post. Without an answer, this agent takes it.
    p->phase = PHASE_WAITING;
    if (!knows_other(p)) {
        send_receipt(p);
    }
}

int64_t publisher_run(struct publisher *p)
{
    if (!p->facts.is_connected) {
        return p->facts.now.ns + p->facts.gap_ns;
    }
    advance(p);
    switch (p->phase) {
    case PHASE_WAITING:
        break;
    case PHASE_CLAIMED:
        return p->pause_ns;
    case PHASE_PUBLISHED:
        return p->facts.now.ns + p->facts.gap_ns / ACK_POLLS_PER_GAP;
    }
    int64_t at_ns = turn_ns(p);
    if (p->owes_list && at_ns == REGISTER_NEVER && !knows_other(p)) {
        p->owes_list = false;
        p->ops->list_members(p->names.context);
    }
    return at_ns;
}

// --- Stopping ------------------------------------------------------------------------------------

// Whether a stopping agent leaves all its changes to other agents.
static bool stops_silently(const struct publisher *p)
{
    if (!p->facts.is_connected) {
        return true;
    }
    // A publisher that missed the receipt would repeat the leave, maybe after the next join.
    if (!p->facts.is_ordered && knows_other(p)) {
        return true;
    }
    // An agent that has only just started cannot know what a publisher is about to publish.
    int own = find_change(p, register_key(p->facts.self));
    if (own < 0 || p->is_publisher || p->facts.members == 0) {
        return false;
    }
    return p->changes[own].is_join && p->changes[own].id == 0;
}

// A stopping agent cannot wait for the acknowledgement. If an earlier one is outstanding, the
// connection may be dead, so the agent only claims.
void publisher_stop(struct publisher *p)
{
    struct notice notice;
    const uint64_t own_key = register_key(p->facts.self);
    if (stops_silently(p)) {
        return;
    }
    if (p->phase == PHASE_PUBLISHED && p->facts.is_acked) {
        send_receipt(p);
    }
    // The publisher may be stopping too, so another agent reports its own changes.
    bool has_rival = knows_other(p) || (p->owes_claim && p->facts.members > 0);
    for (int i = p->count - 1; i >= 0 && has_rival; i--) {
        if (!is_same_member(p->changes[i].key, own_key)) {
            remove_change(p, i);
        }
    }
    int first = p->phase == PHASE_PUBLISHED ? p->batch : 0, end = MIN(p->count, notice_room(p));
    const struct register_entry *own = register_find_key(&p->names, own_key);
    bool has_joined = own != NULL && own->member.is_confirmed && says(own, true);
    assign_ids(p, end);
    publish(p, first, end);
    if (!has_rival) {
        p->ops->list_members(p->names.context);
    }
    begin_notice(&notice, first == 0 ? receipt_prefix : claim_prefix);
    if (first == 0 && has_joined && end < notice_room(p)) {
        // The answer that a newcomer could no longer get. Its identifier matches no change.
        add_item(&notice, own_key | KEY_JOIN | KEY_QUERY, publisher_new_id(p));
    }
    for (int i = 0; i < end; i++) {
        add_item(&notice, p->changes[i].key, p->changes[i].id);
        if (is_same_member(p->changes[i].key, own_key)) {
            note_published(p, p->changes[i].key, &p->changes[i], 0);
        }
    }
    if (end > 0) {
        send_notice(p, &notice);
    }
}
