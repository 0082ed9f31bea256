// SPDX-License-Identifier: MIT
// Decides when this node sends its next beacon, and sends it. The time comes from three files of
// election/:
//
//   schedule.c        the regular time, from this node's position in the schedule (rule D1)
//   handover.c        an earlier time, if the head's turn has ended early (H2)
//   minimum_waits.c   a time before which no beacon is safe (W1)
//
// With its beacon, this node becomes the head of its own ring (beacon_recv.c), and is pending
// (election/own_turn.c).
#include "beacon_send.h"

#include "beacon_recv.h"
#include "core/base/effects.h"
#include "core/base/predicates.h"
#include "core/base/vers.h"
#include "core/election/handover.h"
#include "core/election/minimum_waits.h"
#include "core/election/own_turn.h"
#include "core/election/schedule.h"
#include "core/election/slot_times.h"
#include "join.h"
#include "params_sync.h"

// A history has room for at least this many names, even if `splits` is lower. A node that has
// missed two beacons then still finds its head in the next one, and can repair its ring (rule F3).
enum { BEACON_NAMES_MIN = 4 };

// A node is alone if it has seen no other node for this many periods (rule D2).
enum { ALONE_PERIODS = 2 };

void beacon_send_init(struct engine *e)
{
    e->beacons.due_ns = NEVER;
    e->beacons.last.at_ns = e->beacons.previous.at_ns = LONG_AGO_NS;
}

// --- When to send --------------------------------------------------------------------------------

// Returns when it is this node's turn to send, before any minimum wait.
static int64_t scheduled_ns(const struct engine *e)
{
    // Nodes without a position spread their beacons by this hash, which changes with each slot.
    uint64_t spread = hash_mix(nodes_get(&e->nodes, SELF)->hash ^ e->turn.slot);

    // A node that has listened and learned of no turn sends the group's first beacon (rule J1).
    int64_t regular_ns = e->now_ns;
    if (e->turn.ring.count > 0) {
        regular_ns = e->turn.head.learned_ns + schedule_delay_ns(e, spread);
    }
    return earlier(regular_ns, handover_due_ns(e, spread));
}

void beacon_send_schedule(struct engine *e)
{
    if (e->join.phase != PHASE_RUNNING || !e->self.enabled) {
        e->beacons.due_ns = NEVER;
        return;
    }
    int64_t due_ns = later(scheduled_ns(e), minimum_waits_end_ns(e));

    // The beacon must not overtake this node's last one (rule W1).
    due_ns = later(due_ns, e->beacons.last.at_ns + e->params.gap_ns);
    // Nor must it overtake a `vers` in which this node has ended its turn. Receivers would apply
    // that `vers` to the new turn.
    if (is_ready(e)) {
        due_ns = later(due_ns, e->vers.last_end_ns + e->params.gap_ns);
    }
    // During a pause, another node's beacon may still be waiting in the queue (rule J4).
    due_ns = later(due_ns, e->suspend.quiet_until_ns);
    // Only one turn can be pending. New parameters could otherwise make the next one due too soon.
    if (e->own_turn.pending_end_ns != NEVER) {
        due_ns = later(due_ns, e->own_turn.pending_end_ns);
    }
    e->beacons.due_ns = later(due_ns, e->now_ns);
}

void beacon_send_cancel(struct engine *e)
{
    e->beacons.due_ns = NEVER;
}

// --- Sending -------------------------------------------------------------------------------------

// Whether another node might take a turn. A one-way node might, although it is not eligible.
static bool might_take_turn(const struct node *node)
{
    if (is_out_of_rotation(node)) {
        return false;
    }
    // A Python node sends no message when it becomes ready.
    return !node->is_actord || node->ready != READY_NO;
}

static bool is_alone(const struct engine *e)
{
    int64_t since_ns = e->now_ns - ALONE_PERIODS * beacon_period_ns(e);

    // The search cannot stop at the first old node. The list is not strictly sorted by time,
    // because old nodes that cannot be evicted are moved to its newest end (rule H4).
    for (node_id id = e->nodes.newest; id != NODE_ABSENT; id = nodes_get(&e->nodes, id)->older) {
        const struct node *node = nodes_get(&e->nodes, id);
        if (id != SELF && node->seen_ns > since_ns && might_take_turn(node)) {
            return false;
        }
    }
    return true;
}

static void send_beacon(struct engine *e, struct effects *fx)
{
    int32_t names = e->params.splits > BEACON_NAMES_MIN ? e->params.splits : BEACON_NAMES_MIN;
    struct message *beacon = emit_send(e, fx, MESSAGE_PING);
    beacon->value = offered_value(e);
    fill_beacon_history(e, beacon, &e->turn.ring, (uint32_t)names);

    // A collision is decided by the beacon as it was sent (rule P1), so this node keeps a copy.
    e->beacons.previous = e->beacons.last;
    e->beacons.last.at_ns = e->now_ns;
    e->beacons.last.is_lone = beacon->history.count == 1;
    store_value(&e->beacons.last.value, beacon->value);

    e->beacons.contents = message_content_hash(beacon);
    e->beacons.slot = e->turn.slot;
    e->beacons.was_alone = is_alone(e);
}

// Whether a beacon that is sent now takes over from another node before the regular time.
static bool takes_over_early(const struct engine *e)
{
    if (e->turn.ring.count == 0 || head_is_me(e)) {
        return false;
    }
    return e->now_ns < e->turn.head.learned_ns + slot_times_regular_ns(&e->params);
}

static void take_turn(struct engine *e, struct effects *fx)
{
    params_sync_beacon_sent(e);
    if (takes_over_early(e)) {
        // The head may be alive after all, and `follows` makes it end its hold (rule W2).
        vers_send_follows(e, fx);
    } else if (e->vers.introduce) {
        // Without a `vers`, a newcomer would take this node for a Python node (rule M1).
        vers_send(e, fx);
    }

    // Both facts are about the old head, which the new turn replaces.
    bool may_inherit = handover_may_inherit(e);
    bool is_successor = e->handover.successor == SELF;

    beacon_recv_begin_own_turn(e, fx);
    send_beacon(e, fx);
    beacon_recv_own_beacon_sent(e);
    join_beacon_sent(e);

    own_turn_start_pending(e, may_inherit);
    if (is_successor) {
        own_turn_become_successor(e);
    }
}

// Whether `fx` already has a message or event that points to the buffer with the head's value.
static bool head_value_is_borrowed(const struct engine *e, const struct effects *fx)
{
    const uint8_t *value = e->turn.head.value.cbor;
    for (uint32_t i = 0; i < fx->count; i++) {
        const struct effect *effect = &fx->items[i];
        if (effect->type == EFFECT_SEND && effect->send.value.cbor == value) {
            return true;
        }
        if (effect->type == EFFECT_EVENT && effect->event.value.cbor == value) {
            return true;
        }
    }
    return false;
}

void beacon_send_due(struct engine *e, struct effects *fx)
{
    if (e->now_ns < e->beacons.due_ns) {
        return;
    }
    // A new turn would overwrite the head's value before the caller has read `fx`. The beacon stays
    // due, and is sent in the engine's next step, which follows at once.
    if (head_value_is_borrowed(e, fx)) {
        return;
    }
    take_turn(e, fx);
    beacon_send_schedule(e);
}
