// SPDX-License-Identifier: MIT
#include "candidates.h"

#include "core/base/effects.h"
#include "core/base/lease_query.h"
#include "core/base/predicates.h"
#include "core/base/vers.h"
#include "deputy.h"

bool is_passive(const struct engine *e, node_id id)
{
    return nodes_get(&e->nodes, id)->work == WORK_NONE;
}

bool has_requested_role(const struct engine *e, node_id id)
{
    return nodes_get(&e->nodes, id)->work == WORK_REQUESTED;
}

// A node is not a candidate if the transport reports it as present but it has never sent a message,
// because it may have been started in listen-only mode (rule J1).
static bool is_able(const struct node *node)
{
    bool only_listens = node->present && !node->heard;
    return node->seen && !only_listens && !node->gone && node->one_way_ns == 0 &&
           node->ready != READY_NO && !node->preference.never;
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

// Visits the members and possibly other nodes; `at` starts at 0. The member list is shorter than
// the node table, and is used whenever it names all members.
static bool next_node(const struct engine *e, uint32_t *at, node_id *id)
{
    bool is_listed = e->ranks.named == e->ranks.seen;
    if (*at >= (is_listed ? e->ranks.count : e->nodes.count)) {
        return false;
    }
    *id = is_listed ? e->ranks.ids[(*at)++] : e->nodes.order[(*at)++];
    return true;
}

// Members that are not listed yet follow by name, as the next member list will order them.
static bool precedes(const struct engine *e, node_id a, node_id b)
{
    const struct node *first = nodes_get(&e->nodes, a), *second = nodes_get(&e->nodes, b);
    if (first->preference.prefer != second->preference.prefer) {
        return first->preference.prefer > second->preference.prefer;
    }
    if (first->rank != second->rank) {
        return second->rank == 0 || (first->rank != 0 && first->rank < second->rank);
    }
    return name_compare(nodes_name(&e->nodes, a), nodes_name(&e->nodes, b)) < 0;
}

node_id best_member(const struct engine *e, bool (*qualifies)(const struct engine *, node_id))
{
    node_id best = NODE_ABSENT, id = NODE_ABSENT;
    for (uint32_t at = 0; next_node(e, &at, &id);) {
        if (qualifies(e, id) && (best == NODE_ABSENT || precedes(e, id, best))) {
            best = id;
        }
    }
    return best;
}

node_id best_other_candidate(const struct engine *e)
{
    return best_member(e, may_succeed);
}

// Idle nodes stop being passive together when the last program fails, and learn that of each other
// only later. They keep their order, so that they do not all claim at once.
static bool may_claim(const struct engine *e, node_id id)
{
    if (e->idleness.is_idle && e->idleness.has_met_program) {
        return is_able(nodes_get(&e->nodes, id));
    }
    return is_lease_candidate(e, id);
}

uint32_t candidate_rank(const struct engine *e)
{
    const struct lease_waits *waits = &e->lease_waits;
    uint32_t rank = 0;
    node_id id = NODE_ABSENT;
    if (waits->deputy == SELF || waits->resumer == SELF) {
        return 0;
    }
    for (uint32_t at = 0; rank < CANDIDATE_RANK_MAX && next_node(e, &at, &id);) {
        bool competes =
            id != SELF && id != waits->leader && id != waits->resumer && may_claim(e, id);
        rank += competes && (id == waits->deputy || precedes(e, id, SELF));
    }
    return rank;
}

int64_t preferred_joined_ns(const struct engine *e)
{
    int64_t joined_ns = LONG_AGO_NS;
    node_id id = NODE_ABSENT;
    for (uint32_t at = 0; next_node(e, &at, &id);) {
        const struct node *node = may_succeed(e, id) ? nodes_get(&e->nodes, id) : NULL;
        if (node != NULL && node->preference.prefer > e->config.preference.prefer) {
            joined_ns = later(joined_ns, node->joined_ns);
        }
    }
    return joined_ns;
}

// --- Members without work (rule L2) --------------------------------------------------------------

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
    return is_passive(e, SELF) && best_member(e, is_working_candidate) != NODE_ABSENT;
}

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

void candidates_set_use(struct engine *e, enum role_use use, struct effects *fx)
{
    struct node *self = nodes_get(&e->nodes, SELF);
    enum work before = self->work;
    e->idleness.is_idle = use == ROLE_USE_IDLE;
    self->work = (uint8_t)work_of(e, use);
    if (self->work != before && is_linked(e) && e->self.enabled) {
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
    if (is_linked(e) && e->self.enabled) {
        vers_introduce_soon(e);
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
        node->work = is_passive(e, SELF) ? WORK_SOME : WORK_UNKNOWN;
    }
    if (is_passive(e, id) == is_passive(e, SELF) || !is_lease_candidate(e, SELF)) {
        return;
    }
    // Send a `vers` to a newcomer of the other kind, because member lists do not show who has work.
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

// A member's missed member lists count towards the group's total until it has been silent for at
// least this many periods. That is long enough for the total to exceed MISSED_LISTS_MAX when a
// network fault blocks the lists of half the group.
enum { TOTAL_PERIODS_MIN = 6 };

static bool is_active(const struct engine *e, const struct node *node, int64_t periods)
{
    return !node->gone && node->ready != READY_NO &&
           e->now_ns - node->last_message_ns <= periods * beacon_period_ns(e);
}

// Whether so many member lists failed to arrive that their channel seems blocked. Each turn holder
// must publish one per turn. The result is true if one live member missed `turns` lists in a row,
// or all members together missed more than MISSED_LISTS_MAX.
//
// A member that gets no further turn cannot reset its count, so the count expires: after one round
// of the ring, or after one period if only one list was missing.
static bool has_missed_views(const struct engine *e, int turns)
{
    int64_t round = params_ring_size(&e->params) + 1;
    bool has_missed = false;
    int total = 0;
    // The members beyond a blocked channel expire (rule H5), and so are not in the member list.
    bool is_recent =
        e->now_ns - e->index.missed_ns <= later(round, TOTAL_PERIODS_MIN) * beacon_period_ns(e);
    for (uint32_t i = 0; i < e->nodes.count && is_recent; i++) {
        const struct node *node = nodes_get(&e->nodes, e->nodes.order[i]);
        if (node->missed_lists == 0) {
            continue;
        }
        bool is_single = turns == 1 && node->missed_lists == 1;
        has_missed |= node->missed_lists >= turns && is_active(e, node, is_single ? 1 : round);
        if (is_active(e, node, is_single ? 1 : later(round, TOTAL_PERIODS_MIN))) {
            total += node->missed_lists;
        }
    }
    return has_missed || total > MISSED_LISTS_MAX;
}

// Whether the channel for member lists and heartbeats is probably blocked, so that this node must
// not claim the steady role. That normally takes two missing lists: after one, its publisher may
// simply have died, and failover must not be delayed. Until a heartbeat has shown that the channel
// works, one missing list is enough, for one period.
bool partition_is_likely(const struct engine *e)
{
    return !is_voting(e) && has_missed_views(e, e->epoch.of_heartbeats == 0 ? 1 : 2);
}

// Whether the channel for member lists is certainly blocked, so that the steady leader must step
// down. That takes three missing lists in a row, because at 5 % packet loss two in a row go missing
// about once an hour.
bool partition_is_certain(const struct engine *e)
{
    return !is_voting(e) && has_missed_views(e, MISSED_LISTS_MAX);
}
