// SPDX-License-Identifier: MIT
#include "order.h"

#include "core/base/predicates.h"
#include "delay.h"

// X1: a Python node decides at random when to enter the ring. After this many rounds of the ring
// without a turn, it gets a position in the election order.
enum { PYTHON_WAITS_RINGS = 4 };

// Number of distinct positions in the election order. Nodes further back all send at about the same
// time.
enum { LINE_PLACES = 5 };

// Without presence, how often an expected node may stay silent before it counts as gone.
enum { MISSES_MAX = 2 };

void order_init(struct engine *e)
{
    e->line.expected = NODE_ABSENT;
}

bool order_can_lead(const struct engine *e, node_id id)
{
    const struct node *node = nodes_get(&e->nodes, id);
    return id == SELF ? is_ready(e)
                      : node->ready != READY_NO && !is_out_of_rotation(node) && node->deaf_ns == 0;
}

static bool ring_has_leader(const struct engine *e)
{
    for (uint32_t i = 0; i < e->turn.ring.count; i++) {
        if (order_can_lead(e, e->turn.ring.ids[i])) {
            return true;
        }
    }
    return false;
}

// A ring on which no node can lead never counts as full.
static bool ring_is_full(const struct engine *e)
{
    return e->turn.ring.count >= (uint32_t)params_ring_size(&e->params) && ring_has_leader(e);
}

static bool is_candidate(const struct engine *e, node_id id)
{
    const struct node *node = nodes_get(&e->nodes, id);
    if (node->known_slot >= e->turn.slot || !order_can_lead(e, id) ||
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
    return node->ours || e->turn.slot - node->sent_slot > PYTHON_WAITS_RINGS * ring_size;
}

// E1: returns the (skip + 1)-th candidate after the node that entered last, in circular (hash,
// name) order.
static node_id candidate_after_entry(const struct engine *e, uint64_t skip)
{
    uint32_t count = e->nodes.count;
    uint32_t start = nodes_sorted_position(&e->nodes, e->line.entry.who);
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
    for (uint32_t rank = 0; rank < e->nodes.count; rank++) {
        node_id other = e->nodes.order[rank];
        if (other != id && is_candidate(e, other)) {
            return false;
        }
    }
    return true;
}

static bool python_in_order(const struct engine *e)
{
    for (uint32_t i = 0; i < e->turn.ring.count; i++) {
        if (!nodes_get(&e->nodes, e->turn.ring.ids[i])->ours) {
            return true;
        }
    }
    return e->line.expected != NODE_ABSENT && !nodes_get(&e->nodes, e->line.expected)->ours;
}

// X1: competing Python nodes are unknown, so enter with probability 1 / (n_hosts - nodes). With
// `force_in`, the probability rises with every slot spent outside the ring.
static bool draw_lot(const struct engine *e)
{
    int32_t candidates = e->params.n_hosts - params_ring_size(&e->params);
    if (candidates <= 1) {
        return true;
    }
    uint64_t tickets = 1;
    if (e->params.force_in) {
        tickets += e->turn.slot - nodes_get(&e->nodes, SELF)->sent_slot;
    }
    return e->config.draw(e->config.draw_context) % (uint32_t)candidates < tickets;
}

// Turns since the last entry, minus the turns for which a full ring stays closed. Negative while
// the ring is closed.
static int64_t turns_open(const struct engine *e)
{
    int64_t turns = (int64_t)e->line.entry.turns_since;
    return ring_is_full(e) ? turns - params_ring_size(&e->params) : turns;
}

static node_id find_expected(struct engine *e)
{
    int64_t turns = turns_open(e);
    bool full = ring_is_full(e);

    e->line.lot_lost = false;
    if (turns < 0) {
        return NODE_ABSENT;
    }
    node_id id = candidate_after_entry(e, (uint64_t)turns);
    if (id == SELF && full && python_in_order(e) && is_only_candidate(e, SELF)) {
        e->line.lot_lost = !draw_lot(e);
    }
    return id;
}

void order_note_entry(struct engine *e, node_id id, bool was_on_ring)
{
    if (was_on_ring) {
        e->line.entry.turns_since++;
    } else {
        e->line.entry = (struct ring_entry){id, 0, true};
    }
}

void order_assume_entry(struct engine *e, node_id id)
{
    e->line.entry = e->line.entry_before = (struct ring_entry){id, 0, false};
}

void order_save_entry(struct engine *e)
{
    e->line.entry_before = e->line.entry;
}

void order_restore_entry(struct engine *e)
{
    e->line.entry = e->line.entry_before;
}

void order_missed_turns(struct engine *e)
{
    e->line.expects_surely = false;
}

void order_note_message(struct engine *e, node_id id, bool is_new)
{
    struct node *node = nodes_get(&e->nodes, id);
    if (is_new) {
        node->known_slot = node->sent_slot = e->turn.slot;
    }
    node->missed = 0;
}

void order_self_sent(struct engine *e)
{
    nodes_get(&e->nodes, SELF)->missed = 0;
}

void order_self_joined(struct engine *e, uint64_t slot)
{
    nodes_get(&e->nodes, SELF)->known_slot = slot;
}

void order_expect_nobody(struct engine *e)
{
    e->line.expected = NODE_ABSENT;
}

// E1: the silent node counts as the last entry. The next candidate is then the same here as on
// nodes that still count the silent node.
static void pass_over(struct engine *e, node_id silent)
{
    bool entered_now = e->line.entry.turns_since == 0;
    if (!entered_now) {
        e->line.entry.who = silent;
        e->line.entry.turns_since = ring_is_full(e) ? (uint64_t)params_ring_size(&e->params) : 0;
    }
}

// X1: a silent Python node is retried later. It may never get to send before then, because actord
// nodes are always faster.
node_id order_count_miss(struct engine *e)
{
    if (!e->line.expects_surely || e->line.expected == NODE_ABSENT ||
        e->line.expected == e->turn.ring.ids[0] || e->now_ns < e->line.expected_by_ns) {
        return NODE_ABSENT;
    }
    struct node *silent = nodes_get(&e->nodes, e->line.expected);
    if (silent->missed < MISSES_MAX && ++silent->missed == MISSES_MAX) {
        pass_over(e, e->line.expected);
        if (!silent->ours) {
            silent->sent_slot = e->turn.slot;
            silent->missed = 0;
        }
        return e->line.expected;
    }
    return NODE_ABSENT;
}

// False if the head cannot lead, because such a node sends only when no other node does.
static bool two_live_on_ring(const struct engine *e)
{
    int live = 0;
    if (!order_can_lead(e, e->turn.ring.ids[0])) {
        return false;
    }
    for (uint32_t i = 0; i < e->turn.ring.count; i++) {
        live += order_can_lead(e, e->turn.ring.ids[i]);
    }
    return live >= 2;
}

// Number of candidates between the expected node and this node; -1 if this node is not among the
// next candidates.
static int places_behind_expected(const struct engine *e)
{
    int64_t turns = turns_open(e);
    for (int behind = 1; behind < LINE_PLACES && turns >= 0 && is_candidate(e, SELF); behind++) {
        if (candidate_after_entry(e, (uint64_t)(turns + behind)) == SELF) {
            return behind - 1;
        }
    }
    return -1;
}

static bool expects_leader(const struct engine *e)
{
    return e->line.expected != NODE_ABSENT && order_can_lead(e, e->line.expected);
}

// Counts the nodes ahead of `id` in the election order: the expected newcomer, then the ring from
// its end, without the head. Counts all of them if `id` is not on the ring. Nodes that cannot lead
// are skipped, unless no ring member can.
static int places_before(const struct engine *e, node_id id, bool *stands_there)
{
    int place = expects_leader(e);
    bool led = ring_has_leader(e);
    *stands_there = false;
    for (uint32_t i = e->turn.ring.count; i-- > 1 && !*stands_there;) {
        *stands_there = e->turn.ring.ids[i] == id;
        place += !*stands_there && (order_can_lead(e, e->turn.ring.ids[i]) || !led);
    }
    return place;
}

// This node's position in the election order, or -1. The expected newcomer comes first, then the
// ring. With `last_turn`, when the ring may have no live node left, the next candidates follow.
static int place_in_line(const struct engine *e, bool last_turn)
{
    if (e->line.expected == SELF) {
        return e->line.lot_lost ? -1 : 0;
    }
    bool stands_there;
    int place = places_before(e, SELF, &stands_there);
    int behind = last_turn && !stands_there ? places_behind_expected(e) : 0;
    return stands_there || (last_turn && behind >= 0) ? place + behind : -1;
}

node_id order_first(const struct engine *e)
{
    if (expects_leader(e)) {
        return e->line.expected;
    }
    for (uint32_t i = e->turn.ring.count; i-- > 1;) {
        if (order_can_lead(e, e->turn.ring.ids[i])) {
            return e->turn.ring.ids[i];
        }
    }
    return NODE_ABSENT;
}

static int places_on_ring(const struct engine *e)
{
    int places = expects_leader(e);
    for (uint32_t i = 1; i < e->turn.ring.count; i++) {
        places += order_can_lead(e, e->turn.ring.ids[i]);
    }
    return places;
}

// Whether the named successor is ahead of this node in the regular order too.
static bool heir_stands_before(const struct engine *e, int place)
{
    bool stands_there;
    return e->handover.heir == e->line.expected ||
           (places_before(e, e->handover.heir, &stands_there) < place && stands_there);
}

// Only nodes that can lead count, and the head's named successor comes first.
int order_handover_position(const struct engine *e, int *places)
{
    bool bequeathed = e->handover.heir != NODE_ABSENT && order_can_lead(e, e->handover.heir);
    *places = places_on_ring(e) + bequeathed + LINE_PLACES - 1; // includes the next candidates
    if (bequeathed && e->handover.heir == SELF) {
        return 0;
    }
    int place = place_in_line(e, true);
    return place < 0 ? -1 : place + (bequeathed && !heir_stands_before(e, place));
}

// D2: whether this node is the head and was alone when it sent its beacon.
static bool is_renewing(const struct engine *e)
{
    return e->own.alone && e->own.slot == e->turn.slot;
}

static int64_t silence_ns(const struct engine *e)
{
    return delay_missed_turn(&e->params, nodes_get(&e->nodes, e->turn.ring.ids[0])->ours);
}

void order_begin_turn(struct engine *e)
{
    nodes_get(&e->nodes, e->turn.ring.ids[0])->sent_slot = e->turn.slot;
    e->line.expected = find_expected(e);
    e->line.expected_by_ns = e->now_ns + silence_ns(e);
    e->line.expects_surely = e->line.entry.seen;
}

static int64_t delay_by_place(const struct engine *e, uint64_t spread)
{
    bool ring_lives = two_live_on_ring(e);
    int place = place_in_line(e, !ring_lives);
    if (place < 0) {
        return delay_fallback(&e->params, spread, ring_lives);
    }
    struct delay_position line = {
        .place = (uint32_t)place,
        .willing = nodes_get(&e->nodes, e->turn.ring.ids[0])->ours && is_ready(e),
        .python_in_order = python_in_order(e),
    };
    return delay_in_order(&e->params, &line);
}

int64_t order_delay_ns(const struct engine *e, uint64_t spread)
{
    const struct params *params = &e->params;

    if (!is_ready(e) && ring_has_leader(e)) {
        return delay_not_ready(params, delay_fallback(params, spread, true));
    }
    if (head_is_me(e) && is_ready(e)) {
        return is_renewing(e) ? delay_renewal(params) : delay_repeat_turn(params);
    }
    int64_t delay_ns = head_is_me(e) ? delay_repeat_turn(params) : delay_by_place(e, spread);
    return is_ready(e) ? delay_ns : delay_not_ready(params, delay_ns);
}
