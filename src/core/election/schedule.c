// SPDX-License-Identifier: MIT
#include "schedule.h"

#include "core/base/predicates.h"
#include "slot_times.h"

// Peers that run the Python implementation normally start to lead at random times (rule X1). If one
// has not led for this many full rounds of all leaders, it is scheduled like any other node.
enum { PYTHON_WAITS_RINGS = 4 };

// The first ORDER_POSITIONS candidates for the next turn each have their own time to announce it.
// All later candidates send at about the same time.
enum { ORDER_POSITIONS = 5 };

void schedule_init(struct engine *e)
{
    e->schedule.expected = NODE_ABSENT;
}

bool schedule_is_eligible(const struct engine *e, node_id id)
{
    const struct node *node = nodes_get(&e->nodes, id);
    return id == SELF
               ? is_ready(e)
               : node->ready != READY_NO && !is_out_of_rotation(node) && node->one_way_ns == 0;
}

static bool ring_has_leader(const struct engine *e)
{
    for (uint32_t i = 0; i < e->turn.ring.count; i++) {
        if (schedule_is_eligible(e, e->turn.ring.ids[i])) {
            return true;
        }
    }
    return false;
}

// Whether the leader rotation has no room for another node. There is always room if none of its
// nodes can lead.
static bool ring_is_full(const struct engine *e)
{
    return e->turn.ring.count >= (uint32_t)params_ring_size(&e->params) && ring_has_leader(e);
}

static bool is_candidate(const struct engine *e, node_id id)
{
    const struct node *node = nodes_get(&e->nodes, id);
    if (node->known_slot >= e->turn.slot || !schedule_is_eligible(e, id) ||
        ring_find(&e->turn.ring, id) >= 0) {
        return false;
    }
    if (id == SELF) {
        return true;
    }
    if (!node->heard || node->missed >= MISSES_MAX) {
        return false;
    }
    uint64_t ring_size = (uint64_t)params_ring_size(&e->params);
    return node->is_actord || e->turn.slot - node->sent_slot > PYTHON_WAITS_RINGS * ring_size;
}

// Chooses the next node that joins the leader rotation (rule E1). The search goes through the nodes
// in (hash, name) order, wrapping around. It starts after the node that joined last, and skips the
// first `skip` candidates.
static node_id candidate_after_entry(const struct engine *e, uint64_t skip)
{
    uint32_t count = e->nodes.count;
    uint32_t start = nodes_sorted_position(&e->nodes, e->schedule.entry.who);
    uint64_t found = 0;
    for (uint32_t step = 1; step <= count; step++) {
        node_id id = e->nodes.order[(start + step) % count];
        if (is_candidate(e, id) && found++ == skip) {
            return id;
        }
    }
    return found > 0 ? candidate_after_entry(e, skip % found) : NODE_ABSENT;
}

static bool is_only_candidate(const struct engine *e, node_id id)
{
    for (uint32_t i = 0; i < e->nodes.count; i++) {
        node_id other = e->nodes.order[i];
        if (other != id && is_candidate(e, other)) {
            return false;
        }
    }
    return true;
}

static bool python_in_order(const struct engine *e)
{
    for (uint32_t i = 0; i < e->turn.ring.count; i++) {
        if (!nodes_get(&e->nodes, e->turn.ring.ids[i])->is_actord) {
            return true;
        }
    }
    return e->schedule.expected != NODE_ABSENT &&
           !nodes_get(&e->nodes, e->schedule.expected)->is_actord;
}

// Decides at random whether this node now joins the nodes that take turns as leader, as the Python
// implementation does (rule X1). In terms of the group's parameters, the probability is 1 /
// (n_hosts - nodes); with `force_in`, it rises with every turn that this node has waited.
static bool wins_random_entry(const struct engine *e)
{
    int32_t candidates = e->params.n_hosts - params_ring_size(&e->params);
    if (candidates <= 1) {
        return true;
    }
    uint64_t tickets = 1;
    if (e->params.force_in) {
        tickets += e->turn.slot - nodes_get(&e->nodes, SELF)->sent_slot;
    }
    return e->config.get_random(e->config.random_context) % (uint32_t)candidates < tickets;
}

// Returns for how many turns a new node has been allowed to join the ring. If their number is at
// its limit, one node may join per full round, and the result is negative until the round is over.
static int64_t turns_open(const struct engine *e)
{
    int64_t turns = (int64_t)e->schedule.entry.turns_since;
    return ring_is_full(e) ? turns - params_ring_size(&e->params) : turns;
}

static node_id find_expected(struct engine *e)
{
    int64_t turns = turns_open(e);
    bool full = ring_is_full(e);

    e->schedule.lost_random_entry = false;
    if (turns < 0) {
        return NODE_ABSENT;
    }
    node_id id = candidate_after_entry(e, (uint64_t)turns);
    if (id == SELF && full && python_in_order(e) && is_only_candidate(e, SELF)) {
        e->schedule.lost_random_entry = !wins_random_entry(e);
    }
    return id;
}

void schedule_note_entry(struct engine *e, node_id id, bool was_on_ring)
{
    if (was_on_ring) {
        e->schedule.entry.turns_since++;
    } else {
        e->schedule.entry = (struct ring_entry){id, 0, true};
    }
}

void schedule_assume_entry(struct engine *e, node_id id)
{
    e->schedule.entry = e->schedule.previous_entry = (struct ring_entry){id, 0, false};
}

void schedule_save_entry(struct engine *e)
{
    e->schedule.previous_entry = e->schedule.entry;
}

void schedule_restore_entry(struct engine *e)
{
    e->schedule.entry = e->schedule.previous_entry;
}

void schedule_missed_turns(struct engine *e)
{
    e->schedule.is_certain = false;
}

void schedule_note_message(struct engine *e, node_id id, bool is_new)
{
    struct node *node = nodes_get(&e->nodes, id);
    if (is_new) {
        node->known_slot = node->sent_slot = e->turn.slot;
    }
    node->missed = 0;
}

void schedule_self_sent(struct engine *e)
{
    nodes_get(&e->nodes, SELF)->missed = 0;
}

void schedule_self_joined(struct engine *e, uint64_t slot)
{
    nodes_get(&e->nodes, SELF)->known_slot = slot;
}

void schedule_expect_nobody(struct engine *e)
{
    e->schedule.expected = NODE_ABSENT;
}

// Skips an unresponsive node in the queue of nodes that wait to join the ring, by treating it as if
// it had joined (rule E1). All nodes then agree on who is next.
static void skip_silent(struct engine *e, node_id silent)
{
    bool entered_now = e->schedule.entry.turns_since == 0;
    if (!entered_now) {
        e->schedule.entry.who = silent;
        e->schedule.entry.turns_since =
            ring_is_full(e) ? (uint64_t)params_ring_size(&e->params) : 0;
    }
}

// Counts a failure of the expected next leader to announce itself. For a peer that runs the Python
// implementation, the count is reset at the limit, so that the peer is scheduled again later
// (rule X1). Otherwise it would never lead, because actord nodes announce themselves sooner.
node_id schedule_count_miss(struct engine *e)
{
    if (!e->schedule.is_certain || e->schedule.expected == NODE_ABSENT ||
        e->schedule.expected == e->turn.ring.ids[0] || e->now_ns < e->schedule.expected_by_ns) {
        return NODE_ABSENT;
    }
    struct node *silent = nodes_get(&e->nodes, e->schedule.expected);
    if (silent->missed < MISSES_MAX && ++silent->missed == MISSES_MAX) {
        skip_silent(e, e->schedule.expected);
        if (!silent->is_actord) {
            silent->sent_slot = e->turn.slot;
            silent->missed = 0;
        }
        return e->schedule.expected;
    }
    return NODE_ABSENT;
}

// Whether at least two of the recent leaders are still able to lead. Always false if the newest one
// is not, because such a node takes a turn only when all others have failed.
static bool two_live_on_ring(const struct engine *e)
{
    int live = 0;
    if (!schedule_is_eligible(e, e->turn.ring.ids[0])) {
        return false;
    }
    for (uint32_t i = 0; i < e->turn.ring.count; i++) {
        live += schedule_is_eligible(e, e->turn.ring.ids[i]);
    }
    return live >= 2;
}

// Returns this node's place in the queue of nodes that wait to join the ring, with 0 for the second
// place. Returns -1 if this node is not near the front of the queue.
static int count_behind_expected(const struct engine *e)
{
    int64_t turns = turns_open(e);
    for (int behind = 1; behind < ORDER_POSITIONS && turns >= 0 && is_candidate(e, SELF);
         behind++) {
        if (candidate_after_entry(e, (uint64_t)(turns + behind)) == SELF) {
            return behind - 1;
        }
    }
    return -1;
}

static bool expects_leader(const struct engine *e)
{
    return e->schedule.expected != NODE_ABSENT && schedule_is_eligible(e, e->schedule.expected);
}

// Counts the candidates for next leader that come before `id`; all of them if `id` is not a recent
// leader. The order is: the node that is due to join the ring, then the earlier leaders, oldest
// first. Nodes that are unable to lead are skipped, unless all are.
static int count_ahead(const struct engine *e, node_id id, bool *is_on_ring)
{
    int position = expects_leader(e);
    bool led = ring_has_leader(e);
    *is_on_ring = false;
    for (uint32_t i = e->turn.ring.count; i-- > 1 && !*is_on_ring;) {
        *is_on_ring = e->turn.ring.ids[i] == id;
        position += !*is_on_ring && (schedule_is_eligible(e, e->turn.ring.ids[i]) || !led);
    }
    return position;
}

// Returns this node's place among the candidates for next leader, or -1. The node that is due to
// join the ring comes first, then the earlier leaders. Set `last_turn` if all of those may be dead;
// further nodes that wait to join then count as candidates too.
static int position_in_order(const struct engine *e, bool last_turn)
{
    if (e->schedule.expected == SELF) {
        return e->schedule.lost_random_entry ? -1 : 0;
    }
    bool is_on_ring;
    int position = count_ahead(e, SELF, &is_on_ring);
    int behind = last_turn && !is_on_ring ? count_behind_expected(e) : 0;
    return is_on_ring || (last_turn && behind >= 0) ? position + behind : -1;
}

node_id schedule_first(const struct engine *e)
{
    if (expects_leader(e)) {
        return e->schedule.expected;
    }
    for (uint32_t i = e->turn.ring.count; i-- > 1;) {
        if (schedule_is_eligible(e, e->turn.ring.ids[i])) {
            return e->turn.ring.ids[i];
        }
    }
    return NODE_ABSENT;
}

static int count_ring_positions(const struct engine *e)
{
    int positions = expects_leader(e);
    for (uint32_t i = 1; i < e->turn.ring.count; i++) {
        positions += schedule_is_eligible(e, e->turn.ring.ids[i]);
    }
    return positions;
}

// Whether the successor that the leader has chosen would be ahead of this node, which is at
// `position`, in the regular order of candidates too.
static bool successor_is_ahead(const struct engine *e, int position)
{
    bool is_on_ring;
    return e->handover.successor == e->schedule.expected ||
           (count_ahead(e, e->handover.successor, &is_on_ring) < position && is_on_ring);
}

// Returns this node's place among the candidates for replacing the leader early, or -1. The
// leader's chosen successor gets place 0. Nodes that are unable to lead get no place.
int schedule_handover_position(const struct engine *e, int *positions)
{
    node_id successor = e->handover.successor;
    bool has_successor = successor != NODE_ABSENT && schedule_is_eligible(e, successor);
    // The candidates also include the first few nodes that wait to join the ring.
    *positions = count_ring_positions(e) + has_successor + ORDER_POSITIONS - 1;
    if (has_successor && successor == SELF) {
        return 0;
    }
    int position = position_in_order(e, true);
    return position < 0 ? -1 : position + (has_successor && !successor_is_ahead(e, position));
}

// Whether this node is the current leader and knew of no other possible leader when its turn began
// (rule D2).
static bool is_renewing(const struct engine *e)
{
    return e->beacons.was_alone && e->beacons.slot == e->turn.slot;
}

static int64_t silence_ns(const struct engine *e)
{
    return slot_times_missed_turn_ns(&e->params,
                                     nodes_get(&e->nodes, e->turn.ring.ids[0])->is_actord);
}

void schedule_begin_turn(struct engine *e)
{
    nodes_get(&e->nodes, e->turn.ring.ids[0])->sent_slot = e->turn.slot;
    e->schedule.expected = find_expected(e);
    e->schedule.expected_by_ns = e->now_ns + silence_ns(e);
    e->schedule.is_certain = e->schedule.entry.is_observed;
}

static int64_t delay_by_position(const struct engine *e, uint64_t spread)
{
    bool ring_is_alive = two_live_on_ring(e);
    int position = position_in_order(e, !ring_is_alive);
    if (position < 0) {
        return slot_times_unscheduled_ns(&e->params, spread, ring_is_alive);
    }
    struct slot_position order = {
        .position = (uint32_t)position,
        .head_yields = nodes_get(&e->nodes, e->turn.ring.ids[0])->is_actord && is_ready(e),
        .python_in_order = python_in_order(e),
    };
    return slot_times_scheduled_ns(&e->params, &order);
}

int64_t schedule_delay_ns(const struct engine *e, uint64_t spread)
{
    const struct params *params = &e->params;

    if (!is_ready(e) && ring_has_leader(e)) {
        return slot_times_not_ready_ns(params, slot_times_unscheduled_ns(params, spread, true));
    }
    if (head_is_me(e) && is_ready(e)) {
        return is_renewing(e) ? slot_times_renewal_ns(params) : slot_times_head_ns(params);
    }
    int64_t delay_ns = head_is_me(e) ? slot_times_head_ns(params) : delay_by_position(e, spread);
    return is_ready(e) ? delay_ns : slot_times_not_ready_ns(params, delay_ns);
}
