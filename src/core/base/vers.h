// SPDX-License-Identifier: MIT
// Builds and schedules `vers`, the message with which a node introduces itself. It has the node's
// identity, state and parameters (rules M1, V1).
#ifndef CORE_BASE_VERS_H
#define CORE_BASE_VERS_H

#include "engine_state.h"

void vers_init(struct engine *e);

// Sends `vers` now, and cancels any scheduled one.
void vers_send(struct engine *e, struct effects *fx);

// Announces that this node leaves the group (rule J2). `successor`, if set, takes over the turn
// (rule H2).
void vers_send_leave(struct engine *e, struct name successor, struct effects *fx);

// Names the node that takes over this node's turn (rule H2).
void vers_send_successor(struct engine *e, struct name successor, struct effects *fx);

// Announces that this node is about to send its beacon before the head's turn is over (rule W2).
void vers_send_follows(struct engine *e, struct effects *fx);

// Sends the query that discovers Python nodes: a `vers` with an outdated parameter version, to
// which they respond with their own parameters (rule X1).
void vers_send_probe(struct engine *e, struct effects *fx);

// Schedules a `vers` to spread this node's parameters, unless one is due earlier (rule V1).
void vers_schedule_params(struct engine *e, int64_t at_ns);

// Cancels the `vers` of vers_schedule_params(), for example because another node has just sent the
// same parameters.
void vers_cancel_params(struct engine *e);

// Call for another node's `init`. Introduces this node just before its next beacon or `hist`, or
// after a random delay if the newcomer must know of it sooner (rule M1).
void vers_introduce_to_newcomer(struct engine *e);
void vers_introduce_to_rival(struct engine *e); // a newcomer with this node's name

// Introduces this node after a random delay (rule M5).
void vers_introduce_soon(struct engine *e);

// Introduces this node to nodes that may not know it or may have forgotten it. Does nothing if this
// node is disabled or has introduced itself in the last two gaps.
void vers_introduce_again(struct engine *e);

// Introduces this node because a member list has omitted it. The random delay grows with the number
// of omitted nodes (rule M5). Within two gaps of the last introduction, a minimal node postpones
// the new one (rule S9), and any other node omits it.
void vers_introduce_if_unlisted(struct engine *e);

// Introduces this node to a head that believes that it is alone, and would otherwise keep renewing
// its turn (rule D2).
void vers_introduce_to_lone_head(struct engine *e);

// Cancels every scheduled `vers`.
void vers_cancel_all(struct engine *e);

// Sends the scheduled `vers` if it is due.
void vers_send_due(struct engine *e, struct effects *fx);

int64_t vers_due_ns(const struct engine *e);

#endif
