// SPDX-License-Identifier: MIT
// Publishes the observed changes that the event topic lacks, and completes the event claims of
// other agents (rules T5, T7 and T8).
//
// An event is claimed, published and acknowledged; see struct event_claim and struct topic_end in
// register.h. The claimant is the agent that has made the claim, and a successor is an agent that
// completes it instead.
#include "member_parts.h"

#include "base/util/hash.h"
#include "base/util/time_units.h"

enum {
    BATCHES_PER_GAP = 2, // this limits the messages of a group in which many members change
    ACK_POLLS_PER_GAP = 32,
    TELL_BYTES_PER_EVENT = 32, // the rows of a full batch then take two or three messages
};

uint64_t member_register_new_id(struct member_register *m)
{
    m->seed += SPLITMIX_GAMMA;
    return splitmix_mix(m->seed) << 2 | 2;
}

static void change_topic(struct member_register *m, struct register_entry *entry,
                         struct topic_end topic)
{
    rows_set_topic(m, entry, topic);
    register_mark_pending(&m->names, entry, PENDING_ROW);
}

void member_events_doubt_join(struct member_register *m, struct register_entry *entry)
{
    struct topic_end topic = entry->row.topic;
    if (!entry->member.is_confirmed && entry->observed.is_present &&
        topic_ends_with(&topic, true)) {
        topic.is_doubted = true;
        change_topic(m, entry, topic);
    }
}

void member_events_interrupt(struct member_register *m)
{
    m->events.count = 0;
    m->events.pace.waiting_ns = 0;
}

// --- One event -----------------------------------------------------------------------------------

static void claim_event(struct member_register *m, struct register_entry *entry, bool is_join)
{
    rows_apply_change(m, entry);
    struct topic_end topic = entry->row.topic;
    topic.claim = (struct event_claim){.id = member_register_new_id(m),
                                       .made_ms = topic_next_ms(&topic, m->facts.now.ms),
                                       .is_join = is_join};
    change_topic(m, entry, topic);
    entry->member.is_claim_own = entry->member.is_claim_fresh = true;
}

static struct publication mark_sent(struct member_register *m, struct register_entry *entry)
{
    struct topic_end topic = entry->row.topic;
    topic.claim.sent_ms = MAX(m->facts.now.ms, topic.claim.made_ms);
    rows_set_topic(m, entry, topic);
    return (struct publication){.key = entry->key, .count = topic.count + 1, .claim = topic.claim};
}

// Publishes the row's event claim. The time and the reason are those of this agent's observed
// change, or else those of the row.
static void publish(struct member_register *m, const struct register_entry *entry,
                    const struct observed_change *change)
{
    const struct register_row *row = &entry->row;
    const bool is_join = row->topic.claim.is_join;
    struct change event = {.reason = is_join ? NAME_RETURNED : NAME_EXPIRED,
                           .is_join = is_join,
                           .time = m->facts.now,
                           .id = row->topic.claim.id};
    memcpy(event.member, entry->name, sizeof event.member);
    if (change != NULL && change->is_join == is_join) {
        event.reason = change->reason;
        event.time = change->time;
    } else if (row->state != NAME_UNKNOWN && name_is_joined(row->state) == is_join) {
        event.reason = row->reason;
        event.time.ms = row->since_ms;
    } else if (!is_join && row->absences[0].left_ms > row->topic.made_ms) {
        // The member has returned since another agent claimed its leave.
        event.reason = row->absences[0].reason;
        event.time.ms = row->absences[0].left_ms;
    }
    m->ops->publish(m->names.context, &event);
}

// Rule T8: an agent that has vanished during this one's interruption may have published leaves,
// which it can no longer correct.
static void check_vanished(struct member_register *m, const struct register_entry *agent)
{
    if (!agents_is_unheard_publisher(m, agent)) {
        return;
    }
    FOR_ENTRIES (entry, &m->names) {
        member_events_doubt_join(m, entry);
    }
}

static void acknowledge(struct member_register *m, const struct publication *event)
{
    struct register_entry *entry = register_find_key(&m->names, event->key);
    if (entry == NULL) {
        return;
    }
    struct topic_end topic =
        topic_acknowledge(&entry->row.topic, &event->claim, event->count, m->facts.now.ms);
    if (entry->row.topic.claim.id == event->claim.id) {
        entry->member.is_confirmed = entry->member.is_claim_fresh || m->is_complete;
    }
    // Rule T8: a subscriber drops the event if another agent has completed it long ago, and that
    // agent may have published further ones.
    if (!entry->member.is_confirmed && agents_has_unheard_publisher(m)) {
        topic.is_doubted = true;
    }
    change_topic(m, entry, topic);
    if (!event->claim.is_join) {
        check_vanished(m, entry);
    }
}

// --- Batches -------------------------------------------------------------------------------------

// The link reports one outcome for a whole batch. Rule R12: what has failed stays pending.
static void end_batch(struct member_register *m)
{
    const int64_t now_ns = m->facts.now.ns;
    pace_send(&m->events.pace, !m->facts.has_failed, now_ns);
    pace_settle(&m->events.pace, 1, now_ns);
    m->events.is_failing = m->facts.has_failed;
    m->events.pause_ns = now_ns + m->facts.gap_ns / BATCHES_PER_GAP;
    if (m->facts.has_failed) {
        m->events.pause_ns = MAX(m->events.pause_ns, m->events.pace.next_ns);
    } else {
        for (int i = 0; i < m->events.count; i++) {
            acknowledge(m, &m->events.batch[i]);
        }
    }
    m->events.count = 0;
    member_exchange_flush(m);
}

// One pass over the members, which fills a batch.
struct round {
    int agent_rank;
    int room; // the number of further events that fit into this round
    int64_t next_ns;
};

// Returns when this agent publishes its own event claim. The broker's acknowledgement shows that
// the others have the claim, and that this agent has their earlier rows.
static int64_t claimant_due_ns(const struct member_register *m, const struct register_entry *entry)
{
    const int64_t due_ns = entry->member.claimed_ns + agents_gap_ns(m);
    if (m->facts.acked_request_ns < entry->member.claimed_ns && m->facts.now.ns >= due_ns) {
        m->ops->request_ack(m->names.context);
        return m->facts.now.ns + m->facts.gap_ns / BATCHES_PER_GAP;
    }
    return due_ns;
}

// Claims or publishes the member's next event, if that is due. `change` is the member's oldest
// observed change, or NULL if it has only an event claim.
static void advance(struct member_register *m, struct round *round, struct register_entry *entry,
                    const struct observed_change *change)
{
    const bool has_claim = entry->row.topic.claim.id != 0;
    int64_t due_ns;
    if (!has_claim) {
        due_ns = agents_due_ns(m, change->time.ns);
    } else if (entry->member.is_claim_own) {
        due_ns = claimant_due_ns(m, entry);
    } else {
        due_ns = agents_due_ns(m, entry->member.claimed_ns);
    }
    if (due_ns > m->facts.now.ns || round->room == 0) {
        round->next_ns = MIN(round->next_ns, due_ns);
        return;
    }
    round->room--;
    if (!has_claim) {
        claim_event(m, entry, change->is_join);
        if (round->agent_rank > 0) {
            m->ops->request_ack(m->names.context);
            round->next_ns = MIN(round->next_ns, m->facts.now.ns + agents_gap_ns(m));
            return;
        }
    }
    m->events.batch[m->events.count++] = mark_sent(m, entry);
}

// Drops the observed changes that need no event, as after an overflow.
static void prune_changes(struct member_register *m)
{
    for (int i = 0; i < m->change_count;) {
        const struct observed_change *change = &m->changes[i];
        const struct register_entry *entry = register_find_key(&m->names, change->key);
        bool is_needless = entry == NULL;
        if (entry != NULL && changes_is_covered(entry, change)) {
            is_needless = changes_find(m, change->key) == i;
        }
        if (is_needless) {
            changes_remove(m, i);
        } else {
            i++;
        }
    }
}

// Returns when to look again, unless a batch has begun.
static int64_t begin_batch(struct member_register *m)
{
    const int full = (int)MIN(m->facts.tell_max / TELL_BYTES_PER_EVENT, MEMBER_BATCH_MAX);
    struct round round = {m->agent_rank, pace_size(&m->events.pace, full), REGISTER_NEVER};
    prune_changes(m);
    for (int i = 0; i < m->change_count; i++) {
        const struct observed_change *change = &m->changes[i];
        if (changes_find(m, change->key) == i) {
            advance(m, &round, register_find_key(&m->names, change->key), change);
        }
    }
    FOR_ENTRIES (entry, &m->names) {
        if (entry->row.topic.claim.id != 0 && changes_find(m, entry->key) < 0) {
            advance(m, &round, entry, NULL);
        }
    }
    // The claims go first, so that a successor knows every event that may be on the topic.
    member_exchange_flush(m);
    for (int i = 0; i < m->events.count; i++) {
        const int at = changes_find(m, m->events.batch[i].key);
        publish(m, register_find_key(&m->names, m->events.batch[i].key),
                at >= 0 ? &m->changes[at] : NULL);
    }
    if (round.room == 0) {
        m->events.pause_ns = m->facts.now.ns + m->facts.gap_ns / BATCHES_PER_GAP;
    }
    return MAX(round.next_ns, m->events.pause_ns);
}

int64_t member_events_run(struct member_register *m)
{
    const int64_t now_ns = m->facts.now.ns;
    if (!m->facts.is_connected) {
        return now_ns + m->facts.gap_ns;
    }
    if (m->events.count > 0 && (m->facts.is_acked || m->facts.has_failed)) {
        end_batch(m);
    }
    if (m->events.count == 0) {
        const int64_t next_ns = now_ns < m->events.pause_ns ? m->events.pause_ns : begin_batch(m);
        if (m->events.count == 0) {
            // Another agent may have published what this one could not.
            if (next_ns == REGISTER_NEVER) {
                m->events.pace.waiting_ns = 0;
            }
            return next_ns;
        }
        pace_wait(&m->events.pace, now_ns);
    }
    return now_ns + m->facts.gap_ns / ACK_POLLS_PER_GAP;
}

// --- Stopping ------------------------------------------------------------------------------------

// Rule T7: whether a stopping agent publishes the observed change, since the others may be stopping
// too.
static bool must_publish_at_stop(const struct member_register *m,
                                 const struct register_entry *entry,
                                 const struct observed_change *change)
{
    if (changes_is_covered(entry, change)) {
        return false;
    }
    if (m->facts.members == 0) {
        return true;
    }
    if (m->agent_rank == 0 && m->facts.now.ns >= m->caught_up_ns) {
        return true;
    }
    // Another agent may be about to publish this one's join.
    return is_self(m, entry) && !change->is_join && topic_ends_with(&entry->row.topic, true);
}

// The agent cannot wait for the broker, so its events stay event claims that a successor completes.
static void publish_at_stop(struct member_register *m, struct register_entry *entry,
                            const struct observed_change *change)
{
    const struct topic_end *topic = &entry->row.topic;
    if (topic->claim.id == 0) {
        claim_event(m, entry, change->is_join);
    }
    if (topic->claim.is_join == change->is_join && topic->claim.sent_ms == 0) {
        mark_sent(m, entry);
        // The others may have missed an event claim that was made during an interruption.
        register_mark_pending(&m->names, entry, PENDING_ROW);
        publish(m, entry, change);
    }
}

// Treats this agent's published event claim as acknowledged.
static void presume_delivered(struct member_register *m, const struct register_entry *entry)
{
    const struct topic_end *topic = &entry->row.topic;
    if (entry->member.is_claim_own && topic->claim.sent_ms != 0) {
        acknowledge(m, &(struct publication){entry->key, topic->count + 1, topic->claim});
    }
}

// An agent that has just joined may not have sent its traits yet.
static bool may_have_successor(const struct member_register *m)
{
    FOR_ENTRIES (entry, &m->names) {
        if (entry->observed.is_present && entry->row.is_actord && entry->row.traits == 0) {
            return true;
        }
    }
    return agents_has_peer(m, TRAIT_TOPIC);
}

void member_events_stop(struct member_register *m)
{
    if (m->events.count > 0 && m->facts.is_acked) {
        end_batch(m);
    }
    if (!m->facts.is_connected || m->events.is_failing) {
        return;
    }
    // A successor would repeat the events if this agent's `left` overtook the rows, or if the rows
    // got lost.
    const bool is_doubtful = !m->facts.is_ordered || m->events.count > 0;
    if (is_doubtful && agents_has_peer(m, TRAIT_TOPIC)) {
        return;
    }
    // A newcomer learns from this row that the topic has the agent's join.
    struct register_entry *own = register_find(&m->names, m->facts.self);
    if (own != NULL && may_have_successor(m)) {
        register_mark_pending(&m->names, own, PENDING_ROW);
        member_exchange_flush(m);
    }
    prune_changes(m);
    const int count = m->change_count;
    m->change_count = 0; // no acknowledgement may move the changes during the loop
    for (const struct observed_change *each = m->changes; each < m->changes + count; each++) {
        struct register_entry *entry = register_find_key(&m->names, each->key);
        // A row has room for one event claim, and the member's next event needs it.
        if (entry->row.topic.claim.is_join != each->is_join) {
            presume_delivered(m, entry);
        }
        if (must_publish_at_stop(m, entry, each)) {
            publish_at_stop(m, entry, each);
        }
    }
    // The agent's own leave is not worth a repeat at each stop.
    if (own != NULL && m->events.count == 0) {
        presume_delivered(m, own);
    }
}
