// SPDX-License-Identifier: MIT
// Decides when this node sends a claim or heartbeat, and which of them extend its lease (rule L3).
// Each such message is a "renewal". It "counts" once it is known to have left this host, and then
// moves `until`, the time up to which this node may act as the leader. lease.c decides whether the
// node wants the lease at all.
//
// The gap is 1.5 s, the lease 10 s and the keepalive 30 s. The leader a names b as its deputy:
//
//    0.0 s   a sends a heartbeat, and b will wait until 10 s. The broker acknowledges it, so it
//            counts, and `until` is 9.8 s: the lease less its margin.
//    4.5 s   The next heartbeat is due, but a is stalled.
//    9.0 s   a sends it. It may take a gap to reach b, whose wait ends before then, so it is
//            "late". It asks b for a confirmation.
//    9.1 s   b's confirmation shows that b still waits. The heartbeat counts, and moves `until`
//            to 18.8 s.
//
// Under voting, the votes decide which renewals count (ballots.c).
#include "renewal.h"

#include "base/util/lease_times.h"
#include "candidates.h"
#include "core/base/effects.h"
#include "core/base/lease_query.h"
#include "core/base/predicates.h"
#include "core/membership/liveness.h"
#include "core/membership/silence.h"
#include "core/voting/votes/ballots.h"
#include "core/voting/votes/promise.h"
#include "deputy.h"
#include "epoch.h"
#include "lease_waits.h"
#include "support.h"

static const struct renewal no_renewal = {.sent_ns = NEVER, .deputy = NODE_ABSENT};

void renewal_reset(struct engine *e)
{
    struct lease *lease = &e->lease;
    lease->counted = lease->oldest = lease->newest = no_renewal;
    lease->send_ns = NEVER;
    lease->confirmed_by = NODE_ABSENT;
    lease->confirmed_seq = 0;
    lease->confirmed_ns = LONG_AGO_NS;
}

void renewal_init(struct engine *e)
{
    e->lease.sent_ns = e->lease.lost_ns = LONG_AGO_NS;
}

// --- Times ---------------------------------------------------------------------------------------

// Returns the time between a claimant's claims, and between a leader's urgent heartbeats.
static int64_t repeat_ns(const struct engine *e)
{
    return e->params.gap_ns / 8;
}

// Returns the time after which a heartbeat is repeated that has asked for a confirmation, but is
// not urgent (rules L4, L11).
static int64_t ask_again_ns(const struct engine *e)
{
    return e->params.gap_ns / 2;
}

int64_t renewal_interval_ns(const struct engine *e)
{
    int64_t length_ns = lease_length_ns(e);
    if (is_voting(e)) {
        return params_voting_heartbeat_ns(&e->params, length_ns);
    }

    int64_t usual_ns = params_heartbeat_ns(&e->params, length_ns);
    // An application retains the lease because work depends on it (rule L7), and a short stall must
    // not stop that work. So 1.7 gaps of the lease are still left when a heartbeat is due.
    if (e->lease.retains) {
        return earlier(usual_ns, length_ns - lease_reserve_ns(e->params.gap_ns));
    }
    return usual_ns;
}

uint32_t renewal_length_ms(const struct engine *e)
{
    return (uint32_t)((lease_length_ns(e) + NS_PER_MS - 1) / NS_PER_MS);
}

// Returns the end of the lease that a renewal sent at `sent_ns` gives.
static int64_t end_ns(const struct engine *e, int64_t sent_ns)
{
    return sent_ns + lease_less_margin_ns(lease_length_ns(e));
}

// --- Sending -------------------------------------------------------------------------------------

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
    // Every lease message also serves the detection of dead members (rules H5, H6).
    liveness_complete(e, m);
    silence_complete(e, m);
    return m;
}

struct message *lease_send_release(struct engine *e, struct effects *fx)
{
    return send_message(e, MESSAGE_RELEASE, fx);
}

// The message has no epoch, so that no claimant yields to it. It leaves `sent_ns` as it is, so that
// it does not delay this node's own claim.
struct message *lease_send_member_heartbeat(struct engine *e, struct effects *fx)
{
    int64_t sent_ns = e->lease.sent_ns;
    struct message *m = lease_send_release(e, fx);
    m->epoch = 0;
    e->lease.sent_ns = sent_ns;
    return m;
}

// Records a renewal that has just been sent. Of those that do not count yet, only the oldest and
// the newest are stored. The oldest extends the lease even if new ones are sent faster than they
// are acknowledged.
static void note_renewal(struct engine *e, node_id deputy, bool is_late)
{
    struct lease *lease = &e->lease;
    lease->newest = (struct renewal){.sent_ns = e->now_ns,
                                     .end_ns = end_ns(e, e->now_ns),
                                     .gap_ns = e->params.gap_ns,
                                     .seq = lease->seq,
                                     .epoch = lease->epoch,
                                     .deputy = deputy,
                                     .is_late = is_late};
    if (lease->oldest.sent_ns == NEVER) {
        lease->oldest = lease->newest;
    }
}

static void send_claim(struct engine *e, struct effects *fx)
{
    struct message *m = send_message(e, MESSAGE_CLAIM, fx);
    m->lease.for_ms = renewal_length_ms(e);
    note_renewal(e, NODE_ABSENT, false);
    e->lease.send_ns = e->now_ns + repeat_ns(e);

    if (is_voting(e)) {
        // A claimant repeats its claim as soon as it can vote for itself (rule U3).
        int64_t free_ns = promise_free_ns(e, e->config.nonce);
        if (free_ns > e->now_ns) {
            e->lease.send_ns = earlier(e->lease.send_ns, free_ns);
        }
        ballots_open(e, m);
    }
}

void renewal_start_claim(struct engine *e, struct effects *fx)
{
    // The attempt is given up unless a claim counts within one lease.
    e->lease.counted.end_ns = end_ns(e, e->now_ns);
    send_claim(e, fx);
}

// Whether this leader waits for a confirmation before it steps down or releases (rules L5, L11).
static bool is_handing_over(const struct engine *e)
{
    return e->lease.confirm_by_ns != NEVER || e->lease.release_ns != NEVER;
}

// Returns the node that the next heartbeat names as deputy, or NODE_ABSENT.
static node_id node_to_name(const struct engine *e)
{
    node_id deputy = best_deputy(e);
    // Only the named node confirms, and these two need the real deputy's confirmation.
    if (is_handing_over(e) || deputy_check_is_due(e, deputy)) {
        return deputy;
    }
    // A leader without backing names a member that can confirm, even one that cannot lead (L4).
    if (support_is_wanted(e)) {
        return support_choose_member(e, deputy);
    }
    return deputy;
}

// Whether a heartbeat that is sent now might reach the deputy after its wait has ended. Every other
// node waits a gap longer (rule L1).
static bool is_late(const struct engine *e)
{
    const struct renewal *counted = &e->lease.counted;
    if (counted->deputy == NODE_ABSENT) {
        return false;
    }
    // If the gap has grown, the previous one applies, because the lease was sized for it.
    int64_t gap_ns = earlier(counted->gap_ns, e->params.gap_ns);
    return e->now_ns > counted->end_ns - gap_ns;
}

static bool is_lost(const struct engine *e, const struct renewal *renewal)
{
    return renewal->sent_ns <= e->lease.lost_ns;
}

// Returns when a renewal that the broker has not sent back is repeated, or NEVER if it has counted.
static int64_t repeat_due_ns(const struct engine *e, const struct renewal *renewal)
{
    if (!leases_through_broker(e) || e->lease.oldest.sent_ns == NEVER) {
        return NEVER;
    }
    return renewal->sent_ns + (is_lost(e, renewal) ? repeat_ns(e) : e->params.gap_ns);
}

// Whether a heartbeat that is not urgent asks `deputy` for a confirmation.
static bool asks_deputy(const struct engine *e, node_id deputy)
{
    if (deputy == NODE_ABSENT) {
        return false;
    }
    return support_is_wanted(e) || deputy_check_is_due(e, deputy);
}

// Opens the count of a heartbeat's votes, and adds the fields about the witness (witness.c).
static void add_voting_fields(struct engine *e, struct message *heartbeat)
{
    ballots_open(e, heartbeat);
    bool is_testing = e->proof.phase == PROOF_TAKING || e->proof.phase == PROOF_HOLDING;
    heartbeat->lease.witness = uses_witness(e) && (e->ballots.needs_witness || is_testing);
    heartbeat->lease.proof = proof_flags(e);
    heartbeat->lease.unsafe = unsafe_flags(e);
}

static void send_heartbeat(struct engine *e, struct effects *fx)
{
    struct lease *lease = &e->lease;
    bool late = is_late(e);
    bool is_urgent = late || is_handing_over(e);
    // A late heartbeat needs the confirmation of the node whose wait is about to end.
    node_id deputy = late ? lease->counted.deputy : node_to_name(e);
    bool checks_deputy = asks_deputy(e, deputy);
    // The deputy's confirmation can replace an echo that is lost again.
    bool is_repeat = e->now_ns >= repeat_due_ns(e, &lease->oldest);

    struct message *m = send_message(e, MESSAGE_BEAT, fx);
    m->lease.for_ms = renewal_length_ms(e);
    m->lease.deputy = deputy != NODE_ABSENT ? nodes_name(&e->nodes, deputy) : NAME_NONE;
    // The protocol calls this field `late`, whatever the reason for the confirmation is.
    m->lease.confirm = is_urgent || checks_deputy || (is_repeat && deputy != NODE_ABSENT);
    m->lease.passive = is_passive(e, SELF);
    m->lease.work = has_requested_role(e, SELF);
    support_describe(e, m);
    note_renewal(e, deputy, late);
    if (is_voting(e)) {
        add_voting_fields(e, m);
    }
    // After a missing echo, this node's own connection is the likelier cause of the deputy's
    // silence.
    deputy_named(e, deputy, is_urgent || checks_deputy);

    int64_t wait_ns = renewal_interval_ns(e);
    if (is_urgent) {
        wait_ns = earlier(wait_ns, repeat_ns(e));
    } else if (checks_deputy) {
        wait_ns = earlier(wait_ns, ask_again_ns(e));
    }
    lease->send_ns = e->now_ns + wait_ns;
}

// --- Which renewals count ------------------------------------------------------------------------

static bool has_left_host(const struct engine *e, const struct renewal *renewal)
{
    // A server's acknowledgement covers all earlier packets (rule J3).
    if (has_server(e)) {
        return e->own_turn.acked_ns >= renewal->sent_ns;
    }
    // Without a server, the transport may report each packet that the kernel has accepted, and that
    // covers no other packet. A late heartbeat needs no such report, because it needs the deputy's
    // confirmation.
    if (e->config.reports_sends && !renewal->is_late) {
        return e->own_turn.acked_ns == renewal->sent_ns;
    }
    return true;
}

static bool counts(const struct engine *e, const struct renewal *renewal)
{
    if (renewal->sent_ns == NEVER) {
        return false;
    }
    bool is_confirmed =
        e->lease.confirmed_by == renewal->deputy && e->lease.confirmed_seq >= renewal->seq;
    if (renewal->is_late && !is_confirmed) {
        return false;
    }
    if (!leases_through_broker(e)) {
        return has_left_host(e, renewal);
    }
    // The broker has delivered it if the deputy or this node has received it. The echo of a later
    // packet does not show that.
    return is_confirmed || (has_left_host(e, renewal) && !is_lost(e, renewal));
}

// Extends the lease by a renewal that counts. The deputy that it names must from now on confirm any
// late heartbeat.
static void apply_renewal(struct engine *e, struct renewal renewal)
{
    struct lease *lease = &e->lease;
    // The first one that counts replaces the limit of the attempt. No later one shortens the lease.
    if (renewal.end_ns >= lease->counted.end_ns || lease->counted.sent_ns == NEVER) {
        lease->counted = renewal;
    }
    lease->counted.epoch = renewal.epoch;
    lease->oldest = renewal.seq == lease->newest.seq ? no_renewal : lease->newest;

    // A late heartbeat that counts is not repeated, unless a requested hand-over awaits its
    // confirmation.
    if (renewal.is_late && lease->confirm_by_ns == NEVER) {
        lease->send_ns = renewal.sent_ns + renewal_interval_ns(e);
    }
}

// Extends the lease by the newest renewal that has enough votes (rule U3).
static void count_votes(struct engine *e)
{
    struct lease *lease = &e->lease;
    int at = ballots_newest_counted(e);
    if (at < 0 || e->ballots.seqs[at] <= lease->counted.seq) {
        return;
    }

    int64_t sent_ns = e->ballots.sent_ns[at];
    int64_t new_end_ns = end_ns(e, sent_ns);
    if (lease->counted.sent_ns != NEVER) {
        new_end_ns = later(new_end_ns, lease->counted.end_ns);
    }
    // The entry names no deputy, so that no later heartbeat is late.
    lease->counted = (struct renewal){.sent_ns = sent_ns,
                                      .end_ns = new_end_ns,
                                      .seq = e->ballots.seqs[at],
                                      .epoch = lease->epoch,
                                      .deputy = NODE_ABSENT};
}

void renewal_count(struct engine *e)
{
    const struct lease *lease = &e->lease;
    if (is_voting(e)) {
        count_votes(e);
        return;
    }
    if (lease->oldest.sent_ns == NEVER) {
        return; // all renewals have counted
    }
    if (counts(e, &lease->newest)) {
        apply_renewal(e, lease->newest);
    } else if (counts(e, &lease->oldest)) {
        apply_renewal(e, lease->oldest);
    }
}

void renewal_lost(struct engine *e, int64_t sent_ns)
{
    e->lease.lost_ns = later(e->lease.lost_ns, sent_ns);
}

// --- Confirmations -------------------------------------------------------------------------------

// Cancels the repeat that was planned in case the newest heartbeat stays unconfirmed (rule L11).
// Call before the confirmation is recorded.
static void cancel_repeat(struct engine *e, node_id sender, const struct message *confirmation)
{
    struct lease *lease = &e->lease;
    const struct renewal *newest = &lease->newest;
    if (is_voting(e)) {
        return;
    }
    if (sender != newest->deputy || confirmation->lease.heard != newest->seq) {
        return;
    }
    // After a term's first confirmation, the repeat is the first heartbeat that shows a rival that
    // a member follows this leader (rule L4), so it stays.
    bool had_backing = support_is_backed(e) && lease->confirmed_ns < newest->sent_ns;
    if (!had_backing) {
        return;
    }
    // A heartbeat that is due sooner has another purpose, such as the response to an `init`.
    if (lease->send_ns == newest->sent_ns + ask_again_ns(e)) {
        lease->send_ns = newest->sent_ns + renewal_interval_ns(e);
    }
}

void renewal_confirmed(struct engine *e, node_id sender, const struct message *confirmation)
{
    struct lease *lease = &e->lease;
    cancel_repeat(e, sender, confirmation);

    // One member's confirmations may arrive out of order.
    int64_t seq = confirmation->lease.heard;
    if (sender == lease->confirmed_by) {
        seq = later(seq, lease->confirmed_seq);
    }
    lease->confirmed_seq = seq;
    lease->confirmed_by = sender;
    lease->confirmed_ns = e->now_ns;
    deputy_confirmed(e, sender, confirmation->lease.for_ms * NS_PER_MS);
}

void renewal_refresh_backing(struct engine *e)
{
    if (support_is_backed(e)) {
        e->lease.confirmed_ns = e->now_ns;
    }
}

// --- Shortening the lease ------------------------------------------------------------------------

void renewal_cut_lease(struct engine *e, int64_t limit_ns)
{
    e->lease.counted.end_ns = earlier(lease_until_ns(e), limit_ns);
}

// Renewals that have not counted may have been lost with the connection. They are forgotten,
// because the next connection sets `acked_ns` to its own time, which would make them count. That
// may be this very nanosecond, so the next renewal is sent after it.
void renewal_link_down(struct engine *e)
{
    e->lease.oldest = e->lease.newest = no_renewal;
    e->lease.send_ns = e->now_ns + 1;
}

// Shortens this node's lease to the longest that the new parameters allow, because other nodes no
// longer wait beyond that (rule L1).
void lease_params_changed(struct engine *e)
{
    struct lease *lease = &e->lease;
    int64_t longest_ns = params_lease_ns(&e->params, 0);
    int64_t limit_ns = e->now_ns + longest_ns * (LEASE_MARGIN_DIVISOR - 1) / LEASE_MARGIN_DIVISOR;

    ballots_clear(e); // the voters have promised the previous length
    lease->counted.end_ns = earlier(lease->counted.end_ns, limit_ns);
    lease->oldest.end_ns = earlier(lease->oldest.end_ns, limit_ns);
    lease->newest.end_ns = earlier(lease->newest.end_ns, limit_ns);
    lease_schedule_heartbeat(e);
}

// --- When the next renewal is due ----------------------------------------------------------------

// Returns when a renewal that is due at `due_ns` may follow the last one. While the server has not
// acknowledged that one, more of them would only add to its queue (rule J6).
static int64_t paced_ns(const struct engine *e, int64_t due_ns)
{
    const struct renewal *last = &e->lease.newest;
    // Without a server there is no such queue, and voting does not use acknowledgements (rule U1).
    if (!has_server(e) || is_voting(e)) {
        return due_ns;
    }
    if (last->sent_ns == NEVER || has_left_host(e, last)) {
        return due_ns;
    }
    return later(due_ns, last->sent_ns + e->params.gap_ns / 2);
}

// Whether the kernel has refused to send the newest renewal, as a firewall makes it do.
static bool was_refused(const struct engine *e)
{
    const struct renewal *last = &e->lease.newest;
    if (!e->config.reports_sends || last->sent_ns == NEVER) {
        return false;
    }
    return e->own_turn.acked_ns < last->sent_ns;
}

static int64_t heartbeat_due_ns(const struct engine *e)
{
    const struct lease *lease = &e->lease;
    // Under voting, a heartbeat is due one interval after the last that counted, and is repeated
    // until one counts (rule U3).
    if (is_voting(e)) {
        int64_t regular_ns = lease->counted.sent_ns + renewal_interval_ns(e);
        return earlier(lease->send_ns, later(regular_ns, lease->newest.sent_ns + repeat_ns(e)));
    }

    int64_t due_ns = paced_ns(e, earlier(lease->send_ns, repeat_due_ns(e, &lease->newest)));
    // A refused heartbeat has cost no traffic, so it is soon tried again.
    if (was_refused(e)) {
        return earlier(due_ns, lease->sent_ns + e->params.gap_ns / 32);
    }
    return due_ns;
}

// A broker delivers in one order to all. A claim that it sends back therefore follows every
// heartbeat that has extended a lease before that claim was sent, however slow the connections are.
bool renewal_needs_final_claim(const struct engine *e, int64_t sent_ns)
{
    return leases_through_broker(e) && sent_ns < lease_waits_end_ns(e);
}

static int64_t claim_due_ns(const struct engine *e)
{
    int64_t due_ns = e->lease.send_ns;
    if (renewal_needs_final_claim(e, e->lease.newest.sent_ns)) {
        due_ns = earlier(due_ns, lease_waits_end_ns(e));
    }
    return paced_ns(e, due_ns);
}

int64_t renewal_due_ns(const struct engine *e)
{
    return holds_lease(e) ? heartbeat_due_ns(e) : claim_due_ns(e);
}

void renewal_send_now(struct engine *e)
{
    e->lease.send_ns = e->now_ns;
}

void lease_schedule_heartbeat(struct engine *e)
{
    if (holds_lease(e)) {
        e->lease.send_ns = earlier(e->lease.send_ns, e->lease.sent_ns + repeat_ns(e));
    }
}

int64_t lease_next_heartbeat_ns(const struct engine *e)
{
    return paced_ns(e, e->lease.sent_ns + repeat_ns(e));
}

void renewal_interval_changed(struct engine *e)
{
    e->lease.send_ns = earlier(e->lease.send_ns, e->lease.sent_ns + renewal_interval_ns(e));
}

bool renewal_claim_is_overdue(const struct engine *e)
{
    return e->now_ns - e->lease.sent_ns > repeat_ns(e) + e->params.gap_ns / 2;
}

void renewal_claim_due(struct engine *e, struct effects *fx)
{
    if (e->now_ns >= claim_due_ns(e)) {
        send_claim(e, fx);
        renewal_count(e); // it counts at once if the transport neither acknowledges nor reports it
    }
}

void renewal_heartbeat_due(struct engine *e, struct effects *fx)
{
    struct lease *lease = &e->lease;
    if (support_has_ended(e)) {
        lease->confirmed_ns = LONG_AGO_NS;
    }
    // The members must soon learn of a new deputy.
    if (node_to_name(e) != lease->newest.deputy && lease->newest.sent_ns != NEVER) {
        lease_schedule_heartbeat(e);
    }

    if (e->now_ns >= heartbeat_due_ns(e)) {
        send_heartbeat(e, fx);
        renewal_count(e);
    }
}
