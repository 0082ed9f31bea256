// SPDX-License-Identifier: MIT
// Decides when to open, use and close the connection to the witness (rules U4, U5, U7).
#ifndef CORE_VOTING_WITNESS_H
#define CORE_VOTING_WITNESS_H

#include "core/base/engine_state.h"

void witness_init(struct engine *e);

// Opens a connection, in place of any that this node has.
void witness_connect(struct engine *e, struct effects *fx);

// Records the result of a take-over test (rule U7).
void witness_set_shared(struct engine *e, bool is_shared);

// Handles INPUT_WITNESS_* and INPUT_SERVING.
void witness_input(struct engine *e, const struct input *input, struct effects *fx);

// Handles another node's heartbeat, which may make this node connect as deputy.
void witness_heartbeat_received(struct engine *e, const struct message *heartbeat,
                                struct effects *fx);

// Handles a vote with `witness` for this node's message of `sent_ns` (rule U7).
void witness_held_by_other(struct engine *e, int64_t sent_ns);

// Whether this node's connection could support a claim.
bool witness_is_ready(const struct engine *e);

// Call after each input, when this node's claims and heartbeats have been sent.
void witness_due(struct engine *e, bool is_timer, struct effects *fx);
int64_t witness_due_ns(const struct engine *e);

#endif
