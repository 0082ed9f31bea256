// SPDX-License-Identifier: MIT
#include "publisher.h"

#include "change_queue.h"
#include "util/hash.h"

#include <string.h>
#include <sys/param.h>

enum {
    BATCHES_PER_GAP = 2, // limits the notices of a group in which many members change
    SUMMARY_CHANGES_MIN = 4,
    ACK_POLLS_PER_GAP = 32,
    CLOCK_ERROR_MS = 60000,
    GIVE_WAY_GAPS = RECEIPT_GAPS + 3, // longer than the others wait after this agent's claim
};

static bool knows_other(const struct publisher *p)
{
    return p->other[0] != '\0';
}

uint64_t publisher_new_id(struct publisher *p)
{
    p->seed += SPLITMIX_GAMMA;
    return splitmix_mix(p->seed) << 2 | 2;
}

void publisher_note_gone(struct publisher *p, const char *member)
{
    if (strcmp(member, p->other) == 0) {
        p->other[0] = '\0';
        p->owes_receipt = true;
        p->pause_ns = p->facts.now.ns;
    }
}

void publisher_interrupt(struct publisher *p)
{
    changes_abandon_batch(p);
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
    p->pace.waiting_ns = 0;
    p->owes_list = true; // the broker may have lost it
    p->pause_ns = p->facts.now.ns + RECEIPT_GAPS * p->facts.gap_ns;
}

// --- Notices -------------------------------------------------------------------------------------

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
    int position = changes_find(p, key);
    if (position >= 0 && p->changes[position].id != 0) {
        p->changes[position].is_crossed |= p->changes[position].is_join != has_flag(key, KEY_JOIN);
    }
}

// Whether a notice about this member may be older than this agent's last event about it.
static bool may_have_crossed(const struct publisher *p, const struct register_entry *entry)
{
    if (p->facts.is_ordered || p->facts.now.ns >= p->unsure_ns) {
        return false;
    }
    return entry->row.state != NAME_UNKNOWN && p->facts.now.ns - entry->ended_ns < p->facts.gap_ns;
}

// Leaves a change to another agent's claim, and takes over its identifier for a repeat. Of two
// claims that cross, that of the lower name wins.
static void yield(struct publisher *p, const char *sender, int position, uint64_t id)
{
    if (position < p->batch) {
        if (p->phase == PHASE_PUBLISHED || strcmp(p->facts.self, sender) < 0) {
            return;
        }
        changes_abandon_batch(p);
    } else if (p->batch == 0) {
        changes_abandon_batch(p); // an empty claim ends too, since the claimant will take the post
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
    if (changes_find(p, entry->key) >= 0) {
        return false;
    }
    // The claimant may have published its own leave while this agent was away, and lost its rows.
    if (known_ms == 1 && strcmp(entry->name, sender) == 0) {
        return entry->member.is_confirmed;
    }
    // Of two agents that remember different events, believe the one with the later event.
    if (known_ms != 0) {
        return entry->row.known_ms > known_ms && !entry->row.is_repeat;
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
        if (row_says(entry, true) && may_answer(p, sender, entry, known_ms)) {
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
            early_joins_note(p, key, false);
            continue;
        }
        int position = changes_match(p, key, id);
        if (position >= 0 && !may_have_crossed(p, entry)) {
            yield(p, sender, position, id);
        }
        note_crossing(p, key);
        if (row_says(entry, has_flag(key, KEY_JOIN))) {
            if (has_flag(key, KEY_QUERY) && may_answer(p, sender, entry, known_ms)) {
                add_item(&answer, key, id);
                oldest_ms = MIN(oldest_ms, entry->row.known_ms);
            }
            continue;
        }
        row_note_doubt(p, key); // the claimant may publish it and fail before its receipt
        bool is_early = changes_find(p, key) < 0 && !has_flag(key, KEY_REPEAT);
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

// An answer must not rest on older knowledge than this agent has, or has lost in a restart.
static bool accepts_answer(const struct publisher *p, const struct register_entry *entry,
                           bool is_own, int64_t known_ms)
{
    // Accept an answer to another agent's query only about an unknown name.
    if (!is_own && entry->row.state != NAME_UNKNOWN) {
        return false;
    }
    if (known_ms == 0) {
        return true;
    }
    // A date in the future shows that one of the two clocks is wrong.
    if (known_ms > p->facts.now.ms + CLOCK_ERROR_MS) {
        return false;
    }
    // Compare the date, since two agents may query under one identifier.
    return p->is_stored && known_ms > entry->row.known_ms;
}

// A new agent queries the joins of the members that it finds. A published leave answers that query.
static void drop_first_join(struct publisher *p, const struct register_entry *entry)
{
    const int position = changes_find(p, entry->key);
    if (position < 0 || entry->row.state != NAME_UNKNOWN || entry->observed.is_present) {
        return;
    }
    const struct change *change = &p->changes[position];
    if (change->is_join && !change->is_witnessed && change->id == 0) {
        changes_remove(p, position);
    }
}

static void on_receipt_item(struct publisher *p, uint64_t key, uint64_t id, int64_t known_ms)
{
    struct register_entry *entry = register_find_key(&p->names, key);
    if (entry == NULL) {
        early_joins_note(p, key, true);
        return;
    }
    const bool is_prompt_leave = !has_flag(key, REGISTER_KEY_FLAGS);
    if (is_prompt_leave && p->facts.is_ordered) {
        drop_first_join(p, entry);
    }
    int position = changes_match(p, key, id);
    bool has_same_id = position >= 0 && p->changes[position].id == id;
    if (has_flag(key, KEY_QUERY) &&
        !accepts_answer(p, entry, has_same_id && position < p->batch, known_ms)) {
        return;
    }
    bool is_sure = has_same_id || p->facts.now.ns >= p->unsure_ns;
    if (position >= 0 && is_sure) {
        row_note_published(p, key, &p->changes[position], known_ms);
        changes_remove(p, position);
        return;
    }
    note_crossing(p, key);
    // The claim of a join leaves the row in doubt. If that has ended, the member has reported its
    // own stop meanwhile, and either event may be the last.
    if (has_flag(key, KEY_JOIN) && entry->member.is_confirmed && row_says(entry, false)) {
        entry->member.is_confirmed = is_sure = false;
    }
    if (is_sure && !change_may_be_outdated(p, key)) {
        row_note_published(p, key, NULL, known_ms);
    } else if (!row_says(entry, has_flag(key, KEY_JOIN))) {
        row_note_doubt(p, key); // a subscriber may have dropped the event, or have a later one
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
    const int room = pace_size(&p->pace, notice_room(p));
    while (size < MIN(p->count, room) && changes_find(p, p->changes[size].key) == size) {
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
    // A late repeat may have overwritten what others know, so the next change is always published.
    if (entry->row.is_repeat) {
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
            must_wait = true;
        }
        add_item(&notice, key, change->id);
    }
    if (known_ms != 0 && p->is_stored) {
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
        row_note_doubt(p, p->changes[i].key);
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

// A leave that follows no confirmed join is marked as late, so that drop_first_join() does not
// apply.
static uint64_t receipt_key(const struct publisher *p, uint64_t key)
{
    const struct register_entry *entry = register_find_key(&p->names, key);
    if (entry == NULL || has_flag(key, REGISTER_KEY_FLAGS)) {
        return key;
    }
    const bool has_join = entry->member.is_confirmed && name_is_joined(entry->row.state);
    return has_join ? key : key | KEY_LATE;
}

static void send_receipt(struct publisher *p)
{
    struct notice notice;
    begin_notice(&notice, receipt_prefix);
    // An empty receipt does not delay the next change.
    p->pause_ns = p->facts.now.ns + (p->batch > 0 ? p->facts.gap_ns / BATCHES_PER_GAP : 0);
    while (p->batch > 0) {
        // A receipt just after this one may be for an earlier event. On the broker itself, its
        // claim has already arrived.
        if (!p->facts.is_ordered || p->changes[0].is_crossed) {
            p->unsure_ns = p->facts.now.ns + p->facts.gap_ns;
        }
        add_item(&notice, receipt_key(p, p->changes[0].key), p->changes[0].id);
        row_note_published(p, p->changes[0].key, &p->changes[0], 0);
        check_vanished(p, &p->changes[0]);
        changes_remove(p, 0);
    }
    // Another agent may be taking the post with other changes, and then have the same ones left.
    if (!p->is_publisher && p->count > 0) {
        p->pause_ns = p->facts.now.ns + p->facts.gap_ns;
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

// The link reports one outcome for a whole batch.
static void note_outcome(struct publisher *p)
{
    pace_send(&p->pace, !p->facts.has_failed, p->facts.now.ns);
    pace_settle(&p->pace, 1, p->facts.now.ns);
}

// Rule R12: what has failed stays owed. The broker may have taken a part, so the identifiers stay.
static void retry_batch(struct publisher *p)
{
    for (int i = 0; i < p->batch; i++) {
        p->changes[i].key |= KEY_REPEAT;
    }
    changes_abandon_batch(p);
    p->pause_ns = MAX(p->pace.next_ns, p->facts.now.ns + p->facts.gap_ns / BATCHES_PER_GAP);
    // Rule R14: let another agent try.
    if (pace_is_stuck(&p->pace, p->facts.now.ns)) {
        p->is_publisher = false;
        p->pause_ns = MAX(p->pause_ns, p->facts.now.ns + GIVE_WAY_GAPS * long_gap_ns(p));
    }
}

static void advance(struct publisher *p)
{
    // Another agent may have published what this one could not.
    if (p->count == 0) {
        p->pace.waiting_ns = 0;
    }
    if (p->phase == PHASE_PUBLISHED && p->facts.has_failed) {
        note_outcome(p);
        retry_batch(p);
    } else if (p->phase == PHASE_PUBLISHED && p->facts.is_acked) {
        note_outcome(p);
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
        pace_wait(&p->pace, p->facts.now.ns);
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
    // A receipt without an acknowledgement would hide changes that the broker is refusing.
    if (p->pace.waiting_ns != 0 && p->phase != PHASE_PUBLISHED) {
        return true;
    }
    // A publisher that missed the receipt would repeat the leave, maybe after the next join.
    if (!p->facts.is_ordered && knows_other(p)) {
        return true;
    }
    // An agent that has only just started cannot know what a publisher is about to publish.
    int own = changes_find(p, register_key(p->facts.self));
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
            changes_remove(p, i);
        }
    }
    int first = p->phase == PHASE_PUBLISHED ? p->batch : 0, end = MIN(p->count, notice_room(p));
    const struct register_entry *own = register_find_key(&p->names, own_key);
    bool has_joined = own != NULL && own->member.is_confirmed && row_says(own, true);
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
            row_note_published(p, p->changes[i].key, &p->changes[i], 0);
        }
    }
    if (end > 0) {
        send_notice(p, &notice);
    }
}
