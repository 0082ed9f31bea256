// SPDX-License-Identifier: MIT
// Early hand-over of the turn (rule H2): the current turn holder is gone, or has announced the end
// of its turn.
#ifndef CORE_ELECTION_HANDOVER_H
#define CORE_ELECTION_HANDOVER_H

#include "core/base/engine_state.h"

void handover_init(struct engine *e);

// Starts a hand-over. `is_announced` means that the current turn holder announced the end itself,
// rather than being reported as gone.
void handover_start(struct engine *e, bool is_announced);

void handover_stop(struct engine *e);

void handover_new_turn(struct engine *e);

// Handles a message that names a successor (`heir`; rule H2). Returns whether the successor is this
// node.
bool handover_received(struct engine *e, const struct message *m);

// The successor that this node names when it stops as turn holder, or NAME_NONE.
struct name handover_successor(const struct engine *e);

// Whether this node could safely take over the rest of the current leader's turn in a hand-over.
bool handover_may_inherit(const struct engine *e);
bool handover_may_go_to(const struct engine *e, struct name successor);

// When the hand-over lets this node send its beacon; NEVER if only the regular schedule applies.
int64_t handover_due_ns(const struct engine *e, uint64_t spread);

#endif
