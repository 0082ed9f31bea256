// SPDX-License-Identifier: MIT
// Decides which of two rows of a member wins (rules T1 to T3). The state and the end of the topic
// merge separately: of two states the higher serial wins, and of two ends the later event.
//
// register.h has struct topic_end and struct event_claim. `made_ms` is the time at which an event
// was claimed, and orders a member's events.
#include "member_row.h"

#include "base/util/hash.h"
#include "base/util/time_units.h"

#include <string.h>
#include <sys/param.h>

// --- The end of the topic ------------------------------------------------------------------------

bool topic_ends_with(const struct topic_end *topic, bool is_join)
{
    return topic->made_ms != 0 && !topic->is_doubted && topic->is_join == is_join;
}

int64_t topic_next_ms(const struct topic_end *topic, int64_t now_ms)
{
    const int64_t claim_ms = MAX(topic->claim.made_ms, topic->claim.sent_ms);
    return MAX(now_ms, MAX(topic->acked_ms, claim_ms) + 1);
}

void topic_normalize(struct topic_end *topic)
{
    topic->acked_ms = MAX(topic->acked_ms, topic->made_ms);

    if (topic->claim.id == 0) {
        topic->claim = (struct event_claim){0};
    } else {
        // Rule T2: a claim is later than the last event.
        topic->claim.made_ms = MAX(topic->claim.made_ms, topic->made_ms + 1);
    }
}

// Returns a number by which the later of two events is the greater. At one time, the join is later.
static int64_t event_order_of(const struct topic_end *topic)
{
    return 2 * topic->made_ms + topic->is_join;
}

static struct event_claim merge_claims(struct event_claim a, struct event_claim b)
{
    // Two copies of one claim differ only in what their agents know of its times.
    if (a.id == b.id) {
        a.made_ms = MAX(a.made_ms, b.made_ms);
        a.sent_ms = MAX(a.sent_ms, b.sent_ms);
        return a;
    }
    // Rule T2: a claim that has been published wins, so that its event keeps its identifier.
    if ((a.sent_ms == 0) != (b.sent_ms == 0)) {
        return a.sent_ms != 0 ? a : b;
    }
    // Rule T2: the identifier breaks the tie, so that all agents choose the same claim.
    return a.id > b.id ? a : b;
}

// Returns the last time at which the agents behind `topic` may have published the opposite of
// `is_join`, or 0.
static int64_t opposite_ms(const struct topic_end *topic, bool is_join)
{
    int64_t last_ms = 0;
    // The last event is the opposite one, or an opposite one may have followed it.
    if (topic->is_join != is_join || topic->is_doubted) {
        last_ms = topic->acked_ms;
    }
    // A published claim may be on the topic although no acknowledgement is known.
    if (topic->claim.is_join != is_join) {
        last_ms = MAX(last_ms, topic->claim.sent_ms);
    }
    return last_ms;
}

static struct topic_end merge_topics(const struct topic_end *a, const struct topic_end *b)
{
    // Rule T2: the later event wins, and ends the event claim of the earlier one.
    const struct topic_end *later = event_order_of(a) > event_order_of(b) ? a : b;
    const struct topic_end *earlier = later == a ? b : a;
    struct topic_end topic = *later;
    topic.count = MAX(a->count, b->count);
    topic.acked_ms = MAX(a->acked_ms, b->acked_ms);

    // Both ends have the same event, so a doubt or a claim of either one follows that event.
    if (event_order_of(a) == event_order_of(b)) {
        topic.is_doubted = a->is_doubted || b->is_doubted;
        topic.claim = merge_claims(a->claim, b->claim);
        return topic;
    }

    // Rule T3: opposite events that overlap in time may have reached the broker in either order.
    const int64_t rival_ms = opposite_ms(earlier, later->is_join);
    if (rival_ms >= later->made_ms) {
        topic.is_doubted = true;
        topic.acked_ms = MAX(topic.acked_ms, rival_ms);
    }
    return topic;
}

struct topic_end topic_acknowledge(const struct topic_end *topic, const struct event_claim *claim,
                                   uint32_t count, int64_t now_ms)
{
    const struct topic_end event = {.made_ms = claim->made_ms,
                                    .acked_ms = MAX(now_ms, claim->made_ms),
                                    .count = count,
                                    .is_join = claim->is_join};
    return merge_topics(topic, &event);
}

// --- The state -----------------------------------------------------------------------------------

// Returns a number by which the later of two states is the greater. Sleeping, and dropping a name
// after the time `forget`, leave this number unchanged.
static uint64_t state_order_of(const struct register_row *row)
{
    if (row->state == NAME_UNKNOWN) {
        return 0;
    }

    // Two agents may choose the same serial. A join then wins, or else the higher reason.
    const uint64_t kind = name_is_joined(row->state) ? NAME_REASONS : row->reason;
    return (uint64_t)row->serial * (NAME_REASONS + 1) + kind;
}

// How much a row knows about a leave, in rising order.
enum leave_detail { DETAIL_NONE, DETAIL_GRACEFUL_END, DETAIL_REMOVAL };

static enum leave_detail leave_detail_of(const struct register_row *row)
{
    if (row->state == NAME_FORGOTTEN) {
        return DETAIL_REMOVAL;
    }
    if (row->state == NAME_OFFLINE && row->reason == NAME_LEFT) {
        return DETAIL_GRACEFUL_END;
    }
    return DETAIL_NONE;
}

// Whether the later row is the same absence, noticed by an agent that has missed how it began, or
// that it was forgotten.
static bool knows_less(const struct register_row *later, const struct register_row *earlier,
                       int64_t gap_ns)
{
    if (later->state != NAME_OFFLINE || leave_detail_of(earlier) <= leave_detail_of(later)) {
        return false;
    }
    // The author of the later row knew the earlier one, so a join lies between the two absences.
    if (earlier->serial <= later->expired_serial) {
        return false;
    }
    // Neither of two rows with one serial is later, so the tie-break of state_order_of() stands.
    if (earlier->serial == later->serial) {
        return false;
    }
    // A message from over a gap after the earlier leave shows that the member had returned.
    return later->seen_ms <= earlier->since_ms + gap_ns / NS_PER_MS;
}

static void copy_state(struct register_row *to, const struct register_row *from)
{
    to->serial = from->serial;
    to->expired_serial = from->expired_serial;
    to->state = from->state;
    to->reason = from->reason;
    to->since_ms = from->since_ms;
    to->seen_ms = from->seen_ms;
    to->for_s = from->for_s;
    to->is_actord = from->is_actord;
}

struct register_row member_row_merge(const struct register_row *own,
                                     const struct register_row *other, int64_t gap_ns)
{
    struct register_row row = *own;
    row.topic = merge_topics(&own->topic, &other->topic);

    // Both rows have the same state, but one agent may have missed the member's announcement.
    if (state_order_of(own) == state_order_of(other)) {
        row.is_actord = own->is_actord || other->is_actord;
        return row;
    }

    // Rule T1: the higher serial wins.
    const struct register_row *later = state_order_of(other) > state_order_of(own) ? other : own;
    const struct register_row *earlier = later == own ? other : own;
    if (knows_less(later, earlier, gap_ns)) {
        // Rule T1: a leave yields to a graceful end or a removal of the same absence. The new
        // serial makes that result win on all agents.
        copy_state(&row, earlier);
        row.serial = later->serial + 1;
    } else {
        copy_state(&row, later);
    }
    return row;
}

uint64_t member_row_hash(const struct register_row *row)
{
    // Each agent reads from the announcement of a joined member whether it is an agent.
    const bool is_absent_agent = row->is_actord && !name_is_joined(row->state);
    const uint64_t facts[] = {state_order_of(row), is_absent_agent,
                              (uint64_t)event_order_of(&row->topic), row->topic.is_doubted,
                              row->topic.claim.id};

    uint64_t hash = 0;
    for (size_t i = 0; i < sizeof facts / sizeof *facts; i++) {
        hash = splitmix_mix(hash + facts[i] + 1);
    }
    return hash;
}
