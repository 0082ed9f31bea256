// SPDX-License-Identifier: MIT
// Builds and schedules `vers` messages, which describe this node and its parameters (M1, V1).
#ifndef CORE_BASE_VERS_H
#define CORE_BASE_VERS_H

#include "engine_state.h"

void vers_init(struct engine *e);

// Sends a `vers` now, which replaces any scheduled `vers`.
void vers_send(struct engine *e, struct effects *fx);

// J2: sends the leave message. `successor`, if set, takes over the turn (H2).
void vers_send_leave(struct engine *e, struct name successor, struct effects *fx);

// H2: names the successor for the turn.
void vers_send_successor(struct engine *e, struct name successor, struct effects *fx);

// W2: announces that the following beacon ends the head's turn early.
void vers_send_follows(struct engine *e, struct effects *fx);

// O2: announces as soon as possible that this node is no longer the steady leader.
void vers_schedule_resignation(struct engine *e);

// J1: sends the probe for Python nodes.
void vers_send_probe(struct engine *e, struct effects *fx);

// V1: schedules a `vers` with this node's parameters, unless one is due earlier.
void vers_schedule_params(struct engine *e, int64_t at_ns);

// Cancels that `vers`, as when another node has answered.
void vers_cancel_params(struct engine *e);

// M1: introduces this node to a newcomer, before the next beacon or hist. A ring member that is not
// ready, or a node that is itself listening, does so within a gap.
void vers_introduce_to_newcomer(struct engine *e);

// Schedules an introduction after a random delay (M5).
void vers_introduce_soon(struct engine *e);

// Like vers_introduce_soon(), but at most once in 2 gap. For nodes that may not know this node, or
// may have evicted it.
void vers_introduce_again(struct engine *e);

// Plans an introduction after a view that leaves this node out, at most once in 2 gap. The delay
// grows with the number of nodes that are left out (M5).
void vers_introduce_if_unlisted(struct engine *e);

// Schedules an introduction to a head that believes it is alone and would otherwise renew forever
// (D2).
void vers_introduce_to_lone_head(struct engine *e);

// Cancels all scheduled `vers` messages.
void vers_cancel_all(struct engine *e);

// Sends the scheduled `vers` if it is due.
void vers_send_due(struct engine *e, struct effects *fx);

int64_t vers_due_ns(const struct engine *e);

#endif
