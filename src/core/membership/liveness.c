// SPDX-License-Identifier: MIT
// Decides when this node sends a member's heartbeat, and when a member whose promised heartbeat is
// overdue is asked and expires (rule H5). That is needed where the transport reports no crash.
#include "liveness.h"

#include "core/base/lease_query.h"
#include "core/base/predicates.h"
#include "failure_detector.h"

enum {
    // An overdue member expires after this many rounds of a quarter gap. That covers one gap for a
    // question and one for its response. Counting rounds excludes the time in which this node
    // itself was stalled or disconnected.
    ROUNDS_MAX = 9,
    MEMBERS_PER_INTERVAL = 16, // larger groups send proportionally less often
    MEMBERS_PER_CYCLE = 32,    // the same on Serf
};

void liveness_init(struct engine *e)
{
    e->liveness = (struct liveness){
        .sent_ns = LONG_AGO_NS, .check_ns = NEVER, .ask_ns = NEVER, .suspect = NODE_ABSENT};
}

void liveness_volunteer(struct engine *e)
{
    e->liveness.is_volunteer = true;
}

void liveness_set_other_groups(struct engine *e, uint32_t count)
{
    e->liveness.other_groups = count;
}

static int64_t round_ns(const struct engine *e)
{
    return e->params.gap_ns / 4;
}

bool liveness_may_respond(const struct engine *e)
{
    return e->join.has_joined || e->liveness.is_volunteer;
}

// A node that has not joined on this connection makes no promise.
static bool may_send(const struct engine *e)
{
    return e->join.sent_init || e->liveness.is_volunteer;
}

// The longest lease is chosen to save traffic. So is `never` on all nodes, which leaves the group
// without a member list. A broker may be busy with many nodes that start together, so there the
// first list comes first (invariant I18).
static bool makes_promises(const struct engine *e)
{
    if (e->config.misses_crashes) {
        return may_send(e) && e->config.keepalive_ns <= GOSSIP_KEEPALIVE_MAX_NS;
    }
    bool may_begin = !e->config.preference.never && !has_server(e);
    bool is_needed = may_begin || nodes_get(&e->nodes, SELF)->rank > 0 || e->liveness.is_volunteer;
    return e->config.lacks_presence && is_needed && may_send(e) &&
           lease_length_ns(e) < params_lease_ns(&e->params, 0);
}

// Gossip carries little, so this is a cycle, which is longer than any leader's heartbeat interval.
int64_t liveness_gossip_interval_ns(const struct params *params, int64_t members)
{
    int64_t cycles_max = LEASE_MAX_MS * NS_PER_MS / params->cycle_ns;
    return params->cycle_ns * earlier(1 + members / MEMBERS_PER_CYCLE, cycles_max);
}

// Longer than a lease, so that the deputy's confirmations (rule L11) keep its promise.
int64_t liveness_interval_ns(int64_t lease_ns, int64_t members)
{
    return lease_ns / 5 * 6 * (1 + members / MEMBERS_PER_INTERVAL);
}

static int64_t interval_ns(const struct engine *e)
{
    if (e->config.misses_crashes) {
        // All groups share the gossip, so a member counts once for each of this node's groups.
        int64_t members = e->ranks.seen * ((int64_t)e->liveness.other_groups + 1);
        return liveness_gossip_interval_ns(&e->params, members);
    }
    return liveness_interval_ns(lease_length_ns(e), e->ranks.seen);
}

// --- Messages ------------------------------------------------------------------------------------

void liveness_complete(struct engine *e, struct message *m)
{
    struct liveness *liveness = &e->liveness;
    // The longest lease outlasts a promise, so on Serf a leader makes one too.
    if (m->type == MESSAGE_RELEASE || (m->type == MESSAGE_BEAT && e->config.misses_crashes)) {
        int64_t next_ms = makes_promises(e) ? interval_ns(e) / NS_PER_MS + 1 : 0;
        m->lease.next_ms = (uint32_t)earlier(next_ms, LEASE_MAX_MS);
        liveness->promised_ms = m->lease.next_ms;
    }
    if (liveness->ask_ns != NEVER) {
        m->lease.asked = nodes_name(&e->nodes, liveness->suspect);
        liveness->ask_ns = NEVER;
    }
    liveness->sent_ns = e->now_ns;
    liveness->is_asked = false;
}

static int64_t overdue_ns(const struct engine *e, const struct node *node)
{
    return node->last_message_ns + node->promised_ms * NS_PER_MS + round_ns(e);
}

// A newcomer cannot time a member out before it has that member's promise. On Serf the next
// heartbeat may be a cycle away, so it is brought forward, at least to the `vers` from which the
// newcomer learns of this node.
static void hasten_for_newcomer(struct engine *e)
{
    if (e->config.misses_crashes && e->liveness.promised_ms > 0) {
        int64_t promised_ns = e->liveness.promised_ms * NS_PER_MS;
        int64_t at_ns = e->now_ns + random_up_to_ns(e, promised_ns / 8);
        at_ns = earlier(at_ns, e->vers.introduce_ns);
        e->liveness.sent_ns = earlier(e->liveness.sent_ns, at_ns - promised_ns);
    }
}

void liveness_vers_received(struct engine *e, const struct message *vers)
{
    node_id id = nodes_find(&e->nodes, vers->node);
    if (!e->config.misses_crashes || id == NODE_UNKNOWN) {
        return;
    }
    struct node *node = nodes_get(&e->nodes, id);
    if (node->incarnation != vers->nonce) {
        node->promised_ms = 0;
    }
}

void liveness_received(struct engine *e, node_id sender, const struct message *m)
{
    struct liveness *liveness = &e->liveness;
    struct node *node = nodes_get(&e->nodes, sender);
    if (m->type == MESSAGE_BEAT || m->type == MESSAGE_RELEASE) {
        // A leader without a promise times out with its lease (rule L1).
        node->promised_ms = m->lease.next_ms;
    }
    // An `init` names no process, and gossip may deliver it after the promise of its own.
    if (m->type == MESSAGE_INIT && !e->config.misses_crashes) {
        node->promised_ms = 0;
    }
    if (node->promised_ms > 0) {
        liveness->check_ns = earlier(liveness->check_ns, overdue_ns(e, node));
    }
    if (m->type == MESSAGE_INIT) {
        hasten_for_newcomer(e);
        return;
    }
    liveness->is_asked |= name_equal(m->lease.asked, e->config.name);
    // All members read the response, so one question is enough.
    if (liveness->ask_ns != NEVER &&
        (sender == liveness->suspect ||
         name_equal(m->lease.asked, nodes_name(&e->nodes, liveness->suspect)))) {
        liveness->ask_ns = NEVER;
    }
}

// --- Time ----------------------------------------------------------------------------------------

// Counts a round for each overdue member. The one that became overdue last is asked, because the
// others have had their questions.
static void count_round(struct engine *e)
{
    struct liveness *liveness = &e->liveness;
    int fewest = ROUNDS_MAX + 1;
    int64_t next_ns = NEVER;
    liveness->suspect = NODE_ABSENT;
    for (uint32_t i = 0; i < e->nodes.count; i++) {
        struct node *node = nodes_get(&e->nodes, e->nodes.order[i]);
        int64_t at_ns = node->promised_ms > 0 && !node->gone ? overdue_ns(e, node) : NEVER;
        node->silent_rounds = e->now_ns >= at_ns ? node->silent_rounds + 1 : 0;
        next_ns = earlier(next_ns, at_ns);
        liveness->has_expired |= node->silent_rounds > ROUNDS_MAX;
        if (node->silent_rounds > 0 && node->silent_rounds < fewest) {
            fewest = node->silent_rounds;
            liveness->suspect = e->nodes.order[i];
        }
    }
    liveness->check_ns = later(next_ns, e->now_ns + round_ns(e));
    bool asks = liveness->suspect != NODE_ABSENT && may_send(e);
    liveness->ask_ns = asks ? e->now_ns + random_up_to_ns(e, round_ns(e) / 2) : NEVER;
}

// Whether a member on Serf has left, joined again, and sent no nonce since. A Python node has then
// taken the name, and the promise is not its own.
static bool is_replaced_by_python(const struct node *node)
{
    return node->is_end_reported && node->joined_ns >= node->gone_ns;
}

// Lets one member expire, because a step has room for few events.
static void expire_one(struct engine *e, struct effects *fx)
{
    for (uint32_t i = 0; i < e->nodes.count; i++) {
        struct node *node = nodes_get(&e->nodes, e->nodes.order[i]);
        if (node->silent_rounds > ROUNDS_MAX) {
            node->silent_rounds = 0;
            if (!node->gone && e->now_ns >= overdue_ns(e, node)) {
                node->promised_ms = 0;
                if (!is_replaced_by_python(node)) {
                    failure_detector_timed_out(e, e->nodes.order[i], fx);
                }
            }
            return;
        }
    }
    e->liveness.has_expired = false;
}

void liveness_check(struct engine *e, struct effects *fx)
{
    if (!e->liveness.has_expired && e->now_ns >= e->liveness.check_ns) {
        count_round(e);
    }
    if (e->liveness.has_expired) {
        expire_one(e, fx);
    }
}

int64_t liveness_send_ns(const struct engine *e)
{
    const struct liveness *liveness = &e->liveness;
    int64_t at_ns = liveness->ask_ns;
    if (liveness->is_asked && liveness_may_respond(e)) {
        at_ns = earlier(at_ns, liveness->sent_ns + e->params.gap_ns / 8);
    }
    if (e->lease.state == LEASE_IDLE && (makes_promises(e) || liveness->promised_ms > 0)) {
        at_ns = earlier(at_ns, liveness->sent_ns + liveness->promised_ms * NS_PER_MS);
    }
    // The first promise may have overtaken this node's `vers` or its `init`, so it is repeated.
    int64_t repeat_ns = e->join.listen_start_ns + e->params.gap_ns / 2;
    if (e->config.misses_crashes && liveness->promised_ms > 0 && liveness->sent_ns < repeat_ns) {
        at_ns = earlier(at_ns, repeat_ns);
    }
    return at_ns;
}

int64_t liveness_due_ns(const struct engine *e)
{
    return e->liveness.has_expired ? e->now_ns : e->liveness.check_ns;
}
