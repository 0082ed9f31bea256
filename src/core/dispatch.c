// SPDX-License-Identifier: MIT
#include "dispatch.h"

#include "beacon_recv.h"
#include "core/base/effects.h"
#include "core/base/predicates.h"
#include "core/base/vers.h"
#include "core/election/handover.h"
#include "core/election/own_turn.h"
#include "core/membership/drain.h"
#include "core/membership/failure_detector.h"
#include "core/membership/index.h"
#include "core/steady/steady.h"
#include "join.h"
#include "params_sync.h"
#include "roster.h"

static void handle_turn(struct engine *e, const struct message *m, struct effects *fx)
{
    bool joins = e->join.phase == PHASE_LISTENING || e->turn.ring.count == 0;
    params_sync_turn_received(e, m);
    if (joins) {
        emit_note(fx, NOTE_JOIN_RING, m->history.names[0]);
        join_ring_adopted(e);
        beacon_recv_adopt_ring(e, m, fx);
        params_sync_joined(e);
    } else {
        beacon_recv_handle(e, m, fx);
    }
}

void dispatch_new_params(struct engine *e, struct effects *fx)
{
    beacon_recv_truncate_ring(e);
    own_turn_shorten(e);
    steady_params_changed(e);
    // Give up the index, because other nodes may still time theirs by the old cycle and gap.
    index_invalidate(e, fx);
}

// Handles a `vers` in which the turn holder names its successor (rule H2). If that is this node, it
// may have sent its beacon already, because the notification that the turn holder is gone can
// arrive before this message.
static void handle_successor(struct engine *e, const struct message *m)
{
    if (handover_received(e, m) && nodes_find(&e->nodes, m->node) == ring_at(&e->turn.ring, 1)) {
        own_turn_become_successor(e);
    }
}

static void handle_vers(struct engine *e, const struct message *m, struct effects *fx)
{
    if (m->asks) {
        join_cancel_probe(e);
    }
    if (params_sync_received(e, m, fx)) {
        dispatch_new_params(e, fx);
    }
    if (is_python_params(m)) {
        // This must follow params_sync_received(), because it uses the cycle and gap that were just
        // adopted.
        join_python_received(e);
        return;
    }
    if (CORE_HAS_PRESENCE && m->minimal && !e->config.is_minimal && e->vers.introduce &&
        e->self.enabled) {
        vers_introduce_soon(e); // the newcomer must know that this node needs lists (rule S9)
    }
    beacon_recv_note_follower(e, m);
    if (name_equal(m->follows, e->config.name)) {
        own_turn_superseded(e, fx);
    }
    beacon_recv_note_vers(e, nodes_find(&e->nodes, m->node), fx);
    if (!name_is_none(m->successor)) {
        handle_successor(e, m);
    }
}

static void handle_leave(struct engine *e, const struct message *m, struct effects *fx)
{
    if (!name_is_none(m->successor)) {
        handle_successor(e, m);
    }
    if (failure_detector_left(e, m, fx)) {
        roster_drained(e);
    }
}

// Handles a message from the group's main channel.
static void handle_main_channel(struct engine *e, const struct message *m, struct effects *fx)
{
    bool is_params_only = is_python_params(m);
    if (m->type == MESSAGE_VERS && m->left && !is_params_only) {
        handle_leave(e, m, fx);
        return;
    }
    if (m->type == MESSAGE_VERS && !is_params_only) {
        steady_before_vers(e, m);
    }
    if (!is_params_only) {
        failure_detector_note_sender(e, m, fx);
    }
    switch (m->type) {
    case MESSAGE_INIT:
        beacon_recv_note_init(e, nodes_find(&e->nodes, m->node), fx);
        join_init_received(e);
        roster_init_received(e, m);
        break;
    case MESSAGE_VERS:
        handle_vers(e, m, fx);
        break;
    case MESSAGE_PING:
    case MESSAGE_HIST:
        handle_turn(e, m, fx);
        break;
    case MESSAGE_VIEW:
    case MESSAGE_DRAINED:
    case MESSAGE_TELL:
    case MESSAGE_SHARDS:
    case MESSAGE_CLAIM:
    case MESSAGE_BEAT:
    case MESSAGE_RELEASE:
    case MESSAGE_WAIT:
        break;
    }
}

void dispatch_message(struct engine *e, const struct message *m, struct effects *fx)
{
    if (CORE_HAS_LEASE && m->type == MESSAGE_SHARDS) {
        return; // it affects no other role (rule N0)
    }
    index_note_traffic(e, fx);
    if (m->type == MESSAGE_VIEW) {
        roster_view_received(e, m, fx);
    } else if (m->type == MESSAGE_DRAINED) {
        if (drain_received(e, m)) {
            roster_drained(e);
        }
    } else if (!message_is_lease_type(m->type)) {
        handle_main_channel(e, m, fx);
    }
    steady_received(e, m, fx);
}
