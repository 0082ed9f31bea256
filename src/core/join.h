// SPDX-License-Identifier: MIT
// Joining a group without disturbing the current turn (rule J1), and detecting duplicate node names
// (rule J5).
#ifndef CORE_JOIN_H
#define CORE_JOIN_H

#include "core/base/engine_state.h"

void join_init(struct engine *e);
void join_start(struct engine *e, struct effects *fx);

// Enters `phase` and cancels the join timers.
void join_end(struct engine *e, enum phase phase);

// Ends the listening phase after joining, because this node has learned who leads.
void join_ring_adopted(struct engine *e);

void join_beacon_sent(struct engine *e);

// Ends the listening phase after joining if it has timed out without any leader being seen.
void join_listen_due(struct engine *e, struct effects *fx);

// Extends the initial listening period because the process was suspended (rule J4).
void join_after_suspend(struct engine *e);

// Extends the initial listening period because a Python peer has been discovered.
void join_python_received(struct engine *e);

void join_init_received(struct engine *e);

// Sends the delayed `init` join message if it is due (rule M5).
void join_init_due(struct engine *e, struct effects *fx);

// Cancels the probe for Python nodes because another node has sent one.
void join_cancel_probe(struct engine *e);

// Sends the probe for Python nodes if it is due.
void join_probe_due(struct engine *e, struct effects *fx);

void join_cancel_timers(struct engine *e);

// The result of checking a message for this node's own name (rule J5).
enum join_own_name {
    OWN_NAME_NO,   // the message is not from a node with this name
    OWN_NAME_SEEN, // the message has this node's name, and has been handled
    // Another node with this name is active. The caller must pause sending for twice the maximum
    // latency.
    OWN_NAME_BACK_OFF,
    OWN_NAME_STOP, // the name is taken, and this node must stop permanently
};
enum join_own_name join_own_name(struct engine *e, const struct message *m, struct effects *fx);

// Call before `left`, which is ignored by nodes that know a stopped rival's nonce (rule H1).
void join_reclaim_name(struct engine *e, struct effects *fx);

#endif
