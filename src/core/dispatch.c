// SPDX-License-Identifier: MIT
#include "dispatch.h"

#include "beacon_recv.h"
#include "core/base/effects.h"
#include "core/base/predicates.h"
#include "core/election/handover.h"
#include "core/election/turn_lease.h"
#include "core/lease/steady.h"
#include "core/membership/drain.h"
#include "core/membership/failure_detector.h"
#include "core/membership/index.h"
#include "core/membership/roster.h"
#include "join.h"
#include "params_sync.h"

static void hear_turn(struct engine *e, const struct message *m, struct effects *fx)
{
    bool joins = e->join.phase == PHASE_LISTENING || e->turn.ring.count == 0;
    setup_turn_heard(e, m);
    if (joins) {
        emit_note(fx, NOTE_JOIN_RING, m->history.names[0]);
        join_took_ring(e);
        turn_take_ring(e, m, fx);
        setup_joined(e);
    } else {
        turn_heard(e, m, fx);
    }
}

void hear_new_params(struct engine *e, struct effects *fx)
{
    turn_fit_ring(e);
    hold_shorten(e);
    steady_fit(e);
    index_doubt(e, fx); // other nodes may still use the old parameters
}

// H2: a notification that the sender is gone may have arrived first, in which case this node has
// already started the next turn.
static void hear_heir(struct engine *e, const struct message *m)
{
    if (handover_heard(e, m) && nodes_find(&e->nodes, m->node) == ring_at(&e->turn.ring, 1)) {
        hold_become_heir(e);
    }
}

static void hear_vers(struct engine *e, const struct message *m, struct effects *fx)
{
    if (m->asks) {
        join_asked(e);
    }
    if (setup_heard(e, m, fx)) {
        hear_new_params(e, fx);
    }
    if (is_python_set(m)) {
        join_python_heard(e); // uses the cycle just adopted
        return;
    }
    roster_word_heard(e, m);
    turn_followed(e, m);
    if (name_equal(m->follows, e->config.name)) {
        hold_followed(e, fx);
    }
    turn_word_heard(e, nodes_find(&e->nodes, m->node), fx);
    if (!name_is_none(m->heir)) {
        hear_heir(e, m);
    }
}

static void hear_good_bye(struct engine *e, const struct message *m, struct effects *fx)
{
    if (!name_is_none(m->heir)) {
        hear_heir(e, m);
    }
    if (presence_left(e, m, fx)) {
        roster_drained(e);
    }
}

// Handles a message from the group's main channel.
static void hear_on_channel(struct engine *e, const struct message *m, struct effects *fx)
{
    bool is_set = is_python_set(m);
    if (m->type == MESSAGE_VERS && m->left && !is_set) {
        hear_good_bye(e, m, fx);
        return;
    }
    if (!is_set) {
        presence_note_sender(e, m, fx);
    }
    switch (m->type) {
    case MESSAGE_INIT:
        turn_begins_anew(e, nodes_find(&e->nodes, m->node), fx);
        join_init_heard(e);
        roster_word_heard(e, m);
        break;
    case MESSAGE_VERS:
        hear_vers(e, m, fx);
        break;
    case MESSAGE_PING:
    case MESSAGE_HIST:
        hear_turn(e, m, fx);
        break;
    case MESSAGE_VIEW:
    case MESSAGE_DRAINED:
    case MESSAGE_TELL:
    case MESSAGE_CLAIM:
    case MESSAGE_BEAT:
    case MESSAGE_RELEASE:
    case MESSAGE_WAIT:
        break;
    }
}

void hear_message(struct engine *e, const struct message *m, struct effects *fx)
{
    index_hears(e);
    if (m->type == MESSAGE_VIEW) {
        roster_heard(e, m, fx);
    } else if (m->type == MESSAGE_DRAINED) {
        if (drain_heard(e, m)) {
            roster_drained(e);
        }
    } else if (!message_is_of_lease(m->type)) {
        hear_on_channel(e, m, fx);
    }
    steady_heard(e, m, fx);
}
