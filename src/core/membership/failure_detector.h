// SPDX-License-Identifier: MIT
// The failure detector: tracks other nodes through presence notifications (H1), leave messages and
// ordinary traffic.
#ifndef CORE_PRESENCE_H
#define CORE_PRESENCE_H

#include "core/base/engine_state.h"

void presence_init(struct engine *e);
void presence_gone(struct engine *e, const struct peer *peer, struct effects *fx);
void presence_here(struct engine *e, const struct peer *peer, struct effects *fx);
void presence_heard(struct engine *e, node_id id, const struct message *m, struct effects *fx);

// Records whether a node can lead, according to the message.
void presence_note_readiness(struct engine *e, node_id id, const struct message *m);

// F6: call when a node proves to be send-only ("deaf"), and when it receives again.
void presence_deaf(struct engine *e, node_id id, struct effects *fx);
void presence_hears(struct engine *e, node_id id, struct effects *fx);

// Reverses a false report that the node is gone.
void presence_defended(struct engine *e, node_id id, struct effects *fx);

// Handles a leave message. Returns true if the message also counts as a new drain confirmation
// (S4).
bool presence_left(struct engine *e, const struct message *m, struct effects *fx);

// E1: call when a node has missed its expected turns.
void presence_silent(struct engine *e, node_id id, struct effects *fx);

// S5: call when a node has not returned from an announced absence.
void presence_expired(struct engine *e, node_id id, struct effects *fx);

// L1: the lease of a leader has timed out.
void presence_timed_out(struct engine *e, node_id id, struct effects *fx);

// L2: a view shows that the channel of its sender's heartbeats works.
void presence_view_heard(struct engine *e, const struct message *view);

// Records what a message shows about its sender: liveness, readiness and preference. For a hist,
// records only the readiness of the head that the hist describes.
void presence_note_sender(struct engine *e, const struct message *m, struct effects *fx);

// H4: expires silent members, and evicts at most one long-unseen node per step.
void presence_forget_unseen(struct engine *e, struct effects *fx);

#endif
