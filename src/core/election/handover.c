// SPDX-License-Identifier: MIT
#include "handover.h"

#include "core/base/predicates.h"
#include "minimum_waits.h"
#include "schedule.h"

void handover_init(struct engine *e)
{
    e->handover.since_ns = NEVER;
    e->handover.successor = NODE_ABSENT;
}

// Returns the takeover delay of a candidate that has `positions` others ahead of it. Candidates are
// spaced one maximum latency apart, so that each learns in time whether the previous one has taken
// over or is gone too (rule H2).
static int64_t position_delay_ns(const struct engine *e, int positions)
{
    return positions * e->params.gap_ns;
}

// Schedules the replacement of the leader before its time is up (rule H2). If `is_announced`, the
// leader has said that it stopped. Otherwise it is only reported as gone and may lead until its
// keepalive expires, so the `takeover` setting can add a delay.
void handover_start(struct engine *e, bool is_announced)
{
    int64_t wait_ns = 0;
    switch (e->config.takeover) {
    case TAKEOVER_AT_ONCE:
        break;
    case TAKEOVER_AFTER_LEASE:
        wait_ns = is_announced ? 0 : e->config.lease_ns;
        break;
    case TAKEOVER_SLOT:
        return;
    }
    // A node that has just joined does not take over, because its list of recent leaders may be
    // outdated.
    bool follows = e->join.phase == PHASE_RUNNING && !head_is_me(e);
    if (follows && e->now_ns + wait_ns < e->handover.since_ns) {
        e->handover.since_ns = e->now_ns + wait_ns;
    }
}

void handover_stop(struct engine *e)
{
    e->handover.since_ns = NEVER;
}

// Resets the hand-over state for a new turn, and starts a hand-over at once if the new leader is
// already reported as gone (rule H1).
void handover_new_turn(struct engine *e)
{
    e->handover.since_ns = NEVER;
    e->handover.successor = NODE_ABSENT;
    if (is_out_of_rotation(nodes_get(&e->nodes, e->turn.ring.ids[0]))) {
        handover_start(e, false);
    }
}

bool handover_received(struct engine *e, const struct message *m)
{
    node_id sender = nodes_find(&e->nodes, m->node),
            successor = nodes_find(&e->nodes, m->successor);
    if (sender == NODE_UNKNOWN || nodes_get(&e->nodes, sender)->incarnation != m->nonce) {
        return false;
    }
    if (e->turn.ring.count > 0 && sender == e->turn.ring.ids[0]) {
        e->handover.successor = successor == NODE_UNKNOWN ? NODE_ABSENT : successor;
        handover_start(e, true);
    }
    return successor == SELF;
}

bool handover_may_go_to(const struct engine *e, struct name successor)
{
    node_id id = nodes_find(&e->nodes, successor);
    return holds_turn(e) && id != NODE_UNKNOWN && id != SELF && nodes_get(&e->nodes, id)->heard &&
           schedule_is_eligible(e, id);
}

// Returns the node that should lead after this one, or NAME_NONE. Peers that run the Python
// implementation are never chosen, because they ignore hand-over messages.
struct name handover_successor(const struct engine *e)
{
    node_id id = holds_turn(e) ? schedule_first(e) : NODE_ABSENT;
    bool is_actord = id != NODE_ABSENT && nodes_get(&e->nodes, id)->is_actord;
    return is_actord ? nodes_name(&e->nodes, id) : NAME_NONE;
}

// Whether this node could lead at once if the leader handed over to it. That is safe if the
// leader's own announcement arrived without delay and no other node competed with it.
bool handover_may_inherit(const struct engine *e)
{
    return e->turn.ring.count > 0 && !head_is_me(e) && e->turn.head.by_beacon &&
           e->turn.head.was_read_promptly && minimum_waits_only_head_sent(e);
}

// Returns the earliest time at which any node may announce that it replaces the leader. That is at
// least one maximum latency after the old leader's announcement, so that no node receives the two
// in the wrong order.
static int64_t first_due_ns(const struct engine *e)
{
    int64_t delivered_ns = e->turn.head.learned_ns + e->params.gap_ns;
    return e->handover.since_ns > delivered_ns ? e->handover.since_ns : delivered_ns;
}

// Whether the leader's time is so nearly up that this node should wait instead of taking over
// early. This applies only if the leader may run the Python implementation, which ignores takeover
// notices, could mistake the takeover for the regular change of leader, and keep leading.
static bool is_too_late(const struct engine *e)
{
    const struct node *head = nodes_get(&e->nodes, e->turn.ring.ids[0]);
    int64_t latest_ns = e->turn.head.learned_ns + on_schedule_ns(e) - 2 * e->params.gap_ns -
                        params_slack_ns(&e->params);
    return !head->is_actord && (!e->turn.head.was_read_promptly || first_due_ns(e) >= latest_ns);
}

// Returns when this node replaces a leader that has stopped or is gone, or NEVER (rule H2). The
// k-th candidate waits k times the maximum latency. All other nodes come after the last candidate,
// at random times within one more latency.
int64_t handover_due_ns(const struct engine *e, uint64_t spread)
{
    if (e->handover.since_ns == NEVER || !is_ready(e) || head_is_me(e) || is_too_late(e)) {
        return NEVER;
    }
    int positions;
    int position = schedule_handover_position(e, &positions);
    if (position >= 0) {
        return first_due_ns(e) + position_delay_ns(e, position);
    }
    return first_due_ns(e) + position_delay_ns(e, positions) +
           (int64_t)(spread % (uint64_t)(e->params.gap_ns + 1));
}
