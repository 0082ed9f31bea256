// SPDX-License-Identifier: MIT
// Lets the next node take over before the current leader's turn is over, because that leader is
// gone or has stepped down (rule H2).
#ifndef CORE_ELECTION_HANDOVER_H
#define CORE_ELECTION_HANDOVER_H

#include "core/base/engine_state.h"

void handover_init(struct engine *e);

// Schedules the early replacement of the leader. `is_announced` means that the leader itself said
// that it has stopped, rather than being reported as gone.
void handover_start(struct engine *e, bool is_announced);

void handover_stop(struct engine *e);

void handover_new_turn(struct engine *e);

// Handles a message in which the leader names its successor (rule H2). Returns whether the
// successor is this node.
bool handover_received(struct engine *e, const struct message *m);

// Returns the node that this node names as the next leader when it steps down, or NAME_NONE.
struct name handover_successor(const struct engine *e);

// Whether this node could safely start leading at once after a hand-over, without waiting for
// competing announcements.
bool handover_may_inherit(const struct engine *e);
bool handover_may_go_to(const struct engine *e, struct name successor);

// When this node may announce its turn early because of a hand-over; NEVER if only the regular
// schedule applies.
int64_t handover_due_ns(const struct engine *e, uint64_t spread);

#endif
