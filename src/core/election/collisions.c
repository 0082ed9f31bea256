// SPDX-License-Identifier: MIT
#include "collisions.h"

#include "core/base/predicates.h"

#include <assert.h>
#include <string.h>

void collisions_read_history(const struct engine *e, const struct message *m,
                             struct received_turn *h)
{
    assert(m->history.count > 0);
    h->m = m;
    h->by_beacon = m->type == MESSAGE_PING;
    h->history.count = (uint32_t)m->history.count;
    for (uint32_t i = 0; i < h->history.count; i++) {
        h->history.ids[i] = nodes_find(&e->nodes, m->history.names[i]);
    }
    h->sender = h->history.ids[0];
    h->before = ring_at(&h->history, 1);
}

static int64_t since_head_ns(const struct engine *e)
{
    return e->now_ns - e->turn.head.learned_ns;
}

// --- Which of two turn announcements wins (rule P1) ----------------------------------------------

struct beacon {
    struct value value;
    bool lone; // the announcement names no earlier leaders
    struct name sender;
};

static struct beacon beacon_of(const struct message *m)
{
    return (struct beacon){m->value, m->history.count == 1, m->history.names[0]};
}

// Returns >0 if announcement `a` wins against `b`. The result depends only on their contents, so
// all receivers choose the same winner.
static int compare_beacons(const struct beacon *a, const struct beacon *b)
{
    bool has_value = !value_is_null(a->value);
    if (has_value == value_is_null(b->value)) {
        return has_value ? 1 : -1;
    }
    if (a->lone != b->lone) {
        return a->lone ? -1 : 1;
    }
    int order = value_compare(a->value, b->value);
    return order != 0 ? order : name_compare(b->sender, a->sender);
}

// Whether two leadership announcements conflict. They do if they are so close in time that the
// second sender may not have seen the first. The exception is a second announcement that names the
// first sender as its predecessor, and either comes at the regular time or was preceded by a
// takeover notice (rule W2).
static bool collides(const struct engine *e, const struct received_turn *h, int64_t since_ns,
                     bool names_sender, int64_t next_ns)
{
    bool is_announced = h->sender == e->turn.head.follower;
    bool has_followed = names_sender && (is_announced || since_ns >= next_ns);
    return since_ns < collision_window_ns(e) && !has_followed;
}

// Whether the sender is the previous leader, runs the Python implementation, and still claims
// leadership although it has had time to learn of the new leader. Such a peer never steps down
// (rule X1).
static bool has_refused_head(const struct engine *e, const struct received_turn *h)
{
    return !nodes_get(&e->nodes, h->sender)->is_actord && h->sender == ring_at(&e->turn.ring, 1) &&
           h->history.count > 1 && since_head_ns(e) >= e->params.gap_ns;
}

// Whether the sender runs the Python implementation and has just started, so that it names no
// earlier leaders (rule X1). Python peers resolve a leadership conflict with such a node only by
// tie-breaking value and name. This node must do the same, or there would be two leaders.
static bool is_lone_python(const struct engine *e, const struct received_turn *h)
{
    return !nodes_get(&e->nodes, h->sender)->is_actord && h->history.count == 1;
}

// Whether `beacon` wins a leadership conflict against the received message.
static bool is_better(const struct engine *e, struct beacon beacon, const struct received_turn *h)
{
    struct beacon other = beacon_of(h->m);
    beacon.lone |= is_lone_python(e, h);
    return compare_beacons(&beacon, &other) > 0;
}

// --- Whether this node yields its turn (rule Y1) -------------------------------------------------

// Whether this node's turn announcement `sent` conflicts with the received one and wins (rule F2).
static bool beats_other(const struct engine *e, const struct sent_beacon *sent,
                        const struct received_turn *h)
{
    struct beacon local = {stored_value(&sent->value), sent->is_lone, e->config.name};
    bool is_judged = is_lone_python(e, h) ||
                     collides(e, h, e->now_ns - sent->at_ns, h->before == SELF, on_schedule_ns(e));
    return is_judged && !has_refused_head(e, h) && is_better(e, local, h);
}

// Decides whether this node steps down because another node has announced itself as leader. A
// leader may already have announced its next turn; the two turns are then checked separately, and
// losing the next one ends both. Leadership that began early, through a hand-over, always ends
// (rule H2).
static void decide_yield(const struct engine *e, const struct received_turn *h,
                         struct turn_verdict *result)
{
    bool is_pending = turn_is_pending(e), is_tagged = holds_turn(e);
    bool keeps_last = (is_pending || is_tagged) && beats_other(e, &e->beacons.last, h);
    const struct sent_beacon *held = is_pending ? &e->beacons.previous : &e->beacons.last;
    bool inherits = e->own_turn.may_inherit;
    bool is_in_time = is_tagged && !inherits && h->before == SELF && e->own_turn.is_awake &&
                      e->now_ns - held->at_ns >= on_schedule_ns(e);
    result->is_on_schedule = is_in_time && !is_pending;
    if (is_pending) {
        bool keeps_tag = !inherits && (is_in_time || beats_other(e, &e->beacons.previous, h));
        result->yields = !keeps_last;
        result->ends_tag = (is_tagged || inherits) && keeps_last && !keeps_tag;
    } else if (is_tagged) {
        result->yields = !is_in_time && !keeps_last;
    }
}

// --- The effect on the current turn (rules F1 to F6) ---------------------------------------------

static bool is_ring_prefix(const struct engine *e, const struct received_turn *h)
{
    return h->history.count <= e->turn.ring.count &&
           memcmp(h->history.ids, e->turn.ring.ids, h->history.count * sizeof *e->turn.ring.ids) ==
               0;
}

// Whether the received message is a duplicate of the current leader's announcement (rule F4). Once
// the leader has named a successor, even an identical message counts as a new announcement.
static bool is_duplicate(const struct engine *e, const struct received_turn *h)
{
    bool is_same = e->turn.head.by_beacon ? message_content_hash(h->m) == e->turn.head.contents
                                          : is_ring_prefix(e, h);
    return is_same && e->handover.successor == NODE_ABSENT && since_head_ns(e) < e->params.gap_ns;
}

// Whether the message comes from another network partition: its list of earlier leaders contains
// neither of the last two leaders known here (rule F3).
static bool is_merge(const struct engine *e, const struct received_turn *h)
{
    node_id head = e->turn.ring.ids[0], second = ring_at(&e->turn.ring, 1);
    for (uint32_t i = 1; i < h->history.count; i++) {
        if (h->history.ids[i] == head || h->history.ids[i] == second) {
            return false;
        }
    }
    return h->sender != second;
}

// Whether the received leadership announcement conflicts with the current leader's. Network delays
// can make the regular next announcement seem early to other nodes. They therefore accept it up to
// twice the maximum latency before the current leader's time is up.
static bool collides_with_head(const struct engine *e, const struct received_turn *h)
{
    int64_t next_ns = head_is_me(e) ? on_schedule_ns(e) : e->params.cycle_ns - 2 * e->params.gap_ns;
    bool is_judged = e->turn.head.was_read_promptly || h->history.count == 1;
    return is_judged && !has_refused_head(e, h) && e->turn.head.by_beacon &&
           e->handover.since_ns == NEVER &&
           collides(e, h, since_head_ns(e), h->before == e->turn.ring.ids[0], next_ns);
}

static bool head_is_better(const struct engine *e, const struct received_turn *h)
{
    node_id id = e->turn.ring.ids[0];
    struct beacon head = {head_value(e), e->turn.head.is_lone, nodes_name(&e->nodes, id)};
    // Normally a leader that names earlier leaders beats one that does not. Skip that criterion if
    // either leader is known only from a third node's report, because its own list is then unknown.
    bool is_indirect = !h->by_beacon || !e->turn.head.by_beacon;
    bool is_lone = head.lone && !nodes_get(&e->nodes, id)->is_actord && h->before != id;
    if (is_indirect || is_lone) {
        head.lone = h->history.count == 1;
    }
    return is_better(e, head, h);
}

// Whether the sender is a newly started peer, running the Python implementation, whose claim to
// leadership loses against the current leader. The leader then tells that peer who leads.
static bool is_worse_python(const struct engine *e, const struct received_turn *h)
{
    return is_lone_python(e, h) && since_head_ns(e) <= beacon_period_ns(e) && head_is_better(e, h);
}

// Whether to ignore a leadership announcement from a node that is unable to lead (rule F1). Such an
// announcement is accepted in two cases: no node leads; or it names the current leader as its
// predecessor, and this node has no announcement of its own pending.
static bool is_ignored(const struct engine *e, const struct received_turn *h)
{
    bool follows = h->before == e->turn.ring.ids[0] && !turn_is_pending(e);
    return value_is_null(h->m->value) && !value_is_null(head_value(e)) && !follows &&
           since_head_ns(e) <= beacon_period_ns(e);
}

// Whether the sender has announced itself as leader again sooner than usual. A node does that if it
// believes that it is alone in the group (rule D2).
static bool is_early(const struct engine *e, const struct received_turn *h)
{
    const struct node *node = nodes_get(&e->nodes, h->sender);
    return node->beacon_ns != 0 &&
           e->now_ns - node->beacon_ns < e->params.cycle_ns - e->params.gap_ns / 2;
}

// Whether the sender can send but not receive (rule F6). The evidence is that it keeps renewing its
// leadership as if it were alone (rule D2), although this node has broadcast its own status. A
// broadcast from before this node's last reconnect is no evidence, because the sender may have
// restarted since. Neither is a received message that may be a network duplicate.
static bool is_send_only(const struct engine *e, const struct received_turn *h)
{
    const struct node *node = nodes_get(&e->nodes, h->sender);
    int64_t vers_sent_ns = node->vers_sent_ns, heard_ns = node->beacon_ns;
    bool is_indirect = vers_sent_ns <= heard_ns - 2 * e->params.gap_ns &&
                       vers_sent_ns > heard_ns - beacon_period_ns(e) &&
                       vers_sent_ns > node->joined_ns &&
                       vers_sent_ns >= e->minimum_waits.joined_ns &&
                       (e->config.lease_ns == 0 || e->own_turn.acked_ns >= vers_sent_ns);
    bool is_repeated = e->now_ns - heard_ns < e->params.gap_ns;
    return is_ready(e) && h->history.count == 1 && node->is_early && is_indirect && !is_repeated;
}

// Whether a peer that was found unable to receive still behaves as if it were alone: it names no
// other leaders and renews its leadership early (rule F6). A leader that knows of peers renews
// after one turn length plus 2.7 maximum latencies; the threshold here is lower, to tolerate a busy
// host.
static bool is_still_send_only(const struct engine *e, const struct received_turn *h)
{
    const struct node *node = nodes_get(&e->nodes, h->sender);
    int64_t waited_ns = e->params.cycle_ns + e->params.gap_ns;
    return node->one_way_ns != 0 && h->history.count == 1 &&
           e->now_ns - node->one_way_ns < waited_ns;
}

static enum turn_verdict_type classify_new_sender(const struct engine *e,
                                                  const struct received_turn *h,
                                                  struct turn_verdict *result)
{
    result->is_merge = is_merge(e, h);
    if (is_ignored(e, h)) {
        result->is_merge = false;
        return BEACON_NO_VALUE;
    }
    if (is_worse_python(e, h) && !result->yields) {
        return BEACON_LOSES_COLLISION;
    }
    if (collides_with_head(e, h)) {
        if (!head_is_better(e, h)) {
            return BEACON_WINS_COLLISION;
        }
        if (!head_is_me(e) || !result->yields) {
            return BEACON_LOSES_COLLISION;
        }
    }
    return result->is_merge ? BEACON_MERGE : BEACON_NEXT_TURN;
}

struct turn_verdict collisions_classify_beacon(const struct engine *e,
                                               const struct received_turn *h)
{
    struct turn_verdict result = {0};
    bool is_head = h->sender == e->turn.ring.ids[0];
    if (is_still_send_only(e, h)) {
        result.type = BEACON_ONE_WAY;
        return result;
    }
    if (is_head && is_duplicate(e, h)) {
        result.type = BEACON_DUPLICATE;
        return result;
    }
    result.is_early = is_early(e, h);
    result.becomes_send_only = result.is_early && is_send_only(e, h);
    if (result.becomes_send_only) {
        result.type = BEACON_ONE_WAY;
        return result;
    }
    if (!value_is_null(h->m->value)) {
        decide_yield(e, h, &result);
    }
    if (!is_head) {
        result.type = classify_new_sender(e, h, &result);
        // If another node has won the election, withdraw this node's own pending announcement. This
        // applies even if neither node is able to lead.
        bool is_moved = result.type == BEACON_NEXT_TURN || result.type == BEACON_MERGE ||
                        result.type == BEACON_WINS_COLLISION;
        result.yields |= is_moved && turn_is_pending(e);
        return result;
    }
    result.type = BEACON_REPEAT_TURN;
    return result;
}

// Whether a peer's report of who leads shows that this node has lost the election to a competitor
// whose announcement never arrived here (rule F5).
static bool reveals_lost_collision(const struct engine *e, const struct received_turn *h)
{
    bool follows_the_same = h->before == ring_at(&e->turn.ring, 1) &&
                            (h->before != NODE_ABSENT || !e->turn.head.is_repeat);
    return turn_is_pending(e) && head_is_me(e) && follows_the_same && !head_is_better(e, h);
}

struct turn_verdict collisions_classify_hist(const struct engine *e, const struct received_turn *h)
{
    struct turn_verdict result = {.type = HIST_IGNORED};
    if (h->sender == e->turn.ring.ids[0]) {
        return result;
    }
    result.is_merge = is_merge(e, h);
    result.yields = reveals_lost_collision(e, h);
    if (since_head_ns(e) > beacon_period_ns(e) || result.yields) {
        result.type = HIST_ADOPTED;
    }
    return result;
}
