// SPDX-License-Identifier: MIT
// Builds and schedules `vers` messages, which describe this node and its parameters (rules M1, V1).
#ifndef CORE_BASE_VERS_H
#define CORE_BASE_VERS_H

#include "engine_state.h"

void vers_init(struct engine *e);

// Sends this node's status message now, and cancels any scheduled one.
void vers_send(struct engine *e, struct effects *fx);

// Sends the leave message (rule J2). `successor`, if set, takes over the turn (rule H2).
void vers_send_leave(struct engine *e, struct name successor, struct effects *fx);

// Names the successor for the turn (rule H2).
void vers_send_successor(struct engine *e, struct name successor, struct effects *fx);

// Announces that this node's next beacon will end the current turn early (rule W2).
void vers_send_follows(struct engine *e, struct effects *fx);

// Announces as soon as possible that this node is no longer the steady leader (rule O2).
void vers_schedule_resignation(struct engine *e);

// Sends a status message with an outdated version, which makes Python nodes answer (rule J1).
void vers_send_probe(struct engine *e, struct effects *fx);

// Schedules a `vers` status message with this node's parameters, unless one is due earlier (rule
// V1).
void vers_schedule_params(struct engine *e, int64_t at_ns);

// Cancels the scheduled broadcast of this node's parameters, for example because another node has
// answered.
void vers_cancel_params(struct engine *e);

// Announces this node to a newcomer, just before its next beacon or history message (rule M1). A
// node that is in the turn order but not ready, or has itself just joined, does so within a gap
// (the maximum latency) instead.
void vers_introduce_to_newcomer(struct engine *e);

// Schedules a status message that announces this node, after a random delay (rule M5).
void vers_introduce_soon(struct engine *e);

// Schedules a status message for peers that may not know this node or may have forgotten it.
// Rate-limited to one per two maximum latencies.
void vers_introduce_again(struct engine *e);

// Schedules an announcement of this node after a member list has omitted it, at most once in 2 gaps
// (maximum latencies). The delay grows with the number of omitted nodes (rule M5).
void vers_introduce_if_unlisted(struct engine *e);

// Schedules a status message for a leader that believes it is alone. That leader would otherwise
// keep renewing its turn (rule D2).
void vers_introduce_to_lone_head(struct engine *e);

// Cancels all scheduled `vers` messages.
void vers_cancel_all(struct engine *e);

// Sends the scheduled `vers` status message if it is due.
void vers_send_due(struct engine *e, struct effects *fx);

int64_t vers_due_ns(const struct engine *e);

#endif
