// SPDX-License-Identifier: MIT
// Entry points for electing the steady leader. steady.c lists the modules behind them.
//
// The engine is a pure state machine. A "step" takes one input, such as a message or a timer, and
// fills `fx` with its effects: messages to send, events for the application, and notes for the log.
// A "driver" outside the core executes them. The files of this folder also use these words:
//
//   `init`       the message with which a node joins, also after a reconnection
//   `vers`       a node's message about itself: its settings, whether it is ready, and its nonce.
//                With the field `left`, the node leaves the group
//   nonce        a random number that identifies one run of a process, also called `incarnation`
//   ready        enabled, healthy and with a value for its beacons, and so able to lead
//   member list  the numbered list of all members (`view`, `ranks`), which each turn holder sends
//   ring, head   a node's own copy of the beacons' history, and its first node, which has the turn
//   period       a cycle and 2.5 gaps, within which the next beacon normally comes
//   term         the time from a node's first claim to its `release`
//   deputy       the candidate that a heartbeat names to take over first
//   backing      a leader has it once a member has confirmed one of its heartbeats
//   keepalive    how long a node may act on the acknowledgement of a packet by a server, which is a
//                broker or a Serf agent. `keepalive_ns` is 0 without a server
//   pause        a short time after a stall, in which this node begins no role (suspend.c)
//   voting       the optional mode in which a lease needs the votes of a majority of the voters.
//                A broker, the "witness", breaks a tie
//
// failure_detector.h explains the flags of a node. Labels such as L3 name the rules of
// doc/protocol/beacons.md.
#ifndef CORE_STEADY_STEADY_H
#define CORE_STEADY_STEADY_H

#include "core/base/engine_state.h"

void steady_init(struct engine *e);
void steady_link_up(struct engine *e);

// Handles a disconnection. Call after updating `e->join.phase`.
void steady_link_down(struct engine *e, enum untag_reason reason, struct effects *fx);

// Withdraws this node's claim, or hands its role over. Call when the node is disabled, loses its
// value or shuts down.
void steady_step_down(struct engine *e, enum untag_reason reason, struct effects *fx);

// Handles the `vers` of an actord node that stays. Call before all other handlers, since those
// overwrite the nonce by which a new process is recognized.
void steady_before_vers(struct engine *e, const struct message *vers);

// Passes a received message to the election of the steady leader. Call after all other handlers.
void steady_received(struct engine *e, const struct message *m, struct effects *fx);

// Handles the inputs that concern only the steady leader.
void steady_input(struct engine *e, const struct input *input, struct effects *fx);

// Call when the group's parameters have changed (rule V1).
void steady_params_changed(struct engine *e);

// Gives up this node's lease if it has expired, and cancels a hand-over that has timed out. Call
// before each input.
void steady_expire(struct engine *e, struct effects *fx);

// Runs the due timers of the steady leader's election and lease. Called after each input.
void steady_due(struct engine *e, bool is_timer, struct effects *fx);
int64_t steady_due_ns(const struct engine *e);

// Call with all effects of a step. If they have the leader's `leave`, but the leader is alive, its
// next heartbeat announces it to the application again.
void steady_note_effects(struct engine *e, const struct effects *fx);

// Whether this node could hand the steady role over to `successor` now. NAME_NONE stands for any
// candidate.
bool steady_may_hand_over(const struct engine *e, struct name successor);

#endif
