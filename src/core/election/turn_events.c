// SPDX-License-Identifier: MIT
#include "turn_events.h"

#include "core/base/effects.h"
#include "core/base/predicates.h"

#include <string.h>

// Rate limit for "partition healed" (`recover`) events, per maximum-latency interval. It keeps a
// flood of messages from unknown nodes from flooding the application.
enum { RECOVERS_MAX = 8 };

void turn_events_init(struct engine *e)
{
    e->reported.recover_ns = LONG_AGO_NS;
}

// Whether the "new turn" event has already been emitted with the current turn number and list of
// leaders; also records it as emitted. Duplicates could arise when several nodes claim leadership
// at once and the winner changes back and forth (invariant I5).
static bool slot_is_reported(struct engine *e)
{
    uint64_t hash = hash_mix(e->turn.slot);
    for (uint32_t i = 0; i < e->turn.ring.count; i++) {
        hash = hash_mix(hash ^ nodes_get(&e->nodes, e->turn.ring.ids[i])->hash);
    }
    bool is_reported = hash == e->reported.slot;
    e->reported.slot = hash;
    return is_reported;
}

void turn_events_slot(struct engine *e, bool is_led, struct effects *fx)
{
    if (slot_is_reported(e)) {
        return;
    }
    struct event *event = emit_event(fx, EVENT_SLOT);
    event->slot = e->turn.slot;
    event->who = is_led ? nodes_name(&e->nodes, e->turn.ring.ids[0]) : NAME_NONE;
    emit_ring(e, &event->ring, &e->turn.ring);
    event->full = e->turn.ring.count >= (uint32_t)params_ring_size(&e->params);
    event->members = e->nodes.count;
}

// Emits a `good-node` event with the nodes in the leader rotation that are able to lead, if they
// have changed. An application that is not yet initialized can fetch its data from them.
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
    bool is_led = !value_is_null(head_value(e)) && !head_is_me(e);
    if (is_led) {
        struct event *event = emit_event(fx, EVENT_PING);
        event->who = nodes_name(&e->nodes, e->turn.ring.ids[0]);
        event->value = head_value(e);
    }
    turn_events_slot(e, is_led, fx);
    if (value_is_null(stored_value(&e->self.value))) {
        report_good_nodes(e, fx);
    }
}

bool turn_events_recover(struct engine *e, const struct message *m, const struct ring *local,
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
    event->remote.count = m->history.count;
    memcpy(event->remote.names, m->history.names, m->history.count * sizeof(struct name));
    return true;
}
