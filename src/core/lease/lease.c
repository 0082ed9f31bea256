// SPDX-License-Identifier: MIT
// Decides when this node becomes the steady leader, and when it stops being it (rules L2, L4, L5,
// L7, L9). standby.c starts a claim, and renewal.c sends the messages that keep the lease alive.
// The node passes through these states:
//
//   IDLE       It follows another leader, or there is none.
//   CLAIMING   It has claimed the role, and waits for objections.
//   LEADING    It has the role. The application has received the event `steady`.
//   STOPPING   It has stepped down, but renews the lease until the application's work has stopped.
//   LAPSING    It has lost the role, and lets the lease run out unless that work stops sooner.
//
// The last two occur only if the application has asked to "retain" the lease (rule L7).
//
// A claim, with a gap of 1.5 s and a lease of 10 s. The leader a has fallen silent:
//
//    0.0 s   b reads the last heartbeat of a, which names b as deputy. So b waits until 10 s.
//    8.5 s   b claims the role. Every node that reads the claim now waits for b too.
//   10.0 s   The claim is a gap old, so b would have read any earlier one of a rival. b leads; on a
//            broker, it first sends one more claim, and waits for that to come back.
//
// A hand-over from a to b, on request, where a retains the lease:
//
//    0.0 s   a names b as deputy in a heartbeat, and asks for a confirmation.
//    0.1 s   b has confirmed. a steps down, and is STOPPING.
//    4.0 s   The work has stopped. a asks b to confirm once more.
//    4.1 s   b has confirmed, and a sends a `release` that names b as its successor. All other
//            nodes now wait for b, so b claims and leads without waiting a gap.
#include "lease.h"

#include "base/util/lease_times.h"
#include "candidates.h"
#include "core/base/effects.h"
#include "core/base/lease_query.h"
#include "core/base/predicates.h"
#include "core/voting/votes/ballots.h"
#include "core/voting/votes/promise.h"
#include "deputy.h"
#include "epoch.h"
#include "lease_waits.h"
#include "renewal.h"
#include "support.h"

static void reset(struct engine *e)
{
    struct lease *lease = &e->lease;
    deputy_reset(e);
    ballots_clear(e);
    promise_released(e, e->config.nonce, NEVER);
    renewal_reset(e);

    lease->state = LEASE_IDLE;
    lease->successor = NODE_ABSENT;
    lease->confirm_by_ns = lease->allowed_ns = lease->release_ns = lease->overtake_ns = NEVER;
    lease->reported_ns = 0;
}

void lease_init(struct engine *e)
{
    reset(e);
    renewal_init(e);
    e->lease.alone_ns = e->lease.unheard_ns = LONG_AGO_NS;
    e->lease.linger_ns = NEVER;
}

// --- Events for the application ------------------------------------------------------------------

// Reports the lease's `until` and epoch, if one of them has changed.
static void report(struct engine *e, struct effects *fx)
{
    struct lease *lease = &e->lease;
    int64_t until_ns = earlier(lease_until_ns(e), lease->allowed_ns);
    if (until_ns == lease->reported_ns && lease->counted.epoch == lease->reported_epoch) {
        return;
    }

    struct event *event =
        emit_event(fx, lease->state == LEASE_LEADING ? EVENT_STEADY : EVENT_STOPPING);
    event->until_ns = lease->reported_ns = until_ns;
    event->epoch = lease->reported_epoch = lease->counted.epoch;
    // The event also says how early the work may be asked to stop (rule L9).
    if (!is_voting(e)) {
        int64_t length_ns = lease_length_ns(e);
        event->notice_ns =
            lease_notice_ns(length_ns, e->config.keepalive_ns,
                            params_heartbeat_ns(&e->params, length_ns), e->params.gap_ns);
    }
}

// Reports the end of the role, or that of a retained lease after it. `rival` is the node that has
// taken the role without a hand-over, or NAME_NONE.
static void report_end(struct engine *e, enum untag_reason reason, struct name rival,
                       struct effects *fx)
{
    if (lease_covers_work(e)) {
        struct event *event =
            emit_event(fx, e->lease.state == LEASE_LEADING ? EVENT_UNSTEADY : EVENT_STOPPING);
        event->reason = reason;
        event->who = rival;
        event->until_ns = 0;
        event->epoch = e->lease.reported_epoch;
    }
}

// Under voting, the application learns of the release only later, so that it stays in the group and
// votes for the successor (rule U9). This function ends that delay, if there is one.
static void report_delayed_release(struct engine *e, struct effects *fx)
{
    if (e->lease.linger_ns != NEVER) {
        struct event *event = emit_event(fx, EVENT_STOPPING);
        event->reason = UNTAG_HANDOVER;
        event->until_ns = 0;
        event->epoch = e->lease.reported_epoch;
        e->lease.linger_ns = NEVER;
    }
}

// --- Becoming the leader (rule L2) ---------------------------------------------------------------

void lease_claim(struct engine *e, bool is_successor, struct effects *fx)
{
    struct lease *lease = &e->lease;
    report_delayed_release(e, fx);
    reset(e);

    lease->state = LEASE_CLAIMING;
    lease->epoch = lease->first_epoch = epoch_next(e);
    lease->is_successor = is_successor;
    lease->claimed_ns = e->now_ns;
    emit_note(fx, is_successor ? NOTE_INHERIT : NOTE_CLAIM, NAME_NONE);
    renewal_start_claim(e, fx);
}

// Returns when this claimant may begin to lead, or NEVER.
static int64_t begin_ns(const struct engine *e)
{
    const struct lease *lease = &e->lease;
    // One of its claims must have counted (rule L3).
    if (lease->state != LEASE_CLAIMING || lease->counted.sent_ns == NEVER) {
        return NEVER;
    }
    // The role would end at once, because the last acknowledgement is a keepalive old (rule J3).
    // Voting does not use acknowledgements (rule U1).
    if (ack_is_stale(e) && !is_voting(e)) {
        return NEVER;
    }

    // During a pause, an objection may still be waiting in the queue (rule J4).
    int64_t pause_end_ns = e->suspend.quiet_until_ns;
    // The votes exclude a rival, unless that has other voters (rule U3).
    if (is_voting(e) && candidate_with_other_voters(e) == NODE_ABSENT) {
        return later(lease->counted.sent_ns, pause_end_ns);
    }

    if (renewal_needs_final_claim(e, lease->counted.sent_ns)) {
        return NEVER;
    }

    // A rival's earlier claim arrives within a gap. A successor has no rivals, because all other
    // nodes wait for it (rule L5).
    int64_t aged_ns = lease->claimed_ns;
    if (!lease->is_successor) {
        aged_ns += e->params.gap_ns;
    }
    return later(later(aged_ns, pause_end_ns), lease_waits_end_ns(e));
}

static void begin(struct engine *e)
{
    e->lease.state = LEASE_LEADING;
    renewal_send_now(e);
    lease_waits_lead(e);
}

// --- Ending a claim or the role ------------------------------------------------------------------
//
// There are three ways:
//
//   step down   Gracefully, and with a successor. A retained lease is renewed while the work stops.
//   yield       Another node may lead, so nothing is renewed. A retained lease runs on meanwhile.
//   abandon     The lease is released at once, whatever the work does.
//
// The reason UNTAG_HANDOVER means that another node gets the role, willingly or not.

// Returns to IDLE, and ends the other nodes' wait for this one. `successor` may be NODE_ABSENT.
static void release(struct engine *e, node_id successor, struct effects *fx)
{
    reset(e);
    if (!lease_is_linked(e)) {
        return;
    }

    struct message *m = lease_send_release(e, fx);
    if (successor != NODE_ABSENT) {
        m->successor = nodes_name(&e->nodes, successor);
        m->lease.for_ms = renewal_length_ms(e);
        lease_waits_for_successor(e, successor, m);
    }
}

static void abandon(struct engine *e, enum untag_reason reason, struct name rival,
                    struct effects *fx)
{
    report_delayed_release(e, fx);
    if (e->lease.state != LEASE_IDLE) {
        report_end(e, reason, rival, fx);
        release(e, NODE_ABSENT, fx);
    }
}

void lease_abandon(struct engine *e, enum untag_reason reason, struct effects *fx)
{
    abandon(e, reason, NAME_NONE, fx);
}

// Ends the role, enters STOPPING or LAPSING, and reports for how long the work may go on (rule L7).
static void await_work(struct engine *e, enum lease_state next, enum untag_reason reason,
                       struct name rival, struct effects *fx)
{
    if (e->lease.state == LEASE_LEADING) {
        report_end(e, reason, rival, fx);
        e->lease.reported_ns = 0;
    }
    e->lease.state = next;
    e->lease.allowed_ns = NEVER;
    report(e, fx);
}

// A retained lease is released only when the work has stopped or the lease has run out, because the
// release lets a successor start (rule L7).
static void yield(struct engine *e, enum untag_reason reason, struct name rival, struct effects *fx)
{
    if (!holds_lease(e) || !e->lease.retains) {
        abandon(e, reason, rival, fx);
        return;
    }

    renewal_cut_lease(e, NEVER);
    e->lease.confirm_by_ns = e->lease.release_ns = NEVER;
    deputy_reset(e);
    await_work(e, LEASE_LAPSING, reason, rival, fx);
}

void lease_step_down(struct engine *e, enum untag_reason reason, struct effects *fx)
{
    // A node that leaves the group cannot wait for the work.
    bool awaits_work = e->lease.retains && reason != UNTAG_STOP;

    if (holds_lease(e)) {
        if (awaits_work) {
            await_work(e, LEASE_STOPPING, reason, NAME_NONE, fx);
        } else {
            report_end(e, reason, NAME_NONE, fx);
            release(e, best_deputy(e), fx);
        }
        return;
    }
    // A claimant has no work yet, whereas a lapsing node goes on waiting for it.
    if (e->lease.state == LEASE_CLAIMING || !awaits_work) {
        lease_abandon(e, reason, fx);
    }
}

// Releases a lease that was kept for the work, at once or through release_if_due().
static void work_has_stopped(struct engine *e, struct effects *fx)
{
    struct lease *lease = &e->lease;
    if (lease->state == LEASE_LAPSING) {
        lease_abandon(e, UNTAG_HANDOVER, fx);
        return;
    }
    if (lease->state != LEASE_STOPPING) {
        return;
    }

    if (!lease_is_linked(e)) {
        lease_abandon(e, UNTAG_HANDOVER, fx); // no deputy can be asked
    } else if (lease->release_ns == NEVER) {
        lease->release_ns = e->now_ns + e->params.gap_ns / 4;
        renewal_send_now(e); // this heartbeat asks the deputy to confirm
    }
}

void lease_retain(struct engine *e, bool retains, struct effects *fx)
{
    e->lease.retains = retains;
    if (!retains) {
        work_has_stopped(e, fx);
    } else if (holds_lease(e)) {
        renewal_interval_changed(e);
    }
}

// Releases a retained lease whose work has stopped, once the deputy has confirmed or the time for
// that is over (rule L11).
static void release_if_due(struct engine *e, struct effects *fx)
{
    if (e->lease.release_ns == NEVER) {
        return;
    }
    node_id deputy = best_deputy(e);
    bool has_confirmed = deputy_has_confirmed(e, deputy, e->params.gap_ns / 4);
    bool may_yet_confirm = deputy != NODE_ABSENT && e->now_ns < e->lease.release_ns;
    if (!has_confirmed && may_yet_confirm) {
        return;
    }

    // All other nodes would wait a whole lease for a successor that is dead.
    bool has_successor = has_confirmed && e->deputy.is_ready;
    if (has_successor && is_voting(e)) {
        // The application may leave the group at the report, but the successor needs this node's
        // vote. The report therefore waits for the successor's first heartbeat, or for two gaps
        // (rule U9).
        e->lease.linger_ns = e->now_ns + 2 * e->params.gap_ns;
    } else {
        report_end(e, UNTAG_HANDOVER, NAME_NONE, fx);
    }
    release(e, has_successor ? deputy : NODE_ABSENT, fx);
}

// --- Disconnections (rule L9) --------------------------------------------------------------------
//
// How long the role lasts after a disconnection:
//
//   on a broker                until `until`, because a disconnection is no worse than a silent cut
//   on UDP (`reports_sends`)   not at all
//   on Serf                    with `takeover` = `at-once`, not at all; otherwise at most two gaps

// Whether the role may go on for any time at all.
static bool survives_disconnection(const struct engine *e)
{
    // A claim does not, and neither does a lease that is about to be released.
    if (!holds_lease(e) || e->lease.release_ns != NEVER) {
        return false;
    }
    if (leases_through_broker(e)) {
        return true;
    }
    // A Serf agent that has restarted acknowledges heartbeats that reach no member until it has
    // rejoined. They would renew the lease while the other nodes' waits run out.
    if (e->config.takeover == TAKEOVER_AT_ONCE) {
        return false;
    }
    // A transport without acknowledgements loses heartbeats for some time before it notices a
    // fault.
    return !e->config.reports_sends;
}

void lease_link_down(struct engine *e, enum untag_reason reason, struct effects *fx)
{
    if (lease_is_linked(e)) {
        return; // under voting, having no link is only packet loss (rule U1)
    }
    if (reason != UNTAG_LINK || !survives_disconnection(e)) {
        lease_abandon(e, reason, fx);
        return;
    }

    // Without a broker's records, a node that starts now waits only as for a lease of two gaps.
    renewal_cut_lease(e, leases_through_broker(e) ? NEVER : e->now_ns + 2 * e->params.gap_ns);
    renewal_link_down(e);
    e->lease.successor = NODE_ABSENT;
    e->lease.confirm_by_ns = e->lease.allowed_ns = NEVER;
    deputy_reset(e);
    report(e, fx);
}

// --- Hand-over on request (rule L5) --------------------------------------------------------------

// The successor must confirm before this node steps down. That avoids stopping the work for a dead
// successor. It also makes the successor read all its queued messages, so that it can lead at once
// afterwards.
void lease_hand_over(struct engine *e, node_id successor)
{
    struct lease *lease = &e->lease;
    if (holds_lease(e) && may_succeed(e, successor)) {
        lease->successor = successor;
        lease->confirm_by_ns = e->now_ns + deputy_timeout_ns(e);
        lease->allowed_ns = NEVER;
        lease->is_extended = false;
        renewal_send_now(e);
    }
}

void lease_cancel_hand_over(struct engine *e)
{
    if (e->lease.confirm_by_ns != NEVER || e->lease.allowed_ns != NEVER) {
        e->lease.successor = NODE_ABSENT;
        e->lease.confirm_by_ns = e->lease.allowed_ns = NEVER;
    }
}

// Handles the request of a candidate that has the setting `preempt`.
static void handle_offer(struct engine *e, node_id candidate)
{
    struct lease *lease = &e->lease;
    if (lease->successor != NODE_ABSENT) {
        return;
    }
    lease_hand_over(e, candidate);

    // A program may have begun a step that lasts to its `until`. One that retains the lease reports
    // the end of its work instead (rule L7).
    bool relies_on_until = has_requested_role(e, SELF) && !lease->retains;
    if (relies_on_until && lease->state == LEASE_LEADING && lease->successor == candidate) {
        lease->allowed_ns = lease_until_ns(e);
    }
}

// Passes the role on when the program's `until` has ended, or lets the program go on if the
// successor has not confirmed or has failed.
static void preempt_if_due(struct engine *e, struct effects *fx)
{
    const struct lease *lease = &e->lease;
    if (lease->allowed_ns == NEVER) {
        return;
    }
    bool is_due = e->now_ns >= lease->allowed_ns;
    if (!may_succeed(e, lease->successor) || (is_due && lease->confirm_by_ns != NEVER)) {
        lease_cancel_hand_over(e);
    } else if (is_due) {
        lease_step_down(e, UNTAG_HANDOVER, fx);
    }
}

// Handles the confirmation of the node to which this leader wants to hand over. Its `for` is the
// time that the successor needs before it can lead.
static void successor_confirmed(struct engine *e, const struct message *m, struct effects *fx)
{
    struct lease *lease = &e->lease;
    if (m->lease.for_ms == 0) {
        lease->confirm_by_ns = NEVER;
        if (lease->allowed_ns == NEVER) {
            lease_step_down(e, UNTAG_HANDOVER, fx);
        }
        return;
    }

    // The successor gets more time, once: the wait of a node that has just started (rules L1, U9).
    if (!lease->is_extended) {
        lease->is_extended = true;
        lease->confirm_by_ns += later(3 * e->params.gap_ns, is_voting(e) ? VOTING_HOLD_NS : 0);
    }
}

// Handles another node's `release`. A follower responds to a heartbeat with one that has the
// heartbeat's epoch, and its sequence number as `heard`.
static void handle_response(struct engine *e, node_id sender, const struct message *m,
                            struct effects *fx)
{
    const struct lease *lease = &e->lease;
    if (m->epoch != lease->epoch || m->lease.heard == 0) {
        return;
    }
    if (m->lease.offer) {
        handle_offer(e, sender);
        return;
    }

    renewal_confirmed(e, sender, m);
    if (sender == lease->successor && lease->confirm_by_ns != NEVER) {
        successor_confirmed(e, m, fx);
    }
}

// --- Other claimants and leaders (rule L4) -------------------------------------------------------

static void receive_as_claimant(struct engine *e, const struct message *m, struct effects *fx)
{
    // A successor that has a rival must let its claim age like any other (rule L5).
    if (m->type == MESSAGE_CLAIM) {
        e->lease.is_successor = false;
    }
    // Any heartbeat shows a living leader. Otherwise only the highest epoch goes on, whatever the
    // message is. In a tie, which the random part of an epoch makes rare, both claimants give up.
    if (m->type == MESSAGE_BEAT || m->epoch >= e->lease.epoch) {
        lease_abandon(e, UNTAG_HANDOVER, fx);
    }
}

static void yield_to_rival(struct engine *e, const struct message *heartbeat, struct effects *fx)
{
    emit_note(fx, NOTE_OTHER_LEADER, heartbeat->node);
    yield(e, UNTAG_HANDOVER, heartbeat->node, fx);
}

// Keeps the role against a rival with a higher epoch. renew() then takes one that is higher still,
// to which the rival yields.
static void stay_against_rival(struct engine *e, const struct message *heartbeat,
                               struct effects *fx)
{
    emit_note(fx, NOTE_INCUMBENT, heartbeat->node);
    e->lease.overtake_ns = NEVER;
    // A member may confirm the rival before it reads the new epoch. The next heartbeats show as
    // much support, so that the rival still yields.
    renewal_refresh_backing(e);
}

// Handles another leader's heartbeat: two leaders have met. support.c has an example.
static void handle_rival(struct engine *e, node_id rival, const struct message *heartbeat,
                         struct effects *fx)
{
    const struct lease *lease = &e->lease;
    // An operator has let this node lead without a majority, provided that no other leads (U8).
    if (e->ballots.is_solo) {
        yield_to_rival(e, heartbeat, fx);
        return;
    }
    // This leader's messages are being lost, so its higher epoch will never make the rival yield.
    if (support_shows_successor(e, heartbeat)) {
        yield_to_rival(e, heartbeat, fx);
        return;
    }
    // The rival has the lower epoch, so it decides when it reads this leader's next heartbeat.
    if (heartbeat->epoch < lease->epoch) {
        lease_schedule_heartbeat(e);
        return;
    }
    // This leader has the votes, so a rival with the same voters has no lease (rule U1).
    if (is_voting(e) && heartbeat->lease.voters == voters_hash(e)) {
        lease_schedule_heartbeat(e);
        return;
    }

    // The newer leader is often just a node that was cut off, so more support beats a higher epoch.
    bool may_stay = lease->state == LEASE_LEADING && heartbeat->epoch > lease->epoch;
    if (may_stay && support_exceeds(e, rival, heartbeat)) {
        stay_against_rival(e, heartbeat, fx);
    } else {
        yield_to_rival(e, heartbeat, fx);
    }
}

void lease_received(struct engine *e, node_id sender, const struct message *m, struct effects *fx)
{
    if (m->type == MESSAGE_BEAT) {
        report_delayed_release(e, fx);
    }
    if (e->lease.state == LEASE_CLAIMING) {
        receive_as_claimant(e, m, fx);
        return;
    }
    if (!holds_lease(e)) {
        return;
    }

    if (m->type == MESSAGE_CLAIM) {
        lease_schedule_heartbeat(e); // a heartbeat makes the claimant give up
    } else if (m->type == MESSAGE_BEAT) {
        handle_rival(e, sender, m, fx);
    } else if (m->type == MESSAGE_RELEASE) {
        handle_response(e, sender, m, fx);
    }
}

// A higher epoch may be that of a living leader, which then responds to a heartbeat. This node
// waits a round trip for that response, so that rule L4 decides between the two. Taking a higher
// epoch at once might be needless, and each new epoch restarts the work.
void lease_epoch_reported(struct engine *e, int64_t epoch)
{
    if (!holds_lease(e) || epoch <= highest_epoch(e)) {
        return;
    }
    if (e->lease.overtake_ns == NEVER) {
        e->lease.overtake_ns = e->now_ns + deputy_timeout_ns(e);
        lease_schedule_heartbeat(e);
    }
}

// --- Time ----------------------------------------------------------------------------------------

// Returns when the last message of another node, or response of the witness, has arrived.
static int64_t last_input_ns(const struct engine *e)
{
    return later(e->index.heard_ns, e->voter.answered_ns);
}

bool lease_awaits_input(const struct engine *e)
{
    bool needs_votes = e->config.voter_count > 1 && !e->ballots.is_solo;
    return needs_votes && last_input_ns(e) < e->lease.unheard_ns;
}

// Ends a claim or lease that has run out at `until_ns`.
static void run_out(struct engine *e, int64_t until_ns, struct effects *fx)
{
    // Noticing the end so late shows that this process was suspended.
    if (e->now_ns - until_ns > params_slack_ns(&e->params)) {
        lease_abandon(e, UNTAG_SUSPEND, fx);
        return;
    }

    if (e->lease.state == LEASE_LEADING) {
        lease_waits_lapse(e);
    }
    // A node that has received nothing lately stops claiming. Voters would otherwise promise it
    // their votes, and refuse other claimants, although it cannot read those votes (rule U6).
    if (is_voting(e) && e->now_ns - last_input_ns(e) > e->params.gap_ns / 2) {
        e->lease.unheard_ns = e->now_ns;
    }
    lease_abandon(e, is_linked(e) ? UNTAG_LEASE : UNTAG_LINK, fx);
}

void lease_expire(struct engine *e, struct effects *fx)
{
    const struct lease *lease = &e->lease;
    if (e->now_ns >= lease->linger_ns) {
        report_delayed_release(e, fx);
    }
    if (lease->state == LEASE_IDLE) {
        return;
    }

    int64_t until_ns = holds_lease(e) ? lease_until_ns(e) : lease->counted.end_ns;
    if (e->now_ns >= until_ns) {
        run_out(e, until_ns, fx);
    } else if (e->now_ns >= lease->confirm_by_ns) {
        // The note says that this node remains the leader.
        if (lease->state == LEASE_LEADING) {
            emit_note(fx, NOTE_NO_SUCCESSOR, nodes_name(&e->nodes, lease->successor));
        }
        lease_cancel_hand_over(e);
    }
    preempt_if_due(e, fx);
    deputy_expire(e, fx);
}

static bool must_withdraw_claim(const struct engine *e)
{
    // This process was suspended, and a node that has joined meanwhile does not know of the claim.
    if (renewal_claim_is_overdue(e)) {
        return true;
    }
    // Some leader has had a higher epoch, and the next leader's must exceed that (rule L8).
    if (highest_epoch(e) > e->lease.epoch) {
        return true;
    }
    // A leader may exist whose heartbeats do not arrive here.
    return partition_is_likely(e);
}

// Ends the claim or the role if this node may no longer lead (rule L2).
static void check_conditions(struct engine *e, struct effects *fx)
{
    if (must_give_way(e)) {
        lease_abandon(e, UNTAG_HANDOVER, fx);
    } else if (e->lease.state == LEASE_CLAIMING) {
        if (must_withdraw_claim(e)) {
            lease_abandon(e, UNTAG_HANDOVER, fx);
        }
    } else if (partition_is_certain(e)) {
        yield(e, UNTAG_LINK, NAME_NONE, fx);
    }
}

static void renew(struct engine *e, struct effects *fx)
{
    struct lease *lease = &e->lease;
    // A leader that has never known another member has the least support (support.c).
    if (!lease->has_met) {
        lease->alone_ns = e->now_ns;
    }
    if (e->now_ns >= lease->overtake_ns) {
        lease->overtake_ns = NEVER; // the wait of lease_epoch_reported() is over
    }
    // Another leader has used a higher epoch, so this one takes one that is higher still (rule L8).
    if (highest_epoch(e) > lease->epoch && lease->overtake_ns == NEVER) {
        lease->epoch = epoch_next(e);
        ballots_clear(e);
        renewal_send_now(e);
    }

    renewal_heartbeat_due(e, fx);
    report(e, fx);
}

void lease_due(struct engine *e, bool is_timer, struct effects *fx)
{
    struct lease *lease = &e->lease;
    if (e->ranks.seen > 1) {
        lease->has_met = true;
    }
    if (lease->state == LEASE_CLAIMING || holds_lease(e)) {
        check_conditions(e, fx);
        release_if_due(e, fx);
    }
    if (lease->state == LEASE_IDLE || lease->state == LEASE_LAPSING) {
        return;
    }

    renewal_count(e);
    if (is_timer && e->now_ns >= begin_ns(e)) {
        begin(e);
    }
    if (!holds_lease(e)) {
        renewal_claim_due(e, fx);
        return;
    }
    if (is_timer && is_voting(e)) {
        ballots_review(e, lease->counted.sent_ns + renewal_interval_ns(e));
    }
    renew(e, fx);
}

int64_t lease_due_ns(const struct engine *e)
{
    const struct lease *lease = &e->lease;
    if (lease->state == LEASE_IDLE) {
        return lease->linger_ns;
    }
    // Nothing is sent, so only the end of the lease is left.
    if (lease->state == LEASE_LAPSING || !lease_is_linked(e)) {
        return lease->counted.end_ns;
    }

    int64_t at_ns = earlier(renewal_due_ns(e), lease->confirm_by_ns);
    if (lease->state == LEASE_CLAIMING) {
        at_ns = earlier(at_ns, begin_ns(e));
        return earlier(at_ns, lease->counted.end_ns);
    }
    at_ns = earlier(at_ns, lease->overtake_ns);
    at_ns = earlier(at_ns, earlier(lease->allowed_ns, lease->release_ns));
    return earlier(at_ns, lease_until_ns(e));
}
