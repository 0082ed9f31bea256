// SPDX-License-Identifier: MIT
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

static bool is_eligible(const struct engine *e)
{
    if (must_give_way(e)) {
        return false;
    }
    return lease_is_linked(e) && is_lease_candidate(e, SELF) && !partition_is_likely(e) &&
           !lease_awaits_input(e);
}

// Returns when every candidate with a higher `prefer` has waited long enough to claim. In a group
// that is starting, the preferred node thereby leads although it started a little later. The limit
// keeps a node that restarts again and again from blocking the others.
static int64_t preferred_ready_ns(const struct engine *e)
{
    int64_t gap_ns = e->params.gap_ns, limit_ns = e->lease_waits.resumed_ns + 5 * gap_ns;
    bool is_starting = e->epoch.of_heartbeats == 0 && e->now_ns <= limit_ns;
    return is_starting ? earlier(preferred_joined_ns(e) + 2 * gap_ns, limit_ns) : LONG_AGO_NS;
}

// Returns the earliest time at which this node may claim the role. After a connection outage, other
// nodes wait two more gaps, so that the previous leader can reconnect and claim first (rule L9).
static int64_t earliest_claim_ns(const struct engine *e)
{
    const struct lease_waits *waits = &e->lease_waits;
    int64_t gap_ns = e->params.gap_ns;
    int64_t at_ns = later(lease_waits_end_ns(e, true) - gap_ns, preferred_ready_ns(e));
    if (waits->resumer != NODE_ABSENT && waits->resumer != SELF) {
        at_ns = later(at_ns,
                      waits->resumed_ns + later(waits->missed_length_ns, 2 * gap_ns) + 2 * gap_ns);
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

// A successor whose other waits are about to end begins with their end, which is sooner than an
// ordinary claim would allow (rule L5).
static bool may_inherit(const struct engine *e)
{
    int64_t by_ns = e->standby.inherit_by_ns;
    return e->now_ns <= by_ns &&
           lease_waits_end_ns(e, false) <= earlier(by_ns, e->now_ns + e->params.gap_ns);
}

// Returns when this node should claim the role. After a suspend it first reads the queued messages
// (rule J4). On a slow connection it waits, to avoid adding load (rule J6). After a failed claim it
// waits for the normal retry interval.
static int64_t claim_ns(const struct engine *e, uint32_t rank)
{
    int64_t gap_ns = e->params.gap_ns;
    if (may_inherit(e)) {
        return e->suspend.quiet_until_ns;
    }
    int64_t at_ns = later(earliest_claim_ns(e), e->standby.blocked_ns);
    at_ns += gap_ns / 4 * (rank <= RANKS_IN_ORDER ? rank : RANKS_IN_ORDER + 1);
    at_ns += rank > RANKS_IN_ORDER && e->standby.spread_ns != NEVER ? e->standby.spread_ns : 0;
    at_ns = later(at_ns, later(e->suspend.quiet_until_ns, e->lease.sent_ns + gap_ns / 8));
    return !is_voting(e) && (link_ack_is_outstanding(e) || link_is_slow(e)) ? NEVER : at_ns;
}

// Claims the role if the time has come. A low-ranked candidate first waits until all better-ranked
// ones have had their chance, and then for a random delay (rule M5).
static void claim_due(struct engine *e, struct effects *fx)
{
    struct standby *standby = &e->standby;
    uint32_t rank = candidate_rank(e);
    if (!is_eligible(e) || e->now_ns < claim_ns(e, rank)) {
        return;
    }
    if (rank > RANKS_IN_ORDER && standby->spread_ns == NEVER && !may_inherit(e)) {
        standby->spread_ns = random_delay_ns(e);
        return;
    }
    bool is_successor = may_inherit(e);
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
    int64_t at_ns = lease_waits_others_end_ns(e, true);
    return later(later(at_ns, e->suspend.quiet_until_ns), e->now_ns) - e->now_ns;
}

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

// Handles the leader's heartbeat as a follower. The deputy also sets a timer for now. Timers fire
// only when the receive queue is empty, so the deputy then knows that a later hand-over message
// cannot be older than that timer (rule L5).
static void handle_heartbeat(struct engine *e, node_id leader, const struct message *heartbeat)
{
    struct standby *standby = &e->standby;
    standby->relay_ns = NEVER;
    standby->inherit_by_ns = LONG_AGO_NS;
    standby->response_seq = heartbeat->lease.seq;
    standby->response_epoch = heartbeat->epoch;
    if (name_equal(heartbeat->lease.deputy, e->config.name)) {
        standby->wake_ns = e->now_ns;
        // A leader that has lost to another gets no confirmation, which would count as support
        // (rule L4).
        standby->owes_response |= heartbeat->lease.confirm && leader == e->lease_waits.leader;
    }
    if (heartbeat->lease.confirm || !preempts(e, leader)) {
        standby->offer_ns = NEVER;
    } else if (standby->offer_ns == NEVER) {
        standby->offer_ns = e->now_ns + candidate_rank(e) * e->params.gap_ns / 32;
    }
}

// Handles the message in which the leader hands over to this node (rule L5). Other nodes wait for
// this node only for a limited time, and only within that time may it lead at once. The message may
// have been queued, so the time is counted from when the receive queue was last empty.
static void handle_succession(struct engine *e, const struct message *release)
{
    struct standby *standby = &e->standby;
    int64_t length_ns = earlier(release->lease.for_ms * NS_PER_MS, params_lease_ns(&e->params, 0));
    standby->response_seq = release->lease.seq;
    standby->response_epoch = release->epoch;
    standby->wake_ns = e->now_ns;
    // If this node cannot lead, it declines the hand-over, so that other nodes need not wait for
    // it.
    standby->owes_response = !is_eligible(e);
    if (!standby->owes_response && release->epoch >= e->epoch.of_heartbeats) {
        standby->inherit_by_ns =
            standby->timer_ns + lease_less_margin_ns(length_ns) - e->params.gap_ns;
    }
}

void standby_received(struct engine *e, node_id sender, const struct message *m)
{
    if (e->lease.state != LEASE_IDLE) {
        return;
    }
    if (m->type == MESSAGE_BEAT) {
        handle_heartbeat(e, sender, m);
    } else if (m->type == MESSAGE_WAIT) {
        e->standby.relay_ns = NEVER;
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
    bool is_long = e->lease_waits.length_ns > 2 * gap_ns + NS_PER_MS;
    if (is_long && lease_waits_leader(e) != NULL && e->standby.relay_ns == NEVER) {
        e->standby.relay_ns = e->now_ns + gap_ns / 4 + random_up_to_ns(e, gap_ns / 2);
    }
}

static void relay_wait(struct engine *e, struct effects *fx)
{
    const struct lease_wait *wait = lease_waits_leader(e);
    if (wait != NULL && e->self.enabled) {
        struct message *m = emit_send(e, fx, MESSAGE_WAIT);
        m->node = nodes_name(&e->nodes, wait->who);
        m->nonce = wait->nonce;
        m->epoch = wait->epoch;
        m->lease.seq = wait->seq;
        int64_t extra_ns = e->lease_waits.deputy == SELF ? e->params.gap_ns : 0;
        m->lease.for_ms = (uint32_t)((wait->end_ns + extra_ns - e->now_ns) / NS_PER_MS + 1);
    }
}

// --- Time --------------------------------------------------------------------------------------

static bool may_offer(const struct engine *e)
{
    return lease_waits_leader(e) != NULL && is_eligible(e) &&
           lease_waits_others_end_ns(e, false) <= e->now_ns;
}

void standby_due(struct engine *e, struct effects *fx)
{
    struct standby *standby = &e->standby;
    bool is_idle = e->lease.state == LEASE_IDLE;
    standby->wake_ns = NEVER;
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
    if (!trusts_only_lease(e) || e->now_ns >= waits->resumed_ns + waits->missed_length_ns) {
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
    // The driver logs the wait after this step.
    if (standby_unanswered_ns(e) > e->now_ns) {
        at_ns = earlier(at_ns, standby_unanswered_ns(e));
    }
    return at_ns;
}
