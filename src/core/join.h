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

// Ends the listening, because a beacon or `hist` has brought a ring.
void join_ring_adopted(struct engine *e);

void join_beacon_sent(struct engine *e);

// Ends the listening if its time has passed without a beacon or `hist`.
void join_listen_due(struct engine *e, struct effects *fx);

// Extends the listening, because a late timer (rule J4) or a slow connection (rule J6) has paused
// this node's sending.
void join_after_suspend(struct engine *e);

// Extends the listening, because a Python node has been discovered (rule X1).
void join_python_received(struct engine *e);

void join_init_received(struct engine *e);

// Sends the delayed `init` if it is due (rule M5).
void join_init_due(struct engine *e, struct effects *fx);

// Cancels the query for Python nodes. Call it when another node has sent one, because the responses
// reach every node.
void join_cancel_probe(struct engine *e);

// Sends the query for Python nodes if it is due (rule X1).
void join_probe_due(struct engine *e, struct effects *fx);

void join_cancel_timers(struct engine *e);

// The result of checking a message for this node's own name (rule J5).
enum join_own_name {
    OWN_NAME_NO,   // the message is not from a node with this name
    OWN_NAME_SEEN, // the message has this node's name, and has been handled
    // Another process with this name sends beacons. The caller must pause sending for two gaps.
    OWN_NAME_BACK_OFF,
    OWN_NAME_STOP, // the name is taken, and this node must stop permanently
};
enum join_own_name join_own_name(struct engine *e, const struct message *m, struct effects *fx);

// Call before sending `left`. Repeats this node's `vers` if it has stopped another process of its
// name, because a node that read the other's nonce last would ignore the `left` (rule H1).
void join_reclaim_name(struct engine *e, struct effects *fx);

#endif
