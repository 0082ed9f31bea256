// SPDX-License-Identifier: MIT
// Decides when another node joins the group and when it leaves (rules H1, H4), and keeps what is
// known of each node: whether it is alive, whether it is ready, and which process it is.
//
// A node joins at its first message, or when the transport reports it as present. It leaves when
// it sends `left`, when the transport reports it as gone, as a broker does with a will, or when it
// has been silent for too long. Reports may be late or wrong, so a later message overrules them.
// With a gap of 1.5 s:
//
//   10.0 s   The broker reports that b is gone, and b leaves.
//   10.4 s   A beacon of b arrives. It may have been sent before the report, so b stays gone.
//   12.0 s   Another message of b arrives. The report was wrong, and b joins again.
//
// A process is identified by its random nonce, here called its "incarnation". silence.c and
// doubt.c ask most silent members before they leave.
#include "failure_detector.h"

#include "absence.h"
#include "core/base/effects.h"
#include "core/base/predicates.h"
#include "core/election/handover.h"
#include "core/election/hist_send.h"
#include "core/election/minimum_waits.h"
#include "core/election/schedule.h"
#include "drain.h"
#include "node_cache.h"
#include "preference.h"
#include "ranks.h"

void failure_detector_init(struct engine *e)
{
    struct node *self = nodes_get(&e->nodes, SELF);
    self->is_actord = self->heard = true;
}

// --- The events `join` and `leave` ---------------------------------------------------------------

static void join_member(struct engine *e, node_id id, struct effects *fx)
{
    struct node *node = nodes_get(&e->nodes, id);
    if (node->member || node->one_way_ns != 0 || id == SELF) {
        return;
    }
    struct event *event = emit_event(fx, EVENT_JOIN);
    event->who = nodes_name(&e->nodes, id);
    event->member_reason = node->was_member ? MEMBER_RETURNED : MEMBER_NEW;
    node->member = node->was_member = true;
#if CORE_HAS_LEASE
    event->is_tentative = node->is_leave_tentative;
    node->is_leave_tentative = false;
#endif
}

// The leave of a leader whose lease has timed out is "tentative", until that leader has been asked
// without a response, or its end is known otherwise (rule H6).
static void confirm_leave(struct engine *e, node_id id, enum member_reason reason,
                          struct effects *fx)
{
    struct node *node = nodes_get(&e->nodes, id);
    if (CORE_HAS_LEASE && node->is_leave_tentative) {
        struct event *event = emit_event(fx, EVENT_LEAVE_CONFIRMED);
        event->who = nodes_name(&e->nodes, id);
        event->member_reason = reason;
        node->is_leave_tentative = false;
    }
}

static void leave_member(struct engine *e, node_id id, enum member_reason reason,
                         struct effects *fx)
{
    struct node *node = nodes_get(&e->nodes, id);
    if (!node->member) {
        confirm_leave(e, id, reason, fx);
        return;
    }
    struct event *event = emit_event(fx, EVENT_LEAVE);
    event->who = nodes_name(&e->nodes, id);
    event->member_reason = reason;
    node->member = false;
#if CORE_HAS_LEASE
    event->is_tentative = node->is_leave_tentative;
    node->is_suspect = false;
#endif
    if (CORE_HAS_PRESENCE && e->config.misses_crashes) {
        node->is_end_reported = true;
    }
}

// --- Reports that a node is gone or present (rule H1) --------------------------------------------

// Whether `incarnation` belongs to a different process than the known one. 0 stands for an unknown
// process.
static bool is_other_process(const struct node *node, uint64_t incarnation)
{
    return incarnation != 0 && node->incarnation != 0 && node->incarnation != incarnation;
}

// A new process has yet to show that it can respond. Its start confirms a tentative leave of the
// previous process (rule H6).
static void note_start(struct engine *e, node_id id, struct effects *fx)
{
    if (CORE_HAS_LEASE) {
        nodes_get(&e->nodes, id)->can_respond = false;
        confirm_leave(e, id, MEMBER_EXPIRED, fx);
    }
}

// Makes a silent member a suspect if it can respond to questions. Returns whether the node is being
// asked, and so leaves only if it does not respond (rule H6).
static bool ask_first(struct engine *e, struct node *node)
{
#if CORE_HAS_LEASE
    if (node->member && node->can_respond && !node->is_suspect) {
        node->is_suspect = true;
        e->suspicions++;
    }
#else
    (void)e;
#endif
    return CORE_HAS_LEASE && (node->is_suspect || node->is_leave_tentative);
}

// Whether the member has sent `left`, and so has stopped its work, even if it has failed (rule J2).
static bool is_announced(enum member_reason reason)
{
    return reason == MEMBER_LEFT || reason == MEMBER_FAILED;
}

// In a minimal group, a member without turns sends nothing for hours (rule S10).
static bool may_be_long_silent(const struct engine *e, const struct node *node)
{
    if (!CORE_HAS_PRESENCE || !e->config.is_minimal) {
        return false;
    }
    return node->member && node->ready != READY_YES;
}

static void mark_gone(struct engine *e, node_id id, enum member_reason reason, struct effects *fx)
{
    struct node *node = nodes_get(&e->nodes, id);
    // Such a member would be forgotten at once, and would then return as a new member.
    if (may_be_long_silent(e, node)) {
        node_cache_touch(e, id);
    }
    if (!node->gone) {
        node->gone = true;
        node->gone_ns = e->now_ns;
    }
    node->stays_in_rotation = false;
    if (is_announced(reason)) {
        node->has_left = true;
    }

    // A member that has announced its absence stays a member (rule S5).
    if (!absence_begins(e, id)) {
        leave_member(e, id, reason, fx);
    }
    ranks_update_and_invalidate(e, id, fx);
}

// Marks the node as gone and no longer present. If it has the turn, that ends early (rule H2).
static void note_gone(struct engine *e, node_id id, enum member_reason reason, struct effects *fx)
{
    nodes_get(&e->nodes, id)->present = false;
    mark_gone(e, id, reason, fx);
    if (ring_at(&e->turn.ring, 0) == id) {
        handover_start(e, is_announced(reason));
    }
}

void failure_detector_gone(struct engine *e, const struct peer *peer, struct effects *fx)
{
    node_id id = nodes_find(&e->nodes, peer->name);
    if (id == NODE_UNKNOWN || id == SELF) {
        return;
    }
    // The report is about another process of that name.
    if (is_other_process(nodes_get(&e->nodes, id), peer->incarnation)) {
        return;
    }

    note_gone(e, id, MEMBER_LOST, fx);
#if CORE_HAS_LEASE
    // On Serf, nothing would report the node's return if only its Serf agent has failed. A new
    // count makes silence.c look for nodes to ask (rule H6).
    if (e->config.misses_crashes) {
        e->suspicions++;
    }
#endif
}

// Marks the node as alive, overriding earlier reports.
static void mark_alive(struct engine *e, node_id id, struct effects *fx)
{
    struct node *node = nodes_get(&e->nodes, id);
    if (node->gone) {
        if (ring_at(&e->turn.ring, 0) == id) {
            handover_stop(e); // its turn goes on after all (rule H2)
        }
        drain_returned(e, id);
    }

    node->gone = node->has_left = node->is_suspect = false;
    ranks_readmit(e, id);
    absence_ends(e, id);
    join_member(e, id, fx);
    ranks_update_and_invalidate(e, id, fx);
}

void failure_detector_refuted(struct engine *e, node_id id, struct effects *fx)
{
    if (id != NODE_UNKNOWN && nodes_get(&e->nodes, id)->gone) {
        mark_alive(e, id, fx);
    }
}

void failure_detector_one_way(struct engine *e, node_id id, struct effects *fx)
{
    emit_event(fx, EVENT_SEND_ONLY)->who = nodes_name(&e->nodes, id);
    leave_member(e, id, MEMBER_SEND_ONLY, fx);
    ranks_update_and_invalidate(e, id, fx);
}

void failure_detector_receives_again(struct engine *e, node_id id, struct effects *fx)
{
    if (!nodes_get(&e->nodes, id)->gone) {
        join_member(e, id, fx);
    }
    ranks_update_and_invalidate(e, id, fx);
}

// If a node returns after being gone for more than two gaps, the node that has the turn sends its
// ring in a `hist`, because the returned node may have been in another partition (rule H3).
static void send_ring_to_returned(struct engine *e, const struct node *node, struct effects *fx)
{
    // The profile `minimal` saves that message on a broker, the transport with unreliable records.
    // A node that returns to a broker sends `init`, which brings it the ring anyway (rule S9).
    if (CORE_HAS_PRESENCE && e->config.is_minimal && e->config.has_unreliable_records) {
        return;
    }
    bool was_gone_long = node->gone && e->now_ns - node->gone_ns > 2 * e->params.gap_ns;
    if (was_gone_long && e->own_turn.state != OWN_TURN_IDLE) {
        hist_send_now(e, fx);
    }
}

void failure_detector_present(struct engine *e, const struct peer *peer, struct effects *fx)
{
    node_id id = node_cache_intern(e, peer->name);
    if (id == SELF) {
        return;
    }
    struct node *node = nodes_get(&e->nodes, id);
    send_ring_to_returned(e, node, fx);
    if (is_other_process(node, peer->incarnation)) {
        node->heard = false;
        note_start(e, id, fx);
    }
    node->present = true;
    node->incarnation = peer->incarnation;
    mark_alive(e, id, fx);
}

// --- What a message shows about its sender -------------------------------------------------------

// Returns whether a message shows the return of a process that has only just gone (rule H1).
static bool note_return(const struct engine *e, struct node *node, const struct message *m)
{
    bool has_left_on_serf = CORE_HAS_PRESENCE && e->config.misses_crashes && node->has_left;
    if (!has_left_on_serf) {
        return m->type == MESSAGE_INIT;
    }

    // Gossip may deliver an `init` after the `left` of its process. A return therefore takes an
    // `init` and a `vers`, in either order. The first of them leaves its time for the second: an
    // `init` in `joined_ns` (beacon_recv.c), and a `vers` in `last_message_ns`.
    if (m->type == MESSAGE_VERS) {
        node->last_message_ns = e->now_ns;
        return node->joined_ns > node->gone_ns;
    }
    return m->type == MESSAGE_INIT && node->last_message_ns > node->gone_ns;
}

// Whether the message only shows that its sender is alive, as a response to a question does. Such a
// message does not set `heard`, which would make the schedule expect turns from the sender. The
// sender may not be ready, and the `vers` that announces this may have been lost (rule H6).
static bool is_bare_response(const struct message *m)
{
#if CORE_HAS_LEASE
    // A disabled voter sends a `vers` before its first vote (rule U2).
    if (message_is_vote(m)) {
        return false;
    }
    return m->type == MESSAGE_RELEASE && m->epoch == 0 && m->lease.next_ms == 0;
#else
    (void)m;
    return false;
#endif
}

// Whether the message may have been sent before its sender was reported as gone, and so does not
// show that the sender is alive (rule H1).
static bool was_in_flight(const struct engine *e, struct node *node, const struct message *m)
{
    // The report was not about the process that has sent the message.
    if (!node->gone || is_other_process(node, m->nonce)) {
        return false;
    }
    // No message takes a gap or longer.
    if (e->now_ns - node->gone_ns >= e->params.gap_ns) {
        return false;
    }
    return !note_return(e, node, m);
}

// Records what kind of node the sender is. Even a delayed message shows that.
static void note_kind(struct engine *e, node_id id, const struct message *m)
{
    struct node *node = nodes_get(&e->nodes, id);
    if (!is_bare_response(m)) {
        node->heard = true;
    }
    if (message_is_lease_type(m->type)) {
        node->is_actord = true;
        node->timed_out = false;
    } else if (m->type == MESSAGE_VERS) {
        node->is_actord = true;
        node->rules = m->rules;
        if (CORE_HAS_PRESENCE && e->config.is_minimal) {
            node->needs_lists = !m->minimal;
        }
    }
}

// On Serf, a new process may be the first sign that the old one has crashed. The member then leaves
// before it joins again, unless it has already left or is away (rule H4).
static void report_unnoticed_crash(struct engine *e, node_id id, uint64_t nonce, struct effects *fx)
{
    struct node *node = nodes_get(&e->nodes, id);
    if (is_other_process(node, nonce) && !node->is_end_reported && !node->is_away) {
        leave_member(e, id, MEMBER_LOST, fx);
    }
    node->is_end_reported = false;
}

// Marks the sender of a message as alive, unless the message was in flight.
static void note_alive(struct engine *e, node_id id, const struct message *m, struct effects *fx)
{
    struct node *node = nodes_get(&e->nodes, id);
    note_kind(e, id, m);
    if (was_in_flight(e, node, m)) {
        return;
    }

    if (CORE_HAS_PRESENCE && e->config.misses_crashes && m->nonce != 0) {
        report_unnoticed_crash(e, id, m->nonce, fx);
    }
    if (m->type == MESSAGE_INIT || is_other_process(node, m->nonce)) {
        note_start(e, id, fx);
    }
    if (message_is_lease_type(m->type)) {
        node->can_respond = true;
    }
    node->last_message_ns = e->now_ns;
    if (m->nonce != 0) {
        node->incarnation = m->nonce;
    }

    // A `vers` announces or cancels an absence, and any other message ends one (rule S5).
    if (m->type == MESSAGE_VERS) {
        absence_received(e, id, m->away_s);
    } else if (node->is_away) {
        absence_received(e, id, 0);
    }
    mark_alive(e, id, fx);
}

// Records whether a node is ready, according to the message.
static void note_readiness(struct engine *e, node_id id, const struct message *m)
{
    struct node *node = nodes_get(&e->nodes, id);
    if (m->type == MESSAGE_PING || m->type == MESSAGE_HIST) {
        node->ready = value_is_null(m->value) ? READY_NO : READY_YES;
    } else if (m->type == MESSAGE_VERS && m->unready) {
        // The node has to show again that it can respond. Until then, it must not be asked while
        // it is not ready (rule H6).
        if (CORE_HAS_LEASE && node->ready != READY_NO) {
            node->can_respond = false;
        }
        node->ready = READY_NO;
    } else if (node->ready == READY_NO && (m->type == MESSAGE_VERS || !node->is_actord)) {
        // The node has restarted or is ready again. An actord node's `init` does not count here,
        // because it may arrive after the `vers` that was sent with it.
        node->ready = READY_UNKNOWN;
    }
}

void failure_detector_note_sender(struct engine *e, const struct message *m, struct effects *fx)
{
    // A `hist` does not name its sender, and only shows whether its head is ready.
    bool is_hist = m->type == MESSAGE_HIST;
    node_id id = node_cache_intern(e, is_hist ? m->history.names[0] : m->node);
    const struct node *node = nodes_get(&e->nodes, id);
    bool was_ready_head = node->ready != READY_NO && ring_at(&e->turn.ring, 0) == id;
    bool is_new = !node->heard || m->type == MESSAGE_INIT;
    note_readiness(e, id, m);
    if (is_hist) {
        return;
    }

    // The head is no longer ready, so its turn has ended and another node may take over (rules J2,
    // H2).
    if (was_ready_head && m->type == MESSAGE_VERS && m->unready) {
        handover_start(e, true);
    }
    note_alive(e, id, m, fx);
    schedule_note_message(e, id, is_new);
    if (m->type == MESSAGE_VERS) {
        preference_received(e, id, m->preference);
    }
    ranks_update_and_invalidate(e, id, fx);
}

bool failure_detector_left(struct engine *e, const struct message *m, struct effects *fx)
{
    node_id id = nodes_find(&e->nodes, m->node);
    // A delayed `left` of an earlier process must not remove the present one.
    if (id == NODE_UNKNOWN || is_other_process(nodes_get(&e->nodes, id), m->nonce)) {
        return false;
    }

    absence_received(e, id, m->away_s);
    bool drained = drain_left(e, id);
    note_gone(e, id, m->failed ? MEMBER_FAILED : MEMBER_LEFT, fx);
    return drained;
}

// --- Silent nodes (rule H4) ----------------------------------------------------------------------

void failure_detector_expired(struct engine *e, node_id id, struct effects *fx)
{
    note_gone(e, id, MEMBER_EXPIRED, fx);
}

// Marks a node as gone because it has been silent for too long. `gone_ns` is backdated by a gap,
// because was_in_flight() would otherwise dismiss the node's next message as delayed (rule H1).
static void mark_expired(struct engine *e, node_id id, struct effects *fx)
{
    mark_gone(e, id, MEMBER_EXPIRED, fx);
    nodes_get(&e->nodes, id)->gone_ns = e->now_ns - e->params.gap_ns;
}

// The node keeps its turns. It may only be frozen, with applications that still rely on its current
// turn. Also, members that have not seen the timeout would otherwise disagree on the schedule.
void failure_detector_timed_out(struct engine *e, node_id id, struct effects *fx)
{
    struct node *node = nodes_get(&e->nodes, id);
    node->timed_out = true;
    mark_expired(e, id, fx);
    node->stays_in_rotation = true;
}

#if CORE_HAS_LEASE
void failure_detector_lease_ended(struct engine *e, node_id id, struct effects *fx)
{
    struct node *node = nodes_get(&e->nodes, id);
    node->is_leave_tentative = node->member && node->can_respond;
    failure_detector_timed_out(e, id, fx);
    if (node->member) {
        node->is_leave_tentative = false; // it has announced this absence (rule S5)
    }
    e->suspicions++;
}
#endif

void failure_detector_drop_record(struct engine *e, node_id id)
{
    nodes_get(&e->nodes, id)->present = false;
}

void failure_detector_vanished(struct engine *e, node_id id, struct effects *fx)
{
    failure_detector_drop_record(e, id);
    mark_expired(e, id, fx);
}

void failure_detector_view_received(struct engine *e, const struct message *view)
{
    // Only the turn holder identifies itself in a list, by its position in `turn` (rule S1).
    if (view->turn == 0) {
        return;
    }
    node_id sender = nodes_find(&e->nodes, view->members.names[view->turn - 1]);
    if (sender == NODE_UNKNOWN) {
        return;
    }

    struct node *node = nodes_get(&e->nodes, sender);
    node->timed_out = false;
    // A node's `vers` may be lost, or sent during a partition. Its list has the version too.
    node->rules = view->rules;
}

// Whether a transport reports the node as present, or may yet deliver its response to a question
// (rule H4).
static bool is_reported_present(const struct node *node)
{
#if CORE_HAS_LEASE
    bool is_in_doubt = node->doubt != DOUBT_NONE && node->doubt != DOUBT_CLOSED;
    if (is_in_doubt && node->last_message_ns <= node->doubted_alive_ns) {
        return true;
    }
#endif
    return node->present;
}

// Whether another listed member should have sent a message by now, if it were alive (rule D2).
static bool is_overdue(const struct engine *e, const struct node *node)
{
    // It has left already.
    if (!node->seen || node->gone) {
        return false;
    }
    // The transport will report its end, and a node that is not ready need not send anything.
    if (is_reported_present(node) || node->ready == READY_NO) {
        return false;
    }
    return e->now_ns - node->seen_ns > 2 * beacon_period_ns(e);
}

// Marks one long-silent member as gone while this node holds the turn and is alone. A dead member
// is normally detected when it misses its turns (rule E1), but a node that is alone renews its own
// turn before anyone can miss one.
static void expire_beside_lone_node(struct engine *e, struct effects *fx)
{
    if (!CORE_HAS_LEASE || !e->beacons.was_alone || e->own_turn.state != OWN_TURN_HOLDING) {
        return;
    }
    // Silence counts only while this node is connected.
    if (e->now_ns - e->join.listen_start_ns <= 2 * beacon_period_ns(e)) {
        return;
    }

    for (uint32_t i = 0; i < e->ranks.count; i++) {
        node_id id = e->ranks.ids[i];
        if (id == NODE_ABSENT || id == SELF) {
            continue;
        }
        struct node *node = nodes_get(&e->nodes, id);
        if (is_overdue(e, node) && !ask_first(e, node)) {
            mark_expired(e, id, fx);
            return;
        }
    }
}

void failure_detector_silent(struct engine *e, node_id id, struct effects *fx)
{
    struct node *node = nodes_get(&e->nodes, id);
    // The transport will report its end.
    if (is_reported_present(node)) {
        return;
    }
    // It has announced this absence (rule S5), or the questions of rule H6 decide.
    if (absence_begins(e, id) || ask_first(e, node)) {
        return;
    }
    leave_member(e, id, MEMBER_EXPIRED, fx);
    ranks_update_and_invalidate(e, id, fx);
}

void failure_detector_evict_stale(struct engine *e, struct effects *fx)
{
    expire_beside_lone_node(e, fx);
    node_id id = node_cache_oldest_stale(e);
    if (id == NODE_ABSENT) {
        return;
    }
    if (id == e->schedule.expected && id != SELF) {
        // Stop expecting this long-silent outsider to enter the ring. A head that is alone would
        // otherwise expect it forever, because it renews its own turn before the outsider can miss
        // one.
        schedule_expect_nobody(e);
    }
    if (id != SELF && !nodes_get(&e->nodes, id)->is_away) {
        // Report that the silent node has left, unless it is in a planned absence.
        failure_detector_silent(e, id, fx);
    }
    // In a small group, no other node may ever replace these references to a node that has left.
    const struct node *node = nodes_get(&e->nodes, id);
    if (CORE_HAS_PRESENCE && node->was_member && !node->member) {
        schedule_release(e, id);
        minimum_waits_release(e, id);
    }
    node_cache_evict_stale(e, id);
}
