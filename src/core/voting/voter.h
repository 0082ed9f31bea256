// SPDX-License-Identifier: MIT
// The duties of a node under voting: it votes for other nodes, and watches how many of them vote
// (rules U2, U6). All functions do nothing if voting is off.
#ifndef CORE_VOTING_VOTER_H
#define CORE_VOTING_VOTER_H

#include "core/base/engine_state.h"

// Call before each input.
void voter_begin_step(struct engine *e);

// Notes a `vers` or a lease message that the node has sent itself.
void voter_note_settings(struct engine *e, node_id sender, const struct message *m,
                         struct effects *fx);

// Handles another process's lease message, after rule L4. `is_current`: its `seq` is new.
void voter_received(struct engine *e, const struct message *m, bool is_current, struct effects *fx);

// Counts a node that has left or started as silent, until it votes.
void voter_forget(struct engine *e, struct name name);

// Handles the inputs of the witness, INPUT_SERVING and INPUT_SOLO.
void voter_input(struct engine *e, const struct input *input, struct effects *fx);

// Sends the vote that is due, and drives the witness. Call after each input, and after lease_due().
void voter_due(struct engine *e, bool is_timer, struct effects *fx);
int64_t voter_due_ns(const struct engine *e);

// See engine_voting_status().
struct voting_status voter_status(const struct engine *e, int64_t now_ns);

#endif
