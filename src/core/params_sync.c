// SPDX-License-Identifier: MIT
#include "params_sync.h"

#include "core/base/effects.h"
#include "core/base/predicates.h"
#include "core/base/vers.h"

void params_sync_init(struct engine *e)
{
    e->params = e->config.params;
    e->params_sync.number = 1;
}

void params_sync_report(struct engine *e, struct name by, struct effects *fx)
{
    struct event *event = emit_event(fx, EVENT_SETUP);
    event->params = &e->params;
    event->who = by;
}

static void adopt(struct engine *e, const struct params *params, struct name by, struct effects *fx)
{
    e->params = *params;
    e->params_sync.number++;
    vers_cancel_params(e);
    params_sync_report(e, by, fx);
}

// Adopts parameters that the application has set. They are marked as used by the whole group, so
// that if two nodes are given different parameters at once, only their contents decide and all
// nodes choose the same set.
void params_sync_set(struct engine *e, const struct params *params, struct effects *fx)
{
    e->params_sync.is_running = e->params_sync.is_shared = true;
    adopt(e, params, e->config.name, fx);
}

void params_sync_joined(struct engine *e)
{
    bool is_known = e->params_sync.is_running || e->params_sync.is_shared;
    if (!is_known && e->self.enabled && e->now_ns - e->vers.last_vers_ns >= e->params.gap_ns) {
        vers_schedule_params(e, e->now_ns);
    }
}

void params_sync_beacon_sent(struct engine *e)
{
    e->params_sync.is_running = true;
}

void params_sync_turn_received(struct engine *e, const struct message *m)
{
    node_id id = nodes_find(&e->nodes, m->history.names[0]);
    if (id != NODE_UNKNOWN && nodes_get(&e->nodes, id)->params_number == e->params_sync.number) {
        e->params_sync.is_running = true;
    }
}

// Returns how widely the sender's parameters are used. A Python node does not report that, so it
// counts as their only user.
static enum params_usage sender_usage(const struct message *m)
{
    return is_python_params(m) ? USE_LONE : m->use;
}

// Returns <0 if the received parameters win, >0 if the local ones win, and 0 if they are equal
// (rule V1).
static int compare_with(const struct engine *e, const struct message *m)
{
    int order = params_compare(&e->params, &m->params);
    enum params_usage local = current_params_usage(e), remote = sender_usage(m);
    bool same_version = e->params.version == m->params.version;
    if (order == 0 || !same_version || local == remote) {
        return order;
    }
    return local < remote ? 1 : -1;
}

// Records whether the sender uses the same parameters as this node.
static void note_shared(struct engine *e, const struct message *m, bool shares)
{
    node_id id = nodes_find(&e->nodes, m->node);
    if (id != NODE_UNKNOWN) {
        nodes_get(&e->nodes, id)->params_number = shares ? e->params_sync.number : 0;
    }
    e->params_sync.is_shared |= shares;
    e->params_sync.is_running |= shares && sender_usage(m) != USE_NONE;
}

// Schedules the response to a node with outdated parameters (rule V1). A pending or holding node
// responds at once; the others wait for the stagger delay, and cancel if another node is first.
static void schedule_response(struct engine *e)
{
    int position = ring_find(&e->turn.ring, SELF);
    if (position < 0) {
        position = (int)e->turn.ring.count;
    }
    int64_t at_ns = e->now_ns + (e->own_turn.state != OWN_TURN_IDLE ? 0 : stagger_ns(e, position));
    int64_t again_ns = e->vers.last_vers_ns + 2 * e->params.gap_ns;
    vers_schedule_params(e, later(at_ns, again_ns));
}

static void handle_same(struct engine *e, const struct message *m)
{
    note_shared(e, m, true);
    if (sender_usage(m) <= current_params_usage(e)) {
        // The group has just received the same parameters, so this node need not send them.
        vers_cancel_params(e);
    }
}

static void handle_older(struct engine *e, const struct message *m, struct effects *fx)
{
    note_shared(e, m, false);
    emit_note(fx, NOTE_PARAMS_OLD, m->node);
    if (e->self.enabled && e->join.phase == PHASE_RUNNING) {
        schedule_response(e);
    }
}

static void refuse(struct engine *e, const struct message *m, struct effects *fx)
{
    if (!e->params_sync.logged_locked) {
        e->params_sync.logged_locked = true;
        emit_note(fx, NOTE_PARAMS_LOCKED, m->node);
    }
    emit_drop(fx, DROP_LOCKED);
}

// Adopts the sender's parameters. If their version equals that of the old ones, this node also
// sends them again. The sender thereby learns that it is not their only user, and nodes of older
// releases respond if they disagree.
static void handle_newer(struct engine *e, const struct message *m, struct effects *fx)
{
    bool same_version = e->params.version == m->params.version;
    adopt(e, &m->params, m->node, fx);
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
        handle_same(e, m);
    } else if (order > 0) {
        handle_older(e, m, fx);
    } else if (e->config.locked) {
        refuse(e, m, fx);
    } else {
        handle_newer(e, m, fx);
        return true;
    }
    return false;
}
