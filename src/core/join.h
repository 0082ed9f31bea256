// SPDX-License-Identifier: MIT
// Joining a group without disturbing the current turn (J1), and detecting duplicate node names
// (J5).
#ifndef CORE_JOIN_H
#define CORE_JOIN_H

#include "core/base/engine_state.h"

void join_init(struct engine *e);
void join_start(struct engine *e, struct effects *fx);

// Enters `phase` and cancels the join timers.
void join_end(struct engine *e, enum phase phase);

// Ends the listening phase because a turn was seen.
void join_ring_adopted(struct engine *e);

void join_beacon_sent(struct engine *e);

// Ends the listening phase if it has timed out without a turn.
void join_listen_due(struct engine *e, struct effects *fx);

// J4: extends the listening phase after a suspend.
void join_after_suspend(struct engine *e);

// Extends the listening phase because a Python node has sent its parameters.
void join_python_received(struct engine *e);

void join_init_received(struct engine *e);

// M5: sends the delayed `init` if it is due.
void join_init_due(struct engine *e, struct effects *fx);

// Cancels the probe for Python nodes because another node has sent one.
void join_cancel_probe(struct engine *e);

// Sends the probe for Python nodes if it is due.
void join_probe_due(struct engine *e, struct effects *fx);

void join_cancel_timers(struct engine *e);

// J5: the result of checking a message for this node's own name.
enum join_own_name {
    OWN_NAME_NO,       // the message has another name
    OWN_NAME_SEEN,     // own name; the message has been handled
    OWN_NAME_BACK_OFF, // handled; the duplicate takes turns, so send nothing for 2 gap
    OWN_NAME_STOP,     // handled; this node must stop permanently
};
enum join_own_name join_own_name(struct engine *e, const struct message *m, struct effects *fx);

#endif
