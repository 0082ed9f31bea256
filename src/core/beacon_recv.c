// SPDX-License-Identifier: MIT
#include "beacon_recv.h"

#include "core/base/effects.h"
#include "core/base/predicates.h"
#include "core/base/vers.h"
#include "core/election/conflict.h"
#include "core/election/handover.h"
#include "core/election/history.h"
#include "core/election/holdoff.h"
#include "core/election/order.h"
#include "core/election/turn_events.h"
#include "core/election/turn_lease.h"
#include "core/membership/failure_detector.h"
#include "core/membership/index.h"
#include "core/membership/node_cache.h"

#include <string.h>

void beacon_recv_init(struct engine *e)
{
    e->turn.head.heard_ns = LONG_AGO_NS;
    e->turn.stands_ns = NEVER;
}

static uint32_t ring_size(const struct engine *e)
{
    return (uint32_t)params_ring_size(&e->params);
}

// --- Updating the ring ---------------------------------------------------------------------------

// Adds the history's names to the node table before the history becomes a ring. Adding a name may
// evict another name of the history and reuse its id, so all names are then looked up again.
static void intern_history(struct engine *e, struct received_turn *h)
{
    bool has_new = ring_find(&h->history, NODE_UNKNOWN) >= 0;
    for (uint32_t i = 0; i < h->history.count; i++) {
        if (has_new) {
            h->history.ids[i] = node_cache_intern(e, h->m->history.names[i]);
        } else {
            node_cache_touch(e, h->history.ids[i]);
        }
    }
    h->sender = h->history.ids[0];
    h->before = ring_at(&h->history, 1);
}

static void move_to_front(struct engine *e, node_id id)
{
    e->turn.before = e->turn.ring;
    order_save_entry(e);
    order_note_entry(e, id, ring_find(&e->turn.ring, id) >= 0);
    ring_move_to_front(&e->turn.ring, id, ring_size(e));
}

// F2: undoes the head's turn, which has lost a collision.
static void take_back_turn(struct engine *e)
{
    e->turn.ring = e->turn.before;
    order_restore_entry(e);
}

// Without `is_new`, the new head replaces the loser of a collision in the current slot.
static void start_turn(struct engine *e, bool is_new, struct effects *fx)
{
    e->turn.head.follower = NODE_ABSENT;
    if (is_new) {
        node_id silent = order_count_miss(e);
        if (silent != NODE_ABSENT) {
            failure_detector_silent(e, silent, fx);
        }
        e->turn.slot++;
    }
    e->turn.head.heard_ns = e->now_ns;
    order_begin_turn(e);
    handover_new_turn(e);
    history_cancel(e);
    index_turn_begins(e, fx);
}

static void hear_head(struct engine *e, const struct message *m)
{
    struct head *head = &e->turn.head;
    head->by_beacon = m->type == MESSAGE_PING;
    head->lone = m->history.count == 1;
    head->in_time = head->by_beacon && e->now_ns >= e->wake.woke_until_ns;
    head->again = false;
    head->contents = message_content_hash(m);
    store_value(&head->value, m->value);
    e->turn.stands_ns = e->now_ns + e->params.gap_ns;
}

// Adopts the history as the ring, padded with nodes from the previous ring.
static void take_history(struct engine *e, const struct received_turn *h)
{
    struct ring rest = e->turn.ring;
    e->turn.ring = h->history;
    ring_truncate(&e->turn.ring, ring_size(e));
    ring_fill(&e->turn.ring, &rest, ring_size(e));
    order_assume_entry(e, h->sender);
    e->turn.before.count = e->turn.ring.count - 1;
    memcpy(e->turn.before.ids, e->turn.ring.ids + 1,
           e->turn.before.count * sizeof *e->turn.before.ids);
}

// F3: the message's history overrides local knowledge. If the history contains the local head, the
// newer entries are replayed as turns, oldest first. A history of only the sender counts as one
// turn.
static void follow_history(struct engine *e, struct received_turn *h, bool is_new,
                           struct effects *fx)
{
    int depth = ring_find(&h->history, ring_at(&e->turn.ring, 0));
    intern_history(e, h);
    if (depth < 0 && h->history.count > 1) {
        take_history(e, h);
    } else {
        if (depth > 1) {
            order_missed_turns(e);
        }
        for (uint32_t i = depth > 1 ? (uint32_t)depth : 1; i-- > 0;) {
            move_to_front(e, h->history.ids[i]);
        }
    }
    hear_head(e, h->m);
    start_turn(e, is_new, fx);
}

// Replaces the ring with the sender's, discarding the local ring.
static void take_ring(struct engine *e, struct received_turn *h, struct effects *fx)
{
    intern_history(e, h);
    e->turn.ring.count = 0;
    take_history(e, h);
    hear_head(e, h->m);
    start_turn(e, true, fx);
}

// F6: records the data for judging the sender's next beacon. A duplicate within a gap changes
// nothing.
static void note_beacon(struct engine *e, const struct received_turn *h,
                        const struct conflict_result *verdict)
{
    struct node *node = nodes_get(&e->nodes, h->sender);
    if (e->now_ns - node->spoke_ns >= e->params.gap_ns) {
        node->spoke_ns = e->now_ns;
        node->is_before_time = verdict->is_before_time;
        node->told_ns = is_ready(e) ? e->say.last_vers_ns : LONG_AGO_NS;
    }
}

void beacon_recv_adopt_ring(struct engine *e, const struct message *m, struct effects *fx)
{
    struct received_turn h;
    conflict_read_history(e, m, &h);
    if (!h.by_beacon) {
        order_self_joined(e, e->turn.slot + 1); // no node can expect this one yet in mid-turn
    }
    take_ring(e, &h, fx);
    if (h.by_beacon) {
        note_beacon(e, &h, &(struct conflict_result){0});
    }
    holdoff_note_beacon(e, &h);
}

void beacon_recv_begin_own_turn(struct engine *e, struct effects *fx)
{
    bool again = head_is_me(e);
    move_to_front(e, SELF);
    e->turn.head.by_beacon = e->turn.head.in_time = true;
    e->turn.head.again = again;
    e->turn.head.value = e->self.value;
    e->turn.stands_ns = NEVER;
    start_turn(e, true, fx);
}

void beacon_recv_own_beacon_sent(struct engine *e)
{
    e->turn.head.lone = e->own.last.lone;
}

// --- Applying a verdict --------------------------------------------------------------------------

static const enum note notes[] = {
    [CONFLICT_DUPLICATE] = NOTE_DUPLICATE,         [CONFLICT_REPEAT_TURN] = NOTE_REPEAT_TURN,
    [CONFLICT_NEXT_TURN] = NOTE_NEXT_TURN,         [CONFLICT_MERGE] = NOTE_MERGE,
    [CONFLICT_COLLISION_WON] = NOTE_COLLISION_WON, [CONFLICT_COLLISION_LOST] = NOTE_COLLISION_LOST,
    [CONFLICT_NO_VALUE] = NOTE_NO_VALUE,           [CONFLICT_SEND_ONLY] = NOTE_STILL_SEND_ONLY,
    [CONFLICT_HIST_ADOPTED] = NOTE_HIST_ADOPTED,
};

static void take_copy(struct engine *e, const struct received_turn *h, struct effects *fx)
{
    bool is_first = !e->turn.head.by_beacon; // a hist overtook the beacon
    e->turn.head.heard_ns = e->now_ns;
    e->turn.head.by_beacon = true;
    if (is_first) {
        index_turn_begins(e, fx);
    }
    e->turn.head.in_time = e->now_ns >= e->wake.woke_until_ns;
    e->turn.head.contents = message_content_hash(h->m);
}

// F4: the head takes another turn. The rest of its history is already known here.
static void go_on(struct engine *e, const struct received_turn *h, struct effects *fx)
{
    move_to_front(e, h->sender);
    hear_head(e, h->m);
    e->turn.head.again = true;
    start_turn(e, true, fx);
}

// F6: a send-only head counts as gone.
static void find_deaf(struct engine *e, node_id id, struct effects *fx)
{
    failure_detector_send_only(e, id, fx);
    if (ring_at(&e->turn.ring, 0) == id) {
        handover_start(e, true);
    }
}

static void find_hearing(struct engine *e, node_id id, struct effects *fx)
{
    struct node *node = nodes_get(&e->nodes, id);
    if (node->deaf_ns != 0) {
        node->deaf_ns = 0;
        failure_detector_receives_again(e, id, fx);
    }
}

// Y1: ends this node's tag or turn as the verdict requires.
static void give_way(struct engine *e, const struct received_turn *h,
                     const struct conflict_result *verdict, struct effects *fx)
{
    bool is_beaten = verdict->is_merge || verdict->finding == CONFLICT_COLLISION_LOST ||
                     verdict->finding == CONFLICT_HIST_ADOPTED;
    if (verdict->ends_tag) {
        turn_lease_end_tag(e, UNTAG_HANDOVER, fx);
    }
    if (!verdict->yields) {
        return;
    }
    if (is_beaten) {
        turn_lease_lose(e, h->m->history.names[0], fx);
    } else {
        turn_lease_give_up(e, UNTAG_HANDOVER, fx);
    }
}

// F3: a partition has healed. Both sides may report the event. The side whose head was replaced
// sends its old ring to the other side.
static void report_meeting(struct engine *e, const struct received_turn *h, const struct ring *mine,
                           const struct stored_value *value, struct effects *fx)
{
    bool is_replaced = e->turn.ring.ids[0] != mine->ids[0];
    if (!is_ready(e) || ring_find(mine, SELF) < 0) {
        return;
    }
    if (turn_events_recover(e, h->m, mine, is_replaced, fx)) {
        vers_introduce_again(e);
    }
    if (is_replaced && h->by_beacon) {
        history_schedule_after_merge(e, mine, value);
    }
}

static void change_head(struct engine *e, struct received_turn *h,
                        const struct conflict_result *verdict, struct effects *fx)
{
    switch (verdict->finding) {
    case CONFLICT_DUPLICATE:
        take_copy(e, h, fx);
        break;
    case CONFLICT_REPEAT_TURN:
        if (verdict->is_before_time) {
            vers_introduce_to_lone_head(e);
        }
        go_on(e, h, fx);
        break;
    case CONFLICT_NEXT_TURN:
    case CONFLICT_MERGE:
        follow_history(e, h, true, fx);
        break;
    case CONFLICT_COLLISION_WON:
        if (head_is_me(e) && e->self.enabled) {
            history_send_now(e, fx);
        }
        break;
    case CONFLICT_COLLISION_LOST:
        take_back_turn(e);
        follow_history(e, h, false, fx);
        break;
    case CONFLICT_SEND_ONLY:
        nodes_get(&e->nodes, h->sender)->deaf_ns = e->now_ns;
        if (verdict->becomes_send_only) {
            find_deaf(e, h->sender, fx);
        }
        break;
    case CONFLICT_NO_VALUE:
    case CONFLICT_HIST:
        break;
    case CONFLICT_HIST_ADOPTED:
        failure_detector_refuted(e, h->sender, fx);
        take_ring(e, h, fx);
        break;
    }
}

static void carry_out(struct engine *e, struct received_turn *h,
                      const struct conflict_result *verdict, struct effects *fx)
{
    struct ring mine = e->turn.ring;
    struct stored_value value;
    store_value(&value, head_value(e));
    if (verdict->finding != CONFLICT_HIST) {
        bool is_on_schedule = verdict->is_on_schedule && verdict->finding != CONFLICT_COLLISION_WON;
        enum note note = verdict->becomes_send_only ? NOTE_SEND_ONLY
                         : is_on_schedule           ? NOTE_ON_SCHEDULE
                                                    : notes[verdict->finding];
        emit_note(fx, note, h->m->history.names[0]);
    }
    give_way(e, h, verdict, fx);
    change_head(e, h, verdict, fx);
    if (verdict->is_merge) {
        report_meeting(e, h, &mine, &value, fx);
    }
}

void beacon_recv_handle(struct engine *e, const struct message *m, struct effects *fx)
{
    struct received_turn h;
    conflict_read_history(e, m, &h);
    struct conflict_result verdict =
        h.by_beacon ? conflict_classify_beacon(e, &h) : conflict_classify_hist(e, &h);
    if (!h.by_beacon) {
        history_received(e, m);
    }
    if (h.by_beacon) {
        note_beacon(e, &h, &verdict);
    }
    carry_out(e, &h, &verdict, fx);
    if (verdict.finding == CONFLICT_SEND_ONLY) {
        return;
    }
    if (h.by_beacon) {
        find_hearing(e, h.sender, fx);
    }
    holdoff_note_beacon(e, &h);
}

// --- Other inputs --------------------------------------------------------------------------------

void beacon_recv_note_init(struct engine *e, node_id id, struct effects *fx)
{
    find_hearing(e, id, fx);
    nodes_get(&e->nodes, id)->came_ns = e->now_ns;
    nodes_get(&e->nodes, id)->is_before_time = false;
}

// A send-only node that has stopped taking turns cannot show by a beacon that it receives again. It
// cannot become a second leader either, so its state is cleared.
void beacon_recv_note_vers(struct engine *e, node_id id, struct effects *fx)
{
    if (e->now_ns - nodes_get(&e->nodes, id)->deaf_ns > cycle_max_ns(e)) {
        find_hearing(e, id, fx);
    }
}

void beacon_recv_note_follower(struct engine *e, const struct message *m)
{
    if (!name_is_none(m->follows) &&
        nodes_find(&e->nodes, m->follows) == ring_at(&e->turn.ring, 0)) {
        e->turn.head.follower = nodes_find(&e->nodes, m->node);
    }
}

void beacon_recv_reset(struct engine *e)
{
    e->turn.ring.count = e->turn.before.count = 0;
    e->turn.stands_ns = NEVER;
}

void beacon_recv_truncate_ring(struct engine *e)
{
    ring_truncate(&e->turn.ring, ring_size(e));
    ring_truncate(&e->turn.before, ring_size(e));
}

void beacon_recv_cancel_timer(struct engine *e)
{
    e->turn.stands_ns = NEVER;
}

void beacon_recv_pending_due(struct engine *e, struct effects *fx)
{
    if (e->now_ns >= e->turn.stands_ns) {
        e->turn.stands_ns = NEVER;
        turn_events_other_leader(e, fx);
    }
}
