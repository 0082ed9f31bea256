// SPDX-License-Identifier: MIT
#include "vers.h"

#include "effects.h"
#include "lease_query.h"
#include "predicates.h"

void vers_cancel_all(struct engine *e)
{
    e->vers.vers_ns = e->vers.introduce_ns = NEVER;
    e->vers.is_greeting = false;
}

void vers_init(struct engine *e)
{
    vers_cancel_all(e);
    e->vers.last_vers_ns = e->vers.last_end_ns = LONG_AGO_NS;
}

static struct message *emit_vers(struct engine *e, struct effects *fx)
{
    struct message *m = emit_send(e, fx, MESSAGE_VERS);
    m->params = e->params;
    m->use = current_params_usage(e);
    m->nonce = e->config.nonce;
    m->unready = !is_ready(e);
#if CORE_HAS_LEASE
    m->epoch = highest_epoch(e);
    m->lease.voters = voters_hash(e);
    m->lease.passive = CORE_HAS_LEASE && nodes_get(&e->nodes, SELF)->work == WORK_NONE;
    m->lease.work = nodes_get(&e->nodes, SELF)->work == WORK_REQUESTED;
    // Send the remaining time of this node's planned absence (rule S5).
    int64_t away_ns = later(nodes_get(&e->nodes, SELF)->back_by_ns, e->now_ns) - e->now_ns;
    m->away_s = (uint32_t)((away_ns + NS_PER_S - 1) / NS_PER_S);
#endif
    m->preference = e->config.preference;
    m->minimal = CORE_HAS_PRESENCE && e->config.is_minimal;
    m->rules = RULES_CURRENT;
    if (m->unready) {
        e->vers.last_end_ns = e->now_ns;
    }
    return m;
}

void vers_send_successor(struct engine *e, struct name successor, struct effects *fx)
{
    emit_vers(e, fx)->successor = successor;
    e->vers.last_end_ns = e->now_ns;
}

void vers_send_leave(struct engine *e, struct name successor, struct effects *fx)
{
    struct message *m = emit_vers(e, fx);
    m->left = m->unready = true;
    m->successor = successor;
}

void vers_send_probe(struct engine *e, struct effects *fx)
{
    struct message *m = emit_vers(e, fx);
    m->asks = true;
    m->params.version = 0;
}

static struct message *introduce(struct engine *e, struct effects *fx)
{
    struct message *m = emit_vers(e, fx);
    e->vers.last_vers_ns = e->now_ns;
    vers_cancel_all(e);
    e->vers.introduce = false;
    return m;
}

void vers_send(struct engine *e, struct effects *fx)
{
    introduce(e, fx);
}

void vers_send_follows(struct engine *e, struct effects *fx)
{
    introduce(e, fx)->follows = nodes_name(&e->nodes, e->turn.ring.ids[0]);
}

void vers_schedule_params(struct engine *e, int64_t at_ns)
{
    e->vers.vers_ns = earlier(e->vers.vers_ns, at_ns);
}

void vers_cancel_params(struct engine *e)
{
    e->vers.vers_ns = NEVER;
}

int64_t vers_due_ns(const struct engine *e)
{
    return earlier(e->vers.vers_ns, e->vers.introduce_ns);
}

void vers_send_due(struct engine *e, struct effects *fx)
{
    // The first `init` messages of a mass start arrive before the group is known to be large. A
    // greeting from every node would fill the broker's queue ahead of the first beacon (rule M5).
    if (e->vers.is_greeting && e->now_ns >= e->vers.introduce_ns && group_is_large(e)) {
        e->vers.introduce_ns = NEVER;
    }
    if (e->now_ns >= vers_due_ns(e)) {
        vers_send(e, fx);
    }
}

void vers_introduce_soon(struct engine *e)
{
    e->vers.is_greeting = false;
    if (e->vers.introduce_ns == NEVER) {
        int64_t from_ns = later(e->now_ns, e->suspend.quiet_until_ns);
        e->vers.introduce_ns = from_ns + random_delay_ns(e);
    }
}

// To avoid a burst of responses, the `vers` normally waits for this node's next beacon or `hist`
// (rule M1). It is sent sooner only if this node is listening too, or is not ready although the
// ring or its heartbeats (rule H5) would make the newcomer expect it to take turns.
void vers_introduce_to_newcomer(struct engine *e)
{
    bool listens = e->join.phase == PHASE_LISTENING && e->join.listen_end_ns != NEVER;
    bool is_on_ring = e->self.enabled && ring_find(&e->turn.ring, SELF) >= 0;
    bool has_no_turn = !is_ready(e) && (is_on_ring || has_promised_heartbeat(e));
    if (has_no_turn) {
        vers_introduce_soon(e);
    } else if (listens && !group_is_large(e) && e->vers.introduce_ns == NEVER) {
        // An introduction that is already scheduled keeps its own reason.
        vers_introduce_soon(e);
        e->vers.is_greeting = true;
    }
    e->vers.introduce = true;
}

void vers_introduce_to_rival(struct engine *e)
{
    e->vers.introduce = true;
}

static bool may_introduce_again(const struct engine *e)
{
    return e->self.enabled && e->now_ns - e->vers.last_vers_ns >= 2 * e->params.gap_ns;
}

void vers_introduce_again(struct engine *e)
{
    if (may_introduce_again(e)) {
        vers_introduce_soon(e);
    }
}

void vers_introduce_if_unlisted(struct engine *e)
{
    int64_t from_ns = later(e->now_ns, e->suspend.quiet_until_ns), span_ns = left_out_span_ns(e);
    bool may_introduce = may_introduce_again(e);
    // A minimal group does not repeat the list, so the response can only be delayed.
    if (CORE_HAS_PRESENCE && e->config.is_minimal) {
        may_introduce = e->self.enabled;
        from_ns = later(from_ns, e->vers.last_vers_ns + 2 * e->params.gap_ns);
    }
    e->vers.is_greeting &= !may_introduce;
    if (may_introduce && e->vers.introduce_ns > from_ns + span_ns) {
        e->vers.introduce_ns = from_ns + random_up_to_ns(e, span_ns);
    }
}

void vers_introduce_to_lone_head(struct engine *e)
{
    bool is_in_schedule = e->schedule.expected == SELF || ring_find(&e->turn.ring, SELF) >= 0;
    if (is_in_schedule && is_ready(e) && e->join.phase == PHASE_RUNNING) {
        vers_introduce_soon(e);
    }
}
