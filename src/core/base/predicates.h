// SPDX-License-Identifier: MIT
// Read-only queries and derived times, shared by all higher layers of the core.
#ifndef CORE_BASE_PREDICATES_H
#define CORE_BASE_PREDICATES_H

#include "engine_state.h"

// Whether this node can lead: it is enabled and has a value.
bool is_ready(const struct engine *e);

// Whether the link is up and this node has not stopped.
bool is_linked(const struct engine *e);

// Whether the message is a `vers` without a nonce, which carries only parameters (M1).
bool is_python_params(const struct message *m);

// H1: whether the node is gone for a reason other than a lease timeout.
bool is_out_of_rotation(const struct node *node);

bool head_is_me(const struct engine *e);

// V1: how many nodes use the current parameters.
enum params_usage current_params_usage(const struct engine *e);

bool holds_tag(const struct engine *e);

// Whether this node is pending, for a new tag or for a renewal (D2).
bool turn_is_pending(const struct engine *e);

// J6: whether an acknowledgement from the link is outstanding.
bool link_ack_is_outstanding(const struct engine *e);

// J6: whether the outstanding or the last acknowledgement took longer than a gap.
bool link_is_slow(const struct engine *e);

// J3: whether the last acknowledgement is older than the keepalive.
bool ack_is_stale(const struct engine *e);

// The head's value for comparisons (P1); null if the head cannot lead. The ring must not be empty.
struct value head_value(const struct engine *e);

// Cycle + 2.5 gap: the time by which every position in the election order has been due.
int64_t cycle_max_ns(const struct engine *e);

// 2.125 gap: the collision window (F2, Y1). Colliding beacons arrive within 2 gap; the rest allows
// for clock error.
int64_t collision_window_ns(const struct engine *e);

// 2.25 gap: the hold-off after another node's beacon (W1), which outlasts the collision window
// despite clock error.
int64_t collision_holdoff_ns(const struct engine *e);

// Y1: the time after its own beacon from which a turn leader may keep its tag when the next beacon
// arrives. Half of the slack allows for the two nodes' clock error.
int64_t on_schedule_ns(const struct engine *e);

// Response delay by ring position: gap * (1 - 1/2^position) (J1, F3, V1).
int64_t stagger_ns(const struct engine *e, int position);

// A random time from 0 to `most_ns`.
int64_t random_up_to_ns(const struct engine *e, int64_t most_ns);

// M5: whether the group is large, with 32 or more other nodes.
bool group_is_large(const struct engine *e);

// A random delay of up to one gap, or longer in a large group (M5).
int64_t random_delay_ns(const struct engine *e);

// M5: the period over which the nodes missing from the view spread their introductions.
int64_t left_out_span_ns(const struct engine *e);

// Hash of a message's value and history, for detecting duplicates (F4, J5).
uint64_t message_content_hash(const struct message *m);

inline int64_t earlier(int64_t a_ns, int64_t b_ns)
{
    return a_ns < b_ns ? a_ns : b_ns;
}

inline int64_t later(int64_t a_ns, int64_t b_ns)
{
    return a_ns > b_ns ? a_ns : b_ns;
}

void store_value(struct stored_value *to, struct value from);

// The result borrows from `value`.
struct value stored_value(const struct stored_value *value);

#endif
