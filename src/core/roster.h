// SPDX-License-Identifier: MIT
// Membership views (S1): numbered member lists, published by the turn leader.
#ifndef CORE_ROSTER_H
#define CORE_ROSTER_H

#include "core/base/engine_state.h"

void roster_view_received(struct engine *e, const struct message *m, struct effects *fx);

// Handles an `init` or a `vers`.
void roster_init_or_vers_received(struct engine *e, const struct message *m);

// S4: call after a drain confirmation, which may let the view settle sooner.
void roster_drained(struct engine *e);

// Call after this node has sent its beacon.
void roster_beacon_sent(struct engine *e, struct effects *fx);

// Publishes the view if that is due.
void roster_due(struct engine *e, struct effects *fx);

// Sends the scheduled answer to an outdated view if it is due.
void roster_response_due(struct engine *e, struct effects *fx);

#endif
