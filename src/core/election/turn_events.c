// SPDX-License-Identifier: MIT
// Decides which events about the group's turns reach the application. None is reported twice
// (invariant I5), and no flood of beacons becomes a flood of events.
#include "turn_events.h"

#include "core/base/effects.h"
#include "core/base/predicates.h"

#include <string.h>

// The most `recover` events in one gap. Every lone beacon of an unknown node looks like a partition
// that has healed.
enum { RECOVERS_MAX = 8 };

void turn_events_init(struct engine *e)
{
    e->reported.recover_ns = LONG_AGO_NS;
}

// Returns a hash of the slot's number and the ring, which identifies a `slot` event.
static uint64_t slot_hash(const struct engine *e)
{
    uint64_t hash = hash_mix(e->turn.slot);
    for (uint32_t i = 0; i < e->turn.ring.count; i++) {
        hash = hash_mix(hash ^ nodes_get(&e->nodes, e->turn.ring.ids[i])->hash);
    }
    return hash;
}

void turn_events_slot(struct engine *e, bool has_holder, struct effects *fx)
{
    // Collisions can change the head back and forth within one slot.
    uint64_t hash = slot_hash(e);
    if (hash == e->reported.slot) {
        return;
    }
    e->reported.slot = hash;

    struct event *event = emit_event(fx, EVENT_SLOT);
    event->slot = e->turn.slot;
    event->who = has_holder ? nodes_name(&e->nodes, head_id(e)) : NAME_NONE;
    emit_ring(e, &event->ring, &e->turn.ring);
    event->full = e->turn.ring.count >= (uint32_t)params_ring_size(&e->params);
    event->members = e->nodes.count;
}

// Emits `good-node` with the ready nodes on the ring, if they have changed. An application that has
// no value yet can fetch its data from them.
static void report_good_nodes(struct engine *e, struct effects *fx)
{
    struct ring good = {0};
    uint64_t hash = 0;
    for (uint32_t i = 0; i < e->turn.ring.count; i++) {
        const struct node *node = nodes_get(&e->nodes, e->turn.ring.ids[i]);
        if (node->ready == READY_YES) {
            good.ids[good.count++] = e->turn.ring.ids[i];
            hash += hash_mix(node->hash); // a sum, so that the order of the nodes does not matter
        }
    }

    if (good.count > 0 && hash != e->reported.good_nodes) {
        struct event *event = emit_event(fx, EVENT_GOOD_NODE);
        emit_ring(e, &event->ring, &good);
    }
    e->reported.good_nodes = hash;
}

void turn_events_other_holder(struct engine *e, struct effects *fx)
{
    // A beacon without a value gives no hold. Nor does a `hist` that names this node as the head.
    bool has_holder = !value_is_null(head_value(e)) && !head_is_me(e);
    if (has_holder) {
        struct event *event = emit_event(fx, EVENT_PING);
        event->who = nodes_name(&e->nodes, head_id(e));
        event->value = head_value(e);
    }
    turn_events_slot(e, has_holder, fx);

    if (value_is_null(stored_value(&e->self.value))) {
        report_good_nodes(e, fx);
    }
}

bool turn_events_recover(struct engine *e, const struct message *message, const struct ring *local,
                         bool is_replaced, struct effects *fx)
{
    if (e->now_ns - e->reported.recover_ns >= e->params.gap_ns) {
        e->reported.recover_ns = e->now_ns;
        e->reported.recovers = 0;
    }
    if (++e->reported.recovers > RECOVERS_MAX) {
        return false;
    }

    struct event *event = emit_event(fx, EVENT_RECOVER);
    event->prio = ring_find(local, SELF);
    event->replace = is_replaced;
    emit_ring(e, &event->ring, local);
    event->remote.count = message->history.count;
    memcpy(event->remote.names, message->history.names, event->remote.count * sizeof(struct name));
    return true;
}
