// SPDX-License-Identifier: MIT
// Read-only queries and derived times, shared by all higher layers of the core.
#ifndef CORE_BASE_PREDICATES_H
#define CORE_BASE_PREDICATES_H

#include "engine_state.h"

// Whether this node can lead: it is enabled and has a value.
bool is_ready(const struct engine *e);

// Whether the link is up and this node has not stopped.
bool is_linked(const struct engine *e);

// Whether the message is a Python node's status message, which has no nonce and carries only
// parameters (rule M1).
bool is_python_params(const struct message *m);

// Whether the node is gone for a reason other than a lease timeout (rule H1).
bool is_out_of_rotation(const struct node *node);

bool head_is_me(const struct engine *e);

// How many nodes use the current parameters (rule V1).
enum params_usage current_params_usage(const struct engine *e);

bool holds_tag(const struct engine *e);

// Whether this node has announced a turn as leader (new or renewed; rule D2) and is still waiting
// for competing announcements.
bool turn_is_pending(const struct engine *e);

// Whether an acknowledgement from the link is outstanding (rule J6).
bool link_ack_is_outstanding(const struct engine *e);

// Whether the outstanding or the last acknowledgement took longer than a gap (the maximum latency;
// rule J6).
bool link_is_slow(const struct engine *e);

// Whether the last acknowledgement is older than the keepalive (rule J3).
bool ack_is_stale(const struct engine *e);

// The turn holder's tie-breaking value, or null if that node cannot lead (rule P1). The turn order
// must not be empty.
struct value head_value(const struct engine *e);

// The longest regular wait for the next beacon: one cycle plus 2.5 times the maximum latency. Every
// scheduled candidate has had its chance by then.
int64_t cycle_max_ns(const struct engine *e);

// The time after a beacon in which another beacon counts as colliding with it: 2.125 times the
// maximum latency (rules F2, Y1). Two latencies suffice; the rest allows for clock error.
int64_t collision_window_ns(const struct engine *e);

// How long a node waits after another node's beacon before it sends its own: 2.25 times the maximum
// latency (rule W1). That outlasts the collision window despite clock error.
int64_t collision_holdoff_ns(const struct engine *e);

// The earliest time, counted from the start of a turn, at which the next leader's beacon is on
// schedule (rule Y1). Includes half of the safety margin for clock error.
int64_t on_schedule_ns(const struct engine *e);

// Delay before answering a broadcast, staggered so that nodes do not all answer at once: gap * (1 -
// 1/2^position), by position in the turn order (rules J1, F3, V1).
int64_t stagger_ns(const struct engine *e, int position);

// A random time from 0 to `most_ns`.
int64_t random_up_to_ns(const struct engine *e, int64_t most_ns);

// Whether the group is large, with 32 or more other nodes (rule M5).
bool group_is_large(const struct engine *e);

// A random delay of up to one gap (the maximum latency), or longer in a large group (rule M5).
int64_t random_delay_ns(const struct engine *e);

// The time window over which nodes that the member list omits announce themselves. It grows with
// their number, to avoid a burst of messages (rule M5).
int64_t left_out_span_ns(const struct engine *e);

// Hash of a message's value and history, for detecting duplicates (rules F4, J5).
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
