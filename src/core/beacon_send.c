// SPDX-License-Identifier: MIT
#include "beacon_send.h"

#include "beacon_recv.h"
#include "core/base/effects.h"
#include "core/base/lease_query.h"
#include "core/base/predicates.h"
#include "core/base/vers.h"
#include "core/election/handover.h"
#include "core/election/holdoff.h"
#include "core/election/order.h"
#include "core/election/turn_lease.h"
#include "join.h"
#include "params_sync.h"
#include "roster.h"

// Lower bound on `splits`. With fewer names, a node that missed a beacon could not connect the next
// one to its ring (F3).
enum { BEACON_NAMES_MIN = 4 };

void beacon_send_init(struct engine *e)
{
    e->own.due_ns = NEVER;
    e->own.last.at_ns = e->own.previous.at_ns = LONG_AGO_NS;
}

void beacon_send_cancel(struct engine *e)
{
    e->own.due_ns = NEVER;
}

void beacon_send_schedule(struct engine *e)
{
    if (e->join.phase != PHASE_RUNNING || !e->self.enabled ||
        (!is_ready(e) && lease_hides_unready(e))) {
        e->own.due_ns = NEVER;
        return;
    }
    uint64_t spread = hash_mix(nodes_get(&e->nodes, SELF)->hash ^ e->turn.slot);
    int64_t due_ns =
        e->turn.ring.count == 0 ? e->now_ns : e->turn.head.heard_ns + order_delay_ns(e, spread);
    due_ns = earlier(due_ns, handover_due_ns(e, spread));
    due_ns = later(due_ns, e->own.last.at_ns + e->params.gap_ns); // W1
    due_ns = later(due_ns, holdoff_end_ns(e));                    // W1
    if (is_ready(e)) {
        due_ns = later(due_ns, e->say.last_end_ns + e->params.gap_ns); // W1
    }
    due_ns = later(due_ns, e->wake.quiet_until_ns);
    if (e->hold.pending_end_ns != NEVER) {
        due_ns = later(due_ns, e->hold.pending_end_ns); // the cycle may have become shorter
    }
    e->own.due_ns = later(due_ns, e->now_ns);
}

// D2: whether no other node that could lead has been seen recently. Python nodes count as able to
// lead, because their readiness is unknown.
static bool leads_alone(const struct engine *e)
{
    int64_t since_ns = e->now_ns - 2 * cycle_max_ns(e);
    for (node_id id = e->nodes.newest; id != NODE_ABSENT; id = nodes_get(&e->nodes, id)->older) {
        const struct node *node = nodes_get(&e->nodes, id);
        bool counts =
            id != SELF && !is_out_of_rotation(node) && (!node->ours || node->ready != READY_NO);
        // The list is not strictly sorted by time: old nodes that cannot be evicted are requeued
        // (H4).
        if (counts && node->seen_ns > since_ns) {
            return false;
        }
    }
    return true;
}

static void send_beacon(struct engine *e, struct effects *fx)
{
    uint32_t limit =
        e->params.splits > BEACON_NAMES_MIN ? (uint32_t)e->params.splits : BEACON_NAMES_MIN;
    struct message *m = emit_send(e, fx, MESSAGE_PING);
    m->value = stored_value(&e->self.value);
    fill_beacon_history(e, m, &e->turn.ring, limit);
    e->own.contents = message_content_hash(m);
    e->own.previous = e->own.last;
    e->own.last.at_ns = e->now_ns;
    e->own.last.lone = m->history.count == 1;
    e->own.last.value = e->self.value;
    e->own.slot = e->turn.slot;
    e->own.alone = leads_alone(e);
}

// W2: whether this beacon cuts the head's turn short, because the head is considered gone or can no
// longer lead.
static bool is_before_time(const struct engine *e)
{
    int64_t next_ns = e->turn.head.heard_ns + e->params.cycle_ns - e->params.gap_ns;
    return e->turn.ring.count > 0 && !head_is_me(e) && e->now_ns < next_ns;
}

static void take_turn(struct engine *e, struct effects *fx)
{
    params_sync_beacon_sent(e);
    if (is_before_time(e)) {
        vers_send_follows(e, fx);
    } else if (e->say.introduce) {
        vers_send(e, fx); // first, so that receivers know the beacon's sender
    }
    bool may_inherit = handover_may_inherit(e), is_heir = e->handover.heir == SELF;
    beacon_recv_begin_own_turn(e, fx);
    send_beacon(e, fx);
    beacon_recv_own_beacon_sent(e);
    join_beacon_sent(e);
    turn_lease_start_pending(e, may_inherit);
    if (is_heir) {
        turn_lease_become_successor(e);
    }
    roster_beacon_sent(e, fx);
}

// Whether an effect of this step borrows the head's value, which a new turn would overwrite.
static bool is_quoted(const struct engine *e, const struct effects *fx)
{
    const uint8_t *value = e->turn.head.value.cbor;
    for (uint32_t i = 0; i < fx->count; i++) {
        const struct effect *effect = &fx->items[i];
        if ((effect->type == EFFECT_SEND && effect->send.value.cbor == value) ||
            (effect->type == EFFECT_EVENT && effect->event.value.cbor == value)) {
            return true;
        }
    }
    return false;
}

void beacon_send_due(struct engine *e, struct effects *fx)
{
    // If the head's value is borrowed, the beacon goes out in an immediate next step.
    if (e->now_ns >= e->own.due_ns && !is_quoted(e, fx)) {
        take_turn(e, fx);
        beacon_send_schedule(e);
    }
}
