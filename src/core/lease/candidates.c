// SPDX-License-Identifier: MIT
// Decides which members may become the steady leader, and in which order (rule L2). Such a member
// is a "candidate". Nobody assigns the order: each node computes its own rank, and standby.c turns
// that into the time of its claim.
//
// The member list is [a b c d], and d has a higher `prefer`. The last heartbeat of the leader a
// named b as its deputy, because a was about to hand over to b. With a gap of 1.5 s and a lease of
// 10 s, if a fails after that heartbeat:
//
//   b   rank 0   claims after  8.5 s     the deputy is always first, and waits a gap less
//   d   rank 1   claims after 10.375 s   a higher `prefer` comes before the order of the list
//   c   rank 2   claims after 10.75 s
//
// A node waits for the lease, and for a further gap unless it is the deputy. It claims one gap
// before that wait ends, plus a quarter of a gap for each rank.
//
// Two more things keep a node from leading: it has no work for the role while another candidate
// has, or it seems not to receive the channel that carries the heartbeats.
#include "candidates.h"

#include "core/base/effects.h"
#include "core/base/lease_query.h"
#include "core/base/predicates.h"
#include "core/base/vers.h"
#include "deputy.h"
#include "lease_waits.h"

bool is_passive(const struct engine *e, node_id id)
{
    return nodes_get(&e->nodes, id)->work == WORK_NONE;
}

bool has_requested_role(const struct engine *e, node_id id)
{
    return nodes_get(&e->nodes, id)->work == WORK_REQUESTED;
}

// --- Who is a candidate --------------------------------------------------------------------------

// Whether another node could lead, whatever work it has.
static bool is_able(const struct node *node)
{
    // It must be a member that receives the others' messages (rules H1, F6).
    if (!node->seen || node->gone || node->one_way_ns != 0) {
        return false;
    }
    // A node that the transport reports, but that has sent nothing, may only listen (rule J1).
    if (node->present && !node->heard) {
        return false;
    }
    return node->ready != READY_NO && !node->preference.never;
}

bool is_lease_candidate(const struct engine *e, node_id id)
{
    if (id == SELF) {
        return is_ready(e) && !e->config.preference.never;
    }
    if (id == NODE_ABSENT) {
        return false;
    }
    // A passive node gives way to this one, so it is neither a rival nor a successor.
    if (is_passive(e, id) && !is_passive(e, SELF)) {
        return false;
    }
    return is_able(nodes_get(&e->nodes, id));
}

bool may_succeed(const struct engine *e, node_id id)
{
    return id != SELF && is_lease_candidate(e, id) && !deputy_is_silent(e, id);
}

// --- The order of the candidates -----------------------------------------------------------------

// Iterates over the members, and possibly other nodes; `at` starts at 0. The member list is shorter
// than the node table, and is used whenever it names all members.
static bool next_node(const struct engine *e, uint32_t *at, node_id *id)
{
    bool is_listed = e->ranks.named == e->ranks.seen; // as many listed members as members
    if (*at >= (is_listed ? e->ranks.count : e->nodes.count)) {
        return false;
    }
    *id = is_listed ? e->ranks.ids[*at] : e->nodes.order[*at];
    (*at)++;
    return true;
}

// Whether the node `a` comes before `b`. A node's field `rank` is its position in the member list,
// and 0 if it is not listed.
static bool precedes(const struct engine *e, node_id a, node_id b)
{
    const struct node *first = nodes_get(&e->nodes, a), *second = nodes_get(&e->nodes, b);
    if (first->preference.prefer != second->preference.prefer) {
        return first->preference.prefer > second->preference.prefer;
    }
    // Members that are not listed yet come last, and by name, as the next list will order them.
    if (first->rank == second->rank) {
        return name_compare(nodes_name(&e->nodes, a), nodes_name(&e->nodes, b)) < 0;
    }
    if (first->rank == 0) {
        return false;
    }
    return second->rank == 0 || first->rank < second->rank;
}

node_id best_member(const struct engine *e, bool (*qualifies)(const struct engine *, node_id))
{
    node_id best = NODE_ABSENT, id = NODE_ABSENT;
    for (uint32_t at = 0; next_node(e, &at, &id);) {
        if (!qualifies(e, id)) {
            continue;
        }
        if (best == NODE_ABSENT || precedes(e, id, best)) {
            best = id;
        }
    }
    return best;
}

node_id best_other_candidate(const struct engine *e)
{
    return best_member(e, may_succeed);
}

node_id best_deputy(const struct engine *e)
{
    return may_succeed(e, e->lease.successor) ? e->lease.successor : best_other_candidate(e);
}

// Whether the node counts for this node's rank. When the last program fails, the agents that gave
// way to it ("idle" nodes) all stop being passive, but learn that of each other only later. An idle
// node therefore counts passive members too, so that they do not all claim at once.
static bool may_claim(const struct engine *e, node_id id)
{
    if (e->idleness.is_idle && e->idleness.has_met_program) {
        return is_able(nodes_get(&e->nodes, id));
    }
    return is_lease_candidate(e, id);
}

static bool claims_before_self(const struct engine *e, node_id id)
{
    const struct lease_waits *waits = &e->lease_waits;
    // The order is for replacing the leader. After an outage, standby.c gives the previous leader,
    // the `resumer`, a head start instead of a rank (rule L9).
    if (id == SELF || id == waits->leader || id == waits->resumer) {
        return false;
    }
    if (!may_claim(e, id)) {
        return false;
    }
    return id == waits->deputy || precedes(e, id, SELF);
}

uint32_t candidate_rank(const struct engine *e)
{
    if (e->lease_waits.deputy == SELF || e->lease_waits.resumer == SELF) {
        return 0;
    }

    uint32_t rank = 0;
    node_id id = NODE_ABSENT;
    for (uint32_t at = 0; rank < CANDIDATE_RANK_MAX && next_node(e, &at, &id);) {
        if (claims_before_self(e, id)) {
            rank++;
        }
    }
    return rank;
}

int64_t preferred_joined_ns(const struct engine *e)
{
    int64_t joined_ns = LONG_AGO_NS;
    node_id id = NODE_ABSENT;
    for (uint32_t at = 0; next_node(e, &at, &id);) {
        if (!may_succeed(e, id)) {
            continue;
        }
        const struct node *node = nodes_get(&e->nodes, id);
        if (node->preference.prefer > e->config.preference.prefer) {
            joined_ns = later(joined_ns, node->joined_ns);
        }
    }
    return joined_ns;
}

// --- Members without work (rule L2) --------------------------------------------------------------
//
// candidates.h has a table of the kinds of node.

// Whether the node is a candidate with WORK_SOME or WORK_REQUESTED.
static bool is_working_candidate(const struct engine *e, node_id id)
{
    return nodes_get(&e->nodes, id)->work >= WORK_SOME && is_lease_candidate(e, id);
}

static bool is_program_candidate(const struct engine *e, node_id id)
{
    return has_requested_role(e, id) && is_lease_candidate(e, id);
}

bool must_give_way(const struct engine *e)
{
    // A minimal node gets `never` back when it withdraws its request.
    if (e->config.preference.never) {
        return true;
    }
    return is_passive(e, SELF) && best_member(e, is_working_candidate) != NODE_ABSENT;
}

// Returns the work that this node announces if it is idle.
static enum work idle_work(const struct engine *e)
{
    if (e->idleness.has_met_program && best_member(e, is_program_candidate) != NODE_ABSENT) {
        return WORK_NONE;
    }
    return WORK_UNKNOWN;
}

static enum work work_of(const struct engine *e, enum role_use use)
{
    switch (use) {
    case ROLE_USE_NONE:
        return WORK_NONE;
    case ROLE_USE_REQUESTED:
        return WORK_REQUESTED;
    case ROLE_USE_IDLE:
        return idle_work(e);
    case ROLE_USE_ORDINARY:
        break;
    }
    return WORK_UNKNOWN;
}

static bool may_announce(const struct engine *e)
{
    return is_linked(e) && e->self.enabled;
}

void candidates_set_use(struct engine *e, enum role_use use, struct effects *fx)
{
    struct node *self = nodes_get(&e->nodes, SELF);
    enum work before = self->work;
    e->idleness.is_idle = use == ROLE_USE_IDLE;
    self->work = (uint8_t)work_of(e, use);
    if (self->work != before && may_announce(e)) {
        vers_send(e, fx);
    }
}

void candidates_review_idleness(struct engine *e)
{
    struct node *self = nodes_get(&e->nodes, SELF);
    if (!e->idleness.is_idle || self->work == idle_work(e)) {
        return;
    }
    self->work = (uint8_t)idle_work(e);
    if (may_announce(e)) {
        vers_introduce_soon(e);
    }
}

// Whether the node has asked for the role, and has sent nothing although the last lease has ended.
// A living candidate would have claimed the role, from a gap before that end.
static bool is_silent_requester(const struct engine *e, node_id id)
{
    if (id == SELF || !is_program_candidate(e, id)) {
        return false;
    }
    int64_t claims_from_ns = lease_waits_last_end_ns(e) - e->params.gap_ns;
    return nodes_get(&e->nodes, id)->last_message_ns < claims_from_ns;
}

int64_t candidates_due_ns(const struct engine *e)
{
    if (!e->idleness.is_idle || !is_passive(e, SELF)) {
        return NEVER;
    }
    // Silence shows nothing if this node was not connected all that time.
    int64_t end_ns = lease_waits_last_end_ns(e);
    if (end_ns - e->params.gap_ns < e->lease_waits.resumed_ns) {
        return NEVER;
    }

    int64_t due_ns = later(end_ns + e->params.gap_ns, e->suspend.quiet_until_ns);
    if (e->now_ns >= due_ns && best_member(e, is_silent_requester) == NODE_ABSENT) {
        return NEVER;
    }
    return due_ns;
}

// A candidate that is alive after all repeats its request when it reads this node's heartbeat.
void candidates_dismiss_silent(struct engine *e)
{
    if (e->now_ns < candidates_due_ns(e)) {
        return;
    }
    node_id id = NODE_ABSENT;
    for (uint32_t at = 0; next_node(e, &at, &id);) {
        if (is_silent_requester(e, id)) {
            nodes_get(&e->nodes, id)->work = WORK_UNKNOWN;
        }
    }
}

void candidates_announce_request(struct engine *e)
{
    if (is_program_candidate(e, SELF) && is_linked(e)) {
        vers_introduce_soon(e);
    }
}

void candidates_note_work(struct engine *e, node_id id, const struct message *m)
{
    struct node *node = nodes_get(&e->nodes, id);
    if (m->lease.passive) {
        node->work = WORK_NONE;
    } else if (m->lease.work) {
        node->work = WORK_REQUESTED;
        e->idleness.has_met_program = true;
    } else {
        // The sender is not passive. Only a passive node records that, as WORK_SOME, so it gives
        // way only to programs, and to nodes whose message it has received while it was passive.
        node->work = is_passive(e, SELF) ? WORK_SOME : WORK_UNKNOWN;
    }

    // The rest informs the sender. That matters only if this node is a candidate, and exactly one
    // of the two is passive.
    if (is_passive(e, id) == is_passive(e, SELF) || !is_lease_candidate(e, SELF)) {
        return;
    }
    // Send a `vers` to a newcomer of the other kind, because member lists do not show who has work.
    // `introduce` is set from a newcomer's `init` until this node's next `vers`.
    if (m->type == MESSAGE_VERS && e->vers.introduce) {
        vers_introduce_soon(e);
    }
    // A passive leader has missed this node's `vers`, or it would have given way. Send another.
    if (m->type == MESSAGE_BEAT && m->lease.passive) {
        vers_introduce_again(e);
    }
}

// --- Members with other voters (rule U1) ---------------------------------------------------------

static bool has_other_voters(const struct engine *e, node_id id)
{
    return is_lease_candidate(e, id) && nodes_get(&e->nodes, id)->has_other_voters;
}

node_id candidate_with_other_voters(const struct engine *e)
{
    return best_member(e, has_other_voters);
}

// --- A blocked channel (rule L2) -----------------------------------------------------------------
//
// A group uses two channels, such as two MQTT topics, and an ACL or a bridge may block only one.
// Member lists and lease messages share the first, and beacons use the second. Each turn holder
// must publish a list in its turn (rule S2). A beacon without a list therefore suggests that the
// first channel is blocked, and that this node would miss another leader's heartbeats too.

// A member's missed lists count towards the group's total until it has been silent for at least
// this many periods. That is long enough for the total to exceed MISSED_LISTS_MAX when a network
// fault blocks the lists of half the group.
enum { TOTAL_PERIODS_MIN = 6 };

// Whether the node takes turns, and has sent a message within so many periods.
static bool is_active(const struct engine *e, const struct node *node, int64_t periods)
{
    if (node->gone || node->ready == READY_NO) {
        return false;
    }
    return e->now_ns - node->last_message_ns <= periods * beacon_period_ns(e);
}

// Whether one member's lists were missed in `turns` turns in a row, or those of all members
// together in more than MISSED_LISTS_MAX.
// For example, a's lists are missed twice, which is enough for `turns` = 2. On a long ring a second
// turn comes late, but one miss each of a, b, c and d exceeds the total of 3.
//
// A silent member cannot reset its count. Its count therefore stops counting
// when it has been silent for a round of the ring, and for the total after `total_periods`.
static bool has_missed_lists(const struct engine *e, int turns)
{
    int64_t round_periods = params_ring_size(&e->params) + 1;
    int64_t total_periods = later(round_periods, TOTAL_PERIODS_MIN);
    if (e->now_ns - e->index.missed_ns > total_periods * beacon_period_ns(e)) {
        return false;
    }

    int total = 0;
    // The members beyond a blocked channel expire (rule H5), so the member list may lack them.
    for (uint32_t i = 0; i < e->nodes.count; i++) {
        const struct node *node = nodes_get(&e->nodes, e->nodes.order[i]);
        if (node->missed_lists == 0) {
            continue;
        }
        // A single missed list blocks a claim for only one period.
        bool is_single = turns == 1 && node->missed_lists == 1;
        if (node->missed_lists >= turns && is_active(e, node, is_single ? 1 : round_periods)) {
            return true;
        }
        if (is_active(e, node, is_single ? 1 : total_periods)) {
            total += node->missed_lists;
        }
    }
    return total > MISSED_LISTS_MAX;
}

// Whether the channel for member lists and heartbeats is probably blocked, so that this node must
// not claim the steady role. That normally takes two missing lists: after one, its publisher may
// simply have died, and failover must not be delayed. Until a heartbeat has shown that the channel
// works, one missing list is enough, for one period.
bool partition_is_likely(const struct engine *e)
{
    return !is_voting(e) && has_missed_lists(e, e->epoch.of_heartbeats == 0 ? 1 : 2);
}

// Whether the channel for member lists is certainly blocked, so that the steady leader must step
// down. That takes three missing lists in a row, because at 5 % packet loss two in a row go missing
// about once an hour.
bool partition_is_certain(const struct engine *e)
{
    return !is_voting(e) && has_missed_lists(e, MISSED_LISTS_MAX);
}
