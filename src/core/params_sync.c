// SPDX-License-Identifier: MIT
#include "params_sync.h"

#include "core/base/effects.h"
#include "core/base/predicates.h"
#include "core/base/vers.h"

void params_sync_init(struct engine *e)
{
    e->params = e->config.params;
    e->in_use.number = 1;
}

void params_sync_report(struct engine *e, struct name by, struct effects *fx)
{
    struct event *event = emit_event(fx, EVENT_SETUP);
    event->params = &e->params;
    event->who = by;
}

static void take_over(struct engine *e, const struct params *params, struct name by,
                      struct effects *fx)
{
    e->params = *params;
    e->in_use.number++;
    vers_cancel_params(e);
    params_sync_report(e, by, fx);
}

// Parameters set by an application count as a group's at once. Of two sets given at the same time,
// the greater then wins everywhere.
void params_sync_set(struct engine *e, const struct params *params, struct effects *fx)
{
    e->in_use.is_running = e->in_use.is_shared = true;
    take_over(e, params, e->config.name, fx);
}

void params_sync_joined(struct engine *e)
{
    bool is_known = e->in_use.is_running || e->in_use.is_shared;
    if (!is_known && e->self.enabled && e->now_ns - e->say.last_vers_ns >= e->params.gap_ns) {
        vers_schedule_params(e, e->now_ns);
    }
}

void params_sync_beacon_sent(struct engine *e)
{
    e->in_use.is_running = true;
}

void params_sync_turn_received(struct engine *e, const struct message *m)
{
    node_id id = nodes_find(&e->nodes, m->history.names[0]);
    if (id != NODE_UNKNOWN && nodes_get(&e->nodes, id)->shares_set == e->in_use.number) {
        e->in_use.is_running = true;
    }
}

// A Python node does not report whether it has just joined.
static enum params_usage use_heard(const struct message *m)
{
    return is_python_params(m) ? USE_LONE : m->use;
}

// V1: returns <0 if the received parameters win, >0 if the local ones win, and 0 if they are equal.
static int compare_with(const struct engine *e, const struct message *m)
{
    int order = params_compare(&e->params, &m->params);
    enum params_usage mine = current_params_usage(e), theirs = use_heard(m);
    bool same_version = e->params.version == m->params.version;
    if (order == 0 || !same_version || mine == theirs) {
        return order;
    }
    return mine < theirs ? 1 : -1;
}

// Records whether the sender uses the same parameters as this node.
static void note_shared(struct engine *e, const struct message *m, bool shares)
{
    node_id id = nodes_find(&e->nodes, m->node);
    if (id != NODE_UNKNOWN) {
        nodes_get(&e->nodes, id)->shares_set = shares ? e->in_use.number : 0;
    }
    e->in_use.is_shared |= shares;
    e->in_use.is_running |= shares && use_heard(m) != USE_NONE;
}

// V1: the turn leader answers at once. Other nodes wait gap * (1 - 1/2^position) and cancel if they
// receive an answer.
static void arm_answer(struct engine *e)
{
    int place = ring_find(&e->turn.ring, SELF);
    if (place < 0) {
        place = (int)e->turn.ring.count;
    }
    int64_t at_ns = e->now_ns + (e->hold.state != TURN_LEASE_NONE ? 0 : stagger_ns(e, place));
    int64_t again_ns = e->say.last_vers_ns + 2 * e->params.gap_ns;
    vers_schedule_params(e, later(at_ns, again_ns));
}

static void hear_same(struct engine *e, const struct message *m)
{
    note_shared(e, m, true);
    if (use_heard(m) <= current_params_usage(e)) {
        vers_cancel_params(e); // the sender's `vers` carries at least the same weight
    }
}

static void hear_older(struct engine *e, const struct message *m, struct effects *fx)
{
    note_shared(e, m, false);
    emit_note(fx, NOTE_PARAMS_OLD, m->node);
    if (e->self.enabled && e->join.phase == PHASE_RUNNING) {
        arm_answer(e);
    }
}

static void refuse(struct engine *e, const struct message *m, struct effects *fx)
{
    if (!e->in_use.told_locked) {
        e->in_use.told_locked = true;
        emit_note(fx, NOTE_PARAMS_LOCKED, m->node);
    }
    emit_drop(fx, DROP_LOCKED);
}

// Parameters adopted at the same version are rebroadcast. Their only user so far learns that they
// are now shared, and an older node, for which the greater set always wins, learns that it must
// answer.
static void hear_newer(struct engine *e, const struct message *m, struct effects *fx)
{
    bool same_version = e->params.version == m->params.version;
    take_over(e, &m->params, m->node, fx);
    note_shared(e, m, true);
    if (same_version && e->self.enabled) {
        vers_schedule_params(e, e->now_ns + random_delay_ns(e));
    }
}

bool params_sync_received(struct engine *e, const struct message *m, struct effects *fx)
{
    int order = compare_with(e, m);
    if (m->asks) {
        return false;
    }
    if (order == 0) {
        hear_same(e, m);
    } else if (order > 0) {
        hear_older(e, m, fx);
    } else if (e->config.locked) {
        refuse(e, m, fx);
    } else {
        hear_newer(e, m, fx);
        return true;
    }
    return false;
}
