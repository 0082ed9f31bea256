// SPDX-License-Identifier: MIT
// Decides when this node takes over from a head whose turn has ended early (rule H2). That head is
// gone or one-way, has named a successor, or is no longer ready: it is disabled, or has no value.
//
// The gap is 1.5 s and the ring is [a c b], so b has position 0 in the schedule and c position 1.
// The beacon of a arrives at 0 s, and the broker reports at 4 s that a is gone. Then b sends its
// beacon at once. If b is dead too, c sends at 5.5 s.
#include "handover.h"

#include "core/base/predicates.h"
#include "minimum_waits.h"
#include "schedule.h"
#include "slot_times.h"

void handover_init(struct engine *e)
{
    e->handover.since_ns = NEVER;
    e->handover.successor = NODE_ABSENT;
}

// --- The end of the head's turn ------------------------------------------------------------------

void handover_start(struct engine *e, bool is_announced)
{
    // A node that is still listening does not take over, because its ring may be out of date.
    if (e->join.phase != PHASE_RUNNING || head_is_me(e)) {
        return;
    }

    int64_t start_ns = e->now_ns;
    switch (e->config.takeover) {
    case TAKEOVER_AT_ONCE:
        break;
    case TAKEOVER_AFTER_LEASE:
        // A head that is only reported as gone may just be cut off. It then holds for at most one
        // keepalive after its last acknowledged packet (J3).
        if (!is_announced) {
            start_ns += e->config.keepalive_ns;
        }
        break;
    case TAKEOVER_SLOT:
        return;
    }
    e->handover.since_ns = earlier(e->handover.since_ns, start_ns);
}

void handover_stop(struct engine *e)
{
    e->handover.since_ns = NEVER;
}

void handover_new_turn(struct engine *e)
{
    e->handover.since_ns = NEVER;
    e->handover.successor = NODE_ABSENT;

    // The report that a node is gone can overtake its last beacon (rule H1).
    if (is_out_of_rotation(nodes_get(&e->nodes, head_id(e)))) {
        handover_start(e, false);
    }
}

bool handover_received(struct engine *e, const struct message *message)
{
    node_id sender = nodes_find(&e->nodes, message->node);
    node_id successor = nodes_find(&e->nodes, message->successor);

    // Another process of the same name has no turn to hand over.
    if (sender == NODE_UNKNOWN || nodes_get(&e->nodes, sender)->incarnation != message->nonce) {
        return false;
    }
    if (sender == ring_at(&e->turn.ring, 0)) {
        e->handover.successor = successor == NODE_UNKNOWN ? NODE_ABSENT : successor;
        handover_start(e, true);
    }
    return successor == SELF;
}

// --- Taking over ---------------------------------------------------------------------------------

bool handover_may_inherit(const struct engine *e)
{
    if (e->turn.ring.count == 0 || head_is_me(e)) {
        return false;
    }
    // Only the head's own beacon, if it was read promptly, shows when the turn began.
    if (!e->turn.head.by_beacon || !e->turn.head.was_read_promptly) {
        return false;
    }
    // The pending gap is for competing beacons, so it may be skipped only if there has been none.
    return minimum_waits_only_head_sent(e);
}

// Returns when position 0 takes over. That is at least a gap after the head's beacon, so that no
// node receives the two beacons in the wrong order.
static int64_t first_due_ns(const struct engine *e)
{
    return later(e->handover.since_ns, e->turn.head.learned_ns + e->params.gap_ns);
}

// Whether a Python head could mistake this node's early beacon for the regular next one, and keep
// its hold. An actord head cannot, because `follows` precedes such a beacon (rule W2).
static bool may_mislead_head(const struct engine *e)
{
    if (!is_python_node(e, head_id(e))) {
        return false;
    }
    // The turn may be older than it seems.
    if (!e->turn.head.was_read_promptly) {
        return true;
    }
    // The head's beacon took up to a gap to get here, and this node's may take another.
    int64_t regular_ns = e->turn.head.learned_ns + on_schedule_ns(e);
    int64_t margin_ns = ROUND_TRIP_GAPS * e->params.gap_ns + params_slack_ns(&e->params);
    return first_due_ns(e) >= regular_ns - margin_ns;
}

int64_t handover_due_ns(const struct engine *e, uint64_t spread)
{
    if (e->handover.since_ns == NEVER) {
        return NEVER;
    }
    if (!is_ready(e) || head_is_me(e) || may_mislead_head(e)) {
        return NEVER;
    }

    // The positions are a gap apart, so that each node learns in time whether the previous one has
    // taken over.
    int positions;
    int position = schedule_handover_position(e, &positions);
    if (position >= 0) {
        return first_due_ns(e) + position * e->params.gap_ns;
    }

    // All other nodes share the gap after the last position.
    int64_t offset_ns = (int64_t)(spread % (uint64_t)(e->params.gap_ns + 1));
    return first_due_ns(e) + positions * e->params.gap_ns + offset_ns;
}

// --- Choosing a successor ------------------------------------------------------------------------

struct name handover_successor(const struct engine *e)
{
    if (!holds_turn(e)) {
        return NAME_NONE;
    }
    // A Python node would ignore that it has been named.
    node_id id = schedule_first(e);
    if (id == NODE_ABSENT || is_python_node(e, id)) {
        return NAME_NONE;
    }
    return nodes_name(&e->nodes, id);
}

bool handover_may_go_to(const struct engine *e, struct name successor)
{
    if (!holds_turn(e)) {
        return false;
    }
    node_id id = nodes_find(&e->nodes, successor);
    if (id == NODE_UNKNOWN || id == SELF) {
        return false;
    }
    // A node that only others have named may be dead.
    return nodes_get(&e->nodes, id)->heard && schedule_is_eligible(e, id);
}
