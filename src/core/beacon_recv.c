// SPDX-License-Identifier: MIT
// Decides how a received beacon or `hist` changes the ring (rules F1 to F6). election/collisions.c
// gives the verdict on the message, and beacon_recv_handle() applies it.
//
// A history repairs the ring of a node that has missed beacons (F3). On the ring [b a]:
//
//   history   new ring
//   [c b a]   [c b a]     the regular case: c follows b
//   [d c b]   [d c b a]   this node has missed the beacon of c
//   [c]       [c b a]     a lone beacon adds only its sender
//   [y x]     [y x b a]   a history that lacks the head goes in front of the old ring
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

// --- Changing the ring ---------------------------------------------------------------------------

static uint32_t ring_size(const struct engine *e)
{
    return (uint32_t)params_ring_size(&e->params);
}

// Marks the nodes of the history as seen, and adds the unknown ones to the node table.
static void intern_history(struct engine *e, struct received_turn *received)
{
    struct ring *history = &received->history;

    // Adding one name may evict another and reuse its id, so all names are then looked up again.
    bool has_unknown = ring_find(history, NODE_UNKNOWN) >= 0;
    for (uint32_t i = 0; i < history->count; i++) {
        if (has_unknown) {
            history->ids[i] = node_cache_intern(e, received->message->history.names[i]);
        } else {
            node_cache_touch(e, history->ids[i]);
        }
    }
    received->sender = history->ids[0];
    received->predecessor = ring_at(history, 1);
}

// Makes the node the head (rule F1), and saves what undo_turn() needs.
static void move_to_front(struct engine *e, node_id id)
{
    e->turn.previous_ring = e->turn.ring;
    schedule_save_entry(e);

    schedule_note_entry(e, id, ring_find(&e->turn.ring, id) >= 0);
    ring_move_to_front(&e->turn.ring, id, ring_size(e));
}

// Takes back the head's turn, whose beacon has lost a collision (rule F2).
static void undo_turn(struct engine *e)
{
    e->turn.ring = e->turn.previous_ring;
    schedule_restore_entry(e);
}

// Makes the history the ring, and fills it up from the old ring (rule F3).
static void adopt_history(struct engine *e, const struct received_turn *received)
{
    struct ring old_ring = e->turn.ring;
    e->turn.ring = received->history;
    ring_truncate(&e->turn.ring, ring_size(e));
    ring_fill(&e->turn.ring, &old_ring, ring_size(e));
    schedule_assume_entry(e, received->sender);

    // If the new head loses a collision, undo_turn() removes only that head from the adopted ring.
    struct ring *previous = &e->turn.previous_ring;
    previous->count = e->turn.ring.count - 1;
    memcpy(previous->ids, e->turn.ring.ids + 1, previous->count * sizeof *previous->ids);
}

// --- Beginning a turn ----------------------------------------------------------------------------

// Whether the message of this step is fresh. After a stall, it may have waited in a queue (J4).
static bool is_read_promptly(const struct engine *e)
{
    return e->now_ns >= e->suspend.backlog_until_ns;
}

// Stores what later beacons are compared with, and starts the head's pending gap.
static void record_head(struct engine *e, const struct received_turn *received)
{
    struct head *head = &e->turn.head;
    head->by_beacon = received->by_beacon;
    head->is_lone = received->is_lone;
    head->was_read_promptly = received->by_beacon && is_read_promptly(e);
    head->is_repeat = false;
    head->contents = message_content_hash(received->message);
    store_value(&head->value, received->message->value);

    e->turn.pending_end_ns = e->now_ns + e->params.gap_ns;
}

// Starts the turn of the ring's new head. `is_new_slot` is false for the winner of a collision,
// which takes the loser's slot.
static void start_turn(struct engine *e, bool is_new_slot, struct effects *fx)
{
    e->turn.head.follower = NODE_ABSENT;
    if (is_new_slot) {
        // If the turn is late, the nodes that were scheduled before it may be dead (rules H4, E1).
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
    hist_send_cancel(e); // a scheduled `hist` was about the old turn
    index_turn_begins(e, fx);
}

// Begins the sender's turn, and updates the ring from its history (rule F3).
static void follow_history(struct engine *e, struct received_turn *received, bool is_new_slot,
                           struct effects *fx)
{
    // Each name ahead of this node's head in the history stands for one turn since.
    int turns = ring_find(&received->history, ring_at(&e->turn.ring, 0));
    intern_history(e, received);

    if (turns > 1) {
        schedule_missed_turns(e);
        for (int i = turns - 1; i >= 0; i--) {
            move_to_front(e, received->history.ids[i]);
        }
    } else if (turns >= 0 || received->is_lone) {
        move_to_front(e, received->sender);
    } else {
        adopt_history(e, received);
    }
    record_head(e, received);
    start_turn(e, is_new_slot, fx);
}

// Begins the sender's turn with its history as the ring. Nothing of the old ring remains.
static void replace_ring(struct engine *e, struct received_turn *received, struct effects *fx)
{
    intern_history(e, received);
    e->turn.ring.count = 0;
    adopt_history(e, received);
    record_head(e, received);
    start_turn(e, true, fx);
}

// Begins another turn of the head (rule F4).
static void repeat_turn(struct engine *e, const struct received_turn *received, struct effects *fx)
{
    move_to_front(e, received->sender);
    record_head(e, received);
    e->turn.head.is_repeat = true;
    start_turn(e, true, fx);
}

// Restarts the timers of the head's turn at a copy of its beacon (rule F4).
static void handle_duplicate(struct engine *e, const struct received_turn *received,
                             struct effects *fx)
{
    struct head *head = &e->turn.head;
    bool was_known_by_hist = !head->by_beacon;

    head->learned_ns = e->now_ns;
    head->by_beacon = true;
    // The head must publish a member list in its turn. This node waits for that list only once it
    // has the head's own beacon (rule S2).
    if (was_known_by_hist) {
        index_turn_begins(e, fx);
    }
    head->was_read_promptly = is_read_promptly(e);
    head->contents = message_content_hash(received->message);
}

void beacon_recv_begin_own_turn(struct engine *e, struct effects *fx)
{
    struct head *head = &e->turn.head;
    head->is_repeat = head_is_me(e);
    head->by_beacon = head->was_read_promptly = true;
    store_value(&head->value, offered_value(e));
    e->turn.pending_end_ns = NEVER; // own_turn.c times this node's own pending gap

    move_to_front(e, SELF);
    start_turn(e, true, fx);
}

void beacon_recv_own_beacon_sent(struct engine *e)
{
    e->turn.head.is_lone = e->beacons.last.is_lone;
}

// --- One-way nodes (rule F6) ---------------------------------------------------------------------

// Stores the evidence by which election/one_way.c judges the sender's next beacon.
static void note_beacon(struct engine *e, node_id id, bool is_early)
{
    struct node *sender = nodes_get(&e->nodes, id);
    // Within a gap, the beacon may be the network's copy of the last one.
    if (e->now_ns - sender->beacon_ns < e->params.gap_ns) {
        return;
    }
    sender->beacon_ns = e->now_ns;
    sender->is_early = is_early;
    // A node that is not ready does not keep the sender from being alone (D2), so its `vers` is no
    // evidence.
    sender->vers_sent_ns = is_ready(e) ? e->vers.last_vers_ns : LONG_AGO_NS;
}

// Treats a node that has proved to be one-way as gone.
static void mark_one_way(struct engine *e, node_id id, struct effects *fx)
{
    failure_detector_one_way(e, id, fx);
    if (ring_at(&e->turn.ring, 0) == id) {
        handover_start(e, true);
    }
}

static void clear_one_way(struct engine *e, node_id id, struct effects *fx)
{
    struct node *node = nodes_get(&e->nodes, id);
    if (node->one_way_ns != 0) {
        node->one_way_ns = 0;
        failure_detector_receives_again(e, id, fx);
    }
}

void beacon_recv_note_init(struct engine *e, node_id id, struct effects *fx)
{
    // The evidence was about the node's previous process or connection.
    clear_one_way(e, id, fx);
    struct node *node = nodes_get(&e->nodes, id);
    node->joined_ns = e->now_ns;
    node->is_early = false;
}

void beacon_recv_note_vers(struct engine *e, node_id id, struct effects *fx)
{
    // A one-way node normally shows its recovery by a beacon. If it has sent none for a period, a
    // `vers` suffices, because a node without beacons cannot become a second turn holder.
    if (e->now_ns - nodes_get(&e->nodes, id)->one_way_ns > beacon_period_ns(e)) {
        clear_one_way(e, id, fx);
    }
}

// --- Applying a verdict --------------------------------------------------------------------------

// Returns the log's note for a verdict other than HIST_IGNORED. A note about a collision takes the
// view of the head, so it is the opposite of the received beacon's result.
static enum note note_of(const struct turn_verdict *verdict)
{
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
    if (verdict->becomes_one_way) {
        return NOTE_SEND_ONLY;
    }
    if (verdict->is_on_schedule && verdict->type != BEACON_LOSES_COLLISION) {
        return NOTE_ON_SCHEDULE;
    }
    return notes[verdict->type];
}

// Ends as much of this node's own turn as the verdict demands (rule Y1).
static void yield_turn(struct engine *e, const struct received_turn *received,
                       const struct turn_verdict *verdict, struct effects *fx)
{
    if (verdict->ends_hold) {
        own_turn_end_hold(e, UNTAG_HANDOVER, fx);
    }
    if (!verdict->yields) {
        return;
    }

    // The application learns whether a rival has beaten this node (`detag`), or the next turn has
    // merely begun early (`untag`).
    bool is_beaten = verdict->is_merge || verdict->type == BEACON_WINS_COLLISION ||
                     verdict->type == HIST_ADOPTED;
    if (is_beaten) {
        own_turn_lose(e, received->message->history.names[0], fx);
    } else {
        own_turn_give_up(e, UNTAG_HANDOVER, fx);
    }
}

static void update_ring(struct engine *e, struct received_turn *received,
                        const struct turn_verdict *verdict, struct effects *fx)
{
    switch (verdict->type) {
    case BEACON_DUPLICATE:
        handle_duplicate(e, received, fx);
        break;
    case BEACON_REPEAT_TURN:
        // A head that believes it is alone would keep the turn for ever (rule D2).
        if (verdict->is_early) {
            vers_introduce_to_lone_head(e);
        }
        repeat_turn(e, received, fx);
        break;
    case BEACON_NEXT_TURN:
    case BEACON_MERGE:
        follow_history(e, received, true, fx);
        break;
    case BEACON_LOSES_COLLISION:
        // The loser may have missed this node's beacon, and would then hold the turn too (F2).
        if (head_is_me(e) && e->self.enabled) {
            hist_send_now(e, fx);
        }
        break;
    case BEACON_WINS_COLLISION:
        undo_turn(e);
        follow_history(e, received, false, fx);
        break;
    case BEACON_ONE_WAY:
        nodes_get(&e->nodes, received->sender)->one_way_ns = e->now_ns;
        if (verdict->becomes_one_way) {
            mark_one_way(e, received->sender, fx);
        }
        break;
    case BEACON_NO_VALUE:
    case HIST_IGNORED:
        break;
    case HIST_ADOPTED:
        // The new head has a turn, so a report that it is gone is out of date.
        failure_detector_refuted(e, received->sender, fx);
        replace_ring(e, received, fx);
        break;
    }
}

// Reports that two partitions have met (rule F3). `old_ring` and `old_value` are this side's ring
// and its head's value from before the message.
static void report_merge(struct engine *e, const struct received_turn *received,
                         const struct ring *old_ring, const struct stored_value *old_value,
                         struct effects *fx)
{
    // Only a node that has been taking turns can have work to merge.
    if (!is_ready(e) || ring_find(old_ring, SELF) < 0) {
        return;
    }

    bool is_replaced = head_id(e) != old_ring->ids[0];
    if (turn_events_recover(e, received->message, old_ring, is_replaced, fx)) {
        vers_introduce_again(e); // the other side may not know this node (rule M1)
    }
    // The side whose beacon has prevailed learns of the partition only from a `hist`.
    if (is_replaced && received->by_beacon) {
        hist_send_schedule_after_merge(e, old_ring, old_value);
    }
}

static void apply_verdict(struct engine *e, struct received_turn *received,
                          const struct turn_verdict *verdict, struct effects *fx)
{
    struct ring old_ring = e->turn.ring;
    struct stored_value old_value;
    store_value(&old_value, head_value(e));

    if (verdict->type != HIST_IGNORED) {
        emit_note(fx, note_of(verdict), received->message->history.names[0]);
    }
    yield_turn(e, received, verdict, fx);
    update_ring(e, received, verdict, fx);
    if (verdict->is_merge) {
        report_merge(e, received, &old_ring, &old_value, fx);
    }
}

void beacon_recv_handle(struct engine *e, const struct message *message, struct effects *fx)
{
    struct received_turn received;
    collisions_read_history(e, message, &received);

    struct turn_verdict verdict;
    if (received.by_beacon) {
        verdict = collisions_classify_beacon(e, &received);
        note_beacon(e, received.sender, verdict.is_early);
    } else {
        verdict = collisions_classify_hist(e, &received);
        hist_send_note_received(e, message);
    }
    apply_verdict(e, &received, &verdict, fx);

    // Any beacon that does not count as one-way shows that its sender receives (rule F6).
    if (received.by_beacon && verdict.type != BEACON_ONE_WAY) {
        clear_one_way(e, received.sender, fx);
        minimum_waits_note_beacon(e, &received);
    }
}

void beacon_recv_adopt_ring(struct engine *e, const struct message *message, struct effects *fx)
{
    struct received_turn received;
    collisions_read_history(e, message, &received);

    // A `hist` is about a slot that began before the others knew this node, so they do not expect
    // it in that slot (rule E1).
    if (!received.by_beacon) {
        schedule_self_joined(e, e->turn.slot + 1);
    }
    replace_ring(e, &received, fx);
    if (received.by_beacon) {
        note_beacon(e, received.sender, false);
        minimum_waits_note_beacon(e, &received);
    }
}

// --- Other inputs --------------------------------------------------------------------------------

void beacon_recv_note_follower(struct engine *e, const struct message *message)
{
    if (name_is_none(message->follows)) {
        return;
    }
    if (nodes_find(&e->nodes, message->follows) == ring_at(&e->turn.ring, 0)) {
        e->turn.head.follower = nodes_find(&e->nodes, message->node);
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
