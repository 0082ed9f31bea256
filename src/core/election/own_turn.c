// SPDX-License-Identifier: MIT
#include "own_turn.h"

#include "core/base/effects.h"
#include "core/base/lease_query.h"
#include "core/base/predicates.h"
#include "turn_events.h"

#include <assert.h>

void turn_lease_init(struct engine *e)
{
    e->turn_lease.tag_end_ns = e->turn_lease.pending_end_ns = e->turn_lease.request_ack_ns =
        e->turn_lease.awake_ns = NEVER;
}

static void set_state(struct engine *e, enum turn_lease_state state)
{
    e->turn_lease.state = state;
    if (!turn_is_pending(e)) {
        e->turn_lease.pending_end_ns = NEVER;
        e->turn_lease.may_inherit = e->turn_lease.is_successor = false;
    }
    if (!holds_tag(e)) {
        e->turn_lease.tag_end_ns = e->turn_lease.awake_ns = NEVER;
    }
    if (state == TURN_LEASE_NONE) {
        e->turn_lease.request_ack_ns = NEVER;
    }
}

// Whether the transport has acknowledged this node's leadership announcement, or a later packet
// (rule J3). An earlier packet is not enough, because the connection may have failed since.
static bool beacon_is_acked(const struct engine *e)
{
    return e->config.lease_ns == 0 || e->turn_lease.acked_ns >= e->turn.head.heard_ns;
}

// Whether this node needs no further keepalive acknowledgement, because its turn as leader ends
// before the keepalive would time out. Never true while it holds the steady leader's lease.
static bool keepalive_suffices(const struct engine *e)
{
    return e->turn_lease.state == TURN_LEASE_TAGGED && !holds_lease(e) &&
           e->turn_lease.tag_end_ns <= e->turn_lease.acked_ns + e->config.lease_ns;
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
    return e->turn_lease.acked_ns + lease_ns - (spare_ns < lease_ns / 2 ? spare_ns : lease_ns / 2);
}

void turn_lease_link_up(struct engine *e)
{
    e->turn_lease.acked_ns = e->now_ns;
    e->turn_lease.is_late = false;
}

void turn_lease_await_ack(struct engine *e)
{
    e->turn_lease.sent_ns = e->now_ns;
}

bool turn_lease_acked(struct engine *e, int64_t sent_ns)
{
    bool was_slow = link_is_slow(e);
    if (sent_ns >= e->turn_lease.acked_ns) {
        e->turn_lease.acked_ns = sent_ns;
        e->turn_lease.is_late = e->config.lease_ns > 0 && e->now_ns - sent_ns > e->params.gap_ns;
    }
    if (e->turn_lease.request_ack_ns != NEVER) {
        e->turn_lease.request_ack_ns = next_ack_request_ns(e);
    }
    return was_slow && !link_is_slow(e);
}

int64_t turn_lease_probe_ns(const struct engine *e)
{
    return !link_is_slow(e)             ? NEVER
           : link_ack_is_outstanding(e) ? e->turn_lease.sent_ns + 2 * e->params.gap_ns
                                        : e->now_ns;
}

// Requests an acknowledgement to test whether a slow connection has recovered (rule J6). This adds
// no traffic for other nodes.
static void probe_slow_link(struct engine *e, struct effects *fx)
{
    if (e->now_ns >= turn_lease_probe_ns(e)) {
        emit_ack_request(fx);
        turn_lease_await_ack(e);
        e->turn_lease.is_late = true;
    }
}

// Requests keepalive acknowledgements while this node is the turn holder or the steady leader, to
// check that its messages still get through (rule J3).
void turn_lease_request_ack_due(struct engine *e, struct effects *fx)
{
    probe_slow_link(e, fx);
    bool renews = holds_lease(e) && is_linked(e);
    if (renews && e->turn_lease.request_ack_ns == NEVER) {
        e->turn_lease.request_ack_ns = next_ack_request_ns(e);
    } else if (!renews && e->turn_lease.state == TURN_LEASE_NONE) {
        e->turn_lease.request_ack_ns = NEVER;
    }
    if (e->now_ns >= e->turn_lease.request_ack_ns) {
        emit_ack_request(fx);
        e->turn_lease.request_ack_ns = e->now_ns + e->config.lease_ns / 4;
    }
}

int64_t turn_lease_keepalive_end_ns(const struct engine *e)
{
    bool leads = holds_tag(e) || lease_needs_acks(e);
    return e->config.lease_ns > 0 && leads ? e->turn_lease.acked_ns + e->config.lease_ns : NEVER;
}

void turn_lease_start_pending(struct engine *e, bool may_inherit)
{
    assert(!turn_is_pending(e));
    set_state(e, holds_tag(e) ? TURN_LEASE_RENEWING : TURN_LEASE_PENDING);
    e->turn_lease.pending_end_ns = e->now_ns + e->params.gap_ns;
    e->turn_lease.may_inherit = may_inherit;
}

void turn_lease_become_successor(struct engine *e)
{
    if (e->turn_lease.state == TURN_LEASE_PENDING && e->turn_lease.may_inherit &&
        !e->turn_lease.is_successor) {
        e->turn_lease.is_successor = true;
        e->turn_lease.request_ack_ns = e->config.lease_ns > 0 ? e->now_ns : NEVER;
    }
}

static void emit_slot_event(struct engine *e, struct effects *fx, enum event_type type)
{
    struct event *event = emit_event(fx, type);
    event->slot = e->turn_lease.tag_slot;
    event->until_ns = e->turn_lease.tag_end_ns;
    event->value = head_value(e);
}

// Returns when this node's turn as leader ends.
static int64_t turn_end_ns(const struct engine *e)
{
    return e->turn.head.heard_ns + e->params.cycle_ns - params_slack_ns(&e->params);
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
    bool renewed = e->turn_lease.state == TURN_LEASE_RENEWING;

    set_state(e, TURN_LEASE_TAGGED);
    e->turn_lease.tag_slot = e->turn.slot;
    e->turn_lease.tag_end_ns = turn_end_ns(e);
    e->turn_lease.awake_ns = awake_ns(e);
    e->turn_lease.is_awake = false;
    e->turn_lease.request_ack_ns = next_ack_request_ns(e);
    emit_slot_event(e, fx, renewed ? EVENT_RENEW : EVENT_TAG);
}

bool turn_lease_may_inherit(const struct engine *e)
{
    return e->turn_lease.state == TURN_LEASE_PENDING && e->turn_lease.is_successor &&
           !value_is_null(head_value(e)) && !ack_is_stale(e) && beacon_is_acked(e);
}

// Makes this node lead at once after a hand-over, to fill the time until its own turn starts. The
// two periods overlap slightly, so that a late timer does not interrupt its leadership.
void turn_lease_inherit(struct engine *e, struct effects *fx)
{
    if (turn_lease_may_inherit(e) && e->now_ns >= e->suspend.quiet_until_ns) {
        e->turn_lease.state = TURN_LEASE_RENEWING;
        e->turn_lease.tag_slot = e->turn.slot;
        e->turn_lease.tag_end_ns = e->turn_lease.pending_end_ns + params_slack_ns(&e->params);
        emit_slot_event(e, fx, EVENT_TAG);
    }
}

bool turn_lease_resolve(struct engine *e, struct effects *fx)
{
    bool tagged = false;
    if (!turn_is_pending(e) || e->now_ns < e->turn_lease.pending_end_ns) {
        return false;
    }
    assert(head_is_me(e));
    if (e->now_ns < e->suspend.quiet_until_ns) {
        // Postpone the turn until queued messages are read (rule J4).
        e->turn_lease.pending_end_ns = e->suspend.quiet_until_ns;
        return false;
    }
    if (value_is_null(head_value(e))) {
        turn_lease_give_up(e, UNTAG_DISABLED, fx);
    } else if (e->now_ns >= turn_end_ns(e)) {
        // This node's time as leader ran out before it could start, because timers fired late or
        // the turn length was reduced.
        turn_lease_give_up(e, UNTAG_END, fx);
    } else if (ack_is_stale(e) || !beacon_is_acked(e)) {
        emit_note(fx, NOTE_NO_ACK, NAME_NONE);
        turn_lease_give_up(e, UNTAG_LEASE, fx);
    } else {
        become_tagged(e, fx);
        tagged = true;
    }
    turn_events_slot(e, holds_tag(e), fx);
    return tagged;
}

// Ends this node's current turn as leader, but not a next turn that it has already announced. That
// turn is then reported to the application as new leadership rather than as a renewal.
void turn_lease_end_tag(struct engine *e, enum untag_reason reason, struct effects *fx)
{
    bool is_pending = turn_is_pending(e);
    int64_t pending_end_ns = e->turn_lease.pending_end_ns;
    turn_lease_give_up(e, reason, fx);
    if (is_pending) {
        set_state(e, TURN_LEASE_PENDING);
        e->turn_lease.pending_end_ns = pending_end_ns;
    }
}

void turn_lease_expire(struct engine *e, struct effects *fx)
{
    if (!holds_tag(e)) {
        return;
    }
    if (ack_is_stale(e)) {
        turn_lease_give_up(e, UNTAG_LEASE, fx);
    } else if (e->now_ns >= e->turn_lease.tag_end_ns) {
        // If the timer fired much too late, another node may already lead. Tell the application
        // that leadership ended because the process was suspended.
        bool overslept = e->now_ns - e->turn_lease.tag_end_ns > params_slack_ns(&e->params);
        turn_lease_end_tag(e, overslept ? UNTAG_SUSPEND : UNTAG_END, fx);
    }
}

void turn_lease_note_awake(struct engine *e)
{
    if (e->now_ns >= e->turn_lease.awake_ns) {
        e->turn_lease.is_awake = e->now_ns - e->turn_lease.awake_ns < e->params.gap_ns / 2;
        e->turn_lease.awake_ns = NEVER;
    }
}

void turn_lease_give_up(struct engine *e, enum untag_reason reason, struct effects *fx)
{
    if (holds_tag(e)) {
        struct event *event = emit_event(fx, EVENT_UNTAG);
        event->slot = e->turn_lease.tag_slot;
        event->reason = reason;
    }
    set_state(e, TURN_LEASE_NONE);
}

void turn_lease_lose(struct engine *e, struct name by, struct effects *fx)
{
    if (holds_tag(e)) {
        struct event *event = emit_event(fx, EVENT_DETAG);
        event->slot = e->turn_lease.tag_slot;
        event->who = by;
    }
    set_state(e, TURN_LEASE_NONE);
}

// Steps down because another node has sent notice that it replaces this leader early. This node may
// still be leading if the notice was overtaken by that node's leadership announcement, which then
// looked like a regular change of leader (rule Y1).
void turn_lease_superseded(struct engine *e, struct effects *fx)
{
    if (holds_tag(e)) {
        turn_lease_end_tag(e, UNTAG_HANDOVER, fx);
    }
}

void turn_lease_forget_pending(struct engine *e, struct effects *fx)
{
    bool is_over =
        e->now_ns >= e->turn_lease.tag_end_ns || ack_is_stale(e) || e->turn_lease.is_successor;
    if (holds_tag(e) && is_over) {
        turn_lease_give_up(e, UNTAG_SUSPEND, fx);
    } else if (turn_is_pending(e)) {
        int64_t end_ns = e->turn_lease.tag_end_ns;
        set_state(e, holds_tag(e) ? TURN_LEASE_TAGGED : TURN_LEASE_NONE);
        e->turn_lease.tag_end_ns = end_ns;
    }
}

// Ends this node's turn as leader sooner after the configured turn length was reduced, because the
// other nodes now expect that.
void turn_lease_shorten(struct engine *e)
{
    if (holds_tag(e)) {
        e->turn_lease.tag_end_ns = earlier(e->turn_lease.tag_end_ns, turn_end_ns(e));
        if (e->turn_lease.awake_ns != NEVER) {
            e->turn_lease.awake_ns = later(e->now_ns, awake_ns(e));
        }
    }
}
