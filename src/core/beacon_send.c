// SPDX-License-Identifier: MIT
#include "beacon_send.h"

#include "beacon_recv.h"
#include "core/base/effects.h"
#include "core/base/predicates.h"
#include "core/base/vers.h"
#include "core/election/handover.h"
#include "core/election/minimum_waits.h"
#include "core/election/own_turn.h"
#include "core/election/schedule.h"
#include "join.h"
#include "params_sync.h"

// A leadership announcement lists at least this many recent leaders, even if the `splits` setting
// is lower. With fewer, a node that missed an announcement could not work out who leads next
// (rule F3).
enum { BEACON_NAMES_MIN = 4 };

void beacon_send_init(struct engine *e)
{
    e->beacons.due_ns = NEVER;
    e->beacons.last.at_ns = e->beacons.previous.at_ns = LONG_AGO_NS;
}

void beacon_send_cancel(struct engine *e)
{
    e->beacons.due_ns = NEVER;
}

void beacon_send_schedule(struct engine *e)
{
    if (e->join.phase != PHASE_RUNNING || !e->self.enabled) {
        e->beacons.due_ns = NEVER;
        return;
    }
    uint64_t spread = hash_mix(nodes_get(&e->nodes, SELF)->hash ^ e->turn.slot);
    int64_t due_ns = e->turn.ring.count == 0
                         ? e->now_ns
                         : e->turn.head.learned_ns + schedule_delay_ns(e, spread);
    due_ns = earlier(due_ns, handover_due_ns(e, spread));
    // Wait at least one maximum latency after this node's previous turn announcement (rule W1).
    due_ns = later(due_ns, e->beacons.last.at_ns + e->params.gap_ns);
    // Also wait a minimum time after other nodes' turn announcements (rule W1).
    due_ns = later(due_ns, minimum_waits_end_ns(e));
    if (is_ready(e)) {
        // Wait at least one maximum latency after this node announced that it stops leading
        // (rule W1).
        due_ns = later(due_ns, e->vers.last_end_ns + e->params.gap_ns);
    }
    due_ns = later(due_ns, e->suspend.quiet_until_ns);
    if (e->own_turn.pending_end_ns != NEVER) {
        // Do not announce leadership again while the previous announcement could still lose to a
        // competing one. That could otherwise happen after the turn length was reduced.
        due_ns = later(due_ns, e->own_turn.pending_end_ns);
    }
    e->beacons.due_ns = later(due_ns, e->now_ns);
}

// Whether no other node that could lead has been seen recently (rule D2). Python nodes count as
// able to lead, because their readiness is unknown.
static bool leads_alone(const struct engine *e)
{
    int64_t since_ns = e->now_ns - 2 * beacon_period_ns(e);
    for (node_id id = e->nodes.newest; id != NODE_ABSENT; id = nodes_get(&e->nodes, id)->older) {
        const struct node *node = nodes_get(&e->nodes, id);
        bool may_lead = !node->is_actord || node->ready != READY_NO;
        bool counts = id != SELF && !is_out_of_rotation(node) && may_lead;
        // The whole list must be searched: it is not strictly sorted by time, because old nodes
        // that cannot be evicted are moved to its newest end (rule H4).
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
    m->value = offered_value(e);
    fill_beacon_history(e, m, &e->turn.ring, limit);
    e->beacons.contents = message_content_hash(m);
    e->beacons.previous = e->beacons.last;
    e->beacons.last.at_ns = e->now_ns;
    e->beacons.last.is_lone = m->history.count == 1;
    store_value(&e->beacons.last.value, m->value);
    e->beacons.slot = e->turn.slot;
    e->beacons.was_alone = leads_alone(e);
}

// Whether this node is taking over before the current leader's turn is over, which happens if that
// leader is gone or can no longer lead (rule W2).
static bool is_early(const struct engine *e)
{
    int64_t next_ns = e->turn.head.learned_ns + e->params.cycle_ns - e->params.gap_ns;
    return e->turn.ring.count > 0 && !head_is_me(e) && e->now_ns < next_ns;
}

static void take_turn(struct engine *e, struct effects *fx)
{
    params_sync_beacon_sent(e);
    if (is_early(e)) {
        vers_send_follows(e, fx);
    } else if (e->vers.introduce) {
        // Send a status message first, so that peers know this node before it announces itself as
        // leader.
        vers_send(e, fx);
    }
    bool may_inherit = handover_may_inherit(e), is_successor = e->handover.successor == SELF;
    beacon_recv_begin_own_turn(e, fx);
    send_beacon(e, fx);
    beacon_recv_own_beacon_sent(e);
    join_beacon_sent(e);
    own_turn_start_pending(e, may_inherit);
    if (is_successor) {
        own_turn_become_successor(e);
    }
}

// Whether a queued message or event still points to the current leader's tie-breaking value.
// Starting a new turn would overwrite that buffer.
static bool head_value_is_borrowed(const struct engine *e, const struct effects *fx)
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
    // Starting a turn overwrites the stored value of the current leader. If a queued message or
    // event still points to it, postpone the turn to the next engine step, which follows at once.
    if (e->now_ns >= e->beacons.due_ns && !head_value_is_borrowed(e, fx)) {
        take_turn(e, fx);
        beacon_send_schedule(e);
    }
}
