// SPDX-License-Identifier: MIT
// Decides how a member's row changes, by this agent's observations and by the rows of other agents
// (rules T1, T6 and T8), and which observed changes still need an event (rule T5).
//
// A change is queued in two places: in `entry->member.changed_ns` until the row's state has it, and
// in `m->changes` until an event on the topic covers it. member_parts.h describes the functions,
// and register.h the fields of `entry->member`.
#include "member_parts.h"

#include "base/util/time_units.h"
#include "presence/row_absences.h"
#include "presence/stations/station_register.h"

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

// Whether the row's event claim is for the opposite of the change, and is not later than it.
static bool follows_opposite_claim(const struct topic_end *topic,
                                   const struct observed_change *change)
{
    if (topic->claim.id == 0 || topic->claim.is_join == change->is_join) {
        return false;
    }
    return topic->claim.made_ms <= change->time.ms;
}

bool changes_is_covered(const struct register_entry *entry, const struct observed_change *change)
{
    const struct topic_end *topic = &entry->row.topic;
    // Rule T5: only an event of the change's own kind covers it.
    if (!topic_ends_with(topic, change->is_join)) {
        return false;
    }
    // Rule T5: the member was alive after the topic's leave, and the row of its join may be lost.
    if (change->outlived_ms == topic->made_ms) {
        return false;
    }
    // Rule T7: the claimed event will be published, and the change must then undo it.
    if (follows_opposite_claim(topic, change)) {
        return false;
    }

    // Rule T8: no later event can be on the topic.
    if (entry->member.is_confirmed) {
        return true;
    }
    // Rule T8: a member that was alive after the interruption may have got a join during it.
    if (!change->is_join && !entry->member.is_unheard) {
        return false;
    }
    // Rule T8: this agent may have published a later event in a run of which it has no files.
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
        // The lost events came before the topic's last one, and so cover no later change.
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

static bool outdates_state_topic(const struct register_row *old, const struct register_row *row)
{
    // The state topic shows these three fields.
    if (old->state != row->state || old->since_ms != row->since_ms || old->reason != row->reason) {
        return true;
    }
    // A state topic waits for its event, so the event makes it pending too.
    return old->topic.is_join != row->topic.is_join;
}

// Rule R3: the member's `leave-after` may become known while its leave is pending.
static void retime_leave(const struct member_register *m, struct register_entry *entry,
                         const struct register_row *old)
{
    struct observation *observed = &entry->observed;
    const int64_t shift_ns = leave_after_of(m, &entry->row) - leave_after_of(m, old);
    if (!is_leave_pending(entry) || observed->deadline_ns == REGISTER_NEVER) {
        return;
    }

    // Rule R1: the deadline may not have included the old value, and a timeout must remain.
    const int64_t least_ns = MIN(observed->deadline_ns, m->facts.now.ns + m->facts.timeout_ns);
    observed->deadline_ns = MAX(observed->deadline_ns + shift_ns, least_ns);
    entry->member.grace_ns += shift_ns;
}

void rows_set(struct member_register *m, struct register_entry *entry, struct register_row row)
{
    const struct register_row old = entry->row;
    register_set_row(&m->names, entry, &row, m->facts.now);

    retime_leave(m, entry, &old);
    if (outdates_state_topic(&old, &row)) {
        register_mark_pending(&m->names, entry, PENDING_STATE);
    }
    // Rule T5: a difference from the new row must last for its own time before it is a change.
    if (member_row_hash(&old) != member_row_hash(&row)) {
        entry->member.differs_ns = 0;
    }
    // Rule T7: the waits for an event claim count from the time at which the row got it.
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
        row.traits = 0; // any traits are those of an earlier program with this name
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

void member_register_set_away(struct member_register *m, struct register_entry *entry,
                              int64_t away_s)
{
    struct register_row row = entry->row;
    row.away_s = (uint32_t)MIN(MAX(away_s, 0), STATION_FOR_MAX_S);
    if (row.away_s != entry->row.away_s) {
        rows_set(m, entry, row);
    }
}

void member_register_set_leave_after(struct member_register *m, struct register_entry *entry,
                                     int64_t leave_after_ms)
{
    struct register_row row = entry->row;
    row_set_leave_after(&row, leave_after_ms);
    if (rows_differ_in_leave_after(&row, &entry->row)) {
        rows_set(m, entry, row);
    }
}

bool rows_has_fresh_leave_after(const struct register_entry *entry)
{
    return entry->row.has_leave_after && entry->member.has_joined && is_leave_pending(entry);
}

void rows_share(struct member_register *m, const struct register_entry *entry, int64_t wait_ns)
{
    const int64_t due_ns = m->facts.now.ns + wait_ns;
    if (entry != NULL) {
        register_mark_pending(&m->names, entry, PENDING_SHARE);
    }

    // All pending rows are sent together, at the earliest of their times.
    if (m->exchange.share_ns == 0 || due_ns < m->exchange.share_ns) {
        m->exchange.share_ns = due_ns;
    }
}

// --- This agent's changes ------------------------------------------------------------------------

bool rows_will_agree(const struct member_register *m, const struct register_entry *entry)
{
    const bool is_joined = name_is_joined(entry->observed.state);
    const struct topic_end *topic = &entry->row.topic;
    // The row has another state, and no queued change will correct it.
    if (entry->member.changed_ns == 0 && !has_state(&entry->row, is_joined)) {
        return false;
    }
    if (!m->facts.has_topic) {
        return true;
    }

    // The topic will end with the last queued change, or else with the claimed event.
    const struct observed_change *last = last_change(m, entry->key);
    if (last != NULL) {
        return last->is_join == is_joined;
    }
    if (topic->claim.id != 0) {
        return topic->claim.is_join == is_joined;
    }
    // A name that was never on the topic needs no leave.
    if (topic->made_ms == 0 && !is_joined) {
        return true;
    }
    return topic_ends_with(topic, is_joined);
}

// Rule T5: whether a change that is about to be queued needs an event of its own.
static bool needs_event(const struct member_register *m, const struct register_entry *entry,
                        const struct observed_change *change)
{
    // The topic will end with the member's last queued change, whatever it ends with now.
    const struct observed_change *last = last_change(m, entry->key);
    if (last != NULL) {
        return last->is_join != change->is_join;
    }
    return !changes_is_covered(entry, change);
}

static void queue_event(struct member_register *m, const struct register_entry *entry,
                        enum name_reason reason)
{
    struct observed_change change = {.key = entry->key,
                                     .time = m->facts.now,
                                     .reason = reason,
                                     .is_join = name_is_joined(entry->observed.state)};
    // Rule T5: a lossy transport may have lost the row of a join. An event that the member has
    // outlived therefore does not cover its expiry.
    const bool has_outlived = entry->observed.seen_ms > entry->row.topic.made_ms;
    if (!m->facts.is_ordered && reason == NAME_EXPIRED && has_outlived) {
        change.outlived_ms = entry->row.topic.made_ms;
    }
    if (!needs_event(m, entry, &change)) {
        return;
    }

    // Rule T5: the queue is bounded, and its newest changes are those that show the present state.
    if (m->change_count == OBSERVED_CHANGES_MAX) {
        m->has_overflowed = true;
        changes_remove(m, 0);
    }
    m->changes[m->change_count++] = change;
}

void rows_queue_change(struct member_register *m, struct register_entry *entry,
                       enum name_reason reason)
{
    const bool is_join = name_is_joined(entry->observed.state);
    entry->member.differs_ns = 0;

    // The row's state waits for one change at most, so the new change replaces a queued one.
    if (entry->member.changed_ns != 0 || !has_state(&entry->row, is_join)) {
        member_absence_note(m, entry); // the absences still record the replaced change
        entry->member.changed_ns = m->facts.now.ns;
        entry->member.reason = reason;
    }

    if (m->facts.has_topic) {
        queue_event(m, entry, reason);
    }
}

// Rule T8: whether the new row is the stop of the last publishing agent, whose join may no longer
// be its last event. That agent publishes its own leave, and the row of that event may be lost.
static bool may_lack_last_leave(const struct member_register *m, const struct register_row *row)
{
    // An agent with a topic publishes the leave itself if the row lacks it.
    if (m->facts.has_topic) {
        return false;
    }
    // Only a publishing agent that stops gracefully publishes its own leave.
    if (row->reason != NAME_LEFT || (row->traits & TRAIT_TOPIC) == 0) {
        return false;
    }
    // The row of the leave has arrived.
    if (!row->topic.is_join) {
        return false;
    }
    // Another publishing agent would settle the end of the topic.
    return !agents_has_peer(m, TRAIT_TOPIC);
}

void rows_apply_change(struct member_register *m, struct register_entry *entry)
{
    const struct observation *observed = &entry->observed;
    const struct register_time now = m->facts.now;
    if (entry->member.changed_ns == 0) {
        return;
    }
    member_absence_note(m, entry);

    // Rule T1: the next serial is the time, unless that is not above the last. A leave keeps the
    // serial before it, which shows the other agents what this one may have missed.
    struct register_row row = entry->row;
    row.expired_serial = name_is_joined(observed->state) ? 0 : row.serial;
    row.serial = MAX(now.ms, row.serial + 1);

    row.state = observed->state;
    row.reason = entry->member.reason;
    row.since_ms = MAX(now.ms - (now.ns - entry->member.changed_ns) / NS_PER_MS, 0);
    row.seen_ms = observed->seen_ms;
    row.for_s = observed->state == NAME_ASLEEP ? observed->for_s : 0;
    if (may_lack_last_leave(m, &row)) {
        row.topic.is_doubted = true;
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
    // Rule T1: a removal also wins over a correction of the reason, which takes the next serial.
    row.serial = MAX(m->facts.now.ms, row.serial + 2);
    row.state = NAME_FORGOTTEN;
    rows_set(m, entry, row);
    return true;
}

// --- Rows of other agents ------------------------------------------------------------------------

// Rule T1: another agent that was cut off must not change the state of a member that this one has
// received all the while. `row` is the merged row, which gets this agent's state back.
static void keep_presence(const struct member_register *m, const struct register_entry *entry,
                          struct register_row *row)
{
    const struct register_row *own = &entry->row;
    if (!entry->observed.is_present || !name_is_joined(own->state)) {
        return;
    }
    // Within a timeout after its own interruption, this agent may be the one that was cut off.
    if (m->facts.now.ns < m->settled_ns) {
        return;
    }
    // This agent has observed a change too, so its own row is outdated.
    if (entry->member.changed_ns != 0) {
        return;
    }

    if (!name_is_joined(row->state)) {
        // The member has sent `left` itself, so the other agent is not mistaken.
        if (row->reason == NAME_LEFT) {
            return;
        }
        // Only a message from over a gap after the leave shows that the member has outlived it.
        if (entry->observed.seen_ms <= row->since_ms + m->facts.gap_ns / NS_PER_MS) {
            return;
        }
        row->serial++; // the corrected row must win over the leave on all agents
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

// Rule R3: whether another agent's row has a better `leave-after` than the entry's own.
static bool takes_leave_after(const struct register_entry *entry, const struct register_row *other)
{
    // The sender has missed the announcement, or does not exchange this field.
    if (!other->has_leave_after) {
        return false;
    }
    // This agent has read the announcement itself.
    if (entry->member.has_joined) {
        return false;
    }
    return !entry->row.has_leave_after || other->serial >= entry->row.serial;
}

// Returns the row that results from the entry's own and a received one.
static struct register_row merged_row(const struct member_register *m,
                                      const struct register_entry *entry,
                                      const struct register_row *other)
{
    struct register_row own = entry->row;
    // Rule T3: the agent that made the event claim may have published the event, and failed before
    // it could send the row.
    if (!entry->member.is_claim_own && own.topic.made_ms < other->topic.made_ms) {
        own.topic.claim.sent_ms = MAX(own.topic.claim.sent_ms, own.topic.claim.made_ms);
    }

    struct register_row row = member_row_merge(&own, other, m->facts.gap_ns);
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
    member_absence_merge(m, entry, other, &row);

    // This agent has met the member as an agent, whereas the sender may lack its announcement.
    if (own.is_actord && entry->member.has_joined) {
        row.is_actord = true;
    }
    // Rule T4: rows pass the traits on, and an agent corrects a row that has its own wrong.
    if (other->traits != 0) {
        row.traits = other->traits;
    }
    // Rule R1: this agent has not read the announcement of a member that it has not met.
    if (!entry->member.has_joined && other->retry_s != 0) {
        row.retry_s = other->retry_s;
    }
    if (takes_leave_after(entry, other)) {
        row_set_leave_after(&row, other->leave_after_ms);
    }
    return row;
}

// Updates this agent's own knowledge of the member after another agent has changed the row's state.
static void follow_state(struct member_register *m, struct register_entry *entry, uint32_t age_s)
{
    const struct register_row *row = &entry->row;
    // Rule T4: the other agent has made the change that was queued here.
    if (entry->member.changed_ns != 0 && has_state(row, name_is_joined(entry->observed.state))) {
        entry->member.changed_ns = 0;
        m->peer_progress_ns = m->facts.now.ns;
    }
    if (name_is_joined(row->state)) {
        return;
    }

    // Rule R9: the time for which other agents have run counts towards `forget` too.
    entry->ended_ns = m->facts.now.ns - age_s * NS_PER_S;
    // A name that this agent has never observed takes the row's leave, without an event.
    if (entry->observed.state == NAME_UNKNOWN) {
        entry->observed.state = NAME_OFFLINE;
        entry->observed.reason = row->reason;
        entry->observed.seen_ms = row->seen_ms;
    }
}

struct register_entry *rows_find_or_add(struct member_register *m, const char *name)
{
    // A full register would drop a name for the new one, which second-hand state is not worth.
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
    // Rule T1: a sleep keeps the serial, so an equal copy may still be older than the sleep.
    if (entry->row.state == NAME_ASLEEP && wire->row.seen_ms < entry->row.seen_ms) {
        return false;
    }
    // Rule R3: a copy with an outdated `leave-after` would cause a leave at the wrong time.
    if (rows_has_fresh_leave_after(entry) && rows_differ_in_leave_after(&entry->row, &wire->row)) {
        return false;
    }
    // Rule T8: an agent without files would publish the event of an unconfirmed copy again.
    return wire->is_confirmed || !entry->member.is_confirmed;
}

// Decides whether the merged `row` is confirmed (rule T8). The entry still has its old row.
static void merge_confirmation(struct member_register *m, struct register_entry *entry,
                               const struct register_row *row, const struct wire_row *wire)
{
    const bool is_confirmed = wire->is_confirmed && !may_be_stale(m);
    // The received row has brought a later event, so only its sender's confirmation applies.
    if (row->topic.made_ms != entry->row.topic.made_ms) {
        // Rule T5: the numbers of events are reliable only between two confirmed rows.
        if (entry->member.is_confirmed && is_confirmed) {
            cover_lost_events(m, entry, &row->topic);
        }
        entry->member.is_confirmed = is_confirmed;
        return;
    }

    // Both rows end with the same event, so either agent's confirmation suffices.
    if (row->topic.made_ms == wire->row.topic.made_ms && is_confirmed) {
        entry->member.is_confirmed = true;
    }
}

// Whether the rows differ in something that must be stored, although member_row_hash() omits it.
static bool details_differ(const struct register_row *a, const struct register_row *b)
{
    if (a->traits != b->traits || absences_differ(a, b)) {
        return true;
    }
    if (rows_differ_in_leave_after(a, b)) {
        return true;
    }
    if (a->topic.acked_ms != b->topic.acked_ms || a->topic.count != b->topic.count) {
        return true;
    }
    return a->topic.claim.sent_ms != b->topic.claim.sent_ms;
}

void rows_receive(struct member_register *m, const struct wire_row *wire)
{
    struct register_entry *entry = rows_find_or_add(m, wire->name);
    if (entry == NULL) {
        return;
    }

    const struct register_row old = entry->row, row = merged_row(m, entry, &wire->row);
    const bool has_changed = member_row_hash(&row) != member_row_hash(&old);
    // Rule T4: another agent is working on a change that is queued here, so the wait begins again.
    if (has_changed && changes_find(m, entry->key) >= 0) {
        m->peer_progress_ns = m->facts.now.ns;
    }
    merge_confirmation(m, entry, &row, wire);
    if (has_changed || details_differ(&row, &old)) {
        rows_set(m, entry, row);
    }

    // Rule T8: the sender has had no interruption since this event claim was made.
    if (row.topic.claim.id == wire->row.topic.claim.id && wire->is_claim_fresh) {
        entry->member.is_claim_fresh = true;
    }
    if (row.serial != old.serial) {
        follow_state(m, entry, wire->age_s);
    }
    if (name_is_joined(row.state) && member_sleep_learn(m, entry, &old, &wire->row)) {
        rows_copy_sleep(m, entry);
    }

    // Rule T6: the sender of a row that loses gets the winner, but only from one agent.
    const bool has_lost = member_row_hash(&row) != member_row_hash(&wire->row);
    if (has_lost || member_absence_knows_more(&row, &wire->row)) {
        rows_share(m, entry, agents_response_ns(m));
    } else if (replaces_own_copy(entry, wire)) {
        register_clear_pending(&m->names, entry, PENDING_SHARE);
    }
}
