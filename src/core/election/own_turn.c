// SPDX-License-Identifier: MIT
// Decides when this node holds the turn, and so may act. After its beacon it is pending for one
// gap, in which a colliding beacon may arrive, and then it holds until just before the cycle ends
// (rule W2). With the default times:
//
//   0 s       The node sends its beacon.                    PENDING
//   1.5 s     No beacon has beaten it: the event `tag`.     HOLDING
//   9.915 s   One slack before the cycle ends: `untag`.     IDLE
//
// The slack, here 85 ms, is a margin for late timers and clock drift.
//
// A node that is alone sends its next beacon while it still holds (D2). It is then RENEWING, which
// means both holding and pending. So is a successor that has inherited a hold (H2).
//
// The absence of a competing beacon proves nothing if this node is cut off. Where the transport
// acknowledges packets, a hold therefore needs an acknowledged packet that is younger than a set
// time, the keepalive (J3).
#include "own_turn.h"

#include "core/base/effects.h"
#include "core/base/lease_query.h"
#include "core/base/predicates.h"
#include "turn_events.h"

#include <assert.h>

// A slow link is tested again after this many gaps without an acknowledgement (rule J6).
enum { PROBE_INTERVAL_GAPS = 2 };

void own_turn_init(struct engine *e)
{
    e->own_turn.pending_end_ns = e->own_turn.hold_end_ns = NEVER;
    e->own_turn.request_ack_ns = e->own_turn.awake_ns = NEVER;
}

// Enters a state, and stops the timers that it does not have.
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

// --- Acknowledgements (rules J3, J6) -------------------------------------------------------------

// Returns how long an acknowledged packet lets this node keep its roles.
static int64_t keepalive_ns(const struct engine *e)
{
    return e->config.keepalive_ns;
}

static bool link_has_acks(const struct engine *e)
{
    return keepalive_ns(e) > 0;
}

static int64_t acked_until_ns(const struct engine *e)
{
    return e->own_turn.acked_ns + keepalive_ns(e);
}

// Whether the link has carried this node's beacon, and still works.
static bool beacon_is_acked(const struct engine *e)
{
    if (!link_has_acks(e)) {
        return true;
    }
    // A packet from before the beacon is not enough, because the link may have failed since.
    return e->own_turn.acked_ns >= e->turn.head.learned_ns && !ack_is_stale(e);
}

// Whether this node's roles end before the keepalive does, and so need no further acknowledgement.
static bool keepalive_suffices(const struct engine *e)
{
    // A pending turn and the steady leader's lease both outlast the current hold.
    if (e->own_turn.state != OWN_TURN_HOLDING || holds_lease(e)) {
        return false;
    }
    return e->own_turn.hold_end_ns <= acked_until_ns(e);
}

// Returns when to request the next acknowledgement, or NEVER.
static int64_t next_ack_request_ns(const struct engine *e)
{
    if (!link_has_acks(e) || keepalive_suffices(e)) {
        return NEVER;
    }
    // Requesting as late as possible saves power on small devices, but the response may take a gap.
    int64_t lead_ns = later(keepalive_ns(e) / 4, e->params.gap_ns);
    lead_ns = earlier(lead_ns, keepalive_ns(e) / 2);
    return acked_until_ns(e) - lead_ns;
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
        e->own_turn.is_late = link_has_acks(e) && e->now_ns - sent_ns > e->params.gap_ns;
    }
    if (e->own_turn.request_ack_ns != NEVER) {
        e->own_turn.request_ack_ns = next_ack_request_ns(e);
    }
    return was_slow && !link_is_slow(e);
}

int64_t own_turn_probe_ns(const struct engine *e)
{
    if (!link_is_slow(e)) {
        return NEVER;
    }
    if (link_ack_is_outstanding(e)) {
        return e->own_turn.sent_ns + PROBE_INTERVAL_GAPS * e->params.gap_ns;
    }
    return e->now_ns;
}

// Tests a slow link with a bare request, which causes no traffic for other nodes.
static void probe_slow_link(struct engine *e, struct effects *fx)
{
    if (e->now_ns >= own_turn_probe_ns(e)) {
        emit_ack_request(fx);
        own_turn_await_ack(e);
        e->own_turn.is_late = true; // the link counts as slow until a response is prompt
    }
}

void own_turn_request_ack_due(struct engine *e, struct effects *fx)
{
    probe_slow_link(e, fx);

    // The steady leader shares this timer, and needs it between its turns too.
    if (holds_lease(e) && is_linked(e)) {
        if (e->own_turn.request_ack_ns == NEVER) {
            e->own_turn.request_ack_ns = next_ack_request_ns(e);
        }
    } else if (e->own_turn.state == OWN_TURN_IDLE) {
        e->own_turn.request_ack_ns = NEVER;
    }

    if (e->now_ns >= e->own_turn.request_ack_ns) {
        emit_ack_request(fx);
        e->own_turn.request_ack_ns = e->now_ns + keepalive_ns(e) / 4; // in case it is lost
    }
}

int64_t own_turn_keepalive_end_ns(const struct engine *e)
{
    if (!link_has_acks(e)) {
        return NEVER;
    }
    bool has_role = holds_turn(e) || lease_needs_acks(e);
    return has_role ? acked_until_ns(e) : NEVER;
}

// --- From the beacon to the hold (rules W2, H2) --------------------------------------------------

// Returns when the hold ends. The slack keeps it apart from the next hold, despite clock drift.
static int64_t turn_end_ns(const struct engine *e)
{
    return e->turn.head.learned_ns + e->params.cycle_ns - params_slack_ns(&e->params);
}

// This long before the regular next beacon, a timer tests whether the process is awake. The test
// passes if that timer is late by less than the same margin (rule Y1).
static int64_t awake_margin_ns(const struct engine *e)
{
    return e->params.gap_ns / 2;
}

static int64_t awake_test_ns(const struct engine *e)
{
    return e->beacons.last.at_ns + on_schedule_ns(e) - awake_margin_ns(e);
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
    if (e->own_turn.state != OWN_TURN_PENDING || !e->own_turn.may_inherit) {
        return;
    }
    if (e->own_turn.is_successor) {
        return;
    }
    e->own_turn.is_successor = true;
    // The hold now waits only for the beacon's acknowledgement.
    e->own_turn.request_ack_ns = link_has_acks(e) ? e->now_ns : NEVER;
}

// Emits `tag` or `renew` for a hold that lasts until `end_ns`.
static void grant_hold(struct engine *e, enum event_type type, int64_t end_ns, struct effects *fx)
{
    e->own_turn.hold_slot = e->turn.slot;
    e->own_turn.hold_end_ns = end_ns;

    struct event *event = emit_event(fx, type);
    event->slot = e->turn.slot;
    event->until_ns = end_ns;
    event->value = head_value(e);
}

bool own_turn_may_inherit(const struct engine *e)
{
    if (e->own_turn.state != OWN_TURN_PENDING || !e->own_turn.is_successor) {
        return false;
    }
    // Like any other hold, an inherited one needs a value and an acknowledged beacon.
    return !value_is_null(head_value(e)) && beacon_is_acked(e);
}

void own_turn_inherit(struct engine *e, struct effects *fx)
{
    bool is_pausing = e->now_ns < e->suspend.quiet_until_ns;
    if (is_pausing || !own_turn_may_inherit(e)) {
        return;
    }
    // The inherited hold bridges the pending gap, and one slack more in case the timer is late.
    e->own_turn.state = OWN_TURN_RENEWING;
    grant_hold(e, EVENT_TAG, e->own_turn.pending_end_ns + params_slack_ns(&e->params), fx);
}

static void begin_hold(struct engine *e, struct effects *fx)
{
    enum event_type type = e->own_turn.state == OWN_TURN_RENEWING ? EVENT_RENEW : EVENT_TAG;
    set_state(e, OWN_TURN_HOLDING);
    grant_hold(e, type, turn_end_ns(e), fx);

    e->own_turn.awake_ns = awake_test_ns(e);
    e->own_turn.is_awake = false;
    e->own_turn.request_ack_ns = next_ack_request_ns(e);
}

bool own_turn_resolve(struct engine *e, struct effects *fx)
{
    if (!turn_is_pending(e) || e->now_ns < e->own_turn.pending_end_ns) {
        return false;
    }
    assert(head_is_me(e));
    // During a pause, a colliding beacon may still be waiting in the queue (rule J4).
    if (e->now_ns < e->suspend.quiet_until_ns) {
        e->own_turn.pending_end_ns = e->suspend.quiet_until_ns;
        return false;
    }

    if (value_is_null(head_value(e))) {
        own_turn_give_up(e, UNTAG_DISABLED, fx);
    } else if (e->now_ns >= turn_end_ns(e)) {
        // Late timers or a shortened cycle have left no time for the hold.
        own_turn_give_up(e, UNTAG_END, fx);
    } else if (!beacon_is_acked(e)) {
        emit_note(fx, NOTE_NO_ACK, NAME_NONE);
        own_turn_give_up(e, UNTAG_LEASE, fx);
    } else {
        begin_hold(e, fx);
    }

    bool holds = holds_turn(e);
    turn_events_slot(e, holds, fx);
    return holds;
}

void own_turn_note_awake(struct engine *e)
{
    if (e->now_ns >= e->own_turn.awake_ns) {
        e->own_turn.is_awake = e->now_ns - e->own_turn.awake_ns < awake_margin_ns(e);
        e->own_turn.awake_ns = NEVER;
    }
}

// --- The end of the turn -------------------------------------------------------------------------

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

void own_turn_end_hold(struct engine *e, enum untag_reason reason, struct effects *fx)
{
    bool was_pending = turn_is_pending(e);
    int64_t pending_end_ns = e->own_turn.pending_end_ns;

    own_turn_give_up(e, reason, fx);
    if (was_pending) {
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
        // Beyond the slack, another node may be holding already. The application should know that.
        bool has_overslept = e->now_ns - e->own_turn.hold_end_ns > params_slack_ns(&e->params);
        own_turn_end_hold(e, has_overslept ? UNTAG_SUSPEND : UNTAG_END, fx);
    }
}

void own_turn_superseded(struct engine *e, struct effects *fx)
{
    // The follower's beacon cannot be relied on to end the hold, because it may arrive late enough
    // to look like the regular next one (rule Y1).
    if (holds_turn(e)) {
        own_turn_end_hold(e, UNTAG_HANDOVER, fx);
    }
}

// Whether the hold is still valid after a stall of the process.
static bool hold_survives_stall(const struct engine *e)
{
    // An inherited hold depends on the pending turn, which is dropped.
    if (e->own_turn.is_successor) {
        return false;
    }
    return e->now_ns < e->own_turn.hold_end_ns && !ack_is_stale(e);
}

void own_turn_forget_pending(struct engine *e, struct effects *fx)
{
    if (holds_turn(e) && !hold_survives_stall(e)) {
        own_turn_give_up(e, UNTAG_SUSPEND, fx);
    } else if (turn_is_pending(e)) {
        set_state(e, holds_turn(e) ? OWN_TURN_HOLDING : OWN_TURN_IDLE);
    }
}

void own_turn_shorten(struct engine *e)
{
    if (!holds_turn(e)) {
        return;
    }
    // The other nodes schedule the next beacon by the new cycle.
    e->own_turn.hold_end_ns = earlier(e->own_turn.hold_end_ns, turn_end_ns(e));
    if (e->own_turn.awake_ns != NEVER) {
        e->own_turn.awake_ns = later(e->now_ns, awake_test_ns(e));
    }
}
