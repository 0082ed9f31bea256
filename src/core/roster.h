// SPDX-License-Identifier: MIT
// Builds, sends and receives the numbered member lists (`view` messages) that the turn holder
// publishes (rule S1).
#ifndef CORE_ROSTER_H
#define CORE_ROSTER_H

#include "core/base/engine_state.h"

void roster_view_received(struct engine *e, const struct message *m, struct effects *fx);

void roster_init_received(struct engine *e, const struct message *m);

// Call when a member confirms that it has stopped its old work. The member list may then settle
// sooner (rule S4).
void roster_drained(struct engine *e);

// Whether that node could publish a list of the members that this node knows.
bool roster_fits(const struct engine *e, struct name publisher);

// Publishes the member list if that is due.
void roster_due(struct engine *e, struct effects *fx);

// Sends the response to a member list that was outdated or wrong, if that is due.
void roster_response_due(struct engine *e, struct effects *fx);

#endif
