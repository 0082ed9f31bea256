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
    KEY_FLAGS = 15,
};

static const char claim_prefix[] = "changes?", receipt_prefix[] = "changes!";

enum {
    PREFIX_BYTES = sizeof claim_prefix - 1,
    NUMBER_BYTES = 8,
    ITEM_BYTES = 2 * NUMBER_BYTES, // a key and an identifier
    MEMBERS_PER_GAP = 32,          // waits grow with the group, as in rule M5
    RECEIPT_GAPS = 2,    // the publisher's time to see a change, publish it and send the receipt
    EARLY_GAPS = 8,      // how much sooner another agent may see the same change
    STALL_GAPS = 4,      // an agent steps twice in this time, to notice that it was stalled
    BATCHES_PER_GAP = 2, // limits the notices of a group in which many members change
    ACK_POLLS_PER_GAP = 32,
};

static uint64_t key_of(const char *member)
{
    return murmur_mix(fnv1a_text(member)) & ~(uint64_t)KEY_FLAGS;
}

static bool is_same_member(uint64_t a, uint64_t b)
{
    return (a | KEY_FLAGS) == (b | KEY_FLAGS);
}

static bool is_same_change(uint64_t a, uint64_t b)
{
    return is_same_member(a, b) && (a & KEY_JOIN) == (b & KEY_JOIN);
}

// A change that is late, or already outdated, may have overwritten a newer one on the topic. An
// agent that has published one therefore publishes the member's next change too, whatever the
// notices of others say.
static bool is_late(uint64_t key)
{
    return (key & KEY_LATE) != 0;
}

// The gap in which an agent measures its waits for others. A large group's broker may be slow, and
// every agent that gave up too early would publish all joins again.
static int64_t long_gap_ns(const struct publisher_input *in)
{
    return in->gap_ns * (1 + in->members / MEMBERS_PER_GAP);
}

uint64_t publisher_new_id(struct publisher *p)
{
    p->seed += SPLITMIX_GAMMA;
    return splitmix_mix(p->seed) << 2 | 2;
}

// --- What the topic has, and what it lacks -------------------------------------------------------

// Returns the member's entry, or one with the key 0.
static struct entry published(const struct publisher *p, uint64_t key)
{
    for (int i = 0; i < p->entries_used; i++) {
        if (is_same_member(p->entries[i].key, key)) {
            return p->entries[i];
        }
    }
    return (struct entry){0};
}

static void forget(struct publisher *p, uint64_t key)
{
    int kept = 0;
    for (int i = 0; i < p->entries_used; i++) {
        if (!is_same_member(p->entries[i].key, key)) {
            p->entries[kept++] = p->entries[i];
        }
    }
    p->entries_used = kept;
}

static void note_published(struct publisher *p, uint64_t key, int64_t early_ns)
{
    forget(p, key);
    if (p->entries_used == ENTRIES_MAX) {
        forget(p, p->entries[0].key);
    }
    p->entries[p->entries_used++] = (struct entry){key, early_ns};
}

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
    if (position < 0 || !is_same_change(p->changes[position].key, key)) {
        return -1;
    }
    return p->changes[position].id == id || (key & KEY_REPEAT) == 0 ? position : -1;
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

static void on_change(struct publisher *p, const struct publisher_input *in,
                      struct publisher_effects *fx)
{
    struct change change = in->change;
    change.key = key_of(change.member);
    change.key |= (change.is_join ? KEY_JOIN : 0) | (in->is_connected ? 0 : KEY_LATE);
    p->owes_list = true;
    if (!change.is_join && strcmp(change.member, p->other) == 0) {
        p->other[0] = '\0';
        p->owes_receipt = true;
        p->pause_ns = in->now_ns;
    }
    const struct entry entry = published(p, change.key);
    bool is_recent = entry.early_ns != 0 && in->now_ns - entry.early_ns < EARLY_GAPS * in->gap_ns;
    if (is_recent && is_same_change(entry.key, change.key) && find_change(p, change.key) < 0) {
        note_published(p, change.key, 0);
        return;
    }
    fx->has_overflowed = p->count == CHANGES_MAX;
    if (fx->has_overflowed) {
        remove_change(p, 0);
    }
    p->changes[p->count++] = change;
}

// After an interruption, this agent may have missed receipts, and another may be publishing.
static void on_interruption(struct publisher *p, const struct publisher_input *in)
{
    abandon_batch(p);
    for (int i = 0; i < p->count; i++) {
        p->changes[i].key |= KEY_LATE | (p->changes[i].id != 0 ? KEY_REPEAT : 0);
    }
    p->entries_used = 0;
    p->unsure_ns = in->now_ns + in->gap_ns;
    p->is_publisher = false;
    p->owes_list = true; // the broker may have lost it
    p->pause_ns = in->now_ns + RECEIPT_GAPS * in->gap_ns;
}

// --- Notices -------------------------------------------------------------------------------------

static void begin_notice(struct publisher_effects *fx, const char *prefix)
{
    memcpy(fx->notice, prefix, PREFIX_BYTES);
    fx->len = PREFIX_BYTES;
}

static void add_item(struct publisher_effects *fx, uint64_t key, uint64_t id)
{
    be_store(fx->notice + fx->len, key, NUMBER_BYTES);
    be_store(fx->notice + fx->len + NUMBER_BYTES, id, NUMBER_BYTES);
    fx->len += ITEM_BYTES;
}

// Leaves a change to another agent's claim, and takes over its identifier for a repeat. Of two
// claims that cross, that of the lower name wins.
static void yield(struct publisher *p, const struct publisher_input *in, int position, uint64_t id)
{
    if (position < p->batch) {
        if (p->phase == PHASE_PUBLISHED || strcmp(in->self, in->sender) < 0) {
            return;
        }
        abandon_batch(p);
    }
    p->changes[position].id = id;
    p->changes[position].key |= KEY_REPEAT;
    if (!p->is_publisher && p->phase == PHASE_WAITING) {
        p->pause_ns = in->now_ns + (1 + RECEIPT_GAPS) * long_gap_ns(in);
    }
}

// The publisher answers a query for a change that the topic has, which keeps a newcomer from
// publishing the joins of all older members.
static void on_claim(struct publisher *p, const struct publisher_input *in,
                     struct publisher_effects *fx)
{
    begin_notice(fx, receipt_prefix);
    for (size_t at = PREFIX_BYTES; at + ITEM_BYTES <= in->len; at += ITEM_BYTES) {
        uint64_t key = be_load(in->notice + at, NUMBER_BYTES);
        uint64_t id = be_load(in->notice + at + NUMBER_BYTES, NUMBER_BYTES);
        int position = find_match(p, key, id);
        const struct entry entry = published(p, key);
        bool may_answer = p->is_publisher && entry.early_ns == 0 && find_change(p, key) < 0;
        if (is_late(entry.key)) {
            continue;
        }
        if (position >= 0) {
            yield(p, in, position, id);
        }
        if (!is_same_change(entry.key, key)) {
            forget(p, key); // the claimant may publish it and fail before its receipt
        } else if (may_answer && (key & KEY_QUERY) != 0) {
            add_item(fx, key | (entry.key & KEY_REPEAT), id);
        }
    }
    fx->len = fx->len > PREFIX_BYTES ? fx->len : 0;
}

static void on_receipt(struct publisher *p, const struct publisher_input *in)
{
    // Of two receipts that cross, that of the lower name wins.
    p->is_publisher &= in->now_ns < p->pause_ns + in->gap_ns && strcmp(in->self, in->sender) < 0;
    p->owes_receipt = false;
    strncpy(p->other, p->is_publisher ? "" : in->sender, sizeof p->other - 1);
    for (size_t at = PREFIX_BYTES; at + ITEM_BYTES <= in->len; at += ITEM_BYTES) {
        uint64_t key = be_load(in->notice + at, NUMBER_BYTES);
        uint64_t id = be_load(in->notice + at + NUMBER_BYTES, NUMBER_BYTES);
        int position = find_match(p, key, id);
        const struct entry entry = published(p, key);
        bool is_known = entry.key != 0 && entry.early_ns == 0;
        // An answer only fills a gap, because its sender may have missed receipts. A repeat, which
        // a subscriber may have dropped, does not confirm this agent's own start.
        bool is_doubtful = (key & KEY_REPEAT) != 0 && is_same_member(key, key_of(in->self));
        bool is_useless = (key & KEY_QUERY) != 0 && (is_known || position < 0 || is_doubtful);
        if (is_late(entry.key) || is_useless) {
            continue;
        }
        bool is_sure = in->now_ns >= p->unsure_ns;
        bool is_match = position >= 0 && (is_sure || p->changes[position].id == id);
        if (is_match) {
            remove_change(p, position);
        }
        if (is_late(key) || (!is_match && !is_sure)) {
            forget(p, key);
        } else if (is_match || !is_known || !is_same_change(entry.key, key)) {
            note_published(p, key, is_match ? 0 : in->now_ns);
        }
    }
}

static bool is_notice(const struct publisher_input *in, const char *prefix)
{
    return in->len >= PREFIX_BYTES && in->len <= NOTICE_MAX_BYTES &&
           memcmp(in->notice, prefix, PREFIX_BYTES) == 0;
}

// --- Publishing ----------------------------------------------------------------------------------

static int notice_room(const struct publisher_input *in)
{
    return MAX(((int)MIN(in->notice_max, NOTICE_MAX_BYTES) - PREFIX_BYTES) / ITEM_BYTES, 1);
}

// A batch has one change of each member. Otherwise another agent could take over the second one's
// identifier, and publish it before the first.
static int batch_size(const struct publisher *p, const struct publisher_input *in)
{
    int size = 0;
    while (size < MIN(p->count, notice_room(in)) && find_change(p, p->changes[size].key) == size) {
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

static void claim(struct publisher *p, const struct publisher_input *in,
                  struct publisher_effects *fx)
{
    p->phase = PHASE_CLAIMED;
    p->batch = batch_size(p, in);
    p->pause_ns = in->now_ns + (p->is_publisher ? 0 : long_gap_ns(in)); // for rivals and answers
    assign_ids(p, p->batch);
    begin_notice(fx, claim_prefix);
    for (const struct change *change = p->changes; change < p->changes + p->batch; change++) {
        const struct entry entry = published(p, change->key);
        bool is_query = entry.key == 0 || entry.early_ns != 0;
        add_item(fx, change->key | (is_query ? KEY_QUERY : 0), change->id);
    }
}

static void send_receipt(struct publisher *p, const struct publisher_input *in,
                         struct publisher_effects *fx)
{
    begin_notice(fx, receipt_prefix);
    while (p->batch > 0) {
        uint64_t key = p->changes[0].key;
        add_item(fx, key, p->changes[0].id);
        remove_change(p, 0);
        note_published(p, find_change(p, key) >= 0 ? key | KEY_LATE : key, 0);
    }
    p->owes_receipt = false;
    p->owes_list = true;
    p->unsure_ns = in->now_ns + in->gap_ns;
    p->is_publisher = !in->is_observer; // other agents would not know of an observer
    p->other[0] = '\0';
    p->pause_ns = in->now_ns + in->gap_ns / BATCHES_PER_GAP;
}

// Returns when a waiting agent acts. The publisher comes first, and the others in random order.
static int64_t turn_ns(const struct publisher *p, const struct publisher_input *in)
{
    if (p->count == 0 && !p->owes_receipt) {
        return INT64_MAX;
    }
    if (p->is_publisher) {
        return p->pause_ns;
    }
    int64_t at_ns = p->pause_ns;
    if (p->count > 0) {
        int gaps = p->other[0] != '\0' || in->is_observer ? RECEIPT_GAPS : 0;
        at_ns = MAX(at_ns, p->changes[0].seen_ns + gaps * long_gap_ns(in));
    }
    uint64_t span_ns = (uint64_t)long_gap_ns(in);
    return at_ns + (int64_t)(splitmix_mix(p->seed ^ (uint64_t)at_ns) % span_ns);
}

static void on_timer(struct publisher *p, const struct publisher_input *in,
                     struct publisher_effects *fx)
{
    bool is_due = p->phase == PHASE_WAITING && in->now_ns >= turn_ns(p, in);
    if ((p->phase == PHASE_PUBLISHED && in->is_acked) || (is_due && p->count == 0)) {
        send_receipt(p, in, fx);
    } else if (is_due) {
        claim(p, in, fx);
    }
    if (p->phase == PHASE_CLAIMED && in->now_ns >= p->pause_ns) {
        p->phase = PHASE_PUBLISHED;
        fx->changes = p->changes;
        fx->count = p->batch;
    }
    if (p->owes_list && p->count == 0) {
        p->owes_list = false;
        fx->lists_members = p->other[0] == '\0' && !p->owes_receipt;
    }
}

// A stopping agent cannot wait for the acknowledgement. If an earlier one is outstanding, the
// connection may be dead, so the agent only claims.
static void on_stop(struct publisher *p, const struct publisher_input *in,
                    struct publisher_effects *fx)
{
    // The publisher may be stopping too, so another agent reports its own changes.
    for (int i = p->count - 1; i >= 0 && p->other[0] != '\0'; i--) {
        if (!is_same_member(p->changes[i].key, key_of(in->self))) {
            remove_change(p, i);
        }
    }
    int first = p->phase == PHASE_PUBLISHED ? p->batch : 0, end = MIN(p->count, notice_room(in));
    uint64_t own = published(p, key_of(in->self)).key;
    assign_ids(p, end);
    fx->changes = p->changes + first;
    fx->count = MAX(end - first, 0);
    fx->lists_members = p->other[0] == '\0';
    begin_notice(fx, first == 0 ? receipt_prefix : claim_prefix);
    if (first == 0 && (own & KEY_JOIN) != 0 && end < notice_room(in)) {
        // The answer that a newcomer could no longer get. Its identifier matches no change.
        add_item(fx, own | KEY_QUERY, publisher_new_id(p));
    }
    for (int i = 0; i < end; i++) {
        add_item(fx, p->changes[i].key, p->changes[i].id);
    }
}

static int64_t deadline_ns(const struct publisher *p, const struct publisher_input *in)
{
    int64_t at_ns = INT64_MAX;
    switch (p->phase) {
    case PHASE_WAITING:
        at_ns = p->owes_list && p->count == 0 ? in->now_ns : turn_ns(p, in);
        break;
    case PHASE_CLAIMED:
        at_ns = p->pause_ns;
        break;
    case PHASE_PUBLISHED:
        at_ns = in->now_ns + in->gap_ns / ACK_POLLS_PER_GAP;
        break;
    }
    int64_t tick_ns = STALL_GAPS * in->gap_ns / 2; // rounded, so that all groups share a wake-up
    at_ns = MIN(at_ns, (in->now_ns / tick_ns + 1) * tick_ns);
    return in->is_connected ? at_ns : MAX(at_ns, in->now_ns + in->gap_ns);
}

void publisher_step(struct publisher *p, const struct publisher_input *in,
                    struct publisher_effects *fx)
{
    fx->len = 0;
    fx->count = 0;
    fx->lists_members = fx->has_overflowed = false;
    if (in->now_ns > p->stepped_ns + STALL_GAPS * in->gap_ns) {
        on_interruption(p, in);
    }
    p->stepped_ns = in->now_ns;
    switch (in->type) {
    case PUBLISHER_TIMER:
        if (in->is_connected) {
            on_timer(p, in, fx);
        }
        break;
    case PUBLISHER_CHANGE:
        on_change(p, in, fx);
        break;
    case PUBLISHER_NOTICE:
        if (is_notice(in, claim_prefix)) {
            on_claim(p, in, fx);
        } else if (is_notice(in, receipt_prefix)) {
            on_receipt(p, in);
        }
        break;
    case PUBLISHER_OUTAGE:
        on_interruption(p, in);
        break;
    case PUBLISHER_STOP:
        // A publisher that missed the receipt would repeat the leave, maybe after the next join.
        if (in->is_connected && (in->is_ordered || p->other[0] == '\0')) {
            on_stop(p, in, fx);
        }
        break;
    }
    fx->len = in->is_observer ? 0 : fx->len;
    fx->deadline_ns = deadline_ns(p, in);
}
