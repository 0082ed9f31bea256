// SPDX-License-Identifier: MIT
// The failure detector: tracks other nodes through presence notifications (rule H1), leave messages
// and ordinary traffic.
#ifndef CORE_MEMBERSHIP_FAILURE_DETECTOR_H
#define CORE_MEMBERSHIP_FAILURE_DETECTOR_H

#include "core/base/engine_state.h"

void failure_detector_init(struct engine *e);
void failure_detector_gone(struct engine *e, const struct peer *peer, struct effects *fx);
void failure_detector_present(struct engine *e, const struct peer *peer, struct effects *fx);

// Call when a node proves to be send-only, and when it receives again (rule F6).
void failure_detector_send_only(struct engine *e, node_id id, struct effects *fx);
void failure_detector_receives_again(struct engine *e, node_id id, struct effects *fx);

// Reverses a false report that the node is gone.
void failure_detector_refuted(struct engine *e, node_id id, struct effects *fx);

// Handles a leave message. Returns true if the message also counts as a new drain confirmation
// (rule S4).
bool failure_detector_left(struct engine *e, const struct message *m, struct effects *fx);

// Call when a node has missed its expected turns (rule E1).
void failure_detector_silent(struct engine *e, node_id id, struct effects *fx);

// Call when a node has not returned from an announced absence (rule S5).
void failure_detector_expired(struct engine *e, node_id id, struct effects *fx);

// The lease of a leader has timed out (rule L1).
void failure_detector_timed_out(struct engine *e, node_id id, struct effects *fx);

// Clears the lease timeout mark of a member list's sender. Lists and heartbeats share a channel, so
// its heartbeats can get through too (rule L2).
void failure_detector_view_received(struct engine *e, const struct message *view);

// Records what a message shows about its sender: liveness, readiness and preference. A history
// message shows only the readiness of the turn holder that it describes.
void failure_detector_note_sender(struct engine *e, const struct message *m, struct effects *fx);

// Expires silent members, and evicts at most one long-unseen node per step (rule H4).
void failure_detector_evict_stale(struct engine *e, struct effects *fx);

#endif
