// SPDX-License-Identifier: MIT
// Decides which of two steady leaders stays when their partitions meet (rule L4). The higher epoch
// would favour the newer leader, which is often just a node that was cut off and elected itself.
// So the older leader stays if it has more "support": better evidence that a member follows it. A
// leader has "backing" once a member has confirmed one of its heartbeats.
//
// The gap is 1.5 s and the lease 3 s. a leads with epoch 10, and b has confirmed that:
//
//    0 s   c is cut off.
//    5 s   c has elected itself with epoch 20. It asks for confirmations, but gets none.
//   30 s   c returns, and a reads its heartbeat. a has backing and c has none, so a stays, takes
//          epoch 30, and sends a heartbeat at once.
//   30 s   c reads that epoch, which is above its own. It has less support, so it yields.
//
// With equal support, a would have yielded to the higher epoch.
#include "support.h"

#include "candidates.h"
#include "core/base/lease_query.h"
#include "core/base/predicates.h"
#include "deputy.h"

// From least to most.
enum support {
    // Until recently, the leader had never known another member. It has probably started beside a
    // running group, so even a fresh confirmation does not raise its support.
    SUPPORT_ALONE,
    SUPPORT_NONE,   // no member has confirmed its heartbeats
    SUPPORT_BACKED, // a member has confirmed one in this term
    SUPPORT_RECENT, // a member has confirmed one recently
};

// Whether the time lies within the last lease and gap. That is long enough for a rival to read a
// heartbeat.
static bool is_recent(const struct engine *e, int64_t at_ns)
{
    return e->now_ns - at_ns < lease_length_ns(e) + e->params.gap_ns;
}

// --- The members that can confirm ----------------------------------------------------------------

static bool may_confirm(const struct engine *e, node_id id)
{
    if (id == SELF || id == NODE_ABSENT) {
        return false;
    }
    const struct node *node = nodes_get(&e->nodes, id);
    // A rival's member list omits this leader's members, which clears their `seen` for a moment.
    bool is_member = node->seen || (node->member && node->is_actord);
    if (!is_member) {
        return false;
    }
    // It would not receive the heartbeat.
    if (node->gone || node->one_way_ns != 0) {
        return false;
    }
    if (node->present && !node->heard) {
        return false; // it may only listen (rule J1)
    }
    if (deputy_is_silent(e, id)) {
        return false;
    }
    // A node on a microcontroller looks like any other member, but never confirms. A member that
    // has sent no lease message is therefore asked only once in a term, unless it joins again.
    bool was_asked_in_vain = node->unconfirmed_ns >= later(e->lease.claimed_ns, node->joined_ns);
    return node->can_respond || !was_asked_in_vain;
}

static bool knows_confirmer_besides(const struct engine *e, node_id except)
{
    for (uint32_t i = 0; i < e->nodes.count; i++) {
        if (e->nodes.order[i] != except && may_confirm(e, e->nodes.order[i])) {
            return true;
        }
    }
    return false;
}

node_id support_choose_member(const struct engine *e, node_id deputy)
{
    return may_confirm(e, deputy) ? deputy : best_member(e, may_confirm);
}

// --- This leader's backing -----------------------------------------------------------------------

bool support_is_backed(const struct engine *e)
{
    return e->lease.confirmed_ns != LONG_AGO_NS;
}

bool support_has_ended(const struct engine *e)
{
    if (!support_is_backed(e) || is_recent(e, e->lease.confirmed_ns)) {
        return false;
    }
    return !knows_confirmer_besides(e, NODE_ABSENT);
}

// Under voting, the votes decide between two leaders.
bool support_is_wanted(const struct engine *e)
{
    return !support_is_backed(e) && !is_voting(e);
}

static enum support own_support(const struct engine *e)
{
    if (is_recent(e, e->lease.alone_ns)) {
        return SUPPORT_ALONE;
    }
    if (is_recent(e, e->lease.confirmed_ns)) {
        return SUPPORT_RECENT;
    }
    return support_is_backed(e) ? SUPPORT_BACKED : SUPPORT_NONE;
}

// --- Heartbeats ----------------------------------------------------------------------------------

// Whether the heartbeat shows backing without the field `backed`, which saves its bytes in ordinary
// heartbeats. A leader without backing asks each deputy that it names, so one that does not ask has
// it.
static bool implies_backing(const struct message *heartbeat)
{
    return !name_is_none(heartbeat->lease.deputy) && !heartbeat->lease.confirm;
}

void support_describe(const struct engine *e, struct message *heartbeat)
{
    enum support own = own_support(e);
    heartbeat->lease.alone = own == SUPPORT_ALONE;
    heartbeat->lease.backed = own == SUPPORT_RECENT;
    // Older backing needs the field too if the heartbeat would otherwise show none. A rival then
    // rates it as recent, since a heartbeat has no further way to show it.
    if (own == SUPPORT_BACKED && !implies_backing(heartbeat)) {
        heartbeat->lease.backed = true;
    }
}

static enum support support_of(const struct message *heartbeat)
{
    if (heartbeat->lease.alone) {
        return SUPPORT_ALONE;
    }
    if (heartbeat->lease.backed) {
        return SUPPORT_RECENT;
    }
    return implies_backing(heartbeat) ? SUPPORT_BACKED : SUPPORT_NONE;
}

bool support_exceeds(const struct engine *e, node_id rival, const struct message *heartbeat)
{
    // A passive leader never displaces one that has work.
    if (heartbeat->lease.passive != is_passive(e, SELF)) {
        return heartbeat->lease.passive;
    }
    enum support own = own_support(e);
    // If the rival itself was this leader's last backer, that confirmation does not show which of
    // the two was cut off. Suppose a leads, b has confirmed, and b now returns as a leader. If a
    // knows a third member c, a counts as backed: had a been cut off, c would have backed b, and
    // b's heartbeat would show that.
    if (own > SUPPORT_NONE && e->lease.confirmed_by == rival) {
        own = knows_confirmer_besides(e, rival) ? SUPPORT_BACKED : SUPPORT_NONE;
    }
    return own > support_of(heartbeat);
}

// This is for a leader that receives but cannot send. For example, a began with epoch 10:
//
//   0 s   b has missed a's heartbeats, and leads with epoch 20. a reads b's first heartbeat, which
//         shows no backing. So a stays, and takes epoch 30.
//   4 s   b has never read that epoch. It still has epoch 20, and has backing by now. So a yields.
bool support_shows_successor(const struct engine *e, const struct message *heartbeat)
{
    // An older leader has not replaced this one, and support decides about a higher epoch.
    if (heartbeat->epoch <= e->lease.first_epoch || heartbeat->epoch >= e->lease.epoch) {
        return false;
    }
    // Under voting the votes decide, and a passive leader displaces none.
    if (is_voting(e) || heartbeat->lease.passive) {
        return false;
    }
    // A rival without backing may be the one that is cut off.
    if (support_of(heartbeat) < SUPPORT_BACKED) {
        return false;
    }
    // A rival that receives this leader's new epoch has yielded within one round trip. Staying
    // against a rival sets `confirmed_ns` too, if this leader has backing.
    int64_t round_trip_ns = 2 * e->params.gap_ns;
    return e->now_ns - e->lease.confirmed_ns > round_trip_ns;
}
