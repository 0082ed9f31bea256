// SPDX-License-Identifier: MIT
// Decides what a node does while it does not lead: when it claims the role (rule L2), how it
// responds to the leader (L3, L5), and what it passes on to a newcomer (L1).
//
// A candidate claims one gap before its waits for other leases end (lease_waits.c), because a claim
// must be a gap old before its sender leads. It adds a quarter of a gap for each candidate that
// ranks before it, so that usually only one claims; candidates.c has an example. Any node that
// reads a claim waits for that claimant.
//
// Messages only schedule what this file sends. It sends from a timer, and timers run only when
// nothing is left to read (rule J4), so it does not act on a message that a queued one has
// outdated. Just after a stall, more may still be on its way, so claims also wait for the pause to
// end.
#include "standby.h"

#include "base/util/lease_times.h"
#include "candidates.h"
#include "core/base/effects.h"
#include "core/base/lease_query.h"
#include "core/base/predicates.h"
#include "lease.h"
#include "lease_waits.h"
#include "renewal.h"

#include <stddef.h>

// The candidates ranked 0 to RANKS_IN_ORDER claim the role at fixed, staggered times. All others
// use random delays (rule L2).
enum { RANKS_IN_ORDER = 4 };

void standby_link_down(struct engine *e)
{
    struct standby *standby = &e->standby;
    standby->wake_ns = standby->offer_ns = standby->relay_ns = NEVER;
    standby->timer_ns = standby->inherit_by_ns = LONG_AGO_NS;
    standby->owes_response = false;
}

void standby_init(struct engine *e)
{
    standby_link_down(e);
    e->standby.blocked_ns = LONG_AGO_NS;
    e->standby.spread_ns = NEVER;
}

// --- When to claim (rule L2) ---------------------------------------------------------------------

// Whether this node may claim the role once its waits have ended.
static bool is_eligible(const struct engine *e)
{
    // It has no work for the role, and another candidate has.
    if (must_give_way(e)) {
        return false;
    }
    if (!lease_is_linked(e) || !is_lease_candidate(e, SELF)) {
        return false;
    }
    // A node that seems not to receive lease messages would miss another leader, or its own votes.
    return !partition_is_likely(e) && !lease_awaits_input(e);
}

// Returns when every candidate with a higher `prefer` may claim, if it waits as long after its
// `init` as this node does after its connection. In a group that has had no leader yet, the
// preferred node thereby leads although it started a little later.
static int64_t preferred_ready_ns(const struct engine *e)
{
    int64_t gap_ns = e->params.gap_ns;
    int64_t own_end_ns = connection_wait_end_ns(e);
    // This limit keeps a node that restarts again and again from blocking the others.
    int64_t limit_ns = own_end_ns + 2 * gap_ns;

    bool is_starting = e->epoch.of_heartbeats == 0 && e->now_ns <= limit_ns;
    if (!is_starting) {
        return LONG_AGO_NS;
    }
    int64_t wait_ns = own_end_ns - e->lease_waits.resumed_ns;
    return earlier(preferred_joined_ns(e) + wait_ns - gap_ns, limit_ns);
}

// Returns the earliest time at which this node could claim the role if it had rank 0.
static int64_t earliest_claim_ns(const struct engine *e)
{
    const struct lease_waits *waits = &e->lease_waits;
    int64_t gap_ns = e->params.gap_ns;
    int64_t at_ns = later(lease_waits_end_ns(e) - gap_ns, preferred_ready_ns(e));

    // After an outage, the previous leader gets two gaps to reconnect and claim first (rule L9).
    if (waits->resumer != NODE_ABSENT && waits->resumer != SELF) {
        int64_t resumer_claim_ns = connection_wait_end_ns(e) - gap_ns;
        at_ns = later(at_ns, resumer_claim_ns + 2 * gap_ns);
    }
    return at_ns;
}

// Records the last time at which this node was not allowed to claim the role. Each candidate's
// staggered delay starts then, so that the best candidate claims first even after a long wait.
void standby_note_blocked(struct engine *e)
{
    if (e->lease.state != LEASE_IDLE || earliest_claim_ns(e) > e->now_ns || !is_eligible(e)) {
        e->standby.blocked_ns = e->now_ns;
    }
}

// Whether this node may claim as the old leader's successor, and so lead without waiting a gap for
// objections (rule L5). That right ends at `inherit_by_ns`; see handle_succession(). The node's
// other waits must end within a gap, or an ordinary claim would be as fast.
static bool may_inherit(const struct engine *e)
{
    int64_t by_ns = e->standby.inherit_by_ns;
    if (e->now_ns > by_ns) {
        return false;
    }
    return lease_waits_end_ns(e) <= earlier(by_ns, e->now_ns + e->params.gap_ns);
}

// Returns how long a candidate leaves those that rank before it to claim first.
static int64_t rank_delay_ns(const struct engine *e, uint32_t rank)
{
    int64_t step_ns = e->params.gap_ns / 4;
    if (rank <= RANKS_IN_ORDER) {
        return step_ns * rank;
    }
    // All others follow at random. claim_due() draws that delay when the fixed part has passed.
    int64_t delay_ns = step_ns * (RANKS_IN_ORDER + 1);
    if (e->standby.spread_ns != NEVER) {
        delay_ns += e->standby.spread_ns;
    }
    return delay_ns;
}

// Whether the server has yet to acknowledge a packet, or was slow to acknowledge the last (rule
// J6).
static bool is_link_busy(const struct engine *e)
{
    return link_ack_is_outstanding(e) || link_is_slow(e);
}

// Returns when this node should claim the role, or NEVER.
static int64_t claim_ns(const struct engine *e, uint32_t rank)
{
    // During a pause, another node's claim may still be waiting in the queue (rule J4).
    int64_t pause_end_ns = e->suspend.quiet_until_ns;
    if (may_inherit(e)) {
        return pause_end_ns;
    }
    // A busy link delays a claim (rule J6). Voting does not use acknowledgements (rule U1).
    if (is_link_busy(e) && !is_voting(e)) {
        return NEVER;
    }

    int64_t at_ns = later(earliest_claim_ns(e), e->standby.blocked_ns) + rank_delay_ns(e, rank);
    // A new attempt follows this node's last lease message no sooner than a repeated claim would.
    at_ns = later(at_ns, e->lease.sent_ns + e->params.gap_ns / 8);
    return later(at_ns, pause_end_ns);
}

// Claims the role if the time has come.
static void claim_due(struct engine *e, struct effects *fx)
{
    struct standby *standby = &e->standby;
    uint32_t rank = candidate_rank(e);
    if (!is_eligible(e) || e->now_ns < claim_ns(e, rank)) {
        return;
    }
    bool is_successor = may_inherit(e);
    // The first ranks have had their chance, so the others now draw their random delay (rule M5).
    if (rank > RANKS_IN_ORDER && standby->spread_ns == NEVER && !is_successor) {
        standby->spread_ns = random_delay_ns(e);
        return;
    }

    standby->spread_ns = NEVER;
    standby->inherit_by_ns = LONG_AGO_NS;
    standby->owes_response = false;
    lease_claim(e, is_successor, fx);
}

// --- Responses to the leader ---------------------------------------------------------------------

// Returns how long this node would still have to wait if the leader handed over now; 0 if it could
// lead at once. For an obstacle without a known end, that is one gap (rule L5).
static int64_t succession_delay_ns(const struct engine *e)
{
    if (!is_eligible(e)) {
        return e->params.gap_ns;
    }

    int64_t at_ns = later(lease_waits_others_end_ns(e), e->now_ns);
    // A response is sent from a timer, so on a busy host each one falls into a short pause (rule
    // J4). If that counted, such a host could never confirm a hand-over.
    if (e->suspend.quiet_until_ns > e->now_ns + params_short_pause_ns(&e->params)) {
        at_ns = later(at_ns, e->suspend.quiet_until_ns);
    }
    return at_ns - e->now_ns;
}

// Sends a `release` that quotes the leader's last message. It confirms a heartbeat or declines a
// hand-over, and with `is_offer` it requests a hand-over.
static void send_response(struct engine *e, bool is_offer, struct effects *fx)
{
    struct message *m = lease_send_release(e, fx);
    m->epoch = e->standby.response_epoch;
    m->lease.heard = e->standby.response_seq;
    m->lease.offer = is_offer;
    m->lease.for_ms =
        (uint32_t)earlier((succession_delay_ns(e) + NS_PER_MS - 1) / NS_PER_MS, LEASE_MAX_MS);
}

static bool preempts(const struct engine *e, node_id leader)
{
    return e->config.preference.preempt &&
           e->config.preference.prefer > nodes_get(&e->nodes, leader)->preference.prefer;
}

static void handle_heartbeat(struct engine *e, node_id leader, const struct message *heartbeat)
{
    struct standby *standby = &e->standby;
    standby->relay_ns = NEVER; // a newcomer has received this heartbeat too
    standby->inherit_by_ns = LONG_AGO_NS;
    standby->response_seq = heartbeat->lease.seq;
    standby->response_epoch = heartbeat->epoch;

    if (name_equal(heartbeat->lease.deputy, e->config.name)) {
        // The deputy sets a timer for now. That keeps `timer_ns`, the last time at which its queue
        // was empty, recent enough for a hand-over.
        standby->wake_ns = e->now_ns;
        // A leader that has lost to another gets no confirmation, which would count as support
        // (rule L4).
        if (heartbeat->lease.confirm && leader == e->lease_waits.leader) {
            standby->owes_response = true;
        }
    }

    // A candidate with `preempt` and a higher `prefer` offers to take over, the best one first
    // (rule L5). It does not while the leader asks for a confirmation, as during a hand-over.
    if (heartbeat->lease.confirm || !preempts(e, leader)) {
        standby->offer_ns = NEVER;
    } else if (standby->offer_ns == NEVER) {
        standby->offer_ns = e->now_ns + candidate_rank(e) * e->params.gap_ns / 32;
    }
}

// Handles the `release` in which the leader names this node as its successor (rule L5).
static void handle_succession(struct engine *e, const struct message *release)
{
    struct standby *standby = &e->standby;
    standby->response_seq = release->lease.seq;
    standby->response_epoch = release->epoch;
    standby->wake_ns = e->now_ns;

    // A node that cannot lead declines, so that the others need not wait for it.
    standby->owes_response = !is_eligible(e);
    if (standby->owes_response) {
        return;
    }
    // Another leader has followed that one already.
    if (release->epoch < e->epoch.of_heartbeats) {
        return;
    }

    // This node's claim must reach the others while they still wait for it. With a gap of 1.5 s and
    // a lease of 3 s, let its queue have been empty at 10 s. The `release` arrived after that, so
    // it was sent at 8.5 s or later. The others wait a lease and a gap, so until 13 s or later. A
    // claim takes up to a gap, and must therefore be sent by 11.5 s, less the margin for clock
    // error.
    int64_t length_ns = earlier(release->lease.for_ms * NS_PER_MS, params_lease_ns(&e->params, 0));
    standby->inherit_by_ns = standby->timer_ns + lease_less_margin_ns(length_ns) - e->params.gap_ns;
}

void standby_received(struct engine *e, node_id sender, const struct message *m)
{
    if (e->lease.state != LEASE_IDLE) {
        return;
    }
    if (m->type == MESSAGE_BEAT) {
        handle_heartbeat(e, sender, m);
    } else if (m->type == MESSAGE_WAIT) {
        e->standby.relay_ns = NEVER; // another node has informed the newcomer
    } else if (m->type == MESSAGE_RELEASE && name_equal(m->successor, e->config.name)) {
        handle_succession(e, m);
    }
}

// --- Relaying the lease to newcomers (rule L1) ---------------------------------------------------

// Schedules a `wait`, which shows a newcomer how long the leader's lease still lasts, in case the
// leader does not respond itself. A lease of up to two gaps needs none, because a newcomer waits
// that long anyway.
void standby_init_received(struct engine *e)
{
    int64_t gap_ns = e->params.gap_ns;
    if (e->lease_waits.length_ns <= 2 * gap_ns + NS_PER_MS) {
        return;
    }
    // The delay leaves the leader time to respond, and is random so that one `wait` is enough.
    if (lease_waits_leader(e) != NULL && e->standby.relay_ns == NEVER) {
        e->standby.relay_ns = e->now_ns + gap_ns / 4 + random_up_to_ns(e, gap_ns / 2);
    }
}

// Sends a `wait`, which has the leader's name and nonce instead of this node's.
static void relay_wait(struct engine *e, struct effects *fx)
{
    const struct lease_wait *wait = lease_waits_leader(e);
    if (wait == NULL || !e->self.enabled) {
        return;
    }
    // The newcomer is not the deputy, so it must wait for the extra gap.
    int64_t end_ns = wait->end_ns;
    if (e->lease_waits.deputy == SELF) {
        end_ns += e->params.gap_ns;
    }

    struct message *m = emit_send(e, fx, MESSAGE_WAIT);
    m->node = nodes_name(&e->nodes, wait->who);
    m->nonce = wait->nonce;
    m->epoch = wait->epoch;
    m->lease.seq = wait->seq;
    m->lease.for_ms = (uint32_t)((end_ns - e->now_ns) / NS_PER_MS + 1);
}

// --- Time --------------------------------------------------------------------------------------

// Whether this node could lead at once if the leader handed over to it.
static bool may_offer(const struct engine *e)
{
    if (lease_waits_leader(e) == NULL || !is_eligible(e)) {
        return false;
    }
    return lease_waits_others_end_ns(e) <= e->now_ns;
}

void standby_due(struct engine *e, struct effects *fx)
{
    struct standby *standby = &e->standby;
    bool is_idle = e->lease.state == LEASE_IDLE;
    standby->wake_ns = NEVER;
    // During the pause after a stall, the transport may not have delivered its backlog yet (J4).
    if (e->now_ns >= e->suspend.backlog_until_ns) {
        standby->timer_ns = e->now_ns;
    }

    if (standby->owes_response && is_idle) {
        send_response(e, false, fx);
    }
    standby->owes_response = false;

    if (e->now_ns >= standby->offer_ns) {
        standby->offer_ns = NEVER;
        if (is_idle && may_offer(e)) {
            send_response(e, true, fx);
        }
    }
    if (e->now_ns >= standby->relay_ns) {
        standby->relay_ns = NEVER;
        relay_wait(e, fx);
    }
    if (is_idle) {
        claim_due(e, fx);
    }
}

int64_t standby_unanswered_ns(const struct engine *e)
{
    const struct lease_waits *waits = &e->lease_waits;
    // A node without work keeps nobody waiting, and neither does the shortest lease.
    if (!has_requested_role(e, SELF) || waits->missed_length_ns <= 2 * e->params.gap_ns) {
        return NEVER;
    }
    if (e->now_ns >= waits->resumed_ns + waits->missed_length_ns) {
        return NEVER;
    }
    if (e->lease.state != LEASE_IDLE || !is_eligible(e)) {
        return NEVER;
    }
    return waits->resumed_ns + e->params.gap_ns;
}

int64_t standby_due_ns(const struct engine *e)
{
    const struct standby *standby = &e->standby;
    int64_t at_ns = earlier(standby->wake_ns, earlier(standby->offer_ns, standby->relay_ns));
    if (e->lease.state == LEASE_IDLE && is_eligible(e)) {
        at_ns = earlier(at_ns, claim_ns(e, candidate_rank(e)));
    }
    // This timer only lets the driver log that no leader has responded.
    if (standby_unanswered_ns(e) > e->now_ns) {
        at_ns = earlier(at_ns, standby_unanswered_ns(e));
    }
    return at_ns;
}
