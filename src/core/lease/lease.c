// SPDX-License-Identifier: MIT
#include "lease.h"

#include "ballots.h"
#include "base/util/lease_times.h"
#include "candidates.h"
#include "core/base/effects.h"
#include "core/base/lease_query.h"
#include "core/base/predicates.h"
#include "deputy.h"
#include "epoch.h"
#include "lease_waits.h"
#include "liveness.h"
#include "promise.h"
#include "silence.h"
#include "support.h"

static const struct renewal no_renewal = {.sent_ns = NEVER, .deputy = NODE_ABSENT};

static void reset(struct engine *e)
{
    struct lease *lease = &e->lease;
    deputy_reset(e);
    ballots_clear(e);
    promise_released(e, e->config.nonce, NEVER);
    lease->state = LEASE_IDLE;
    lease->counted = lease->oldest = lease->newest = no_renewal;
    lease->successor = lease->confirmed_by = NODE_ABSENT;
    lease->send_ns = lease->confirm_by_ns = lease->release_ns = lease->overtake_ns = NEVER;
    lease->confirmed_ns = LONG_AGO_NS;
    lease->reported_ns = 0;
}

void lease_init(struct engine *e)
{
    reset(e);
    e->lease.sent_ns = e->lease.alone_ns = e->lease.unheard_ns = LONG_AGO_NS;
    e->lease.linger_ns = NEVER;
}

static int64_t repeat_ns(const struct engine *e)
{
    return e->params.gap_ns / 8;
}

// --- Sending -----------------------------------------------------------------------------------

// Starts an outgoing lease message with the next sequence number. That number is derived from the
// clock, so that it keeps growing when the same process leaves the group and joins again.
static struct message *send_message(struct engine *e, enum message_type type, struct effects *fx)
{
    struct message *m = emit_send(e, fx, type);
    e->lease.seq = later(e->lease.seq + 1, e->now_ns / NS_PER_MS);
    e->lease.sent_ns = e->now_ns;
    m->nonce = e->config.nonce;
    m->epoch = e->lease.epoch;
    m->lease.seq = e->lease.seq;
    m->lease.voters = voters_hash(e);
    epoch_seen(e, m);
    liveness_complete(e, m);
    silence_complete(e, m);
    return m;
}

struct message *lease_send_release(struct engine *e, struct effects *fx)
{
    return send_message(e, MESSAGE_RELEASE, fx);
}

// The message has no epoch, so that no claimant yields to it, and it does not delay this node's own
// claim.
struct message *lease_send_member_heartbeat(struct engine *e, struct effects *fx)
{
    int64_t sent_ns = e->lease.sent_ns;
    struct message *m = lease_send_release(e, fx);
    m->epoch = 0;
    e->lease.sent_ns = sent_ns;
    return m;
}

static uint32_t length_ms(const struct engine *e)
{
    return (uint32_t)((lease_length_ns(e) + NS_PER_MS - 1) / NS_PER_MS);
}

// The end of a lease that is renewed at `sent_ns`, less 2 % for clock drift (rule L3).
static int64_t end_ns(const struct engine *e, int64_t sent_ns)
{
    int64_t length_ns = lease_length_ns(e);
    return sent_ns + lease_less_margin_ns(length_ns);
}

// Records a lease renewal that has just been sent. Of the renewals that await acknowledgement, only
// the oldest and the newest are stored. Keeping the oldest ensures that the lease is extended even
// if new renewals are sent faster than they are acknowledged.
static void note_renewal(struct engine *e, node_id deputy, bool is_late)
{
    struct lease *lease = &e->lease;
    lease->newest = (struct renewal){e->now_ns,  end_ns(e, e->now_ns), e->params.gap_ns,
                                     lease->seq, lease->epoch,         deputy,
                                     is_late};
    if (lease->oldest.sent_ns == NEVER) {
        lease->oldest = lease->newest;
    }
}

static void send_claim(struct engine *e, struct effects *fx)
{
    struct message *m = send_message(e, MESSAGE_CLAIM, fx);
    m->lease.for_ms = length_ms(e);
    m->lease.forced = e->lease.is_forced;
    note_renewal(e, NODE_ABSENT, false);
    e->lease.send_ns = e->now_ns + repeat_ns(e);
    if (is_voting(e)) {
        int64_t free_ns = promise_free_ns(e, e->config.nonce);
        e->lease.send_ns = earlier(e->lease.send_ns, free_ns > e->now_ns ? free_ns : NEVER);
        ballots_open(e, m);
    }
}

static node_id choose_deputy(const struct engine *e)
{
    return may_succeed(e, e->lease.successor) ? e->lease.successor : best_other_candidate(e);
}

static bool is_handing_over(const struct engine *e)
{
    return e->lease.confirm_by_ns != NEVER || e->lease.release_ns != NEVER;
}

// Returns the node that the next heartbeat names. A leader without backing names a member that can
// confirm, even one that cannot lead (rule L4).
static node_id node_to_name(const struct engine *e)
{
    node_id deputy = choose_deputy(e);
    if (!support_is_wanted(e) || is_handing_over(e) || deputy_check_is_due(e, deputy)) {
        return deputy;
    }
    return support_choose_member(e, deputy);
}

// Whether the lease is so close to its end that a heartbeat sent now might arrive too late to stop
// the deputy from taking over (rule L3). If the gap has grown, the previous gap applies, because
// the lease was sized for it.
static bool is_late(const struct engine *e)
{
    const struct renewal *counted = &e->lease.counted;
    int64_t gap_ns = earlier(counted->gap_ns, e->params.gap_ns);
    return counted->deputy != NODE_ABSENT && e->now_ns > counted->end_ns - gap_ns;
}

// Returns the time between regular heartbeats. While work depends on the role, enough of the lease
// is always left to outlast a stall of 4/3 gap and then renew in time (rule L3).
static int64_t interval_ns(const struct engine *e)
{
    int64_t length_ns = lease_length_ns(e), usual_ns = params_heartbeat_ns(&e->params, length_ns);
    int64_t reserve_ns = lease_reserve_ns(e->params.gap_ns);
    if (is_voting(e)) {
        return params_voting_heartbeat_ns(&e->params, length_ns);
    }
    return e->lease.retains ? earlier(usual_ns, length_ns - reserve_ns) : usual_ns;
}

static void send_heartbeat(struct engine *e, struct effects *fx)
{
    struct lease *lease = &e->lease;
    bool late = is_late(e);
    node_id deputy = late ? lease->counted.deputy : node_to_name(e);
    struct message *m = send_message(e, MESSAGE_BEAT, fx);
    m->lease.for_ms = length_ms(e);
    m->lease.deputy = deputy != NODE_ABSENT ? nodes_name(&e->nodes, deputy) : NAME_NONE;
    bool is_urgent = late || is_handing_over(e);
    bool seeks_backing = support_is_wanted(e) && deputy != NODE_ABSENT;
    m->lease.confirm = is_urgent || seeks_backing || deputy_check_is_due(e, deputy);
    note_renewal(e, deputy, late);
    support_describe(e, m);
    m->lease.passive = is_passive(e, SELF);
    m->lease.work = has_requested_role(e, SELF);
    if (is_voting(e)) {
        ballots_open(e, m);
        bool is_testing = e->proof.phase == PROOF_TAKING || e->proof.phase == PROOF_HOLDING;
        m->lease.witness = uses_witness(e) && (e->ballots.needs_witness || is_testing);
        m->lease.proof = proof_flags(e);
        m->lease.unsafe = unsafe_flags(e);
    }
    deputy_named(e, deputy, m->lease.confirm);
    int64_t most_ns = is_urgent ? repeat_ns(e) : m->lease.confirm ? e->params.gap_ns / 2 : NEVER;
    lease->send_ns = e->now_ns + earlier(interval_ns(e), most_ns);
}

void lease_schedule_heartbeat(struct engine *e)
{
    if (holds_lease(e)) {
        e->lease.send_ns = earlier(e->lease.send_ns, e->lease.sent_ns + repeat_ns(e));
    }
}

// --- Applying and reporting renewals -------------------------------------------------------------

// An acknowledgement covers all earlier packets, but the report of a send covers only that one. A
// late heartbeat needs no report, because it needs the deputy's confirmation.
static bool has_left_host(const struct engine *e, const struct renewal *renewal)
{
    if (e->config.keepalive_ns > 0) {
        return e->own_turn.acked_ns >= renewal->sent_ns;
    }
    return !e->config.reports_sends || e->own_turn.acked_ns == renewal->sent_ns || renewal->is_late;
}

// Returns when a claim or heartbeat that is due at `due_ns` may follow the last. While the server
// has not acknowledged that one, more of them would only add to its queue (rule J6).
static int64_t paced_ns(const struct engine *e, int64_t due_ns)
{
    const struct renewal *last = &e->lease.newest;
    if (e->config.keepalive_ns == 0 || is_voting(e) || last->sent_ns == NEVER ||
        has_left_host(e, last)) {
        return due_ns;
    }
    return later(due_ns, last->sent_ns + e->params.gap_ns / 2);
}

int64_t lease_next_heartbeat_ns(const struct engine *e)
{
    return paced_ns(e, e->lease.sent_ns + repeat_ns(e));
}

// A heartbeat that the kernel has refused costs no traffic, and is soon tried again. Under
// voting, a heartbeat that is due is repeated until one counts (rule U3).
static int64_t heartbeat_due_ns(const struct engine *e)
{
    const struct lease *lease = &e->lease;
    if (is_voting(e)) {
        return earlier(lease->send_ns, later(lease->counted.sent_ns + interval_ns(e),
                                             lease->newest.sent_ns + repeat_ns(e)));
    }
    bool was_refused = e->config.reports_sends && lease->newest.sent_ns != NEVER &&
                       e->own_turn.acked_ns < lease->newest.sent_ns;
    return earlier(paced_ns(e, lease->send_ns),
                   was_refused ? lease->sent_ns + e->params.gap_ns / 32 : NEVER);
}

static bool counts(const struct engine *e, const struct renewal *renewal)
{
    const struct lease *lease = &e->lease;
    bool is_confirmed =
        lease->confirmed_by == renewal->deputy && lease->confirmed_seq >= renewal->seq;
    return renewal->sent_ns != NEVER && has_left_host(e, renewal) &&
           (!renewal->is_late || is_confirmed);
}

// Extends the lease, because the transport has acknowledged this renewal. The renewal also names
// the deputy, which from now on must confirm any heartbeat that is sent late.
static void apply_renewal(struct engine *e, struct renewal renewal)
{
    struct lease *lease = &e->lease;
    if (renewal.end_ns >= lease->counted.end_ns || lease->counted.sent_ns == NEVER) {
        lease->counted = renewal;
    }
    lease->counted.epoch = renewal.epoch;
    lease->oldest = renewal.seq == lease->newest.seq ? no_renewal : lease->newest;
    if (renewal.is_late && lease->confirm_by_ns == NEVER) {
        lease->send_ns = renewal.sent_ns + interval_ns(e);
    }
}

// The renewal names no deputy, so that no later heartbeat is late (rule U3).
static void count_votes(struct engine *e)
{
    struct lease *lease = &e->lease;
    int at = ballots_newest_counted(e);
    if (at >= 0 && e->ballots.seqs[at] > lease->counted.seq) {
        int64_t sent_ns = e->ballots.sent_ns[at];
        int64_t before_ns = lease->counted.sent_ns != NEVER ? lease->counted.end_ns : LONG_AGO_NS;
        lease->counted = (struct renewal){.sent_ns = sent_ns,
                                          .end_ns = later(before_ns, end_ns(e, sent_ns)),
                                          .seq = e->ballots.seqs[at],
                                          .epoch = lease->epoch,
                                          .deputy = NODE_ABSENT};
    }
}

static void count_renewals(struct engine *e)
{
    const struct lease *lease = &e->lease;
    if (is_voting(e)) {
        count_votes(e);
        return;
    }
    if (lease->oldest.sent_ns == NEVER) {
        return;
    }
    if (counts(e, &lease->newest)) {
        apply_renewal(e, lease->newest);
    } else if (counts(e, &lease->oldest)) {
        apply_renewal(e, lease->oldest);
    }
}

static void report(struct engine *e, struct effects *fx)
{
    struct lease *lease = &e->lease;
    int64_t until_ns = lease_until_ns(e);
    if (until_ns == lease->reported_ns && lease->counted.epoch == lease->reported_epoch) {
        return;
    }
    struct event *event =
        emit_event(fx, lease->state == LEASE_LEADING ? EVENT_STEADY : EVENT_STOPPING);
    event->until_ns = lease->reported_ns = until_ns;
    event->epoch = lease->reported_epoch = lease->counted.epoch;
    if (trusts_only_lease(e)) {
        int64_t length_ns = lease_length_ns(e);
        event->notice_ns =
            lease_notice_ns(length_ns, e->config.keepalive_ns,
                            params_heartbeat_ns(&e->params, length_ns), e->params.gap_ns);
    }
}

// Reports a release that was sent earlier (rule U9).
static void stop_lingering(struct engine *e, struct effects *fx)
{
    if (e->lease.linger_ns != NEVER) {
        struct event *event = emit_event(fx, EVENT_STOPPING);
        event->reason = UNTAG_HANDOVER;
        event->until_ns = 0;
        event->epoch = e->lease.reported_epoch;
        e->lease.linger_ns = NEVER;
    }
}

// --- Becoming the leader -------------------------------------------------------------------------

void lease_claim(struct engine *e, bool is_successor, struct effects *fx)
{
    struct lease *lease = &e->lease;
    stop_lingering(e, fx);
    reset(e);
    lease->state = LEASE_CLAIMING;
    lease->epoch = lease->first_epoch = epoch_next(e);
    lease->is_forced = lease_waits_end_ns(e, false) > lease_waits_end_ns(e, true) &&
                       lease_waits_end_ns(e, false) > e->now_ns + e->params.gap_ns;
    lease->is_successor = is_successor;
    lease->claimed_ns = e->now_ns;
    // The claim is given up unless it counts within one lease (rule L3).
    lease->counted.end_ns = end_ns(e, e->now_ns);
    emit_note(fx, is_successor ? NOTE_INHERIT : NOTE_CLAIM, NAME_NONE);
    send_claim(e, fx);
}

// The claim must precede the application's greeting, from which a newcomer would conclude that this
// node is alive and has no lease (rule L2). Only acknowledgements limit the rate (rule J6).
void lease_repeat_claim(struct engine *e)
{
    if (e->lease.state == LEASE_CLAIMING && !is_voting(e) && e->config.keepalive_ns > 0) {
        e->lease.send_ns = earlier(e->lease.send_ns, e->now_ns);
    }
}

static int64_t begin_ns(const struct engine *e)
{
    const struct lease *lease = &e->lease;
    if (lease->state != LEASE_CLAIMING || lease->counted.sent_ns == NEVER) {
        return NEVER;
    }
    if (is_voting(e) && candidate_with_other_voters(e) == NODE_ABSENT) {
        return later(lease->counted.sent_ns, e->suspend.quiet_until_ns); // rule U3
    }
    int64_t aged_ns = lease->claimed_ns + (lease->is_successor ? 0 : e->params.gap_ns);
    return later(later(aged_ns, e->suspend.quiet_until_ns),
                 lease_waits_end_ns(e, lease->is_forced));
}

static void begin(struct engine *e)
{
    e->lease.state = LEASE_LEADING;
    e->lease.send_ns = e->now_ns;
    lease_waits_lead(e);
}

// --- Stepping down -------------------------------------------------------------------------------

// `rival` is the node that has taken the role without a hand-over, or NAME_NONE.
static void report_end(struct engine *e, enum untag_reason reason, struct name rival,
                       struct effects *fx)
{
    if (holds_lease(e) || e->lease.state == LEASE_LAPSING) {
        struct event *event =
            emit_event(fx, e->lease.state == LEASE_LEADING ? EVENT_UNSTEADY : EVENT_STOPPING);
        event->reason = reason;
        event->who = rival;
        event->until_ns = 0;
        event->epoch = e->lease.reported_epoch;
    }
}

static void release(struct engine *e, node_id successor, struct effects *fx)
{
    reset(e);
    if (!lease_is_linked(e)) {
        return;
    }
    struct message *m = lease_send_release(e, fx);
    if (successor != NODE_ABSENT) {
        m->successor = nodes_name(&e->nodes, successor);
        m->lease.for_ms = length_ms(e);
        lease_waits_for_successor(e, successor, m);
    }
}

static void abandon(struct engine *e, enum untag_reason reason, struct name rival,
                    struct effects *fx)
{
    stop_lingering(e, fx);
    if (e->lease.state != LEASE_IDLE) {
        report_end(e, reason, rival, fx);
        release(e, NODE_ABSENT, fx);
    }
}

void lease_abandon(struct engine *e, enum untag_reason reason, struct effects *fx)
{
    abandon(e, reason, NAME_NONE, fx);
}

// Ends the role, and tells the application for how long its work may go on (rule L7).
static void await_work(struct engine *e, enum lease_state next, enum untag_reason reason,
                       struct name rival, struct effects *fx)
{
    if (e->lease.state == LEASE_LEADING) {
        report_end(e, reason, rival, fx);
        e->lease.reported_ns = 0;
    }
    e->lease.state = next;
    report(e, fx);
}

// Ends a claim or role that must not be renewed again. A retained lease is released only when the
// work has stopped or the lease has run out, because the release lets a successor start (rule L7).
static void yield(struct engine *e, enum untag_reason reason, struct name rival, struct effects *fx)
{
    if (!holds_lease(e) || !e->lease.retains) {
        abandon(e, reason, rival, fx);
        return;
    }
    e->lease.counted.end_ns = lease_until_ns(e);
    e->lease.confirm_by_ns = e->lease.release_ns = NEVER;
    deputy_reset(e);
    await_work(e, LEASE_LAPSING, reason, rival, fx);
}

// Whether another node may lead before a disconnected one's lease has ended (rule L9). The
// transport may report the node as gone (rule L6). Without acknowledgements, the last heartbeats
// may have been lost, as between the loss of a carrier and its detection.
static bool may_be_forced_out(const struct engine *e)
{
    return e->config.takeover == TAKEOVER_AT_ONCE || e->config.reports_sends;
}

// Whether a disconnection is no worse than a silent cut (rule L9). That needs acknowledgements
// from a server that all members share: a Serf agent that has restarted reaches none of them.
static bool outlasts_outage(const struct engine *e)
{
    return trusts_only_lease(e) && !e->config.reports_sends && !e->config.misses_crashes;
}

// Without `hold`, the lease is cut to two gaps, because a node that starts now waits only for three
// (rule L1). Renewals that have not counted may be lost, and must not count after a reconnection.
void lease_link_down(struct engine *e, enum untag_reason reason, struct effects *fx)
{
    struct lease *lease = &e->lease;
    if (lease_is_linked(e)) {
        return; // rule U1
    }
    bool must_end = may_be_forced_out(e) && !outlasts_outage(e);
    if (reason != UNTAG_LINK || must_end || !holds_lease(e) || lease->release_ns != NEVER) {
        lease_abandon(e, reason, fx);
        return;
    }

    lease->counted.end_ns = lease_until_ns(e);
    if (!outlasts_outage(e)) {
        lease->counted.end_ns = earlier(lease->counted.end_ns, e->now_ns + 2 * e->params.gap_ns);
    }
    lease->oldest = lease->newest = no_renewal;
    lease->successor = NODE_ABSENT;
    lease->confirm_by_ns = NEVER;
    // A connection counts as an acknowledgement of all that was sent until then.
    lease->send_ns = e->now_ns + 1;
    deputy_reset(e);
    report(e, fx);
}

void lease_step_down(struct engine *e, enum untag_reason reason, struct effects *fx)
{
    struct lease *lease = &e->lease;
    bool waits = lease->retains && reason != UNTAG_STOP;
    if (holds_lease(e) && waits) {
        await_work(e, LEASE_STOPPING, reason, NAME_NONE, fx);
    } else if (holds_lease(e)) {
        report_end(e, reason, NAME_NONE, fx);
        release(e, choose_deputy(e), fx);
    } else if (lease->state == LEASE_CLAIMING || !waits) {
        lease_abandon(e, reason, fx);
    }
}

void lease_retain(struct engine *e, bool retains, struct effects *fx)
{
    struct lease *lease = &e->lease;
    lease->retains = retains;
    if (retains && holds_lease(e)) {
        lease->send_ns = earlier(lease->send_ns, lease->sent_ns + interval_ns(e));
    } else if (!retains && (lease->state == LEASE_LAPSING ||
                            (lease->state == LEASE_STOPPING && !lease_is_linked(e)))) {
        lease_abandon(e, UNTAG_HANDOVER, fx);
    } else if (!retains && lease->state == LEASE_STOPPING && lease->release_ns == NEVER) {
        lease->release_ns = e->now_ns + e->params.gap_ns / 4;
        lease->send_ns = e->now_ns;
    }
}

// Releases a retained lease whose work has stopped. The deputy is named as successor only if it has
// just confirmed, because all other nodes would wait a whole lease for a dead one (rule L11).
static void release_if_due(struct engine *e, struct effects *fx)
{
    if (e->lease.release_ns == NEVER) {
        return;
    }
    node_id deputy = choose_deputy(e);
    bool has_confirmed = deputy_has_confirmed(e, deputy, e->params.gap_ns / 4);
    if (has_confirmed || deputy == NODE_ABSENT || e->now_ns >= e->lease.release_ns) {
        if (is_voting(e) && has_confirmed && e->deputy.is_ready) {
            // The application must not leave the group before this node has voted (rule U9).
            e->lease.linger_ns = e->now_ns + 2 * e->params.gap_ns;
        } else {
            report_end(e, UNTAG_HANDOVER, NAME_NONE, fx);
        }
        release(e, has_confirmed && e->deputy.is_ready ? deputy : NODE_ABSENT, fx);
    }
}

static int64_t last_input_ns(const struct engine *e)
{
    return later(e->index.heard_ns, e->voter.answered_ns);
}

bool lease_awaits_input(const struct engine *e)
{
    bool needs_votes = e->config.voter_count > 1 && !e->ballots.is_solo;
    return needs_votes && last_input_ns(e) < e->lease.unheard_ns;
}

void lease_expire(struct engine *e, struct effects *fx)
{
    struct lease *lease = &e->lease;
    if (e->now_ns >= lease->linger_ns) {
        stop_lingering(e, fx);
    }
    if (lease->state == LEASE_IDLE) {
        return;
    }
    int64_t until_ns = holds_lease(e) ? lease_until_ns(e) : lease->counted.end_ns;
    if (e->now_ns >= until_ns) {
        bool has_slept = e->now_ns - until_ns > params_slack_ns(&e->params);
        if (lease->state == LEASE_LEADING && !has_slept) {
            lease_waits_lapse(e);
        }
        if (is_voting(e) && !has_slept && e->now_ns - last_input_ns(e) > e->params.gap_ns / 2) {
            lease->unheard_ns = e->now_ns;
        }
        enum untag_reason reason = is_linked(e) ? UNTAG_LEASE : UNTAG_LINK;
        lease_abandon(e, has_slept ? UNTAG_SUSPEND : reason, fx);
    } else if (e->now_ns >= lease->confirm_by_ns) {
        // The note says that this node remains the leader.
        if (lease->state == LEASE_LEADING) {
            emit_note(fx, NOTE_NO_SUCCESSOR, nodes_name(&e->nodes, lease->successor));
        }
        lease_cancel_hand_over(e);
    }
    deputy_expire(e, fx);
}

// --- Hand-over ---------------------------------------------------------------------------------

// Starts handing the role to `successor`, which must confirm before this node steps down (rule L5).
// That avoids stopping the service for a dead successor. It also makes the successor read all its
// queued messages, so that it can lead at once afterwards.
void lease_hand_over(struct engine *e, node_id successor)
{
    struct lease *lease = &e->lease;
    if (holds_lease(e) && may_succeed(e, successor)) {
        lease->successor = successor;
        lease->confirm_by_ns = e->now_ns + deputy_timeout_ns(e);
        lease->is_extended = false;
        lease->send_ns = e->now_ns;
    }
}

void lease_cancel_hand_over(struct engine *e)
{
    if (e->lease.confirm_by_ns != NEVER) {
        e->lease.successor = NODE_ABSENT;
        e->lease.confirm_by_ns = NEVER;
    }
}

// Cancels the repeat that was planned in case the newest heartbeat stays unconfirmed (rule L11).
// Call before the confirmation is recorded.
static void cancel_repeat(struct engine *e, node_id sender, const struct message *confirmation)
{
    struct lease *lease = &e->lease;
    const struct renewal *newest = &lease->newest;
    if (is_voting(e) || sender != newest->deputy || confirmation->lease.heard != newest->seq) {
        return;
    }
    // The heartbeat after a term's first confirmation shows the backing to a rival (rule L4).
    if (!support_is_backed(e) || lease->confirmed_ns >= newest->sent_ns) {
        return;
    }
    // A heartbeat that is due sooner has another purpose, such as the response to an `init`.
    if (lease->send_ns == newest->sent_ns + e->params.gap_ns / 2) {
        lease->send_ns = newest->sent_ns + interval_ns(e);
    }
}

static void handle_release(struct engine *e, node_id sender, const struct message *m,
                           struct effects *fx)
{
    struct lease *lease = &e->lease;
    if (m->epoch != lease->epoch || m->lease.heard == 0) {
        return;
    }
    if (m->lease.offer) {
        if (lease->successor == NODE_ABSENT) {
            lease_hand_over(e, sender);
        }
        return;
    }
    cancel_repeat(e, sender, m);
    lease->confirmed_seq = sender == lease->confirmed_by
                               ? later(lease->confirmed_seq, m->lease.heard)
                               : m->lease.heard;
    lease->confirmed_by = sender;
    lease->confirmed_ns = e->now_ns;
    deputy_confirmed(e, sender, m->lease.for_ms * NS_PER_MS);
    if (sender != lease->successor || lease->confirm_by_ns == NEVER) {
        return;
    }
    if (m->lease.for_ms == 0) {
        lease->confirm_by_ns = NEVER;
        lease_step_down(e, UNTAG_HANDOVER, fx);
    } else if (!lease->is_extended) {
        lease->is_extended = true;
        // The wait of a node that has just started.
        lease->confirm_by_ns += later(3 * e->params.gap_ns, is_voting(e) ? VOTING_HOLD_NS : 0);
    }
}

// --- Other claimants and leaders (rule L4) -------------------------------------------------------

// Steps down for a node that was notified that this one is gone (rule L6). That claimant does not
// wait for the lease to expire, so only heartbeats can hold it off while the work stops.
static void handle_forced_claim(struct engine *e, const struct message *m, struct effects *fx)
{
    if (e->lease.state == LEASE_LEADING) {
        emit_note(fx, NOTE_FORCED_OUT, m->node);
    }
    if (e->lease.retains) {
        await_work(e, LEASE_STOPPING, UNTAG_HANDOVER, m->node, fx);
        lease_schedule_heartbeat(e);
    } else {
        abandon(e, UNTAG_HANDOVER, m->node, fx);
    }
}

// Handles another leader's heartbeat whose epoch is not below this node's. If this node stays,
// renew() takes a higher epoch, to which the rival yields.
static void handle_rival(struct engine *e, node_id rival, const struct message *m,
                         struct effects *fx)
{
    if (e->lease.state == LEASE_LEADING && m->epoch > e->lease.epoch &&
        support_exceeds(e, rival, m)) {
        emit_note(fx, NOTE_INCUMBENT, m->node);
        e->lease.overtake_ns = NEVER;
        // A member may confirm the rival before it reads the new epoch. The next heartbeats show
        // as much support, so that the rival still yields.
        if (support_is_backed(e)) {
            e->lease.confirmed_ns = e->now_ns;
        }
    } else {
        emit_note(fx, NOTE_OTHER_LEADER, m->node);
        yield(e, UNTAG_HANDOVER, m->node, fx);
    }
}

// The epoch may be that of another leader, who responds to a heartbeat. Exceeding it before rule L4
// has decided between the two would restart the work of the one that stays.
void lease_epoch_reported(struct engine *e, int64_t epoch)
{
    if (holds_lease(e) && epoch > highest_epoch(e) && e->lease.overtake_ns == NEVER) {
        e->lease.overtake_ns = e->now_ns + deputy_timeout_ns(e);
        lease_schedule_heartbeat(e);
    }
}

void lease_received(struct engine *e, node_id sender, const struct message *m, struct effects *fx)
{
    struct lease *lease = &e->lease;
    bool is_heartbeat = m->type == MESSAGE_BEAT, is_claim = m->type == MESSAGE_CLAIM;
    // The votes show that a rival with the same voters has no lease, unless this node has no votes.
    bool is_stale = is_voting(e) && m->lease.voters == voters_hash(e);
    if (is_heartbeat) {
        stop_lingering(e, fx);
    }
    if (lease->state == LEASE_CLAIMING) {
        lease->is_successor &= !is_claim;
        if (is_heartbeat || m->epoch >= lease->epoch) {
            lease_abandon(e, UNTAG_HANDOVER, fx);
        }
    } else if (holds_lease(e)) {
        bool is_forced_out = is_claim && m->lease.forced && m->epoch >= lease->first_epoch;
        if (is_forced_out) {
            handle_forced_claim(e, m, fx);
        } else if (is_heartbeat && (e->ballots.is_solo || support_shows_successor(e, m))) {
            emit_note(fx, NOTE_OTHER_LEADER, m->node);
            yield(e, UNTAG_HANDOVER, m->node, fx);
        } else if (is_heartbeat && m->epoch >= lease->epoch && !is_stale) {
            handle_rival(e, sender, m, fx);
        } else if (m->type == MESSAGE_RELEASE) {
            handle_release(e, sender, m, fx);
        } else if (is_heartbeat || is_claim) {
            lease_schedule_heartbeat(e);
        }
    }
}

// Shortens this node's lease to the maximum that the changed parameters allow, because other nodes
// will no longer wait beyond that.
void lease_params_changed(struct engine *e)
{
    struct lease *lease = &e->lease;
    int64_t most_ns = e->now_ns + params_lease_ns(&e->params, 0) * (LEASE_MARGIN_DIVISOR - 1) /
                                      LEASE_MARGIN_DIVISOR;
    ballots_clear(e); // the voters have promised the previous length
    lease->counted.end_ns = earlier(lease->counted.end_ns, most_ns);
    lease->oldest.end_ns = earlier(lease->oldest.end_ns, most_ns);
    lease->newest.end_ns = earlier(lease->newest.end_ns, most_ns);
    lease_schedule_heartbeat(e);
}

// --- Time --------------------------------------------------------------------------------------

// Gives up the lease, or the attempt to obtain it, if this node may no longer lead. An attempt is
// also given up if the process was suspended, because a node that joined meanwhile does not know of
// it.
static void check_conditions(struct engine *e, struct effects *fx)
{
    const struct lease *lease = &e->lease;
    if (must_give_way(e)) {
        lease_abandon(e, UNTAG_HANDOVER, fx);
    } else if (lease->state == LEASE_CLAIMING) {
        bool has_slept = e->now_ns - lease->sent_ns > e->params.gap_ns / 2 + repeat_ns(e);
        if (has_slept || highest_epoch(e) > lease->epoch || partition_is_likely(e)) {
            lease_abandon(e, UNTAG_HANDOVER, fx);
        }
    } else if (partition_is_certain(e)) {
        yield(e, UNTAG_LINK, NAME_NONE, fx);
    }
}

static void renew(struct engine *e, struct effects *fx)
{
    struct lease *lease = &e->lease;
    lease->alone_ns = lease->has_met ? lease->alone_ns : e->now_ns;
    lease->overtake_ns = e->now_ns >= lease->overtake_ns ? NEVER : lease->overtake_ns;
    if (highest_epoch(e) > lease->epoch && lease->overtake_ns == NEVER) {
        // Another leader has used a higher epoch, so switch to one that is higher still (rule L8).
        lease->epoch = epoch_next(e);
        ballots_clear(e);
        lease->send_ns = e->now_ns;
    }
    if (support_has_ended(e)) {
        lease->confirmed_ns = LONG_AGO_NS;
    }
    if (node_to_name(e) != lease->newest.deputy && lease->newest.sent_ns != NEVER) {
        lease_schedule_heartbeat(e);
    }
    if (e->now_ns >= heartbeat_due_ns(e)) {
        send_heartbeat(e, fx);
        count_renewals(e);
    }
    report(e, fx);
}

// Under voting, no rule of the lease depends on acknowledgements (rule U1).
static int64_t begin_if_acked_ns(const struct engine *e)
{
    return ack_is_stale(e) && !is_voting(e) ? NEVER : begin_ns(e);
}

void lease_due(struct engine *e, bool is_timer, struct effects *fx)
{
    struct lease *lease = &e->lease;
    lease->has_met |= e->ranks.seen > 1;
    if (lease->state == LEASE_CLAIMING || holds_lease(e)) {
        check_conditions(e, fx);
        release_if_due(e, fx);
    }
    if (lease->state == LEASE_IDLE || lease->state == LEASE_LAPSING) {
        return;
    }
    count_renewals(e);
    if (is_timer && e->now_ns >= begin_if_acked_ns(e)) {
        begin(e);
    }
    if (is_timer && is_voting(e) && holds_lease(e)) {
        ballots_review(e, lease->counted.sent_ns + interval_ns(e));
    }
    if (holds_lease(e)) {
        renew(e, fx);
    } else if (e->now_ns >= paced_ns(e, lease->send_ns)) {
        send_claim(e, fx);
        count_renewals(e);
    }
}

int64_t lease_due_ns(const struct engine *e)
{
    const struct lease *lease = &e->lease;
    if (lease->state == LEASE_IDLE) {
        return lease->linger_ns;
    }
    if (lease->state == LEASE_LAPSING || !lease_is_linked(e)) {
        return lease->counted.end_ns;
    }
    int64_t at_ns = earlier(paced_ns(e, lease->send_ns), lease->confirm_by_ns);
    if (holds_lease(e)) {
        at_ns = earlier(at_ns, earlier(heartbeat_due_ns(e), lease->overtake_ns));
        return earlier(earlier(at_ns, lease->release_ns), lease_until_ns(e));
    }
    return earlier(earlier(at_ns, lease->counted.end_ns), begin_if_acked_ns(e));
}
