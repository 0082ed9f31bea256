// SPDX-License-Identifier: MIT
#include "beacon_recv.h"

#include "core/base/effects.h"
#include "core/base/predicates.h"
#include "core/base/vers.h"
#include "core/election/collisions.h"
#include "core/election/handover.h"
#include "core/election/hist_send.h"
#include "core/election/minimum_waits.h"
#include "core/election/own_turn.h"
#include "core/election/schedule.h"
#include "core/election/turn_events.h"
#include "core/membership/doubt.h"
#include "core/membership/failure_detector.h"
#include "core/membership/index.h"
#include "core/membership/node_cache.h"

#include <string.h>

void beacon_recv_init(struct engine *e)
{
    e->turn.head.learned_ns = LONG_AGO_NS;
    e->turn.pending_end_ns = NEVER;
}

static uint32_t ring_size(const struct engine *e)
{
    return (uint32_t)params_ring_size(&e->params);
}

// --- Updating the turn order ---------------------------------------------------------------------

// Adds the received names of recent leaders to the node table. Adding one name may evict another
// and reuse its id, so all names are looked up again afterwards.
static void intern_history(struct engine *e, struct received_turn *h)
{
    bool has_new = ring_find(&h->history, NODE_UNKNOWN) >= 0;
    for (uint32_t i = 0; i < h->history.count; i++) {
        if (has_new) {
            h->history.ids[i] = node_cache_intern(e, h->message->history.names[i]);
        } else {
            node_cache_touch(e, h->history.ids[i]);
        }
    }
    h->sender = h->history.ids[0];
    h->predecessor = ring_at(&h->history, 1);
}

static void move_to_front(struct engine *e, node_id id)
{
    e->turn.previous_ring = e->turn.ring;
    schedule_save_entry(e);
    schedule_note_entry(e, id, ring_find(&e->turn.ring, id) >= 0);
    ring_move_to_front(&e->turn.ring, id, ring_size(e));
}

// Restores the previous list of recent leaders, because the current leader has lost against a node
// that claimed leadership at the same time (rule F2).
static void undo_turn(struct engine *e)
{
    e->turn.ring = e->turn.previous_ring;
    schedule_restore_entry(e);
}

// Starts a leader's turn. `is_new` is false if two nodes claimed the same turn and the winner now
// replaces the loser; the turn counter then does not advance.
static void start_turn(struct engine *e, bool is_new, struct effects *fx)
{
    e->turn.head.follower = NODE_ABSENT;
    if (is_new) {
        doubt_turn_begins(e);
        node_id silent = schedule_count_miss(e);
        if (silent != NODE_ABSENT) {
            failure_detector_silent(e, silent, fx);
        }
        e->turn.slot++;
    }
    e->turn.head.learned_ns = e->now_ns;
    schedule_begin_turn(e);
    handover_new_turn(e);
    hist_send_cancel(e);
    index_turn_begins(e, fx);
}

static void record_head(struct engine *e, const struct message *m)
{
    struct head *head = &e->turn.head;
    head->by_beacon = m->type == MESSAGE_PING;
    head->is_lone = m->history.count == 1;
    head->was_read_promptly = head->by_beacon && e->now_ns >= e->suspend.backlog_until_ns;
    head->is_repeat = false;
    head->contents = message_content_hash(m);
    store_value(&head->value, m->value);
    e->turn.pending_end_ns = e->now_ns + e->params.gap_ns;
}

// Replaces the local list of recent leaders with the received one, followed by the local entries
// that the received list lacks.
static void adopt_history(struct engine *e, const struct received_turn *h)
{
    struct ring rest = e->turn.ring;
    e->turn.ring = h->history;
    ring_truncate(&e->turn.ring, ring_size(e));
    ring_fill(&e->turn.ring, &rest, ring_size(e));
    schedule_assume_entry(e, h->sender);
    e->turn.previous_ring.count = e->turn.ring.count - 1;
    memcpy(e->turn.previous_ring.ids, e->turn.ring.ids + 1,
           e->turn.previous_ring.count * sizeof *e->turn.previous_ring.ids);
}

// Updates the local list of recent leaders from a received one (rule F3). If the received list
// contains the leader known here, the leaders after it are added, oldest first. If it names only
// its sender, the sender is added. Any other list replaces the local one.
static void follow_history(struct engine *e, struct received_turn *h, bool is_new,
                           struct effects *fx)
{
    int depth = ring_find(&h->history, ring_at(&e->turn.ring, 0));
    intern_history(e, h);
    if (depth < 0 && h->history.count > 1) {
        adopt_history(e, h);
    } else {
        if (depth > 1) {
            schedule_missed_turns(e);
        }
        for (uint32_t i = depth > 1 ? (uint32_t)depth : 1; i-- > 0;) {
            move_to_front(e, h->history.ids[i]);
        }
    }
    record_head(e, h->message);
    start_turn(e, is_new, fx);
}

// Discards the local list of recent leaders and adopts the sender's.
static void replace_ring(struct engine *e, struct received_turn *h, struct effects *fx)
{
    intern_history(e, h);
    e->turn.ring.count = 0;
    adopt_history(e, h);
    record_head(e, h->message);
    start_turn(e, true, fx);
}

// Records when the sender announced its turn, which helps to detect a node that can send but not
// receive (rule F6). A repeat within the maximum latency is ignored as a duplicate.
static void note_beacon(struct engine *e, const struct received_turn *h,
                        const struct turn_verdict *result)
{
    struct node *node = nodes_get(&e->nodes, h->sender);
    if (e->now_ns - node->beacon_ns >= e->params.gap_ns) {
        node->beacon_ns = e->now_ns;
        node->is_early = result->is_early;
        node->vers_sent_ns = is_ready(e) ? e->vers.last_vers_ns : LONG_AGO_NS;
    }
}

void beacon_recv_adopt_ring(struct engine *e, const struct message *m, struct effects *fx)
{
    struct received_turn h;
    collisions_read_history(e, m, &h);
    if (!h.by_beacon) {
        // Another node, not the leader, has answered this node's join message. The peers will not
        // let this node join the ring before the next turn.
        schedule_self_joined(e, e->turn.slot + 1);
    }
    replace_ring(e, &h, fx);
    if (h.by_beacon) {
        note_beacon(e, &h, &(struct turn_verdict){0});
    }
    minimum_waits_note_beacon(e, &h);
}

void beacon_recv_begin_own_turn(struct engine *e, struct effects *fx)
{
    bool again = head_is_me(e);
    move_to_front(e, SELF);
    e->turn.head.by_beacon = e->turn.head.was_read_promptly = true;
    e->turn.head.is_repeat = again;
    store_value(&e->turn.head.value, offered_value(e));
    e->turn.pending_end_ns = NEVER;
    start_turn(e, true, fx);
}

void beacon_recv_own_beacon_sent(struct engine *e)
{
    e->turn.head.is_lone = e->beacons.last.is_lone;
}

// --- Applying a conflict result ------------------------------------------------------------------

static const enum note notes[] = {
    [BEACON_DUPLICATE] = NOTE_DUPLICATE,
    [BEACON_REPEAT_TURN] = NOTE_REPEAT_TURN,
    [BEACON_NEXT_TURN] = NOTE_NEXT_TURN,
    [BEACON_MERGE] = NOTE_MERGE,
    [BEACON_LOSES_COLLISION] = NOTE_COLLISION_WON,
    [BEACON_WINS_COLLISION] = NOTE_COLLISION_LOST,
    [BEACON_NO_VALUE] = NOTE_NO_VALUE,
    [BEACON_ONE_WAY] = NOTE_STILL_SEND_ONLY,
    [HIST_ADOPTED] = NOTE_HIST_ADOPTED,
};

static void handle_duplicate(struct engine *e, const struct received_turn *h, struct effects *fx)
{
    // True if, until now, this node knew of the current leader only from a third node's report.
    bool is_first = !e->turn.head.by_beacon;
    e->turn.head.learned_ns = e->now_ns;
    e->turn.head.by_beacon = true;
    if (is_first) {
        index_turn_begins(e, fx);
    }
    e->turn.head.was_read_promptly = e->now_ns >= e->suspend.backlog_until_ns;
    e->turn.head.contents = message_content_hash(h->message);
}

// Starts another turn of the current leader (rule F4).
static void repeat_turn(struct engine *e, const struct received_turn *h, struct effects *fx)
{
    move_to_front(e, h->sender);
    record_head(e, h->message);
    e->turn.head.is_repeat = true;
    start_turn(e, true, fx);
}

// Marks a node as able to send but not to receive. If that node is the current leader, a takeover
// is started (rule F6).
static void mark_send_only(struct engine *e, node_id id, struct effects *fx)
{
    failure_detector_one_way(e, id, fx);
    if (ring_at(&e->turn.ring, 0) == id) {
        handover_start(e, true);
    }
}

static void clear_send_only(struct engine *e, node_id id, struct effects *fx)
{
    struct node *node = nodes_get(&e->nodes, id);
    if (node->one_way_ns != 0) {
        node->one_way_ns = 0;
        failure_detector_receives_again(e, id, fx);
    }
}

// Ends this node's turn as leader, or cancels the turn that it has announced, if the other node's
// announcement takes precedence (rule Y1).
static void yield_turn(struct engine *e, const struct received_turn *h,
                       const struct turn_verdict *result, struct effects *fx)
{
    bool is_beaten =
        result->is_merge || result->type == BEACON_WINS_COLLISION || result->type == HIST_ADOPTED;
    if (result->ends_hold) {
        own_turn_end_hold(e, UNTAG_HANDOVER, fx);
    }
    if (!result->yields) {
        return;
    }
    if (is_beaten) {
        own_turn_lose(e, h->message->history.names[0], fx);
    } else {
        own_turn_give_up(e, UNTAG_HANDOVER, fx);
    }
}

// Tells the application that a network partition has healed (rule F3). Nodes on both sides may do
// so. If the other side's leader has won, also schedules a message that tells the other side who
// led on this side.
static void report_merge(struct engine *e, const struct received_turn *h, const struct ring *local,
                         const struct stored_value *value, struct effects *fx)
{
    bool is_replaced = e->turn.ring.ids[0] != local->ids[0];
    if (!is_ready(e) || ring_find(local, SELF) < 0) {
        return;
    }
    if (turn_events_recover(e, h->message, local, is_replaced, fx)) {
        vers_introduce_again(e);
    }
    if (is_replaced && h->by_beacon) {
        hist_send_schedule_after_merge(e, local, value);
    }
}

static void change_head(struct engine *e, struct received_turn *h,
                        const struct turn_verdict *result, struct effects *fx)
{
    switch (result->type) {
    case BEACON_DUPLICATE:
        handle_duplicate(e, h, fx);
        break;
    case BEACON_REPEAT_TURN:
        if (result->is_early) {
            vers_introduce_to_lone_head(e);
        }
        repeat_turn(e, h, fx);
        break;
    case BEACON_NEXT_TURN:
    case BEACON_MERGE:
        follow_history(e, h, true, fx);
        break;
    case BEACON_LOSES_COLLISION:
        if (head_is_me(e) && e->self.enabled) {
            hist_send_now(e, fx);
        }
        break;
    case BEACON_WINS_COLLISION:
        undo_turn(e);
        follow_history(e, h, false, fx);
        break;
    case BEACON_ONE_WAY:
        nodes_get(&e->nodes, h->sender)->one_way_ns = e->now_ns;
        if (result->becomes_one_way) {
            mark_send_only(e, h->sender, fx);
        }
        break;
    case BEACON_NO_VALUE:
    case HIST_IGNORED:
        break;
    case HIST_ADOPTED:
        failure_detector_refuted(e, h->sender, fx);
        replace_ring(e, h, fx);
        break;
    }
}

static void apply_result(struct engine *e, struct received_turn *h,
                         const struct turn_verdict *result, struct effects *fx)
{
    struct ring local = e->turn.ring;
    struct stored_value value;
    store_value(&value, head_value(e));
    if (result->type != HIST_IGNORED) {
        bool is_on_schedule = result->is_on_schedule && result->type != BEACON_LOSES_COLLISION;
        enum note note = result->becomes_one_way ? NOTE_SEND_ONLY
                         : is_on_schedule        ? NOTE_ON_SCHEDULE
                                                 : notes[result->type];
        emit_note(fx, note, h->message->history.names[0]);
    }
    yield_turn(e, h, result, fx);
    change_head(e, h, result, fx);
    if (result->is_merge) {
        report_merge(e, h, &local, &value, fx);
    }
}

void beacon_recv_handle(struct engine *e, const struct message *m, struct effects *fx)
{
    struct received_turn h;
    collisions_read_history(e, m, &h);
    struct turn_verdict result =
        h.by_beacon ? collisions_classify_beacon(e, &h) : collisions_classify_hist(e, &h);
    if (!h.by_beacon) {
        hist_send_note_received(e, m);
    }
    if (h.by_beacon) {
        note_beacon(e, &h, &result);
    }
    apply_result(e, &h, &result, fx);
    if (result.type == BEACON_ONE_WAY) {
        return;
    }
    if (h.by_beacon) {
        clear_send_only(e, h.sender, fx);
    }
    minimum_waits_note_beacon(e, &h);
}

// --- Other inputs --------------------------------------------------------------------------------

void beacon_recv_note_init(struct engine *e, node_id id, struct effects *fx)
{
    clear_send_only(e, id, fx);
    nodes_get(&e->nodes, id)->joined_ns = e->now_ns;
    nodes_get(&e->nodes, id)->is_early = false;
}

// Clears a peer's "cannot receive" mark once the peer has stopped announcing itself as leader.
// Without such announcements it could never prove that it has recovered, and it cannot become a
// second leader either.
void beacon_recv_note_vers(struct engine *e, node_id id, struct effects *fx)
{
    if (e->now_ns - nodes_get(&e->nodes, id)->one_way_ns > beacon_period_ns(e)) {
        clear_send_only(e, id, fx);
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
    e->turn.ring.count = e->turn.previous_ring.count = 0;
    e->turn.pending_end_ns = NEVER;
}

void beacon_recv_truncate_ring(struct engine *e)
{
    ring_truncate(&e->turn.ring, ring_size(e));
    ring_truncate(&e->turn.previous_ring, ring_size(e));
}

void beacon_recv_cancel_timer(struct engine *e)
{
    e->turn.pending_end_ns = NEVER;
}

void beacon_recv_pending_due(struct engine *e, struct effects *fx)
{
    if (e->now_ns >= e->turn.pending_end_ns) {
        e->turn.pending_end_ns = NEVER;
        turn_events_other_holder(e, fx);
    }
}
