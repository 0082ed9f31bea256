// SPDX-License-Identifier: MIT
// How the rows of members change: by this agent's observations, and by the rows of other agents.
//
// A change waits in two places: in `entry->member.changed_ns` until the row has it (rule T1), and
// in `m->changes` until an event on the topic covers it (rule T5). member_parts.h describes the
// functions, and register.h the fields of `entry->member`.
#include "member_parts.h"

#include "base/util/time_units.h"
#include "presence/row_absences.h"

enum { QUEUE_READS_PER_GAP = 8 }; // an agent that resumes reads its queue in this part of a gap

// --- Observed changes that the event topic lacks -------------------------------------------------

int changes_find(const struct member_register *m, uint64_t key)
{
    for (int i = 0; i < m->change_count; i++) {
        if (m->changes[i].key == key) {
            return i;
        }
    }
    return -1;
}

void changes_remove(struct member_register *m, int position)
{
    m->change_count--;
    memmove(&m->changes[position], &m->changes[position + 1],
            (size_t)(m->change_count - position) * sizeof *m->changes);
}

bool changes_is_covered(const struct register_entry *entry, const struct observed_change *change)
{
    const struct topic_end *topic = &entry->row.topic;
    if (!topic_ends_with(topic, change->is_join)) {
        return false;
    }
    // The member was heard after the topic's leave, and the row of its join may be lost.
    if (change->outlived_ms == topic->made_ms) {
        return false;
    }
    // The opposite event was claimed before the change was observed.
    if (topic->claim.id != 0 && topic->claim.is_join != change->is_join) {
        if (topic->claim.made_ms <= change->time.ms) {
            return false;
        }
    }
    if (entry->member.is_confirmed) {
        return true;
    }
    // Rule T8: a member that was heard after the interruption may have got a join during it.
    if (!change->is_join && !entry->member.is_unheard) {
        return false;
    }
    // This agent may have published a later event in a run of which it has no files.
    return entry->member.has_stored_events;
}

// Rule T5: this agent has lost the rows of some events, which cover its oldest observed changes.
static void cover_lost_events(struct member_register *m, const struct register_entry *entry,
                              const struct topic_end *topic)
{
    // No event lies between the row's last one and its event claim. The numbers can still differ,
    // because an agent without files counts from 0.
    if (topic->made_ms == entry->row.topic.claim.made_ms) {
        return;
    }

    for (int64_t lost = (int64_t)topic->count - entry->row.topic.count - 1; lost > 0; lost--) {
        const int at = changes_find(m, entry->key);
        if (at < 0 || m->changes[at].time.ms > topic->made_ms) {
            return;
        }
        changes_remove(m, at);
    }
}

static const struct observed_change *last_change(const struct member_register *m, uint64_t key)
{
    for (int i = m->change_count - 1; i >= 0; i--) {
        if (m->changes[i].key == key) {
            return &m->changes[i];
        }
    }
    return NULL;
}

// --- Setting a row -------------------------------------------------------------------------------

static bool has_state(const struct register_row *row, bool is_joined)
{
    return row->state != NAME_UNKNOWN && name_is_joined(row->state) == is_joined;
}

static bool changes_state_topic(const struct register_row *old, const struct register_row *row)
{
    if (old->state != row->state || old->since_ms != row->since_ms) {
        return true;
    }
    // A state topic waits for its event, so the event makes it pending too.
    return old->reason != row->reason || old->topic.is_join != row->topic.is_join;
}

void rows_set(struct member_register *m, struct register_entry *entry, struct register_row row)
{
    const struct register_row old = entry->row;
    register_set_row(&m->names, entry, &row, m->facts.now);
    if (changes_state_topic(&old, &row)) {
        register_mark_pending(&m->names, entry, PENDING_STATE);
    }
    if (member_row_hash(&old) != member_row_hash(&row)) {
        entry->member.differs_ns = 0;
    }
    if (row.topic.claim.id != old.topic.claim.id) {
        entry->member.claimed_ns = m->facts.now.ns;
        entry->member.is_claim_own = entry->member.is_claim_fresh = false;
    }
    // Rule T5: an event covers the oldest observed change, if that is of its kind.
    const int at = changes_find(m, entry->key);
    if (at >= 0 && changes_is_covered(entry, &m->changes[at])) {
        changes_remove(m, at);
    }
}

void rows_set_topic(struct member_register *m, struct register_entry *entry, struct topic_end topic)
{
    struct register_row row = entry->row;
    row.topic = topic;
    rows_set(m, entry, row);
}

void rows_set_traits(struct member_register *m, struct register_entry *entry, unsigned traits)
{
    struct register_row row = entry->row;
    if (row.traits != traits || !row.is_actord) {
        row.traits = (uint16_t)traits;
        row.is_actord = true;
        rows_set(m, entry, row);
    }
}

void member_register_set_actord(struct member_register *m, struct register_entry *entry,
                                bool is_actord)
{
    struct register_row row = entry->row;
    if (row.is_actord != is_actord) {
        row.is_actord = is_actord;
        row.traits = 0;
        rows_set(m, entry, row);
    }
}

void member_register_set_retry(struct member_register *m, struct register_entry *entry,
                               int64_t retry_s)
{
    struct register_row row = entry->row;
    row.retry_s = (uint16_t)MIN(MAX(retry_s, 0), ROW_RETRY_MAX_S);
    if (row.retry_s != entry->row.retry_s) {
        rows_set(m, entry, row);
    }
}

void rows_share(struct member_register *m, const struct register_entry *entry, int64_t wait_ns)
{
    const int64_t due_ns = m->facts.now.ns + wait_ns;
    if (entry != NULL) {
        register_mark_pending(&m->names, entry, PENDING_SHARE);
    }
    if (m->exchange.share_ns == 0 || due_ns < m->exchange.share_ns) {
        m->exchange.share_ns = due_ns;
    }
}

// --- This agent's changes ------------------------------------------------------------------------

bool rows_will_agree(const struct member_register *m, const struct register_entry *entry)
{
    const bool is_joined = name_is_joined(entry->observed.state);
    const struct topic_end *topic = &entry->row.topic;
    if (entry->member.changed_ns == 0 && !has_state(&entry->row, is_joined)) {
        return false;
    }
    if (!m->facts.has_topic) {
        return true;
    }
    const struct observed_change *last = last_change(m, entry->key);
    if (last != NULL) {
        return last->is_join == is_joined;
    }
    if (topic->claim.id != 0) {
        return topic->claim.is_join == is_joined;
    }
    // A name that was never on the topic needs no leave.
    return topic_ends_with(topic, is_joined) || (topic->made_ms == 0 && !is_joined);
}

void rows_queue_change(struct member_register *m, struct register_entry *entry,
                       enum name_reason reason)
{
    const bool is_join = name_is_joined(entry->observed.state);
    entry->member.differs_ns = 0;
    if (entry->member.changed_ns != 0 || !has_state(&entry->row, is_join)) {
        member_absence_note(m, entry); // the row's state will skip the replaced change
        entry->member.changed_ns = m->facts.now.ns;
        entry->member.reason = reason;
    }
    if (!m->facts.has_topic) {
        return;
    }
    struct observed_change change = {
        .key = entry->key, .time = m->facts.now, .reason = reason, .is_join = is_join};
    if (!m->facts.is_ordered && reason == NAME_EXPIRED &&
        entry->observed.seen_ms > entry->row.topic.made_ms) {
        change.outlived_ms = entry->row.topic.made_ms;
    }
    const struct observed_change *last = last_change(m, entry->key);
    if (last != NULL ? last->is_join == is_join : changes_is_covered(entry, &change)) {
        return;
    }
    if (m->change_count == OBSERVED_CHANGES_MAX) {
        m->has_overflowed = true;
        changes_remove(m, 0);
    }
    m->changes[m->change_count++] = change;
}

void rows_apply_change(struct member_register *m, struct register_entry *entry)
{
    const struct observation *observed = &entry->observed;
    const struct register_time now = m->facts.now;
    member_absence_note(m, entry);
    struct register_row row = entry->row;
    if (entry->member.changed_ns == 0) {
        return;
    }
    row.expired_serial = name_is_joined(observed->state) ? 0 : row.serial;
    row.serial = MAX(now.ms, row.serial + 1);
    row.state = observed->state;
    row.reason = entry->member.reason;
    row.since_ms = MAX(now.ms - (now.ns - entry->member.changed_ns) / NS_PER_MS, 0);
    row.seen_ms = observed->seen_ms;
    row.for_s = observed->state == NAME_ASLEEP ? observed->for_s : 0;
    // Rule T8: the last publishing agent reports its own stop, and the row of that leave may be
    // lost.
    if (!m->facts.has_topic && row.reason == NAME_LEFT && (row.traits & TRAIT_TOPIC) != 0) {
        row.topic.is_doubted |= row.topic.is_join && !agents_has_peer(m, TRAIT_TOPIC);
    }
    entry->member.changed_ns = 0;
    rows_set(m, entry, row);
}

void rows_copy_sleep(struct member_register *m, struct register_entry *entry)
{
    struct register_row row = entry->row;
    row.state = entry->observed.state;
    row.since_ms = row.seen_ms = entry->observed.seen_ms;
    row.for_s = entry->observed.for_s;
    rows_set(m, entry, row);
}

bool rows_forget(struct member_register *m, struct register_entry *entry)
{
    if (entry->observed.state != NAME_OFFLINE) {
        return false;
    }
    rows_apply_change(m, entry);
    struct register_row row = entry->row;
    // A removal also wins over a correction of the reason, which takes the next serial.
    row.serial = MAX(m->facts.now.ms, row.serial + 2);
    row.state = NAME_FORGOTTEN;
    rows_set(m, entry, row);
    return true;
}

// --- Rows of other agents ------------------------------------------------------------------------

// Rule T1: another agent that was cut off must not change the state of a member that this one has
// heard all the while.
static void keep_presence(const struct member_register *m, const struct register_entry *entry,
                          struct register_row *row)
{
    const struct register_row *own = &entry->row;
    if (!entry->observed.is_present || !name_is_joined(own->state)) {
        return;
    }
    if (m->facts.now.ns < m->settled_ns || entry->member.changed_ns != 0) {
        return;
    }
    if (!name_is_joined(row->state)) {
        const int64_t silent_until_ms = row->since_ms + m->facts.gap_ns / NS_PER_MS;
        if (row->reason == NAME_LEFT || entry->observed.seen_ms <= silent_until_ms) {
            return;
        }
        row->serial++;
    }
    row->state = own->state;
    row->reason = own->reason;
    row->since_ms = own->since_ms;
    row->seen_ms = own->seen_ms;
    row->for_s = own->for_s;
}

// Rule T8: whether the rows of the others may lack the leave that this agent has published at its
// last stop, while this agent has no record of its own.
static bool may_lack_own_leave(const struct member_register *m, const struct register_entry *entry)
{
    if (!is_self(m, entry) || entry->row.topic.made_ms != 0) {
        return false;
    }
    // A broker loses no row unnoticed.
    if (m->facts.is_ordered) {
        return false;
    }
    // Another publishing agent would have published the leave, and would know of it.
    FOR_ENTRIES (other, &m->names) {
        const bool is_publisher = other != entry && (other->row.traits & TRAIT_TOPIC) != 0;
        if (is_publisher && other->row.state != NAME_OFFLINE) {
            return false;
        }
    }
    return m->facts.has_topic;
}

// Whether the verdict names a member that this agent has not met since its start, once another
// agent has changed the row from `own` to `row`.
static bool is_silent_by_row(const struct register_row *own, const struct register_row *row)
{
    if (row->state != NAME_OFFLINE) {
        return false;
    }
    if (row->reason != NAME_LOST && row->reason != NAME_EXPIRED) {
        return false;
    }
    // The operator may have dismissed a failure that this agent knew already.
    return name_is_joined(own->state) || own->is_silent;
}

static struct register_row merged(const struct member_register *m,
                                  const struct register_entry *entry, const struct wire_row *wire)
{
    struct register_row own = entry->row, other = wire->row;
    // The agent that made the event claim may have published the event, and failed before it could
    // send the row.
    if (!entry->member.is_claim_own && own.topic.made_ms < other.topic.made_ms) {
        own.topic.claim.sent_ms = MAX(own.topic.claim.sent_ms, own.topic.claim.made_ms);
    }
    struct register_row row = member_row_merge(&own, &other, m->facts.gap_ns);
    if (row.serial != own.serial) {
        keep_presence(m, entry, &row);
    }
    // The engine reports only the failures of members that it has met.
    if (row.serial != own.serial && !entry->member.has_joined && !is_self(m, entry)) {
        row.is_silent = is_silent_by_row(&own, &row);
    }
    if (row.topic.is_join && may_lack_own_leave(m, entry)) {
        row.topic.is_doubted = true;
    }
    member_absence_merge(m, entry, &other, &row);
    row.is_actord |= own.is_actord && entry->member.has_joined;
    if (other.traits != 0) {
        row.traits = other.traits;
    }
    // This agent has not read the announcement of a member that it has not met.
    if (!entry->member.has_joined && other.retry_s != 0) {
        row.retry_s = other.retry_s;
    }
    return row;
}

// Updates this agent's own knowledge of the member after another agent has changed the row's state.
static void follow_state(struct member_register *m, struct register_entry *entry, uint32_t age_s)
{
    const struct register_row *row = &entry->row;
    if (entry->member.changed_ns != 0 && has_state(row, name_is_joined(entry->observed.state))) {
        entry->member.changed_ns = 0;
        m->peer_progress_ns = m->facts.now.ns;
    }
    if (name_is_joined(row->state)) {
        return;
    }
    entry->ended_ns = m->facts.now.ns - age_s * NS_PER_S;
    if (entry->observed.state == NAME_UNKNOWN) {
        entry->observed.state = NAME_OFFLINE;
        entry->observed.reason = row->reason;
        entry->observed.seen_ms = row->seen_ms;
    }
}

// Second-hand state is not worth the room of a name that this agent has observed.
struct register_entry *rows_find_or_add(struct member_register *m, const char *name)
{
    if (register_is_full(&m->names)) {
        return register_find(&m->names, name);
    }
    return register_add(&m->names, name);
}

// Rule T8: a row that arrives just after a stall may have waited in a queue, and a lossy
// transport may have dropped the later ones.
static bool may_be_stale(const struct member_register *m)
{
    if (m->facts.is_ordered || m->stall_ended_ns == 0) {
        return false;
    }
    return m->facts.now.ns < m->stall_ended_ns + m->facts.gap_ns / QUEUE_READS_PER_GAP;
}

// Rule T6: whether another agent's copy of the same row makes it needless to send this agent's.
static bool replaces_own_copy(const struct register_entry *entry, const struct wire_row *wire)
{
    // The copy is older than the sleep, which keeps the serial (rule T1).
    if (entry->row.state == NAME_ASLEEP && wire->row.seen_ms < entry->row.seen_ms) {
        return false;
    }
    // An agent without files publishes the event of an unconfirmed row again (rule T8).
    return wire->is_confirmed || !entry->member.is_confirmed;
}

void rows_receive(struct member_register *m, const struct wire_row *wire)
{
    struct register_entry *entry = rows_find_or_add(m, wire->name);
    if (entry == NULL) {
        return;
    }
    const struct register_row old = entry->row, row = merged(m, entry, wire);
    const bool is_news = member_row_hash(&row) != member_row_hash(&old);
    if (is_news && changes_find(m, entry->key) >= 0) {
        m->peer_progress_ns = m->facts.now.ns;
    }
    const bool is_same = member_row_hash(&row) == member_row_hash(&wire->row);
    const bool is_confirmed = wire->is_confirmed && !may_be_stale(m);
    if (row.topic.made_ms != old.topic.made_ms) {
        if (entry->member.is_confirmed && is_confirmed) {
            cover_lost_events(m, entry, &row.topic);
        }
        entry->member.is_confirmed = is_confirmed;
    } else if (row.topic.made_ms == wire->row.topic.made_ms) {
        entry->member.is_confirmed |= is_confirmed;
    }
    if (is_news || row.traits != old.traits || row.topic.acked_ms != old.topic.acked_ms ||
        row.topic.claim.sent_ms != old.topic.claim.sent_ms || row.topic.count != old.topic.count ||
        absences_differ(&row, &old)) {
        rows_set(m, entry, row);
    }
    if (row.topic.claim.id == wire->row.topic.claim.id) {
        entry->member.is_claim_fresh |= wire->is_claim_fresh;
    }
    if (row.serial != old.serial) {
        follow_state(m, entry, wire->age_s);
    }
    if (name_is_joined(row.state) && member_sleep_learn(m, entry, &old, &wire->row)) {
        rows_copy_sleep(m, entry);
    }
    // Rule T6: the sender of a row that loses gets the winner, but only from one agent.
    if (!is_same || member_absence_knows_more(&row, &wire->row)) {
        rows_share(m, entry, agents_response_ns(m));
    } else if (replaces_own_copy(entry, wire)) {
        register_clear_pending(&m->names, entry, PENDING_SHARE);
    }
}
