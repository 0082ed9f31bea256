// SPDX-License-Identifier: MIT
#include "own_turn.h"

#include "core/base/effects.h"
#include "core/base/lease_query.h"
#include "core/base/predicates.h"
#include "turn_events.h"

#include <assert.h>

void own_turn_init(struct engine *e)
{
    e->own_turn.hold_end_ns = e->own_turn.pending_end_ns = e->own_turn.request_ack_ns =
        e->own_turn.awake_ns = NEVER;
}

static void set_state(struct engine *e, enum own_turn_state state)
{
    e->own_turn.state = state;
    if (!turn_is_pending(e)) {
        e->own_turn.pending_end_ns = NEVER;
        e->own_turn.may_inherit = e->own_turn.is_successor = false;
    }
    if (!holds_turn(e)) {
        e->own_turn.hold_end_ns = e->own_turn.awake_ns = NEVER;
    }
    if (state == OWN_TURN_IDLE) {
        e->own_turn.request_ack_ns = NEVER;
    }
}

// Whether the transport has acknowledged this node's leadership announcement, or a later packet
// (rule J3). An earlier packet is not enough, because the connection may have failed since.
static bool beacon_is_acked(const struct engine *e)
{
    return e->config.lease_ns == 0 || e->own_turn.acked_ns >= e->turn.head.learned_ns;
}

// Whether this node needs no further keepalive acknowledgement, because its turn as leader ends
// before the keepalive would time out. Never true while it holds the steady leader's lease.
static bool keepalive_suffices(const struct engine *e)
{
    return e->own_turn.state == OWN_TURN_HOLDING && !holds_lease(e) &&
           e->own_turn.hold_end_ns <= e->own_turn.acked_ns + e->config.lease_ns;
}

// Returns when to request the next keepalive acknowledgement. That is as late as possible, to save
// power on small devices, but normally leaves at least the maximum latency for the response.
static int64_t next_ack_request_ns(const struct engine *e)
{
    int64_t lease_ns = e->config.lease_ns;
    int64_t spare_ns = e->params.gap_ns > lease_ns / 4 ? e->params.gap_ns : lease_ns / 4;
    if (lease_ns == 0 || keepalive_suffices(e)) {
        return NEVER;
    }
    return e->own_turn.acked_ns + lease_ns - (spare_ns < lease_ns / 2 ? spare_ns : lease_ns / 2);
}

void own_turn_link_up(struct engine *e)
{
    e->own_turn.acked_ns = e->now_ns;
    e->own_turn.is_late = false;
}

void own_turn_await_ack(struct engine *e)
{
    e->own_turn.sent_ns = e->now_ns;
}

bool own_turn_acked(struct engine *e, int64_t sent_ns)
{
    bool was_slow = link_is_slow(e);
    if (sent_ns >= e->own_turn.acked_ns) {
        e->own_turn.acked_ns = sent_ns;
        e->own_turn.is_late = e->config.lease_ns > 0 && e->now_ns - sent_ns > e->params.gap_ns;
    }
    if (e->own_turn.request_ack_ns != NEVER) {
        e->own_turn.request_ack_ns = next_ack_request_ns(e);
    }
    return was_slow && !link_is_slow(e);
}

int64_t own_turn_probe_ns(const struct engine *e)
{
    return !link_is_slow(e)             ? NEVER
           : link_ack_is_outstanding(e) ? e->own_turn.sent_ns + 2 * e->params.gap_ns
                                        : e->now_ns;
}

// Requests an acknowledgement to test whether a slow connection has recovered (rule J6). This adds
// no traffic for other nodes.
static void probe_slow_link(struct engine *e, struct effects *fx)
{
    if (e->now_ns >= own_turn_probe_ns(e)) {
        emit_ack_request(fx);
        own_turn_await_ack(e);
        e->own_turn.is_late = true;
    }
}

// Requests keepalive acknowledgements while this node is the turn holder or the steady leader, to
// check that its messages still get through (rule J3).
void own_turn_request_ack_due(struct engine *e, struct effects *fx)
{
    probe_slow_link(e, fx);
    bool renews = holds_lease(e) && is_linked(e);
    if (renews && e->own_turn.request_ack_ns == NEVER) {
        e->own_turn.request_ack_ns = next_ack_request_ns(e);
    } else if (!renews && e->own_turn.state == OWN_TURN_IDLE) {
        e->own_turn.request_ack_ns = NEVER;
    }
    if (e->now_ns >= e->own_turn.request_ack_ns) {
        emit_ack_request(fx);
        e->own_turn.request_ack_ns = e->now_ns + e->config.lease_ns / 4;
    }
}

int64_t own_turn_keepalive_end_ns(const struct engine *e)
{
    bool leads = holds_turn(e) || lease_needs_acks(e);
    return e->config.lease_ns > 0 && leads ? e->own_turn.acked_ns + e->config.lease_ns : NEVER;
}

void own_turn_start_pending(struct engine *e, bool may_inherit)
{
    assert(!turn_is_pending(e));
    set_state(e, holds_turn(e) ? OWN_TURN_RENEWING : OWN_TURN_PENDING);
    e->own_turn.pending_end_ns = e->now_ns + e->params.gap_ns;
    e->own_turn.may_inherit = may_inherit;
}

void own_turn_become_successor(struct engine *e)
{
    if (e->own_turn.state == OWN_TURN_PENDING && e->own_turn.may_inherit &&
        !e->own_turn.is_successor) {
        e->own_turn.is_successor = true;
        e->own_turn.request_ack_ns = e->config.lease_ns > 0 ? e->now_ns : NEVER;
    }
}

static void emit_slot_event(struct engine *e, struct effects *fx, enum event_type type)
{
    struct event *event = emit_event(fx, type);
    event->slot = e->own_turn.hold_slot;
    event->until_ns = e->own_turn.hold_end_ns;
    event->value = head_value(e);
}

// Returns when this node's turn as leader ends.
static int64_t turn_end_ns(const struct engine *e)
{
    return e->turn.head.learned_ns + e->params.cycle_ns - params_slack_ns(&e->params);
}

// Returns when a timer should verify that this process has not been suspended (rule Y1). That is
// half the maximum latency before the next leader is due to announce itself, so that the timer may
// be slightly late.
static int64_t awake_ns(const struct engine *e)
{
    return e->beacons.last.at_ns + on_schedule_ns(e) - e->params.gap_ns / 2;
}

static void become_tagged(struct engine *e, struct effects *fx)
{
    bool renewed = e->own_turn.state == OWN_TURN_RENEWING;

    set_state(e, OWN_TURN_HOLDING);
    e->own_turn.hold_slot = e->turn.slot;
    e->own_turn.hold_end_ns = turn_end_ns(e);
    e->own_turn.awake_ns = awake_ns(e);
    e->own_turn.is_awake = false;
    e->own_turn.request_ack_ns = next_ack_request_ns(e);
    emit_slot_event(e, fx, renewed ? EVENT_RENEW : EVENT_TAG);
}

bool own_turn_may_inherit(const struct engine *e)
{
    return e->own_turn.state == OWN_TURN_PENDING && e->own_turn.is_successor &&
           !value_is_null(head_value(e)) && !ack_is_stale(e) && beacon_is_acked(e);
}

// Makes this node lead at once after a hand-over, to fill the time until its own turn starts. The
// two periods overlap slightly, so that a late timer does not interrupt its leadership.
void own_turn_inherit(struct engine *e, struct effects *fx)
{
    if (own_turn_may_inherit(e) && e->now_ns >= e->suspend.quiet_until_ns) {
        e->own_turn.state = OWN_TURN_RENEWING;
        e->own_turn.hold_slot = e->turn.slot;
        e->own_turn.hold_end_ns = e->own_turn.pending_end_ns + params_slack_ns(&e->params);
        emit_slot_event(e, fx, EVENT_TAG);
    }
}

bool own_turn_resolve(struct engine *e, struct effects *fx)
{
    bool tagged = false;
    if (!turn_is_pending(e) || e->now_ns < e->own_turn.pending_end_ns) {
        return false;
    }
    assert(head_is_me(e));
    if (e->now_ns < e->suspend.quiet_until_ns) {
        // Postpone the turn until queued messages are read (rule J4).
        e->own_turn.pending_end_ns = e->suspend.quiet_until_ns;
        return false;
    }
    if (value_is_null(head_value(e))) {
        own_turn_give_up(e, UNTAG_DISABLED, fx);
    } else if (e->now_ns >= turn_end_ns(e)) {
        // This node's time as leader ran out before it could start, because timers fired late or
        // the turn length was reduced.
        own_turn_give_up(e, UNTAG_END, fx);
    } else if (ack_is_stale(e) || !beacon_is_acked(e)) {
        emit_note(fx, NOTE_NO_ACK, NAME_NONE);
        own_turn_give_up(e, UNTAG_LEASE, fx);
    } else {
        become_tagged(e, fx);
        tagged = true;
    }
    turn_events_slot(e, holds_turn(e), fx);
    return tagged;
}

// Ends this node's current turn as leader, but not a next turn that it has already announced. That
// turn is then reported to the application as new leadership rather than as a renewal.
void own_turn_end_hold(struct engine *e, enum untag_reason reason, struct effects *fx)
{
    bool is_pending = turn_is_pending(e);
    int64_t pending_end_ns = e->own_turn.pending_end_ns;
    own_turn_give_up(e, reason, fx);
    if (is_pending) {
        set_state(e, OWN_TURN_PENDING);
        e->own_turn.pending_end_ns = pending_end_ns;
    }
}

void own_turn_expire(struct engine *e, struct effects *fx)
{
    if (!holds_turn(e)) {
        return;
    }
    if (ack_is_stale(e)) {
        own_turn_give_up(e, UNTAG_LEASE, fx);
    } else if (e->now_ns >= e->own_turn.hold_end_ns) {
        // If the timer fired much too late, another node may already lead. Tell the application
        // that leadership ended because the process was suspended.
        bool overslept = e->now_ns - e->own_turn.hold_end_ns > params_slack_ns(&e->params);
        own_turn_end_hold(e, overslept ? UNTAG_SUSPEND : UNTAG_END, fx);
    }
}

void own_turn_note_awake(struct engine *e)
{
    if (e->now_ns >= e->own_turn.awake_ns) {
        e->own_turn.is_awake = e->now_ns - e->own_turn.awake_ns < e->params.gap_ns / 2;
        e->own_turn.awake_ns = NEVER;
    }
}

void own_turn_give_up(struct engine *e, enum untag_reason reason, struct effects *fx)
{
    if (holds_turn(e)) {
        struct event *event = emit_event(fx, EVENT_UNTAG);
        event->slot = e->own_turn.hold_slot;
        event->reason = reason;
    }
    set_state(e, OWN_TURN_IDLE);
}

void own_turn_lose(struct engine *e, struct name by, struct effects *fx)
{
    if (holds_turn(e)) {
        struct event *event = emit_event(fx, EVENT_DETAG);
        event->slot = e->own_turn.hold_slot;
        event->who = by;
    }
    set_state(e, OWN_TURN_IDLE);
}

// Steps down because another node has sent notice that it replaces this leader early. This node may
// still be leading if the notice was overtaken by that node's leadership announcement, which then
// looked like a regular change of leader (rule Y1).
void own_turn_superseded(struct engine *e, struct effects *fx)
{
    if (holds_turn(e)) {
        own_turn_end_hold(e, UNTAG_HANDOVER, fx);
    }
}

void own_turn_forget_pending(struct engine *e, struct effects *fx)
{
    bool is_over =
        e->now_ns >= e->own_turn.hold_end_ns || ack_is_stale(e) || e->own_turn.is_successor;
    if (holds_turn(e) && is_over) {
        own_turn_give_up(e, UNTAG_SUSPEND, fx);
    } else if (turn_is_pending(e)) {
        int64_t end_ns = e->own_turn.hold_end_ns;
        set_state(e, holds_turn(e) ? OWN_TURN_HOLDING : OWN_TURN_IDLE);
        e->own_turn.hold_end_ns = end_ns;
    }
}

// Ends this node's turn as leader sooner after the configured turn length was reduced, because the
// other nodes now expect that.
void own_turn_shorten(struct engine *e)
{
    if (holds_turn(e)) {
        e->own_turn.hold_end_ns = earlier(e->own_turn.hold_end_ns, turn_end_ns(e));
        if (e->own_turn.awake_ns != NEVER) {
            e->own_turn.awake_ns = later(e->now_ns, awake_ns(e));
        }
    }
}
