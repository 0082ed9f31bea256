// SPDX-License-Identifier: MIT
// The failure detector: tracks other nodes through presence notifications (rule H1), `left` and
// ordinary traffic.
//
// These are the main flags of a node; core/base/nodes.h describes all:
//
//   member        the application's last event about it was `join`
//   seen          it belongs in the next member list (ranks.c)
//   heard         its current process has sent a message itself
//   present       the transport reports it, as a broker does with a retained "presence record"
//   gone          it has left, was reported as gone or has timed out, and has sent nothing since
//   has_left      it is gone by its own `left`
//   is_away       it is absent, but stays a member because it has announced that (rule S5)
//   is_actord     it has shown that it is not a node of the Python package
//   can_respond   it has sent a lease message, and so responds if it is asked whether it is alive
//
// Most silent members are asked before they leave. One that can respond becomes a "suspect", and
// silence.c asks it. One with a presence record is "in doubt", and doubt.c asks it. The
// functions for a silent node differ in their effect:
//
//   function       the node                                    gone   its turns
//   _silent        has missed its turns                        no     have stopped already
//   _expired       has overstayed its announced absence        yes    end, the present one early
//   _vanished      has no presence record, and no response     yes    end
//   _timed_out     has not responded to questions              yes    stay in the schedule
//   _lease_ended   led, and has let its lease run out          yes    stay in the schedule
#ifndef CORE_MEMBERSHIP_FAILURE_DETECTOR_H
#define CORE_MEMBERSHIP_FAILURE_DETECTOR_H

#include "core/base/engine_state.h"

void failure_detector_init(struct engine *e);
void failure_detector_gone(struct engine *e, const struct peer *peer, struct effects *fx);
void failure_detector_present(struct engine *e, const struct peer *peer, struct effects *fx);

// Call when a node proves to be one-way: it sends but does not receive (rule F6).
void failure_detector_one_way(struct engine *e, node_id id, struct effects *fx);
// Call when a node is no longer one-way (rule F6).
void failure_detector_receives_again(struct engine *e, node_id id, struct effects *fx);

// Reverses a false report that the node is gone.
void failure_detector_refuted(struct engine *e, node_id id, struct effects *fx);

// Handles `left`, which also confirms that the sender has stopped its work (rule S4). Returns true
// if that confirmation is new.
bool failure_detector_left(struct engine *e, const struct message *m, struct effects *fx);

// Call when a node has missed its expected turns (rule E1). A member that can respond becomes a
// suspect instead of leaving (rule H6).
void failure_detector_silent(struct engine *e, node_id id, struct effects *fx);

// Call when a node has not returned from an announced absence (rule S5).
void failure_detector_expired(struct engine *e, node_id id, struct effects *fx);

// Makes a node count as one that no transport reports (rule H4).
void failure_detector_drop_record(struct engine *e, node_id id);

// Call when a member has no presence record after a reconnection, and does not respond (rule H4).
void failure_detector_vanished(struct engine *e, node_id id, struct effects *fx);

// Call when a member does not respond (rules H4 to H6).
void failure_detector_timed_out(struct engine *e, node_id id, struct effects *fx);

// Call when a leader's lease has timed out (rule L1). Its leave is tentative until it has been
// asked (rule H6).
void failure_detector_lease_ended(struct engine *e, node_id id, struct effects *fx);

// Clears the `timed_out` flag of the node that sent a member list. Heartbeats use the same channel
// as member lists, so the list proves that the node's heartbeats can arrive again (rule L2). Also
// records the sender's protocol version (rule O1).
void failure_detector_view_received(struct engine *e, const struct message *view);

// Updates the sender's table entry from a message: whether it is alive, whether it is ready, and
// its preference. A `hist` names no sender, and updates only whether its head is ready.
void failure_detector_note_sender(struct engine *e, const struct message *m, struct effects *fx);

// Marks silent members as gone, and evicts at most one node that has not been seen for a long time
// from the node table (rule H4).
void failure_detector_evict_stale(struct engine *e, struct effects *fx);

#endif
