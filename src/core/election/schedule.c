// SPDX-License-Identifier: MIT
// Decides the order in which the nodes may send the next beacon (rules D1, E1). Nobody assigns that
// order: each node computes it from the beacons that all have received.
//
// The schedule is the ring from its end, without the head. In some slots one outsider is
// "expected" to enter the ring, and goes first. With a ring size (`nodes`) of 3 and the outsiders
// x and y, just after a has entered:
//
//   ring      schedule   sender
//   [a c b]   b c        b         the ring is full, so it stays closed for three turns
//   [b a c]   c a        c
//   [c b a]   a b        a
//   [a c b]   x b c      x         x is expected, and its entry pushes b out
//   [x a c]   c a        c         three turns later, y or b is expected
//
// slot_times.c turns a position in the schedule into a time.
#include "schedule.h"

#include "core/base/predicates.h"
#include "slot_times.h"

// A Python node enters the ring at random (rule X1). Except as a newcomer, it is expected like any
// other outsider only when it has sent no beacon for this many rounds of a full ring.
enum { PYTHON_WAIT_ROUNDS = 4 };

// If the nodes on the ring may all be dead, this many outsiders follow them in the schedule, as a
// reserve (rules D1, H2).
enum { RESERVE_OUTSIDERS = 4 };

void schedule_init(struct engine *e)
{
    e->schedule.expected = NODE_ABSENT;
}

// --- The state of the ring -----------------------------------------------------------------------

bool schedule_is_eligible(const struct engine *e, node_id id)
{
    if (id == SELF) {
        return is_ready(e);
    }
    const struct node *node = nodes_get(&e->nodes, id);
    return node->ready != READY_NO && !is_out_of_rotation(node) && node->one_way_ns == 0;
}

// Counts the eligible nodes on the ring, from position `first` on.
static int count_eligible(const struct engine *e, uint32_t first)
{
    int count = 0;
    for (uint32_t i = first; i < e->turn.ring.count; i++) {
        if (schedule_is_eligible(e, e->turn.ring.ids[i])) {
            count++;
        }
    }
    return count;
}

static bool ring_has_eligible(const struct engine *e)
{
    return count_eligible(e, 0) > 0;
}

// Whether the ring can go on without outsiders: its head and one more node are eligible. A head
// that is not ready suggests a dead ring, because it sends only when all others have failed to.
static bool ring_is_alive(const struct engine *e)
{
    return schedule_is_eligible(e, head_id(e)) && count_eligible(e, 1) > 0;
}

// Whether outsiders must wait for room. They need not if no node on the ring can hold a turn.
static bool ring_is_full(const struct engine *e)
{
    return e->turn.ring.count >= (uint32_t)params_ring_size(&e->params) && ring_has_eligible(e);
}

static bool ring_has_python_node(const struct engine *e)
{
    for (uint32_t i = 0; i < e->turn.ring.count; i++) {
        if (is_python_node(e, e->turn.ring.ids[i])) {
            return true;
        }
    }
    return false;
}

// Whether a Python node is on the ring or expected to enter it.
static bool has_python_node(const struct engine *e)
{
    if (ring_has_python_node(e)) {
        return true;
    }
    return e->schedule.expected != NODE_ABSENT && is_python_node(e, e->schedule.expected);
}

// --- Which outsider enters the ring next (rule E1) -----------------------------------------------

// Whether the Python outsider has waited long enough to be expected (rule X1).
static bool python_node_is_due(const struct engine *e, const struct node *node)
{
    // An outsider is silent, so a node that starts later would never learn of it. Waiting for a
    // newcomer is of no use beside a Python node on the ring, because that one would send first.
    bool is_newcomer = node->sent_slot == node->known_slot;
    if (is_newcomer && !ring_is_full(e) && !ring_has_python_node(e)) {
        return true;
    }
    uint64_t wait = PYTHON_WAIT_ROUNDS * (uint64_t)params_ring_size(&e->params);
    return e->turn.slot - node->sent_slot > wait;
}

// Whether the node is an outsider that may be expected in this slot.
static bool may_enter(const struct engine *e, node_id id)
{
    const struct node *node = nodes_get(&e->nodes, id);

    if (!schedule_is_eligible(e, id) || ring_find(&e->turn.ring, id) >= 0) {
        return false;
    }
    // All nodes must choose alike, and some may not know a node that has joined in this slot.
    if (node->known_slot >= e->turn.slot) {
        return false;
    }
    if (id == SELF) {
        return true;
    }
    // Waiting for a dead node delays the turn. A node may be dead if only others have named it, or
    // if it has missed its turns.
    if (!node->heard || node->missed >= MISSES_MAX) {
        return false;
    }
    return node->is_actord || python_node_is_due(e, node);
}

// The outsiders form a circle, sorted by (hash, name), which is the same on all nodes. This
// function starts behind the node that entered last, passes `skip` outsiders, and returns the next
// one. It returns NODE_ABSENT if there are no outsiders. For example, the sorted nodes are
// x a y b z, the ring is [a b], and a entered last:
//
//   skip     0   1   2   3
//   result   y   z   x   y
static node_id outsider_after_entry(const struct engine *e, uint64_t skip)
{
    uint32_t count = e->nodes.count;
    uint32_t start = nodes_sorted_position(&e->nodes, e->schedule.entry.who);
    uint64_t passed = 0;

    for (uint32_t step = 1; step <= count; step++) {
        node_id id = e->nodes.order[(start + step) % count];
        if (!may_enter(e, id)) {
            continue;
        }
        if (passed == skip) {
            return id;
        }
        passed++;
    }
    if (passed == 0) {
        return NODE_ABSENT;
    }
    return outsider_after_entry(e, skip % passed); // `skip` goes around the circle
}

static bool is_only_outsider(const struct engine *e)
{
    for (uint32_t i = 0; i < e->nodes.count; i++) {
        node_id id = e->nodes.order[i];
        if (id != SELF && may_enter(e, id)) {
            return false;
        }
    }
    return true;
}

// Whether this node, which is expected, enters only at random, as a Python node does (rule X1).
static bool enters_at_random(const struct engine *e)
{
    return ring_is_full(e) && has_python_node(e) && is_only_outsider(e);
}

// Draws whether this node enters now. The probability is 1 / (`n_hosts` - `nodes`), where `n_hosts`
// is the configured size of the group. With the setting `force_in`, it rises with every slot since
// this node's last beacon.
static bool wins_random_entry(const struct engine *e)
{
    int32_t outsiders = e->params.n_hosts - params_ring_size(&e->params);
    if (outsiders <= 1) {
        return true;
    }
    uint64_t tickets = 1;
    if (e->params.force_in) {
        tickets += e->turn.slot - nodes_get(&e->nodes, SELF)->sent_slot;
    }
    return e->config.get_random(e->config.random_context) % (uint32_t)outsiders < tickets;
}

// Returns for how many turns the ring has been open to an outsider, without one entering. After an
// entry, a full ring is closed for one round, and the result is negative.
static int64_t turns_open(const struct engine *e)
{
    int64_t turns = (int64_t)e->schedule.entry.turns_since;
    if (ring_is_full(e)) {
        turns -= params_ring_size(&e->params);
    }
    return turns;
}

// Returns the expected outsider, or NODE_ABSENT. Each turn without an entry moves the choice one
// outsider further, so that a dead one does not block the others.
static node_id find_expected(const struct engine *e)
{
    int64_t turns = turns_open(e);
    if (turns < 0) {
        return NODE_ABSENT;
    }
    return outsider_after_entry(e, (uint64_t)turns);
}

// --- Messages ------------------------------------------------------------------------------------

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

// --- Turns ---------------------------------------------------------------------------------------

void schedule_note_entry(struct engine *e, node_id id, bool was_on_ring)
{
    if (was_on_ring) {
        e->schedule.entry.turns_since++;
    } else {
        e->schedule.entry = (struct ring_entry){.who = id, .is_observed = true};
    }
}

void schedule_assume_entry(struct engine *e, node_id id)
{
    e->schedule.entry = (struct ring_entry){.who = id, .is_observed = false};
    e->schedule.previous_entry = e->schedule.entry;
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

void schedule_expect_nobody(struct engine *e)
{
    e->schedule.expected = NODE_ABSENT;
}

// The circle continues at the same place behind the node that precedes the forgotten one.
static void release_entry(const struct engine *e, struct ring_entry *entry, node_id id)
{
    if (entry->who == id) {
        uint32_t count = e->nodes.count;
        entry->who = e->nodes.order[(nodes_sorted_position(&e->nodes, id) + count - 1) % count];
    }
}

void schedule_release(struct engine *e, node_id id)
{
    release_entry(e, &e->schedule.entry, id);
    release_entry(e, &e->schedule.previous_entry, id);
}

// Whether the turn that has just begun shows that the expected outsider has missed its own.
static bool expected_has_missed(const struct engine *e)
{
    if (e->schedule.expected == NODE_ABSENT || e->schedule.expected == head_id(e)) {
        return false;
    }
    // If the expectation is a guess, the outsider itself may have expected another node.
    if (!e->schedule.is_certain) {
        return false;
    }
    // Python nodes leave no room for each other, so the outsider has had no chance (rule X1).
    if (is_python_node(e, e->schedule.expected) && is_python_node(e, head_id(e))) {
        return false;
    }
    // Another node's turn that begins on time may just have come before the outsider's beacon.
    return e->now_ns >= e->schedule.expected_by_ns;
}

// Continues the circle behind a silent outsider, as if it had entered, and leaves the ring open.
// All nodes then agree on who is next.
static void skip_outsider(struct engine *e, node_id silent)
{
    struct ring_entry *entry = &e->schedule.entry;
    if (entry->turns_since == 0) {
        return; // the new turn is itself an entry, and the circle continues from there
    }
    entry->who = silent;
    entry->turns_since = ring_is_full(e) ? (uint64_t)params_ring_size(&e->params) : 0;
}

node_id schedule_count_miss(struct engine *e)
{
    if (!expected_has_missed(e)) {
        return NODE_ABSENT;
    }
    struct node *silent = nodes_get(&e->nodes, e->schedule.expected);
    if (silent->missed >= MISSES_MAX) {
        return NODE_ABSENT; // the caller has been given this node before
    }
    silent->missed++;
    if (silent->missed < MISSES_MAX) {
        return NODE_ABSENT;
    }

    skip_outsider(e, e->schedule.expected);
    // A Python node is expected again after another wait (rule X1). Unless it is expected, an
    // actord node at position 0 sends before it, and so keeps it from entering.
    if (!silent->is_actord) {
        silent->sent_slot = e->turn.slot;
        silent->missed = 0;
    }
    return e->schedule.expected;
}

void schedule_begin_turn(struct engine *e)
{
    struct node *head = nodes_get(&e->nodes, head_id(e));
    head->sent_slot = e->turn.slot;

    e->schedule.expected = find_expected(e);
    e->schedule.lost_random_entry = false;
    if (e->schedule.expected == SELF && enters_at_random(e)) {
        e->schedule.lost_random_entry = !wins_random_entry(e);
    }
    e->schedule.expected_by_ns = e->now_ns + slot_times_missed_turn_ns(&e->params, head->is_actord);
    e->schedule.is_certain = e->schedule.entry.is_observed;
}

// --- Positions in the schedule (rule D1) ---------------------------------------------------------

// Whether an outsider has position 0. The expected one may have gone since it was chosen.
static bool expects_outsider(const struct engine *e)
{
    return e->schedule.expected != NODE_ABSENT && schedule_is_eligible(e, e->schedule.expected);
}

static bool is_behind_head(const struct engine *e, node_id id)
{
    return ring_find(&e->turn.ring, id) > 0;
}

// Counts the scheduled nodes ahead of a node on the ring: the expected outsider, and the nodes that
// have waited longer. For any other node, that is all of them.
static int count_ahead(const struct engine *e, node_id id)
{
    // If no node is eligible, all keep their positions, so that they do not send at the same time.
    bool counts_all = !ring_has_eligible(e);
    int ahead = expects_outsider(e) ? 1 : 0;

    for (uint32_t i = e->turn.ring.count; i-- > 1;) {
        node_id other = e->turn.ring.ids[i];
        if (other == id) {
            break;
        }
        if (counts_all || schedule_is_eligible(e, other)) {
            ahead++;
        }
    }
    return ahead;
}

// Returns this node's index in the reserve, or -1. The reserve consists of the outsiders that
// follow the expected one in the circle.
static int reserve_index(const struct engine *e)
{
    int64_t turns = turns_open(e);
    if (turns < 0 || !may_enter(e, SELF)) {
        return -1;
    }
    for (int index = 0; index < RESERVE_OUTSIDERS; index++) {
        if (outsider_after_entry(e, (uint64_t)(turns + 1 + index)) == SELF) {
            return index;
        }
    }
    return -1;
}

// Returns this node's position in the schedule, or -1. `with_reserve` appends the reserve.
static int own_position(const struct engine *e, bool with_reserve)
{
    if (e->schedule.expected == SELF) {
        return e->schedule.lost_random_entry ? -1 : 0;
    }
    int ahead = count_ahead(e, SELF);
    if (is_behind_head(e, SELF)) {
        return ahead;
    }
    if (!with_reserve) {
        return -1;
    }
    int index = reserve_index(e);
    return index < 0 ? -1 : ahead + index;
}

node_id schedule_first(const struct engine *e)
{
    if (expects_outsider(e)) {
        return e->schedule.expected;
    }
    for (uint32_t i = e->turn.ring.count; i-- > 1;) {
        if (schedule_is_eligible(e, e->turn.ring.ids[i])) {
            return e->turn.ring.ids[i];
        }
    }
    return NODE_ABSENT;
}

// Whether the schedule has the head's successor ahead of `position` anyway.
static bool successor_is_ahead(const struct engine *e, int position)
{
    node_id successor = e->handover.successor;
    if (successor == e->schedule.expected) {
        return true;
    }
    return is_behind_head(e, successor) && count_ahead(e, successor) < position;
}

int schedule_handover_position(const struct engine *e, int *positions)
{
    *positions = (expects_outsider(e) ? 1 : 0) + count_eligible(e, 1) + RESERVE_OUTSIDERS;
    int position = own_position(e, true);

    node_id successor = e->handover.successor;
    if (successor == NODE_ABSENT || !schedule_is_eligible(e, successor)) {
        return position;
    }

    // The successor moves to position 0, and each node that it overtakes moves back by one.
    (*positions)++;
    if (successor == SELF) {
        return 0;
    }
    if (position >= 0 && !successor_is_ahead(e, position)) {
        position++;
    }
    return position;
}

// --- This node's delay (rules D1, D2) ------------------------------------------------------------

void schedule_seek_python(struct engine *e, bool seeks)
{
    e->schedule.seeks_python = seeks;
}

// Whether the head, which is this node, takes its turn a second time (rule X1). A Python node
// ignores a second beacon of the same sender. Its timer thus runs out, and it sends a beacon.
static bool doubles_turn(const struct engine *e)
{
    // Python nodes exist only on a broker and on Serf.
    if (!CORE_HAS_PRESENCE || !e->schedule.seeks_python || !has_server(e)) {
        return false;
    }
    return e->own_turn.state != OWN_TURN_IDLE && !e->turn.head.is_repeat;
}

// Whether the current turn is this node's, and the next one too.
static bool is_renewing(const struct engine *e)
{
    if (!head_is_me(e) || e->beacons.slot != e->turn.slot) {
        return false;
    }
    return e->beacons.was_alone || doubles_turn(e);
}

static int64_t delay_by_position(const struct engine *e, uint64_t spread)
{
    if (head_is_me(e)) {
        return slot_times_head_ns(&e->params);
    }

    bool is_alive = ring_is_alive(e);
    int position = own_position(e, !is_alive);
    if (position < 0) {
        return slot_times_unscheduled_ns(&e->params, spread, is_alive);
    }

    struct slot_position slot = {
        .position = (uint32_t)position,
        // A Python head holds its turn beyond the cycle (rule X1).
        .may_overlap_head = is_ready(e) && !is_python_node(e, head_id(e)),
        .has_python_node = has_python_node(e),
    };
    return slot_times_scheduled_ns(&e->params, &slot);
}

int64_t schedule_delay_ns(const struct engine *e, uint64_t spread)
{
    const struct params *params = &e->params;

    if (is_ready(e)) {
        return is_renewing(e) ? slot_times_renewal_ns(params) : delay_by_position(e, spread);
    }
    // A beacon without a value gives no hold, so it comes last of all while a node on the ring
    // might still take the turn.
    if (ring_has_eligible(e)) {
        return slot_times_not_ready_ns(params, slot_times_unscheduled_ns(params, spread, true));
    }
    return slot_times_not_ready_ns(params, delay_by_position(e, spread));
}
