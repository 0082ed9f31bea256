// SPDX-License-Identifier: MIT
// Decides which agent publishes a member's join or leave on the event topic, and when (rules T4,
// T5, T7 and T8). Every agent with a topic queues the changes that member_register.c has decided,
// in `m->changes`. The agents then act in a fixed order, so normally only the first publishes.
//
// That order is the "agent rank": the number of present agents that come before this one. First
// come the agents whose own join is on the topic, then the other publishing agents, then those that
// cannot publish at present, and then those that only listen. Within a class, the lower name comes
// first. An agent that has left or sleeps does not count. Nor does one that the engine has lost,
// once the broker has acknowledged a request. member_agents.c computes the rank and the waits.
//
// An event takes three steps, which the other agents see in the member's row:
//
//    claim         The agent writes an "event claim" with the event's identifier into the row, and
//                  sends the row. Rank 0 does that at once. Each rank up to 3 waits 2 gaps longer
//                  than the one before it, and each further rank a quarter of a gap.
//    publish       Rank 0 publishes along with its claim, and any other rank a gap after its claim.
//    acknowledge   The broker has acknowledged the event, and the agent sends the row again. The
//                  event now "covers" the change, and every agent drops that from its queue.
//
// If a claim stays unacknowledged, another agent publishes it after the wait of its rank, with the
// same identifier, so that a subscriber can drop a repeat.
//
// The gap is 1.5 s. The agents a, b and c have the ranks 0, 1 and 2, and each queues x's leave:
//
//    0.0 s   a claims and publishes the leave. Once its rows arrive, b and c have nothing to do.
//    3.0 s   If a is frozen, and so has sent no row, b claims the leave. c's wait begins again.
//    4.5 s   b publishes the leave.
//
// A stopping agent cannot wait, and has its own rules; see member_events_stop().
#include "member_parts.h"

#include "base/util/hash.h"
#include "base/util/time_units.h"

enum {
    BATCHES_PER_GAP = 2, // this limits the messages of a group in which many members change
    ACK_POLLS_PER_GAP = 32,
    TELL_BYTES_PER_EVENT = 32, // the rows of a full batch then take two or three messages
};

// Rule R8: the identifier is random. It is never 0, which stands for no event claim.
uint64_t member_register_new_id(struct member_register *m)
{
    m->seed += SPLITMIX_GAMMA;
    return splitmix_mix(m->seed) << 2 | 2;
}

// Changes what the row records of the topic, and marks the row as pending for the other agents.
static void change_topic(struct member_register *m, struct register_entry *entry,
                         struct topic_end topic)
{
    rows_set_topic(m, entry, topic);
    register_mark_pending(&m->names, entry, PENDING_ROW);
}

// A join that is in doubt differs from the observation, so member_register.c queues another one.
void member_events_doubt_join(struct member_register *m, struct register_entry *entry)
{
    struct topic_end topic = entry->row.topic;
    // Rule T8: no leave can have followed the last event of a confirmed row.
    if (entry->member.is_confirmed) {
        return;
    }
    // An unknown leave does harm only if it has followed the join of a member that is present.
    if (!entry->observed.is_present || !topic_ends_with(&topic, true)) {
        return;
    }

    topic.is_doubted = true;
    change_topic(m, entry, topic);
}

void member_events_doubt_all(struct member_register *m)
{
    FOR_ENTRIES (entry, &m->names) {
        struct topic_end topic = entry->row.topic;
        if (entry->member.is_confirmed || topic.made_ms == 0) {
            continue;
        }
        // Rule R9: a removed name gets no further leave.
        if (entry->row.state == NAME_FORGOTTEN) {
            continue;
        }

        topic.is_doubted = true;
        change_topic(m, entry, topic);
    }
}

void member_events_interrupt(struct member_register *m)
{
    m->events.count = 0;
    m->events.pace.waiting_ns = 0;
}

// --- The three steps of an event (rule T7) -------------------------------------------------------

static void claim_event(struct member_register *m, struct register_entry *entry, bool is_join)
{
    // The row carries the new state along with the claim, so a successor has the event's reason.
    rows_apply_change(m, entry);

    struct topic_end topic = entry->row.topic;
    topic.claim = (struct event_claim){.id = member_register_new_id(m),
                                       .made_ms = topic_next_ms(&topic, m->facts.now.ms),
                                       .is_join = is_join};
    change_topic(m, entry, topic);
    entry->member.is_claim_own = entry->member.is_claim_fresh = true;
}

// Notes in the row that its event claim is being published. Returns the item for the batch.
static struct publication mark_sent(struct member_register *m, struct register_entry *entry)
{
    struct topic_end topic = entry->row.topic;
    topic.claim.sent_ms = MAX(m->facts.now.ms, topic.claim.made_ms);
    rows_set_topic(m, entry, topic);
    return (struct publication){.key = entry->key, .count = topic.count + 1, .claim = topic.claim};
}

// Publishes the row's event claim. `change` is the member's oldest queued change, or NULL.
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

    // Rule T7: a claim has no reason, so the event takes its reason and time from the best source.
    if (change != NULL && change->is_join == is_join) {
        // This agent has observed the change itself.
        event.reason = change->reason;
        event.time = change->time;
    } else if (row->state != NAME_UNKNOWN && name_is_joined(row->state) == is_join) {
        // The row has the state that was sent with the claim.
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
// which it can no longer correct. The agent that publishes its leave therefore repeats the joins.
static void doubt_joins_if_vanished(struct member_register *m, const struct register_entry *leaver)
{
    if (!agents_is_unheard_publisher(m, leaver)) {
        return;
    }
    FOR_ENTRIES (entry, &m->names) {
        member_events_doubt_join(m, entry);
    }
}

// Makes the event the row's last one. That ends its claim, and covers the queued change (rule T5).
static void acknowledge(struct member_register *m, const struct publication *event)
{
    struct register_entry *entry = register_find_key(&m->names, event->key);
    if (entry == NULL) {
        return;
    }

    struct topic_end topic =
        topic_acknowledge(&entry->row.topic, &event->claim, event->count, m->facts.now.ms);
    // Rule T8: the event is certainly the member's last if no interruption has followed its claim,
    // or if the rows lack nothing.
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
        doubt_joins_if_vanished(m, entry);
    }
}

// --- Which agent acts when -----------------------------------------------------------------------

// One pass over the members, which fills a batch.
struct round {
    int room;        // the number of further events that fit into this round
    int64_t next_ns; // when the first event that was left out is due
};

// Returns when this agent publishes its own event claim, or repeats it after a failure.
static int64_t own_claim_due_ns(const struct member_register *m, const struct register_entry *entry)
{
    // Rule T7: an agent that has claimed the same event gets a gap in which to send its row.
    const int64_t due_ns = entry->member.claimed_ns + agents_gap_ns(m);
    if (m->facts.now.ns < due_ns) {
        return due_ns;
    }
    // Rule T7: only the broker's acknowledgement shows that the others have the claim, and that
    // this agent has their earlier rows.
    if (m->facts.acked_request_ns < entry->member.claimed_ns) {
        m->ops->request_ack(m->names.context);
        return m->facts.now.ns + m->facts.gap_ns / BATCHES_PER_GAP;
    }
    return due_ns;
}

// Returns when this agent takes the next step of the member's event.
//
// agents_due_ns() adds the wait of the rank. No wait begins before this agent has caught up, which
// takes 3 gaps after an interruption. Above rank 0, the wait begins again when another agent's row
// advances a change that is queued here. All these times grow by their length for each 32 members.
static int64_t step_due_ns(const struct member_register *m, const struct register_entry *entry,
                           const struct observed_change *change)
{
    // Rule T4: no agent has claimed the event, and those before this one get their time to do so.
    if (entry->row.topic.claim.id == 0) {
        return agents_due_ns(m, change->time.ns);
    }
    if (entry->member.is_claim_own) {
        return own_claim_due_ns(m, entry);
    }
    // Rule T7: the agent that has made the claim may have failed, so a successor completes it. A
    // claim that this agent has made before an interruption counts as another's.
    return agents_due_ns(m, entry->member.claimed_ns);
}

// Claims the member's next event or adds it to the batch, if that is due. `change` is the member's
// oldest queued change, or NULL if it has only an event claim.
static void advance(struct member_register *m, struct round *round, struct register_entry *entry,
                    const struct observed_change *change)
{
    const bool has_claim = entry->row.topic.claim.id != 0;
    const int64_t due_ns = step_due_ns(m, entry, change);
    if (due_ns > m->facts.now.ns || round->room == 0) {
        round->next_ns = MIN(round->next_ns, due_ns);
        return;
    }
    round->room--;

    if (!has_claim) {
        claim_event(m, entry, change->is_join);
        // Rule T7: only rank 0 publishes at once. Any other agent may merely have missed the rows
        // of one before it, which then responds to the claim with its own row.
        if (m->agent_rank > 0) {
            m->ops->request_ack(m->names.context);
            round->next_ns = MIN(round->next_ns, m->facts.now.ns + agents_gap_ns(m));
            return;
        }
    }

    m->events.batch[m->events.count++] = mark_sent(m, entry);
}

// Whether the queued change at that position needs no event.
static bool is_needless(const struct member_register *m, int position)
{
    const struct observed_change *change = &m->changes[position];
    const struct register_entry *entry = register_find_key(&m->names, change->key);
    // The name has been removed from the register.
    if (entry == NULL) {
        return true;
    }
    // Rule T5: the topic already ends with such an event, whichever agent has published it. An
    // event covers only the member's oldest change, so that each change gets its own.
    return changes_is_covered(entry, change) && changes_find(m, change->key) == position;
}

static void drop_needless_changes(struct member_register *m)
{
    for (int i = 0; i < m->change_count;) {
        if (is_needless(m, i)) {
            changes_remove(m, i);
        } else {
            i++;
        }
    }
}

// --- Batches -------------------------------------------------------------------------------------

static void publish_batch(struct member_register *m)
{
    for (int i = 0; i < m->events.count; i++) {
        const uint64_t key = m->events.batch[i].key;
        const int at = changes_find(m, key);
        publish(m, register_find_key(&m->names, key), at >= 0 ? &m->changes[at] : NULL);
    }
}

// Claims and publishes the events that are due. Returns when to look again if none was published.
static int64_t begin_batch(struct member_register *m)
{
    const int full = (int)MIN(m->facts.tell_max / TELL_BYTES_PER_EVENT, MEMBER_BATCH_MAX);
    struct round round = {.room = pace_size(&m->events.pace, full), .next_ns = REGISTER_NEVER};
    drop_needless_changes(m);

    // Rule T5: each queued change needs an event. A row has one claim, so the oldest goes first.
    for (int i = 0; i < m->change_count; i++) {
        const struct observed_change *change = &m->changes[i];
        if (changes_find(m, change->key) == i) {
            advance(m, &round, register_find_key(&m->names, change->key), change);
        }
    }
    // Rule T7: a claim is completed even if this agent has not observed its change.
    FOR_ENTRIES (entry, &m->names) {
        if (entry->row.topic.claim.id != 0 && changes_find(m, entry->key) < 0) {
            advance(m, &round, entry, NULL);
        }
    }

    // Rule T7: the claims go first, so that a successor knows every event that may be on the topic.
    member_exchange_flush(m);
    publish_batch(m);

    // A round of claims alone opens no batch, so end_batch() would not pause after it.
    if (round.room == 0) {
        m->events.pause_ns = m->facts.now.ns + m->facts.gap_ns / BATCHES_PER_GAP;
    }
    return MAX(round.next_ns, m->events.pause_ns);
}

// Handles the broker's response. The link reports one outcome for a whole batch.
static void end_batch(struct member_register *m)
{
    const int64_t now_ns = m->facts.now.ns;
    pace_send(&m->events.pace, !m->facts.has_failed, now_ns);
    pace_settle(&m->events.pace, 1, now_ns);
    // Rule T4: an agent whose batch has failed ranks behind those that can publish.
    m->events.is_failing = m->facts.has_failed;
    m->events.pause_ns = now_ns + m->facts.gap_ns / BATCHES_PER_GAP;

    if (m->facts.has_failed) {
        // Rule R12: the events stay claims, and are repeated at a slower pace.
        m->events.pause_ns = MAX(m->events.pause_ns, m->events.pace.next_ns);
    } else {
        for (int i = 0; i < m->events.count; i++) {
            acknowledge(m, &m->events.batch[i]);
        }
    }

    m->events.count = 0;
    member_exchange_flush(m);
}

int64_t member_events_run(struct member_register *m)
{
    const int64_t now_ns = m->facts.now.ns;
    const int64_t poll_ns = now_ns + m->facts.gap_ns / ACK_POLLS_PER_GAP;
    // Without the broker of the event topic, the changes stay queued.
    if (!m->facts.is_connected) {
        return now_ns + m->facts.gap_ns;
    }

    // Rule T7: an event counts only once the broker has acknowledged it. The next batch waits for
    // that response.
    if (m->events.count > 0) {
        if (!m->facts.is_acked && !m->facts.has_failed) {
            return poll_ns;
        }
        end_batch(m);
    }
    // Rule R12: half a gap lies between two batches, and more after a failure.
    if (now_ns < m->events.pause_ns) {
        return m->events.pause_ns;
    }

    const int64_t next_ns = begin_batch(m);
    if (m->events.count > 0) {
        pace_wait(&m->events.pace, now_ns);
        return poll_ns;
    }
    // Rule R14: this agent is no longer stuck if another has published what it could not.
    if (next_ns == REGISTER_NEVER) {
        m->events.pace.waiting_ns = 0;
    }
    return next_ns;
}

// --- Stopping (rule T7) --------------------------------------------------------------------------

// Whether a stopping agent may publish at all. Otherwise, the agents that stay or start later
// publish its leave and the other changes, by the usual rules.
static bool may_publish_at_stop(const struct member_register *m)
{
    // The broker would probably not get the events.
    if (!m->facts.is_connected || m->events.is_failing) {
        return false;
    }
    // No other agent could publish the events.
    if (!agents_has_peer(m, TRAIT_TOPIC)) {
        return true;
    }
    // Unless the topic's broker is the group's transport, this agent's `left` may overtake its
    // rows, and a successor would then repeat the events.
    if (!m->facts.is_ordered) {
        return false;
    }
    // The broker has not acknowledged the last batch, so further rows might get lost with it.
    return m->events.count == 0;
}

// Whether a stopping agent publishes the queued change itself.
static bool must_publish_at_stop(const struct member_register *m,
                                 const struct register_entry *entry,
                                 const struct observed_change *change)
{
    // Rule T5: the topic has the event already.
    if (changes_is_covered(entry, change)) {
        return false;
    }
    // No other member is left.
    if (m->facts.members == 0) {
        return true;
    }
    // Rank 0 publishes all its changes, since the others may be stopping too. While it is catching
    // up, though, it may not know yet what they have published.
    if (m->agent_rank == 0 && m->facts.now.ns >= m->caught_up_ns) {
        return true;
    }
    // Any other agent publishes only its own leave.
    if (!is_self(m, entry) || change->is_join) {
        return false;
    }
    // The leave must follow this agent's join, which another agent may be about to publish.
    return topic_ends_with(&entry->row.topic, true);
}

// The agent cannot wait for the broker, so the event stays a claim that a successor completes.
static void publish_at_stop(struct member_register *m, struct register_entry *entry,
                            const struct observed_change *change)
{
    const struct topic_end *topic = &entry->row.topic;
    if (topic->claim.id == 0) {
        claim_event(m, entry, change->is_join);
    }
    // The row's one claim is taken by the opposite event, which must come first.
    if (topic->claim.is_join != change->is_join) {
        return;
    }
    // Some agent has published the event already.
    if (topic->claim.sent_ms != 0) {
        return;
    }

    mark_sent(m, entry);
    // The others may have missed an event claim that was made during an interruption.
    register_mark_pending(&m->names, entry, PENDING_ROW);
    publish(m, entry, change);
}

// Treats this agent's published event claim as acknowledged.
static void presume_delivered(struct member_register *m, const struct register_entry *entry)
{
    const struct topic_end *topic = &entry->row.topic;
    if (entry->member.is_claim_own && topic->claim.sent_ms != 0) {
        acknowledge(m, &(struct publication){entry->key, topic->count + 1, topic->claim});
    }
}

static void publish_changes_at_stop(struct member_register *m)
{
    drop_needless_changes(m);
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
}

// Whether another agent that is present may publish after this one.
static bool may_have_successor(const struct member_register *m)
{
    // An agent that has just joined may not have sent its traits yet.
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
    if (!may_publish_at_stop(m)) {
        return;
    }

    // A newcomer learns from this agent's own row that the topic has its join.
    struct register_entry *own = register_find(&m->names, m->facts.self);
    if (own != NULL && may_have_successor(m)) {
        register_mark_pending(&m->names, own, PENDING_ROW);
        member_exchange_flush(m);
    }

    publish_changes_at_stop(m);

    // A successor would otherwise complete the claim, and so repeat the own leave of every agent
    // that stops. With a batch still open, though, the broker may really lack that leave.
    if (own != NULL && m->events.count == 0) {
        presume_delivered(m, own);
    }
}
