// SPDX-License-Identifier: MIT
// Decides whether a received beacon begins the next turn or collides with an earlier one, which of
// two colliding beacons wins, and whether this node must yield its own turn.
//
// With a gap of 1.5 s, the turn of k is ending:
//
//   10.0 s   a sends a beacon with value 5 and history [a k], and is pending until 11.5 s.
//   10.2 s   b has not received that yet, and sends value 7 and history [b k].
//   10.9 s   a receives b's beacon, which ranks higher. a yields before its hold has begun (Y1).
//   11.0 s   b receives a's beacon, which ranks lower. b stays pending, and holds from 11.7 s on.
//
// Each node ranks the two beacons by their contents alone (rule P1). A third node therefore ends
// with the ring [b k] in either order of arrival (F2).
//
// The entry points are at the end of this file. They apply the rules in order.
#include "collisions.h"

#include "core/base/predicates.h"
#include "one_way.h"
#include "slot_times.h"

#include <assert.h>
#include <string.h>

void collisions_read_history(const struct engine *e, const struct message *message,
                             struct received_turn *received)
{
    assert(message->history.count > 0);
    received->message = message;
    received->by_beacon = message->type == MESSAGE_PING;
    received->is_lone = message->history.count == 1;

    received->history.count = (uint32_t)message->history.count;
    for (uint32_t i = 0; i < received->history.count; i++) {
        received->history.ids[i] = nodes_find(&e->nodes, message->history.names[i]);
    }
    received->sender = received->history.ids[0];
    received->predecessor = ring_at(&received->history, 1);
}

static int64_t head_age_ns(const struct engine *e)
{
    return e->now_ns - e->turn.head.learned_ns;
}

// Whether no turn has begun for a period (cycle + 2.5 gap), by which time every scheduled node
// should have sent. The head then says little about the group.
static bool head_is_stale(const struct engine *e)
{
    return head_age_ns(e) > beacon_period_ns(e);
}

// --- Python nodes (rule X1) ----------------------------------------------------------------------
//
// These run the Python package asyncactor, which has the same beacons but somewhat different rules.

// Whether the beacon is the first one of a Python node. Such a node sends without listening first,
// so its beacon counts as a collision at any time in the turn.
static bool is_python_start(const struct engine *e, const struct received_turn *received)
{
    return received->is_lone && is_python_node(e, received->sender);
}

// Whether the sender is a Python node that had the previous turn, and sends again although it has
// had a gap to receive the head's beacon. It will not yield, so its beacon counts as the next turn.
static bool python_refuses_head(const struct engine *e, const struct received_turn *received)
{
    if (!is_python_node(e, received->sender) || received->is_lone) {
        return false;
    }
    return received->sender == ring_at(&e->turn.ring, 1) && head_age_ns(e) >= e->params.gap_ns;
}

// --- Which of two beacons ranks higher (rule P1) -------------------------------------------------

struct beacon {
    struct value value;
    bool is_lone;
    struct name sender;
};

static bool ranks_higher(const struct beacon *a, const struct beacon *b)
{
    // 1. Only a beacon with a value gives a hold.
    if (value_is_null(a->value) != value_is_null(b->value)) {
        return value_is_null(b->value);
    }
    // 2. A lone beacon usually comes from a newcomer, which must not upset a running group.
    if (a->is_lone != b->is_lone) {
        return b->is_lone;
    }
    // 3. The higher value wins.
    int order = value_compare(a->value, b->value);
    if (order != 0) {
        return order > 0;
    }
    // 4. Names are unique, so they break every tie.
    return name_compare(a->sender, b->sender) < 0;
}

static bool beats_received(const struct engine *e, struct beacon beacon,
                           const struct received_turn *received)
{
    const struct message *message = received->message;
    struct beacon rival = {message->value, received->is_lone, message->history.names[0]};

    // A starting Python node skips step 2. Unless this node does too, both could win (rule X1).
    if (is_python_start(e, received)) {
        beacon.is_lone = rival.is_lone;
    }
    return ranks_higher(&beacon, &rival);
}

// Whether step 2 of the ranking is left out between the head and the received turn.
static bool skips_lone_step(const struct engine *e, const struct received_turn *received)
{
    // A `hist` does not show whether the beacon was lone.
    if (!received->by_beacon || !e->turn.head.by_beacon) {
        return true;
    }
    // A sender that names the head has accepted its turn, so the exception below is not needed.
    if (received->predecessor == head_id(e)) {
        return false;
    }
    // The head may be a starting Python node, which skips that step (rule X1).
    return e->turn.head.is_lone && is_python_node(e, head_id(e));
}

static bool head_ranks_higher(const struct engine *e, const struct received_turn *received)
{
    struct beacon head = {head_value(e), e->turn.head.is_lone, nodes_name(&e->nodes, head_id(e))};
    if (skips_lone_step(e, received)) {
        head.is_lone = received->is_lone;
    }
    return beats_received(e, head, received);
}

// --- Whether two beacons collide (rules Y1, F2) --------------------------------------------------

// Whether the received beacon collides with the one that `first_sender` sent `age_ns` ago. From the
// age `regular_ns` on, the next turn is due.
static bool collides(const struct engine *e, const struct received_turn *received,
                     node_id first_sender, int64_t age_ns, int64_t regular_ns)
{
    // The window is just over two gaps, one for each beacon to travel. A beacon that arrives later
    // was sent after the first one had reached its sender.
    if (age_ns >= collision_window_ns(e)) {
        return false;
    }
    // A sender that follows the first beacon names it as predecessor.
    if (received->predecessor != first_sender) {
        return true;
    }
    // That name may stem from an earlier turn of the same node, though. It stands for this turn if
    // the sender has announced an early beacon with `follows` (W2), or if the next turn is due.
    // With a short cycle, that can be within the window.
    bool has_sent_follows = received->sender == e->turn.head.follower;
    return !has_sent_follows && age_ns < regular_ns;
}

// Returns the age of the head's turn from which this node takes a beacon for the regular next one.
static int64_t regular_age_ns(const struct engine *e)
{
    if (head_is_me(e)) {
        return on_schedule_ns(e);
    }
    // The next sender may have received the head's beacon a gap before this node did.
    return slot_times_regular_ns(&e->params) - e->params.gap_ns;
}

static bool collides_with_head(const struct engine *e, const struct received_turn *received)
{
    // A `hist` does not show when the head's beacon was sent.
    if (!e->turn.head.by_beacon) {
        return false;
    }
    // Nor does a beacon that was read late, after a stall of this process (J4). A lone beacon can
    // still collide, because its sender has certainly missed the head's.
    if (!e->turn.head.was_read_promptly && !received->is_lone) {
        return false;
    }
    // After a turn that has ended early, the next beacon is meant to come early (H2).
    if (e->handover.since_ns != NEVER) {
        return false;
    }
    if (python_refuses_head(e, received)) {
        return false;
    }
    return collides(e, received, head_id(e), head_age_ns(e), regular_age_ns(e));
}

// --- Whether this node yields (rule Y1) ----------------------------------------------------------
//
// Another node's beacon with a value ends this node's turn, with two exceptions.

// Exception (a): the beacon collides with this node's beacon `sent`, and loses.
static bool own_beacon_wins(const struct engine *e, const struct sent_beacon *sent,
                            const struct received_turn *received)
{
    if (python_refuses_head(e, received)) {
        return false;
    }
    bool is_collision = is_python_start(e, received) ||
                        collides(e, received, SELF, e->now_ns - sent->at_ns, on_schedule_ns(e));
    if (!is_collision) {
        return false;
    }
    // The other nodes rank the beacon as it was sent, even if this node's value has changed since.
    struct beacon own = {stored_value(&sent->value), sent->is_lone, e->config.name};
    return beats_received(e, own, received);
}

// Exception (b): the beacon is the regular next one after `held`, through which this node holds the
// turn. Its sender is pending until that hold has ended.
static bool is_regular_next_turn(const struct engine *e, const struct sent_beacon *held,
                                 const struct received_turn *received)
{
    if (received->predecessor != SELF) {
        return false;
    }
    // If this process has slept, the beacon may be old, and its sender may be holding already.
    if (!e->own_turn.is_awake) {
        return false;
    }
    return e->now_ns - held->at_ns >= on_schedule_ns(e);
}

// Whether this node, whose pending turn goes on, must end a hold that it has beside that turn.
static bool must_end_hold(const struct engine *e, const struct received_turn *received)
{
    // A successor that the previous head has named may "inherit" a hold while it is pending. Any
    // competing beacon ends that hold, and also the right to inherit one (H2).
    if (e->own_turn.may_inherit) {
        return true;
    }
    if (!holds_turn(e)) {
        return false;
    }
    // A renewing node's hold stems from its previous beacon, so (a) or (b) must apply to that
    // beacon too (D2).
    const struct sent_beacon *held = &e->beacons.previous;
    return !is_regular_next_turn(e, held, received) && !own_beacon_wins(e, held, received);
}

static void decide_yield(const struct engine *e, const struct received_turn *received,
                         struct turn_verdict *verdict)
{
    const struct sent_beacon *last = &e->beacons.last;

    if (turn_is_pending(e)) {
        verdict->yields = !own_beacon_wins(e, last, received);
        verdict->ends_hold = !verdict->yields && must_end_hold(e, received);
    } else if (holds_turn(e)) {
        verdict->is_on_schedule = is_regular_next_turn(e, last, received);
        verdict->yields = !verdict->is_on_schedule && !own_beacon_wins(e, last, received);
    }
}

// --- What a beacon means for the ring (rules F1 to F4, F6) ---------------------------------------

static bool is_start_of_ring(const struct engine *e, const struct ring *history)
{
    return history->count <= e->turn.ring.count &&
           memcmp(history->ids, e->turn.ring.ids, history->count * sizeof *history->ids) == 0;
}

// Whether a beacon from the head is a copy of the one that began its turn (rule F4).
static bool is_duplicate(const struct engine *e, const struct received_turn *received)
{
    // Equal contents are not enough, because a head that is alone sends equal beacons in every
    // turn. A copy must also arrive within a gap.
    if (head_age_ns(e) >= e->params.gap_ns) {
        return false;
    }
    // A head that has named a successor has ended its turn, so even an equal beacon is a new one.
    if (e->handover.successor != NODE_ABSENT) {
        return false;
    }
    // A `hist` about the turn may have overtaken the beacon.
    if (!e->turn.head.by_beacon) {
        return is_start_of_ring(e, &received->history);
    }
    return message_content_hash(received->message) == e->turn.head.contents;
}

// Whether the turn comes from another partition (rule F3). A sender in this partition knows the
// head, or at least the node before it.
static bool is_merge(const struct engine *e, const struct received_turn *received)
{
    node_id second = ring_at(&e->turn.ring, 1);
    for (uint32_t i = 1; i < received->history.count; i++) {
        node_id id = received->history.ids[i];
        if (id == head_id(e) || id == second) {
            return false;
        }
    }
    return received->sender != second;
}

// Whether a beacon without a value may replace the head, although it gives no hold (rule F1).
static bool may_replace_without_value(const struct engine *e, const struct received_turn *received)
{
    // No hold is lost if the head has none, or if its turn is long over.
    if (value_is_null(head_value(e)) || head_is_stale(e)) {
        return true;
    }
    // A sender that names the head has waited for it, but must not displace a pending turn.
    return received->predecessor == head_id(e) && !turn_is_pending(e);
}

// Whether the beacon is a Python node's first one, and loses to a head that is alive (rule X1).
static bool is_losing_python_start(const struct engine *e, const struct received_turn *received)
{
    return is_python_start(e, received) && !head_is_stale(e) && head_ranks_higher(e, received);
}

// Classifies a beacon whose sender is not the head. `yields` is the result of rule Y1.
static enum turn_verdict_type classify_new_sender(const struct engine *e,
                                                  const struct received_turn *received, bool yields)
{
    if (value_is_null(received->message->value) && !may_replace_without_value(e, received)) {
        return BEACON_NO_VALUE;
    }
    if (!yields && is_losing_python_start(e, received)) {
        return BEACON_LOSES_COLLISION;
    }
    if (collides_with_head(e, received)) {
        if (!head_ranks_higher(e, received)) {
            return BEACON_WINS_COLLISION;
        }
        // A head that yields has no turn left to defend, so the sender's turn begins.
        bool head_yields = head_is_me(e) && yields;
        if (!head_yields) {
            return BEACON_LOSES_COLLISION;
        }
    }
    return is_merge(e, received) ? BEACON_MERGE : BEACON_NEXT_TURN;
}

static bool replaces_head(enum turn_verdict_type type)
{
    return type == BEACON_NEXT_TURN || type == BEACON_MERGE || type == BEACON_WINS_COLLISION;
}

struct turn_verdict collisions_classify_beacon(const struct engine *e,
                                               const struct received_turn *received)
{
    const struct node *sender = nodes_get(&e->nodes, received->sender);
    bool is_from_head = received->sender == head_id(e);
    struct turn_verdict verdict = {0};

    // A one-way node cannot yield, so following it would let it take every turn (F6). Its beacons
    // are lone, because it learns no other names.
    if (received->is_lone && one_way_persists(e, sender)) {
        verdict.type = BEACON_ONE_WAY;
        return verdict;
    }
    if (is_from_head && is_duplicate(e, received)) {
        verdict.type = BEACON_DUPLICATE;
        return verdict;
    }
    verdict.is_early = one_way_beacon_is_early(e, sender);
    if (received->is_lone && verdict.is_early && one_way_is_proven(e, sender)) {
        verdict.type = BEACON_ONE_WAY;
        verdict.becomes_one_way = true;
        return verdict;
    }

    // Only a beacon with a value leads to a hold that could overlap with this node's (Y1).
    if (!value_is_null(received->message->value)) {
        decide_yield(e, received, &verdict);
    }

    if (is_from_head) {
        verdict.type = BEACON_REPEAT_TURN;
        return verdict;
    }
    verdict.type = classify_new_sender(e, received, verdict.yields);
    // The two sides of a partition have met even if this beacon is part of a collision.
    verdict.is_merge = verdict.type != BEACON_NO_VALUE && is_merge(e, received);
    // Only the head can be pending, so even a new head without a value ends a pending turn.
    if (replaces_head(verdict.type) && turn_is_pending(e)) {
        verdict.yields = true;
    }
    return verdict;
}

// --- What a `hist` means for the ring (rule F5) --------------------------------------------------

// Whether this node's pending beacon has lost a collision with a beacon that never arrived here.
static bool reveals_lost_collision(const struct engine *e, const struct received_turn *received)
{
    if (!turn_is_pending(e) || !head_is_me(e)) {
        return false;
    }
    // Two beacons that compete for one slot have the same predecessor.
    if (received->predecessor != ring_at(&e->turn.ring, 1)) {
        return false;
    }
    // Two rings of one name pass that test too. But if this node is repeating its turn, its true
    // predecessor is this node itself.
    if (received->is_lone && e->turn.head.is_repeat) {
        return false;
    }
    return !head_ranks_higher(e, received);
}

struct turn_verdict collisions_classify_hist(const struct engine *e,
                                             const struct received_turn *received)
{
    struct turn_verdict verdict = {.type = HIST_IGNORED};
    if (received->sender == head_id(e)) {
        return verdict;
    }

    verdict.is_merge = is_merge(e, received);
    verdict.yields = reveals_lost_collision(e, received);
    // A `hist` may be out of date, so it replaces only a head that is beaten or stale.
    if (verdict.yields || head_is_stale(e)) {
        verdict.type = HIST_ADOPTED;
    }
    return verdict;
}
