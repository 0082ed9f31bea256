// SPDX-License-Identifier: MIT
// Builds and schedules status messages (type `vers`), which describe this node and its group
// parameters (rules M1, V1).
#ifndef CORE_BASE_VERS_H
#define CORE_BASE_VERS_H

#include "engine_state.h"

void vers_init(struct engine *e);

// Sends this node's status message now, and cancels any scheduled one.
void vers_send(struct engine *e, struct effects *fx);

// Announces that this node leaves the group (rule J2). `successor`, if set, takes over as leader
// (rule H2).
void vers_send_leave(struct engine *e, struct name successor, struct effects *fx);

// Announces which node takes over this node's turn as leader (rule H2).
void vers_send_successor(struct engine *e, struct name successor, struct effects *fx);

// Announces that this node is about to take over before the current leader's turn is over
// (rule W2).
void vers_send_follows(struct engine *e, struct effects *fx);

// Discovers Python peers: sends a status message with an outdated parameter version, which they
// answer with their own parameters (rule J1).
void vers_send_probe(struct engine *e, struct effects *fx);

// Schedules a `vers` status message with this node's parameters, unless one is due earlier (rule
// V1).
void vers_schedule_params(struct engine *e, int64_t at_ns);

// Cancels the scheduled broadcast of this node's parameters, for example because another node has
// just broadcast the same ones.
void vers_cancel_params(struct engine *e);

// Schedules a status message so that a newly joined node learns of this one (rule M1). The message
// is normally sent together with this node's next message about who leads. It is sent after a short
// random delay if this node has just joined too, or is a recent leader that can no longer lead.
void vers_introduce_to_newcomer(struct engine *e);
void vers_introduce_to_rival(struct engine *e); // a newcomer with this node's name

// Schedules a status message that announces this node, after a random delay (rule M5).
void vers_introduce_soon(struct engine *e);

// Schedules a status message for peers that may not know this node or may have forgotten it. Does
// nothing if one was sent within twice the maximum latency.
void vers_introduce_again(struct engine *e);

// Schedules a status message because a member list has omitted this node. The random delay grows
// with the number of omitted nodes (rule M5). Does nothing if a status message was sent within
// twice the maximum latency.
void vers_introduce_if_unlisted(struct engine *e);

// Announces this node to a leader that believes it is alone in the group. That leader would
// otherwise keep renewing its turn (rule D2).
void vers_introduce_to_lone_head(struct engine *e);

// Cancels all scheduled status messages.
void vers_cancel_all(struct engine *e);

// Sends the scheduled `vers` status message if it is due.
void vers_send_due(struct engine *e, struct effects *fx);

int64_t vers_due_ns(const struct engine *e);

#endif
