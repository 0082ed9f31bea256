// SPDX-License-Identifier: MIT
// Read-only queries and derived times, shared by all higher layers of the core.
#ifndef CORE_BASE_PREDICATES_H
#define CORE_BASE_PREDICATES_H

#include "engine_state.h"

// Random delays grow by one gap for every LARGE_GROUP nodes, to spread the load (rule M5).
enum { LARGE_GROUP = 32 };

// The value that this node puts into its beacons: none while it is unhealthy (rule J2).
struct value offered_value(const struct engine *e);

// Whether this node can lead: it is enabled, and the application has given it a tie-breaking value.
bool is_ready(const struct engine *e);

// Whether the transport is connected and this node has not stopped.
bool is_linked(const struct engine *e);

// Whether the message is a status message from a Python peer. Such a message has no process id and
// carries only the group parameters (rule M1).
bool is_python_params(const struct message *m);

// Whether the node no longer gets turns as leader because it is gone (rule H1). A node that is
// marked as gone only because its lease timed out still gets turns.
bool is_out_of_rotation(const struct node *node);

bool head_is_me(const struct engine *e);

// How many nodes use the current parameters (rule V1).
enum params_usage current_params_usage(const struct engine *e);

bool holds_turn(const struct engine *e);

// Whether this node has announced a turn as leader (new or renewed; rule D2) and is still waiting
// for competing announcements.
bool turn_is_pending(const struct engine *e);

// Whether the transport has yet to acknowledge the last packet sent (rule J6).
bool link_ack_is_outstanding(const struct engine *e);

// Whether the connection is slow: the last acknowledgement took longer than the maximum latency, or
// the awaited one is that late already (rule J6).
bool link_is_slow(const struct engine *e);

// Whether the keepalive has timed out: the transport has acknowledged no recent packet (rule J3).
bool ack_is_stale(const struct engine *e);

// Returns the value with which the current turn holder breaks ties in elections; null if that node
// is unable to lead (rule P1). The list of recent leaders must not be empty.
struct value head_value(const struct engine *e);

// Returns the longest normal interval between two leadership announcements: one turn length plus
// 2.5 times the maximum latency. By then every regular candidate should have announced itself.
int64_t beacon_period_ns(const struct engine *e);

// Two leadership announcements count as simultaneous if they are less than this time apart: 2.125
// times the maximum latency (rules F2, Y1). Twice the latency would suffice; the rest allows for
// clock error.
int64_t collision_window_ns(const struct engine *e);

// Returns how long a node must wait, after another node has announced itself as leader, before it
// may announce itself: 2.25 times the maximum latency (rule W1). Even with clock error, the two
// announcements then do not count as simultaneous.
int64_t collision_wait_ns(const struct engine *e);

// Returns the regular time from one leader's announcement to the next leader's, reduced a little
// for clock error. An announcement that comes sooner counts as early (rule Y1).
int64_t on_schedule_ns(const struct engine *e);

// Returns this node's delay before answering a broadcast, so that nodes do not all answer at once
// (rules J1, F3, V1). It is maximum latency * (1 - 1/2^position), for the node's position in the
// list of recent leaders.
int64_t stagger_ns(const struct engine *e, int position);

// A random time from 0 to `most_ns`.
int64_t random_up_to_ns(const struct engine *e, int64_t most_ns);

// Whether the group is large, with 32 or more other nodes (rule M5).
bool group_is_large(const struct engine *e);

// Returns a random delay of up to the maximum latency, or longer in a large group (rule M5).
int64_t random_delay_ns(const struct engine *e);

// Nodes that are missing from the member list announce themselves at random times within this
// period. It grows with their number, to avoid a burst of messages (rule M5).
int64_t left_out_span_ns(const struct engine *e);

// Hashes a message's tie-breaking value and list of recent leaders, to detect duplicate messages
// (rules F4, J5).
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

// Returns a view of the stored value, without copying its bytes.
struct value stored_value(const struct stored_value *value);

#endif
