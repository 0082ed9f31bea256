// SPDX-License-Identifier: MIT
// The hand-over: the next node sends its beacon ahead of the schedule, because the head's turn has
// ended early (rule H2).
#ifndef CORE_ELECTION_HANDOVER_H
#define CORE_ELECTION_HANDOVER_H

#include "core/base/engine_state.h"

void handover_init(struct engine *e);

// --- On the nodes that may take over -------------------------------------------------------------

// Records that the head's turn has ended early. `is_announced` means that the head's own messages
// show this, and not just a report that the head is gone.
void handover_start(struct engine *e, bool is_announced);

// Cancels the hand-over, because the head is alive after all or this node joins again.
void handover_stop(struct engine *e);

// Resets the hand-over. Call when the ring has its new head.
void handover_new_turn(struct engine *e);

// Handles a `vers`, the message with a node's identity and state, if it names a successor. Returns
// whether the successor is this node.
bool handover_received(struct engine *e, const struct message *message);

// Whether this node, if the head names it as successor, may inherit the rest of the head's turn. It
// then holds at once, without a pending gap. Call before this node becomes the head.
bool handover_may_inherit(const struct engine *e);

// Returns when this node sends its beacon to take over, or NEVER if only the schedule applies.
// `spread` is any number that differs between nodes.
int64_t handover_due_ns(const struct engine *e, uint64_t spread);

// --- On the turn holder --------------------------------------------------------------------------

// Returns the successor that this node names when it shuts down, or NAME_NONE.
struct name handover_successor(const struct engine *e);

// Whether this node can hand its turn to a successor that the application has chosen.
bool handover_may_go_to(const struct engine *e, struct name successor);

#endif
